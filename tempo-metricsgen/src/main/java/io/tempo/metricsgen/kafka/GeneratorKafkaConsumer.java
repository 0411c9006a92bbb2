package io.tempo.metricsgen.kafka;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.Gauge;
import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.config.Config;
import io.tempo.core.ingest.kafka.DuplicateRecordDetector;
import io.tempo.core.ingest.kafka.KafkaUpGauge;
import io.tempo.core.ingest.kafka.LogPartition;
import io.tempo.core.ingest.kafka.LogPositionCheck;
import io.tempo.core.ingest.kafka.PartitionLag;
import io.tempo.core.ingest.kafka.ReadProgress;
import io.tempo.core.ingest.kafka.SpanLogAdmin;
import io.tempo.core.ingest.kafka.SpanLogDecoder;
import io.tempo.core.ingest.kafka.SpanLogListener;
import io.tempo.core.ingest.kafka.SpanLogReader;
import io.tempo.core.ingest.kafka.SpanLogReader.Leave;
import io.tempo.core.ingest.kafka.SpanLogThread;
import io.tempo.core.ingest.kafka.SpanLogTopic;
import io.tempo.core.ingest.kafka.UnreadableRecords;
import io.tempo.core.ingest.kafka.client.KafkaClients;
import io.tempo.core.memory.UsableProcessors;
import io.tempo.core.retry.IntervalTimer;
import io.tempo.core.storage.Concurrently;
import io.tempo.metricsgen.MetricsGenerator;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.WakeupException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;

/**
 * Feeds the span log to the generator, as a member of a consumer group. All spans of a trace are in
 * one partition, so the client and server spans of a request reach the same generator.
 *
 * <p>A partition is read from the group's committed offset. Spans that are too old for metrics are
 * skipped with a seek, which is logged and counted. The records of a poll are processed in
 * parallel, by partition. Thread-safe.
 */
public final class GeneratorKafkaConsumer implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(GeneratorKafkaConsumer.class);

    private static final Duration POLL = Duration.ofMillis(500);
    private static final Duration POLL_DURING_LOOK_BACK = Duration.ofMillis(5);
    private static final Duration COMMIT_EVERY = Duration.ofSeconds(5);
    private static final Duration UPKEEP_EVERY = Duration.ofSeconds(10);
    private static final Duration END = Duration.ofSeconds(10);

    private final GeneratorConsumerSettings settings;
    private final MetricsGenerator generator;
    private final KafkaClients clients;
    private final Clock clock;
    private final SpanLogAdmin admin;
    private final SpanLogThread thread;
    private final UnreadableRecords unreadableRecords;
    private final Counter unreadableBatches;
    private final Counter deletedRecords;
    private final Counter oldRecords;
    private final PartitionLag lag;
    private final CompletableFuture<String> failure = new CompletableFuture<>();

    private final Counter repeatedRecords;

    private final Map<LogPartition, Reading> partitions = new ConcurrentHashMap<>();

    private volatile SpanLogReader reader;
    private Instant upkeep = Instant.EPOCH;

    /** The state of an assigned partition, for one thread at a time. */
    private static final class Reading {
        /**
         * Earlier spans are too old for metrics, and so are their retries; empty before the start.
         */
        OptionalLong oldestOffset = OptionalLong.empty();

        /** The position that Kafka no longer had, which is later than the commit. */
        OptionalLong lostOffset = OptionalLong.empty();

        /** The offset from which Kafka has replaced records that were already read. */
        Optional<OffsetAndMetadata> divergence = Optional.empty();

        Optional<DuplicateRecordDetector> repeats = Optional.empty();
    }

    /**
     * Checks the configuration, without connecting.
     *
     * @param generator receives the spans; it is not closed with this reader
     * @throws IllegalArgumentException naming the invalid configuration key
     */
    public GeneratorKafkaConsumer(
            Config config, MetricsGenerator generator, Clock clock, MeterRegistry registry) {
        this(
                GeneratorConsumerSettings.of(config),
                generator,
                KafkaClients.REAL,
                clock,
                System::nanoTime,
                registry);
    }

    GeneratorKafkaConsumer(
            GeneratorConsumerSettings settings,
            MetricsGenerator generator,
            KafkaClients clients,
            Clock clock,
            LongSupplier nanoTime,
            MeterRegistry registry) {
        settings.consumer(); // fail now, not in the background
        this.settings = settings;
        this.generator = generator;
        this.clients = clients;
        this.clock = clock;
        admin = new SpanLogAdmin(settings.kafka(), clients, nanoTime);
        thread = new SpanLogThread("metrics-generator", settings.kafka(), admin, new Work());
        KafkaUpGauge.register(registry, () -> thread.problem().isEmpty());
        unreadableRecords =
                new UnreadableRecords(
                        dropped(registry, "decoding_failed"), dropped(registry, "invalid_tenant"));
        unreadableBatches = dropped(registry, "unreadable_batch");
        deletedRecords = dropped(registry, "deleted");
        oldRecords = dropped(registry, "too_old");
        repeatedRecords = DuplicateRecordDetector.counter(registry);
        lag = new PartitionLag(settings.group(), registry);
        Gauge.builder("tempo_metrics_generator_assigned_partitions", partitions, Map::size)
                .register(registry);
    }

    private static Counter dropped(MeterRegistry registry, String reason) {
        return registry.counter("tempo_metrics_generator_records_dropped_total", "reason", reason);
    }

    /**
     * Checks the configuration, without connecting.
     *
     * @throws IllegalArgumentException naming the invalid key
     */
    public static void check(Config config) {
        GeneratorConsumerSettings.of(config).consumer();
    }

    /** Starts reading in the background; Kafka need not be reachable yet. */
    public void start() {
        thread.start();
    }

    /** Why the log is not being read; empty if the reader is healthy. */
    public Optional<String> unreadyReason() {
        SpanLogReader now = reader;
        return thread.problem()
                .or(() ->
                        now != null && now.joined()
                                ? Optional.empty()
                                : Optional.of(
                                        "group %s has not assigned partitions to this instance yet"
                                                .formatted(settings.group())));
    }

    /** Completes with a one-line reason if the reader fails permanently. */
    public CompletableFuture<String> failure() {
        return failure;
    }

    private final class Work implements SpanLogThread.Component, SpanLogListener {

        @Override
        public void run(SpanLogTopic topic) throws InterruptedException {
            SpanLogReader mine =
                    new SpanLogReader(
                            settings.kafka(),
                            clients,
                            clients.consumer(settings.consumer()),
                            admin,
                            unreadableBatches,
                            clock);
            boolean orderly = false;
            try {
                mine.commitTakenEvery(COMMIT_EVERY);
                mine.join(this);
                reader = mine;
                thread.connected();
                while (!thread.isStopping()) {
                    step(mine);
                }
                orderly = true;
            } catch (WakeupException e) {
                orderly = true; // to stop
            } finally {
                Leave leave = settings.leaveOnClose() ? Leave.AT_ONCE : Leave.IF_NOT_BACK;
                if (orderly) {
                    mine.close(leave);
                } else {
                    mine.abandon(Leave.IF_NOT_BACK);
                }
            }
        }

        @Override
        public boolean replaced() {
            String reason =
                    "another process has joined the group "
                            + settings.group()
                            + " as "
                            + settings.instance()
                            + ": each needs its own metrics_generator.instance_id";
            thread.problem(reason);
            failure.complete(reason);
            return false;
        }

        @Override
        public void assigned(LogPartition partition) {
            partitions.put(partition, new Reading());
        }

        @Override
        public void revoked(LogPartition partition) {
            partitions.remove(partition);
            lag.remove(partition.number());
        }
    }

    /** Polls once, for at most half a second. */
    private void step(SpanLogReader from) throws InterruptedException {
        partitions.forEach((partition, reading) -> {
            if (reading.oldestOffset.isEmpty()) {
                reading.oldestOffset = findStart(from, partition, reading);
            }
        });
        try {
            // Records wait only for their look-back, which goes on between polls.
            from.poll(
                    partitions.keySet().stream().allMatch(LogPartition::isEmpty)
                            ? POLL
                            : POLL_DURING_LOOK_BACK);
        } catch (OffsetOutOfRangeException e) {
            from.beginAnew(e.partitions());
            partitions.forEach((partition, reading) -> {
                Long lost = e.offsetOutOfRangePartitions().get(partition.topicPartition());
                if (lost != null) {
                    reading.lostOffset = OptionalLong.of(lost);
                    reading.divergence = LogPositionCheck.divergence(e, partition.topicPartition());
                }
            });
        }
        partitions.forEach((partition, reading) -> lookBack(from, partition, reading));
        takeAll();
        if (IntervalTimer.hasPassed(UPKEEP_EVERY, upkeep, clock.instant())) {
            upkeep = clock.instant();
            from.lookForOwners(settings.group());
            tellLag();
        }
    }

    /**
     * Begins to read; returns the first offset that is recent enough, or empty if Kafka does not
     * tell.
     */
    private OptionalLong findStart(SpanLogReader from, LogPartition partition, Reading reading) {
        OptionalLong lost = reading.lostOffset;
        if (!from.hasLeader(partition)) {
            return OptionalLong.empty();
        }
        try {
            long oldest = clock.millis() - generator.longestSlack().toMillis();
            long oldestOffset = from.times().firstSince(partition.topicPartition(), oldest);
            OffsetAndMetadata committed = from.committed(partition);
            OffsetAndMetadata start =
                    reading.divergence
                            .or(() ->
                                    Optional.ofNullable(committed)
                                            .filter(at -> at.offset() > oldestOffset)
                                            .map(at -> from.intactUpTo(partition, at)))
                            .filter(at -> at.offset() > oldestOffset)
                            .orElse(new OffsetAndMetadata(oldestOffset));
            if (lost.isPresent() || committed != null) {
                long next = lost.orElseGet(() -> committed.offset());
                reportSkipped(from, partition, next, start.offset());
            }
            log.info("Reading {} from offset {}", partition.topicPartition(), start.offset());
            from.read(partition, start);
            return OptionalLong.of(oldestOffset);
        } catch (RetriableException e) {
            log.debug("Cannot find the start offset of {} yet", partition.topicPartition(), e);
            return OptionalLong.empty();
        }
    }

    private void reportSkipped(SpanLogReader from, LogPartition partition, long next, long start) {
        if (next >= start) {
            return;
        }
        long retained = from.reportDeleted(partition.topicPartition(), next, deletedRecords);
        if (retained < start) {
            oldRecords.increment((double) (start - retained));
            log.warn(
                    "Skipping offsets {} to {} of {}, which are older than"
                            + " metrics_ingestion_time_range_slack",
                    retained,
                    start - 1,
                    partition.topicPartition());
        }
    }

    private void lookBack(SpanLogReader from, LogPartition partition, Reading reading) {
        ConsumerRecord<byte[], byte[]> record = partition.peek();
        if (record != null && reading.repeats.isEmpty() && from.hasLeader(partition)) {
            try {
                reading.repeats =
                        from.lookBack(partition, record, reading.oldestOffset.orElseThrow());
            } catch (RetriableException e) {
                log.debug(
                        "Cannot read the earlier records of {} yet", partition.topicPartition(), e);
            }
        }
    }

    private void takeAll() throws InterruptedException {
        List<LogPartition> fetched =
                partitions.keySet().stream().filter(p -> !p.isEmpty()).toList();
        Concurrently.forEachInterruptibly(
                fetched,
                UsableProcessors.count(),
                partition ->
                        partitions
                                .get(partition)
                                .repeats
                                .ifPresent(repeats -> take(partition, repeats)));
    }

    private void take(LogPartition partition, DuplicateRecordDetector repeats) {
        SpanLogDecoder decoder = new SpanLogDecoder(unreadableRecords, settings.otlp());
        ConsumerRecord<byte[], byte[]> record = partition.peek();
        while (record != null) {
            if (repeats.add(record)) {
                decoder.decode(record)
                        .filter(decoded -> !decoded.content().skipMetricsGeneration())
                        .ifPresent(decoded ->
                                generator.add(decoded.tenant(), decoded.content().spans()));
            } else {
                repeatedRecords.increment();
            }
            partition.take();
            record = partition.peek();
        }
    }

    private void tellLag() throws InterruptedException {
        long asked = clock.millis();
        Map<Integer, Long> ends = Map.of();
        try {
            ends = admin.ends(partitions.keySet().stream().map(LogPartition::number).toList());
        } catch (KafkaException e) {
            log.debug("Cannot fetch the end offsets of partitions", e);
        }
        for (LogPartition partition : partitions.keySet()) {
            ReadProgress progress = partition.progress();
            Long end = ends.get(partition.number());
            if (end != null) {
                progress.ended(end, asked);
            }
            if (progress.position() >= 0 && progress.end() >= 0) {
                lag.update(partition.number(), progress.backlog(), progress.behind(asked));
            }
        }
    }

    /** Stops reading and commits offsets. Leaves the group if the settings say so. */
    @Override
    public void close() {
        thread.close(
                END,
                () -> {
                    SpanLogReader last = reader;
                    if (last != null) {
                        last.wakeup();
                    }
                });
        lag.close();
    }
}
