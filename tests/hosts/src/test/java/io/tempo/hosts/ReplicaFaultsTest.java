package io.tempo.hosts;

import org.junit.jupiter.api.AutoClose;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** The table of faults in {@code docs/peers.md}. */
final class ReplicaFaultsTest {

    /** Results are partial until another replica has taken over, after about a minute. */
    private static final int TAKEOVER_SECONDS = 80;

    @AutoClose private static Cluster cluster;

    @BeforeAll
    static void start() throws IOException {
        cluster = new Cluster("replicas");
        cluster.startReplicas();
    }

    private static Trial trial() throws Exception {
        return cluster.trial().lasting(Duration.ofSeconds(100));
    }

    @Test
    void aLostReplicaIsTakenOver() throws Exception {
        trial().normalAfter(TAKEOVER_SECONDS)
                .run("A replica goes silent", () -> cluster.lose(cluster.named("tempo-2")));
    }

    @Test
    void aReplicaWithoutTheBucketIsUnreadyAndTakenOver() throws Exception {
        List<Host> replica = cluster.named("tempo-1");
        trial().normalAfter(TAKEOVER_SECONDS)
                .reportedBy(replica.getFirst(), "tempo_ready 0")
                .run(
                        "A replica loses the bucket",
                        () -> cluster.filter().cut(replica, List.of(cluster.bucket().host())));
    }

    @Test
    void forgottenConnectionsToTheBucketAreReplaced() throws Exception {
        List<Host> bucket = List.of(cluster.bucket().host());
        trial().degradedFor(20)
                .run(
                        "A firewall forgets the connections to the bucket",
                        () -> cluster.filter().forgetConnections(cluster.servers(), bucket));
    }
}
