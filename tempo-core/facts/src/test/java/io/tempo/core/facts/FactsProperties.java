package io.tempo.core.facts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.catchThrowable;

import io.tempo.core.columns.SpanTable;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.testing.TestSpans;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.IntStream;

/** The bytes of rows. */
class FactsProperties {

    private static final long SECOND = 1_000_000_000;

    @Property(tries = 200)
    void columnsOfAnyRangeAreReadAsTheyWereWritten(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        int[] shifts = random.ints(1 + random.nextInt(5), 0, Long.SIZE).toArray();
        long[][] cells = new long[random.nextInt(50)][];
        PackedColumns.Builder builder = new PackedColumns.Builder(shifts.length);
        for (int row = 0; row < cells.length; row++) {
            cells[row] =
                    Arrays.stream(shifts).mapToLong(shift -> random.nextLong() >> shift).toArray();
            builder.addRow();
            for (int column = 0; column < shifts.length; column++) {
                builder.set(column, cells[row][column]);
            }
        }
        PageOutput out = new PageOutput();
        builder.build().write(out);

        PackedColumns read = PackedColumns.read(input(out.toByteArray()), shifts.length);

        assertThat(read.rows()).isEqualTo(cells.length);
        for (int row = 0; row < cells.length; row++) {
            for (int column = 0; column < shifts.length; column++) {
                assertThat(read.get(column, row)).isEqualTo(cells[row][column]);
            }
        }
    }

    @Property(tries = 200)
    void aDurationComesBackWithinOnePercent(@ForAll long seed) {
        Random random = new Random(seed);
        long nanos = 1000 + (random.nextLong(Long.MAX_VALUE / 2) >> random.nextInt(60));

        assertThat(
                        (double) DurationBuckets.nanosOf(DurationBuckets.bucketOf(nanos))
                                / (double) nanos)
                .isBetween(0.99, 1.01);
    }

    @Property(tries = 30)
    void rowsAreReadAndCopiedAsTheyWereMade(@ForAll long seed) throws IOException {
        TraceFacts made = rows(new Random(seed), 100);
        TraceFacts.Builder copy = new TraceFacts.Builder();
        IntStream.range(0, made.size()).forEach(row -> copy.copy(made, row));

        assertThat(content(TraceFacts.read(input(bytes(made))))).isEqualTo(content(made));
        assertThat(content(copy.build())).isEqualTo(content(made));
        assertThat(made.withErrors().size()).isBetween(1, made.size() - 1);
    }

    @Property(tries = 300)
    void damagedBytesAreRefusedWithAnIoExceptionOrRead(@ForAll long seed) {
        Random random = new Random(seed);
        byte[] bytes = bytes(rows(random, 5));
        bytes[random.nextInt(bytes.length)] = (byte) random.nextInt();
        byte[] cut =
                Arrays.copyOf(
                        bytes, random.nextBoolean() ? bytes.length : random.nextInt(bytes.length));

        assertThat(catchThrowable(() -> TraceFacts.read(input(cut))))
                .satisfiesAnyOf(
                        thrown -> assertThat(thrown).isNull(),
                        thrown -> assertThat(thrown).isInstanceOf(IOException.class));
    }

    /** So many traces; some lack a span, and some fail. */
    private static TraceFacts rows(Random random, int traces) {
        TestSpans spans = new TestSpans();
        int scope = spans.scope("", "", Map.of());
        int[] services = {spans.service("web"), spans.service("stock"), spans.service("bank")};
        for (long trace = 1; trace <= traces; trace++) {
            long start = (1000 + random.nextInt(100)) * SECOND;
            for (int depth = 0; depth < 5; depth++) {
                if (depth == 4 || random.nextInt(8) > 0) {
                    spans.use(services[depth / 2], scope);
                    spans.begin(trace, depth + 1, depth)
                            .name("step " + (char) ('a' + random.nextInt(3)))
                            .kind(depth % 2 == 0 ? TestSpans.SERVER : TestSpans.CLIENT)
                            .time(start + depth, 1 + random.nextInt(1 << 30))
                            .status(random.nextInt(10) == 0 ? 2 : 0, "no row " + random.nextInt(3))
                            .end();
                }
            }
        }
        return TableFacts.of(new SpanTable(spans.columns())).traces();
    }

    private static List<List<Object>> content(TraceFacts rows) {
        return IntStream.range(0, rows.size())
                .mapToObj(row ->
                        List.<Object>of(
                                rows.hash(row),
                                rows.second(row),
                                rows.bin(row),
                                rows.spanType(rows.top(row)),
                                rows.outcome(row),
                                rows.spanCount(row),
                                rows.errors(row),
                                rows.boundarySpans(row)))
                .toList();
    }

    private static byte[] bytes(TraceFacts rows) {
        PageOutput out = new PageOutput();
        rows.write(out);
        return out.toByteArray();
    }

    private static PageInput input(byte[] bytes) {
        return new PageInput(ByteBuffer.wrap(bytes));
    }
}
