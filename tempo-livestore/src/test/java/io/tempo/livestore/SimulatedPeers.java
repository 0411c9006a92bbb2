package io.tempo.livestore;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.config.PeersConfig;
import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.RecentRequests;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.peers.Member;
import io.tempo.core.peers.MembershipSnapshot;
import io.tempo.core.peers.NonPeerDetector;
import io.tempo.core.peers.PeerCalls;
import io.tempo.core.peers.PeerLifecycle;
import io.tempo.core.peers.PeerSharedStorage;
import io.tempo.core.peers.PeerTimings;
import io.tempo.core.peers.PushOutcome;
import io.tempo.core.peers.TraceRouter;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.recent.RecentPartitions;
import io.tempo.core.recent.RecentView;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.BlockListPoller;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.blocks.KnownBlocks;
import io.tempo.core.storage.blocks.PollSettings;
import io.tempo.core.storage.lease.SharedState;
import io.tempo.core.testing.FaultyObjectStore;
import io.tempo.core.testing.MemoryObjectStore;
import io.tempo.core.testing.MutableClock;
import io.tempo.livestore.LiveStoreKit.SpanKey;
import io.tempo.livestore.bucketlog.LogWriteScheduling;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Instances with real live stores, logs and blocks over a simulated bucket, network and clock. Only
 * one instance runs at a time. To pause one in the middle of a step, a test lets the others run
 * from within one of its requests to the bucket.
 */
final class SimulatedPeers implements AutoCloseable {
    static final TenantId TENANT = LiveStoreKit.TENANT;
    static final Duration TICK = Duration.ofSeconds(5);

    private static final Duration TIMEOUT = Duration.ofSeconds(45);
    private static final Duration POLL = Duration.ofSeconds(20);
    private static final Instant START = Instant.parse("2026-01-01T00:00:00Z");

    /** The key of the scheduler's lease. */
    static final String LEASE = "backend-scheduler.json";

    private final MutableClock bucketClock = new MutableClock(START);
    final MemoryObjectStore bucket = new MemoryObjectStore(bucketClock);
    final List<Instance> instances = new ArrayList<>();
    final Set<SpanKey> acknowledged = new HashSet<>();

    /** Spans whose owner stalled after it had taken them, so that another instance stood in. */
    final Set<SpanKey> stalled = new HashSet<>();

    final Random random;

    /** The first {@link Instance#atRequest} of instances that start from now on. */
    Request atRequest = _ -> {};

    /** Whether instances that start from now on have the right time. */
    boolean clocksAgree;

    /** Pairs of instances that cannot reach each other. */
    final Set<Set<Instance>> partitions = new HashSet<>();

    private final Set<String> silentAddresses = new HashSet<>();
    private final Path folder;
    private final BlockStore reader = blockStore(new FaultyObjectStore(bucket));
    private final Map<UUID, Map<SpanKey, Integer>> blockContents = new HashMap<>();
    private final ColumnCache columns = new ColumnCache(1 << 20);
    private Duration elapsed = Duration.ZERO;
    private int disks;
    private long spans;

    /** Sees a request to the bucket, and may make it fail. */
    @FunctionalInterface
    interface Request {
        void intercept(String key) throws IOException;
    }

    /** A step of an instance. */
    @FunctionalInterface
    interface Step {
        void run() throws IOException, InterruptedException, IngestBackpressureException;
    }

    /**
     * The answer to a query for all spans.
     *
     * @param spans how often each was found
     * @param missing why it is partial
     */
    record Answer(Map<SpanKey, Integer> spans, List<String> missing) {}

    SimulatedPeers(Path folder, long seed) {
        this.folder = folder;
        this.random = new Random(seed);
    }

    private static BlockStore blockStore(FaultyObjectStore objects) {
        return new BlockStore(objects, 1 << 20, 1 << 20, new ColumnCache(1 << 20));
    }

    /** Starts an instance with an empty disk and a new address. */
    Instance start(PeersConfig.Log log) {
        String disk = "disk-" + disks++;
        return start(log, disk, disk + ":9095");
    }

    Instance start(PeersConfig.Log log, String disk, String address) {
        return start(log, disk, address, disk);
    }

    Instance start(PeersConfig.Log log, String disk, String address, String name) {
        return start(new Instance(bucket, log, disk, address), name);
    }

    /** Starts an instance of another installation, which has a bucket of its own. */
    Instance startStranger(String address) {
        String disk = "stranger-" + disks++;
        return start(
                new Instance(new MemoryObjectStore(), PeersConfig.Log.BUCKET, disk, address), disk);
    }

    private Instance start(Instance instance, String name) {
        instances.add(instance);
        instance.step(() -> instance.join(name));
        return instance;
    }

    Duration elapsed() {
        return elapsed;
    }

    /** The instances that can take a step now. */
    List<Instance> running() {
        return instances.stream().filter(Instance::isRunnable).toList();
    }

    /** Advances all clocks by a tick. */
    void advance() {
        advance(TICK);
    }

    void advance(Duration time) {
        elapsed = elapsed.plus(time);
        bucketClock.advance(time);
        instances.forEach(instance -> instance.clock.advance(time));
    }

    /** Lets time pass, in which all running instances do their periodic work. */
    void pass(Duration time) {
        for (long tick = 0; tick < time.dividedBy(TICK); tick++) {
            advance();
            running().forEach(instance -> instance.periodic().forEach(instance::step));
        }
    }

    /** A request with one new span for each of some traces. */
    byte[] request(long... traces) {
        ByteArrayOutputStream request = new ByteArrayOutputStream();
        for (long trace : traces) {
            request.writeBytes(Requests.trace(trace, ++spans, 1, START.plus(elapsed)));
        }
        return request.toByteArray();
    }

    /** Stores a request in a block, as a process without peers does when it stops. */
    void storeAsSingleProcess(byte[] request, Path disk)
            throws IOException, IngestBackpressureException {
        try (LiveStore single =
                new LiveStore(
                        Instance.settings(disk),
                        new FixedPolicy(TenantPolicy.Limits.NONE, List.of()),
                        new LiveStore.Backend(reader, new BlockList(bucketClock)),
                        bucketClock,
                        new SimpleMeterRegistry())) {
            single.start();
            single.push(TENANT, LiveStoreKit.batch(request));
            assertThat(single.stop(LiveStoreKit.LONG)).isTrue();
        }
        acknowledged.addAll(LiveStoreKit.keys(request));
    }

    /** The spans of the live blocks in the bucket. */
    Map<SpanKey, Integer> stored() throws IOException {
        BlockList list = new BlockList(new MutableClock(START));
        for (UUID block : reader.list(TENANT).live()) {
            list.add(TENANT, reader.meta(TENANT, block));
        }
        Map<SpanKey, Integer> found = new HashMap<>();
        for (BlockMeta meta : list.blocks(TENANT).live()) {
            addStored(meta, found);
        }
        return found;
    }

    private void addStored(BlockMeta meta, Map<SpanKey, Integer> found) throws IOException {
        if (!blockContents.containsKey(meta.blockId())) {
            Map<SpanKey, Integer> content = new HashMap<>();
            LiveStoreKit.addAll(reader.open(meta), content);
            blockContents.put(meta.blockId(), content);
        }
        blockContents.get(meta.blockId()).forEach((span, n) -> found.merge(span, n, Integer::sum));
    }

    /** Asserts that no span is there twice, and no acknowledged one is absent. */
    void assertExact(Map<SpanKey, Integer> found) {
        assertThat(
                        found.keySet().stream()
                                .filter(s -> found.get(s) > (stalled.contains(s) ? 2 : 1)))
                .as("duplicates")
                .isEmpty();
        assertThat(acknowledged.stream().filter(span -> !found.containsKey(span)))
                .as("acknowledged spans that are absent")
                .isEmpty();
    }

    /** Asserts that an instance's answer is not partial, and exact. */
    void assertWhole(Instance instance) throws IOException {
        Answer answer = instance.query();
        assertThat(answer.missing()).isEmpty();
        assertThat(answer.spans()).isNotEmpty();
        assertExact(answer.spans());
    }

    @Override
    public void close() {
        instances.forEach(Instance::kill);
    }

    /** One process. */
    final class Instance implements PeerCalls {
        final PeersConfig.Log log;
        final String disk;
        final String address;
        final FaultyObjectStore objects;
        final MeterRegistry metrics = new SimpleMeterRegistry();
        final BlockList blocks;
        final PeerLiveStore store;
        final PeerLifecycle peer;

        /** Runs before and after each request to the bucket. */
        Request atRequest = SimulatedPeers.this.atRequest;

        boolean storeDown;
        boolean paused;
        boolean dead;

        final MutableClock clock;
        private final BlockListPoller poller;
        private final TraceRouter router;
        private Duration polled = Duration.ZERO;
        private boolean busy;

        private Instance(ObjectStore bucket, PeersConfig.Log log, String disk, String address) {
            this.objects = new FaultyObjectStore(bucket);
            this.log = log;
            this.disk = disk;
            this.address = address;
            // Wall clocks are up to half an hour apart, and monotonic ones have any origin.
            int error = clocksAgree ? 0 : random.nextInt(-900, 900);
            clock = new MutableClock(START.plus(elapsed).plusSeconds(error));
            long origin = random.nextLong();
            objects.failWhen((_, key) -> request(key));
            objects.loseAnswerWhen((_, key) -> request(key));
            BlockStore backend = new BlockStore(objects, 1 << 20, 1 << 20, columns);
            blocks = new BlockList(clock);
            poller =
                    new BlockListPoller(backend, blocks, pollSettings(), _ -> true, clock, metrics);
            Path directory = folder.resolve(disk);
            store =
                    new PeerLiveStore(
                            settings(directory),
                            new FixedPolicy(TenantPolicy.Limits.NONE, List.of()),
                            new LiveStore.Backend(backend, blocks),
                            new PeerLiveStore.Options(
                                    log,
                                    directory.resolve("scratch"),
                                    POLL.multipliedBy(3),
                                    new LogWriteScheduling(
                                            Duration.ZERO, Duration.ZERO, Runnable::run, 1),
                                    LiveStoreKit.LONG,
                                    1,
                                    false,
                                    () -> elapsed.toNanos()),
                            clock,
                            metrics);
            LongSupplier nanoTime = () -> origin + elapsed.toNanos();
            NonPeerDetector lease =
                    new NonPeerDetector(new SharedState(objects, LEASE, disk, clock), _ -> false);
            peer =
                    new PeerLifecycle(
                            new PeerSharedStorage(objects, poller, lease, 1),
                            store,
                            new RecentRequests(1 << 20, nanoTime, metrics.counter("repeated")),
                            this,
                            new PeerTimings(TIMEOUT, nanoTime),
                            () -> new UUID(random.nextLong(), random.nextLong()));
            router = new TraceRouter(peer, this, Runnable::run, metrics);
        }

        private static PollSettings pollSettings() {
            return new PollSettings(
                    POLL, 1, 1, true, Duration.ZERO, Duration.ZERO, 0, 0, false, Duration.ZERO);
        }

        private static LiveStoreSettings settings(Path directory) {
            return new LiveStoreSettings(
                    directory,
                    Duration.ofDays(60),
                    Duration.ofSeconds(1),
                    TICK,
                    Duration.ofSeconds(12),
                    Duration.ofSeconds(30),
                    Duration.ofSeconds(20),
                    1 << 20,
                    0,
                    64 << 20,
                    1,
                    1,
                    Duration.ofSeconds(10),
                    Duration.ZERO,
                    BlockVersion.VPARQUET5,
                    0.01,
                    1024,
                    1 << 20);
        }

        private void request(String key) throws IOException {
            if (!dead) {
                atRequest.intercept(key);
            }
            if (dead || storeDown) {
                throw new IOException("simulated failure");
            }
        }

        private void join(String name) throws IOException, InterruptedException {
            peer.join(name, address, log, "test", store);
            awaitIdle();
            peer.heartbeat();
            peer.maintain();
        }

        private void awaitIdle() throws InterruptedException {
            assertThat(store.liveStore().orElseThrow().awaitIdle(LiveStoreKit.LONG)).isTrue();
        }

        boolean hasEnded() {
            return dead && !busy;
        }

        boolean isRunnable() {
            return !dead && !paused && !busy;
        }

        /** Runs a step; returns whether it succeeded and the process survived it. */
        boolean step(Step step) {
            if (!isRunnable()) {
                return false;
            }
            busy = true;
            try {
                step.run();
                return !dead;
            } catch (IOException | IngestBackpressureException expected) {
                return false;
            } catch (InterruptedException e) {
                throw new AssertionError(e);
            } finally {
                busy = false;
                if (dead || peer.self().isEmpty()) {
                    kill();
                }
            }
        }

        /** The work that timers do in a server. */
        List<Step> periodic() {
            return List.of(
                    peer::heartbeat,
                    peer::maintain,
                    peer::takeOverMissing,
                    this::sweep,
                    this::poll);
        }

        private void sweep() throws InterruptedException {
            store.liveStore().orElseThrow().sweep();
            awaitIdle();
        }

        private void poll() throws IOException {
            if (elapsed.minus(polled).compareTo(POLL) >= 0) {
                poller.poll();
                polled = elapsed;
            }
        }

        void kill() {
            dead = true;
            store.close();
        }

        /** The host is gone too, so that calls get no answer instead of a refusal. */
        void loseHost() {
            kill();
            silentAddresses.add(address);
        }

        /** SIGTERM; returns whether it left in order. */
        boolean leave() {
            boolean left = step(peer::leave);
            kill();
            return left;
        }

        /** Sends a request of another tenant, which queries here do not ask for. */
        void send(TenantId tenant, byte[] request) {
            assertThat(step(() -> router.push(tenant, LiveStoreKit.batch(request)))).isTrue();
        }

        /** Turns all recent spans into stored blocks. */
        void flush() {
            store.liveStore().orElseThrow().flush();
            step(this::awaitIdle);
        }

        /** Sends a request to this instance; returns whether it was acknowledged. */
        boolean send(byte[] request) {
            boolean ok = step(() -> router.push(TENANT, LiveStoreKit.batch(request)));
            if (ok) {
                acknowledged.addAll(LiveStoreKit.keys(request));
            }
            return ok;
        }

        /** Asks for all spans, as a query-frontend does. */
        Answer query() throws IOException {
            MembershipSnapshot snapshot = peer.membership();
            KnownBlocks known = blocks.known(TENANT);
            Answer answer = new Answer(new HashMap<>(), new ArrayList<>(known.missing()));
            snapshot.doubt().ifPresent(answer.missing::add);
            for (BlockMeta meta : known.blocks().live()) {
                addStored(meta, answer.spans);
            }
            Set<UUID> ids = known.blocks().ids();
            for (Member member : snapshot.members()) {
                Optional<Instance> asked = at(member).filter(this::reaches);
                if (asked.isEmpty()) {
                    answer.missing.add(member + " is unreachable");
                    continue;
                }
                try (RecentView view =
                        asked.get()
                                .store
                                .open(
                                        TENANT,
                                        Member.partition(member.id()),
                                        id -> ids.contains(id) || known.blocks().isReplaced(id))
                                .view()) {
                    answer.missing.addAll(view.missing());
                    for (RecentPart part : view.parts()) {
                        LiveStoreKit.addAll(part, answer.spans);
                    }
                } catch (RecentPartitions.NotOwnedException e) {
                    answer.missing.add(member + " has ended");
                }
            }
            return answer;
        }

        /** What listens at a member's address; of several hosts with one address, the own. */
        private Optional<Instance> at(Member member) {
            if (!dead && address.equals(member.address())) {
                return Optional.of(this);
            }
            return instances.stream()
                    .filter(other -> !other.dead && other.address.equals(member.address()))
                    .findAny();
        }

        private boolean reaches(Instance other) {
            return other == this
                    || (!dead && other.isRunnable() && !partitions.contains(Set.of(this, other)));
        }

        @Override
        public CompletableFuture<PushOutcome> push(
                Member member, TenantId tenant, ByteBuffer spans) {
            byte[] request = new byte[spans.remaining()];
            spans.duplicate().get(request);
            return CompletableFuture.completedFuture(push(member, tenant, request));
        }

        private PushOutcome push(Member member, TenantId tenant, byte[] request) {
            IngestBackpressureException failure =
                    new IngestBackpressureException("no answer", Duration.ZERO);
            Instance owner = at(member).orElse(null);
            if (owner == null || (!reaches(owner) && random.nextBoolean())) {
                return new PushOutcome.Refused(failure);
            }
            if (!reaches(owner)) {
                // The first calls to a hanging member; it refuses them if it gets them later.
                return new PushOutcome.Stalled(failure.asUncertain());
            }
            AtomicReference<PushOutcome> outcome = new AtomicReference<>();
            SpanBatch batch = LiveStoreKit.batch(request);
            Runnable receive = () -> outcome.set(owner.peer.receive(member.id(), tenant, batch));
            if (owner == this) {
                receive.run();
            } else if (!owner.step(receive::run)) {
                return new PushOutcome.Unknown(failure.asUncertain());
            }
            if (outcome.get() instanceof PushOutcome.Stalled) {
                stalled.addAll(LiveStoreKit.keys(request));
            }
            return outcome.get();
        }

        @Override
        public CompletableFuture<Boolean> ping(Member member) {
            return call(member, _ -> true);
        }

        @Override
        public CompletableFuture<Boolean> refresh(Member member) {
            return call(member, asked -> asked == this || asked.step(asked.peer::refresh));
        }

        private CompletableFuture<Boolean> call(Member member, Predicate<Instance> served) {
            Instance asked = at(member).orElse(null);
            if (asked == null && !silentAddresses.contains(member.address())) {
                return CompletableFuture.completedFuture(false);
            }
            return asked != null && reaches(asked) && served.test(asked)
                    ? CompletableFuture.completedFuture(
                            asked.peer.self().equals(Optional.of(member)))
                    : CompletableFuture.failedFuture(new IOException("no answer"));
        }

        @Override
        public boolean isUnreachable(Member member) {
            return false;
        }

        UUID id() {
            return peer.self().orElseThrow().id();
        }

        double counter(String name) {
            return metrics.get(name).counter().count();
        }
    }
}
