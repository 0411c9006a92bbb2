package io.tempo.querier.diagnosis.errors;

import com.google.common.base.Splitter;
import com.google.common.collect.Maps;
import com.google.common.primitives.Ints;

import io.tempo.core.cause.ErrorKey;
import io.tempo.core.cause.TraceOutcome;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.IncompleteTraces;
import io.tempo.querier.diagnosis.Operation;
import io.tempo.querier.diagnosis.SampleSize;
import io.tempo.querier.diagnosis.traces.DiagnosisSession;
import io.tempo.querier.diagnosis.traces.FilteredTraces;
import io.tempo.querier.diagnosis.traces.ServiceNames;
import io.tempo.querier.facts.ErrorCounts;
import io.tempo.querier.facts.EstimatedCount;
import io.tempo.querier.facts.ListMatchingTraces;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Builds the error report, in which the errors of some traces are grouped by where and how they
 * began. Not thread-safe.
 */
public final class ErrorReportBuilder {
    private static final int MAX_GROUPS = 100;
    private static final int ROOTS_IN_LIST = 5;

    /**
     * The most groups for errors that differ only in their message. Further messages probably
     * contain a variable part that was not recognized, and share one group.
     */
    private static final int MAX_MESSAGES_APART = 8;

    private final FilteredTraces filteredTraces;
    private final ErrorCounts errors;
    private final ErrorTimeline timeline;

    /** A group for each single error. */
    private final Map<ErrorKey, ErrorGroup> byKey = new HashMap<>();

    /** One error of a group. */
    private record Member(String id, ErrorGroup error) {}

    // These two serve each incident of an outage. They have no noise, and are null until errors()
    // is called.
    private List<CountedError> counted;
    private Map<ErrorGroup, List<Member>> members;
    private final List<ErrorGroup> groups;

    /** Null until {@link #withIds} is called. */
    private Map<String, ErrorGroup> groupsById;

    private final UnaryOperator<String> services;

    /** The number of traces whose errors all began in spans that have not arrived. */
    private double incompleteRequests;

    private ErrorReportBuilder(FilteredTraces filteredTraces, boolean withTrends)
            throws InterruptedException {
        this.filteredTraces = filteredTraces;
        errors = filteredTraces.errors();
        timeline = new ErrorTimeline(filteredTraces, withTrends && errors.traces() > 0);
        groups = group();
        Set<String> names = new HashSet<>();
        for (ErrorGroup group : groups) {
            List<Operation> operations = group.operations();
            operations.forEach(operation -> names.add(operation.service()));
            group.roots().forEach(root -> names.add(root.getKey().service()));
            // A trace with two of a group's messages counts twice.
            if (filteredTraces
                            .marked()
                            .requestsWith(group.key(), group.tally(), operations)
                            .isEstimate()
                    || (group.members().size() > 1 && errors.hasSeveralMessages(group.key()))) {
                group.doubt();
            }
        }
        services = ServiceNames.of(filteredTraces, names);
    }

    /**
     * Returns the error groups of a filter, counted in steps of {@code stepSeconds}. Each group has
     * a trend from comparing it with the time before.
     */
    public static ErrorReport report(
            DiagnosisSession session, DiagnosisFilter filter, long stepSeconds)
            throws InterruptedException {
        return new ErrorReportBuilder(FilteredTraces.forErrors(session, filter, stepSeconds), true)
                .report();
    }

    /**
     * Groups the errors in a set of traces, without comparing them with the time before. The traces
     * must have been created with {@code Kind.ERROR}.
     */
    public static ErrorReportBuilder of(FilteredTraces filteredTraces) throws InterruptedException {
        return new ErrorReportBuilder(filteredTraces, false);
    }

    /** Returns each error that is not noise, also those whose messages share a group. */
    public List<CountedError> errors() {
        if (counted == null) {
            Map<String, CountedError> byId = new TreeMap<>();
            Map<ErrorKey, Member> all = new HashMap<>();
            for (ErrorGroup one : Maps.filterValues(byKey, one -> !one.isNoise()).values()) {
                CountedError error = one.counted();
                byId.merge(error.id(), error, CountedError::plus);
                all.put(one.key(), new Member(error.id(), one));
            }
            counted = List.copyOf(byId.values());
            members =
                    Maps.toMap(
                            groups,
                            group ->
                                    group.members().stream()
                                            .filter(all::containsKey)
                                            .map(all::get)
                                            .toList());
        }
        return counted;
    }

    /**
     * Returns the groups of some of the {@link #errors}, the worst first. A group of several
     * messages counts only those that are wanted, but has the ID that it has in the report.
     *
     * @param wanted tests the {@link CountedError#id}
     */
    public List<ErrorReport.Group> groupsOf(Predicate<String> wanted) {
        var _ = errors();
        List<ErrorGroup> parts = new ArrayList<>();
        for (ErrorGroup group : groups) {
            members.get(group).stream()
                    .filter(member -> wanted.test(member.id))
                    .map(Member::error)
                    .map(one -> new ErrorGroup(group.key(), one.key(), one.tally()))
                    .reduce(ErrorGroup::add)
                    .ifPresent(part -> {
                        if (group.isDoubted()) {
                            part.doubt();
                        }
                        parts.add(part);
                    });
        }
        return sorted(parts).stream().map(this::describe).toList();
    }

    private ErrorReport.Group describe(ErrorGroup group) {
        return describe(group, timeline.trendOf(group), ROOTS_IN_LIST);
    }

    private ErrorReport.Group describe(ErrorGroup group, String trend, int maxRoots) {
        double[] counts = group.tally().requestsBySteps((int) filteredTraces.spec().steps());
        return group.describe(
                filteredTraces.filter(),
                services,
                Arrays.stream(counts).mapToObj(Math::round).toList(),
                trend,
                maxRoots);
    }

    /**
     * Returns who is affected by some error groups together; empty if none of them exists.
     *
     * @param ids separated by commas; the first one names the sum
     */
    public static Optional<ErrorImpact> impact(
            DiagnosisSession session, DiagnosisFilter filter, long stepSeconds, String ids)
            throws InterruptedException {
        FilteredTraces filteredTraces = FilteredTraces.forErrors(session, filter, stepSeconds);
        ErrorReportBuilder all = new ErrorReportBuilder(filteredTraces, true);
        List<ErrorGroup> parts = all.withIds(Splitter.on(',').splitToList(ids));
        if (parts.isEmpty()) {
            return Optional.empty();
        }
        ErrorGroup sum = ErrorGroup.sumOf(parts);
        String trend = parts.size() == 1 ? all.timeline.trendOf(sum) : "";
        return Optional.of(
                new ImpactSearch(filteredTraces, sum)
                        .run(
                                all.describe(sum, trend, ImpactSearch.MAX_LISTED),
                                sum.parts().stream().map(all::describe).toList()));
    }

    /** Returns the distinct ids of groups, as many as fit into a URL. */
    public static List<String> idsOf(ErrorReport.Group first, List<ErrorReport.Group> others) {
        return Stream.concat(Stream.of(first), others.stream())
                .map(ErrorReport.Group::id)
                .distinct()
                .limit(MAX_GROUPS)
                .toList();
    }

    /** Returns TraceQL for the spans of some groups, of which at least one must exist. */
    public String queryOf(List<String> ids) {
        return filteredTraces.filter().spans(ErrorGroup.sumOf(withIds(ids)).filter()).query();
    }

    private List<ErrorGroup> withIds(List<String> ids) {
        if (groupsById == null) {
            groupsById = Maps.uniqueIndex(groups, group -> group.key().id());
        }
        return ids.stream()
                .distinct()
                .filter(groupsById::containsKey)
                .map(groupsById::get)
                .toList();
    }

    private List<ErrorGroup> group() {
        IncompleteTraces fragments = new IncompleteTraces(filteredTraces.session().now());
        errors.tallies()
                .forEach((key, tally) -> {
                    ErrorKey error = key.error();
                    if (key.lacksCallee() && fragments.isPassedOn(tally, errors.passedOn(error))) {
                        incompleteRequests += errors.withoutCallees(error);
                    } else {
                        byKey.merge(error, new ErrorGroup(error, error, tally), ErrorGroup::add);
                    }
                });
        Map<ErrorKey, Integer> messages = new HashMap<>();
        Map<ErrorKey, ErrorGroup> shown = new HashMap<>();
        for (ErrorGroup group : sorted(byKey.values())) {
            ErrorKey others = group.key().withOtherMessages();
            ErrorKey key =
                    messages.merge(others, 1, Integer::sum) <= MAX_MESSAGES_APART
                            ? group.key()
                            : others;
            shown.merge(key, new ErrorGroup(key, group.key(), group.tally()), ErrorGroup::add);
        }
        return sorted(shown.values());
    }

    /**
     * Sorts groups with the worst first. Ties are broken by a hash, so the order is the same in
     * every response.
     */
    private static List<ErrorGroup> sorted(Collection<ErrorGroup> groups) {
        Map<ErrorGroup, long[]> ranks = Maps.toMap(groups, ErrorReportBuilder::rankOf);
        return groups.stream()
                .sorted((a, b) -> Arrays.compare(ranks.get(b), ranks.get(a)))
                .toList();
    }

    private static long[] rankOf(ErrorGroup group) {
        long all = group.requests();
        long unhandled = all - group.requests(TraceOutcome.HANDLED);
        return new long[] {
            group.requests(TraceOutcome.FAILED),
            unhandled,
            all,
            ListMatchingTraces.hashOf(group.key())
        };
    }

    private ErrorReport report() throws InterruptedException {
        EstimatedCount total = filteredTraces.marked().requestsWithErrors(_ -> true);
        Map<ErrorGroup, Integer> news =
                Maps.toMap(
                        groups,
                        one ->
                                (one.isNoise() || one.isFolded() ? 2 : 0)
                                        + (timeline.trendOf(one).isEmpty() ? 1 : 0));
        List<ErrorReport.Group> described =
                groups.stream()
                        .sorted(Comparator.comparing(news::get))
                        .limit(MAX_GROUPS)
                        .map(this::describe)
                        .toList();
        int examined = Ints.saturatedCast(errors.traces());
        return new ErrorReport(
                requests(TraceOutcome.FAILED),
                requests(TraceOutcome.REFUSED),
                requests(TraceOutcome.HANDLED),
                requests(TraceOutcome.UNDECIDED),
                requests(TraceOutcome.CANCELLED),
                requests(TraceOutcome.BACKGROUND),
                Math.round(incompleteRequests),
                total.isEstimate(),
                new SampleSize(examined, total.rounded(), total.rounded() > examined),
                filteredTraces.filter().startSeconds() * 1000,
                filteredTraces.spec().stepSeconds() * 1000,
                described,
                groups.size() - described.size(),
                Stream.concat(
                                filteredTraces.warnings().stream(),
                                HighCardinalityNames.ofErrors(groups, services).stream())
                        .toList());
    }

    private long requests(TraceOutcome outcome) {
        return errors.requests(outcome::equals).rounded();
    }
}
