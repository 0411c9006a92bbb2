package io.tempo.core.testing.kafka;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.testing.KafkaBroker;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.ConsumerGroupDescription;
import org.apache.kafka.clients.admin.GroupListing;
import org.apache.kafka.clients.admin.ListGroupsOptions;
import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.clients.admin.MemberToRemove;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.RemoveMembersFromConsumerGroupOptions;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.CloseOptions.GroupMembershipOperation;
import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.CooperativeStickyAssignor;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.RangeAssignor;
import org.apache.kafka.common.GroupState;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.FencedInstanceIdException;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.apache.kafka.common.errors.GroupIdNotFoundException;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.UnknownMemberIdException;
import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;

/** Members that join and leave consumer groups, and their commits. */
abstract class GroupContract extends KafkaContract {

    private static final Duration STEP = Duration.ofMillis(10);
    private static final int SHORT_SESSION = 1_000;

    /** The bootstrap address for clients that authenticate. */
    abstract String saslAddress();

    /** Settings of {@link KafkaBroker#SASL_USER}. */
    private Map<String, Object> login() {
        return settings(
                "bootstrap.servers",
                saslAddress(),
                "security.protocol",
                "SASL_PLAINTEXT",
                "sasl.mechanism",
                "PLAIN",
                "sasl.jaas.config",
                "org.apache.kafka.common.security.plain.PlainLoginModule required username=\"%s\" password=\"%s\";"
                        .formatted(
                                KafkaBroker.SASL_USER,
                                KafkaBroker.SASL_PASSWORD
                                        .replace("\\", "\\\\")
                                        .replace("\"", "\\\"")));
    }

    /** A consumer of the group that records its rebalance callbacks. */
    private final class Member implements ConsumerRebalanceListener {
        private final Consumer<byte[], byte[]> consumer;
        private final List<String> told = new ArrayList<>();
        private boolean commitsAtLast;
        private boolean crashesWhenRevoked;

        Member(Object... settings) {
            consumer = consumer(settings);
            consumer.subscribe(List.of(topic), this);
        }

        Member(Pattern topics, Object[] settings) {
            consumer = consumer(settings);
            consumer.subscribe(topics, this);
        }

        private void tell(String what, Collection<TopicPartition> partitions) {
            told.add(what + numbers(partitions));
            partitions.forEach(p -> consumer.seek(p, 0));
        }

        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
            tell("assigned", partitions);
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
            if (crashesWhenRevoked) {
                throw new IllegalStateException("crashed");
            }
            tell("revoked", partitions);
            if (commitsAtLast) {
                commit(7);
            }
        }

        @Override
        public void onPartitionsLost(Collection<TopicPartition> partitions) {
            tell("lost", partitions);
        }

        Set<Integer> partitions() {
            return numbers(consumer.assignment());
        }

        void commit(long offset) {
            consumer.commitSync(Map.of(partition(0), new OffsetAndMetadata(offset)));
        }

        /**
         * Whether it commits, and does not wait for other members. The client calls that a failed
         * commit where others joined before its own turn had ended, until it joins again.
         */
        boolean commits(long offset) {
            try {
                commit(offset);
                return true;
            } catch (RebalanceInProgressException | CommitFailedException e) {
                return false;
            }
        }
    }

    private static Set<Integer> numbers(Collection<TopicPartition> partitions) {
        Set<Integer> numbers = new TreeSet<>();
        partitions.forEach(p -> numbers.add(p.partition()));
        return numbers;
    }

    private Member cooperative(Object... more) {
        return member(CooperativeStickyAssignor.class, more);
    }

    private Member member(Class<?> assignor, Object... more) {
        return new Member(groupSettings(assignor, more));
    }

    private Object[] groupSettings(Class<?> assignor, Object... more) {
        List<Object> settings =
                new ArrayList<>(
                        List.of(
                                "group.id",
                                topic,
                                "partition.assignment.strategy",
                                assignor.getName(),
                                "heartbeat.interval.ms",
                                100,
                                "metadata.max.age.ms",
                                100));
        settings.addAll(List.of(more));
        return settings.toArray();
    }

    private static Object[] instance(String name) {
        return new Object[] {"group.instance.id", name, "client.id", "client of " + name};
    }

    /** All of them poll in turn, as they would in processes of their own. */
    private static void pollUntil(BooleanSupplier condition, Member... members) {
        await(() -> {
            for (Member member : members) {
                member.consumer.poll(STEP);
            }
            return condition.getAsBoolean();
        });
    }

    private static void pollUntilShared(int each, Member... members) {
        pollUntil(
                () -> List.of(members).stream().allMatch(m -> m.partitions().size() == each),
                members);
    }

    // ---- assignment ----

    @Test
    void cooperativeMembersKeepWhatStaysTheirs() throws Exception {
        create(4);
        Member first = cooperative();
        pollUntilShared(4, first);
        first.commitsAtLast = true;
        Member second = cooperative();
        pollUntilShared(2, first, second);
        assertThat(committed()).containsEntry(partition(0), new OffsetAndMetadata(7));
        assertThat(first.told)
                .containsSubsequence(
                        "assigned[0, 1, 2, 3]", "revoked" + second.partitions(), "assigned[]");
        assertThat(second.told).endsWith("assigned" + second.partitions());
        pollUntil(() -> first.commits(8), first, second);
        Set<Integer> its = first.partitions();
        first.consumer.close();
        assertThat(first.told).endsWith("revoked" + its);
        assertThat(committed()).containsEntry(partition(0), new OffsetAndMetadata(7));
        pollUntilShared(4, second);
        assertThat(second.told).endsWith("assigned" + its);
    }

    @Test
    void othersGiveAllAwayAndGetThemAnew() throws Exception {
        create(4);
        Member first = member(RangeAssignor.class);
        pollUntilShared(4, first);
        Member second = member(RangeAssignor.class);
        pollUntilShared(2, first, second);
        assertThat(first.told)
                .containsExactly(
                        "assigned[0, 1, 2, 3]",
                        "revoked[0, 1, 2, 3]",
                        "assigned" + first.partitions());
        assertThat(second.told).containsExactly("assigned" + second.partitions());
    }

    @Test
    void partitionsThatAreAddedAreSharedOut() throws Exception {
        Member member = cooperative("allow.auto.create.topics", false);
        pollUntil(() -> !member.told.isEmpty(), member);
        assertThat(member.told).containsExactly("assigned[]");
        create(1);
        pollUntilShared(1, member);
        admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(3))).all().get();
        pollUntilShared(3, member);
        admin.deleteTopics(List.of(topic)).all().get();
        pollUntilShared(0, member);
        assertThat(member.told)
                .containsSubsequence("assigned[0]", "assigned[1, 2]", "revoked[0, 1, 2]");
    }

    @Test
    void aPatternSubscribesToTopicsThatAreCreatedLater() throws Exception {
        Member member =
                new Member(Pattern.compile(topic + ".*"), groupSettings(RangeAssignor.class));
        assertThat(member.consumer.listTopics(Duration.ofMinutes(1))).doesNotContainKey(topic);
        pollUntil(() -> !member.told.isEmpty(), member);
        create(2);
        pollUntilShared(2, member);
        assertThat(member.consumer.listTopics(Duration.ofMinutes(1)).get(topic)).hasSize(2);
    }

    @Test
    void aMemberMayCommitThePartitionsOfOthers() throws Exception {
        create(2);
        Member first = member(RangeAssignor.class);
        Member second = member(RangeAssignor.class);
        pollUntilShared(1, first, second);
        Member other = first.partitions().contains(0) ? second : first;
        pollUntil(() -> other.commits(5), first, second);
        assertThat(committed()).containsEntry(partition(0), new OffsetAndMetadata(5));
    }

    @Test
    void theLagIsKnownAfterAFetch() throws Exception {
        create(1);
        writeBatches(System.currentTimeMillis(), 1, 5);
        Member member = member(RangeAssignor.class, "max.poll.records", 2);
        read(member.consumer, 2);
        assertThat(member.consumer.currentLag(partition(0))).hasValue(3);
    }

    @Test
    void whatAListenerThrowsIsThrownByThePoll() throws Exception {
        create(1);
        Consumer<byte[], byte[]> consumer = consumer("group.id", topic);
        consumer.subscribe(
                List.of(topic),
                new ConsumerRebalanceListener() {
                    @Override
                    public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
                        throw new IllegalArgumentException("no");
                    }

                    @Override
                    public void onPartitionsRevoked(Collection<TopicPartition> partitions) {}
                });
        assertThatThrownBy(() -> read(consumer, 1))
                .isExactlyInstanceOf(KafkaException.class)
                .hasCauseInstanceOf(IllegalArgumentException.class);
    }

    // ---- restarts and crashes ----

    @Test
    void aStaticMemberThatComesBackHasItsPartitionsAgain() throws Exception {
        create(4);
        Member first = cooperative(instance("a"));
        Member second = cooperative(instance("b"));
        pollUntilShared(2, first, second);
        Set<Integer> its = first.partitions();
        List<String> secondTold = List.copyOf(second.told);
        first.consumer.close();
        Member back = cooperative("group.instance.id", "a", "client.id", "another");
        pollUntilShared(2, back, second);
        assertThat(back.partitions()).isEqualTo(its);
        assertThat(back.told).containsExactly("assigned" + its);
        assertThat(second.told).isEqualTo(secondTold);
        assertThat(clientIds()).containsExactly("client of a", "client of b");

        admin.removeMembersFromConsumerGroup(topic, remove("a")).all().get();
        pollUntil(() -> clientIds().contains("another"), back, second);
        assertThat(back.told).contains("lost" + its);
    }

    private static RemoveMembersFromConsumerGroupOptions remove(String instance) {
        return new RemoveMembersFromConsumerGroupOptions(Set.of(new MemberToRemove(instance)));
    }

    /**
     * The group is stable again with the crashed member's successor, and Kafka does not check
     * whether all partitions have an owner until the next rebalance.
     */
    @Test
    void whatAStaticMemberGaveAwayBeforeItCrashedIsNobodysUntilARebalance() throws Exception {
        create(4, Map.of());
        Member first = cooperative(instance("a"));
        pollUntilShared(4, first);
        first.crashesWhenRevoked = true;
        Member second = cooperative(instance("b"));
        assertThatThrownBy(() -> pollUntil(() -> false, first, second))
                .hasStackTraceContaining("crashed");
        first.crashesWhenRevoked = false;
        first.consumer.close(
                CloseOptions.groupMembershipOperation(GroupMembershipOperation.REMAIN_IN_GROUP));
        Member back = cooperative(instance("a"));
        pollUntil(() -> back.partitions().size() == 2 && isStable(), back, second);
        assertThat(second.partitions()).isEmpty();

        second.consumer.enforceRebalance();
        pollUntilShared(2, back, second);
    }

    @Test
    void ofTwoWithOneNameTheFirstIsFenced() throws Exception {
        create(2);
        Member first = cooperative(instance("a"));
        pollUntilShared(2, first);
        Member second = cooperative(instance("a"));
        pollUntilShared(2, second);
        assertThatThrownBy(() -> first.commit(1))
                .isInstanceOfAny(FencedInstanceIdException.class, CommitFailedException.class);
        assertThatThrownBy(() -> pollUntil(() -> false, first))
                .isInstanceOf(FencedInstanceIdException.class);
        first.consumer.close();
        second.commit(3);
        assertThat(second.partitions()).hasSize(2);
    }

    @Test
    void whoLeavesWithoutAWordIsMissedWhenItsSessionEnds() throws Exception {
        create(2);
        // Long enough for a busy machine to list the members before it ends.
        Member silent = cooperative("session.timeout.ms", 6 * SHORT_SESSION);
        Member left = cooperative(instance("a"));
        Member other = cooperative();
        pollUntil(() -> shared(silent, left, other) == 2 && isSettled(3, 2), silent, left, other);
        left.consumer.close(closing(GroupMembershipOperation.LEAVE_GROUP));
        silent.consumer.close(closing(GroupMembershipOperation.REMAIN_IN_GROUP));
        assertThat(describe().members()).hasSize(2);
        pollUntilShared(2, other);
    }

    private static CloseOptions closing(GroupMembershipOperation how) {
        return CloseOptions.groupMembershipOperation(how).withTimeout(Duration.ofSeconds(1));
    }

    private static int shared(Member... members) {
        int shared = 0;
        for (Member member : members) {
            shared += member.partitions().size();
        }
        return shared;
    }

    @Test
    void whoDoesNotPollLosesItsPartitions() throws Exception {
        create(2);
        // The client's leave request may be lost without a poll; then the session has to expire.
        Member idle =
                cooperative(
                        "max.poll.interval.ms",
                        SHORT_SESSION,
                        "session.timeout.ms",
                        4 * SHORT_SESSION);
        pollUntilShared(2, idle);
        Member other = cooperative();
        pollUntilShared(2, other);
        assertThatThrownBy(() -> idle.commit(1)).isInstanceOf(CommitFailedException.class);
        pollUntilShared(1, idle, other);
        assertThat(idle.told).contains("lost[0, 1]");
    }

    // ---- offsets ----

    @Test
    void whatIsCommittedIsKeptWithItsText() throws Exception {
        create(2);
        OffsetAndMetadata offset = new OffsetAndMetadata(5, Optional.of(0), "a note");
        Consumer<byte[], byte[]> consumer = consumer("group.id", topic);
        consumer.assign(List.of(partition(0)));
        consumer.commitSync(Map.of(partition(0), offset));
        assertThat(consumer.committed(Set.of(partition(0), partition(1))))
                .containsEntry(partition(0), offset)
                .containsEntry(partition(1), null);
        admin.alterConsumerGroupOffsets(topic, Map.of(partition(1), new OffsetAndMetadata(2)))
                .all()
                .get();
        assertThat(committed())
                .isEqualTo(Map.of(partition(0), offset, partition(1), new OffsetAndMetadata(2)));
        assertThat(admin.listConsumerGroupOffsets("none").partitionsToOffsetAndMetadata().get())
                .isEmpty();
        assertThat(consumer.groupMetadata().generationId()).isNegative();
    }

    private Map<TopicPartition, OffsetAndMetadata> committed() throws Exception {
        return admin.listConsumerGroupOffsets(topic).partitionsToOffsetAndMetadata().get();
    }

    @Test
    void whereThereAreMembersNobodyElseCommits() throws Exception {
        create(1);
        Member member = cooperative();
        pollUntilShared(1, member);
        Map<TopicPartition, OffsetAndMetadata> offset =
                Map.of(partition(0), new OffsetAndMetadata(2));
        assertFails(
                admin.alterConsumerGroupOffsets(topic, offset).all(),
                UnknownMemberIdException.class);
        Consumer<byte[], byte[]> stranger = consumer("group.id", topic);
        stranger.assign(List.of(partition(0)));
        assertThatThrownBy(() -> stranger.commitSync(offset))
                .isInstanceOf(CommitFailedException.class);
        List<Exception> answers = new ArrayList<>();
        member.consumer.commitAsync(offset, (_, failure) -> answers.add(failure));
        pollUntil(() -> !answers.isEmpty(), member);
        assertThat(answers).containsOnlyNulls();
        assertThat(committed()).isEqualTo(offset);
        assertThat(member.consumer.groupMetadata().generationId()).isPositive();
    }

    /** Of three members one does not join again, so the others wait. */
    @Test
    void whileMembersJoinNothingIsCommitted() throws Exception {
        create(3);
        Member first = cooperative();
        Member slow = cooperative();
        // The first one may still have all when the group has taken one from it.
        pollUntil(
                () ->
                        shared(first, slow) == 3
                                && !slow.partitions().isEmpty()
                                && first.commits(0)
                                && slow.commits(0),
                first,
                slow);
        Member third = cooperative();
        pollUntil(() -> state() == GroupState.PREPARING_REBALANCE, third);
        first.commit(1);
        assertThat(describe().members())
                .filteredOn(m -> !m.assignment().topicPartitions().isEmpty())
                .hasSize(2);
        await(() -> {
            first.consumer.poll(STEP);
            return !first.commits(2);
        });
        pollUntilShared(1, first, slow, third);
        pollUntil(() -> first.commits(3), first, slow, third);
    }

    // ---- descriptions ----

    private ConsumerGroupDescription describe() {
        try {
            return admin.describeConsumerGroups(List.of(topic)).all().get().get(topic);
        } catch (InterruptedException | ExecutionException e) {
            throw new AssertionError(e);
        }
    }

    private GroupState state() {
        return describe().groupState();
    }

    private boolean isStable() {
        return state() == GroupState.STABLE;
    }

    /**
     * Whether the group has these numbers of members and assigned partitions. Fewer are assigned
     * while one moves: the group is stable in between, and then rebalances again.
     */
    private boolean isSettled(int members, int partitions) {
        ConsumerGroupDescription group = describe();
        int given = 0;
        for (MemberDescription member : group.members()) {
            given += member.assignment().topicPartitions().size();
        }
        return group.groupState() == GroupState.STABLE
                && group.members().size() == members
                && given == partitions;
    }

    private Set<String> clientIds() {
        Set<String> ids = new TreeSet<>();
        describe().members().forEach(m -> ids.add(m.clientId()));
        return ids;
    }

    @Test
    void groupsAreDescribedToWhoMaySeeThem() throws Exception {
        create(1);
        assertFails(
                admin.describeConsumerGroups(List.of(topic)).all(), GroupIdNotFoundException.class);
        Member member = cooperative(instance("a"));
        pollUntilShared(1, member);
        MemberDescription described = describe().members().iterator().next();
        assertThat(described.groupInstanceId()).contains("a");
        assertThat(described.assignment().topicPartitions()).isEqualTo(Set.of(partition(0)));
        assertThat(admin.listGroups(ListGroupsOptions.forConsumerGroups()).all().get())
                .extracting(GroupListing::groupId)
                .contains(topic);
        Admin user = opened(clients().admin(login()));
        assertThat(user.describeConsumerGroups(List.of(topic)).all().get()).hasSize(1);
        admin.createAcls(List.of(KafkaBroker.mayNotDescribe(topic))).all().get();
        await(() -> !isDone(user.describeConsumerGroups(List.of(topic)).all()));
        assertFails(
                user.describeConsumerGroups(List.of(topic)).all(),
                GroupAuthorizationException.class);
        assertFails(user.listConsumerGroupOffsets(topic).all(), GroupAuthorizationException.class);
        assertThat(describe().members()).hasSize(1);
        admin.deleteAcls(List.of(KafkaBroker.mayNotDescribe(topic).toFilter())).all().get();
        await(() -> isDone(user.describeConsumerGroups(List.of(topic)).all()));
    }
}
