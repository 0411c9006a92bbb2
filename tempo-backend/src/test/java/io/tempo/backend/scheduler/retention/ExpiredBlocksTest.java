package io.tempo.backend.scheduler.retention;

import static io.tempo.backend.scheduler.state.SchedulerKit.TENANT;
import static io.tempo.backend.scheduler.state.SchedulerKit.key;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIOException;

import io.tempo.backend.scheduler.retention.ExpiredBlocks.Expired;
import io.tempo.backend.scheduler.retention.ExpiredBlocks.Expiry;
import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.backend.scheduler.state.SchedulerKit;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.storage.blocks.BlockFiles;
import io.tempo.core.storage.blocks.BlockStore;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/** Only a block that retention has expired, or that has lost its successor, can be restored. */
final class ExpiredBlocksTest {

    private static final Expiry TOO_OLD = new Expiry("too old", null);

    private SchedulerKit kit;
    private ExpiredBlocks expired;
    private CompactedBlockMarker marker;
    private BlockMeta block;

    @BeforeEach
    void storeABlock() throws IOException {
        kit = new SchedulerKit();
        restart();
        block = kit.block();
    }

    private void restart() {
        SchedulerContext context = kit.context();
        expired = new ExpiredBlocks(kit.stateStore, context, kit.jobLock);
        marker = new CompactedBlockMarker(kit.stateStore, context, expired);
    }

    private List<Expiry> expiries() throws IOException {
        return expired.of(TENANT).stream().map(Expired::expiry).toList();
    }

    /** Merges the block, and returns the successor, which is then lost. */
    private BlockMeta strand() throws IOException {
        BlockMeta successor = kit.merge(block);
        kit.lose(successor);
        kit.poll();
        return successor;
    }

    @Test
    void theMarkerOfABlockOutlastsARestartAndIsReadOnce() throws IOException {
        Expiry held = new Expiry("too old", UUID.randomUUID());
        expired.expire(TENANT, block, held);
        expired.expire(TENANT, kit.block(), TOO_OLD);
        restart();
        List<String> read = kit.record("get");

        assertThat(expiries()).containsExactlyInAnyOrder(held, TOO_OLD);
        assertThat(expiries()).containsExactlyInAnyOrder(held, TOO_OLD);
        assertThat(read).hasSize(2);
    }

    @Test
    void anExpiredBlockIsNotTakenForAStrandedOne() throws IOException {
        expired.expire(TENANT, block, TOO_OLD);
        kit.poll();

        assertThat(kit.list.known(TENANT).missing()).isEmpty();
    }

    private List<BlockMeta> withLive() throws IOException {
        return expired.withLive(TENANT, kit.list.blocks(TENANT));
    }

    @Test
    void aMarkerThatCouldNotBeReadIsReadAgain() throws IOException {
        expired.expire(TENANT, block, TOO_OLD);
        restart();
        kit.fail("get", key(block, BlockFiles.EXPIRED));
        assertThatIOException().isThrownBy(this::withLive);

        kit.objects.heal();

        assertThat(withLive()).containsExactly(block);
    }

    @Test
    void aReplacedBlockWithAMarkerIsNotExpired() throws IOException {
        expired.expire(TENANT, block, TOO_OLD);
        kit.publishSuccessor(block);

        assertThat(expiries()).isEmpty();
    }

    @Test
    void aBlockInAJobIsNeitherExpiredNorRestored() throws IOException {
        BlockMeta old = kit.block();
        expired.expire(TENANT, old, TOO_OLD);
        kit.startJob(block);
        kit.startJob(old);

        assertThat(expired.expire(TENANT, block, TOO_OLD)).isFalse();
        assertThat(expired.restore(TENANT, old)).isFalse();
        assertThat(kit.isLive(block)).isTrue();
        assertThat(kit.isLive(old)).isFalse();
    }

    @Test
    void aBlockThatWasRedactedMeanwhileIsNeitherExpiredNorRestored() throws IOException {
        kit.markCompacted(block);

        assertThat(expired.expire(TENANT, block, TOO_OLD)).isFalse();
        assertThat(expired.restore(TENANT, block)).isFalse();
        assertThat(kit.isLive(block)).isFalse();
    }

    @Test
    void aRestoredBlockIsLiveWithoutItsMarkers() throws IOException {
        strand();
        expired.adoptStranded(TENANT);

        assertThat(expired.restore(TENANT, block)).isTrue();

        assertThat(kit.isLive(block)).isTrue();
        assertThat(kit.list.blocks(TENANT).live()).containsExactly(block);
        assertThat(kit.has(block, BlockStore.SUCCESSOR)).isFalse();
        assertThat(kit.has(block, BlockFiles.EXPIRED)).isFalse();
    }

    @Test
    void aStrandedBlockIsAdoptedOnceAndKeepsItsLink() throws IOException {
        BlockMeta successor = strand();

        expired.adoptStranded(TENANT);
        List<String> written = kit.record("put");
        expired.adoptStranded(TENANT);

        assertThat(expiries()).containsExactly(Expiry.STRANDED);
        assertThat(kit.store.successor(TENANT, block.blockId())).contains(successor.blockId());
        assertThat(written).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aBlockThatHasLostItsMetaIsReportedUntilItIsRestored(boolean wasAdopted)
            throws IOException {
        if (wasAdopted) {
            expired.publish(TENANT, block, Expiry.STRANDED);
        }
        kit.delete(block, BlockStore.META);
        kit.delete(block, BlockStore.COMPACTED_META);
        kit.poll();

        expired.adoptStranded(TENANT);
        kit.poll();

        assertThat(kit.list.known(TENANT).missing()).hasSize(1);
        assertThat(expired.restore(TENANT, block)).isTrue();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aStrandedBlockThatIsLiveOrInAJobIsNotAdopted(boolean isLive) throws IOException {
        strand();
        if (isLive) {
            kit.store.publish(block);
        } else {
            kit.startJob(block);
        }

        expired.adoptStranded(TENANT);

        assertThat(kit.has(block, BlockFiles.EXPIRED)).isFalse();
    }

    @Test
    void aCompleteListCostsNoListing() throws IOException {
        List<String> listed = kit.record("list");

        expired.adoptStranded(TENANT);

        assertThat(listed).isEmpty();
    }

    @Test
    void aReplacedBlockNamesItsSuccessorAndLosesItsMarker() throws IOException {
        BlockMeta other = kit.block();
        expired.expire(TENANT, block, TOO_OLD);
        UUID successor = UUID.randomUUID();

        marker.replace(TENANT, List.of(block.blockId()), Optional.of(successor), List.of());

        assertThat(kit.store.successor(TENANT, block.blockId())).contains(successor);
        assertThat(expired.restore(TENANT, block)).isFalse();
        assertThat(kit.list.blocks(TENANT).live()).containsExactly(other);
    }

    @Test
    void aBlockWhoseSpansAreAllDroppedLosesAnOldLink() throws IOException {
        kit.put(block, BlockStore.SUCCESSOR, UUID.randomUUID().toString());

        marker.replace(TENANT, List.of(block.blockId()), Optional.empty(), List.of());
        kit.poll();
        expired.adoptStranded(TENANT);

        assertThat(withLive()).isEmpty();
    }

    @Test
    void aFormerLeaseHolderChangesNoBlock() throws IOException {
        BlockMeta live = kit.block();
        BlockMeta old = kit.block();
        expired.expire(TENANT, old, TOO_OLD);
        strand();
        kit.loseLease();
        List<String> written = kit.record("put");

        assertThatIOException().isThrownBy(() -> expired.expire(TENANT, live, TOO_OLD));
        assertThatIOException().isThrownBy(() -> expired.restore(TENANT, old));
        assertThatIOException().isThrownBy(() -> expired.adoptStranded(TENANT));
        assertThatIOException()
                .isThrownBy(() ->
                        marker.replace(
                                TENANT, List.of(live.blockId()), Optional.empty(), List.of()));

        assertThat(written).isEmpty();
        assertThat(kit.isLive(live)).isTrue();
    }
}
