package io.tempo.querier.diagnosis;

import com.google.common.collect.Maps;

import io.tempo.core.cause.ErrorKey;
import io.tempo.core.cause.Outcome;
import io.tempo.core.census.Stratum.Kind;
import io.tempo.core.tempopb.TraceCause;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Groups the errors in a selection of traces by where and how they began. The census says which
 * errors there are and how often; their members say what they are. Not thread-safe.
 */
public final class ErrorGroups {

    private static final int MAX_GROUPS = 100;

    /**
     * More messages of one operation, type, code and host differ in something that is not masked.
     */
    private static final int MAX_MESSAGES_APART = 8;

    private static final Comparator<ErrorReport.Group> NEWS_FIRST =
            Comparator.comparing(ErrorReport.Group::noise)
                    .thenComparing(one -> one.trend().isEmpty());

    private final Population population;
    private final ErrorTimeline timeline;
    private final Occurrences errors;
    private final MissedErrors missed;
    private final List<ErrorGroup> groups;
    private final List<String> warnings;

    /** The traces whose errors all began in spans that have not arrived. */
    private final Count incompleteRequests;

    private ErrorGroups(Population counted, boolean withTrends) throws InterruptedException {
        timeline = new ErrorTimeline(counted, withTrends && counted.census().count(Kind.ERROR) > 0);
        // New and growing errors are listed first, however little harm they do.
        population =
                withTrends && counted.isCrowded()
                        ? counted.with(
                                counted.allocation().withGrowing(counted, timeline.earlier()))
                        : counted;
        errors = new Occurrences(population);
        Predicate<TraceCause> passedOn =
                new Fragments(population.source().now()).passedOn(errors.all());
        // Incidents need only frequent errors.
        missed =
                withTrends
                        ? MissedErrors.beside(errors.all(), population)
                        : new MissedErrors(population, List.of());
        groups =
                group(
                        Stream.concat(errors.all().stream(), missed.all().stream())
                                .filter(one -> !passedOn.test(one.error()))
                                .toList());
        incompleteRequests =
                errors.countExamined(
                        request -> request.details().errors().stream().allMatch(passedOn));
        UnaryOperator<String> services = ServiceNames.of(population, errors.traces());
        groups.forEach(group -> group.showServices(services));
        warnings = ManyNames.warnings(population, errors.traces(), services);
    }

    /** The groups with their counts in steps of a length, each compared with the time before. */
    public static ErrorReport report(TraceSource source, Selection selection, long stepSeconds)
            throws InterruptedException {
        return new ErrorGroups(Population.of(source, selection, stepSeconds, Kind.ERROR), true)
                .report();
    }

    /** All groups of a population that has counted its errors, without their trends. */
    public static List<ErrorReport.Group> groupsOf(Population population)
            throws InterruptedException {
        return new ErrorGroups(population, false).described();
    }

    private List<ErrorReport.Group> described() {
        return groups.stream().map(timeline::describe).toList();
    }

    /** Who is hit by the group with an id; empty if there is no such group. */
    public static Optional<ErrorImpact> impact(
            TraceSource source, Selection selection, long stepSeconds, String id)
            throws InterruptedException {
        Population population =
                Population.of(source, selection, stepSeconds, Kind.TRACE, Kind.ERROR, Kind.ENTRY);
        ErrorGroups all = new ErrorGroups(population, true);
        for (ErrorGroup group : all.groups) {
            if (group.key().id().equals(id)) {
                boolean isMissed = all.missed.all().containsAll(group.occurrences());
                return Optional.of(
                        new ImpactSearch(isMissed ? all.missed.population() : all.population, group)
                                .run(all.timeline.describe(group)));
            }
        }
        return Optional.empty();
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
        for (ErrorGroup group : sorted(byKey.values())) {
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

    private static List<ErrorGroup> sorted(Collection<ErrorGroup> groups) {
        Map<ErrorGroup, long[]> ranks = Maps.toMap(groups, ErrorGroups::rankOf);
        return groups.stream()
                .sorted((a, b) -> Arrays.compare(ranks.get(b), ranks.get(a)))
                .toList();
    }

    private static long[] rankOf(ErrorGroup group) {
        long all = group.requests();
        long unhandled = all - group.requests(Outcome.HANDLED);
        return new long[] {group.requests(Outcome.FAILED), unhandled, all};
    }

    private ErrorReport report() {
        Count total = errors.count(_ -> true);
        int examined = errors.traces().size();
        List<ErrorReport.Group> described =
                described().stream().sorted(NEWS_FIRST).limit(MAX_GROUPS).toList();
        return new ErrorReport(
                errors.count(Outcome.FAILED).rounded(),
                errors.count(Outcome.REFUSED).rounded(),
                errors.count(Outcome.HANDLED).rounded(),
                errors.count(Outcome.UNDECIDED).rounded(),
                errors.count(Outcome.CANCELLED).rounded(),
                errors.count(Outcome.BACKGROUND).rounded(),
                incompleteRequests.rounded(),
                total.isEstimate(),
                new SampleSize(examined, total.rounded(), total.rounded() > examined),
                population.selection().startSeconds() * 1000,
                population.census().plan().stepSeconds() * 1000,
                described,
                groups.size()
                        - described.size()
                        + (population.isCounted() ? errors.skippedErrors() : 0),
                Stream.concat(population.warnings().stream(), warnings.stream()).toList());
    }
}
