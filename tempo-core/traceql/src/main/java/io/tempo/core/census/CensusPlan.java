package io.tempo.core.census;

import com.google.common.collect.Maps;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/**
 * What a census counts, and how many members it keeps.
 *
 * @param startSecond the first that counts, in unix time
 * @param endSecond the last that counts. It belongs to the last step, even if it would begin one
 * @param members for each kind that is counted, the members to keep of each of its strata. Requests
 *     are counted together with doubtful tops, and orphans with unanswered calls
 * @param leastShare members whose {@link StratumMember#lot} is below this are kept beyond that
 *     number
 */
public record CensusPlan(
        long startSecond,
        long endSecond,
        long stepSeconds,
        Map<Stratum.Kind, Integer> members,
        double leastShare) {

    /** The last second that a census can have. */
    static final long MAX_SECOND = (1L << CensusCells.STEP_BITS) - 1;

    public CensusPlan {
        members = Maps.immutableEnumMap(members);
        if (startSecond < 0
                || endSecond < startSecond
                || endSecond > MAX_SECOND
                || stepSeconds < 1) {
            throw new IllegalArgumentException(
                    "expected a time range and a step, got %d to %d by %d"
                            .formatted(startSecond, endSecond, stepSeconds));
        }
    }

    /** Each second of all times. */
    public static CensusPlan ofAllTimes(Map<Stratum.Kind, Integer> members, double leastShare) {
        return new CensusPlan(0, MAX_SECOND, 1, members, leastShare);
    }

    /**
     * The census that a block or a segment keeps for all queries. Its sample grows with the root of
     * its traces: a query needs no more of a long range.
     *
     * @param leastMembers of each stratum, however few the traces are
     */
    public static CensusPlan ofPlace(Set<Stratum.Kind> kinds, long traces, int leastMembers) {
        double root = Math.sqrt((double) Math.max(1, traces));
        return ofAllTimes(
                Maps.toMap(
                        kinds,
                        kind ->
                                switch (kind) {
                                    case REQUEST, INNER -> 0;
                                    case TRACE -> leastMembers;
                                    case ERROR -> Math.max(4 * leastMembers, (int) root / 8);
                                    case DOUBTFUL, ENTRY, ORPHAN, UNANSWERED ->
                                            Math.max(leastMembers, (int) root / 64);
                                }),
                2 / root);
    }

    public long steps() {
        return Math.max(1, Math.ceilDiv(endSecond - startSecond, stepSeconds));
    }

    public boolean counts(Stratum.Kind kind) {
        return members.containsKey(kind);
    }

    public boolean covers(long second) {
        return second >= startSecond && second <= endSecond;
    }

    /** The step of a second; the first or last one if it is outside of the range. */
    public long stepOf(long second) {
        long offset = Math.clamp(second - startSecond, 0, Math.max(0, endSecond - startSecond - 1));
        // A stored census asks this for each span, and a division takes longer than the count.
        return stepSeconds == 1 ? offset : offset / stepSeconds;
    }

    int membersOf(Stratum.Kind kind) {
        return kind == Stratum.Kind.REQUEST || kind == Stratum.Kind.INNER
                ? 0
                : members.getOrDefault(kind, 0);
    }

    /** The members that halving leaves each stratum. */
    static int leastMembersOf(Stratum.Kind kind) {
        return kind == Stratum.Kind.ERROR ? 1 : 0;
    }

    /** With half the members of one kind. */
    CensusPlan halved(Stratum.Kind kind) {
        Map<Stratum.Kind, Integer> fewer = new HashMap<>(members);
        fewer.computeIfPresent(
                kind, (_, count) -> Math.max(count / 2, Math.min(count, leastMembersOf(kind))));
        return new CensusPlan(
                startSecond,
                endSecond,
                stepSeconds,
                fewer,
                kind == Stratum.Kind.TRACE ? leastShare / 2 : leastShare);
    }
}
