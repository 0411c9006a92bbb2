package io.tempo.livestore;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.recent.RecentView;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.BlockListPoller;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.blocks.PollSettings;
import io.tempo.core.testing.ChildJvm;
import io.tempo.core.testing.TestBlocks;
import io.tempo.livestore.LiveStoreKit.SpanKey;

import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

/** Kills a process that takes spans, again and again, without warning. */
@Order(2)
@Tag("slow")
class KillTest {

    private static final Instant START = Instant.parse("2026-05-01T12:00:00Z");

    /** Far more than a process needs to start or to store a request, also on a busy machine. */
    private static final int SILENCE_MILLIS = 180_000;

    @TempDir Path directory;

    @Test
    @Timeout(300)
    void aKilledProcessLosesNothingThatItHadAcknowledged() throws Exception {
        Set<SpanKey> acknowledged = new HashSet<>();
        int next = 0;
        for (int acknowledgements : new int[] {1, 40, 150, 400}) {
            int last = killAfter(acknowledgements, next);
            for (int i = next; i <= last; i++) {
                acknowledged.addAll(LiveStoreKit.keys(request(i)));
            }
            // The process may have stored one more than it could tell.
            next = last + 2;
        }
        Map<SpanKey, Integer> found = findAll();
        assertThat(found.values()).allMatch(n -> n == 1);
        assertThat(found.keySet().containsAll(acknowledged)).isTrue();
        assertThat(found.size()).isLessThanOrEqualTo(acknowledged.size() + 4 * 20);
    }

    static byte[] request(int number) {
        // Every trace goes on for three requests, so that some are carried over.
        return Requests.trace(number / 3 + 1, number * 20L + 1, 20, START, "x".repeat(500));
    }

    /**
     * Gives the number of the last request that was acknowledged. Acknowledgements come over a
     * socket: between two looks at a file the process would store thousands of requests.
     */
    private int killAfter(int acknowledgements, int first) throws IOException {
        try (ServerSocket server = new ServerSocket(0, 1, InetAddress.getLoopbackAddress());
                ChildJvm victim =
                        ChildJvm.of(
                                        Victim.class,
                                        directory.toString(),
                                        Integer.toString(first),
                                        Integer.toString(server.getLocalPort()))
                                .start(directory.resolve("output-" + first + ".log"))) {
            server.setSoTimeout(SILENCE_MILLIS);
            try (Socket socket = server.accept()) {
                socket.setSoTimeout(SILENCE_MILLIS);
                InputStream acknowledged = socket.getInputStream();
                assertThat(acknowledged.readNBytes(acknowledgements))
                        .as("acknowledgements of %s", victim)
                        .hasSize(acknowledgements);
                victim.kill();
                return first + acknowledgements + acknowledged.readAllBytes().length - 1;
            } catch (SocketTimeoutException e) {
                throw new AssertionError("nothing is acknowledged by " + victim, e);
            }
        }
    }

    private Map<SpanKey, Integer> findAll() throws IOException {
        Parts parts = new Parts(directory);
        parts.store.start();
        try (RecentView view = parts.store.open(LiveStoreKit.TENANT)) {
            Map<SpanKey, Integer> spans = new HashMap<>();
            Set<UUID> live = new HashSet<>();
            for (BlockMeta meta : parts.list.blocks(LiveStoreKit.TENANT).live()) {
                live.add(meta.blockId());
                if (!view.blockIds().contains(meta.blockId())) {
                    LiveStoreKit.addAll(parts.backend.open(meta), spans);
                }
            }
            for (RecentPart part : view.parts()) {
                if (!RecentView.isRepeated(part, live::contains, merged -> false)) {
                    LiveStoreKit.addAll(part, spans);
                }
            }
            return spans;
        } finally {
            parts.store.abandon();
            parts.backend.close();
        }
    }

    /** A live store as a process has it, with small blocks and short times. */
    private static final class Parts {
        final BlockStore backend;
        final BlockList list = new BlockList(Clock.systemUTC());
        final LiveStore store;

        Parts(Path directory) throws IOException {
            backend =
                    new BlockStore(
                            new LocalObjectStore(directory.resolve("objects")),
                            1 << 24,
                            1 << 24,
                            new ColumnCache(1 << 24));
            SimpleMeterRegistry registry = new SimpleMeterRegistry();
            PollSettings polling = TestBlocks.DEFAULT_POLLING;
            new BlockListPoller(backend, list, polling, tenant -> true, Clock.systemUTC(), registry)
                    .poll();
            LiveStoreSettings settings =
                    new LiveStoreSettings(
                            directory.resolve("wal"),
                            Duration.ofMinutes(2),
                            Duration.ofMillis(50),
                            Duration.ofMillis(20),
                            Duration.ofMillis(100),
                            Duration.ofMillis(400),
                            Duration.ofMillis(150),
                            100_000,
                            250_000_000,
                            Runtime.getRuntime().maxMemory() / 3,
                            2,
                            2,
                            Duration.ofMillis(300),
                            Duration.ofMillis(50),
                            BlockVersion.VPARQUET5,
                            BlockSpec.DEFAULT_BLOOM_FALSE_POSITIVE,
                            BlockSpec.DEFAULT_BLOOM_SHARD_BYTES,
                            BlockSpec.DEFAULT_ROW_GROUP_BYTES);
            store =
                    new LiveStore(
                            settings,
                            FixedPolicy.NO_LIMITS,
                            new LiveStore.Backend(backend, list),
                            Clock.systemUTC(),
                            registry);
        }
    }

    /** The process that is killed: sends a byte for each request that it has stored. */
    static final class Victim {

        private Victim() {}

        public static void main(String[] args) throws Exception {
            Socket test = new Socket(InetAddress.getLoopbackAddress(), Integer.parseInt(args[2]));
            // What is held back would be lost with the process.
            test.setTcpNoDelay(true);
            LiveStore store = new Parts(Path.of(args[0])).store;
            store.start();
            for (int i = Integer.parseInt(args[1]); ; ) {
                try {
                    store.push(LiveStoreKit.TENANT, LiveStoreKit.batch(request(i)));
                    test.getOutputStream().write(0);
                    i++;
                } catch (IngestBackpressureException e) {
                    Thread.onSpinWait();
                }
            }
        }
    }
}
