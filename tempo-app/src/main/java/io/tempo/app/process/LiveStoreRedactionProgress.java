package io.tempo.app.process;

import io.tempo.backend.redaction.RecentSpans.Holder;
import io.tempo.core.ingest.kafka.LiveStoreMember;
import io.tempo.core.ingest.kafka.SpanLogStatus;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * Finds out from the live-stores' Kafka commits which of them still hold the spans of a redaction.
 * It remembers these live-stores, because a partition's next owner overwrites the report of a
 * paused one. Not thread-safe.
 */
final class LiveStoreRedactionProgress {

    private final UnaryOperator<String> groupOf;

    /** The live-stores that have not confirmed, with their consumer groups. */
    private final Map<String, String> awaited = new TreeMap<>();

    /**
     * Creates a tracker that knows no live-store yet.
     *
     * @param groupOf gives the consumer group of a live-store's id
     */
    LiveStoreRedactionProgress(UnaryOperator<String> groupOf) {
        this.groupOf = groupOf;
    }

    /**
     * The live-stores that may still have spans.
     *
     * @param ends for each partition, the offset before which spans must be deleted
     */
    List<Holder> holders(SpanLogStatus status, Map<Integer, Long> ends) {
        Map<String, String> holding = new HashMap<>();
        Set<String> answered = new HashSet<>();
        for (SpanLogStatus.Partition partition : status.partitions()) {
            long end = ends.getOrDefault(partition.id(), 0L);
            for (SpanLogStatus.Progress group : partition.groups()) {
                answered.add(group.group());
                group.held()
                        .filter(held -> held.offset() < end)
                        // Ignore the reports in a renamed consumer group, since they are no longer
                        // updated.
                        .filter(held -> groupOf.apply(held.instance()).equals(group.group()))
                        .ifPresent(held -> holding.put(held.instance(), group.group()));
            }
        }
        Set<String> running =
                status.liveStores().stream()
                        .map(LiveStoreMember::instance)
                        .collect(Collectors.toSet());
        // A member deletes its copies of a partition as soon as it loses it.
        awaited.entrySet()
                .removeIf(
                        one -> running.contains(one.getKey()) && answered.contains(one.getValue()));
        awaited.putAll(holding);
        return awaited.keySet().stream()
                .map(name -> new Holder(name, running.contains(name)))
                .toList();
    }
}
