package io.tempo.core.testing.kafka;

import com.google.common.collect.Maps;

import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.GroupSubscription;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.FencedInstanceIdException;
import org.apache.kafka.common.errors.IllegalGenerationException;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.apache.kafka.common.protocol.Errors;

import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * The coordinator's state of a consumer group, in Kafka's classic protocol: all members rejoin
 * whenever one joins or leaves, and one of them assigns the partitions.
 */
final class ConsumerGroup {

    private static final int MAX_METADATA_LENGTH = 4_096;

    private final Cluster cluster;
    private final Map<String, GroupMember> members = new LinkedHashMap<>();
    private final Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();

    /** When they were committed. */
    private final Map<TopicPartition, Long> commitMillis = new HashMap<>();

    private GroupState state = GroupState.EMPTY;
    private int generation;
    private String leader;
    private String protocol = "";
    private int joins;

    /**
     * A member's join request.
     *
     * @param instance null if it is no static member
     * @param rebalanceMillis how long the others may take to join as well
     * @param assignors that it supports, the preferred one first
     * @param subscriptions for each of them, by name
     */
    record Join(
            String instance,
            String clientId,
            long sessionMillis,
            long rebalanceMillis,
            List<ConsumerPartitionAssignor> assignors,
            Map<String, Subscription> subscriptions) {}

    /**
     * The join response, once all members have joined.
     *
     * @param leads whether this member has assigned the partitions
     */
    record Joined(int generation, String protocol, Assignment assignment, boolean leads) {}

    ConsumerGroup(Cluster cluster) {
        this.cluster = cluster;
    }

    GroupState state() {
        return state;
    }

    /** The name of the assignor; "" during a rebalance. */
    String protocol() {
        return state == GroupState.STABLE ? protocol : "";
    }

    Collection<GroupMember> members() {
        return members.values();
    }

    // ---- joining ----

    /**
     * A member joins, or joins again.
     *
     * @param memberId "" if it is new
     * @return its id
     * @throws FencedInstanceIdException if another has joined by its name
     * @throws UnknownMemberIdException if it is not a member any more
     */
    String join(String memberId, Join join) {
        GroupMember member;
        if (memberId.isEmpty()) {
            GroupMember former = ofInstance(join.instance());
            member = new GroupMember("%s-%04d".formatted(join.clientId(), ++joins), join, former);
            if (former != null) {
                members.remove(former.id());
                leader = former.id().equals(leader) ? member.id() : leader;
            }
            members.put(member.id(), member);
            if (former != null && state == GroupState.STABLE) {
                return member.id(); // it keeps its assignment
            }
        } else {
            member = member(memberId, join.instance());
            member.joins(join);
        }
        member.waits(true);
        prepare();
        return member.id();
    }

    private GroupMember ofInstance(String instance) {
        return members.values().stream()
                .filter(m -> instance != null && m.instance().filter(instance::equals).isPresent())
                .findFirst()
                .orElse(null);
    }

    /** A member by its id, which must be that of its instance, if it has one. */
    private GroupMember member(String memberId, String instance) {
        GroupMember now = ofInstance(instance);
        if (now != null && !now.id().equals(memberId)) {
            throw Errors.FENCED_INSTANCE_ID.exception();
        }
        GroupMember member = members.get(memberId);
        if (member == null) {
            throw Errors.UNKNOWN_MEMBER_ID.exception();
        }
        return member;
    }

    /** All have to join again. */
    private void prepare() {
        if (state != GroupState.PREPARING_REBALANCE) {
            state = GroupState.PREPARING_REBALANCE;
            int since = generation;
            long most =
                    members.values().stream()
                            .mapToLong(m -> m.join().rebalanceMillis())
                            .max()
                            .orElse(0);
            cluster.time.schedule(most, () -> endWait(since));
        }
        completeIf(members.values().stream().allMatch(GroupMember::isWaiting));
        cluster.time.changed();
    }

    /** Goes on without those that have not joined; static members stay until their session ends. */
    private void endWait(int since) {
        if (state == GroupState.PREPARING_REBALANCE && generation == since) {
            members.values().removeIf(m -> !m.isWaiting() && m.instance().isEmpty());
            completeIf(members.values().stream().anyMatch(GroupMember::isWaiting));
            cluster.time.changed();
        }
    }

    private void completeIf(boolean joined) {
        if (members.isEmpty()) {
            state = GroupState.EMPTY;
            generation++;
            return;
        }
        if (!joined) {
            return;
        }
        generation++;
        state = GroupState.STABLE;
        if (!members.containsKey(leader) || !members.get(leader).isWaiting()) {
            leader =
                    members.values().stream()
                            .filter(GroupMember::isWaiting)
                            .findFirst()
                            .orElseThrow()
                            .id();
        }
        ConsumerPartitionAssignor assignor =
                members.get(leader).join().assignors().stream()
                        .filter(a -> members.values().stream().allMatch(m -> m.has(a.name())))
                        .findFirst()
                        .orElseThrow(Errors.INCONSISTENT_GROUP_PROTOCOL::exception);
        protocol = assignor.name();
        Map<String, Subscription> subscriptions = new HashMap<>();
        members.values().forEach(m -> subscriptions.put(m.id(), m.subscription(protocol)));
        Map<String, Assignment> assigned =
                assignor.assign(cluster.metadata(), new GroupSubscription(subscriptions))
                        .groupAssignment();
        members.values().forEach(m -> m.assign(assigned.get(m.id())));
    }

    /**
     * A member's assignment; null while others have to join.
     *
     * @throws ApiException as {@link #join}
     */
    Joined joined(String memberId, String instance) {
        GroupMember member = member(memberId, instance);
        return member.isWaiting()
                ? null
                : new Joined(generation, protocol, member.assignment(), memberId.equals(leader));
    }

    /**
     * Handles a heartbeat.
     *
     * @throws FencedInstanceIdException if another has joined by its name
     * @throws UnknownMemberIdException if it is not a member any more
     * @throws IllegalGenerationException if the others have gone on without it
     * @throws RebalanceInProgressException if it has to join again
     */
    void heartbeat(String memberId, String instance, int of) {
        member(memberId, instance);
        if (of != generation) {
            throw Errors.ILLEGAL_GENERATION.exception();
        }
        if (state == GroupState.PREPARING_REBALANCE) {
            throw Errors.REBALANCE_IN_PROGRESS.exception();
        }
    }

    // ---- leaving ----

    /** A member leaves. */
    void leave(String memberId) {
        if (members.remove(memberId) != null) {
            prepare();
        }
    }

    /** Removes a static member; gives whether there was one. */
    boolean remove(String instance) {
        GroupMember member = ofInstance(instance);
        if (member != null) {
            leave(member.id());
        }
        return member != null;
    }

    /** A member sends no more heartbeats: it is removed when its session has ended. */
    void silent(String memberId) {
        GroupMember member = members.get(memberId);
        if (member != null) {
            int silence = member.fallsSilent();
            cluster.time.schedule(
                    member.join().sessionMillis(),
                    () -> {
                        if (cluster.isUp() && member.isSilent(silence)) {
                            leave(memberId);
                        }
                    });
        }
    }

    /** The coordinator has restarted, and gives every member a new session. */
    void restarted() {
        members.values().stream()
                .filter(GroupMember::isSilent)
                .map(GroupMember::id)
                .toList()
                .forEach(this::silent);
    }

    // ---- offsets ----

    /** The committed offsets that have not expired. */
    Map<TopicPartition, OffsetAndMetadata> offsets() {
        long oldest = cluster.time.millis() - cluster.offsetRetentionMillis();
        offsets.keySet().removeIf(partition -> commitMillis.get(partition) < oldest);
        return offsets;
    }

    /**
     * A member commits.
     *
     * @throws ApiException as {@link #heartbeat}, but a member may still commit while all join
     */
    void commit(
            String memberId,
            String instance,
            int of,
            Map<TopicPartition, OffsetAndMetadata> committed) {
        member(memberId, instance);
        if (of != generation) {
            throw Errors.ILLEGAL_GENERATION.exception();
        }
        store(committed);
    }

    /**
     * A commit by a client that is not a member.
     *
     * @throws UnknownMemberIdException if there are members
     */
    void commit(Map<TopicPartition, OffsetAndMetadata> committed) {
        if (!members.isEmpty()) {
            throw Errors.UNKNOWN_MEMBER_ID.exception();
        }
        store(committed);
    }

    private void store(Map<TopicPartition, OffsetAndMetadata> committed) {
        committed.forEach((partition, offset) -> {
            cluster.topic(partition.topic());
            if (offset.metadata().length() > MAX_METADATA_LENGTH) {
                throw Errors.OFFSET_METADATA_TOO_LARGE.exception();
            }
        });
        offsets.putAll(committed);
        committed.keySet().forEach(p -> commitMillis.put(p, cluster.time.millis()));
        cluster.time.changed();
    }

    /** Loses the later commits of a topic. */
    void restore(String topic, Map<TopicPartition, OffsetAndMetadata> earlier) {
        forget(topic);
        store(Maps.filterKeys(earlier, partition -> partition.topic().equals(topic)));
    }

    /** Removes the offsets of a deleted topic. */
    void forget(String topic) {
        offsets.keySet().removeIf(partition -> partition.topic().equals(topic));
    }
}
