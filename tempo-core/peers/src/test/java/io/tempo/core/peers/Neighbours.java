package io.tempo.core.peers;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.config.PeersConfig;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.OtlpException;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.BlockListPoller;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.blocks.PollSettings;
import io.tempo.core.storage.lease.SharedState;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.HashSet;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CompletableFuture;
import java.util.function.BiFunction;

/** The other members of an instance under test: their objects in a store, and their answers. */
final class Neighbours implements PeerCalls {

    final PeerSharedStorage backend;

    /** Members whose port refuses connections. */
    final Set<Member> refusing = new HashSet<>();

    /** Members whose pings time out. */
    final Set<Member> silent = new HashSet<>();

    BiFunction<Member, SpanBatch, PushOutcome> pushes;

    private long ids;

    Neighbours(Path folder) throws IOException {
        ObjectStore objects = new LocalObjectStore(folder);
        Clock clock = Clock.systemUTC();
        Duration never = Duration.ZERO;
        backend =
                new PeerSharedStorage(
                        objects,
                        new BlockListPoller(
                                new BlockStore(objects, 0, 0, new ColumnCache(0)),
                                new BlockList(clock),
                                new PollSettings(
                                        Duration.ofMinutes(5),
                                        1,
                                        1,
                                        true,
                                        never,
                                        never,
                                        0,
                                        0,
                                        false,
                                        never),
                                _ -> false,
                                clock,
                                new SimpleMeterRegistry()),
                        new NonPeerDetector(
                                new SharedState(objects, "lease.json", "self", clock), _ -> false),
                        1);
    }

    /** A new incarnation of an instance, with its first heartbeat. */
    Member start(String name) throws IOException {
        Member member = new Member(nextId(), name, name + ":9095", PeersConfig.Log.LOCAL, "test");
        beat(member, 1);
        return member;
    }

    UUID nextId() {
        return new UUID(0, ++ids);
    }

    void beat(Member member, long count) throws IOException {
        new MemberStore(backend.objects())
                .write(new MemberStore.Heartbeat(member, count, Duration.ZERO));
    }

    @Override
    public CompletableFuture<PushOutcome> push(Member member, TenantId tenant, ByteBuffer request) {
        byte[] bytes = new byte[request.remaining()];
        request.duplicate().get(bytes);
        try {
            return CompletableFuture.completedFuture(pushes.apply(member, OtlpScanner.scan(bytes)));
        } catch (OtlpException e) {
            throw new AssertionError("a part is not valid OTLP", e);
        }
    }

    @Override
    public CompletableFuture<Boolean> ping(Member member) {
        return silent.contains(member)
                ? CompletableFuture.failedFuture(new IOException("no answer"))
                : CompletableFuture.completedFuture(!refusing.contains(member));
    }

    @Override
    public CompletableFuture<Boolean> refresh(Member member) {
        return ping(member);
    }

    @Override
    public boolean isUnreachable(Member member) {
        return silent.contains(member) || refusing.contains(member);
    }
}
