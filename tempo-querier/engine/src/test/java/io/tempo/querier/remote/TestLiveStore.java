package io.tempo.querier.remote;

import com.google.common.collect.ConcurrentHashMultiset;
import com.google.common.collect.Multiset;
import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.ingest.kafka.LiveStoreMember;
import io.tempo.core.model.TenantId;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.recent.RecentPartitions;
import io.tempo.core.recent.RecentView;
import io.tempo.core.testing.TestServers;
import io.tempo.querier.PartitionJobRunner;
import io.tempo.querier.TestQueriers;
import io.tempo.querier.frontend.FrontendKit;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/** A live-store whose data the test decides, behind a real server. */
final class TestLiveStore implements RecentPartitions, AutoCloseable {

    final SimpleMeterRegistry metrics = new SimpleMeterRegistry();
    final AtomicInteger asked = new AtomicInteger();
    final AtomicInteger openViews = new AtomicInteger();
    volatile Duration lag = Duration.ZERO;

    /** For each entry, the next view of that partition is a millisecond behind. */
    final Multiset<Integer> brieflyBehind = ConcurrentHashMultiset.create();

    /** Questions wait for this while they have their view open. */
    volatile CountDownLatch gate = new CountDownLatch(0);

    private final Map<Integer, List<MemoryPart>> partitions = new ConcurrentHashMap<>();
    private final LiveStoreServer service;
    private final Server server;
    private final LiveStoreMember member;

    TestLiveStore(String instance, String zone) {
        this(instance, zone, new LiveStoreServer.Settings(100, 16 << 20, 16 << 20));
    }

    TestLiveStore(String instance, String zone, LiveStoreServer.Settings settings) {
        this(instance, zone, settings, 4);
    }

    TestLiveStore(String instance, String zone, LiveStoreServer.Settings settings, int processors) {
        service =
                new LiveStoreServer(
                        new PartitionJobRunner(
                                this,
                                processors,
                                true,
                                FrontendKit.CLOCK,
                                TestQueriers.scheduler(),
                                metrics),
                        settings);
        ServerBuilder builder = TestServers.builder();
        service.register(builder);
        server = builder.build();
        server.start().join();
        member = new LiveStoreMember(instance, zone, "127.0.0.1:" + server.activeLocalPort());
    }

    LiveStoreMember member() {
        return member;
    }

    /** Takes a partition over. */
    TestLiveStore own(int partition) {
        partitions.computeIfAbsent(partition, p -> new CopyOnWriteArrayList<>());
        return this;
    }

    /** Has a section of a partition, maybe in several parts. */
    TestLiveStore add(int partition, UUID block, SpanColumns... parts) {
        own(partition);
        for (SpanColumns part : parts) {
            partitions.get(partition).add(new MemoryPart(block, part));
        }
        return this;
    }

    /** Has what a block has no more. */
    void forget(UUID block) {
        partitions.values().forEach(parts -> parts.removeIf(p -> p.blockId().equals(block)));
    }

    @Override
    public Opened open(TenantId tenant, int partition, Predicate<UUID> stored)
            throws NotOwnedException {
        asked.incrementAndGet();
        List<MemoryPart> parts = partitions.get(partition);
        if (parts == null) {
            throw new NotOwnedException(partition);
        }
        openViews.incrementAndGet();
        try {
            gate.await();
        } catch (InterruptedException e) {
            throw new IllegalStateException(e);
        }
        List<RecentPart> wanted =
                parts.stream()
                        .filter(part -> !stored.test(part.blockId()))
                        .<RecentPart>map(part -> part)
                        .toList();
        return new Opened(
                new RecentView() {
                    @Override
                    public long moment() {
                        return 1;
                    }

                    @Override
                    public Arrivals since(long moment) {
                        return new Arrivals(parts(), id -> true);
                    }

                    @Override
                    public Set<UUID> blockIds() {
                        return wanted.stream()
                                .map(RecentPart::blockId)
                                .collect(Collectors.toUnmodifiableSet());
                    }

                    @Override
                    public List<RecentPart> parts() {
                        return wanted;
                    }

                    @Override
                    public void close() {
                        openViews.decrementAndGet();
                    }
                },
                brieflyBehind.remove(partition) ? Duration.ofMillis(1) : lag);
    }

    @Override
    public int partitionCount() {
        return partitions.size();
    }

    /** Returns when connections are refused. */
    void stopListening() {
        server.stop().join();
    }

    /** Goes without a word, as a crash would: connections break. */
    void kill() {
        server.stop();
    }

    @Override
    public void close() throws InterruptedException {
        gate.countDown();
        service.close();
        server.stop();
    }
}
