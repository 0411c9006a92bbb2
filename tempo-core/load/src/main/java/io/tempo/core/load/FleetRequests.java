package io.tempo.core.load;

import io.tempo.core.load.FleetSpans.Role;

import java.util.SplittableRandom;

/**
 * The {@link FleetSpans} as a numbered sequence, in which each pod exports its own spans. A trace
 * passes through eight pods, with three spans in each. A request has one pod's spans of 2 to 16
 * traces (a cohort). Children come first: the eight requests of a cohort are spread over 1,800,
 * which is ten seconds at 5,000 spans a second.
 */
final class FleetRequests extends RequestWriter {

    private static final int HOPS = 8;
    private static final int COHORTS_BETWEEN_HOPS = 32;
    private static final long HOP_NANOS = 1_400 * MILLISECOND;
    private static final int MAX_TRACES = 16;

    private final FleetSpans fleet = new FleetSpans(new SplittableRandom(0));

    FleetRequests(long seed) {
        super(seed);
    }

    /**
     * Returns a request's position in its call chain: 0 for the pod that is called last, {@code
     * HOPS - 1} for the root.
     */
    private static int hop(long number) {
        return (int) (number % HOPS);
    }

    private static long cohort(long number) {
        return number / HOPS - (long) hop(number) * COHORTS_BETWEEN_HOPS;
    }

    @Override
    byte[] resource(long number) {
        int pod = Math.floorMod(hash(number, -4), FleetSpans.PODS);
        fleet.reseed(hash(pod, -5));
        return fleet.resource(pod);
    }

    @Override
    void writeSpans(long number, long nowNanos) {
        int hop = hop(number);
        long cohort = cohort(number);
        int traces = 2 + Math.floorMod(hash(cohort, -6), MAX_TRACES - 1);
        long server = hop * 3L + 1;
        long caller = hop == HOPS - 1 ? 0 : server + 4;
        for (int t = 0; t < traces; t++) {
            long trace = cohort * MAX_TRACES + t;
            // All pods must agree on what the spans of a trace share.
            fleet.reseed(hash(trace, -7));
            fleet.beginTrace();
            fleet.reseed(hash(trace, -8 - hop));
            long end = nowNanos - below(50) * MILLISECOND;
            long duration = hop * HOP_NANOS + 20 * MILLISECOND + below(200_000_000);
            span(Role.QUERY, trace, server + 2, server, end - 9_000, below(9_000_000));
            span(Role.CALL, trace, server + 1, server, end - 5_000, duration - 10_000);
            span(Role.HANDLER, trace, server, caller, end, duration);
        }
    }

    private void span(Role role, long trace, long id, long parent, long end, long duration) {
        long parentId = parent == 0 ? 0 : hash(trace, parent);
        fleet.write(addSpan(), role, hash(trace, id), parentId, end - duration, end);
    }
}
