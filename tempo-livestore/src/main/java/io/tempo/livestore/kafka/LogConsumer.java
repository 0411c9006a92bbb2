package io.tempo.livestore.kafka;

import io.micrometer.core.instrument.Counter;
import io.tempo.core.ingest.kafka.LogOffsetLookup;
import io.tempo.core.ingest.kafka.LogPartition;
import io.tempo.core.ingest.kafka.OldestHeldOffset;
import io.tempo.core.ingest.kafka.SpanLogListener;
import io.tempo.core.ingest.kafka.SpanLogReader;
import io.tempo.core.ingest.kafka.UnreadableRecords;
import io.tempo.livestore.SectionStores;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.RetriableException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executor;

/**
 * Reads the partitions of a live-store, each from its {@link ReplayStart} on. One thread polls;
 * partitions take their records on others, all at the same time.
 */
final class LogConsumer implements SpanLogListener {

    private static final Logger LOG = LoggerFactory.getLogger(LogConsumer.class);

    private static final Duration POLL = Duration.ofMillis(500);
    private static final Duration POLL_WHILE_TAKING = Duration.ofMillis(5);

    /** Starts are looked for so long, then the group must hear of this member. */
    private static final Duration STARTS = Duration.ofSeconds(5);

    private final KafkaLiveStoreSettings settings;
    private final SectionStores stores;
    private final LogWatch watch;
    private final UnreadableRecords unreadable;
    private final Counter repeatedRecords;
    private final Counter deletedRecords;
    private final Counter truncatedRecords;
    private final Executor threads;
    private final Clock clock;

    /** Shared with those who ask; only this changes it. */
    private final Map<Integer, OwnedPartition> partitions;

    /**
     * @param partitions where partitions are put while they are owned; may be read by all
     */
    LogConsumer(
            KafkaLiveStoreSettings settings,
            SectionStores stores,
            LogWatch watch,
            UnreadableRecords unreadable,
            Counter repeatedRecords,
            Counter deletedRecords,
            Counter truncatedRecords,
            Executor threads,
            Clock clock,
            Map<Integer, OwnedPartition> partitions) {
        this.settings = settings;
        this.stores = stores;
        this.watch = watch;
        this.unreadable = unreadable;
        this.repeatedRecords = repeatedRecords;
        this.deletedRecords = deletedRecords;
        this.truncatedRecords = truncatedRecords;
        this.threads = threads;
        this.clock = clock;
        this.partitions = partitions;
    }

    @Override
    public void assigned(LogPartition partition) {
        partitions.put(
                partition.number(),
                new OwnedPartition(
                        partition,
                        stores.create(),
                        new HeldSections(settings.keep(), settings.afterBlocks()),
                        unreadable,
                        repeatedRecords,
                        clock));
    }

    @Override
    public void revoked(LogPartition partition) {
        OwnedPartition gone = partitions.remove(partition.number());
        if (gone != null) {
            gone.close();
            stores.sweepSoon();
        }
    }

    /** Reads on, for half a second at most. */
    void step(SpanLogReader reader) throws InterruptedException {
        findStarts(reader);
        try {
            reader.poll(isTaking() ? POLL_WHILE_TAKING : POLL);
        } catch (OffsetOutOfRangeException e) {
            e.partitions().forEach(name -> warn(reader, name, e));
            reader.beginAnew(e.partitions());
        }
        for (OwnedPartition partition : partitions.values()) {
            follow(partition, reader);
            partition.take(threads);
        }
    }

    private void warn(SpanLogReader reader, TopicPartition partition, OffsetOutOfRangeException lost) {
        long offset = lost.offsetOutOfRangePartitions().get(partition);
        LOG.warn(
                "{} has no offset {}: the topic's retention is too short, or records were lost."
                        + " Reading the partition again",
                partition,
                offset);
        try {
            reader.reportDeleted(partition, offset, deletedRecords);
            reader.countTruncated(lost, partition, truncatedRecords);
        } catch (RetriableException e) {
            LOG.warn("Cannot count the lost records of {}: {}", partition, e.toString());
        }
    }

    private boolean isTaking() {
        for (OwnedPartition partition : partitions.values()) {
            if (!partition.log().isEmpty()) {
                return true;
            }
        }
        return false;
    }

    private void findStarts(SpanLogReader reader) throws InterruptedException {
        List<OwnedPartition> due = new ArrayList<>();
        for (OwnedPartition partition : partitions.values()) {
            if (partition.start() == null
                    && partition.questions().isDue(clock.instant())
                    && reader.hasLeader(partition.log())) {
                due.add(partition);
            }
        }
        if (due.isEmpty()) {
            return;
        }
        Optional<Map<Integer, Long>> held = watch.askInBlocks() ? watch.askHeld() : Optional.empty();
        if (held.isEmpty()) {
            due.forEach(partition -> partition.questions().failed(clock.instant()));
            return;
        }
        Instant now = clock.instant();
        ReplayStart.Window window =
                new ReplayStart.Window(
                        now.minus(settings.window()).toEpochMilli(),
                        now.minus(HeldSections.LONGEST).toEpochMilli());
        LogOffsetLookup times = due.size() == 1 ? reader.times() : reader.times().prefetch(due.stream().map(one -> one.log().topicPartition()).toList(), window.lookupMillis(settings.size()));
        Instant deadline = clock.instant().plus(STARTS);
        for (OwnedPartition partition : due) {
            if (clock.instant().isAfter(deadline)) {
                return;
            }
            findStart(partition, reader, times, window, held.get().getOrDefault(partition.log().number(), 0L));
        }
    }

    private void findStart(OwnedPartition partition, SpanLogReader reader, LogOffsetLookup times, ReplayStart.Window window, long heldBefore) {
        TopicPartition which = partition.log().topicPartition();
        long released;
        ReplayStart start;
        try {
            ReplayStart.InBlocks inBlocks = watch.blocksNow(partition.log(), reader);
            released = Math.min(heldBefore, inBlocks.offset());
            start =
                    ReplayStart.find(times,
                            which,
                            settings.size(),
                            window,
                            inBlocks)
                            .notBefore(released);
        } catch (RetriableException e) {
            LOG.debug("Cannot find the start offset of {} yet", which, e);
            partition.questions().failed(clock.instant());
            return;
        }
        partition.questions().succeeded();
        LOG.info("Reading {} from offset {}", which, start.offset());
        partition.start(start);
        OldestHeldOffset held = new OldestHeldOffset(start.aligned() ? start.offset() : released, settings.member().instance());
        partition.log().setMetadata(held.encode());
        reader.read(partition.log(), new OffsetAndMetadata(start.offset()));
    }

    private void follow(OwnedPartition partition, SpanLogReader reader) {
        ConsumerRecord<byte[], byte[]> first = partition.unfollowed();
        if (first == null || !partition.questions().isDue(clock.instant())) {
            return;
        }
        try {
            if (!partition.hasLookedBack()) {
                reader.lookBack(partition.log(), first, 0).ifPresent(partition::lookedBack);
                if (!partition.hasLookedBack()) {
                    return;
                }
            }
            partition.follow(
                    partition
                            .start()
                            .follower(
                                    reader.times(),
                                    partition.log().topicPartition(),
                                    settings.size(),
                                    first.offset(),
                                    first.timestamp()));
            partition.questions().succeeded();
        } catch (RetriableException e) {
            partition.questions().failed(clock.instant());
            LOG.debug("Cannot find the sections of {} yet", partition.log().topicPartition(), e);
        }
    }
}
