package io.tempo.querier.diagnosis;

import io.tempo.core.cause.DetailsHint;
import io.tempo.core.cause.Outcome;
import io.tempo.core.tempopb.TraceCause;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;

/** Groups the errors in a selection of traces by where and how they began. Not thread-safe. */
public final class ErrorGroups {

    private static final int SAMPLE_SIZE = 2000;
    private static final int MAX_GROUPS = 100;

    /**
     * More messages of one operation, type, code and host differ in something that is not masked.
     */
    private static final int MAX_MESSAGES_APART = 8;

    private static final String ANY_ERROR = "{ status = error }";

    private final TraceSource source;
    private final Selection selection;
    private final List<Sample> samples;
    private final List<WeightedTrace> traces;
    private final List<ErrorGroup> groups;

    private ErrorGroups(TraceSource source, Selection selection, List<Sample> samples) {
        this.source = source;
        this.selection = selection;
        this.samples = samples;
        this.traces = samples.stream().map(WeightedTrace::in).flatMap(List::stream).toList();
        this.groups = group(traces);
    }

    /** Searches for the errors. */
    public static ErrorGroups find(TraceSource source, Selection selection)
            throws InterruptedException {
        Sample all = Sample.ofAllData(source, request(selection, ANY_ERROR, 0), 0);
        long causes =
                all.traces().stream().filter(t -> t.details().outcome() == Outcome.FAILED).count();
        if (!all.size().sampled() || 2 * causes >= all.traces().size()) {
            return new ErrorGroups(source, selection, List.of(all));
        }
        // Failed requests get a sample of their own, or frequent handled errors would hide them.
        Sample.Request failures =
                request(
                        selection,
                        WeightedTrace.FAILED,
                        all.estimate(WeightedTrace::hasUnhandledError));
        Sample failed = Sample.ofAllData(source, failures, all.dataShare());
        return new ErrorGroups(source, selection, List.of(failed, all.without(failed)));
    }

    private static Sample.Request request(Selection selection, String filter, double expected) {
        return new Sample.Request(
                selection.spans(filter), DetailsHint.ERRORS, SAMPLE_SIZE, 1, expected);
    }

    private static List<ErrorGroup> group(List<WeightedTrace> traces) {
        Map<ErrorKey, ErrorGroup> byKey = new LinkedHashMap<>();
        for (WeightedTrace request : traces) {
            for (TraceCause error : ErrorKey.errorsOf(request.trace())) {
                ErrorKey key = ErrorKey.of(error);
                byKey.computeIfAbsent(key, ErrorGroup::new)
                        .add(key, new ErrorGroup.Occurrence(request, error));
            }
        }
        List<ErrorGroup> groups = new ArrayList<>();
        Map<ErrorKey, Integer> messages = new HashMap<>();
        Map<ErrorKey, ErrorGroup> rest = new LinkedHashMap<>();
        for (ErrorGroup group : sorted(List.copyOf(byKey.values()))) {
            ErrorKey others = group.key().withOtherMessages();
            if (messages.merge(others, 1, Integer::sum) <= MAX_MESSAGES_APART) {
                groups.add(group);
            } else {
                ErrorGroup joined = rest.computeIfAbsent(others, ErrorGroup::new);
                group.occurrences().forEach(occurrence -> joined.add(group.key(), occurrence));
            }
        }
        groups.addAll(rest.values());
        return sorted(groups);
    }

    private static List<ErrorGroup> sorted(List<ErrorGroup> groups) {
        record Counted(ErrorGroup group, long failed, long refused, long requests) {}
        return groups.stream()
                .map(
                        group ->
                                new Counted(
                                        group,
                                        group.requests(Outcome.FAILED),
                                        group.requests(Outcome.REFUSED),
                                        group.requests()))
                .sorted(
                        Comparator.comparingLong(Counted::failed)
                                .thenComparingLong(Counted::refused)
                                .thenComparingLong(Counted::requests)
                                .reversed())
                .map(Counted::group)
                .toList();
    }

    /** The groups, with their counts in steps of this length. */
    public ErrorReport report(long stepSeconds) {
        long total = Math.round(traces.stream().mapToDouble(WeightedTrace::weight).sum());
        return new ErrorReport(
                requests(Outcome.FAILED),
                requests(Outcome.REFUSED),
                requests(Outcome.HANDLED),
                requests(Outcome.UNDECIDED),
                new SampleSize(
                        traces.size(),
                        total,
                        total > traces.size()
                                || samples.stream().anyMatch(one -> one.size().sampled())),
                selection.startSeconds() * 1000,
                stepSeconds * 1000,
                groups.stream()
                        .limit(MAX_GROUPS)
                        .map(group -> group.describe(selection, stepSeconds))
                        .toList(),
                Math.max(0, groups.size() - MAX_GROUPS),
                Stream.concat(
                                samples.stream().flatMap(sample -> sample.warnings().stream()),
                                WeightedTrace.samplingNote(traces).stream())
                        .distinct()
                        .toList());
    }

    private long requests(Outcome outcome) {
        return Math.round(
                traces.stream()
                        .filter(one -> one.outcome() == outcome)
                        .mapToDouble(WeightedTrace::weight)
                        .sum());
    }

    /** Searches for who is hit by the group with an id; empty if there is no such group. */
    public Optional<ErrorImpact> impact(String id, long stepSeconds) throws InterruptedException {
        for (ErrorGroup group : groups) {
            if (group.key().id().equals(id)) {
                return Optional.of(new ImpactSearch(source, selection, group).run(stepSeconds));
            }
        }
        return Optional.empty();
    }
}
