package lookup;

import java.util.TreeSet;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.cloud.client.ServiceInstance;
import org.springframework.cloud.client.loadbalancer.LoadBalancerClient;

/** A consumer with Spring Cloud ZooKeeper. For each service among its arguments, it prints what its load balancer chooses. */
@SpringBootApplication
public class SpringLookup {
  public static void main(String[] arguments) {
    LoadBalancerClient balancer = SpringApplication.run(SpringLookup.class, arguments).getBean(LoadBalancerClient.class);
    for (String name : arguments) {
      if (name.startsWith("--")) continue;
      TreeSet<String> chosen = new TreeSet<>();
      for (int call = 0; call < 6; ++call) {
        ServiceInstance instance = balancer.choose(name);
        chosen.add(instance == null ? "nothing" : instance.getPort() + " " + instance.getUri() + " " + instance.getMetadata());
      }
      System.out.println(name + " " + chosen);
    }
    System.exit(0);
  }
}
