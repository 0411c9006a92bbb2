package io.tempo.core.census;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import com.google.common.collect.Maps;

import io.tempo.core.columns.SpanTable;
import io.tempo.core.testing.TestSpans;

import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;

/** The bytes of a census, and the sum of those of several places. */
class CensusProperties {

    private static final long SECOND = 1_000_000_000;

    private static final CensusPlan PLAN =
            CensusPlan.ofAllTimes(Maps.toMap(List.of(Stratum.Kind.values()), _ -> 3), 0.05);

    /** Traces with ids from the first on; some lack a span, and some fail. */
    private static Census census(Random random, long first, int traces) {
        TestSpans spans = new TestSpans();
        int scope = spans.scope("", "", Map.of());
        int[] services = {spans.service("web"), spans.service("stock"), spans.service("bank")};
        for (long trace = first; trace < first + traces; trace++) {
            long start = (1000 + random.nextInt(100)) * SECOND;
            for (int depth = 0; depth < 5; depth++) {
                if (depth > 0 && random.nextInt(8) == 0) {
                    continue;
                }
                spans.use(services[depth / 2], scope);
                spans.begin(trace, depth + 1, depth)
                        .name("step " + (char) ('a' + random.nextInt(3)))
                        .kind(depth % 2 == 0 ? TestSpans.SERVER : TestSpans.CLIENT)
                        .time(start + depth, 1 + random.nextInt(1 << 30))
                        .status(random.nextInt(10) == 0 ? 2 : 0, "")
                        .end();
            }
        }
        Census census = new Census(PLAN);
        census.add(new SpanTable(spans.columns()));
        return census;
    }

    private static Map<Stratum, List<Object>> content(Census census) {
        return Map.copyOf(
                Maps.transformValues(
                        census.tallies(), tally -> List.of(tally.count(), tally.members())));
    }

    @Property(tries = 50)
    void aCensusIsReadAsItWasWritten(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        Census written = census(random, 1, 1 + random.nextInt(300));
        byte[] bytes = written.toBytes();

        Census read = Census.fromBytes(ByteBuffer.wrap(bytes));

        assertThat(read.plan()).isEqualTo(PLAN);
        assertThat(content(read)).isEqualTo(content(written));
        assertThat(read.toBytes()).hasSameSizeAs(bytes);
    }

    @Property(tries = 50)
    void theCountsOfPlacesAddUp(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        Census sum = new Census(PLAN);
        int traces = 0;
        for (int place = random.nextInt(5); place >= 0; place--) {
            int more = 1 + random.nextInt(200);
            sum.add(Census.fromBytes(ByteBuffer.wrap(census(random, traces + 1, more).toBytes())));
            traces += more;
        }

        assertThat(sum.of(Stratum.Kind.REQUEST).values().stream().mapToLong(Tally::count).sum())
                .isEqualTo(traces);
    }

    @Example
    void theMembersOfManyOperationsDoNotDisplaceTheUniformSample() {
        TestSpans spans = new TestSpans();
        int scope = spans.scope("", "", Map.of());
        int[] services = IntStream.range(0, 4000).map(i -> spans.service("s" + i)).toArray();
        for (int trace = 1; trace <= 120_000; trace++) {
            spans.use(services[trace % services.length], scope);
            spans.begin(trace, 1, 0).name("serve").time(SECOND, 1).end();
        }
        Census census =
                new Census(
                        CensusPlan.ofAllTimes(
                                Map.of(Stratum.Kind.TRACE, 3000, Stratum.Kind.ENTRY, 500), 0));

        census.add(new SpanTable(spans.columns()));

        assertThat(census.traces().members()).hasSize(3000);
        assertThat(census.of(Stratum.Kind.ENTRY).values())
                .allMatch(operation -> operation.members().size() == 15);
    }

    @Property(tries = 500)
    void damagedBytesAreRefusedWithAnIoExceptionOrRead(@ForAll long seed) {
        Random random = new Random(seed);
        byte[] bytes = census(random, 1, 20).toBytes();
        for (int i = random.nextInt(3); i >= 0; i--) {
            bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
        }
        int length = random.nextBoolean() ? bytes.length : random.nextInt(bytes.length);

        assertThat(catchThrowable(() -> Census.fromBytes(ByteBuffer.wrap(bytes, 0, length))))
                .satisfiesAnyOf(
                        thrown -> assertThat(thrown).isNull(),
                        thrown -> assertThat(thrown).isInstanceOf(IOException.class));
    }
}
