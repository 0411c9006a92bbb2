package io.tempo.core.ingest.kafka.client;

import com.google.common.collect.Sets;
import com.google.common.reflect.AbstractInvocationHandler;

import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.CloseOptions.GroupMembershipOperation;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRebalanceListener;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.DisconnectException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.WakeupException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.lang.reflect.Method;
import java.time.Duration;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * A proxy for a Kafka consumer, which replaces it during a poll after the clock was set back, or
 * when it needs another {@link AdaptiveRequestTimeout}. The new consumer continues at the same
 * positions.
 *
 * <p>A static member rejoins under its name, and its listener hears only of the partitions that
 * have changed owners meanwhile. Other members leave their group and join it again. Used by one
 * thread, except for {@code wakeup}.
 */
final class SelfRecreatingConsumer extends AbstractInvocationHandler {

    private static final Logger LOG = LoggerFactory.getLogger(SelfRecreatingConsumer.class);

    private static final Duration LEAVE_TIME = Duration.ofSeconds(1);

    private final KafkaClients clients;
    private final Map<String, Object> settings;
    private final ClockRollbackDetector clock;
    private final Runnable onStep = this::interruptStall;
    private final AdaptiveRequestTimeout timeout;
    private final ConsumerState state = new ConsumerState();
    private final Membership membership = new Membership();

    /** Subscribes a new consumer; empty if the partitions are assigned manually. */
    private Optional<java.util.function.Consumer<Consumer<?, ?>>> subscription = Optional.empty();

    private Optional<ConsumerRebalanceListener> listener = Optional.empty();

    /** The successor of a static member has no assignment yet, so {@link #state} stands in. */
    private boolean rejoining;

    // Written under this object's lock.
    private volatile Consumer<byte[], byte[]> consumer;
    private volatile boolean outdated;
    private boolean wokenByOwner;

    SelfRecreatingConsumer(
            KafkaClients clients, Map<String, Object> settings, ClockRollbackDetector clock) {
        this.clients = clients;
        this.settings = new HashMap<>(settings);
        this.clock = clock;
        String key = ConsumerConfig.REQUEST_TIMEOUT_MS_CONFIG;
        Object millis =
                settings.getOrDefault(key, ConsumerConfig.configDef().defaultValues().get(key));
        timeout =
                new AdaptiveRequestTimeout(
                        Duration.ofMillis(Long.parseLong(millis.toString())), System.nanoTime());
        consumer = clients.consumer(settings);
        clock.add(onStep);
    }

    @Override
    protected Object handleInvocation(Object proxy, Method method, Object[] arguments)
            throws Throwable {
        try {
            return switch (method.getName()) {
                case "poll" -> poll((Duration) arguments[0]);
                case "wakeup" -> wakeUp();
                case "subscribe" -> subscribe(arguments);
                case "assignment" -> rejoining ? state.assigned() : consumer.assignment();
                case "paused" -> rejoining ? state.paused() : consumer.paused();
                case "assign", "pause", "resume", "seek", "seekToBeginning", "seekToEnd" -> {
                    if (!rejoining) {
                        SelfRecreatingClient.call(consumer, method, arguments);
                    }
                    record(method.getName(), arguments);
                    yield null;
                }
                case "position", "currentLag" -> {
                    if (rejoining) {
                        throw new TimeoutException("the consumer is rejoining its group");
                    }
                    yield SelfRecreatingClient.call(consumer, method, arguments);
                }
                case "close" -> {
                    clock.remove(onStep);
                    yield SelfRecreatingClient.call(consumer, method, arguments);
                }
                default -> SelfRecreatingClient.call(consumer, method, arguments);
            };
        } catch (WakeupException e) {
            if (takeOwnersWakeup()) {
                throw e;
            }
            if (method.getName().equals("poll")) {
                return ConsumerRecords.empty();
            }
            throw new DisconnectException("the request was aborted because the clock was set back");
        }
    }

    @SuppressWarnings("unchecked") // by the signatures of these methods
    private void record(String method, Object[] arguments) {
        if (method.equals("seek")) {
            state.seek(
                    (TopicPartition) arguments[0],
                    arguments[1] instanceof Long offset
                            ? new OffsetAndMetadata(offset)
                            : (OffsetAndMetadata) arguments[1]);
            return;
        }
        Collection<TopicPartition> partitions = (Collection<TopicPartition>) arguments[0];
        switch (method) {
            case "assign" -> state.assign(partitions);
            case "pause" -> state.pause(partitions);
            case "resume" -> state.resume(partitions);
            case "seekToEnd" -> state.seek(partitions, (to, name) -> to.seekToEnd(Set.of(name)));
            default -> state.seek(partitions, (to, name) -> to.seekToBeginning(Set.of(name)));
        }
    }

    @SuppressWarnings("unchecked") // by the signatures of subscribe
    private Void subscribe(Object[] arguments) {
        Object topics = arguments[0];
        if (arguments.length > 1) {
            listener = Optional.of((ConsumerRebalanceListener) arguments[1]);
        }
        subscription =
                Optional.of(
                        topics instanceof Pattern pattern
                                ? member -> member.subscribe(pattern, membership)
                                : member ->
                                        member.subscribe((Collection<String>) topics, membership));
        subscription.get().accept(consumer);
        return null;
    }

    private ConsumerRecords<byte[], byte[]> poll(Duration most) {
        if (outdated) {
            renew();
        }
        ConsumerRecords<byte[], byte[]> records = consumer.poll(most);
        records.nextOffsets().forEach(state::seek);
        if (timeout.update(consumer.metrics(), System.nanoTime())) {
            LOG.info(
                    "adapting to the speed of the link to Kafka: a fetch may now take {} s",
                    timeout.current().toSeconds());
            settings.put(
                    ConsumerConfig.REQUEST_TIMEOUT_MS_CONFIG, (int) timeout.current().toMillis());
            outdated = true;
        }
        return records;
    }

    // ---- wakeups ----

    private synchronized void interruptStall() {
        outdated = true;
        consumer.wakeup();
    }

    private synchronized Void wakeUp() {
        wokenByOwner = true;
        consumer.wakeup();
        return null;
    }

    private synchronized boolean takeOwnersWakeup() {
        boolean woken = wokenByOwner;
        wokenByOwner = false;
        return woken;
    }

    // ---- the replacement ----

    private void renew() {
        Consumer<byte[], byte[]> successor;
        try {
            successor = clients.consumer(settings);
        } catch (KafkaException e) {
            // This happens if the brokers' names do not resolve. The next poll retries.
            LOG.debug("cannot recreate the Kafka consumer yet", e);
            return;
        }
        rejoining =
                subscription.isPresent()
                        && settings.get(ConsumerConfig.GROUP_INSTANCE_ID_CONFIG) != null;
        try {
            consumer.close(
                    rejoining
                            ? CloseOptions.timeout(Duration.ZERO)
                                    .withGroupMembershipOperation(
                                            GroupMembershipOperation.REMAIN_IN_GROUP)
                            : CloseOptions.timeout(LEAVE_TIME));
        } catch (KafkaException e) {
            LOG.debug("closing the former Kafka consumer failed", e);
        }
        switchTo(successor);
        timeout.forgetConnections();
        if (subscription.isPresent()) {
            subscription.get().accept(successor);
        } else {
            successor.assign(state.assigned());
            state.restore(successor);
        }
    }

    private synchronized void switchTo(Consumer<byte[], byte[]> successor) {
        consumer = successor;
        outdated = false;
        if (wokenByOwner) {
            successor.wakeup();
        }
    }

    /** Hides from the owner's listener that a static member leaves and returns. */
    private final class Membership implements ConsumerRebalanceListener {

        @Override
        public void onPartitionsAssigned(Collection<TopicPartition> partitions) {
            Set<TopicPartition> added = Set.copyOf(partitions);
            if (rejoining) {
                Set<TopicPartition> before = state.assigned();
                Set<TopicPartition> lost = Sets.difference(before, added);
                if (!lost.isEmpty()) {
                    lose(lost);
                }
                rejoining = false;
                state.restore(consumer);
                added = Sets.difference(added, before);
            }
            state.add(added);
            if (listener.isPresent()) {
                listener.get().onPartitionsAssigned(added);
            }
        }

        @Override
        public void onPartitionsRevoked(Collection<TopicPartition> partitions) {
            if (!rejoining) {
                listener.ifPresent(owner -> owner.onPartitionsRevoked(partitions));
                state.remove(partitions);
            }
        }

        @Override
        public void onPartitionsLost(Collection<TopicPartition> partitions) {
            if (!rejoining) {
                lose(partitions);
            }
        }

        private void lose(Collection<TopicPartition> partitions) {
            listener.ifPresent(owner -> owner.onPartitionsLost(partitions));
            state.remove(partitions);
        }
    }
}
