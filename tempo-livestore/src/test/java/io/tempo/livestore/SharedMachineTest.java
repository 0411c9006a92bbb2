package io.tempo.livestore;

import static io.tempo.livestore.LiveStoreKit.TENANT;
import static io.tempo.livestore.LiveStoreKit.assertEachOnce;
import static io.tempo.livestore.LiveStoreKit.keys;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.files.FileTrees;
import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.load.LoadShape;
import io.tempo.core.tasks.OutcomeCounter;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import java.util.UUID;
import java.util.stream.IntStream;

/** Others change the folder, the clock and the heap of a live-store. */
final class SharedMachineTest {

    private static final Duration SWEEP = Duration.ofSeconds(5);
    private static final Duration BLOCK = Duration.ofSeconds(40);

    @TempDir private Path directory;
    private LiveStoreKit kit;

    @BeforeEach
    void createKit() {
        kit = new LiveStoreKit(directory);
    }

    @AfterEach
    void closeKit() {
        kit.close();
    }

    private byte[] push(long trace) throws IngestBackpressureException {
        byte[] request = Requests.trace(trace, 10 * trace, 3, kit.clock.instant());
        kit.push(request);
        return request;
    }

    @ParameterizedTest
    @ValueSource(strings = {"wal", "wal/blocks"})
    void deletedFolderIsMadeAgainAndSpansInMemoryAreStored(String deleted) throws Exception {
        kit.start();
        byte[] stored = push(1);
        kit.pass(BLOCK);
        byte[] inMemory = push(2);
        FileTrees.delete(directory.resolve(deleted));
        kit.pass(SWEEP);
        byte[] later = push(3);
        kit.pass(BLOCK);
        assertThat(kit.list.blocks(TENANT).live().stream().mapToLong(BlockMeta::totalObjects).sum())
                .isEqualTo(3);
        assertEachOnce(kit.everywhere(), keys(stored, inMemory, later));
        assertThat(OutcomeCounter.failingTasks(kit.registry)).isEmpty();
    }

    @Test
    void storeIsNotReadyWhileItsFolderCannotBeMade() throws Exception {
        kit.start();
        FileTrees.delete(kit.settings.walPath());
        Files.createFile(kit.settings.walPath());
        kit.pass(SWEEP);
        assertThat(kit.store.unreadyReason().orElseThrow()).contains("is a file");
        assertThatThrownBy(() -> push(1)).isInstanceOf(IngestBackpressureException.class);
        Files.delete(kit.settings.walPath());
        kit.pass(SWEEP);
        push(1);
        assertThat(kit.store.unreadyReason()).isEmpty();
    }

    @Test
    void blockThatCannotBeWrittenIsAProblemWithItsCause() throws Exception {
        kit.start();
        push(1);
        kit.localFault =
                (_, key) -> {
                    throw new AccessDeniedException(key);
                };
        kit.pass(BLOCK);
        assertThat(OutcomeCounter.failingTasks(kit.registry).getFirst().counts().reason())
                .contains("cannot be written", "permission denied");
        kit.localFault = (_, _) -> {};
        kit.pass(BLOCK);
        assertThat(OutcomeCounter.failingTasks(kit.registry)).isEmpty();
    }

    @Test
    void blocksAreCutAfterTheClockWasSetBack() throws Exception {
        kit.start();
        push(1);
        kit.pass(Duration.ofHours(-2));
        push(2);
        kit.pass(BLOCK);
        assertThat(kit.parts()).isEqualTo("BB");
    }

    @Test
    void blocksAreCutAfterTheClockWasAheadForOnePush() throws Exception {
        kit.start();
        push(1);
        kit.clock.advance(Duration.ofHours(7));
        push(2);
        kit.clock.advance(Duration.ofHours(-7));
        kit.pass(BLOCK);
        kit.pass(BLOCK);
        assertThat(kit.parts()).isEqualTo("B");
    }

    @Test
    void logOfALargerHeapBecomesItsBlockInSeveralPasses() throws Exception {
        kit.settings = kit.settings(64 << 20, 0, 256 << 20);
        kit.start();
        long now = kit.clock.millis() * 1_000_000;
        LoadShape shape = new LoadShape(1);
        byte[][] requests =
                IntStream.range(0, 6).mapToObj(i -> shape.request(i, now)).toArray(byte[][]::new);
        for (byte[] request : requests) {
            kit.push(request);
        }
        Set<UUID> ids = kit.store.unstored(TENANT);
        long memory = kit.store.memoryBytes();
        kit.settings = kit.settings(64 << 20, 0, memory);
        kit.restart().pass(SWEEP);

        BlockMeta block = kit.list.blocks(TENANT).live().getFirst();
        assertThat(ids).containsExactly(block.blockId());
        assertThat(kit.backend.open(block).rowGroupCount()).isGreaterThan(2);
        assertEachOnce(kit.restart().everywhere(), keys(requests));
    }
}
