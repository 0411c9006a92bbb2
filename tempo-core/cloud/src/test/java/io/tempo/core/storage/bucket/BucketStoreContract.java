package io.tempo.core.storage.bucket;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.config.BackoffConfig;
import io.tempo.core.config.StorageConfig;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.proxy.ForwardProxy;
import io.tempo.core.proxy.HttpProxies;
import io.tempo.core.storage.ForbiddenObjectException;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.ObjectOutput;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.lease.SharedState;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.ObjectStoreContract;
import io.tempo.core.testing.S3Faults;
import io.tempo.core.testing.S3Faults.Fate;
import io.tempo.core.testing.S3Faults.Refusal;

import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * The guarantees that a {@link BucketStore} adds to those of other stores, also on a faulty
 * connection.
 */
public abstract class BucketStoreContract extends ObjectStoreContract {

    /** The part size that stores are opened with. */
    protected static final int PART = PartSizes.UNIT;

    protected static final BackoffConfig NO_PAUSES =
            new BackoffConfig(Duration.ZERO, Duration.ZERO);

    protected static final Duration PATIENCE = Duration.ofSeconds(60);

    protected final MeterRegistry metrics = new SimpleMeterRegistry();
    protected String bucket;

    /** The proxy between a store and the server; null until a test asks for it. */
    protected S3Faults faults;

    /** The forward proxies that stores are opened with. */
    protected HttpProxies proxies = HttpProxies.ofEnvironment(Map.of());

    /** The port of the server on 127.0.0.1. */
    protected abstract int port() throws IOException;

    /** Makes an empty bucket and returns its name. */
    protected abstract String newBucket() throws IOException;

    /**
     * Opens {@link #bucket} with {@link #metrics}.
     *
     * @param more keys of the store's configuration, as YAML
     */
    protected abstract ObjectStore open(int port, Duration silence, String more) throws IOException;

    protected static StorageConfig.Trace config(String backend, String keys) {
        String yaml = "storage: {trace: {backend: %s, %s: {%s}}}".formatted(backend, backend, keys);
        return ConfigLoader.fromYaml(yaml).storage().trace();
    }

    @Override
    protected ObjectStore newStore() throws IOException {
        bucket = newBucket();
        return open(port(), PATIENCE, "");
    }

    /** Replaces {@link #store} by one that sends through {@link #faults}. */
    protected void useProxy(Duration silence, String more) throws IOException {
        faults = new S3Faults(port());
        store.close();
        store = open(faults.port(), silence, more);
    }

    @AfterEach
    void closeProxy() throws IOException {
        if (faults != null) {
            faults.close();
        }
    }

    @ParameterizedTest
    @ValueSource(ints = {PART, PART + 1, 2 * PART, 5 * PART + 17})
    void largeObjectsAreWrittenInPartsAndRenamed(int size) throws IOException {
        byte[] content = random(size);
        store.put("t/file", Files.write(directory.resolve("large"), content));
        try (ObjectOutput output = store.create("t/output")) {
            output.write(content);
            assertThat(store.list("t/")).hasSize(1);
            output.commit();
        }
        store.rename("t/output", "t/renamed");
        assertThat(store.get("t/file")).isEqualTo(content);
        assertThat(store.get("t/renamed")).isEqualTo(content);
    }

    @Test
    void aLargeOutputThatIsNotCommittedLeavesTheOldObject() throws IOException {
        store.put("t/x", bytes("old"));
        for (String key : List.of("t/x", "u/never")) {
            try (ObjectOutput output = store.create(key)) {
                output.write(random(3 * PART));
            }
        }
        assertThat(store.get("t/x")).isEqualTo(bytes("old"));
        assertThat(store.list("")).hasSize(1);
        assertThatThrownBy(() -> store.stat("u/never")).isInstanceOf(NoSuchObjectException.class);
    }

    @Test
    void keysMayHaveCharactersThatUrlsEscape() throws IOException {
        String key = "t!*'()/é +%2F?#&=;.json";
        store.put(key, Files.write(directory.resolve("large"), random(PART + 1)));
        store.rename(key, key + "2");
        assertThat(store.list("t!*'()/")).extracting(ObjectInfo::key).containsExactly(key + "2");
        assertThat(store.get(key + "2")).hasSize(PART + 1);
    }

    @Test
    void goesThroughAProxyWithALogin() throws IOException {
        faults = new S3Faults(port());
        faults.refuse(r ->
                r.header("Proxy-Authorization").equals(Optional.of("Basic bWU6cHc="))
                        ? Optional.empty()
                        : Optional.of(
                                new S3Faults.Refusal(
                                        "407 Proxy Authentication Required",
                                        "Proxy-Authenticate: Basic realm=\"proxy\"",
                                        "")));
        String url = "http://me:pw@127.0.0.1:" + faults.port();
        proxies = new HttpProxies(ForwardProxy.parse("proxy", url, ""), Optional.empty());
        try (ObjectStore behind = open(port(), PATIENCE, "")) {
            behind.put("t/x", bytes("content"));
            assertThat(behind.get("t/x")).isEqualTo(bytes("content"));
        }
        assertThat(faults.requests())
                .allMatch(request -> request.path().startsWith("http://127.0.0.1:"))
                .anyMatch(request -> request.body().length > 0);

        String wrong = url.replace(":pw@", ":wrong@");
        proxies = new HttpProxies(ForwardProxy.parse("proxy", wrong, ""), Optional.empty());
        assertThatThrownBy(() -> open(port(), PATIENCE, "").close())
                .hasMessageContaining("through the proxy 127.0.0.1:" + faults.port())
                .hasMessageNotContaining("wrong");
    }

    @Test
    void aPrefixIsBeforeEveryKey() throws IOException {
        store.put("outside", bytes("x"));
        try (ObjectStore inside = open(port(), PATIENCE, "prefix: /tempo/traces/")) {
            inside.put("t/a", bytes("a"));
            inside.rename("t/a", "t/b");
            assertThat(inside.list("")).extracting(ObjectInfo::key).containsExactly("t/b");
            assertThat(inside.listFolders("")).containsExactly("t");
            assertThat(inside.location()).endsWith("://" + bucket + "/tempo/traces/");
        }
        assertThat(store.list(""))
                .extracting(ObjectInfo::key)
                .containsExactly("outside", "tempo/traces/t/b");
    }

    @Test
    void aLeaseIsTakenAtOnce() throws IOException {
        new SharedState(store, "state", "one", Clock.systemUTC())
                .tryAcquire()
                .orElseThrow()
                .renew();
        assertThat(new SharedState(store, "state", "two", Clock.systemUTC()).tryAcquire())
                .isEmpty();
    }

    @Test
    void aMissingBucketIsNamed() {
        bucket = "not-there";
        assertThatThrownBy(() -> open(port(), PATIENCE, ""))
                .isExactlyInstanceOf(IOException.class)
                .hasMessageMatching(
                        "cannot list .*://not-there/ at http://127.0.0.1:.*status 404.*");
    }

    @ParameterizedTest
    @EnumSource(names = {"SLOW_DOWN", "IS_LOST", "ANSWER_IS_LOST", "ANSWER_IS_CUT"})
    void everyOperationSurvivesAFailedAttempt(Fate fate) throws IOException {
        byte[] large = random(2 * PART + 1000);
        Path file = Files.write(directory.resolve("large"), large);
        useProxy(PATIENCE, "");
        AtomicInteger requests = new AtomicInteger();
        faults.when(_ -> requests.incrementAndGet() % 2 == 1 ? fate : Fate.PASSES);

        store.put("t/small", bytes("small"));
        store.put("t/file", file);
        try (ObjectOutput output = store.create("t/output")) {
            output.write(large);
            output.commit();
        }
        String version = store.putIfAbsent("state", new byte[1]);
        version = store.putIfUnchanged("state", new byte[2], version);
        store.putIfUnchanged("state", new byte[3], version);
        store.rename("t/small", "t/renamed");

        assertThat(store.get("state")).hasSize(3);
        assertThat(store.get("t/renamed")).isEqualTo(bytes("small"));
        assertThat(store.get("t/file")).isEqualTo(large);
        assertThat(store.get("t/output")).isEqualTo(large);
        assertThat(store.open("t/output").read(100, 5000))
                .isEqualTo(ByteBuffer.wrap(large, 100, 5000).slice());
        assertThat(store.listFolders("")).containsExactly("t");
        assertThat(store.list("t/"))
                .extracting(ObjectInfo::key)
                .containsExactly("t/file", "t/output", "t/renamed");
    }

    @Test
    void aSilentServerIsAskedAgain() throws IOException {
        store.put("t/x", bytes("content"));
        useProxy(Duration.ofSeconds(2), "");
        AtomicBoolean first = new AtomicBoolean(true);
        faults.when(_ -> first.getAndSet(false) ? Fate.ANSWER_IS_HELD : Fate.PASSES);
        assertThat(store.get("t/x")).isEqualTo(bytes("content"));
    }

    @Test
    void aServerThatStaysBusyIsAskedSixTimes() throws IOException {
        useProxy(PATIENCE, "");
        int before = faults.requests().size();
        faults.when(_ -> Fate.SLOW_DOWN);
        assertThatThrownBy(() -> store.get("t/x"))
                .hasMessageContainingAll(bucket + "/t/x", "status 503", "after 6 attempts");
        assertThat(faults.requests()).hasSize(before + 6);
        assertThat(
                        metrics.get("tempodb_backend_request_duration_seconds")
                                .tags("operation", "GET", "status_code", "503")
                                .timer()
                                .count())
                .isEqualTo(6);
    }

    @ParameterizedTest
    @ValueSource(strings = {"text/html; charset=us-ascii", "text/plain", "application/json"})
    void anErrorOfAProxyIsJudgedByItsStatus(String type) throws IOException {
        useProxy(PATIENCE, "");
        String header = "Content-Type: " + type;

        for (ThrowingCallable request :
                List.<ThrowingCallable>of(
                        () -> store.get("t/x"),
                        () -> store.put("t/x", new byte[1]),
                        () -> store.list("t/"))) {
            faults.refuse(
                    _ -> Optional.of(new Refusal("503 Unavailable", header, "<h1>Busy</h1>")));
            assertThatThrownBy(request).hasMessageContainingAll("status 503", "after 6 attempts");
            // An answer ends the outage, so the next read is retried again.
            faults.refuse(_ -> Optional.of(new Refusal("403 Forbidden", header, "<h1>No</h1>")));
            assertThatThrownBy(() -> store.get("t/x")).isInstanceOf(ForbiddenObjectException.class);
        }
    }

    @Test
    void aForbiddenObjectIsNotTakenForMissing() throws IOException {
        useProxy(PATIENCE, "");
        faults.refuse(_ -> Optional.of(Refusal.error("403 Forbidden", "Denied", "not yours")));
        assertThatThrownBy(() -> store.get("t/x")).isInstanceOf(ForbiddenObjectException.class);
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "{}", "<html><body>Welcome to the proxy</body></html>"})
    void anotherResponseIsNotTakenForAnEmptyListing(String body) throws IOException {
        useProxy(PATIENCE, "");
        faults.refuse(_ -> Optional.of(new Refusal("200 OK", "", body)));
        assertThatThrownBy(() -> store.list("t/")).hasMessageStartingWith("cannot list");
        assertThatThrownBy(() -> store.listFolders("")).hasMessageStartingWith("cannot list");
    }

    @Test
    @FullSuite
    void aReadGetsANewConnectionIfAllPooledOnesAreDead() throws IOException {
        DeadConnections.checkRead(port(), (port, silence) -> open(port, silence, ""));
    }

    @Test
    void aConditionalWriteThatIsRepeatedWhileItRunsGetsANewConnection() throws IOException {
        DeadConnections.checkRepeatedWrite(port(), (port, silence) -> open(port, silence, ""));
    }

    @Test
    void aReadWithoutAResponseIsHedged() throws IOException {
        store.put("t/x", bytes("content"));
        useProxy(PATIENCE, "hedge_requests_at: 50ms");
        AtomicBoolean first = new AtomicBoolean(true);
        faults.when(_ -> first.getAndSet(false) ? Fate.ANSWER_IS_HELD : Fate.PASSES);
        assertThat(store.get("t/x")).isEqualTo(bytes("content"));
        assertThat(metrics.counter("tempodb_backend_hedged_roundtrips").count()).isEqualTo(1);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void anInterruptedRequestEndsAtOnce(boolean writes) throws Exception {
        useProxy(PATIENCE, "");
        CountDownLatch asked = new CountDownLatch(1);
        faults.when(_ -> {
            asked.countDown();
            return Fate.ANSWER_IS_HELD;
        });
        CompletableFuture<Boolean> interrupted = new CompletableFuture<>();
        Runnable request =
                () -> {
                    try {
                        if (writes) {
                            store.put("t/x", new byte[1]);
                        } else {
                            store.get("t/x");
                        }
                        interrupted.complete(false);
                    } catch (InterruptedIOException e) {
                        interrupted.complete(Thread.currentThread().isInterrupted());
                    } catch (IOException | RuntimeException e) {
                        interrupted.completeExceptionally(e);
                    }
                };
        Thread thread = Thread.ofVirtual().start(request);
        asked.await();
        thread.interrupt();
        assertThat(interrupted.get()).isTrue();
    }
}
