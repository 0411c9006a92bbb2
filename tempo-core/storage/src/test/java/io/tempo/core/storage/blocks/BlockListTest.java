package io.tempo.core.storage.blocks;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.HashRange;
import io.tempo.core.model.TenantId;
import io.tempo.core.testing.MutableClock;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.Stream;

class BlockListTest {

    private static final TenantId TENANT = new TenantId("t");

    private final MutableClock clock = new MutableClock(Instant.parse("2026-01-01T00:00:00Z"));
    private final BlockList list = new BlockList(clock);
    private final Random random = new Random(1);
    private final BlockMeta a = TenantIndexProperties.meta(random);
    private final BlockMeta b = TenantIndexProperties.meta(random);
    private final BlockMeta c = TenantIndexProperties.meta(random);

    @Test
    void ownChangesAreSeenAtOnce() {
        list.add(TENANT, a);
        list.add(TENANT, b);
        assertThat(list.blocks(TENANT).live()).containsExactly(a, b);
        assertThat(list.tenants()).containsExactly(TENANT);

        CompactedBlock compacted = new CompactedBlock(a, clock.instant());
        list.update(TENANT, List.of(c), Set.of(a.blockId()), List.of(compacted), Set.of());
        assertThat(list.blocks(TENANT).live()).containsExactly(b, c);
        assertThat(list.blocks(TENANT).compacted()).containsExactly(compacted);

        list.update(TENANT, List.of(), Set.of(), List.of(), Set.of(a.blockId()));
        assertThat(list.blocks(TENANT).compacted()).isEmpty();
    }

    @Test
    void changesWithoutAReadBetweenThemApplyInOrder() {
        list.polled(TENANT, live(a, b), List.of(), list.changeCount());
        TenantBlocks before = list.blocks(TENANT);
        CompactedBlock expired = new CompactedBlock(b, clock.instant());
        list.update(
                TENANT,
                List.of(),
                Set.of(),
                List.of(new CompactedBlock(a, clock.instant())),
                Set.of());
        list.update(TENANT, List.of(), Set.of(), List.of(expired), Set.of());
        list.update(TENANT, List.of(), Set.of(), List.of(), Set.of(a.blockId()));
        list.add(TENANT, a);

        assertThat(list.blocks(TENANT).live()).containsExactly(a);
        assertThat(list.blocks(TENANT).compacted()).containsExactly(expired);
        assertThat(before.live()).containsExactly(a, b);
    }

    @Test
    void aBlockAddedWhileAPollRanIsNotLost() {
        long pollBegan = list.changeCount();
        clock.advance(Duration.ofSeconds(1));
        list.add(TENANT, b);
        list.polled(TENANT, live(a), List.of(), pollBegan);
        assertThat(list.blocks(TENANT).live()).containsExactly(a, b);
    }

    @Test
    void aBlockRemovedWhileAPollRanDoesNotComeBack() {
        list.polled(TENANT, live(a, b), List.of(), list.changeCount());
        long pollBegan = list.changeCount();
        clock.advance(Duration.ofSeconds(1));
        list.update(TENANT, List.of(), Set.of(a.blockId()), List.of(), Set.of());
        list.polled(TENANT, live(a, b), List.of(), pollBegan);
        assertThat(list.blocks(TENANT).live()).containsExactly(b);
    }

    @Test
    void changesKeepTheirOrderWhenTheClockIsSetBack() {
        list.update(TENANT, List.of(), Set.of(a.blockId()), List.of(), Set.of());
        clock.advance(Duration.ofDays(-700));
        list.add(TENANT, a);
        clock.advance(Duration.ofSeconds(1));
        list.polled(TENANT, live(a), List.of(), list.changeCount());
        assertThat(list.blocks(TENANT).live()).containsExactly(a);
    }

    @Test
    void whatAPollHasSeenIsBelieved() {
        list.add(TENANT, a);
        clock.advance(Duration.ofSeconds(1));
        list.polled(TENANT, live(b), List.of(), list.changeCount());
        assertThat(list.blocks(TENANT).live()).containsExactly(b);
        clock.advance(Duration.ofSeconds(1));
        list.polled(TENANT, TenantBlocks.NONE, List.of(), list.changeCount());
        assertThat(list.tenants()).isEmpty();
    }

    @Test
    void aBlockThatWasReplacedAtOnceIsNotAdded() {
        list.update(TENANT, List.of(a, b, c), Set.of(a.blockId()), List.of(), Set.of());
        list.update(
                TENANT,
                List.of(b),
                Set.of(),
                List.of(new CompactedBlock(b, clock.instant())),
                Set.of());
        assertThat(list.blocks(TENANT).live()).containsExactly(c);
    }

    @Test
    void anOwnBlockIsNotLostIfALaterPollHasSeenLess() {
        long early = list.changeCount();
        clock.advance(Duration.ofSeconds(1));
        list.add(TENANT, b);
        clock.advance(Duration.ofSeconds(1));
        list.polled(TENANT, live(a, b), List.of(), list.changeCount());
        list.polled(TENANT, live(a), List.of(), early);
        assertThat(list.blocks(TENANT).live()).containsExactly(a, b);
    }

    @Test
    void aMergedBlockTakesThePlaceOfThoseThatItReplaces() {
        BlockMeta merged = replacing(c, a, b);
        list.polled(TENANT, live(a, b, merged), List.of(), list.changeCount());
        TenantBlocks blocks = list.blocks(TENANT);
        assertThat(blocks.live()).containsExactly(merged);
        assertThat(blocks.unmarked()).containsExactly(a, b);
        assertThat(blocks.isReplaced(a.blockId())).isTrue();
        assertThat(blocks.isReplaced(merged.blockId())).isFalse();

        // A process that was late adds what has been merged by another one.
        list.add(TENANT, a);
        assertThat(list.blocks(TENANT).live()).containsExactly(merged);

        list.update(
                TENANT,
                List.of(),
                Set.of(),
                List.of(new CompactedBlock(a, clock.instant())),
                Set.of());
        assertThat(list.blocks(TENANT).unmarked()).containsExactly(b);
        assertThat(list.blocks(TENANT).ids())
                .containsExactlyInAnyOrder(a.blockId(), b.blockId(), merged.blockId());
    }

    @Test
    void whatWasMergedTwiceIsInTheLastBlockOnly() {
        BlockMeta first = replacing(b, a);
        BlockMeta second = replacing(c, first);
        list.polled(TENANT, live(a, first, second), List.of(), list.changeCount());
        assertThat(list.blocks(TENANT).live()).containsExactly(second);
    }

    private static BlockMeta replacing(BlockMeta merged, BlockMeta... inputs) {
        return new BlockMeta(
                merged.format(),
                merged.blockId(),
                merged.tenantId(),
                merged.startTime(),
                merged.endTime(),
                merged.totalObjects(),
                merged.size(),
                merged.compactionLevel(),
                merged.totalRecords(),
                merged.bloomShards(),
                merged.footerSize(),
                merged.dedicatedColumns(),
                merged.replicationFactor(),
                Stream.of(inputs).map(BlockMeta::blockId).toList(),
                List.of(),
                0,
                HashRange.ALL);
    }

    @Test
    void unknownTenantsHaveNothing() {
        assertThat(list.blocks(TENANT)).isEqualTo(TenantBlocks.NONE);
        assertThat(list.tenants()).isEmpty();
    }

    private static TenantBlocks live(BlockMeta... metas) {
        return new TenantBlocks(List.of(metas), List.of());
    }
}
