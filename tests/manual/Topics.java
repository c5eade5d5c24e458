// Creates a topic on the local broker, and reads a message back from it: Topics.java NAME
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.StringDeserializer;
import org.apache.kafka.common.serialization.StringSerializer;

public class Topics {
  public static void main(String[] args) throws Exception {
    Map<String, Object> broker = Map.of("bootstrap.servers", "127.0.0.1:9092");
    try (Admin admin = Admin.create(broker);
        var producer = new KafkaProducer<>(broker, new StringSerializer(), new StringSerializer());
        var consumer = new KafkaConsumer<>(broker, new StringDeserializer(), new StringDeserializer())) {
      admin.createTopics(List.of(new NewTopic(args[0], 1, (short) 1))).all().get();
      producer.send(new ProducerRecord<>(args[0], "message")).get();
      var partitions = List.of(new TopicPartition(args[0], 0));
      consumer.assign(partitions);
      consumer.seekToBeginning(partitions);
      String value = consumer.poll(Duration.ofMinutes(2)).iterator().next().value();
      if (!value.equals("message")) throw new AssertionError(value);
    }
  }
}
