// Writes Java key stores, and runs Apache ZooKeeper with one configuration after another, so that the test starts one JVM.
// It reads one command per line, with tabs between the fields, and prints "ok" or the error.
//   store FILE TYPE PASSWORD_IN_HEX PROPERTIES ENTRY...    An entry is a PEM file: a key with its chain, or a trusted certificate.
//   start ZOO_CFG PROPERTIES                               PROPERTIES: system properties, as in "a=1,b=2".
//   stop
import java.io.BufferedReader;
import java.io.File;
import java.io.FileOutputStream;
import java.io.InputStreamReader;
import java.io.OutputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.security.KeyStore;
import java.security.Security;
import java.security.cert.Certificate;
import java.util.HexFormat;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import javax.security.sasl.SaslException;
import org.apache.zookeeper.server.ServerConfig;
import org.apache.zookeeper.server.ZooKeeperServerMain;
import org.apache.zookeeper.server.auth.ProviderRegistry;
import org.apache.zookeeper.server.quorum.QuorumPeer;
import org.apache.zookeeper.server.quorum.QuorumPeerConfig;
import org.apache.zookeeper.server.quorum.QuorumPeerMain;
import org.apache.zookeeper.util.PemReader;
import org.apache.zookeeper.util.ServiceUtils;

public class ApacheHost {
    private static final Properties INITIAL = (Properties) System.getProperties().clone();
    private static AutoCloseable server;
    private static Thread runner;

    public static void main(String[] arguments) throws Exception {
        // The list that OpenJDK 17 ships. The results must not depend on a machine's own java.security.
        Security.setProperty("jdk.tls.disabledAlgorithms", "SSLv3, TLSv1, TLSv1.1, DTLSv1.0, RC4, DES, MD5withRSA, "
                + "DH keySize < 1024, EC keySize < 224, 3DES_EDE_CBC, anon, NULL, ECDH");
        ServiceUtils.setSystemExitProcedure(ServiceUtils.LOG_ONLY);
        BufferedReader input = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line; (line = input.readLine()) != null; ) {
            String[] fields = line.split("\t", -1);
            try {
                switch (fields[0]) {
                    case "store" -> writeStore(fields);
                    case "start" -> start(fields[1], fields[2]);
                    default -> stop();
                }
                System.out.println("ok");
            } catch (Exception error) {
                error.printStackTrace();
                System.out.println(error.toString().replace('\n', ' '));
            }
        }
        Runtime.getRuntime().halt(0);
    }

    private static void resetProperties(String additions) {
        System.setProperties((Properties) INITIAL.clone());
        for (String property : additions.split(",")) {
            if (!property.isEmpty()) System.setProperty(property.split("=")[0], property.split("=")[1]);
        }
    }

    private static void writeStore(String[] fields) throws Exception {
        char[] password = new String(HexFormat.of().parseHex(fields[3]), StandardCharsets.UTF_8).toCharArray();
        resetProperties(fields[4]);
        KeyStore store = KeyStore.getInstance(fields[2]);
        store.load(null, null);
        for (int i = 5; i < fields.length; i++) {
            File file = new File(fields[i]);
            Certificate[] chain = PemReader.readCertificateChain(file).toArray(new Certificate[0]);
            if (Files.readString(file.toPath()).contains("PRIVATE KEY")) {
                store.setKeyEntry("entry" + i, PemReader.loadPrivateKey(file, Optional.empty()), password, chain);
            } else {
                store.setCertificateEntry("entry" + i, chain[0]);
            }
        }
        try (OutputStream output = new FileOutputStream(fields[1])) {
            store.store(output, password);
        }
    }

    private static void start(String file, String properties) throws Exception {
        resetProperties(properties);
        QuorumPeerConfig config = new QuorumPeerConfig();
        config.parse(file);
        ProviderRegistry.reset();
        CompletableFuture<Void> started = new CompletableFuture<>();
        AutoCloseable run;
        if (config.isDistributed()) {
            QuorumPeerMain peer = new QuorumPeerMain() {
                @Override
                protected QuorumPeer getQuorumPeer() throws SaslException {
                    return new QuorumPeer() {
                        @Override
                        public synchronized void start() {
                            super.start();
                            started.complete(null);
                        }
                    };
                }
            };
            server = peer::close;
            run = () -> peer.runFromConfig(config);
        } else {
            ZooKeeperServerMain standalone = new ZooKeeperServerMain() {
                @Override
                protected void serverStarted() {
                    started.complete(null);
                }
            };
            ServerConfig own = new ServerConfig();
            own.readFrom(config);
            server = standalone::close;
            run = () -> standalone.runFromConfig(own);
        }
        runner = new Thread(() -> {
            try {
                run.close();
            } catch (Exception error) {
                started.completeExceptionally(error);
            }
        });
        runner.start();
        started.get(120, TimeUnit.SECONDS);
    }

    private static void stop() throws Exception {
        if (server == null) return;
        server.close();
        runner.join();
        server = null;
    }
}
