package io.tempo.querier.diagnosis;

import io.tempo.core.cause.DetailsHint;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.names.Operations;
import io.tempo.querier.frontend.SampleExtent;

import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/** The slow or failed calls of a difference, against the other calls of the same operation. */
final class AffectedCalls {

    private static final int SAMPLE_SIZE = 60;
    private static final int MAX_FIELDS = 2;

    /** Of the affected calls, for a value that they share. */
    private static final double MIN_SHARE = 0.4;

    /** The time before a selection that says what is usual, as a multiple of its own. */
    private static final int USUAL_TIME = 8;

    private static final double MIN_GROWTH = 2;

    private final TraceSource source;
    private final Difference difference;
    private final Visit example;
    private final String all;
    private final String affected;
    private final String others;

    private AffectedCalls(TraceSource source, Difference difference, Visit example) {
        this.source = source;
        this.difference = difference;
        this.example = example;
        this.all =
                Operations.condition(
                        difference.operation().service(), difference.operation().name());
        // Halfway between the usual and the slow calls.
        double limitMillis =
                example.totalMillis() / example.count()
                        - (difference.after() - difference.before()) / 2;
        String limit = Math.round(1000 * Math.max(0, limitMillis)) + "us";
        boolean fails = difference.kind() == Difference.Kind.ERRORS;
        this.affected = all + " && " + (fails ? SpanOutcome.ANY_ERROR : "duration > " + limit);
        this.others = all + " && " + (fails ? SpanOutcome.OK.condition() : "duration <= " + limit);
    }

    /** Empty unless the calls fail more or take longer; waiting in a queue is no part of a call. */
    static Optional<AffectedCalls> of(TraceSource source, Difference difference) {
        return difference
                .example()
                .filter(
                        visit ->
                                difference.kind() == Difference.Kind.ERRORS
                                        || (difference.kind() == Difference.Kind.SLOWER
                                                && visit.selfMillisPerCall()
                                                        >= difference.after() / 2))
                .map(visit -> new AffectedCalls(source, difference, visit));
    }

    /**
     * The attributes that set them apart in the time of a selection, the largest difference first.
     */
    List<ErrorImpact.Field> shared(Selection selection, boolean weighted)
            throws InterruptedException {
        ExamplePaths paths = new ExamplePaths();
        paths.add(source.trace(example.trace(), selection), example.example().spanID());
        if (paths.fields().isEmpty()) {
            return List.of();
        }
        Selection traces = selection.everything();
        double requests =
                difference.nodes().stream()
                        .mapToDouble(node -> node.totalRequests(CallNode.Side.CURRENT))
                        .sum();
        // If the share of the data that has so many calls has no others, all calls are affected.
        double maxShare = weighted ? 1 : Math.min(1, 10.0 * SAMPLE_SIZE / requests);
        Sample.Request hit =
                new Sample.Request(
                        traces.spans("{ " + affected + " }", paths.select()),
                        Optional.of(DetailsHint.CAUSE).filter(_ -> weighted),
                        SAMPLE_SIZE,
                        1,
                        new SampleExtent(0, 1, requests));
        Sample.Request rest =
                hit.of(traces.spans("{ " + others + " }", paths.select()))
                        .from(new SampleExtent(0, maxShare, requests));
        Both<Sample> samples =
                Both.atOnce(() -> Sample.draw(source, hit), () -> Sample.draw(source, rest));
        return FieldShares.distinctive(paths.fields(), samples.first(), samples.second())
                .filter(field -> field.values().getFirst().share() >= MIN_SHARE)
                .limit(MAX_FIELDS)
                .toList();
    }

    /** Whether about as large a share of the calls was affected before the time of a selection. */
    boolean areUsual(Selection selection) throws InterruptedException {
        long step = selection.seconds();
        Selection time =
                Selection.of(
                        "",
                        selection.startSeconds()
                                - Math.min(USUAL_TIME, selection.startSeconds() / step) * step,
                        selection.endSeconds());
        Both<double[]> counts =
                Both.atOnce(
                        () -> SpanCounts.overTime(source, time, affected, true, step),
                        () -> SpanCounts.overTime(source, time, all, true, step));
        double[] hit = counts.first();
        double[] calls = counts.second();
        int now = hit.length - 1;
        // An outage that began a little earlier is not usual, so only the first half counts.
        int from = (int) Arrays.stream(calls, 0, now).takeWhile(count -> count == 0).count();
        int to = Math.ceilDiv(from + now, 2);
        double hitBefore = Arrays.stream(hit, from, to).sum();
        return hitBefore >= RankTest.MIN_VALUES
                && hit[now] * Arrays.stream(calls, from, to).sum()
                        < MIN_GROWTH * hitBefore * calls[now];
    }
}
