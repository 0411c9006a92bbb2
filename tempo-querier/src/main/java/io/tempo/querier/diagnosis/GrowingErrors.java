package io.tempo.querier.diagnosis;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;

import io.tempo.core.cause.DetailsHint;
import io.tempo.querier.frontend.SampleExtent;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;

/**
 * Counts the errors of both sides of a comparison, and draws traces for each operation that has
 * more of them, however rare it is.
 */
final class GrowingErrors {

    /** Enough traces to confirm a change, and to estimate a share. */
    private static final int TRACES = 30;

    private static final double MIN_GROWTH = 1.5;

    /** Standard deviations. Low, because the traces are tested again. */
    private static final double SUSPICIOUS = 2;

    /** Among many operations, known errors need a higher score, so that few reach it by chance. */
    private static final double OPERATIONS_PER_TEST = 10;

    /** With fewer traces of an operation, a sample tells too little about its traffic. */
    private static final int TRACES_FOR_TRAFFIC = 100;

    private final Sides sides;
    private final StratifiedSample now;
    private final StratifiedSample before;

    /**
     * What is known beside the samples.
     *
     * @param traffic for rare operations with more errors, their counted calls as a multiple of the
     *     baseline's
     */
    record Result(Map<Stratum, Double> traffic, List<String> warnings) {
        static final Result NONE = new Result(Map.of(), List.of());
    }

    GrowingErrors(Sides sides, StratifiedSample now, StratifiedSample before) {
        this.sides = sides;
        this.now = now;
        this.before = before;
    }

    /** Adds the traces to both samples. */
    Result draw() throws InterruptedException {
        Both<SpanCounts> counts =
                Both.atOnce(() -> errors(sides.current()), () -> errors(sides.baseline()));
        SpanCounts current = counts.first();
        double traffic =
                (now.uniform().size().total() + 1.0) / (before.uniform().size().total() + 1);
        double tests = Math.max(1, current.steps().size() / OPERATIONS_PER_TEST);
        double minScore = Math.max(SUSPICIOUS, Math.sqrt(2 * Math.log(tests)));
        List<Stratum> grown =
                current.strata().stream()
                        .filter(
                                one ->
                                        hasGrown(
                                                current.of(one),
                                                counts.second().of(one),
                                                traffic,
                                                minScore))
                        .toList();
        List<String> warnings =
                new ArrayList<>(
                        StratifiedSample.unexplained(
                                now.fill(
                                        grown,
                                        current,
                                        TRACES,
                                        TRACES,
                                        (strata, size, extent) ->
                                                drawBoth(strata, size, extent).current())));
        drawSuccesses(Set.copyOf(grown));
        Map<Stratum, Double> trafficOfRare = Map.of();
        if (sides.current().canBeCounted()
                && sides.baseline().canBeCounted()
                && !sides.current().overlaps(sides.baseline())) {
            now.calibrate(current);
            before.calibrate(counts.second());
            trafficOfRare = countTraffic(grown);
        }
        warnings.addAll(current.warnings());
        warnings.addAll(counts.second().warnings());
        return new Result(trafficOfRare, warnings);
    }

    private Map<Stratum, Double> countTraffic(List<Stratum> grown) throws InterruptedException {
        List<Stratum> rare =
                rare(
                        before,
                        grown.stream().map(one -> one.with(Stratum.Spans.ALL)).distinct().toList(),
                        TRACES_FOR_TRAFFIC);
        if (rare.isEmpty()) {
            return Map.of();
        }
        Both<SpanCounts> calls =
                Both.atOnce(
                        () -> calls(sides.current(), rare), () -> calls(sides.baseline(), rare));
        return Maps.toMap(
                calls.second().strata(), one -> calls.first().of(one) / calls.second().of(one));
    }

    /** Whether an operation is rare must not depend on the traces drawn for its errors. */
    private static List<Stratum> rare(StratifiedSample side, List<Stratum> operations, int traces) {
        return new StratifiedSample(side.uniform())
                .lacking(operations, traces).stream().limit(StratifiedSample.MAX_STRATA).toList();
    }

    private SpanCounts calls(Selection side, List<Stratum> operations) throws InterruptedException {
        return SpanCounts.byOperation(sides.source(), side, Stratum.condition(operations));
    }

    private SpanCounts errors(Selection side) throws InterruptedException {
        return SpanCounts.ofErrors(sides.source(), side, side.seconds());
    }

    /** The traffic is that of the current side as a multiple of the baseline's. */
    private static boolean hasGrown(
            double errors, double earlier, double traffic, double minScore) {
        return errors >= Math.max(RankTest.MIN_EVENTS, MIN_GROWTH * traffic * earlier)
                && RankTest.growth(errors, earlier, traffic)
                        >= (earlier == 0 ? SUSPICIOUS : minScore);
    }

    /** Of a rare operation or request, the errors alone would suggest that it always fails. */
    private void drawSuccesses(Set<Stratum> grown) throws InterruptedException {
        Set<Stratum> operations = new LinkedHashSet<>();
        for (WeightedTrace request : now.traces()) {
            for (Stratum stratum :
                    Sets.intersection(Stratum.in(request.trace()).elementSet(), grown)) {
                operations.add(stratum.with(Stratum.Spans.ALL));
                operations.add(Stratum.of(request.root()));
            }
        }
        List<Stratum> rareNow = rare(now, List.copyOf(operations), TRACES / 2);
        drawSuccesses(rareNow, now, sides.current(), Sides.Samples::current);
        rareNow.forEach(operations::remove);
        List<Stratum> rareBefore = rare(before, List.copyOf(operations), TRACES / 2);
        drawSuccesses(rareBefore, before, sides.baseline(), Sides.Samples::baseline);
    }

    /** Draws from both sides, until one of them has enough traces of its rare operations. */
    private void drawSuccesses(
            List<Stratum> rare,
            StratifiedSample side,
            Selection selection,
            Function<Sides.Samples, Sample> ofSide)
            throws InterruptedException {
        if (!rare.isEmpty()) {
            SpanCounts calls = calls(selection.everything(), rare);
            StratifiedSample unbiased = new StratifiedSample(side.uniform());
            unbiased.fill(
                    calls.strata(),
                    calls,
                    TRACES / 2,
                    TRACES / 2,
                    (strata, size, extent) -> {
                        Sides.Samples drawn = drawBoth(strata, size, extent);
                        now.add(drawn.current(), strata);
                        return ofSide.apply(drawn);
                    });
        }
    }

    /** Adds the baseline's traces to its sample. */
    private Sides.Samples drawBoth(List<Stratum> strata, int size, SampleExtent extent)
            throws InterruptedException {
        Sides part = sides.spans("{ " + Stratum.condition(strata) + " }", "");
        Sides.Samples drawn =
                part.draw(
                        new Sample.Request(part.current(), DetailsHint.CALLS, size, 1)
                                .from(extent));
        before.add(drawn.baseline(), strata);
        return drawn;
    }
}
