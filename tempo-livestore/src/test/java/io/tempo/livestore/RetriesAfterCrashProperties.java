package io.tempo.livestore;

import static io.tempo.livestore.LiveStoreKit.TENANT;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.files.FileTrees;
import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.RecentRequests;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.testing.TestFolders;
import io.tempo.livestore.LiveStoreKit.SpanKey;

import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.lifecycle.AfterTry;
import net.jqwik.api.lifecycle.BeforeTry;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;

/** Clients retry their requests after the process was killed, or has lost a part of its disk. */
class RetriesAfterCrashProperties {

    private final List<byte[]> sent = new ArrayList<>();
    private Path directory;
    private LiveStoreKit kit;
    private RecentRequests requests;

    @BeforeTry
    void start() throws IOException {
        sent.clear();
        directory = TestFolders.create("retries");
        kit = new LiveStoreKit(directory);
        startProcess();
    }

    @AfterTry
    void stop() throws IOException {
        kit.close();
        FileTrees.delete(directory);
    }

    private void startProcess() throws IOException {
        requests =
                new RecentRequests(
                        1 << 20,
                        () -> kit.clock.millis() * 1_000_000,
                        new SimpleMeterRegistry().counter("repeated"));
        kit.create().store.start(requests);
    }

    private void push(byte[] request) throws IngestBackpressureException {
        assertThat(requests.pushOnce(TENANT, LiveStoreKit.batch(request), kit.store).refusals())
                .isEmpty();
    }

    /** Spans of old and new traces, so that the request is divided among segments. */
    private void sendNew(Random random) throws IngestBackpressureException {
        ByteArrayOutputStream request = new ByteArrayOutputStream();
        for (int i = 0; i < 4; i++) {
            long trace = 1L + random.nextInt(4) + sent.size();
            request.writeBytes(
                    Requests.trace(
                            trace, 100L * sent.size() + 10L * i + 1, 2, kit.clock.instant()));
        }
        sent.add(request.toByteArray());
        push(sent.getLast());
    }

    private void work(Random random) throws Exception {
        for (int step = random.nextInt(12); step > 0; step--) {
            switch (random.nextInt(8)) {
                case 0 -> kit.pass(Duration.ofSeconds(6));
                case 1, 2 -> kit.store.cutHead(TENANT);
                default -> sendNew(random);
            }
        }
        assertThat(kit.store.awaitIdle(LiveStoreKit.LONG)).isTrue();
    }

    private List<Path> files(Path folder) throws IOException {
        if (!Files.isDirectory(folder)) {
            return List.of();
        }
        try (Stream<Path> listing = Files.list(folder)) {
            return listing.filter(Files::isRegularFile).sorted().toList();
        }
    }

    private static void truncateSome(List<Path> files, Random random) throws IOException {
        for (Path file : files) {
            byte[] content = Files.readAllBytes(file);
            if (random.nextBoolean() && content.length > 0) {
                Files.write(file, Arrays.copyOf(content, random.nextInt(content.length)));
            }
        }
    }

    private Map<SpanKey, Integer> retryAll() throws Exception {
        for (byte[] request : sent) {
            push(request);
        }
        assertThat(kit.store.awaitIdle(LiveStoreKit.LONG)).isTrue();
        return kit.everywhere();
    }

    private Set<SpanKey> allSpans() {
        return LiveStoreKit.keys(sent.toArray(byte[][]::new));
    }

    /** Truncated logs stand for a power cut, and for a kill between the parts of a request. */
    @Property(tries = 25)
    void eachSpanCountsOnceWhateverTheLogsHaveLost(@ForAll long seed) throws Exception {
        Random random = new Random(seed);
        for (int crash = 0; crash < 3; crash++) {
            work(random);
            kit.abandon();
            if (random.nextBoolean()) {
                truncateSome(files(kit.settings.walPath()), random);
            }
            startProcess();
            LiveStoreKit.assertEachOnce(retryAll(), allSpans());
        }
    }

    @Property(tries = 15)
    void noSpanIsLostWhenTheListsOfRequestsAreDamagedToo(@ForAll long seed) throws Exception {
        Random random = new Random(seed);
        for (int crash = 0; crash < 2; crash++) {
            work(random);
            kit.abandon();
            truncateSome(files(kit.settings.walPath()), random);
            truncateSome(
                    files(kit.settings.walPath().resolve(RequestFingerprintFiles.FOLDER)), random);
            startProcess();
            assertThat(retryAll().keySet()).isEqualTo(allSpans());
        }
    }

    private void completeBlock() throws InterruptedException {
        kit.store.flush();
        assertThat(kit.store.awaitIdle(LiveStoreKit.LONG)).isTrue();
    }

    @Example
    void theRequestsOfADamagedBlockAreStoredAgain() throws Exception {
        kit.objects.failWhen((_, _) -> {
            throw new IOException("the bucket is down");
        });
        sendNew(new Random(1));
        completeBlock();
        kit.abandon();
        kit.objects.heal();
        try (Stream<Path> all = Files.walk(directory)) {
            Files.write(
                    all.filter(file -> file.endsWith("data.parquet")).findAny().orElseThrow(),
                    new byte[10]);
        }
        startProcess();

        LiveStoreKit.assertEachOnce(retryAll(), allSpans());
    }

    @Example
    void theRequestsOfADeletedBlockAreStoredAgain() throws Exception {
        kit.objects.failWhen((_, _) -> {
            throw new IOException("the bucket is down");
        });
        sendNew(new Random(1));
        completeBlock();
        kit.abandon();
        kit.objects.heal();
        FileTrees.delete(kit.settings.walPath().resolve("blocks"));
        startProcess();

        LiveStoreKit.assertEachOnce(retryAll(), allSpans());
    }

    @Example
    void requestsAreForgottenAfterFiveMinutes() throws Exception {
        Path folder = kit.settings.walPath().resolve(RequestFingerprintFiles.FOLDER);
        sendNew(new Random(1));
        completeBlock();
        kit.pass(Duration.ofSeconds(299));
        assertThat(files(folder)).isNotEmpty();
        kit.pass(Duration.ofSeconds(2));
        assertThat(files(folder)).isEmpty();
    }

    @Example
    void aRetryIsRecognizedAfterARedactionHasDeletedItsBlockAndARestart() throws Exception {
        sendNew(new Random(1));
        completeBlock();
        assertThat(kit.store.purge(TENANT, kit.store.copies(TENANT))).isEmpty();
        kit.list = new BlockList(kit.clock); // the bucket no longer has the block
        for (int start = 0; start < 2; start++) {
            kit.abandon();
            startProcess();

            assertThat(retryAll()).isEmpty();
        }
    }
}
