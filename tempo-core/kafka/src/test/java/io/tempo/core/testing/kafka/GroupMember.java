package io.tempo.core.testing.kafka;

import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Assignment;
import org.apache.kafka.clients.consumer.ConsumerPartitionAssignor.Subscription;

import java.util.List;
import java.util.Optional;

/** A member of a {@link ConsumerGroup}, as its coordinator knows it. */
final class GroupMember {

    private final String id;
    private final String clientId;
    private ConsumerGroup.Join join;
    private Assignment assignment;
    private boolean waiting;
    private boolean silent;
    private int silences;

    /**
     * @param former the member that it replaces; null if there is none. Kafka keeps the client id
     *     of the first member with this instance id
     */
    GroupMember(String id, ConsumerGroup.Join join, GroupMember former) {
        this.id = id;
        this.join = join;
        this.clientId = former == null ? join.clientId() : former.clientId;
        this.assignment = former == null ? new Assignment(List.of()) : former.assignment;
    }

    String id() {
        return id;
    }

    String clientId() {
        return clientId;
    }

    Optional<String> instance() {
        return Optional.ofNullable(join.instance());
    }

    ConsumerGroup.Join join() {
        return join;
    }

    void joins(ConsumerGroup.Join again) {
        join = again;
        silent = false;
    }

    /** Whether it has joined and waits for the others. */
    boolean isWaiting() {
        return waiting;
    }

    void waits(boolean now) {
        waiting = now;
    }

    boolean has(String assignor) {
        return join.subscriptions().containsKey(assignor);
    }

    Subscription subscription(String assignor) {
        Subscription subscription = join.subscriptions().get(assignor);
        subscription.setGroupInstanceId(instance());
        return subscription;
    }

    Assignment assignment() {
        return assignment;
    }

    void assign(Assignment given) {
        assignment = given;
        waiting = false;
    }

    /** Stops the heartbeats; returns a number that identifies this silence. */
    int fallsSilent() {
        silent = true;
        return ++silences;
    }

    boolean isSilent() {
        return silent;
    }

    /** Whether that silence lasts. */
    boolean isSilent(int silence) {
        return silent && silences == silence;
    }
}
