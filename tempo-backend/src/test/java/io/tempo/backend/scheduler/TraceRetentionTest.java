package io.tempo.backend.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.server.Server;

import io.tempo.backend.scheduler.state.RetentionPolicy;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.config.OverrideLimits.TraceRetention;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Duration;
import java.util.List;

/** Some traces are kept for longer than others, and some for less long. */
class TraceRetentionTest {

    private static final Duration DAY = Duration.ofDays(1);

    private final Simulation world = new Simulation();
    private final Simulation.Server server = world.new Server("a");

    @BeforeEach
    void spansOfThreeKinds() throws IOException {
        world.policies.put(
                Simulation.TENANT,
                Simulation.keep(
                        new RetentionPolicy(
                                DAY.multipliedBy(3),
                                "block_retention",
                                List.of(
                                        new TraceRetention("{ span:id = \"" + id(1) + "\" }", DAY),
                                        new TraceRetention(
                                                "{ span:id =~ \"0*(1|b)\" }",
                                                DAY.multipliedBy(30))),
                                0,
                                false)));
        server.turn();
        // Traces 1, 2 and 3.
        world.block(1, 11, 21);
        server.poller.poll();
        server.turn();
    }

    private static String id(long span) {
        return "%016x".formatted(span);
    }

    private int pass(Duration time) throws IOException {
        world.pass(time);
        server.poller.poll();
        server.turn();
        return server.workAll();
    }

    @Test
    void tracesGoWhenTheirOwnTimeIsOver() throws IOException {
        assertThat(pass(Duration.ofHours(23))).isZero();
        assertThat(pass(Duration.ofHours(2))).isEqualTo(1);
        assertThat(world.spans()).containsExactly(11L, 21L);
        assertThat(pass(DAY)).isZero();
        assertThat(pass(DAY)).isEqualTo(1);
        assertThat(world.spans()).containsExactly(11L);
        assertThat(pass(DAY.multipliedBy(26))).isZero();
        assertThat(world.spans()).containsExactly(11L);
        assertThat(pass(DAY)).isZero();
        assertThat(world.live()).isEmpty();
    }

    @Test
    void aRewriteThatLosesItsDataIsRepeatedFromItsInput() throws IOException {
        assertThat(pass(Duration.ofHours(25))).isEqualTo(1);
        BlockMeta rewritten = world.live().getFirst();
        world.objects.delete(Simulation.TENANT + "/" + rewritten.blockId() + "/data.parquet");

        pass(Duration.ofMinutes(5));
        pass(Duration.ofMinutes(5));

        assertThat(world.spans()).containsExactly(11L, 21L);
    }

    @Test
    void aPartInAnotherHourStaysWithItsTrace() throws IOException {
        world.block(world.clock.instant().plus(Duration.ofMinutes(59)), 12, 22);
        world.block(world.clock.instant().minus(Duration.ofMinutes(59)), 13, 23);
        pass(Duration.ofHours(2));
        assertThat(world.live()).hasSizeGreaterThan(1);

        pass(DAY.multipliedBy(4));

        assertThat(world.spans()).containsExactly(11L, 12L, 13L);
    }

    @Test
    void aBlockWithNothingToLeaveOutIsNotWrittenAnew() throws IOException {
        pass(Duration.ofHours(2));
        BlockMeta clean = world.block(11);
        pass(DAY.multipliedBy(4));
        List<BlockMeta> before = world.live();
        assertThat(before).hasSize(2).contains(clean);

        assertThat(pass(DAY)).isZero();
        assertThat(world.live()).isEqualTo(before);
    }

    @Test
    void noTraceGoesWhileTheClockCannotBeTrusted() throws IOException {
        world.clock.advance(DAY.multipliedBy(4));
        world.block(2, 12, 22);
        assertThat(pass(Duration.ofMinutes(10))).isZero();
        assertThat(world.spans()).hasSize(6);
        world.pass(Duration.ofHours(1));
        assertThat(pass(Duration.ofHours(1))).as("the deletion delay begins").isZero();
        assertThat(pass(DAY)).isEqualTo(2);
        assertThat(world.spans()).containsExactly(2L, 11L, 12L, 22L);
    }

    @Test
    void mergesLeaveOutWhatHasExpired() throws IOException {
        world.block(12, 22);
        world.pass(DAY.multipliedBy(4));
        server.poller.poll();
        server.turn();

        assertThat(server.workAll()).isEqualTo(1);
        assertThat(world.live()).hasSize(1);
        assertThat(world.spans()).containsExactly(11L, 12L);
        assertThat(pass(DAY)).isZero();
    }

    @Test
    void aChainOfPartsStaysWithItsTrace() throws IOException {
        for (int part = 1; part <= 4; part++) {
            world.block(world.clock.instant().minusSeconds(part * 3000L), 11 + part, 21 + part);
        }
        pass(Duration.ofHours(2));

        pass(DAY.multipliedBy(4));

        assertThat(world.spans()).containsExactly(11L, 12L, 13L, 14L, 15L);
    }
}
