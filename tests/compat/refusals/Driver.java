import java.io.BufferedReader;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import org.apache.zookeeper.CreateMode;
import org.apache.zookeeper.KeeperException;
import org.apache.zookeeper.Op;
import org.apache.zookeeper.Watcher;
import org.apache.zookeeper.ZooDefs;
import org.apache.zookeeper.ZooKeeper;
import org.apache.zookeeper.data.ACL;

/** Runs the commands of refusals.py with ZooKeeper's Java client. */
public final class Driver {
  private static final AtomicInteger EVENTS = new AtomicInteger();
  private static ZooKeeper zk;

  private static void create(boolean isMulti, String path, int[] numbers) throws Exception {
    byte[] value = new byte[numbers[0]];
    CreateMode mode = CreateMode.fromFlag(numbers[1]);
    List<ACL> acl = new ArrayList<>(numbers[2] == 0 ? ZooDefs.Ids.CREATOR_ALL_ACL : List.of());
    for (int i = 0; i < numbers[2]; i++) acl.add(new ACL(ZooDefs.Perms.ALL - i, ZooDefs.Ids.ANYONE_ID_UNSAFE));
    if (!isMulti) {
      zk.create(path, value, acl, mode);
      return;
    }
    List<Op> operations = new ArrayList<>();
    for (int i = 0; i < numbers[3]; i++) operations.add(Op.create(path + i, value, acl, mode));
    zk.multi(operations);
  }

  private static int run(String command, String text, int[] numbers) throws Exception {
    switch (command) {
      case "connect":
        EVENTS.set(0);
        zk = new ZooKeeper(text, 40000, event -> {
          if (event.getType() == Watcher.Event.EventType.NodeCreated) EVENTS.incrementAndGet();
        });
        return 0;
      case "close":
        zk.close();
        return 0;
      case "events":
        return EVENTS.get();
      case "auth":
        zk.addAuthInfo("digest", text.getBytes(StandardCharsets.UTF_8));
        return 0;
      case "exists":
        return zk.exists(text, numbers[0] != 0) == null ? KeeperException.Code.NONODE.intValue() : 0;
      case "delete":
        zk.delete(text, -1);
        return 0;
      case "children":
        zk.getChildren(text, false);
        return 0;
      case "multiRead":
        return zk.multi(Collections.nCopies(numbers[0], Op.getData(text))).size();
      default:
        create(command.equals("multi"), text, numbers);
        return 0;
    }
  }

  public static void main(String[] arguments) throws Exception {
    BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
    for (String line; (line = input.readLine()) != null; ) {
      String[] words = line.split(" ");
      try {
        System.out.println(run(words[0], words[1], Arrays.stream(words).skip(2).mapToInt(Integer::parseInt).toArray()));
      } catch (KeeperException error) {
        System.out.println(error.code().intValue());
      }
    }
  }
}
