package io.tempo.querier.diagnosis;

import io.tempo.core.cause.DetailsHint;
import io.tempo.core.cause.ErrorKey;
import io.tempo.core.cause.Outcome;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.model.TraceId;
import io.tempo.querier.frontend.SampleExtent;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Groups the errors in a selection of traces by where and how they began. Counts of all spans say
 * which operations fail and how often; traces are drawn for each of them to say why. Not
 * thread-safe.
 */
public final class ErrorGroups {

    private static final int SAMPLE_SIZE = 2000;
    private static final int MAX_GROUPS = 100;

    /**
     * More messages of one operation, type, code and host differ in something that is not masked.
     */
    private static final int MAX_MESSAGES_APART = 8;

    /** Enough to tell the main reasons of an operation's errors apart. */
    private static final int TRACES_PER_OPERATION = 10;

    private final TraceSource source;
    private final Selection selection;
    private final boolean isSampled;
    private final long stepSeconds;

    /** Of the errors in each step; none if the traces are all there are. */
    private final SpanCounts steps;

    private final List<String> warnings = new ArrayList<>();
    private final List<WeightedTrace> traces;
    private final List<ErrorGroup> groups;
    private final long incompleteRequests;

    private ErrorGroups(TraceSource source, Selection selection, long stepSeconds)
            throws InterruptedException {
        this.source = source;
        this.stepSeconds = stepSeconds;
        this.selection = selection;
        StratifiedSample sample = new StratifiedSample(drawUniform());
        isSampled = sample.uniform().size().sampled();
        steps = isSampled ? SpanCounts.ofErrors(source, selection, stepSeconds) : SpanCounts.NONE;
        Optional<RareMessages> rare =
                isSampled ? Optional.of(drawRareErrors(sample)) : Optional.empty();
        warnings.addAll(sample.warnings());
        List<ErrorGroup.Occurrence> all =
                sample.traces().stream()
                        .flatMap(ErrorGroups::errorsOf)
                        .filter(one -> one.isIn(selection))
                        .toList();
        List<ErrorGroup.Occurrence> origins =
                all.stream().filter(new Fragments(source.now()).passedOn(all).negate()).toList();
        traces = requestsOf(all);
        incompleteRequests = total(traces.stream()) - total(requestsOf(origins).stream());
        groups = group(origins);
        UnaryOperator<String> services = ServiceNames.of(source, selection, traces);
        groups.forEach(group -> group.showServices(services));
        warnings.addAll(ManyNames.warnings(traces, services));
        rare.flatMap(messages -> messages.warning(groups)).ifPresent(warnings::add);
    }

    /** Searches for the errors, and counts them in steps of this length. */
    public static ErrorGroups find(TraceSource source, Selection selection, long stepSeconds)
            throws InterruptedException {
        return new ErrorGroups(source, selection, stepSeconds);
    }

    private Sample drawUniform() throws InterruptedException {
        Sample.Request request = request(SpanOutcome.ANY_ERROR, SAMPLE_SIZE);
        Sample some = Sample.draw(source, request);
        // If all traces may fit, they are all read, however much data they are spread over.
        boolean mayFit =
                some.dataShare() < 1 && some.size().total() <= SAMPLE_SIZE + SAMPLE_SIZE / 4;
        return mayFit ? Sample.draw(source, request.from(new SampleExtent(1, 1, 0))) : some;
    }

    private RareMessages drawRareErrors(StratifiedSample sample) throws InterruptedException {
        // The last step may reach beyond the range.
        SpanCounts counts =
                selection.seconds() % stepSeconds == 0
                        ? steps
                        : SpanCounts.ofErrors(source, selection, selection.seconds());
        List<Stratum> left =
                sample.fill(
                        counts.strata(),
                        counts,
                        TRACES_PER_OPERATION,
                        1,
                        (strata, size, extent) ->
                                Sample.draw(
                                        source,
                                        request(Stratum.condition(strata), size).from(extent)));
        RareMessages messages = new RareMessages(source, selection, sample);
        Optional<String> rare = messages.condition();
        if (rare.isPresent()) {
            Sample.Request all = request(rare.get(), SAMPLE_SIZE).from(new SampleExtent(1, 1, 0));
            sample.add(Sample.draw(source, all), List.of());
        }
        if (selection.canBeCounted()) {
            sample.calibrate(counts);
        }
        warnings.addAll(counts.warnings());
        warnings.addAll(StratifiedSample.unexplained(left));
        return messages;
    }

    private Sample.Request request(String condition, int size) {
        return new Sample.Request(
                selection.spans("{ " + condition + " }"), DetailsHint.ERRORS, size, 1);
    }

    private static Stream<ErrorGroup.Occurrence> errorsOf(WeightedTrace request) {
        return request.trace().details().errors().stream()
                .map(error -> new ErrorGroup.Occurrence(request, error));
    }

    private static List<WeightedTrace> requestsOf(List<ErrorGroup.Occurrence> errors) {
        Map<TraceId, WeightedTrace> byId = new LinkedHashMap<>();
        errors.forEach(one -> byId.put(one.trace().traceId(), one.request()));
        return List.copyOf(byId.values());
    }

    private static long total(Stream<WeightedTrace> requests) {
        return Math.round(requests.mapToDouble(WeightedTrace::weight).sum());
    }

    private static List<ErrorGroup> group(List<ErrorGroup.Occurrence> errors) {
        Map<ErrorKey, ErrorGroup> byKey = new LinkedHashMap<>();
        for (ErrorGroup.Occurrence occurrence : errors) {
            ErrorKey key = ErrorKey.of(occurrence.error());
            byKey.computeIfAbsent(key, ErrorGroup::new).add(key, occurrence);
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
        record Counted(ErrorGroup group, long failed, long unhandled, long requests) {}
        return groups.stream()
                .map(
                        group ->
                                new Counted(
                                        group,
                                        group.requests(Outcome.FAILED),
                                        group.requests() - group.requests(Outcome.HANDLED),
                                        group.requests()))
                .sorted(
                        Comparator.comparingLong(Counted::failed)
                                .thenComparingLong(Counted::unhandled)
                                .thenComparingLong(Counted::requests)
                                .reversed())
                .map(Counted::group)
                .toList();
    }

    /** The groups, each compared with the time before. */
    public ErrorReport report() throws InterruptedException {
        long total = total(traces.stream());
        return new ErrorReport(
                requests(Outcome.FAILED),
                requests(Outcome.REFUSED),
                requests(Outcome.HANDLED),
                requests(Outcome.UNDECIDED),
                requests(Outcome.CANCELLED),
                requests(Outcome.BACKGROUND),
                incompleteRequests,
                new SampleSize(traces.size(), total, total > traces.size() || isSampled),
                selection.startSeconds() * 1000,
                stepSeconds * 1000,
                described(groups).stream()
                        .sorted(
                                Comparator.comparing(ErrorReport.Group::noise)
                                        .thenComparing(group -> group.trend().isEmpty()))
                        .limit(MAX_GROUPS)
                        .toList(),
                Math.max(0, groups.size() - MAX_GROUPS),
                warnings.stream().distinct().toList());
    }

    private List<ErrorReport.Group> described(List<ErrorGroup> some) throws InterruptedException {
        if (some.isEmpty()) {
            return List.of();
        }
        SpanCounts own = selection.canBeCounted() ? steps : SpanCounts.NONE;
        return some.stream()
                .map(new ErrorTimeline(source, selection, stepSeconds, own, traces)::describe)
                .toList();
    }

    private long requests(Outcome outcome) {
        return total(traces.stream().filter(one -> one.outcome() == outcome));
    }

    /** Searches for who is hit by the group with an id; empty if there is no such group. */
    public Optional<ErrorImpact> impact(String id) throws InterruptedException {
        for (ErrorGroup group : groups) {
            if (group.key().id().equals(id)) {
                return Optional.of(
                        new ImpactSearch(source, selection, group)
                                .run(described(List.of(group)).getFirst()));
            }
        }
        return Optional.empty();
    }
}
