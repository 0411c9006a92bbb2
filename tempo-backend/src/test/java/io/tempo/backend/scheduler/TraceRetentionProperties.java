package io.tempo.backend.scheduler;

import static org.assertj.core.api.Assertions.assertThat;

import com.linecorp.armeria.server.Server;

import io.tempo.backend.scheduler.state.RetentionPolicy;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.config.OverrideLimits.TraceRetention;
import io.tempo.core.search.MatchingTraces;
import io.tempo.core.testing.TestSpans;
import io.tempo.core.traceql.TraceQl;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.stream.IntStream;

/** Retention keeps what a search with its rule finds, however the traces are spread over blocks. */
class TraceRetentionProperties {
    private static final List<String> RULES =
            List.of(
                    "{ traceDuration > 3h }",
                    "{ traceDuration < 2h }",
                    "{} | count() > 4",
                    "{ span:id =~ `.*7` }",
                    "{ span:id =~ `.*1` } && { span:id =~ `.*5` }");

    @Property(tries = 10)
    void retentionKeepsWhatTheSameSearchFinds(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        String rule = RULES.get(random.nextInt(RULES.size()));
        Simulation world = new Simulation();
        List<TraceRetention> rules = List.of(new TraceRetention(rule, Duration.ofDays(30)));
        world.policies.put(
                Simulation.TENANT,
                Simulation.keep(
                        new RetentionPolicy(
                                Duration.ofDays(3), "block_retention", rules, 0, false)));
        Simulation.Server server = world.new Server("a");
        server.turn();
        SpanColumns whole = writeChains(world, random);

        for (Duration time : List.of(Duration.ofHours(2), Duration.ofDays(4))) {
            world.pass(time);
            server.poller.poll();
            server.turn();
            server.workAll();
        }

        List<Long> found = search(rule, whole);
        assertThat(found).as(rule).isSubsetOf(world.spans());
        // The rest of a long trace is a short one once its first fragments are dropped, and then
        // stays.
        if (!rule.contains("<")) {
            assertThat(world.spans()).as(rule).isEqualTo(found);
        }
    }

    /** Eight blocks, less than an hour apart. A trace has a span in each of some in a row. */
    private static SpanColumns writeChains(Simulation world, Random random) throws IOException {
        int[] first = random.ints(12, 0, 6).toArray();
        int[] parts = random.ints(12, 1, 9).toArray();
        TestSpans whole = new TestSpans();
        Instant end = world.clock.instant();
        for (int block = 0; block < 8; block++) {
            end = end.minusSeconds(random.nextInt(2400, 3600));
            int part = block;
            long[] spans =
                    IntStream.range(0, first.length)
                            .filter(t -> part >= first[t] && part < first[t] + parts[t])
                            .mapToLong(t -> 10L * t + part + 1)
                            .toArray();
            for (long span : spans) {
                whole.begin(span / 10 + 1, span, 0)
                        .time((end.toEpochMilli() - 1) * 1_000_000, 1_000_000)
                        .end();
            }
            if (spans.length > 0) {
                world.block(end, spans);
            }
        }
        return whole.columns();
    }

    /** All spans of the traces that a query finds if they are in one block. */
    private static List<Long> search(String query, SpanColumns spans) throws IOException {
        Simulation other = new Simulation();
        TraceTable table =
                other.store().open(other.write(Simulation.TENANT, new UUID(0, 1), spans)).table(0);
        long[] ids = table.numbers(TraceTable.NumberField.SPAN_ID);
        int[] starts = table.traceSpanStart();
        return MatchingTraces.of(TraceQl.parseAndValidate(query)).in(table).stream()
                .flatMap(trace -> IntStream.range(starts[trace], starts[trace + 1]))
                .mapToObj(span -> ids[span])
                .sorted()
                .toList();
    }
}
