package io.tempo.backend.scheduler;

import static io.tempo.backend.scheduler.Simulation.TENANT;

import static org.assertj.core.api.Assertions.assertThat;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.backend.job.RedactionSelector;
import io.tempo.backend.redaction.Redaction;
import io.tempo.backend.redaction.Redaction.State;
import io.tempo.backend.scheduler.state.CompactionPolicy;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TraceId;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.pins.Pin;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.ByteOrder;
import java.time.Duration;
import java.time.Instant;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * A damaged block holds up a redaction only for itself. Span 1 belongs to trace 1, spans 11 and 12
 * to trace 2, and so on.
 */
final class DamagedBlockRedactionTest {

    private final Simulation simulation = new Simulation();
    private Simulation.Server server;

    /** The intact files of the blocks that {@link #damage} has changed. */
    private final Map<String, byte[]> backup = new HashMap<>();

    @BeforeEach
    void disableCompaction() {
        simulation.policies.put(
                TENANT, new CompactionPolicy(true, Duration.ZERO, Simulation.KEEP.retention()));
    }

    private static String dataOf(BlockMeta block) {
        return BlockStore.key(TENANT, block.blockId(), BlockStore.DATA);
    }

    /** Overwrites the pages of a block, and leaves its footer and bloom filter. */
    private BlockMeta damage(BlockMeta block) throws IOException {
        byte[] data = simulation.objects.get(dataOf(block));
        backup.put(dataOf(block), data.clone());
        int footer = ByteBuffer.wrap(data).order(ByteOrder.LITTLE_ENDIAN).getInt(data.length - 8);
        Arrays.fill(data, 4, data.length - 8 - footer, (byte) 0xff);
        simulation.objects.put(dataOf(block), data);
        return block;
    }

    private void repair(BlockMeta block) throws IOException {
        simulation.objects.put(dataOf(block), backup.get(dataOf(block)));
    }

    private static RedactionSelector query(String query) {
        return new RedactionSelector(List.of(), query, null, null);
    }

    private void submit(RedactionSelector traces, boolean dryRun) throws IOException {
        server = simulation.new Server("first");
        server.turn();
        server.scheduler.redactions().submit(TENANT, traces, dryRun, "test");
        run(Duration.ofSeconds(10));
    }

    private Redaction redaction() throws IOException {
        return server.scheduler.redactions().of(TENANT).getFirst();
    }

    /** Returns the number of jobs. */
    private int run(Duration time) throws IOException {
        simulation.pass(time);
        server.poller.poll();
        int jobs = 0;
        for (int step = 0; step < 12; step++) {
            server.turn();
            jobs += server.workAll();
        }
        return jobs;
    }

    private void runForHours() throws IOException {
        for (int hour = 0; hour < 5; hour++) {
            run(Duration.ofHours(1));
        }
    }

    /** The spans in all live blocks but the damaged ones. */
    private List<Long> readableSpans(BlockMeta... damaged) throws IOException {
        Map<String, byte[]> away = new HashMap<>();
        for (BlockMeta block : damaged) {
            away.putAll(simulation.takeAway(block.blockId()));
        }
        List<Long> spans = simulation.spans();
        simulation.putBack(away);
        return spans;
    }

    private List<TraceId> pinned() throws IOException {
        return simulation.store().pins().list(TENANT).stream().map(Pin::trace).toList();
    }

    @ParameterizedTest
    @ValueSource(strings = {"query", "query and range", "ids"})
    void readableBlocksAndPinsLoseTheTracesMeanwhile(String selection) throws IOException {
        BlockMeta damaged = damage(simulation.block(12, 31));
        simulation.block(1, 11, 21);
        simulation.pin(11);
        simulation.pin(21);
        Instant from =
                selection.contains("range") ? simulation.clock.instant().minusSeconds(60) : null;

        submit(
                selection.equals("ids")
                        ? new RedactionSelector(List.of(new TraceId(0, 2)), null, null, null)
                        : new RedactionSelector(List.of(), "{ span:id =~ `0*b` }", from, null),
                false);

        assertThat(readableSpans(damaged)).containsExactly(1L, 21L);
        assertThat(pinned()).containsExactly(new TraceId(0, 3));
        assertThat(run(Duration.ofSeconds(10))).as("jobs during the back-off").isZero();
        runForHours();
        assertThat(redaction().state()).isEqualTo(State.REWRITING);
        assertThat(redaction().isBlocked()).isTrue();
        assertThat(redaction().waitingFor()).contains(damaged.blockId().toString());

        repair(damaged);
        runForHours();
        assertThat(redaction().state()).isEqualTo(State.DONE);
        assertThat(simulation.spans()).containsExactly(1L, 21L, 31L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aTraceFoundInARepairedBlockLeavesTheOthersWhileAnotherIsDamaged(boolean restarts)
            throws IOException {
        BlockMeta first = damage(simulation.block(11));
        BlockMeta second = damage(simulation.block(31));
        simulation.block(1, 12);
        simulation.pin(12);
        submit(query("{ span:id =~ `0*b` }"), false);
        assertThat(readableSpans(first, second)).containsExactly(1L, 12L);

        repair(first);
        if (restarts) {
            server.scheduler.close();
            server = simulation.new Server("first");
        }
        runForHours();

        assertThat(readableSpans(second)).containsExactly(1L);
        assertThat(pinned()).isEmpty();
        assertThat(redaction().waitingFor()).contains(second.blockId().toString());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aRepeatedSearchKeepsTheTracesThatHaveBegunSince(boolean isRepaired) throws IOException {
        BlockMeta damaged = damage(simulation.block(1));
        simulation.block(11);
        submit(query("{ }"), false);
        assertThat(readableSpans(damaged)).isEmpty();
        run(Duration.ofMinutes(5));
        simulation.block(21);
        run(Duration.ofHours(3));
        simulation.block(31);
        assertThat(mayPin(31)).isTrue();
        Pin later = simulation.pin(31);

        if (isRepaired) {
            repair(damaged);
        } else {
            simulation.takeAway(damaged.blockId());
        }
        runForHours();

        assertThat(redaction().state()).isEqualTo(State.DONE);
        assertThat(simulation.spans()).containsExactly(21L, 31L);
        assertThat(pinned()).containsExactly(later.trace());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void deletingAllTracesKeepsThoseThatBeginWhileAMetaIsUnreadable(boolean isRepaired)
            throws IOException {
        BlockMeta damaged = simulation.block(1);
        simulation.block(11);
        String key = BlockStore.key(TENANT, damaged.blockId(), BlockStore.META);
        byte[] intact = simulation.objects.get(key);
        simulation.objects.put(key, new byte[intact.length]);
        submit(new RedactionSelector(List.of(), "{ }", null, null, true), false);
        run(Duration.ofDays(2));
        simulation.block(21);
        run(Duration.ofDays(2));

        if (isRepaired) {
            simulation.objects.put(key, intact);
        } else {
            simulation.takeAway(damaged.blockId());
        }
        runForHours();

        assertThat(redaction().state()).isEqualTo(State.DONE);
        assertThat(simulation.spans()).containsExactly(21L);
    }

    /** Trace 2 has two spans, but its readable fragment has one. */
    @ParameterizedTest
    @CsvSource({"data.parquet, 11", "meta.json, '1, 11'"})
    void aTraceWithAnUnreadableFragmentIsNotJudgedByTheRest(String file, String meanwhile)
            throws IOException {
        BlockMeta damaged = simulation.block(12, 21);
        simulation.block(1, 11);
        String key = BlockStore.key(TENANT, damaged.blockId(), file);
        byte[] intact = simulation.objects.get(key);
        simulation.objects.put(key, new byte[intact.length]);

        submit(query("{ } | count() = 1"), false);
        runForHours();
        assertThat(readableSpans(damaged)).hasToString("[" + meanwhile + "]");

        simulation.objects.put(key, intact);
        runForHours();
        assertThat(redaction().state()).isEqualTo(State.DONE);
        assertThat(simulation.spans()).containsExactly(11L, 12L);
    }

    @Test
    void onlyTracesThatTheOpenQueryMayRemoveCannotBePinned() throws IOException {
        damage(simulation.block(31));
        simulation.block(1, 11, 12);
        submit(query("{ span:id =~ `0*(b|15)` }"), false);

        assertThat(redaction().isBlocked()).isTrue();
        assertThat(mayPin(1)).as("unrelated").isTrue();
        assertThat(mayPin(12)).as("found by another span").isFalse();
        assertThat(mayPin(21)).as("matching, but not found yet").isFalse();
    }

    private boolean mayPin(long span) throws IOException {
        TracesData spans = simulation.otlp(span);
        return server.scheduler
                .redactions()
                .version(TENANT, new TraceId(0, span / 10 + 1), spans)
                .isPresent();
    }

    @Test
    void aDryRunCountsTheNeighboursOfADamagedBlock() throws IOException {
        BlockMeta damaged = damage(simulation.block(31));
        simulation.block(1, 11);

        submit(new RedactionSelector(List.of(), "{ }", Instant.EPOCH, null), true);

        assertThat(redaction().state()).isEqualTo(State.DONE);
        assertThat(redaction().found()).isEqualTo(2);
        assertThat(redaction().warning())
                .startsWith("1 of the blocks")
                .contains(damaged.blockId().toString());
    }
}
