package io.tempo.livestore;

import static io.tempo.livestore.LiveStoreKit.LONG;
import static io.tempo.livestore.LiveStoreKit.TENANT;
import static io.tempo.livestore.LiveStoreKit.assertEachOnce;
import static io.tempo.livestore.LiveStoreKit.keys;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.collect.Iterables;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.files.FileTrees;
import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.RecentRequests;
import io.tempo.core.recent.RecentView;
import io.tempo.core.storage.blocks.BlockStore;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.UUID;

/** What a live-store makes of the files of an earlier process. */
final class RecoveryTest {

    private LiveStoreKit kit;
    private RecentRequests requests;
    private byte[] request;

    @BeforeEach
    void pushARequest(@TempDir Path folder) throws Exception {
        kit = new LiveStoreKit(folder);
        request = Requests.trace(1, 1, 3, kit.clock.instant());
        start();
        push(request);
    }

    @AfterEach
    void abandon() {
        kit.abandon();
    }

    private void start() throws Exception {
        requests = new RecentRequests(1 << 20, () -> 0, new SimpleMeterRegistry().counter("n"));
        kit.create().store.start(requests);
        assertThat(kit.store.awaitIdle(LONG)).isTrue();
    }

    private void restart() throws Exception {
        kit.abandon();
        start();
    }

    private void push(byte[] spans) throws IngestBackpressureException {
        assertThat(requests.pushOnce(TENANT, LiveStoreKit.batch(spans), kit.store).refusals())
                .isEmpty();
    }

    private Path file(String suffix) throws IOException {
        return Iterables.getOnlyElement(kit.files(suffix));
    }

    /** Makes a local block that is not uploaded. */
    private void writeBlock(boolean keepsLog) throws Exception {
        Path log = file(".wal");
        byte[] content = Files.readAllBytes(log);
        kit.objects.failWhen(LiveStoreKit.failing("put", BlockStore.DATA));
        kit.flush();
        kit.abandon();
        kit.objects.heal();
        if (keepsLog) {
            Files.write(log, content);
        }
    }

    private void assertRetryCountsOnce() throws Exception {
        push(request);
        assertEachOnce(kit.everywhere(), keys(request));
    }

    @Test
    void aLogIsReplayedAndItsRequestsAreRecognized() throws Exception {
        restart();

        assertEachOnce(kit.everywhere(), keys(request));
        assertThat(kit.store.unreadyReason()).isEmpty();
        assertThat(kit.files(".damaged")).isEmpty();
        assertRetryCountsOnce();
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aFinishedBlockIsUploadedAndItsLogIsNotReplayed(boolean keepsLog) throws Exception {
        writeBlock(keepsLog);

        start();

        assertThat(kit.parts()).isEqualTo("B");
        assertThat(kit.files(".wal")).isEmpty();
        assertThat(kit.backend.list(TENANT).live()).hasSize(1);
        assertRetryCountsOnce();
    }

    @ParameterizedTest
    @ValueSource(strings = {BlockStore.META, BlockStore.DATA})
    void anUnfinishedOrDamagedBlockIsRebuiltFromItsLog(String lost) throws Exception {
        writeBlock(true);
        Files.delete(file(lost));

        start();

        assertEachOnce(kit.everywhere(), keys(request));
        assertThat(kit.settings.walPath().resolve("damaged")).doesNotExist();
    }

    @Test
    void aDamagedBlockWithoutALogIsSetAsideAndItsRequestsMayBeSentAgain() throws Exception {
        writeBlock(false);
        Files.write(file(BlockStore.DATA), new byte[10]);

        start();

        assertThat(file(BlockStore.DATA)).startsWith(kit.settings.walPath().resolve("damaged"));
        assertRetryCountsOnce();
    }

    @Test
    void theRequestsOfAStoredBlockAreRecognizedWithoutItsLocalFiles() throws Exception {
        kit.flush();
        kit.abandon();
        UUID block = Iterables.getOnlyElement(kit.backend.list(TENANT).live());
        FileTrees.delete(kit.settings.walPath().resolve(LocalBlocks.FOLDER));
        Files.delete(file(RequestFingerprintFiles.FOLDER + "/" + block));

        start();

        assertRetryCountsOnce();
    }

    @Test
    void aRequestThatADamagedLogHasLostMayBeSentAgain() throws Exception {
        byte[] second = Requests.trace(2, 10, 3, kit.clock.instant());
        push(second);
        writeBlock(true);
        byte[] log = Files.readAllBytes(file(".wal"));
        log[log.length / 3] ^= 1;
        Files.write(file(".wal"), log);
        FileTrees.delete(kit.settings.walPath().resolve(LocalBlocks.FOLDER));

        start();
        assertEachOnce(kit.everywhere(), keys(second));
        push(request);

        assertEachOnce(kit.everywhere(), keys(request, second));
        assertThat(file(".damaged")).hasBinaryContent(log);
    }

    /** Restarts with more logs than fit, and without a way to write blocks; returns their spans. */
    private Set<LiveStoreKit.SpanKey> restartWithWaitingLogs() throws Exception {
        kit.localFault = LiveStoreKit.failing("create", BlockStore.DATA);
        Set<LiveStoreKit.SpanKey> sent = keys(request);
        for (int i = 2; i < 8; i++) {
            byte[] more = Requests.trace(i, i * 1000L, 500, kit.clock.instant());
            push(more);
            sent.addAll(keys(more));
            kit.flush();
        }
        kit.settings = kit.settings(1 << 20, 0, 300_000);

        restart();
        return sent;
    }

    @Test
    void whileLogsWaitForMemoryNothingCountsAsCompleteOrStored() throws Exception {
        Set<LiveStoreKit.SpanKey> sent = restartWithWaitingLogs();

        assertThat(kit.store.unreadyReason()).isPresent();
        assertThat(kit.store.areStored(TENANT, Set.of())).isFalse();
        try (RecentView view = kit.store.open(TENANT)) {
            assertThat(view.missing()).singleElement().asString().contains("not been replayed");
        }
        kit.localFault = (_, _) -> {};
        kit.flush();
        assertThat(kit.store.areStored(TENANT, Set.of())).isTrue();
        assertEachOnce(kit.everywhere(), sent);
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void anUnreadableLogIsTriedAgainAndFailsAStop(boolean stops, @TempDir Path away)
            throws Exception {
        Set<LiveStoreKit.SpanKey> sent = restartWithWaitingLogs();
        Set<UUID> replayed = kit.store.unstored(TENANT);
        Path log =
                kit.files(".wal").stream()
                        .filter(file ->
                                replayed.stream()
                                        .noneMatch(id -> file.toString().contains(id.toString())))
                        .findFirst()
                        .orElseThrow();
        Files.move(log, away.resolve("log"));
        kit.localFault = (_, _) -> {};
        kit.flush();
        for (int i = 0; i < 6; i++) {
            kit.pass(Duration.ofSeconds(1));
        }

        if (stops) {
            assertThat(kit.store.stop(LONG)).isFalse();
        } else {
            Files.move(away.resolve("log"), log);
            kit.pass(Duration.ofSeconds(1));
            assertEachOnce(kit.everywhere(), sent);
        }
    }

    @Test
    void aLogThatIsTooLargeForTheHeapBecomesABlock() throws Exception {
        kit.settings = kit.settings(64 << 20, 0, 64 << 20);
        restart();
        Set<LiveStoreKit.SpanKey> sent = keys(request);
        for (int i = 2; i < 12; i++) {
            byte[] more = Requests.trace(i, i * 1000L, 500, kit.clock.instant());
            push(more);
            sent.addAll(keys(more));
        }
        kit.settings = kit.settings(1 << 20, 0, 300_000);

        restart();

        assertEachOnce(kit.everywhere(), sent);
    }
}
