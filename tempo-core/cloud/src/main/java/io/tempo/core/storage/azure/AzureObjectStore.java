package io.tempo.core.storage.azure;

import com.azure.core.http.HttpHeaderName;
import com.azure.core.util.Context;
import com.azure.storage.blob.BlobContainerClient;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.config.AzureConfig;
import io.tempo.core.config.BackoffConfig;
import io.tempo.core.proxy.HttpProxies;
import io.tempo.core.storage.bucket.Bucket;
import io.tempo.core.storage.bucket.BucketSettings;
import io.tempo.core.storage.bucket.BucketStore;
import io.tempo.core.storage.bucket.PartSizes;
import io.tempo.core.storage.bucket.RequestMetrics;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;

/** The object store on Azure Blob Storage, configured by {@code storage.trace.azure}. */
public final class AzureObjectStore extends BucketStore {

    private static final Logger LOG = LoggerFactory.getLogger(AzureObjectStore.class);

    private static final int ATTEMPTS = 6;
    private static final BackoffConfig BACKOFF =
            new BackoffConfig(Duration.ofMillis(200), Duration.ofSeconds(4));

    private AzureObjectStore(AzureBucket bucket, BucketSettings settings, RequestMetrics metrics) {
        super(bucket, settings, metrics);
    }

    /**
     * Connects, and checks that the container can be listed.
     *
     * @param key the configuration key, for error messages: {@code storage.trace.azure}
     * @throws IOException naming the key that is wrong, or the container and the server's response
     */
    public static AzureObjectStore open(String key, AzureConfig config, MeterRegistry metrics)
            throws IOException {
        HttpProxies proxies = HttpProxies.ofEnvironment(System.getenv());
        ResettableAzureHttpClient http = AzureConnection.http(proxies, Bucket.SILENCE);
        return open(key, config, metrics, System.getenv(), http, proxies, BACKOFF);
    }

    /**
     * @param http sends all requests, also those for tokens, through the proxies
     */
    static AzureObjectStore open(
            String key,
            AzureConfig config,
            MeterRegistry registry,
            Map<String, String> environment,
            ResettableAzureHttpClient http,
            HttpProxies proxies,
            BackoffConfig backoff)
            throws IOException {
        BucketSettings settings = settings(key, config, backoff);
        RequestMetrics metrics = new RequestMetrics(registry);
        BlobContainerClient client = AzureConnection.open(key, config, environment, http, metrics);
        AzureObjectStore store =
                new AzureObjectStore(new AzureBucket(client, http, proxies), settings, metrics);
        store.checkAccessOrClose();
        if (hasHierarchicalNamespace(client)) {
            LOG.warn(
                    "{}: the storage account has a hierarchical namespace (Data Lake Storage), in"
                            + " which each deleted block leaves a directory that slows down every"
                            + " poll; use an account without one",
                    key);
        }
        return store;
    }

    /** False also if the identity may not ask. */
    static boolean hasHierarchicalNamespace(BlobContainerClient client) {
        try {
            // The SDK's client of a container does not copy this header into its result.
            return Boolean.parseBoolean(
                    client.getAccountInfoWithResponse(Bucket.SILENCE, Context.NONE)
                            .getHeaders()
                            .getValue(HttpHeaderName.fromString("x-ms-is-hns-enabled")));
        } catch (RuntimeException e) {
            LOG.debug("cannot read the properties of the storage account", e);
            return false;
        }
    }

    /**
     * Checks the configuration without sending a request.
     *
     * @throws IOException naming the key that is wrong
     */
    public static void check(String key, AzureConfig config) throws IOException {
        settings(key, config, BACKOFF);
        AzureConnection.open(
                key,
                config,
                System.getenv(),
                AzureConnection.http(HttpProxies.ofEnvironment(System.getenv()), Bucket.SILENCE),
                new RequestMetrics(new SimpleMeterRegistry()));
    }

    private static BucketSettings settings(String key, AzureConfig config, BackoffConfig backoff)
            throws IOException {
        return new BucketSettings(
                BucketSettings.prefix(key + ".prefix", config.prefix()),
                ATTEMPTS,
                backoff,
                config.hedgeRequestsAt(),
                config.hedgeRequestsUpTo(),
                /* listConcurrency= */ 1,
                PartSizes.of(config.bufferSize()),
                Math.max(1, config.maxBuffers()),
                BucketSettings.NO_COPIES);
    }
}
