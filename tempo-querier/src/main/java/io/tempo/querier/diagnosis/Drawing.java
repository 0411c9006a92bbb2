package io.tempo.querier.diagnosis;

import com.google.common.collect.Maps;
import com.google.common.collect.Sets;

import io.tempo.core.cause.Outcome;
import io.tempo.core.cause.TraceDetails;
import io.tempo.core.census.Census;
import io.tempo.core.census.CensusTaker;
import io.tempo.core.census.Stratum;
import io.tempo.core.census.StratumMember;
import io.tempo.core.census.Tally;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.AnswerTooLargeException;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.tempopb.TraceCause;
import io.tempo.querier.job.TraceSubset.Copies;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;

/**
 * Draws one {@link Sample}. Members are joined from the copies in the samples of blocks, which have
 * all parts of the traces with the lowest lots. Of a rare stratum they may lack some, so a few of
 * its members that look incomplete are also looked up in the blocks.
 */
final class Drawing {

    /** Of all strata together, beside the uniform sample; more if the least of each need that. */
    static final int MAX_MEMBERS = 2400;

    /** The major errors get at least their shares of so many, by their counts. */
    private static final int MEMBERS_BY_COUNT = 1000;

    static final int MAX_LOOKUPS = 100;
    private static final int LOOKUPS_PER_STRATUM = 2;

    /** All members of a stratum with no more are looked up. */
    private static final int SMALL_STRATUM = 10;

    private static final int LEAST_MEMBERS = 50;

    /**
     * Strata without members may have this share of the traces, and leave the weights as they are.
     */
    private static final double MAX_MISSING = 0.05;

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
                        patchy(sizes),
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
            Population population, ToIntFunction<Stratum> sizes, int shrink)
            throws InterruptedException {
        List<Sample.Drawn> chosen = new ArrayList<>();
        List<Sample.Drawn> wanted = new ArrayList<>();
        for (Stratum stratum : population.census().tallies().keySet()) {
            int size = Math.ceilDiv(sizes.applyAsInt(stratum), shrink);
            Tally tally = population.census().tallies().get(stratum);
            List<StratumMember> members = size == 0 ? List.of() : tally.members();
            boolean isUniform = stratum.equals(Stratum.TRACES);
            if (isUniform) {
                // A small block copies a larger share, but then without the parts in large ones.
                double share = population.uniformShare();
                size = (int) members.stream().takeWhile(m -> m.lot() <= share).limit(size).count();
            }
            if (size > 0 && !members.isEmpty()) {
                var all = new Sample.Drawn(stratum, tally, members, 1, population.weight(stratum));
                (isUniform ? chosen : wanted).add(all.first(size));
            }
        }
        wanted.sort(Comparator.comparingInt(one -> one.members().size()));
        int left = MAX_MEMBERS / shrink;
        double errors = (double) population.census().count(Stratum.Kind.ERROR);
        for (int i = 0; i < wanted.size(); i++) {
            int least = 1;
            if (population.allocation().isMajor(wanted.get(i).stratum())) {
                int share =
                        (int) (MEMBERS_BY_COUNT * (double) wanted.get(i).tally().count() / errors);
                least = Math.ceilDiv(Math.max(RankScore.MIN_EVENTS, share), shrink);
            }
            chosen.add(wanted.get(i).first(Math.max(least, left / (wanted.size() - i))));
            left -= chosen.getLast().members().size();
        }
        return chosen;
    }

    /**
     * A stratum has no member in the time range if its blocks had no room, or if the range is a
     * small part of them.
     */
    private Set<Stratum.Kind> patchy(ToIntFunction<Stratum> sizes) {
        Census census = population.census();
        Set<Stratum.Kind> patchy = EnumSet.noneOf(Stratum.Kind.class);
        for (Stratum.Kind kind : List.of(Stratum.Kind.ERROR, Stratum.Kind.ENTRY)) {
            double all = 0;
            double missing = 0;
            for (Tally one :
                    Maps.filterKeys(census.of(kind), stratum -> sizes.applyAsInt(stratum) > 0)
                            .values()) {
                all += (double) one.count();
                missing +=
                        one.members().stream()
                                        .map(StratumMember::second)
                                        .anyMatch(census.plan()::covers)
                                ? 0
                                : (double) one.count();
            }
            // A trace has many entries.
            if (missing > MAX_MISSING * Math.min((double) census.traces().count(), all)) {
                patchy.add(kind);
            }
        }
        return patchy;
    }

    private void search(List<StratumMember> members, Copies copies) throws InterruptedException {
        if (members.isEmpty()) {
            return;
        }
        LongSummaryStatistics seconds =
                members.stream().mapToLong(StratumMember::second).summaryStatistics();
        long start = Math.min(population.selection().startSeconds(), seconds.getMin());
        long end = Math.max(population.selection().endSeconds(), seconds.getMax());
        Selection traces = request.traces().during(start, end).byLot(request.details());
        List<TraceMatch> matches =
                population.source().search(traces, request.spans(), members, copies);
        members.forEach(member -> found.remove(member.trace()));
        matches.forEach(trace -> found.put(trace.traceId(), trace));
    }

    /**
     * Looks up some members. If a stratum's prove to have more parts, its unchecked ones are left
     * out.
     */
    private List<Sample.Drawn> completed(List<Sample.Drawn> strata) throws InterruptedException {
        IdentityHashMap<Sample.Drawn, List<StratumMember>> doubtful = new IdentityHashMap<>();
        for (Sample.Drawn one : strata) {
            doubtful.put(one, one.members().stream().filter(m -> isDoubtful(one, m)).toList());
        }
        Map<TraceId, StratumMember> lookups = new LinkedHashMap<>();
        List<Sample.Drawn> errorsFirst = new ArrayList<>(strata);
        errorsFirst.sort(Comparator.comparing(one -> one.stratum().outcome() == Outcome.NO_ERRORS));
        for (int turn = 0; turn < SMALL_STRATUM; turn++) {
            for (Sample.Drawn one : errorsFirst) {
                List<StratumMember> some = doubtful.get(one);
                int wanted =
                        one.tally().count() <= SMALL_STRATUM ? SMALL_STRATUM : LOOKUPS_PER_STRATUM;
                if (turn < Math.min(wanted, some.size()) && lookups.size() < MAX_LOOKUPS) {
                    lookups.put(some.get(turn).trace(), some.get(turn));
                }
            }
        }
        search(List.copyOf(lookups.values()), Copies.FIRST);
        return strata.stream()
                .map(one -> checked(one, doubtful.get(one), lookups.keySet()))
                .toList();
    }

    private Sample.Drawn checked(
            Sample.Drawn one, List<StratumMember> doubtful, Set<TraceId> lookups) {
        List<StratumMember> checked =
                doubtful.stream().filter(member -> lookups.contains(member.trace())).toList();
        if (checked.isEmpty() && !doubtful.stream().allMatch(m -> found.containsKey(m.trace()))) {
            population.lacksLookups();
            return one;
        }
        boolean areAsTheyLook =
                checked.isEmpty()
                        ? one.members().stream()
                                .filter(m -> found.containsKey(m.trace()))
                                .allMatch(doubtful::contains)
                        : checked.stream().anyMatch(member -> isDoubtful(one, member));
        Set<StratumMember> unchecked = Sets.difference(Set.copyOf(doubtful), Set.copyOf(checked));
        return areAsTheyLook ? one : one.where(Predicate.not(unchecked::contains));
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
