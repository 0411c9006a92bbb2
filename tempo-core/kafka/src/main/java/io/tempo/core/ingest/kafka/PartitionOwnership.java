package io.tempo.core.ingest.kafka;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;

/**
 * Which live-stores have which partitions of the span log, as far as is known.
 *
 * @param owners for each partition, in order of zone and instance; empty while nothing is known
 */
public record PartitionOwnership(List<List<LiveStoreMember>> owners) {

    /** Nothing is known, not even how many partitions there are. */
    public static final PartitionOwnership UNKNOWN = new PartitionOwnership(List.of());

    public PartitionOwnership {
        owners = owners.stream().map(List::copyOf).toList();
    }

    /** How many partitions the span log has; empty while that is not known. */
    public OptionalInt partitions() {
        return owners.isEmpty() ? OptionalInt.empty() : OptionalInt.of(owners.size());
    }

    /** The live-stores that have a partition; none for one that is not known. */
    public List<LiveStoreMember> of(int partition) {
        return partition < owners.size() ? owners.get(partition) : List.of();
    }

    /**
     * All partitions, in groups of those that have the same live-stores. One that has none is
     * alone.
     *
     * @param most partitions of a group, at least 1
     */
    public List<List<Integer>> groups(int most) {
        List<List<Integer>> groups = new ArrayList<>();
        Map<List<LiveStoreMember>, List<Integer>> latest = new HashMap<>();
        for (int partition = 0; partition < owners.size(); partition++) {
            List<LiveStoreMember> members = owners.get(partition);
            List<Integer> group = latest.get(members);
            if (group == null || group.size() == most || members.isEmpty()) {
                group = new ArrayList<>();
                groups.add(group);
                latest.put(members, group);
            }
            group.add(partition);
        }
        return groups;
    }
}
