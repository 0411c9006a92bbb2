package io.tempo.core.testing;

import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourceType;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.UUID;
import java.util.concurrent.TimeUnit;

/**
 * A real Kafka broker, which is its own controller (KRaft), as a process of its own: of the Maven
 * artifact {@code org.apache.kafka:kafka_2.13}, see {@link BrokerClasses}. It can be stopped, killed
 * and started again on the same port and data. Topics are not created by themselves. Ready after
 * two to four seconds.
 */
public final class KafkaBroker implements KafkaServer {

    public static final String SASL_USER = "tempo";
    public static final String SASL_PASSWORD = "se\"cr\\et";

    /** Far more than it takes, also on a machine that has much else to do. */
    private static final long READY_SECONDS = 180;

    private static final long END_SECONDS = 180;

    private static final String LOGGING = "logging.properties";

    private final Cluster cluster;
    private final int node;
    private final Path directory;
    private final BrokerClasses classes;
    private final int port;
    private final int saslPort;
    private final int misadvertisedPort = FixedPorts.next();
    private final int closedPort = FixedPorts.next();
    private final Optional<Tls> tls;
    private final Thread hook;
    private Process process;
    private boolean killed;

    /**
     * What the brokers of a cluster have in common.
     *
     * @param controllerPort of the first broker, which is the controller
     */
    private record Cluster(String id, int controllerPort) {}

    /**
     * A listener that speaks TLS.
     *
     * @param own the broker's certificate
     * @param clients the certificate that clients must show
     */
    private record Tls(int port, TestCertificates.Pair own, Path clients) {}

    private KafkaBroker(Cluster cluster, int node, Path directory, Optional<Tls> tls) {
        this.cluster = cluster;
        this.node = node;
        this.directory = directory;
        this.classes = new BrokerClasses(directory);
        this.port = FixedPorts.next();
        this.saslPort = FixedPorts.next();
        this.tls = tls;
        hook = new Thread(this::destroy);
    }

    /**
     * Starts a broker and waits until it is ready.
     *
     * @param directory an empty directory for its data and its log
     */
    public static KafkaBroker start(Path directory) {
        return start(newCluster(), 1, directory, Optional.empty());
    }

    /**
     * The same with a listener that speaks TLS, see {@link #tlsAddress}.
     *
     * @param own the broker's certificate
     * @param clients the certificate that clients must show
     */
    public static KafkaBroker start(Path directory, TestCertificates.Pair own, Path clients) {
        Tls tls = new Tls(FixedPorts.next(), own, clients);
        return start(newCluster(), 1, directory, Optional.of(tls));
    }

    /**
     * Starts a second broker of the same cluster. The first has the number 1, this one 2; without
     * the first it can do nothing.
     *
     * @param other an empty directory
     */
    public KafkaBroker second(Path other) {
        return start(cluster, 2, other, Optional.empty());
    }

    private static Cluster newCluster() {
        return new Cluster(UUID.randomUUID().toString(), FixedPorts.next());
    }

    /** A broker that is away until it is {@linkplain #start() started}, but has its address. */
    public static KafkaBroker away(Path directory) {
        return create(newCluster(), 1, directory, Optional.empty());
    }

    private static KafkaBroker start(Cluster cluster, int node, Path directory, Optional<Tls> tls) {
        KafkaBroker broker = create(cluster, node, directory, tls);
        broker.start();
        return broker;
    }

    private static KafkaBroker create(
            Cluster cluster, int node, Path directory, Optional<Tls> tls) {
        KafkaBroker broker = new KafkaBroker(cluster, node, directory, tls);
        try {
            broker.format();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        Runtime.getRuntime().addShutdownHook(broker.hook);
        return broker;
    }

    @Override
    public String address() {
        return "127.0.0.1:" + port;
    }

    /** Where clients begin that log in with SASL PLAIN or OAUTHBEARER. */
    public String saslAddress() {
        return "127.0.0.1:" + saslPort;
    }

    /** Where the broker answers, but advertises {@link #closedAddress} as its own. */
    public String misadvertisedAddress() {
        return "127.0.0.1:" + misadvertisedPort;
    }

    /** An address at which nothing listens. */
    public String closedAddress() {
        return "127.0.0.1:" + closedPort;
    }

    /** A rule by which {@link #SASL_USER} may not describe a consumer group. */
    public static AclBinding mayNotDescribe(String group) {
        return new AclBinding(
                new ResourcePattern(ResourceType.GROUP, group, PatternType.LITERAL),
                new AccessControlEntry(
                        "User:" + SASL_USER, "*", AclOperation.DESCRIBE, AclPermissionType.DENY));
    }

    /** Where clients begin that speak TLS and show a certificate. */
    public String tlsAddress() {
        return "127.0.0.1:" + tls.orElseThrow().port();
    }

    /** Restarts it in order. Clients must then show this certificate instead of the former one. */
    public void restartTrusting(Path clients) throws IOException {
        stop();
        Path file = directory.resolve("server.properties");
        Properties server = new Properties();
        try (var in = Files.newBufferedReader(file)) {
            server.load(in);
        }
        server.put("listener.name.ssl.ssl.truststore.certificates", Files.readString(clients));
        try (var out = Files.newBufferedWriter(file)) {
            server.store(out, null);
        }
        start();
    }

    @Override
    public void start() {
        if (process != null && process.isAlive()) {
            throw new IllegalStateException("the broker runs already");
        }
        try {
            List<String> command = new ArrayList<>();
            command.add(Path.of(System.getProperty("java.home"), "bin", "java").toString());
            command.addAll(List.of("-Xmx384m", "-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1"));
            command.add("-XX:+UnlockDiagnosticVMOptions");
            command.add("-XX:-BytecodeVerificationRemote");
            command.add("-Djava.util.logging.config.file=" + directory.resolve(LOGGING));
            command.addAll(classes.options());
            command.addAll(
                    List.of("kafka.Kafka", directory.resolve("server.properties").toString()));
            process =
                    new ProcessBuilder(command)
                            .redirectErrorStream(true)
                            .redirectOutput(ProcessBuilder.Redirect.appendTo(logFile()))
                            .start();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        awaitReady();
        if (killed) {
            killed = false;
            if (!BrokerGroups.await(this, logFile().toPath())) {
                // One that ends in order resigns first, and so loads its groups only once.
                stop();
                start();
            }
        }
    }

    @Override
    public void stop() {
        process.destroy();
        awaitEnd();
    }

    @Override
    public void kill() {
        killed = true;
        process.destroyForcibly();
        awaitEnd();
    }

    /**
     * Damages batches on its disk, and restarts it in order.
     *
     * @param partition as the folder is called: {@code topic-0}
     * @param offsets each of a record whose batch is damaged, in the first segment
     */
    public void damage(String partition, BatchDamage damage, long... offsets) {
        stop();
        damageStopped(partition, damage, offsets);
        start();
    }

    /** The same while it does not run, after {@link #stop}. */
    public void damageStopped(String partition, BatchDamage damage, long... offsets) {
        Path segment = directory.resolve("data/" + partition + "/00000000000000000000.log");
        try {
            for (long offset : offsets) {
                damage.to(segment, offset);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Lets it hang: connections stay, nothing is answered. On systems with {@code kill}. */
    public void pause() {
        signal("-STOP");
    }

    /** Ends a {@link #pause}. */
    public void resume() {
        signal("-CONT");
    }

    private void signal(String signal) {
        try {
            Process kill =
                    new ProcessBuilder("kill", signal, Long.toString(process.pid()))
                            .inheritIO()
                            .start();
            if (kill.waitFor() != 0) {
                throw new AssertionError("the broker could not be sent " + signal);
            }
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted", e);
        }
    }

    @Override
    public void close() {
        if (node == 1 && classes.isArchived()) {
            destroy();
        } else if (process != null) {
            // In order: it leaves an archive of classes, or it is the second, which the first would
            // else give partitions of new topics.
            process.destroy();
        }
        awaitEnd();
        Runtime.getRuntime().removeShutdownHook(hook);
    }

    private void destroy() {
        if (process != null) {
            process.destroyForcibly();
        }
    }

    private void awaitEnd() {
        if (process == null) {
            return;
        }
        try {
            if (!process.waitFor(END_SECONDS, TimeUnit.SECONDS)) {
                throw new AssertionError("the broker does not end; see " + logFile());
            }
            classes.keep();
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new AssertionError("interrupted", e);
        }
    }

    private void awaitReady() {
        if (!answers(READY_SECONDS, process::isAlive)) {
            throw new AssertionError(
                    "the broker does not become ready; its log ends with\n" + tail());
        }
    }

    private String tail() {
        try {
            List<String> lines = Files.readAllLines(logFile().toPath());
            return String.join("\n", lines.subList(Math.max(0, lines.size() - 40), lines.size()));
        } catch (IOException e) {
            return e.toString();
        }
    }

    private File logFile() {
        return directory.resolve("broker.log").toFile();
    }

    private void format() throws IOException {
        Path data = Files.createDirectories(directory.resolve("data"));
        Files.writeString(
                data.resolve("meta.properties"),
                "version=1\ncluster.id=%s\nnode.id=%d\ndirectory.id=AAAAAAAAAAAAAAAAAAAB%dQ\n"
                        .formatted(cluster.id(), node, node));
        // All that it says otherwise costs as much as a start.
        Files.writeString(
                directory.resolve(LOGGING),
                """
                handlers = java.util.logging.ConsoleHandler
                .level = WARNING
                """);
        boolean controls = node == 1;
        String listeners = "PLAINTEXT://127.0.0.1:%d,SASL_PLAINTEXT://127.0.0.1:%d";
        Properties server = new Properties();
        server.putAll(
                Map.of(
                        "process.roles",
                        controls ? "broker,controller" : "broker",
                        "node.id",
                        Integer.toString(node),
                        "controller.quorum.voters",
                        "1@127.0.0.1:" + cluster.controllerPort(),
                        "controller.listener.names",
                        "CONTROLLER",
                        "listeners",
                        listeners.formatted(port, saslPort)
                                + (controls
                                        ? ",CONTROLLER://127.0.0.1:" + cluster.controllerPort()
                                        : ""),
                        "listener.security.protocol.map",
                        "PLAINTEXT:PLAINTEXT,SASL_PLAINTEXT:SASL_PLAINTEXT,CONTROLLER:PLAINTEXT",
                        "sasl.enabled.mechanisms",
                        "PLAIN,OAUTHBEARER",
                        "listener.name.sasl_plaintext.plain.sasl.jaas.config",
                        "org.apache.kafka.common.security.plain.PlainLoginModule required user_%s=\"%s\";"
                                .formatted(
                                        SASL_USER,
                                        SASL_PASSWORD.replace("\\", "\\\\").replace("\"", "\\\"")),
                        "log.dirs",
                        data.toString(),
                        "auto.create.topics.enable",
                        "false"));
        server.putAll(
                Map.of(
                        "offsets.topic.replication.factor", "1",
                        "offsets.topic.num.partitions", "1",
                        "transaction.state.log.replication.factor", "1",
                        "transaction.state.log.min.isr", "1",
                        "share.coordinator.state.topic.replication.factor", "1",
                        "share.coordinator.state.topic.min.isr", "1",
                        "group.initial.rebalance.delay.ms", "0",
                        "group.min.session.timeout.ms", "1000",
                        // One that was killed may come back when its session has ended.
                        "broker.session.timeout.ms", "3000",
                        "broker.heartbeat.interval.ms", "300"));
        // What nobody reads, and threads for many clients, would cost a tenth of its start.
        server.putAll(
                Map.of(
                        "metric.reporters", "",
                        "log.cleaner.dedupe.buffer.size", "2000000",
                        "metadata.max.idle.interval.ms", "0",
                        "background.threads", "1",
                        "num.network.threads", "1",
                        "num.io.threads", "2"));
        // Takes unsigned JWTs that have not expired.
        server.put(
                "listener.name.sasl_plaintext.oauthbearer.sasl.jaas.config",
                "org.apache.kafka.common.security.oauthbearer.OAuthBearerLoginModule required;");
        // Who has not logged in may do everything; SASL_USER all that is not denied to it.
        server.put(
                "authorizer.class.name", "org.apache.kafka.metadata.authorizer.StandardAuthorizer");
        server.put("super.users", "User:ANONYMOUS");
        server.put("allow.everyone.if.no.acl.found", "true");
        if (tls.isPresent()) {
            addTls(server, tls.get());
        }
        String reachable = server.getProperty("listeners");
        server.put("listeners", reachable + ",WRONG://" + misadvertisedAddress());
        server.put("advertised.listeners", reachable + ",WRONG://" + closedAddress());
        server.merge("listener.security.protocol.map", ",WRONG:PLAINTEXT", (a, b) -> a + "" + b);
        try (var out = Files.newBufferedWriter(directory.resolve("server.properties"))) {
            server.store(out, null);
        }
    }

    private static void addTls(Properties server, Tls tls) throws IOException {
        server.merge("listeners", ",SSL://127.0.0.1:" + tls.port(), (a, b) -> a + "" + b);
        server.merge("listener.security.protocol.map", ",SSL:SSL", (a, b) -> a + "" + b);
        String ssl = "listener.name.ssl.ssl.";
        server.put(ssl + "keystore.type", "PEM");
        server.put(ssl + "keystore.certificate.chain", Files.readString(tls.own().certificate()));
        server.put(ssl + "keystore.key", Files.readString(tls.own().key()));
        server.put(ssl + "truststore.type", "PEM");
        server.put(ssl + "truststore.certificates", Files.readString(tls.clients()));
        server.put(ssl + "client.auth", "required");
    }
}
