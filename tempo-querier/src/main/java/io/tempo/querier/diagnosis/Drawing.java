package io.tempo.querier.diagnosis;

import io.tempo.core.cause.Outcome;
import io.tempo.core.cause.TraceDetails;
import io.tempo.core.census.CensusTaker;
import io.tempo.core.census.Stratum;
import io.tempo.core.census.StratumMember;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.AnswerTooLargeException;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.tempopb.TraceCause;
import io.tempo.querier.job.TraceSubset.Copies;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Collectors;

/**
 * Draws one {@link Sample}. Members are joined from the copies in the samples of blocks, which have
 * all parts of the traces with the lowest lots. Of a rare stratum they may lack some, so a few of
 * its members that look incomplete are also looked up in the blocks.
 */
final class Drawing {

    /** Of all strata together, beside the uniform sample. Each stratum has at least one. */
    private static final int MAX_MEMBERS = 2400;

    private static final int MAX_LOOKUPS = 100;
    private static final int LOOKUPS_PER_STRATUM = 2;

    /** All members of a stratum with no more are looked up. */
    private static final int SMALL_STRATUM = 10;

    private static final int LEAST_MEMBERS = 50;

    private final Population population;
    private final Sample.Request request;
    private final Fragments fragments;
    private final double uniformShare;
    private final Map<TraceId, TraceMatch> found = new HashMap<>();

    Drawing(Population population, Sample.Request request) {
        this.population = population;
        this.request = request;
        this.uniformShare = population.uniformShare();
        this.fragments = new Fragments(population.source().now());
    }

    Sample draw(ToIntFunction<Stratum> sizes) throws InterruptedException {
        for (int shrink = 1; ; shrink *= 4) {
            List<Sample.Drawn> strata = choose(population, sizes, shrink);
            List<StratumMember> members =
                    strata.stream().flatMap(one -> one.members().stream()).toList();
            try {
                search(members, population.copies());
                return new Sample(
                        population.isScanned() ? strata : completed(strata),
                        found,
                        population.census().plan(),
                        population.source().now());
            } catch (AnswerTooLargeException e) {
                if (members.size() <= Math.max(LEAST_MEMBERS, strata.size())) {
                    throw e;
                }
            }
        }
    }

    /** The first members of each stratum; where these are too many, the largest strata give way. */
    static List<Sample.Drawn> choose(
            Population population, ToIntFunction<Stratum> sizes, int shrink) {
        List<Sample.Drawn> wanted = new ArrayList<>();
        population
                .census()
                .tallies()
                .forEach(
                        (stratum, tally) -> {
                            int size = Math.ceilDiv(sizes.applyAsInt(stratum), shrink);
                            if (stratum.equals(Stratum.TRACES)) {
                                // A small block copies a larger share, but then without the parts
                                // in large ones.
                                double share = population.uniformShare();
                                size =
                                        Math.min(
                                                size,
                                                (int)
                                                        tally.members().stream()
                                                                .takeWhile(
                                                                        member ->
                                                                                member.lot()
                                                                                        <= share)
                                                                .count());
                            }
                            if (size > 0 && !tally.members().isEmpty()) {
                                wanted.add(
                                        new Sample.Drawn(
                                                        stratum,
                                                        tally,
                                                        tally.members(),
                                                        1,
                                                        population.weight(stratum))
                                                .first(size));
                            }
                        });
        wanted.sort(
                Comparator.comparing((Sample.Drawn one) -> !one.stratum().equals(Stratum.TRACES))
                        .thenComparingInt(one -> one.members().size()));
        List<Sample.Drawn> chosen = new ArrayList<>();
        int left = MAX_MEMBERS / shrink;
        for (Sample.Drawn one : wanted) {
            boolean isUniform = one.stratum().equals(Stratum.TRACES);
            chosen.add(
                    isUniform
                            ? one
                            : one.first(Math.max(1, left / (wanted.size() - chosen.size()))));
            left -= isUniform ? 0 : chosen.getLast().members().size();
        }
        return chosen;
    }

    private void search(List<StratumMember> members, Copies copies) throws InterruptedException {
        if (members.isEmpty()) {
            return;
        }
        LongSummaryStatistics seconds =
                members.stream().mapToLong(StratumMember::second).summaryStatistics();
        Selection range = population.selection();
        Selection traces =
                new Selection(
                        request.traces().query(),
                        Math.min(range.startSeconds(), seconds.getMin()),
                        Math.max(range.endSeconds(), seconds.getMax()));
        List<TraceMatch> matches =
                population
                        .source()
                        .search(
                                new TraceSource.Search(
                                        traces.withHints(
                                                "order=\"random\""
                                                        + request.details()
                                                                .map(hint -> ", " + hint.text())
                                                                .orElse("")),
                                        members.size(),
                                        request.spans()),
                                members,
                                copies);
        members.forEach(member -> found.remove(member.trace()));
        matches.forEach(trace -> found.put(trace.traceId(), trace));
    }

    /**
     * Looks up some members. If a stratum's prove to have more parts, its unchecked ones are left
     * out.
     */
    private List<Sample.Drawn> completed(List<Sample.Drawn> strata) throws InterruptedException {
        IdentityHashMap<Sample.Drawn, List<StratumMember>> doubtful = new IdentityHashMap<>();
        strata.forEach(
                one ->
                        doubtful.put(
                                one,
                                one.members().stream()
                                        .filter(member -> isDoubtful(one, member))
                                        .toList()));
        Map<TraceId, StratumMember> lookups = new LinkedHashMap<>();
        List<Sample.Drawn> errorsFirst =
                strata.stream()
                        .sorted(
                                Comparator.comparing(
                                        one -> one.stratum().outcome() == Outcome.NO_ERRORS))
                        .toList();
        for (int turn = 0; turn < SMALL_STRATUM; turn++) {
            for (Sample.Drawn one : errorsFirst) {
                int wanted =
                        one.tally().count() <= SMALL_STRATUM ? SMALL_STRATUM : LOOKUPS_PER_STRATUM;
                if (turn < Math.min(wanted, doubtful.get(one).size())
                        && lookups.size() < MAX_LOOKUPS) {
                    lookups.put(doubtful.get(one).get(turn).trace(), doubtful.get(one).get(turn));
                }
            }
        }
        search(List.copyOf(lookups.values()), Copies.FIRST);
        List<Sample.Drawn> completed = new ArrayList<>();
        for (Sample.Drawn one : strata) {
            Map<Boolean, List<StratumMember>> isChecked =
                    doubtful.get(one).stream()
                            .collect(
                                    Collectors.partitioningBy(
                                            member -> lookups.containsKey(member.trace())));
            boolean isUnknown =
                    isChecked.get(true).isEmpty()
                            && !isChecked.get(false).stream()
                                    .map(StratumMember::trace)
                                    .allMatch(found::containsKey);
            if (isUnknown) {
                population.lacksLookups();
            }
            boolean areAsTheyLook =
                    isChecked.get(true).isEmpty()
                            ? isUnknown || doubtful.get(one).size() == one.members().size()
                            : isChecked.get(true).stream()
                                    .anyMatch(member -> isDoubtful(one, member));
            completed.add(
                    areAsTheyLook
                            ? one
                            : one.where(Predicate.not(Set.copyOf(isChecked.get(false))::contains)));
        }
        return completed;
    }

    /** No lookup finds the spans of a recent trace that have not arrived. */
    private boolean isDoubtful(Sample.Drawn stratum, StratumMember member) {
        TraceMatch trace = found.get(member.trace());
        if (trace == null) {
            // The query may match a part that has no copy, as when the error arrived late.
            return !population.isCounted()
                    && stratum.stratum().kind() == Stratum.Kind.ERROR
                    && member.lot() > uniformShare
                    && (stratum.tally().count() <= SMALL_STRATUM
                            || CensusTaker.lacksParent(stratum.stratum()));
        }
        if (fragments.isRecent(trace)) {
            return false;
        }
        TraceDetails details = trace.details();
        return switch (stratum.stratum().kind()) {
            case TRACE, REQUEST, ENTRY, INNER -> false;
            case DOUBTFUL ->
                    details.request().getBackground() || !details.request().getName().isEmpty();
            case ORPHAN -> details.request().getIncomplete();
            case ERROR ->
                    details.request().getIncomplete()
                            || details.errors().stream().anyMatch(TraceCause::getLacksCallee);
            case UNANSWERED -> request.isUnanswered().test(trace, member);
        };
    }
}
