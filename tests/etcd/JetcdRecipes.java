import static java.nio.charset.StandardCharsets.UTF_8;

import io.etcd.jetcd.ByteSequence;
import io.etcd.jetcd.Client;
import io.etcd.jetcd.ClientBuilder;
import io.etcd.jetcd.Election;
import io.etcd.jetcd.election.CampaignResponse;
import io.etcd.jetcd.election.LeaderKey;
import io.etcd.jetcd.election.LeaderResponse;
import io.etcd.jetcd.lock.LockResponse;
import io.etcd.jetcd.options.GetOption;
import io.etcd.jetcd.options.WatchOption;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.LinkedBlockingQueue;

/**
 * Uses jetcd's lock, election and watch from two clients, and prints what happens.
 *
 * <p>Arguments: the URLs of two servers, and optionally a user and a password.
 */
public final class JetcdRecipes {
  private static final long TTL_SECONDS = 600;

  private final Client first;
  private final Client second;

  private JetcdRecipes(String[] arguments) {
    first = connect(arguments[0], arguments);
    second = connect(arguments[1], arguments);
  }

  public static void main(String[] arguments) {
    // jetcd's threads would keep the JVM alive.
    try {
      JetcdRecipes recipes = new JetcdRecipes(arguments);
      recipes.lock();
      recipes.elect();
      recipes.watch();
      System.exit(0);
    } catch (ExecutionException | InterruptedException | RuntimeException e) {
      e.printStackTrace();
      System.exit(1);
    }
  }

  private static Client connect(String url, String[] arguments) {
    ClientBuilder builder = Client.builder().endpoints(url);
    if (arguments.length > 2) {
      builder.user(bytes(arguments[2])).password(bytes(arguments[3]));
    }
    return builder.build();
  }

  private static ByteSequence bytes(String text) {
    return ByteSequence.from(text, UTF_8);
  }

  private static long grant(Client client) throws ExecutionException, InterruptedException {
    return client.getLeaseClient().grant(TTL_SECONDS).get().getID();
  }

  private void waitForTwoContenders(ByteSequence name) throws ExecutionException, InterruptedException {
    GetOption prefix = GetOption.builder().isPrefix(true).build();
    while (first.getKVClient().get(name, prefix).get().getCount() < 2) {
      Thread.sleep(50);
    }
  }

  private void lock() throws ExecutionException, InterruptedException {
    ByteSequence name = bytes("app/lock");
    long firstLease = grant(first);
    long secondLease = grant(second);
    ByteSequence key = first.getLockClient().lock(name, firstLease).get().getKey();
    CompletableFuture<LockResponse> waiting = second.getLockClient().lock(name, secondLease);
    waitForTwoContenders(name);
    System.out.println("the second client waits for the lock: " + !waiting.isDone());
    first.getLockClient().unlock(key).get();
    boolean isOwnKey = waiting.get().getKey().equals(bytes("app/lock/" + Long.toHexString(secondLease)));
    System.out.println("it gets the lock after an unlock: " + isOwnKey);

    waiting = first.getLockClient().lock(name, firstLease);
    waitForTwoContenders(name);
    System.out.println("renewed for " + second.getLeaseClient().keepAliveOnce(secondLease).get().getTTL() + " s");
    second.getLeaseClient().revoke(secondLease).get();
    System.out.println("the first client gets it after a revocation: " + waiting.get().getKey().equals(key));
  }

  private void elect() throws ExecutionException, InterruptedException {
    ByteSequence name = bytes("app/office");
    Election election = first.getElectionClient();
    LeaderKey leader = election.campaign(name, grant(first), bytes("first")).get().getLeader();
    BlockingQueue<String> observed = new LinkedBlockingQueue<>();
    second.getElectionClient().observe(name, new Election.Listener() {
      @Override
      public void onNext(LeaderResponse response) {
        observed.add(response.getKv().getValue().toString(UTF_8));
      }

      @Override
      public void onError(Throwable error) {
        observed.add(error.toString());
      }

      @Override
      public void onCompleted() {
        observed.add("the end of the stream");
      }
    });
    System.out.println("observed: " + observed.take());

    CompletableFuture<CampaignResponse> campaign = second.getElectionClient().campaign(name, grant(second), bytes("second"));
    waitForTwoContenders(name);
    election.proclaim(leader, bytes("still first")).get();
    System.out.println("observed: " + observed.take());
    election.resign(leader).get();
    campaign.get();
    System.out.println("observed: " + observed.take());
    System.out.println("leader: " + election.leader(name).get().getKv().getValue().toString(UTF_8));
    try {
      election.proclaim(leader, bytes("too late")).get();
    } catch (ExecutionException e) {
      System.out.println("a late proclamation: " + e.getCause().getClass().getSimpleName());
    }
  }

  private void watch() throws ExecutionException, InterruptedException {
    ByteSequence key = bytes("app/watched");
    long revision = first.getKVClient().put(key, bytes("value")).get().getHeader().getRevision();
    BlockingQueue<String> events = new LinkedBlockingQueue<>();
    second.getWatchClient().watch(key, WatchOption.builder().withRevision(revision).build(),
        response -> response.getEvents().forEach(event -> events.add(event.getEventType().name())));
    first.getKVClient().delete(key).get();
    System.out.println("watched: " + events.take() + ", " + events.take());
  }
}
