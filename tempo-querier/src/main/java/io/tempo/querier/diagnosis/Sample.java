package io.tempo.querier.diagnosis;

import io.tempo.core.cause.DetailsHint;
import io.tempo.core.census.CensusPlan;
import io.tempo.core.census.Stratum;
import io.tempo.core.census.StratumMember;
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
 * @param patchy the kinds of which many strata have no member in the time range
 */
public record Sample(
        List<Drawn> strata,
        Map<TraceId, TraceMatch> found,
        Set<Stratum.Kind> patchy,
        CensusPlan plan,
        Instant now) {

    private static final double LEAST_EXPECTED = 2;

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
            BiPredicate<TraceMatch, StratumMember> isUnanswered) {

        /** A search that looks for no answers to calls. */
        public Request(Selection traces, Optional<DetailsHint> details, int spans) {
            this(traces, details, spans, (_, _) -> false);
        }

        static Request of(Selection traces, DetailsHint details) {
            return new Request(traces, Optional.of(details), 1);
        }
    }

    /** The members of a stratum that were drawn; at least one. Immutable. */
    public static final class Drawn {
        private final Stratum stratum;
        private final Tally tally;
        private final List<StratumMember> members;

        /** No member with a higher lot was drawn. */
        private final double limit;

        /** Members that were certain to be drawn stand only for themselves, if there are others. */
        private final boolean hasOthers;

        /** As {@link Population#weight}. */
        private final double factor;

        private final double scale;
        private final boolean isComplete;

        Drawn(
                Stratum stratum,
                Tally tally,
                List<StratumMember> members,
                double limit,
                double factor) {
            this.factor = factor;
            this.stratum = stratum;
            this.tally = tally;
            this.members = members;
            this.limit = limit;
            hasOthers = members.stream().anyMatch(member -> chance(member) < 1);
            double left = (double) tally.count();
            double estimate = 0;
            for (StratumMember member : members) {
                left -= isCertain(member) ? member.units() : 0;
                estimate += isCertain(member) ? 0 : member.units() / chance(member);
            }
            scale = left / estimate;
            isComplete = members.stream().mapToLong(StratumMember::units).sum() >= tally.count();
        }

        public Stratum stratum() {
            return stratum;
        }

        public Tally tally() {
            return tally;
        }

        public List<StratumMember> members() {
            return members;
        }

        private double chance(StratumMember member) {
            return Math.min(limit, member.limit());
        }

        private boolean isCertain(StratumMember member) {
            return hasOthers && chance(member) == 1;
        }

        /** How much of the count each unit of a member stands for. Together they have all of it. */
        public double weight(StratumMember member) {
            return factor * (isCertain(member) || isComplete ? 1 : scale / chance(member));
        }

        /** Whether the members are all that were counted. */
        public boolean isComplete() {
            return isComplete && factor == 1;
        }

        Drawn first(int count) {
            return count >= members.size()
                    ? this
                    : new Drawn(
                            stratum,
                            tally,
                            members.subList(0, count),
                            members.get(count).lot(),
                            factor);
        }

        Drawn where(Predicate<StratumMember> wanted) {
            return new Drawn(
                    stratum, tally, members.stream().filter(wanted).toList(), limit, factor);
        }
    }

    /** The members that were found; without those whose spans may still arrive, unless all may. */
    public Drawn settled(Drawn stratum) {
        Fragments fragments = new Fragments(now);
        Drawn all = stratum.where(member -> found.containsKey(member.trace()));
        Drawn settled = all.where(member -> !fragments.isRecent(found.get(member.trace())));
        return settled.members.isEmpty() ? all : settled;
    }

    /**
     * Whether some traces were drawn by luck, since their count lets one expect fewer than two.
     * They then keep their weights, which makes up for similar traces that were not drawn.
     *
     * @param correction their count, divided by the sum of their weights
     */
    static boolean isLucky(double correction, int traces) {
        return correction < 1 && correction * traces < LEAST_EXPECTED;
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
            for (StratumMember member : one.members) {
                if (plan.covers(member.second()) && found.containsKey(member.trace())) {
                    // A trace that was drawn by luck also stands for the strata that have none.
                    boolean isLucky =
                            patchy.contains(one.stratum.kind())
                                    && isLucky(one.scale, one.members.size());
                    double weight = isLucky ? one.factor / one.chance(member) : one.weight(member);
                    weights.merge(member.trace(), weight, Math::min);
                }
            }
        }
        return weights.keySet().stream()
                .sorted(Comparator.comparingDouble(TraceOrder::shareUpTo))
                .map(id -> WeightedTrace.of(found.get(id), weights.get(id)))
                .toList();
    }
}
