package io.tempo.core.storage.gcs;

import com.google.auth.oauth2.GoogleCredentials;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.config.BackoffConfig;
import io.tempo.core.config.GcsConfig;
import io.tempo.core.proxy.HttpProxies;
import io.tempo.core.storage.bucket.Bucket;
import io.tempo.core.storage.bucket.BucketSettings;
import io.tempo.core.storage.bucket.BucketStore;
import io.tempo.core.storage.bucket.PartSizes;
import io.tempo.core.storage.bucket.RequestMetrics;

import java.io.IOException;
import java.time.Duration;

/** The object store on Google Cloud Storage, configured by {@code storage.trace.gcs}. */
public final class GcsObjectStore extends BucketStore {

    /**
     * The back-off of retries. It begins at a second, because GCS throttles an object that is
     * written more often.
     */
    private static final BackoffConfig BACKOFF =
            new BackoffConfig(Duration.ofSeconds(1), Duration.ofSeconds(16));

    /**
     * The largest object that is copied on the server. A copy is one request, which may time out
     * for larger ones.
     */
    private static final long LARGEST_COPY = 256 << 20;

    private GcsObjectStore(GcsBucket bucket, BucketSettings settings, RequestMetrics metrics) {
        super(bucket, settings, metrics);
    }

    /**
     * Connects with Application Default Credentials, and checks that the bucket can be listed.
     *
     * @param key the configuration key, for error messages: {@code storage.trace.gcs}
     * @throws IOException naming the key that is wrong, or the bucket and the server's response
     */
    public static GcsObjectStore open(String key, GcsConfig config, MeterRegistry metrics)
            throws IOException {
        check(key, config);
        HttpProxies proxies = HttpProxies.ofEnvironment(System.getenv());
        GoogleCredentials credentials = config.insecure() ? null : defaultCredentials(key, proxies);
        return open(key, config, metrics, credentials, proxies, BACKOFF, Bucket.SILENCE);
    }

    /**
     * @param credentials null to send none
     * @param backoff begins with the least time between two writes of an object
     * @param silence the idle timeout: how long the server may send nothing
     */
    static GcsObjectStore open(
            String key,
            GcsConfig config,
            MeterRegistry registry,
            GoogleCredentials credentials,
            HttpProxies proxies,
            BackoffConfig backoff,
            Duration silence)
            throws IOException {
        BucketSettings settings = settings(key, config, backoff);
        RequestMetrics metrics = new RequestMetrics(registry);
        GcsBucket bucket =
                new GcsBucket(
                        GcsConnection.open(key, config, credentials, proxies, metrics, silence),
                        config,
                        proxies,
                        new RewritePacer(backoff.minPeriod()));
        GcsObjectStore store = new GcsObjectStore(bucket, settings, metrics);
        store.checkAccessOrClose();
        return store;
    }

    @Override
    public boolean limitsRewrites() {
        return true;
    }

    /**
     * Checks the configuration without sending a request or looking for credentials.
     *
     * @throws IOException naming the key that is wrong
     */
    public static void check(String key, GcsConfig config) throws IOException {
        GcsConnection.rootUrl(key, config.endpoint());
        settings(key, config, BACKOFF);
    }

    private static GoogleCredentials defaultCredentials(String key, HttpProxies proxies)
            throws IOException {
        try {
            return GoogleCredentials.getApplicationDefault(GcsConnection.tokenTransport(proxies));
        } catch (IOException | IllegalArgumentException e) {
            throw new IOException(
                    key
                            + ": no usable credentials; use workload identity, or set"
                            + " GOOGLE_APPLICATION_CREDENTIALS to a key file: "
                            + String.valueOf(e.getMessage()).lines().findFirst().orElse(""),
                    e);
        }
    }

    private static BucketSettings settings(String key, GcsConfig config, BackoffConfig backoff)
            throws IOException {
        long chunk = Math.ceilDiv(config.chunkBufferSize(), PartSizes.UNIT) * PartSizes.UNIT;
        return new BucketSettings(
                BucketSettings.prefix(key + ".prefix", config.prefix()),
                Math.clamp(config.maxRetries() + 1L, 1, Integer.MAX_VALUE),
                backoff,
                config.hedgeRequestsAt(),
                config.hedgeRequestsUpTo(),
                Math.max(1, config.listBlocksConcurrency()),
                PartSizes.of(chunk),
                /* parallelParts= */ 1,
                LARGEST_COPY);
    }
}
