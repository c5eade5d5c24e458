// A Curator application with default settings, which watches the whole tree. For each line of input, it writes a node
// of that name under a lock, and prints the paths below /kafka that it has learned.
import java.util.Scanner;
import java.util.Set;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.concurrent.LinkedBlockingQueue;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.framework.recipes.cache.CuratorCache;
import org.apache.curator.framework.recipes.locks.InterProcessMutex;
import org.apache.curator.framework.recipes.watch.PersistentWatcher;
import org.apache.curator.retry.RetryForever;

public class Neighbor {
  public static void main(String[] args) throws Exception {
    try (CuratorFramework curator = CuratorFrameworkFactory.newClient("zk1:2281,zk2:2281,zk3:2281", new RetryForever(1000))) {
      curator.start();
      Set<String> foreign = new ConcurrentSkipListSet<>();
      var own = new LinkedBlockingQueue<String>();
      PersistentWatcher watcher = new PersistentWatcher(curator, "/", true);
      watcher.getListenable().addListener(event -> {
        if (event.getPath() != null && event.getPath().startsWith("/kafka/")) foreign.add(event.getPath());
      });
      watcher.start();
      CuratorCache cache = CuratorCache.build(curator, "/web");
      cache.listenable().addListener((type, before, after) -> {
        if (after != null) own.add(after.getPath());
      });
      cache.start();
      InterProcessMutex lock = new InterProcessMutex(curator, "/web/locks/nightly");
      for (Scanner input = new Scanner(System.in); input.hasNextLine(); ) {
        String name = input.nextLine();
        lock.acquire();
        curator.create().orSetData().creatingParentsIfNeeded().forPath("/web/orders/" + name, "hidden".getBytes());
        lock.release();
        while (!own.take().equals("/web/orders/" + name)) continue;
        System.out.println("wrote " + name + "; of Kafka it has seen " + foreign);
      }
    }
  }
}
