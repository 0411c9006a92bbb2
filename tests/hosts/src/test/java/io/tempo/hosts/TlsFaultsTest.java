package io.tempo.hosts;

import org.junit.jupiter.api.Test;

/** With TLS, closing a connection involves the other end too, which a silent one must not delay. */
final class TlsFaultsTest {

    @Test
    void aLostZoneIsReplacedByTheOther() throws Exception {
        try (Cluster cluster = new Cluster("tls")) {
            cluster.startMicroservices(true);
            cluster.bucket().awaitBlock();
            cluster.trial()
                    .normalAfter(30)
                    .run("With TLS, a zone goes silent, with a broker", cluster::loseZone);
        }
    }
}
