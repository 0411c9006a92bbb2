package io.tempo.backend.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.backend.job.BlockJob;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.storage.blocks.BlockStore;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Duration;

class RetentionTest {

    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration DAY = Duration.ofDays(1);

    private final Simulation world = new Simulation();
    private final Simulation.Server server = world.new Server("a");

    @BeforeEach
    void keepForTwoDays() {
        world.policies.put(Simulation.TENANT, Simulation.keepFor(DAY.multipliedBy(2), ""));
    }

    /** Advances by hours, and runs the server's tasks in each. */
    private void pass(Duration time) throws IOException {
        for (long hours = time.toHours(); hours > 0; hours--) {
            world.pass(HOUR);
            server.poller.poll();
            server.turn();
        }
    }

    @Test
    void blocksGoWhenTheirTimeIsOverAndAreDeletedAnHourLater() throws IOException {
        server.turn();
        BlockMeta old = world.block(1);
        pass(DAY);
        world.block(2);
        pass(DAY);
        assertThat(world.spans()).containsExactly(1L, 2L);

        pass(HOUR);
        assertThat(world.spans()).containsExactly(2L);
        assertThat(server.list.blocks(Simulation.TENANT).live()).isEqualTo(world.live());
        assertThat(server.store.open(old).rowGroupCount()).isEqualTo(1);
        pass(HOUR.multipliedBy(2));
        assertThat(server.store.objects().list("tenant/" + old.blockId() + "/")).isEmpty();
        assertThat(server.list.blocks(Simulation.TENANT).compacted()).isEmpty();
    }

    @Test
    void blocksOfVersionsThatKeptEverythingGoOnlyIfSomebodyHasSetARetention() throws IOException {
        world.block(1);
        world.pass(HOUR);
        server.turn();
        world.block(2);
        pass(DAY.multipliedBy(3));
        assertThat(world.spans()).containsExactly(1L);

        world.policies.put(Simulation.TENANT, Simulation.keepFor(DAY, "block_retention"));
        pass(HOUR);
        assertThat(world.spans()).isEmpty();
    }

    @Test
    void blocksOfSuchVersionsAreMergedAmongThemselves() throws IOException {
        world.block(world.clock.instant().minusSeconds(2), 1);
        world.block(world.clock.instant().minusSeconds(1), 2);
        server.turn();
        world.block(3);
        world.block(4);
        server.poller.poll();

        assertThat(server.workAll()).isEqualTo(2);
        pass(DAY.multipliedBy(3));
        assertThat(world.spans()).containsExactly(1L, 2L);
    }

    @Test
    void nothingGoesWhileTheClockCannotBeTrusted() throws IOException {
        server.turn();
        world.block(1);
        server.poller.poll();
        world.clock.advance(DAY.multipliedBy(365));
        server.turn();
        world.pass(Duration.ofMinutes(30));
        server.turn();
        assertThat(world.spans()).containsExactly(1L);

        world.clock.advance(DAY.multipliedBy(-365));
        pass(DAY);
        assertThat(world.spans()).containsExactly(1L);
        pass(DAY.multipliedBy(2));
        assertThat(world.spans()).isEmpty();
    }

    @Test
    void whatIsLeftOfUnfinishedBlocksIsDeletedAfterADay() throws IOException {
        world.policies.put(Simulation.TENANT, Simulation.KEEP);
        world.block(1);
        world.block(2);
        server.turn();
        BlockJob lost = server.scheduler.next("gone").orElseThrow();
        server.rewriter.run(lost);
        String folder = "tenant/" + lost.output() + "/";

        pass(DAY.minus(HOUR));
        assertThat(server.store.objects().list(folder)).isNotEmpty();
        pass(HOUR.multipliedBy(3));
        assertThat(server.store.objects().list(folder)).isEmpty();
        assertThat(world.spans()).containsExactly(1L, 2L);
    }

    @Test
    void aBlockThatIsMarkedOnlyHalfIsMarkedAgain() throws IOException {
        server.turn();
        BlockMeta old = world.block(1);
        server.poller.poll();
        byte[] meta = server.store.objects().get(key(old, BlockStore.META));
        pass(DAY.multipliedBy(2));
        world.objects.put(key(old, BlockStore.COMPACTED_META), meta);

        pass(HOUR);
        assertThat(world.live()).isEmpty();
    }

    @Test
    void aBlockThatIsCopiedAgainAfterItWasMergedIsMarkedAgain() throws IOException {
        server.turn();
        BlockMeta input = world.block(1);
        world.block(2);
        server.poller.poll();
        byte[] meta = server.store.objects().get(key(input, BlockStore.META));
        assertThat(server.workAll()).isEqualTo(1);

        world.objects.put(key(input, BlockStore.META), meta);
        pass(HOUR);
        assertThat(server.store.list(Simulation.TENANT).live()).hasSize(1);
        assertThat(world.spans()).containsExactly(1L, 2L);
    }

    private static String key(BlockMeta block, String name) {
        return BlockStore.key(Simulation.TENANT, block.blockId(), name);
    }
}
