package io.tempo.core.facts;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.within;

import com.google.common.collect.ImmutableRangeSet;
import com.google.common.collect.Range;

import io.tempo.core.cause.TraceOutcome;
import io.tempo.core.counts.CountKey;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.counts.CountTable;

import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import java.io.IOException;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.stream.LongStream;

/** The times of a block with an hour of traces, and any strays. */
class TraceTimeHistogramProperties {
    private static final long HOUR = 1_767_225_600;

    private static long[] seconds(Random random) {
        int strays = random.nextInt(1 << random.nextInt(11));
        return LongStream.concat(
                        random.longs(3_000, HOUR, HOUR + 3_600),
                        LongStream.concat(
                                random.longs(strays, HOUR - 86_400, HOUR),
                                random.longs(random.nextInt(30), 0, 2 * HOUR)))
                .toArray();
    }

    private static TraceTimeHistogram timesOf(long[] seconds, CountSpec spec) {
        CountTable sums = new CountTable(spec);
        CountKey traces = CountKey.of(CountKey.Kind.TRACE, TraceOutcome.NO_ERRORS, 0, 1);
        Arrays.stream(seconds).forEach(second -> sums.tally(traces).add(spec, second, 0, 1));
        return TraceTimeHistogram.of(sums).orElseThrow();
    }

    private static byte[] page(TraceTimeHistogram times) {
        return SummedFacts.TIMES.encode(new TimesByBlock(Map.of(7, times)));
    }

    @Property(tries = 50)
    void storedSharesAreNearTheTrueOnes(@ForAll long seed) throws IOException {
        Random random = new Random(seed);
        long[] seconds = seconds(random);
        byte[] page = page(timesOf(seconds, CountSpec.ofAllTimes()));
        TraceTimeHistogram times = SummedFacts.TIMES.decode(page).times().get(7);

        assertThat(page).hasSizeLessThan(120);
        assertThat(page(timesOf(seconds, SummedFacts.REQUEST_SPEC))).isEqualTo(page);
        assertThat(times.quantile(0)).isEqualTo(Arrays.stream(seconds).min().orElseThrow());
        assertThat(times.quantile(1)).isEqualTo(Arrays.stream(seconds).max().orElseThrow());
        for (long end : List.of(HOUR - 43_200, HOUR, HOUR + random.nextInt(3_600), HOUR + 3_600)) {
            double before = (double) Arrays.stream(seconds).filter(second -> second <= end).count();
            assertThat(times.shareIn(0, end)).isCloseTo(before / seconds.length, within(0.04));
        }
    }

    @Property(tries = 200)
    void aDamagedPageIsRefusedOrHasWholeHistograms(@ForAll long seed) {
        Random random = new Random(seed);
        byte[] page = page(timesOf(random.longs(20, 0, HOUR).toArray(), CountSpec.ofAllTimes()));
        page[random.nextInt(page.length)] = (byte) random.nextInt();
        try {
            for (TraceTimeHistogram times :
                    SummedFacts.TIMES
                            .decode(Arrays.copyOf(page, page.length - random.nextInt(2)))
                            .times()
                            .values()) {
                assertThat(times.shareIn(0, Long.MAX_VALUE)).isCloseTo(1, within(1e-9));
            }
        } catch (IOException refused) {
            assertThat(refused).message().isNotBlank();
        }
    }

    @Example
    void rangesWithoutCountsAreWeightedByTheirLength() {
        TraceTimeHistogram times =
                TraceTimeHistogram.within(
                                ImmutableRangeSet.copyOf(
                                        List.of(
                                                Range.closed(5L, 5L),
                                                Range.closed(HOUR, HOUR + 998))))
                        .orElseThrow();

        assertThat(times.shareIn(0, HOUR - 1)).isCloseTo(0.001, within(1e-9));
        assertThat(times.quantile(0.5)).isCloseTo(HOUR + 499, within(1L));
    }
}
