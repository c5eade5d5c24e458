// SlowUpload ADDRESS TIMEOUT_MS BYTES: creates a znode of that size, and then stays idle for a session timeout.
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;

public class SlowUpload {
    public static void main(String[] arguments) throws Exception {
        int timeoutMs = Integer.parseInt(arguments[1]);
        try (ZooKeeper client = new ZooKeeper(arguments[0], timeoutMs, event -> { })) {
            byte[] value = new byte[Integer.parseInt(arguments[2])];
            String path = client.create("/java-", value, ZooDefs.Ids.OPEN_ACL_UNSAFE, CreateMode.PERSISTENT_SEQUENTIAL);
            Thread.sleep(timeoutMs);
            client.delete(path, 0);
        }
    }
}
