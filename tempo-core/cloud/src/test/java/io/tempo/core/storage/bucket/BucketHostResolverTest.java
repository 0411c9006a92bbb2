package io.tempo.core.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.testing.Eventually;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.net.InetAddress;
import java.net.UnknownHostException;
import java.time.Duration;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicLong;

@Timeout(300)
final class BucketHostResolverTest {

    private static final InetAddress OLD = InetAddress.ofLiteral("127.0.0.2");
    private static final InetAddress NEW = InetAddress.ofLiteral("127.0.0.3");

    private final AtomicLong nanos = new AtomicLong();
    private volatile BucketHostResolver.Dns dns = _ -> new InetAddress[] {OLD};
    private final BucketHostResolver addresses =
            new BucketHostResolver(host -> dns.lookUp(host), nanos::get);

    @BeforeEach
    void resolveOnce() throws UnknownHostException {
        assertThat(addresses.resolve("minio")).containsExactly(OLD);
    }

    private void failsAfter(Duration time) {
        dns =
                host -> {
                    nanos.addAndGet(time.toNanos());
                    throw new UnknownHostException(host);
                };
    }

    private void assertUnknown(String host) {
        assertThatThrownBy(() -> addresses.resolve(host))
                .isInstanceOf(UnknownHostException.class)
                .hasMessage(host);
    }

    @Test
    void theLastAddressIsUsedUntilAHangingLookupEnds() throws UnknownHostException {
        CompletableFuture<InetAddress[]> response = new CompletableFuture<>();
        dns = _ -> response.join();
        assertThat(addresses.resolve("minio")).containsExactly(OLD);

        response.complete(new InetAddress[] {NEW});

        Eventually.until("the new address wins", () -> addresses.resolve("minio")[0].equals(NEW));
    }

    @Test
    void theLastAddressOutlastsATimeoutThatTheJvmHasCached() throws UnknownHostException {
        failsAfter(Duration.ofSeconds(10));
        assertThat(addresses.resolve("minio")).containsExactly(OLD);
        Eventually.until("the lookup has timed out", () -> nanos.get() > 0);

        failsAfter(Duration.ZERO);

        assertThat(addresses.resolve("minio")).containsExactly(OLD);
        assertUnknown("other");
    }

    @Test
    void theLastAddressIsKeptForFiveMinutesAfterALookupFailsAtOnce() throws UnknownHostException {
        nanos.addAndGet(Duration.ofHours(1).toNanos());
        failsAfter(Duration.ZERO);
        assertThat(addresses.resolve("minio")).containsExactly(OLD);
        nanos.addAndGet(Duration.ofSeconds(299).toNanos());
        assertThat(addresses.resolve("minio")).containsExactly(OLD);

        nanos.addAndGet(Duration.ofSeconds(1).toNanos());
        Eventually.passes("the name is gone", () -> assertUnknown("minio"));
    }

    @Test
    void theAddressOfANameThatIsGoneIsNotUsedWhenDnsLaterTimesOut() {
        failsAfter(Duration.ZERO);
        Eventually.passes(
                "the name is gone",
                () -> {
                    nanos.addAndGet(Duration.ofMinutes(5).toNanos());
                    assertUnknown("minio");
                });
        failsAfter(Duration.ofSeconds(10));

        assertUnknown("minio");
    }
}
