import java.util.TreeSet;
import org.apache.curator.framework.CuratorFramework;
import org.apache.curator.framework.CuratorFrameworkFactory;
import org.apache.curator.retry.RetryForever;
import org.apache.curator.x.discovery.ServiceDiscovery;
import org.apache.curator.x.discovery.ServiceDiscoveryBuilder;
import org.apache.curator.x.discovery.ServiceInstance;
import org.apache.curator.x.discovery.ServiceProvider;

/** A consumer with a payload class of its own: TypedLookup SERVERS SERVICE... It joins each service, and prints the healthy ports. */
public class TypedLookup {
  public static class Details {
    public String zone = "a";
  }

  public static void main(String[] arguments) throws Exception {
    CuratorFramework client = CuratorFrameworkFactory.newClient(arguments[0], new RetryForever(100));
    client.start();
    client.blockUntilConnected();
    ServiceDiscovery<Details> discovery = ServiceDiscoveryBuilder.builder(Details.class).client(client).basePath("/services").build();
    discovery.start();
    for (int index = 1; index < arguments.length; ++index) {
      String name = arguments[index];
      discovery.registerService(ServiceInstance.<Details>builder().name(name).address("a").port(1).payload(new Details()).build());
      try {
        discovery.queryForInstances(name);
        ServiceProvider<Details> provider = discovery.serviceProviderBuilder().serviceName(name).build();
        provider.start();
        TreeSet<Integer> ports = new TreeSet<>();
        for (ServiceInstance<Details> instance : provider.getAllInstances()) ports.add(instance.getPort());
        System.out.println(name + " " + ports);
      } catch (ClassCastException error) {
        System.out.println(name + " fails");
      }
    }
    System.exit(0);
  }
}
