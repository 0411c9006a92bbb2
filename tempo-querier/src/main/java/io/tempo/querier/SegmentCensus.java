package io.tempo.querier;

import com.google.common.collect.Sets;

import io.tempo.core.census.Census;
import io.tempo.core.census.CensusPlan;
import io.tempo.core.census.Stratum.Kind;
import io.tempo.core.recent.LivePart;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Set;

/**
 * The census of spans in memory, for all queries that see the same spans. Each kind is counted when
 * it is first asked for. Thread-safe.
 */
final class SegmentCensus {

    /** More than a block has, since these need no copies. */
    private static final int LEAST_MEMBERS = 30;

    private final List<Census> censuses = new ArrayList<>();
    private final Set<Kind> counted = EnumSet.noneOf(Kind.class);

    private SegmentCensus() {}

    /**
     * Censuses that together count each of some kinds once, and possibly others. They must not be
     * changed.
     */
    static List<Census> of(LivePart part, Set<Kind> kinds) {
        return part.derived(SegmentCensus.class, SegmentCensus::new).count(part, kinds);
    }

    private synchronized List<Census> count(LivePart part, Set<Kind> kinds) {
        Set<Kind> missing = Set.copyOf(Sets.difference(kinds, counted));
        if (!missing.isEmpty()) {
            Census census =
                    new Census(CensusPlan.ofPlace(missing, part.traceCount(), LEAST_MEMBERS));
            census.add(part.table());
            censuses.add(census);
            counted.addAll(missing);
        }
        return List.copyOf(censuses);
    }
}
