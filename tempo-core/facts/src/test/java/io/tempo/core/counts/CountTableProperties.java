package io.tempo.core.counts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.tempo.core.cause.TraceOutcome;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

/** The bytes of a count table, and the sum of several tables. */
class CountTableProperties {

    private static final CountSpec SPEC = CountSpec.ofAllTimes();

    /** So many requests with random outcomes, times and durations. */
    private static CountTable countTable(Random random, int requests) {
        CountTable countTable = new CountTable(SPEC);
        for (int i = 0; i < requests; i++) {
            TraceOutcome outcome =
                    TraceOutcome.values()[random.nextInt(TraceOutcome.values().length)];
            countTable
                    .tally(
                            CountKey.of(
                                    CountKey.Kind.REQUEST,
                                    outcome,
                                    random.nextInt(4),
                                    1 << random.nextInt(3)))
                    .add(
                            SPEC,
                            1000 + random.nextInt(100),
                            CountCells.binOf(random.nextInt(1 << 30)),
                            1);
        }
        return countTable;
    }

    private static Map<List<Object>, Long> content(CountTable countTable) {
        Map<List<Object>, Long> cells = new HashMap<>();
        countTable
                .tallies()
                .forEach((stratum, tally) ->
                        tally.cells()
                                .forEach((step, bin, count) ->
                                        cells.put(List.of(stratum, step, bin), count)));
        return cells;
    }

    @Property(tries = 50)
    void aCountTableIsReadAsItWasWritten(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        CountTable written = countTable(random, 1 + random.nextInt(300));
        byte[] bytes = written.toBytes();

        CountTable read = CountTable.fromBytes(ByteBuffer.wrap(bytes));

        assertThat(read.spec()).isEqualTo(SPEC);
        assertThat(content(read)).isEqualTo(content(written));
        assertThat(read.toBytes()).hasSameSizeAs(bytes);
    }

    @Property(tries = 50)
    void theCountsOfPlacesAddUp(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        CountTable sum = new CountTable(SPEC);
        int traces = 0;
        for (int place = random.nextInt(5); place >= 0; place--) {
            int more = 1 + random.nextInt(200);
            sum.add(CountTable.fromBytes(ByteBuffer.wrap(countTable(random, more).toBytes())));
            traces += more;
        }

        assertThat(
                        sum.of(CountKey.Kind.REQUEST).values().stream()
                                .mapToLong(CountHistogram::count)
                                .sum())
                .isEqualTo(traces);
    }

    @Property(tries = 500)
    void damagedBytesAreRefusedWithAnIoExceptionOrRead(@ForAll long seed) {
        Random random = new Random(seed);
        byte[] bytes = countTable(random, 20).toBytes();
        for (int i = random.nextInt(3); i >= 0; i--) {
            bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
        }
        int length = random.nextBoolean() ? bytes.length : random.nextInt(bytes.length);

        assertThat(catchThrowable(() -> CountTable.fromBytes(ByteBuffer.wrap(bytes, 0, length))))
                .satisfiesAnyOf(
                        thrown -> assertThat(thrown).isNull(),
                        thrown -> assertThat(thrown).isInstanceOf(IOException.class));
    }
}
