package io.tempo.livestore.kafka;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.MultiGauge;
import io.micrometer.core.instrument.Tags;
import io.tempo.core.config.Config;
import io.tempo.core.ingest.kafka.ConsumerGroups;
import io.tempo.core.ingest.kafka.DuplicateRecordDetector;
import io.tempo.core.ingest.kafka.KafkaUpGauge;
import io.tempo.core.ingest.kafka.LiveStoreStatus;
import io.tempo.core.ingest.kafka.LogPartition;
import io.tempo.core.ingest.kafka.OldestHeldOffset;
import io.tempo.core.ingest.kafka.PartitionLag;
import io.tempo.core.ingest.kafka.ReadProgress;
import io.tempo.core.ingest.kafka.Section;
import io.tempo.core.ingest.kafka.SpanLogAdmin;
import io.tempo.core.ingest.kafka.SpanLogReader;
import io.tempo.core.ingest.kafka.SpanLogReader.Leave;
import io.tempo.core.ingest.kafka.SpanLogThread;
import io.tempo.core.ingest.kafka.SpanLogTopic;
import io.tempo.core.ingest.kafka.UnreadableRecords;
import io.tempo.core.ingest.kafka.client.KafkaClients;
import io.tempo.core.memory.UsableProcessors;
import io.tempo.core.model.TenantId;
import io.tempo.core.recent.RecentPartitions;
import io.tempo.core.recent.RecentPartitions.NotOwnedException;
import io.tempo.core.recent.RecentPartitions.Opened;
import io.tempo.core.recent.RecentView;
import io.tempo.core.tasks.PeriodicTask;
import io.tempo.livestore.LiveStoreSettings;
import io.tempo.livestore.SectionStores;
import io.tempo.livestore.TenantPolicy;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.WakeupException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.function.BooleanSupplier;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * A live-store over Kafka: a member of the consumer group of its zone, whose members share out the
 * partitions of the span log, each reading its own. Thread-safe.
 *
 * <p>Membership is static (KIP-345), with the instance id as name, and assignment is sticky and
 * cooperative: others go on reading while one comes or goes. Partitions of an instance that is
 * killed move to others after 20 seconds; one that is back before has them again, and nobody else
 * reads anything twice. An instance that stops orderly leaves at once if {@code
 * live_store.remove_owner_on_shutdown} says so, as when it is not to come back; otherwise its
 * partitions wait for it in the same way. A partition that comes is read from where all that
 * queries may ask for begins; until that is done, its lag says that it is not.
 */
public final class KafkaLiveStore implements RecentPartitions, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(KafkaLiveStore.class);

    private static final Duration END = Duration.ofSeconds(20);

    /** Of the times that Kafka is asked for the end of the log, those when it is asked for more. */
    private static final int ASK_MORE_EVERY = 10;

    private final KafkaLiveStoreSettings settings;
    private final SectionStores stores;
    private final KafkaClients clients;
    private final SpanLogAdmin admin;
    private final LogWatch watch;
    private final CatchUp catchUp;
    private final PartitionLag lag;
    private final MultiGauge ownedGauge;
    private final MultiGauge unstoredGauge;
    private final UnreadableRecords unreadable;
    private final Counter unreadableBatches;
    private final Counter deletedRecords;
    private final Counter truncatedRecords;
    private final Counter repeatedRecords;
    private final Clock clock;
    private final LongSupplier nanoTime;
    private final Map<Integer, OwnedPartition> partitions = new ConcurrentHashMap<>();
    private final ExecutorService takers =
            Executors.newFixedThreadPool(
                    UsableProcessors.count(),
                    Thread.ofPlatform().daemon().name("live-store-take-", 0).factory());
    private final PeriodicTask upkeep;
    private final SpanLogThread thread;
    private volatile SpanLogReader reader;
    private volatile boolean crash;
    private volatile BooleanSupplier leaves = () -> false;
    private int asked;

    /**
     * @param advertisedAddress host:port at which queriers reach this process by gRPC; see {@link
     *     AdvertisedAddress}
     * @throws IllegalArgumentException naming what is missing or wrong in the configuration
     */
    public KafkaLiveStore(
            Config config,
            TenantPolicy policy,
            LiveStoreSettings settings,
            String advertisedAddress,
            Clock clock,
            MeterRegistry registry) {
        this(
                KafkaLiveStoreSettings.of(config, advertisedAddress),
                new SectionStores(settings, policy, clock, registry),
                KafkaClients.REAL,
                clock,
                System::nanoTime,
                registry);
    }

    KafkaLiveStore(
            KafkaLiveStoreSettings settings,
            SectionStores stores,
            KafkaClients clients,
            Clock clock,
            LongSupplier nanoTime,
            MeterRegistry registry) {
        settings.consumer(1); // complains now, not in the background
        this.settings = settings;
        this.stores = stores;
        this.clock = clock;
        this.nanoTime = nanoTime;
        this.clients = clients;
        this.admin = new SpanLogAdmin(settings.kafka(), clients, nanoTime);
        this.watch = new LogWatch(settings, admin, clock);
        this.catchUp = new CatchUp(settings, clock, registry);
        this.lag = new PartitionLag(settings.group(), registry);
        this.unstoredGauge =
                MultiGauge.builder("tempo_live_store_unstored_age_seconds")
                        .register(registry);
        this.ownedGauge =
                MultiGauge.builder("tempo_live_store_partition_owned")
                        .tag("zone", settings.group())
                        .register(registry);
        this.unreadable =
                new UnreadableRecords(
                        dropped(registry, "decoding_failed"), dropped(registry, "invalid_tenant"));
        this.repeatedRecords = DuplicateRecordDetector.counter(registry);
        this.unreadableBatches = dropped(registry, "unreadable_batch");
        this.deletedRecords = dropped(registry, "deleted");
        this.truncatedRecords = dropped(registry, "truncated");
        this.thread = new SpanLogThread("live-store-poll", settings.kafka(), admin, new Work());
        KafkaUpGauge.register(registry, () -> thread.problem().isEmpty());
        this.upkeep =
                new PeriodicTask(
                        "live-store-upkeep",
                        "Cannot fetch the offsets of the span log",
                        registry,
                        this::tryUpkeep);
    }

    private static Counter dropped(MeterRegistry registry, String reason) {
        return registry.counter("tempo_live_store_records_dropped_total", "reason", reason);
    }

    /**
     * Joins the group in the background, as soon as Kafka is there.
     *
     * @throws IOException naming the directory of local blocks, if it cannot be used
     */
    public void start() throws IOException {
        String instance = settings.member().instance();
        if (!ConsumerGroups.isNumbered(instance)) {
            LOG.warn(
                    "Live-store {} reads all partitions by itself. To share them, give the live-stores of a"
                            + " zone ids that differ only in a number, such as store-0 and store-1 (live_store.ring.instance_id)",
                    instance);
        }
        stores.start();
        thread.start();
        upkeep.start(settings.askInterval());
    }

    /**
     * Makes an orderly stop leave the group at once whenever {@code condition} holds then, even
     * without {@code live_store.remove_owner_on_shutdown}.
     */
    public void leaveGroupIf(BooleanSupplier condition) {
        leaves = condition;
    }

    // ---- queries ----

    @Override
    public Opened open(TenantId tenant, int partition, Predicate<UUID> stored)
            throws NotOwnedException {
        OwnedPartition owned = partitions.get(partition);
        if (owned == null) {
            throw new NotOwnedException(partition);
        }
        // First the lag: what comes in between is then in the view, and not missing.
        Duration behind = owned.log().progress().lag(clock.millis());
        // It may go to another process at any time.
        RecentView view =
                owned.store()
                        .open(tenant, stored)
                        .orElseThrow(() -> new NotOwnedException(partition));
        return new Opened(view, behind, owned.log().progress().isCutOff(clock.millis()));
    }

    @Override
    public int partitionCount() {
        return partitions.size();
    }

    /** Heap bytes of all spans that it has in memory. */
    public long memoryBytes() {
        return stores.memoryBytes();
    }

    /** Why it is not ready to be asked; empty if it is. */
    public Optional<String> unreadyReason() {
        return thread.problem()
                .or(watch::forbidden)
                .or(() -> catchUp.missing().map(m -> "the live-store is not ready: " + m));
    }

    /** Whether it is unready only because it has not read its partitions yet. */
    public boolean isCatchingUp() {
        return thread.problem().or(watch::forbidden).isEmpty() && catchUp.missing().isPresent();
    }
    /** The ID of the topic that it reads, if the brokers have told it. Does not block. */
    public Optional<String> topicId() {
        return SpanLogTopic.text(admin.topic());
    }

    /** What it reads and holds. */
    public LiveStoreStatus status() {
        long now = clock.millis();
        List<LiveStoreStatus.Partition> all = new ArrayList<>();
        for (OwnedPartition owned : partitions.values()) {
            ReadProgress progress = owned.log().progress();
            all.add(
                    new LiveStoreStatus.Partition(
                            owned.log().number(),
                            progress.hasCaughtUp()
                                    ? LiveStoreStatus.State.RUNNING
                                    : LiveStoreStatus.State.REPLAYING,
                            watch.begin(owned.log().number()),
                            owned.log().committed(),
                            progress.position(),
                            progress.end(),
                            progress.lag(now),
                            owned.sections().count(),
                            owned.sections().firstOffset().orElse(-1)));
        }
        all.sort(Comparator.comparingInt(LiveStoreStatus.Partition::partition));
        return new LiveStoreStatus(
                settings.member(),
                settings.group(),
                settings.kafka().topic(),
                unreadyReason().orElse(""),
                all);
    }

    // ---- the thread that polls ----

    private final class Work implements SpanLogThread.Component {

        @Override
        public void run(SpanLogTopic topic) throws InterruptedException {
            watch.forgetFormerAddress();
            LogConsumer consumer =
                    new LogConsumer(settings, stores, watch, unreadable, repeatedRecords, deletedRecords, truncatedRecords, takers, clock, partitions);
            SpanLogReader mine =
                    new SpanLogReader(
                            settings.kafka(),
                            clients,
                            clients.consumer(settings.consumer(topic.partitions())),
                            admin,
                            unreadableBatches,
                            clock);
            boolean orderly = false;
            try {
                mine.commitTakenEvery(settings.commitInterval());
                mine.join(consumer);
                reader = mine;
                thread.connected();
                while (!thread.isStopping()) {
                    consumer.step(mine);
                }
                orderly = true;
            } catch (WakeupException e) {
                orderly = true; // to stop
            } finally {
                end(mine, orderly);
            }
        }

        private void end(SpanLogReader mine, boolean orderly) {
            if (orderly && !crash) {
                boolean forGood = settings.leaveOnClose() || leaves.getAsBoolean();
                mine.close(forGood ? Leave.AT_ONCE : Leave.IF_NOT_BACK);
            } else {
                mine.abandon(Leave.IF_NOT_BACK);
            }
        }

        /**
         * Waits until no process is a member by the name of this one. Whoever joined last goes on
         * reading: two that take the name from each other would both replay for ever.
         */
        @Override
        public boolean replaced() throws InterruptedException {
            thread.problem(
                    "another process has joined as "
                            + settings.member().instance()
                            + "; each needs its own live_store.ring.instance_id. Reading is"
                            + " paused until the other process leaves");
            boolean taken = true;
            while (taken && !thread.isStopping()) {
                thread.pause();
                try {
                    taken = watch.isNameTaken();
                } catch (KafkaException e) {
                    LOG.debug("Cannot list the group's members", e);
                }
            }
            return true;
        }
    }

    // ---- upkeep ----

    private void tryUpkeep() throws IOException {
        try {
            upkeep();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        } catch (KafkaException e) {
            throw new IOException(e.toString(), e);
        }
    }

    private void upkeep() throws InterruptedException {
        SpanLogReader now = reader;
        List<OwnedPartition> owned = List.copyOf(partitions.values());
        List<LogPartition> logs = owned.stream().map(OwnedPartition::log).toList();
        if (now == null) {
            return;
        }
        if (asked++ % ASK_MORE_EVERY == 0) {
            watch.askMore(logs);
            now.lookForOwners(settings.group());
        }
        watch.askEnds(logs);
        catchUp.look(now.joined(), logs);
        owned.forEach(this::letGo);
        owned.forEach(this::reportHeld);
        tellLag(owned);
    }

    private void letGo(OwnedPartition partition) {
        OptionalLong inBlocks = watch.inBlocks(partition.log().number());
        if (inBlocks.isEmpty()) {
            return;
        }
        Set<Section> old =
                partition.sections().takeOld(clock.instant(), nanoTime.getAsLong(), inBlocks.getAsLong());
        if (!old.isEmpty()) {
            partition.store().letGo(old::contains);
        }
    }

    /** Tells redactions, through the next commit, which spans are gone from memory and disk. */
    private void reportHeld(OwnedPartition partition) {
        // Before the sections, since a record that is taken in between may begin one.
        long position = partition.log().progress().position();
        OptionalLong first = partition.sections().firstOffset();
        OptionalLong inBlocks = watch.inBlocks(partition.log().number());
        if (first.isEmpty() && inBlocks.isPresent() && position >= inBlocks.getAsLong()) {
            first = inBlocks; // an idle partition
        }
        if (first.isPresent() && !stores.hasFilesOfClosedStores()) {
            long offset = Math.min(first.getAsLong(), partition.store().firstOffset());
            partition.log().setMetadata(new OldestHeldOffset(offset, settings.member().instance()).encode());
        }
    }

    private MultiGauge.Row<?> unstoredRow(int partition) {
        return MultiGauge.Row.of(
                Tags.of("partition", Integer.toString(partition)),
                () -> {
                    OwnedPartition owned = partitions.get(partition);
                    long inBlocks = watch.inBlocks(partition).orElse(0);
                    return owned == null
                            ? 0
                            : owned.sections().ageFrom(inBlocks, clock.instant()).toSeconds();
                });
    }

    private void tellLag(List<OwnedPartition> owned) {
        Duration interval = settings.kafka().consumerGroupLagMetricUpdateInterval();
        lag.retain(Set.copyOf(partitions.keySet()));
        unstoredGauge.register(partitions.keySet().stream().map(this::unstoredRow).toList());
        ownedGauge.register(
                partitions.keySet().stream()
                        .map(p -> MultiGauge.Row.of(Tags.of("partition", p.toString()), () -> 1))
                        .toList());
        Instant now = clock.instant();
        if (interval.isZero()) {
            return;
        }
        for (OwnedPartition partition : owned) {
            ReadProgress progress = partition.log().progress();
            if (progress.position() >= 0 && progress.end() >= 0) {
                long committed = partition.log().committed();
                lag.update(
                        partition.log().number(),
                        progress.end() - (committed < 0 ? progress.position() : committed),
                        progress.behind(now.toEpochMilli()));
            }
        }
    }

    // ---- the end ----

    /** Stops reading, commits, and leaves the group for good or for a while; see the class. */
    @Override
    public void close() {
        upkeep.close();
        thread.close(END, this::wakeup);
        takers.shutdown();
        lag.close();
        stores.close();
    }

    private void wakeup() {
        SpanLogReader last = reader;
        if (last != null) {
            last.wakeup();
        }
    }

    /** Ends as a process that is killed, as far as Kafka can tell. */
    void abandon() {
        crash = true;
        close();
    }
}
