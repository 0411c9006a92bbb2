package io.tempo.hosts;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;

/** The table of faults in {@code docs/kafka.md}. */
final class MicroservicesFaultsTest {

    private static final String UNREADY = "tempo_ready 0";
    private static final String BUCKET_FAILURES = "tempodb_backend_request_failures_total [1-9]";

    /** Kafka itself needs 10 to 15 of these seconds to elect new leaders. */
    private static final int WITH_A_BROKER = 30;

    @AutoClose private static Cluster cluster;

    @BeforeAll
    static void start() throws IOException {
        cluster = new Cluster("microservices");
        cluster.startMicroservices(false);
        cluster.bucket().awaitBlock();
    }

    private static Host inZoneA(String target) {
        return cluster.named(target + "-zone-a").getFirst();
    }

    private static List<Host> bucket() {
        return List.of(cluster.bucket().host());
    }

    @Test
    void aLostQuerierIsReplacedByItsTwin() throws Exception {
        Host querier = inZoneA("querier");
        cluster.trial()
                .reportedBy(querier, UNREADY)
                .run("A querier goes silent", () -> cluster.lose(List.of(querier)));
    }

    @Test
    void aFrozenQuerierIsReplacedByItsTwin() throws Exception {
        cluster.trial().run("A querier is frozen", () -> cluster.pause(inZoneA("querier")));
    }

    @Test
    void aPauseOfFiveSecondsFailsNoQuery() throws Exception {
        cluster.trial()
                .lasting(Duration.ofSeconds(5))
                .run("All queriers pause", () -> cluster.named("querier").forEach(cluster::pause));
    }

    @Test
    void aLostLiveStoreIsReplacedByTheOtherZone() throws Exception {
        Host liveStore = inZoneA("live-store");
        cluster.trial()
                .reportedBy(liveStore, UNREADY)
                .run("A live-store goes silent", () -> cluster.lose(List.of(liveStore)));
    }

    @Test
    void aLiveStoreWithoutKafkaIsUnready() throws Exception {
        Host liveStore = inZoneA("live-store");
        cluster.trial()
                .reportedBy(liveStore, UNREADY)
                .run(
                        "A live-store loses Kafka",
                        () -> cluster.filter().cut(List.of(liveStore), cluster.brokers()));
    }

    @Test
    void aQuerierWithoutTheBucketLeavesItsJobsToItsTwin() throws Exception {
        Host querier = inZoneA("querier");
        cluster.trial()
                .lasting(Duration.ofSeconds(90))
                .reportedBy(querier, BUCKET_FAILURES)
                // A query waits for the silent bucket only once the querier has to read from it.
                .degradedFor(20)
                .run(
                        "A querier loses the bucket",
                        () -> cluster.filter().cut(List.of(querier), bucket()));
    }

    @Test
    void aQueryFrontendWithoutTheBucketKeepsItsBlockList() throws Exception {
        Host frontend = inZoneA("query-frontend");
        cluster.trial()
                .lasting(Duration.ofSeconds(90))
                .reportedBy(frontend, BUCKET_FAILURES)
                .run(
                        "A query-frontend loses the bucket",
                        () -> cluster.filter().cut(List.of(frontend), bucket()));
    }

    @Test
    void aLostBrokerIsReplacedByTheOthers() throws Exception {
        cluster.trial()
                .normalAfter(WITH_A_BROKER)
                .run("A broker goes silent", () -> cluster.lose(cluster.brokers().subList(0, 1)));
    }

    @Test
    void aZoneThatIsAwayForTenMinutesResumesWithoutARestart() throws Exception {
        Trial trial = cluster.trial().lasting(Duration.ofMinutes(10)).normalAfter(WITH_A_BROKER);
        for (String target : List.of("distributor", "live-store", "block-builder")) {
            trial.reportedBy(inZoneA(target), UNREADY);
        }
        trial.run("A zone goes silent, with a broker", cluster::loseZone);
    }

    @Test
    void forgottenConnectionsAreReplaced() throws Exception {
        List<Host> all = new ArrayList<>(cluster.servers());
        all.addAll(cluster.brokers());
        all.addAll(bucket());
        cluster.trial()
                .degradedFor(WITH_A_BROKER)
                .mayFailQueries()
                .run(
                        "A firewall forgets all of Tempo's connections",
                        () -> cluster.filter().forgetConnections(cluster.servers(), all));
    }

    @Test
    void packetLossFailsNoQuery() throws Exception {
        cluster.trial()
                .degradedFor(20)
                .run("5% of all packets are lost", () -> cluster.filter().lose(5));
    }

    @Test
    void openConnectionsOutlastASilentDnsServer() throws Exception {
        cluster.trial().run("DNS goes silent", () -> cluster.filter().silenceDns());
    }

    @Test
    void theBucketGetsNewConnectionsWhileDnsIsSilent() throws Exception {
        cluster.trial()
                .degradedFor(20)
                .run(
                        "DNS goes silent, and the connections to the bucket are forgotten",
                        () -> {
                            cluster.filter().silenceDns();
                            cluster.filter().forgetConnections(cluster.servers(), bucket());
                        });
    }
}
