package io.tempo.blockbuilder;

import com.google.common.base.Throwables;
import io.tempo.core.files.FileFailure;
import io.tempo.core.ingest.kafka.BlocksKnown;
import io.tempo.core.ingest.kafka.LogPartition;
import io.tempo.core.ingest.kafka.PartitionLag;
import io.tempo.core.ingest.kafka.Section;
import io.tempo.core.ingest.kafka.SectionCommit;
import io.tempo.core.ingest.kafka.SectionCutter;
import io.tempo.core.ingest.kafka.SectionSize;
import io.tempo.core.ingest.kafka.SectionStart;
import io.tempo.core.ingest.kafka.SpanLogAdmin;
import io.tempo.core.ingest.kafka.SpanLogDecoder;
import io.tempo.core.ingest.kafka.SpanLogReader;
import io.tempo.core.ingest.kafka.SpanLogTick;
import io.tempo.core.ingest.kafka.SpanLogTopic;
import io.tempo.core.ingest.kafka.UnreadableRecords;
import io.tempo.core.memory.UsableProcessors;
import io.tempo.core.model.SizeThresholds;
import io.tempo.core.model.TenantId;
import io.tempo.core.retry.IntervalTimer;
import io.tempo.core.storage.Concurrently;

import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.RetriableException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.function.Function;

/**
 * The work of a block-builder while its connections to Kafka hold: cycle by cycle, the
 * partitions with the largest lags first. It reads one section of each, as many as there are
 * processors and memory for, and then writes their blocks in parallel.
 *
 * <p>The order in which a section becomes blocks is what makes every span exist exactly once: its
 * blocks, each with a flag that keeps others from compacting it; then the commit of its end; then
 * the checkpoint in the bucket; then the flags go. Whoever ends in between begins again at the last commit, finds the same section,
 * and leaves alone what is there. Only one thread at a time calls Kafka.
 */
final class BuilderSession implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(BuilderSession.class);

    private static final Duration FETCH_WAIT = Duration.ofMillis(500);
    private static final Duration IDLE_STEP = Duration.ofMillis(100);
    private static final long TICK_SECONDS = 30;
    private static final long TICK_AGAIN_MILLIS = 1_000;

    /** Bytes of the records whose spans may be in memory together. One section may have more. */
    private static final long SECTIONS_BYTES = Runtime.getRuntime().maxMemory() / 4;

    /**
     * Heap for the distinct texts of a section, beyond which it is spooled. It suits a heap of 512
     * MiB, and is fixed, since spooling changes a block's bytes and all its writers must agree.
     */
    private static final long TEXT_BYTES = SizeThresholds.get("spooledTextBytes", 120 << 20);

    private final BlockBuilderSettings settings;
    private final SpanLogReader reader;
    private final SpanLogAdmin admin;
    private final Producer<byte[], byte[]> producer;
    private final SectionWriter writer;
    private final Function<TenantId, BlockPolicy> policies;
    private final Clock clock;
    private final BlockBuilderMetrics metrics;
    private final SpanLogDecoder decoder;
    private final BooleanSupplier stopping;
    private final Consumer<List<BlockBuilderStatus.Partition>> status;
    private final SectionSize size;
    private final OwnedPartitions partitions;
    private final SmallBlockDetector smallBlocks = new SmallBlockDetector();

    /**
     * A section that has been read to its end.
     *
     * @param next has begun the following section
     * @param lastMillis the time of its last record
     */
    private record Ended(
            OwnedPartition partition,
            Section section,
            OffsetAndMetadata end,
            long bytes,
            SectionSpans spans,
            SectionCutter next,
            long lastMillis,
            long beganNanos) {}

    /**
     * The writing of a section's blocks.
     *
     * @param flagged the tenants whose blocks may have a flag
     * @param blocks gives the tenants whose blocks were written
     */
    private record Writing(
            Ended ended, List<TenantId> flagged, ForeignCommitDetector overtaken, FutureTask<Set<TenantId>> blocks) {}

    /** A step of the work on a partition; its result is empty if the partition is done for now. */
    private interface Step<T> {
        Optional<T> run() throws IOException, InterruptedException;
    }

    /** The clients of Kafka that a session uses. It closes the reader and the producer. */
    record Clients(
            SpanLogReader reader, SpanLogAdmin admin, Producer<byte[], byte[]> producer) {}

    /**
     * @param stopping whether to end after the running section
     * @param status is told when something has changed
     */
    BuilderSession(
            BlockBuilderSettings settings,
            Clients clients,
            SectionWriter writer,
            Function<TenantId, BlockPolicy> policies,
            Clock clock,
            BlockBuilderMetrics metrics,
            PartitionLag lag,
            BooleanSupplier stopping,
            Consumer<List<BlockBuilderStatus.Partition>> status) {
        this.settings = settings;
        this.reader = clients.reader();
        this.admin = clients.admin();
        this.producer = clients.producer();
        this.writer = writer;
        this.policies = policies;
        this.clock = clock;
        this.metrics = metrics;
        this.partitions = 
                new OwnedPartitions(settings, reader, admin, writer.objects(), clock, metrics, lag);
        this.decoder =
                new SpanLogDecoder(
                        new UnreadableRecords(
                                metrics.damagedRecords, metrics.recordsWithoutTenant));
        this.stopping = stopping;
        this.status = status;
        this.size = settings.size();
    }

    /**
     * Works until it is to stop.
     *
     * @throws org.apache.kafka.common.KafkaException if the connections are of no use any more
     */
    void run() throws InterruptedException {
        join();
        while (!stopping.getAsBoolean()) {
            cycle();
        }
    }

    /** Has Kafka tell which partitions are ours. */
    void join() {
        partitions.join();
    }

    /** Makes blocks of all sections that have ended, and waits until others may have. */
    void cycle() throws InterruptedException {
        long began = System.nanoTime();
        long cycle = size.cycleOf(clock.millis() - settings.graceMillis());
        workOff();
        metrics.cycleDuration.record(Duration.ofNanos(System.nanoTime() - began));
        partitions.release();
        partitions.keepCommitted();
        sleepOneCycleFrom(Instant.ofEpochMilli(size.startOf(cycle) + settings.graceMillis()));
    }

    private void sleepOneCycleFrom(Instant start) throws InterruptedException {
        Set<Integer> before = partitions.numbers();
        while (!stopping.getAsBoolean()
                && !IntervalTimer.hasPassed(size.cycle(), start, clock.instant())) {
            partitions.idle(IDLE_STEP);
            if (partitions.all().stream().anyMatch(p -> p.isRetryDue(clock.millis()))
                    || !partitions.numbers().equals(before)) {
                return;
            }
            Duration every = settings.kafka().consumerGroupLagMetricUpdateInterval();
            if (!every.isZero()
                    && clock.millis() - partitions.updatedMillis() >= every.toMillis()) {
                partitions.update();
                tellStatus();
            }
        }
    }

    /** Makes blocks of all sections that have ended. */
    private void workOff() throws InterruptedException {
        while (!stopping.getAsBoolean()) {
            partitions.update();
            List<OwnedPartition> due =
                    partitions.all().stream()
                            .filter(p -> p.isWork(clock.millis()))
                            .sorted(Comparator.comparingLong(OwnedPartition::lag).reversed())
                            .toList();
            tellStatus();
            if (due.isEmpty()) {
                return;
            }
            try (SpoolFile spool = new SpoolFile()) {
                write(read(due, spool));
            } catch (IOException e) {
                LOG.warn("cannot close the temporary file of a section: {}", FileFailure.describe(e));
            }
        }
    }

    private List<Ended> read(List<OwnedPartition> due, SpoolFile spool) throws InterruptedException {
        List<Ended> sections = new ArrayList<>();
        for (OwnedPartition p : due) {
            if (p.log().isOwned()) {
                attempt(p, () -> section(p, spool, /* spools= */ false)).ifPresent(sections::add);
            }
            long bytes = sections.stream().mapToLong(Ended::bytes).sum();
            // The size of the next section is known only when it has been read.
            if (sections.size() == UsableProcessors.count()
                    || (!sections.isEmpty() && bytes + size.maxBytes() > SECTIONS_BYTES)
                    || stopping.getAsBoolean()) {
                break;
            }
        }
        return sections;
    }

    private void write(List<Ended> sections) throws InterruptedException {
        List<Writing> writings = new ArrayList<>();
        for (Ended ended : sections) {
            attempt(ended.partition, () -> prepare(ended)).ifPresent(writings::add);
        }
        // Failures of the writing itself are in the results.
        Concurrently.forEachInterruptibly(writings, writings.size(), writing -> writing.blocks.run());
        for (Writing writing : writings) {
            attempt(
                    writing.ended.partition,
                    () -> {
                        finish(writing);
                        return Optional.empty();
                    });
        }
    }

    private void tellStatus() {
        status.accept(partitions.all().stream().map(OwnedPartition::status).toList());
    }

    /** Empty also if the step has failed; the partition is then tried again later. */
    private <T> Optional<T> attempt(OwnedPartition partition, Step<T> step) throws InterruptedException {
        try {
            Optional<T> result = step.run();
            if (result.isEmpty()) {
                partition.succeeded();
            }
            return result;
        } catch (OffsetOutOfRangeException e) {
            partitions.lost(e);
        } catch (KafkaException e) {
            if (!isPassing(e)) {
                throw e;
            }
            postpone(partition, e);
        } catch (IOException | RuntimeException | OutOfMemoryError e) {
            if (Thread.interrupted()) {
                throw new InterruptedException(FileFailure.describe(e));
            }
            postpone(partition, e);
        }
        return Optional.empty();
    }

    /** Whether the connections are of use still. */
    private static boolean isPassing(KafkaException e) {
        return e instanceof RetriableException
                || e instanceof CommitFailedException
                || e instanceof RebalanceInProgressException;
    }

    private void postpone(OwnedPartition partition, Throwable e) {
        reader.release(partition.log());
        Duration wait = partition.postpone(describe(e), clock.millis());
        metrics.sectionFailures.increment();
        LOG.error(
                "building blocks of partition {} from offset {} failed, will retry in {} s: {}",
                partition.number(),
                partition.nextOffset(),
                wait.toSeconds(),
                partition.problem(),
                e);
    }

    private String describe(Throwable e) {
        if (e instanceof OutOfMemoryError) {
            return "a section of up to %,d MB of records does not fit in the memory of this process (%,d MB): %s"
                    .formatted(
                            size.maxBytes() >> 20,
                            Runtime.getRuntime().maxMemory() >> 20,
                            FileFailure.describe(e));
        }
        return FileFailure.describe(e);
    }

    // ---- sections ----

    /**
     * Reads the next section of a partition; empty unless it has ended and is still ours.
     *
     * @param spools whether the spans go into the spool; otherwise only if they do not fit in memory
     */
    private Optional<Ended> section(OwnedPartition p, SpoolFile spool, boolean spools)
            throws IOException, InterruptedException {
        long began = System.nanoTime();
        if (partitions.skipCommitted(p)) {
            return Optional.empty();
        }
        completeCommit(p);
        partitions.releaseAllBut(p);
        reader.read(p.log(), p.position());
        SectionSpans spans = new SectionSpans(policies, metrics, decoder, Optional.of(spool).filter(_ -> spools));
        SectionCutter cutter = null;
        boolean ticked = false;
        long lastMillis = 0;
        Optional<Integer> lastEpoch = Optional.empty();
        while (true) {
            ConsumerRecord<byte[], byte[]> record = next(p);
            if (!p.log().isOwned() || reader.isStuck(p.log())) {
                reader.release(p.log());
                return Optional.empty();
            }
            if (record == null) {
                if (!reader.isAtEnd(p.log())) {
                    continue;
                }
                if (ticked) {
                    // By the broker's clock, which may stamp it, the section is not over yet.
                    p.openUntil(clock.millis() + TICK_AGAIN_MILLIS, clock.millis());
                    return Optional.empty();
                }
                if (!mayTick(p, cutter, spans)) {
                    return Optional.empty();
                }
                tick(p);
                ticked = true;
                continue;
            }
            if (cutter == null) {
                cutter = begin(p, record);
                if (isLeftForLater(p, cutter) || !lookBack(p, record)) {
                    return Optional.empty();
                }
                // A copy, since the section is read again if it fails or has not ended.
                spans.follow(p.repeats().orElseThrow().copy());
            } else {
                Section section = cutter.section();
                long bytes = cutter.bytes();
                if (cutter.next(record.offset(), record.timestamp(), LogPartition.bytes(record))
                        != SectionCutter.Cut.NONE) {
                    OffsetAndMetadata end = new OffsetAndMetadata(record.offset(), lastEpoch, "");
                    return Optional.of(new Ended(p, section, end, bytes, spans, cutter, lastMillis, began));
                }
            }
            p.log().take();
            lastMillis = record.timestamp();
            lastEpoch = record.leaderEpoch();
            spans.add(record);
            // Long distinct values, such as prompts, take several times their size as columns.
            if (spans.textBytes() > TEXT_BYTES) {
                LOG.info("a section of partition {} has too much text for the heap, and goes through a temporary file", p.number());
                spans.take();
                return section(p, spool, /* spools= */ true);
            }
        }
    }

    /** Reads the records before a section, unless they are known; false if the work must stop. */
    private boolean lookBack(OwnedPartition p, ConsumerRecord<byte[], byte[]> first) {
        while (p.repeats().isEmpty()) {
            reader.lookBack(p.log(), first, 0).ifPresentOrElse(p::repeats, () -> reader.poll(Duration.ZERO));
            // A poll can revoke the partition or discard its records.
            if (p.log().peek() != first || (p.repeats().isEmpty() && stopping.getAsBoolean())) {
                reader.release(p.log());
                return false;
            }
        }
        return true;
    }

    /** The next record, which stays the next; null if none came in time. */
    private ConsumerRecord<byte[], byte[]> next(OwnedPartition p) {
        LogPartition log = p.log();
        if (log.isEmpty()) {
            BlockBuilderMetrics.OfPartition measured = p.metrics();
            long began = System.nanoTime();
            try {
                reader.poll(FETCH_WAIT);
                measured.fetchedBytes.increment(log.queuedBytes());
                measured.fetchedRecords.increment(log.queuedRecords());
            } catch (KafkaException e) {
                measured.fetchErrors.increment();
                throw e;
            } finally {
                measured.fetchDuration.record(Duration.ofNanos(System.nanoTime() - began));
            }
        }
        return log.peek();
    }

    private SectionCutter begin(OwnedPartition p, ConsumerRecord<byte[], byte[]> record) {
        if (p.cycle() == OwnedPartition.UNKNOWN_CYCLE) {
            p.cycle(
                    SectionStart.cycle(
                            reader.times(),
                            p.log().topicPartition(),
                            size,
                            record.offset(),
                            record.timestamp()));
        }
        SectionCutter cutter = new SectionCutter(size, p.number(), p.cycle());
        cutter.next(record.offset(), record.timestamp(), LogPartition.bytes(record));
        return cutter;
    }

    /**
     * Whether a section is not read yet since it has not ended: its cycle is not over. One that is
     * to end far in the future, by a wrong clock somewhere, is read once in each cycle, since it
     * may have ended by its size.
     */
    private boolean isLeftForLater(OwnedPartition p, SectionCutter cutter) {
        long now = clock.millis();
        long over = cutter.endMillis() + settings.graceMillis();
        long nextLook = now + size.cycle().toMillis();
        p.openUntil(Math.min(over, nextLook), now);
        return now < over && over <= nextLook + settings.graceMillis();
    }

    /** At the end of the log: whether the section is over, and is to be ended by a tick. */
    private boolean mayTick(OwnedPartition p, SectionCutter cutter, SectionSpans spans)
            throws IOException {
        if (cutter == null && p.nextOffset() > 0) {
            // Kafka may have lost the record that ended the last section. Live-stores keep that
            // section until they see another one.
            return !stopping.getAsBoolean();
        }
        if (cutter == null || spans.isEmpty()) {
            long end = reader.nextOffset(p.log()); // not where the log ends by now
            partitions.checkpoint(p, end);
            p.idle(end);
            return false;
        }
        return !stopping.getAsBoolean()
                && clock.millis() >= cutter.endMillis() + settings.graceMillis();
    }

    /** Writes a record that ends a section, since nothing else came that did. */
    private void tick(OwnedPartition p) throws IOException, InterruptedException {
        String topic = settings.kafka().topic();
        try {
            p.lastTick(
                    producer.send(SpanLogTick.record(topic, p.number(), clock.millis()))
                            .get(TICK_SECONDS, TimeUnit.SECONDS)
                            .offset());
            metrics.ticks.increment();
        } catch (ExecutionException e) {
            throw new IOException(
                    "cannot write the record that ends the section: " + e.getCause().getMessage(),
                    e.getCause());
        } catch (TimeoutException e) {
            throw new IOException(
                    "cannot write the record that ends the section: Kafka does not answer", e);
        }
    }

    /**
     * Prepares the writing of a section's blocks.
     *
     * @return empty if the partition was lost while others were read; if its records may be of two
     *     topics, since one was made anew meanwhile; or if it is committed already
     */
    private Optional<Writing> prepare(Ended ended) throws IOException, InterruptedException {
        OwnedPartition p = ended.partition;
        Section section = ended.section;
        long bytes = ended.bytes;
        ForeignCommitDetector overtaken = new ForeignCommitDetector(clock, () -> isOvertaken(p));
        if (!p.log().isOwned() || !reader.isSameTopic() || partitions.skipCommitted(p)) {
            return Optional.empty();
        }
        List<TenantSpans> tenants = ended.spans.take();
        metrics.sectionBytes.record(bytes);
        List<TenantId> ids = new ArrayList<>(tenants.size());
        // Another builder may have kept the repeats, and left a flag on their block.
        tenants.stream().filter(t -> t.spanCount() > 0 || t.hasRepeats()).forEach(t -> ids.add(t.tenant()));
        tenants.removeIf(t -> t.spanCount() == 0);
        // A section that began late in its cycle does not mean that more of them follow.
        Duration length =
                bytes < size.maxBytes() / 2
                        ? size.cycle()
                        : Duration.ofMillis(ended.next.section().firstMillis() - section.firstMillis());
        smallBlocks.check(tenants, length, SpanLogTopic.used(settings.kafka(), admin.partitions(), p.number() + 1));
        FutureTask<Set<TenantId>> blocks =
                new FutureTask<>(() -> writer.write(section, ended.end.offset(), tenants, overtaken));
        return Optional.of(new Writing(ended, List.copyOf(ids), overtaken, blocks));
    }

    /** For the writers, which call Kafka while the session's thread waits for them. */
    private synchronized boolean isOvertaken(OwnedPartition p) {
        return partitions.isOvertaken(p);
    }

    /** Commits a section whose writing has ended, or throws the writer's failure. */
    private void finish(Writing writing) throws IOException, InterruptedException {
        Ended ended = writing.ended;
        OwnedPartition p = ended.partition;
        Section section = ended.section;
        Set<TenantId> written;
        try {
            written = writing.blocks.get();
        } catch (ExecutionException e) {
            Throwables.throwIfUnchecked(e.getCause());
            throw (IOException) e.getCause();
        }
        if (writing.overtaken.hasFired()) {
            writer.takeBackCompacted(section, written);
            writer.deleteFlags(section, writing.flagged);
            return;
        }
        SectionCommit note = new SectionCommit(admin.topic(), section, Optional.of(writing.flagged));
        commit(p, note, ended.end, written);
        // The next section begins with the record that ended this one.
        long cycle = size.cycleOf(ended.next.endMillis()) - 1;
        p.committed(ended.end, cycle, note, clock.instant());
        p.repeats(ended.spans.repeats());
        LOG.debug("{} up to {}: {} bytes, {} blocks", section, ended.end.offset(), ended.bytes, written.size());
        completeCommit(p);
        p.lastRecord(ended.lastMillis);
        p.metrics().sectionDuration.record(Duration.ofNanos(System.nanoTime() - ended.beganNanos));
    }

    private void commit(
            OwnedPartition p, SectionCommit note, OffsetAndMetadata end, Set<TenantId> written)
            throws IOException {
        Section section = note.section();
        OffsetAndMetadata committed = reader.committed(p.log());
        if (committed != null && committed.offset() >= end.offset() && !p.isIgnored(committed)) {
            LOG.warn(
                    "{} was already committed by another process; check whether two "
                            + "block-builders have this partition",
                    section);
            writer.takeBackCompacted(section, written);
            return;
        }
        if (!p.log().isOwned()) {
            // The commit of another section has waited for a rebalance.
            throw new CommitFailedException(
                    "partition %d was reassigned; its new owner will commit".formatted(p.number()));
        }
        BlocksKnown known = p.times().commit(end.offset(), clock.millis());
        reader.commit(
                p.log(),
                new OffsetAndMetadata(
                        end.offset(), end.leaderEpoch(), note.encode() + ' ' + known.encode()));
    }

    /**
     * Completes the last commit, before the next one replaces its note on the flags. The checkpoint
     * comes first: a block without a flag can be merged, and then must never be built again.
     */
    private void completeCommit(OwnedPartition p) throws IOException {
        partitions.checkpoint(p, p.nextOffset());
        Optional<SectionCommit> note = p.flags();
        if (note.isEmpty()) {
            return;
        }
        Section section = note.get().section();
        if (note.get().tenants().isPresent()) {
            writer.deleteFlags(section, note.get().tenants().get());
        } else {
            writer.deleteFlags(section);
        }
        p.flags(Optional.empty());
    }

    @Override
    public void close() {
        try (partitions;
                reader) {
            producer.close(Duration.ofSeconds(5));
        }
        tellStatus();
    }
}
