package io.tempo.core.storage.gcs;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.api.client.http.HttpTransport;
import com.google.api.client.http.LowLevelHttpRequest;
import com.google.api.client.http.LowLevelHttpResponse;
import com.google.api.client.testing.http.MockHttpTransport;
import com.google.api.client.testing.http.MockLowLevelHttpRequest;
import com.google.api.client.testing.http.MockLowLevelHttpResponse;
import com.google.auth.oauth2.GoogleCredentials;
import com.google.auth.oauth2.IdentityPoolCredentials;

import io.tempo.core.config.BackoffConfig;
import io.tempo.core.config.GcsConfig;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.ObjectOutput;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.bucket.BucketStoreContract;
import io.tempo.core.storage.lease.Lease;
import io.tempo.core.storage.lease.SharedState;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.S3Faults;
import io.tempo.core.testing.S3Faults.Fate;
import io.tempo.core.testing.S3Faults.Refusal;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/** Against {@link GcsTestServer}. No test looks for default credentials. */
@FullSuite
class GcsObjectStoreTest extends BucketStoreContract {

    private final AtomicInteger tokens = new AtomicInteger();
    private GoogleCredentials credentials;

    /** Client and server allow a rewrite after its first pause, in place of GCS's second. */
    private BackoffConfig backoff = new BackoffConfig(Duration.ofMillis(5), Duration.ofMillis(5));

    private int retries = 5;

    @Override
    protected int port() throws IOException {
        return GcsTestServer.shared().port();
    }

    @Override
    protected String newBucket() throws IOException {
        return GcsTestServer.shared().newBucket(backoff.minPeriod());
    }

    @Override
    protected ObjectStore open(int port, Duration silence, String more) throws IOException {
        // The chunk size is rounded up to one part.
        String keys = ", chunk_buffer_size: 200000, max_retries: %d, %s".formatted(retries, more);
        GcsConfig config = config("gcs", GcsTestServer.yaml(port, bucket) + keys).gcs();
        return GcsObjectStore.open(
                "storage.trace.gcs", config, metrics, credentials, proxies, backoff, silence);
    }

    @Test
    void writesOfOneObjectAreSpacedAndThrottledOnesRetriedWhateverIsConfigured()
            throws IOException {
        backoff = new BackoffConfig(Duration.ofMillis(200), Duration.ofMillis(200));
        retries = 0;
        store.close();
        store = newStore();
        try (Lease lease =
                new SharedState(store, "state", "one", Clock.systemUTC())
                        .tryAcquire()
                        .orElseThrow()) {
            lease.renew();
        }
        assertThat(store.list("")).extracting(ObjectInfo::key).containsExactly("state");
        assertThat(
                        metrics.find("tempodb_backend_request_duration_seconds")
                                .tag("status_code", "429")
                                .timers())
                .isEmpty();

        useProxy(PATIENCE, "");
        AtomicBoolean first = new AtomicBoolean(true);
        faults.refuse(_ ->
                Optional.of(new Refusal("429 Too Many Requests", "", ""))
                        .filter(_ -> first.getAndSet(false)));
        store.put("x", new byte[1]);
        assertThat(store.get("x")).hasSize(1);
    }

    @Test
    void theRetryOfAWriteWhoseResponseWasLostIsSpacedToo() throws IOException {
        backoff = new BackoffConfig(Duration.ofMillis(500), Duration.ofMillis(500));
        bucket = newBucket();
        useProxy(PATIENCE, "");
        AtomicInteger requests = new AtomicInteger();
        faults.when(_ -> requests.incrementAndGet() == 1 ? Fate.ANSWER_IS_LOST : Fate.PASSES);
        store.put("x", new byte[1]);
        assertThat(requests).hasValue(2);
    }

    @Test
    void purgingNamesTheGeneration() throws IOException {
        useProxy(PATIENCE, "");
        String generation = store.putIfAbsent("query", new byte[1]);
        store.purge("query");
        assertThat(faults.requests())
                .filteredOn(request -> request.method().equals("DELETE"))
                .singleElement()
                .matches(request -> request.path().endsWith("?generation=" + generation));
    }

    @Test
    void objectsHaveTheConfiguredProperties() throws IOException {
        useProxy(PATIENCE, "object_cache_control: no-cache, object_metadata: {team: a}");
        store.put("small", new byte[1]);
        store.put("large", Files.write(directory.resolve("large"), random(PART + 1)));
        store.putIfAbsent("first", new byte[1]);
        store.rename("first", "renamed");
        for (String name : List.of("small", "large", "renamed")) {
            JsonNode properties = GcsTestServer.shared().properties(bucket, name);
            assertThat(properties.path("cacheControl").asText()).isEqualTo("no-cache");
            assertThat(properties.at("/metadata/team").asText()).isEqualTo("a");
        }
    }

    @Test
    void anAbandonedUploadIsCancelled() throws IOException {
        try (ObjectOutput output = store.create("abandoned")) {
            output.write(random(2 * PART));
            assertThat(GcsTestServer.shared().hasOpenUpload("abandoned")).isTrue();
        }
        assertThat(GcsTestServer.shared().hasOpenUpload("abandoned")).isFalse();
    }

    @Test
    void aChunkThatWasNotStoredIsSentAgain() throws IOException {
        useProxy(PATIENCE, "");
        AtomicBoolean first = new AtomicBoolean(true);
        faults.refuse(r ->
                r.method().equals("PUT") && first.getAndSet(false)
                        ? Optional.of(new Refusal("308 Resume Incomplete", "", ""))
                        : Optional.empty());
        byte[] content = random(2 * PART);
        store.put("x", Files.write(directory.resolve("large"), content));
        assertThat(store.get("x")).isEqualTo(content);
    }

    @Test
    void aFederatedTokenIsExchangedAndRenewedWhenRefused() throws IOException {
        Path token = Files.writeString(directory.resolve("token"), "token-of-the-pod");
        faults = new S3Faults(port());
        String account =
                """
                {"type": "external_account",
                 "audience": "//iam.googleapis.com/projects/1/locations/global/workloadIdentityPools/p/providers/k",
                 "subject_token_type": "urn:ietf:params:oauth:token-type:jwt",
                 "token_url": "https://127.0.0.1:%d/token",
                 "credential_source": {"file": "%s"}}
                """
                        .formatted(faults.port(), token.toString().replace('\\', '/'));
        credentials =
                IdentityPoolCredentials.fromStream(
                        new ByteArrayInputStream(bytes(account)), this::tokenService);
        faults.refuse(r ->
                r.header("Authorization").equals(Optional.of("Bearer access-2"))
                        ? Optional.empty()
                        : Optional.of(new Refusal("401 Unauthorized", "", "")));
        try (ObjectStore authorized = open(faults.port(), PATIENCE, "")) {
            authorized.put("x", Files.write(directory.resolve("large"), random(PART + 1)));
            assertThat(authorized.get("x")).hasSize(PART + 1);
        }
    }

    /** Answers in the process, with a new access token each time. */
    private HttpTransport tokenService() {
        return new MockHttpTransport() {
            @Override
            public LowLevelHttpRequest buildRequest(String method, String url) {
                return new MockLowLevelHttpRequest(url) {
                    @Override
                    public LowLevelHttpResponse execute() throws IOException {
                        assertThat(getContentAsString()).contains("subject_token=token-of-the-pod");
                        String json =
                                """
                                {"access_token": "access-%d", "token_type": "Bearer", "expires_in": 3600,
                                 "issued_token_type": "urn:ietf:params:oauth:token-type:access_token"}
                                """
                                        .formatted(tokens.incrementAndGet());
                        return new MockLowLevelHttpResponse()
                                .setContentType("application/json")
                                .setContent(json);
                    }
                };
            }
        };
    }

    @ParameterizedTest
    @CsvSource({
        "'', https://storage.googleapis.com/",
        "https://gcs:4443/storage/v1/, https://gcs:4443/",
        "http://fake_gcs:4443, http://fake_gcs:4443/",
        "storage-eu.p.googleapis.com/, https://storage-eu.p.googleapis.com/"
    })
    void endpointsAreUnderstood(String endpoint, String root) throws IOException {
        assertThat(GcsConnection.rootUrl("storage.trace.gcs", endpoint)).isEqualTo(root);
    }

    @ParameterizedTest
    @ValueSource(strings = {"gs://bucket", "https://", "a b", "https://host?x=1", "://x"})
    void wrongEndpointsAreNamed(String endpoint) {
        assertThatThrownBy(() -> GcsConnection.rootUrl("storage.trace.gcs", endpoint))
                .isInstanceOf(IOException.class)
                .hasMessageContainingAll("storage.trace.gcs.endpoint", endpoint);
    }
}
