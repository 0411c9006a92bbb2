package io.tempo.core.ingest.kafka;

import io.tempo.core.config.IngestConfig;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListGroupsOptions;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeoutException;

/**
 * The live-stores' consumer groups as Kafka described them.
 *
 * @param members of each group, with their partitions of the span log
 * @param hidden groups that exist and may not be described
 */
record LiveStoreGroups(
        Map<String, Map<LiveStoreMember, Set<Integer>>> members, Set<String> hidden) {

    private static final Logger log = LoggerFactory.getLogger(LiveStoreGroups.class);

    /** Nothing has been described yet. */
    static final LiveStoreGroups NONE = new LiveStoreGroups(Map.of(), Set.of());

    /** The order in which live-stores are named. */
    static final Comparator<LiveStoreMember> ORDER =
            Comparator.comparing(LiveStoreMember::zone)
                    .thenComparing(LiveStoreMember::instance)
                    .thenComparing(LiveStoreMember::address);

    /** Waits for an answer of Kafka's. */
    interface Answers {
        <T> T get(KafkaFuture<T> answer)
                throws ExecutionException, TimeoutException, InterruptedException;
    }

    /**
     * Asks for all groups. Those that may not be described are left out.
     *
     * @param before what was described before; see {@link #members(ConsumerGroupDescription, Map,
     *     String)}
     */
    static LiveStoreGroups describe(
            Admin admin, IngestConfig.Kafka kafka, LiveStoreGroups before, Answers answers)
            throws ExecutionException, TimeoutException, InterruptedException {
        // A broker that is stopping lists no groups, and says nothing of that.
        Set<String> names = new HashSet<>(before.members.keySet());
        for (GroupListing group :
                answers.get(admin.listGroups(ListGroupsOptions.forConsumerGroups()).all())) {
            String name = group.groupId();
            if (ConsumerGroups.isLiveStores(kafka, name)) {
                names.add(name);
            }
        }
        Map<String, Map<LiveStoreMember, Set<Integer>>> found = new HashMap<>();
        Set<String> hidden = new HashSet<>();
        for (var described : admin.describeConsumerGroups(names).describedGroups().entrySet()) {
            String group = described.getKey();
            try {
                found.put(
                        group,
                        members(
                                answers.get(described.getValue()),
                                before.members.getOrDefault(group, Map.of()),
                                kafka.topic()));
            } catch (ExecutionException e) {
                if (e.getCause() instanceof GroupAuthorizationException) {
                    hidden.add(group);
                } else if (!(e.getCause() instanceof GroupIdNotFoundException)) {
                    throw e;
                }
            }
        }
        if (!before.hidden.containsAll(hidden)) {
            log.warn(
                    "cannot list the live-stores of {}: the DESCRIBE permission is "
                            + "missing on these groups", hidden);
        }
        return new LiveStoreGroups(found, hidden);
    }

    /**
     * The live-stores of a group, and their partitions. While members of a group come or go, Kafka
     * says who is in it but not which partitions they have: those that stay keep theirs for that
     * long, as the assignment is sticky and cooperative.
     */
    private static Map<LiveStoreMember, Set<Integer>> members(
            ConsumerGroupDescription group,
            Map<LiveStoreMember, Set<Integer>> before,
            String topic) {
        boolean changing =
                switch (group.groupState()) {
                    case PREPARING_REBALANCE, COMPLETING_REBALANCE, ASSIGNING, RECONCILING -> true;
                    case STABLE, EMPTY, DEAD, NOT_READY, UNKNOWN -> false;
                };
        Map<LiveStoreMember, Set<Integer>> members = new HashMap<>();
        for (MemberDescription description : group.members()) {
            LiveStoreMember member = LiveStoreMember.parse(description.clientId()).orElse(null);
            if (member == null) {
                continue;
            }
            Set<Integer> partitions = members.computeIfAbsent(member, m -> new HashSet<>());
            for (TopicPartition partition : description.assignment().topicPartitions()) {
                if (partition.topic().equals(topic)) {
                    partitions.add(partition.partition());
                }
            }
            if (changing && partitions.isEmpty()) {
                partitions.addAll(before.getOrDefault(member, Set.of()));
            }
        }
        return members;
    }

    /**
     * Who has which partition.
     *
     * @param partitions how many there are
     */
    PartitionOwnership ownership(int partitions) {
        List<Set<LiveStoreMember>> owners = new ArrayList<>();
        for (int p = 0; p < partitions; p++) {
            owners.add(new TreeSet<>(ORDER));
        }
        for (var group : members.values()) {
            group.forEach(
                    (member, had) ->
                            had.stream()
                                    .filter(p -> p < partitions)
                                    .forEach(p -> owners.get(p).add(member)));
        }
        return new PartitionOwnership(
                owners.stream().<List<LiveStoreMember>>map(List::copyOf).toList());
    }

    /** All live-stores, also those that have no partition. */
    List<LiveStoreMember> all() {
        return members.values().stream()
                .flatMap(group -> group.keySet().stream())
                .distinct()
                .sorted(ORDER)
                .toList();
    }
}
