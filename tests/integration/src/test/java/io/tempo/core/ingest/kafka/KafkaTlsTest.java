package io.tempo.core.ingest.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.app.config.ServerConfigLoader;
import io.tempo.core.ingest.kafka.client.KafkaClientSettings;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.SharedBroker;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.errors.SslAuthenticationException;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.parallel.ResourceLock;

import java.nio.file.Path;
import java.time.Duration;
import java.util.concurrent.ExecutionException;

/** Clients of the span log and a real broker that shows a certificate and wants one. */
@ResourceLock(SharedBroker.LOCK)
@FullSuite
class KafkaTlsTest {

    private static final String SHOWN = "    tls_cert_path: %s\n    tls_key_path: %s\n";

    private static int brokersSeen(String tls) throws Throwable {
        String yaml =
                "ingest:\n  kafka:\n    address: %s\n    topic: spans\n    tls_enabled: true\n%s"
                        .formatted(SharedBroker.get().tlsAddress(), tls);
        var kafka = ServerConfigLoader.loadYaml("test", yaml).config().ingest().kafka();
        try (Admin admin = Admin.create(KafkaClientSettings.admin(kafka, Duration.ofSeconds(60)))) {
            return admin.describeCluster().nodes().get().size();
        } catch (ExecutionException e) {
            throw e.getCause();
        }
    }

    private static String shown() {
        return SHOWN.formatted(SharedBroker.client().certificate(), SharedBroker.client().key());
    }

    private static String trusted(Path certificate) {
        return "    tls_ca_path: " + certificate + "\n";
    }

    @Test
    void bothSidesKnowEachOtherByTheirCertificates() throws Throwable {
        String name = "    tls_server_name: " + SharedBroker.TLS_NAME + "\n";
        assertThat(brokersSeen(shown() + trusted(SharedBroker.certificate()) + name)).isOne();
    }

    @Test
    void aBrokerWithAnotherNameIsRefused() {
        assertThatThrownBy(() -> brokersSeen(shown() + trusted(SharedBroker.certificate())))
                .isInstanceOf(SslAuthenticationException.class);
    }

    @Test
    void aBrokerThatNobodyVouchesForIsRefusedUnlessThatIsWanted() throws Throwable {
        String name = "    tls_server_name: " + SharedBroker.TLS_NAME + "\n";
        assertThatThrownBy(
                        () ->
                                brokersSeen(
                                        shown()
                                                + trusted(SharedBroker.client().certificate())
                                                + name))
                .isInstanceOf(SslAuthenticationException.class);
        assertThat(brokersSeen(shown() + "    tls_insecure_skip_verify: true\n")).isOne();
    }

    @Test
    void whoShowsNoCertificateIsRefused() {
        assertThatThrownBy(() -> brokersSeen("    tls_insecure_skip_verify: true\n"))
                .isInstanceOf(SslAuthenticationException.class);
    }
}
