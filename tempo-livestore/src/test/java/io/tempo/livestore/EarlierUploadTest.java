package io.tempo.livestore;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TenantId;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.blocks.CompactedBlock;
import io.tempo.core.storage.blocks.DeletedBlocks;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.MutableClock;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/** A local block is uploaded only if the store has never had a block with its id. */
final class EarlierUploadTest {

    private static final TenantId TENANT = new TenantId("acme");
    private static final Instant NOW = Instant.parse("2026-01-10T00:00:00Z");

    private final MutableClock clock = new MutableClock(NOW);
    private final BlockStore store =
            new BlockStore(new MemoryObjectStore(clock), 0, 0, new ColumnCache(0));
    private final BlockList list = new BlockList(clock);
    private final UUID id = new UUID(0, 1);
    private final BlockMeta local = meta(id, 10, 1000);

    private static BlockMeta meta(UUID id, long traces, long bytes) {
        return new BlockMeta(
                "vParquet5",
                id,
                TENANT.value(),
                NOW,
                NOW,
                traces,
                bytes,
                0,
                1,
                1,
                100,
                List.of(),
                1);
    }

    private EarlierUpload find(boolean isInherited) throws IOException {
        return EarlierUpload.find(new LiveStore.Backend(store, list), TENANT, local, isInherited);
    }

    @Test
    void aNewBlockHasNoEarlierUpload() throws IOException {
        assertThat(find(false)).isEqualTo(EarlierUpload.NONE);
        assertThat(find(true)).isEqualTo(EarlierUpload.NONE);
    }

    @ParameterizedTest
    @CsvSource({"10, 1000, SAME", "11, 1000, SUPERSEDES", "10, 1001, SUPERSEDES"})
    void aLiveBlockSupersedesALocalOneThatDiffers(long traces, long bytes, EarlierUpload expected)
            throws IOException {
        store.publish(meta(id, traces, bytes));

        assertThat(find(false)).isEqualTo(expected);
        assertThat(list.blocks(TENANT).isLive(id)).isTrue();
    }

    @Test
    void aCompactedBlockThatIsNotListedYetSupersedes() throws IOException {
        store.publish(local);
        store.markCompacted(TENANT, id);

        assertThat(find(false)).isEqualTo(EarlierUpload.SUPERSEDES);
    }

    @Test
    void aListedSuccessorSupersedes() throws IOException {
        list.add(TENANT, meta(new UUID(0, 2), 1, 1).withReplaces(List.of(id)));

        assertThat(find(false)).isEqualTo(EarlierUpload.SUPERSEDES);
    }

    @Test
    void anExpiredSuccessorSupersedes() throws IOException {
        BlockMeta successor = meta(new UUID(0, 2), 1, 1).withReplaces(List.of(id));
        list.update(
                TENANT, List.of(), Set.of(), List.of(new CompactedBlock(successor, NOW)), Set.of());

        assertThat(find(false)).isEqualTo(EarlierUpload.SUPERSEDES);
    }

    @Test
    void aDeletedBlockSupersedes() throws IOException {
        new DeletedBlocks(store.objects()).add(TENANT, List.of(id), NOW);

        assertThat(find(false)).isEqualTo(EarlierUpload.SUPERSEDES);
    }

    /** The block's times are those of a clock that was a week ahead. */
    @Test
    void onlyAnInheritedBlockIsLookedUpAmongEarlierDeletions() throws IOException {
        clock.advance(Duration.ofDays(-7));
        new DeletedBlocks(store.objects()).add(TENANT, List.of(id), clock.instant());

        assertThat(find(true)).isEqualTo(EarlierUpload.SUPERSEDES);
        assertThat(find(false)).isEqualTo(EarlierUpload.NONE);
    }
}
