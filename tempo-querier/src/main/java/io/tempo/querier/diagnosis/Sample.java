package io.tempo.querier.diagnosis;

import io.tempo.core.cause.DetailsHint;
import io.tempo.core.census.CensusPlan;
import io.tempo.core.census.Member;
import io.tempo.core.census.Stratum;
import io.tempo.core.census.Tally;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.search.TraceOrder;

import java.time.Instant;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Predicate;

/**
 * Some members of each stratum, and what a search has found of them.
 *
 * @param found the members that match the search
 */
public record Sample(
        List<Drawn> strata, Map<TraceId, TraceMatch> found, CensusPlan plan, Instant now) {

    /**
     * The search for a sample.
     *
     * @param traces without hints
     * @param spans the most spans of each span set; 0 for all
     * @param isUnanswered whether the call of a member has no answer in a trace that was found
     */
    public record Request(
            Selection traces,
            Optional<DetailsHint> details,
            int spans,
            BiPredicate<TraceMatch, Member> isUnanswered) {

        Request(Selection traces, Optional<DetailsHint> details, int spans) {
            this(traces, details, spans, (_, _) -> false);
        }

        static Request of(Selection traces, DetailsHint details) {
            return new Request(traces, Optional.of(details), 1);
        }
    }

    /** The members of a stratum that were drawn; at least one. */
    public record Drawn(Stratum stratum, Tally tally, List<Member> members) {

        /** How much of the count each unit of a member stands for; 1 if they are all there are. */
        public double weight() {
            return Math.max(
                    1, (double) tally.count() / members.stream().mapToLong(Member::units).sum());
        }

        public boolean isComplete() {
            return weight() == 1;
        }

        Drawn first(int count) {
            return new Drawn(stratum, tally, members.subList(0, Math.min(count, members.size())));
        }

        Drawn without(List<Member> some) {
            return new Drawn(
                    stratum,
                    tally,
                    members.stream().filter(Predicate.not(Set.copyOf(some)::contains)).toList());
        }
    }

    /** The members that were found; without those whose spans may still arrive, unless all may. */
    public List<Member> settled(Drawn stratum) {
        Fragments fragments = new Fragments(now);
        List<Member> all =
                stratum.members.stream()
                        .filter(member -> found.containsKey(member.trace()))
                        .toList();
        List<Member> settled =
                all.stream()
                        .filter(member -> !fragments.isRecent(found.get(member.trace())))
                        .toList();
        return settled.isEmpty() ? all : settled;
    }

    /** The drawn strata of a kind. */
    public List<Drawn> of(Stratum.Kind kind) {
        return strata.stream().filter(one -> one.stratum.kind() == kind).toList();
    }

    /**
     * The traces that were found, by ascending lot. A trace was drawn if any of its strata drew it,
     * and all draw by the same lot; so it has the weight of the stratum that is drawn most densely.
     */
    public List<WeightedTrace> traces() {
        Map<TraceId, Double> weights = new HashMap<>();
        for (Drawn one : strata) {
            double weight = one.weight();
            one.members.stream()
                    .filter(member -> plan.covers(member.second()))
                    .forEach(member -> weights.merge(member.trace(), weight, Math::min));
        }
        return weights.keySet().stream()
                .filter(found::containsKey)
                .sorted(Comparator.comparingDouble(TraceOrder::shareUpTo))
                .map(
                        id ->
                                new WeightedTrace(
                                        found.get(id),
                                        weights.get(id) * found.get(id).details().adjustedCount()))
                .toList();
    }
}
