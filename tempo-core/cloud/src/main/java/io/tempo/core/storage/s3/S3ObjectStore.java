package io.tempo.core.storage.s3;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.config.BackoffConfig;
import io.tempo.core.config.S3Config;
import io.tempo.core.proxy.HttpProxies;
import io.tempo.core.storage.bucket.Bucket;
import io.tempo.core.storage.bucket.BucketSettings;
import io.tempo.core.storage.bucket.BucketStore;
import io.tempo.core.storage.bucket.PartSizes;
import io.tempo.core.storage.bucket.RequestMetrics;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import software.amazon.awssdk.services.s3.S3Client;

import java.io.IOException;
import java.net.URI;
import java.time.Duration;
import java.util.Optional;

/** The object store on Amazon S3 or a compatible server, configured by {@code storage.trace.s3}. */
public final class S3ObjectStore extends BucketStore {

    private static final Logger LOG = LoggerFactory.getLogger(S3ObjectStore.class);

    /** Parts of one object that are sent at a time. */
    private static final int PARALLEL_PARTS = 4;

    /**
     * Settings that only tests change.
     *
     * @param parts the part sizes of multipart uploads
     * @param largestCopy bytes of the largest object that the server copies at once
     * @param silence how long the server may send nothing before the request counts as failed
     */
    record Tuning(PartSizes parts, long largestCopy, Duration silence, HttpProxies proxies) {

        private static final long FIVE_GIB = 5L << 30;

        static Tuning of(S3Config config) {
            HttpProxies proxies = HttpProxies.ofEnvironment(System.getenv());
            return new Tuning(PartSizes.of(config.partSize()), FIVE_GIB, Bucket.SILENCE, proxies);
        }
    }

    private S3ObjectStore(S3Bucket bucket, BucketSettings settings, RequestMetrics metrics) {
        super(bucket, settings, metrics);
    }

    /**
     * Connects, and makes sure that the bucket can be listed.
     *
     * @param key the configuration key, for error messages: {@code storage.trace.s3}
     * @param metrics where requests are measured
     * @throws IOException naming the key that is wrong, or the bucket and what the server said
     */
    public static S3ObjectStore open(String key, S3Config config, MeterRegistry metrics)
            throws IOException {
        return open(key, config, metrics, Tuning.of(config));
    }

    static S3ObjectStore open(String key, S3Config config, MeterRegistry registry, Tuning tuning)
            throws IOException {
        RequestMetrics metrics = new RequestMetrics(registry);
        S3Endpoint endpoint = S3Endpoint.of(key, config);
        return connect(key, config, endpoint, metrics, tuning, config.region().isEmpty());
    }

    /**
     * Checks the configuration without sending a request.
     *
     * @throws IOException naming the key that is wrong
     */
    public static void check(String key, S3Config config) throws IOException {
        S3Endpoint endpoint = S3Endpoint.of(key, config);
        new RequestHeaders(key, config);
        Tuning tuning = Tuning.of(config);
        settings(key, config, tuning);
        RequestMetrics metrics = new RequestMetrics(new SimpleMeterRegistry());
        try (ResettableS3HttpClient http = S3Connection.http(key, config, tuning)) {
            S3Connection.open(key, config, endpoint, metrics, new S3RegionDiscovery(), http)
                    .close();
        }
    }

    /**
     * Connects, and checks that the bucket can be listed.
     *
     * @param elsewhere whether it may be in another region than the endpoint says
     */
    private static S3ObjectStore connect(
            String key,
            S3Config config,
            S3Endpoint endpoint,
            RequestMetrics metrics,
            Tuning tuning,
            boolean elsewhere)
            throws IOException {
        RequestHeaders headers = new RequestHeaders(key, config);
        BucketSettings settings = settings(key, config, tuning);
        S3RegionDiscovery regions = new S3RegionDiscovery();
        ResettableS3HttpClient http = S3Connection.http(key, config, tuning);
        S3Client client = S3Connection.open(key, config, endpoint, metrics, regions, http);
        URI server = endpoint.override().orElse(URI.create("https://s3.amazonaws.com"));
        String shown = endpoint.shown() + tuning.proxies().route(server);
        S3Bucket bucket = new S3Bucket(client, http, config.bucket(), shown, headers);
        S3ObjectStore store = new S3ObjectStore(bucket, settings, metrics);
        Optional<String> region;
        try {
            store.checkAccess();
            return store;
        } catch (IOException e) {
            region =
                    elsewhere
                            ? regions.after(e.getCause(), client, config.bucket())
                            : Optional.empty();
            store.close();
            if (region.isEmpty()) {
                throw e;
            }
        } catch (RuntimeException e) {
            store.close();
            throw e;
        }
        LOG.info("the bucket {} is in the region {}", config.bucket(), region.get());
        return connect(key, config, endpoint.in(region.get()), metrics, tuning, false);
    }

    private static BucketSettings settings(String key, S3Config config, Tuning tuning)
            throws IOException {
        Duration first = config.retryBackoffInitial();
        Duration longest = config.retryBackoffMax();
        return new BucketSettings(
                BucketSettings.prefix(key + ".prefix", config.prefix()),
                config.retryMaxAttempts(),
                new BackoffConfig(first, longest.compareTo(first) < 0 ? first : longest),
                config.hedgeRequestsAt(),
                config.hedgeRequestsUpTo(),
                config.listBlocksConcurrency(),
                tuning.parts(),
                PARALLEL_PARTS,
                tuning.largestCopy());
    }
}
