package io.tempo.livestore;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.config.PeersConfig.Log;
import io.tempo.core.peers.PeerLifecycle;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.Seeds;
import io.tempo.livestore.SimulatedPeers.Answer;
import io.tempo.livestore.SimulatedPeers.Instance;

import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import java.util.stream.LongStream;

/**
 * Seeded schedules of crashes, pauses, partitions and store failures, at any request to the bucket,
 * with slow stores, and with other installations at the addresses of dead instances. An answer that
 * does not say it is partial has every acknowledged span once, and in the end the blocks have.
 * {@code -Dpeers.schedules=N} runs more.
 */
class PeerSchedulesTest {
    private static final int SCHEDULES = Integer.getInteger("peers.schedules", 200);

    private static LongStream seeds() {
        long first = (Seeds.ofRun() - 1) * SCHEDULES;
        return LongStream.range(first, first + SCHEDULES);
    }

    static LongStream firstSeeds() {
        return seeds().limit(SCHEDULES / 5);
    }

    static LongStream otherSeeds() {
        return seeds().skip(SCHEDULES / 5);
    }

    @ParameterizedTest
    @MethodSource("otherSeeds")
    @FullSuite
    void alsoInMoreSchedules(long seed, @TempDir Path folder) throws Exception {
        everyAcknowledgedSpanIsCountedOnce(seed, folder);
    }

    @ParameterizedTest
    @MethodSource("firstSeeds")
    void everyAcknowledgedSpanIsCountedOnce(long seed, @TempDir Path folder) throws IOException {
        try (SimulatedPeers peers = new SimulatedPeers(folder, seed * 0x9e3779b97f4a7c15L)) {
            new Schedule(peers, seed % 4 == 0 ? Log.LOCAL : Log.BUCKET).run();
        }
    }

    private static final class Schedule {
        /** Well before a member with a local log is given up, whatever pauses follow. */
        private static final Duration FAULTS_END = Duration.ofSeconds(100);

        private final SimulatedPeers peers;
        private final Random random;
        private final Log log;
        private final List<Instance> slots = new ArrayList<>();

        private final List<Instance> strangers = new ArrayList<>();
        private final Set<Instance> slow = new HashSet<>();
        private boolean faulty = true;
        private Throwable failureInPause;

        Schedule(SimulatedPeers peers, Log log) {
            this.peers = peers;
            this.random = peers.random;
            this.log = log;
        }

        void run() throws IOException {
            for (int i = random.nextInt(1, 4); i > 0; i--) {
                slots.add(withFaults(peers.start(log)));
            }
            while (peers.elapsed().compareTo(FAULTS_END) < 0) {
                tick();
            }
            heal();
            assertThat(failureInPause).isNull();
            for (Instance instance : slots) {
                assertThat(instance.send(peers.request(1))).as("takes spans again").isTrue();
                Answer answer = instance.query();
                assertThat(answer.missing()).isEmpty();
                peers.assertExact(answer.spans());
            }
            slots.forEach(instance -> assertThat(instance.leave()).as("leaves in order").isTrue());
            peers.assertExact(peers.stored());
            assertThat(PeerLifecycle.hasMembers(peers.bucket)).isFalse();
            for (Instance stranger : strangers) {
                assertThat(stranger.store.liveStore().orElseThrow().tenants()).isEmpty();
            }
        }

        private void heal() {
            faulty = false;
            peers.partitions.clear();
            for (int slot = 0; slot < slots.size(); slot++) {
                slots.get(slot).storeDown = false;
                restartIfDead(slot);
            }
            peers.pass(Duration.ofSeconds(90));
        }

        /** Requests, queries, periodic work and perhaps a fault, in a random order. */
        private void tick() {
            peers.advance();
            List<Runnable> events = new ArrayList<>();
            for (Instance instance : slots.stream().filter(Instance::isRunnable).toList()) {
                instance.periodic().forEach(step -> events.add(() -> instance.step(step)));
                events.add(() -> query(instance));
                if (random.nextInt(3) == 0) {
                    events.add(() -> send(instance));
                }
            }
            events.add(this::disturb);
            Collections.shuffle(events, random);
            events.forEach(Runnable::run);
        }

        private void send(Instance instance) {
            // Traces get spans for a while, so that some go to a draining segment.
            long newest = peers.elapsed().toSeconds() / 10;
            instance.send(peers.request(random.longs(2, newest, newest + 3).toArray()));
        }

        private void query(Instance instance) {
            if (!instance.isRunnable()) {
                return;
            }
            try {
                Answer answer = instance.query();
                if (answer.missing().isEmpty()) {
                    peers.assertExact(answer.spans());
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
        }

        private void disturb() {
            int slot = random.nextInt(slots.size());
            Instance one = slots.get(slot);
            Instance other = slots.get(random.nextInt(slots.size()));
            switch (random.nextInt(16)) {
                case 0 -> {
                    if (one.isRunnable()) {
                        one.leave();
                    }
                }
                case 1 -> one.storeDown = true;
                case 2 -> one.storeDown = false;
                case 3 -> {
                    if (one != other) {
                        peers.partitions.add(Set.of(one, other));
                    }
                }
                case 4 -> peers.partitions.clear();
                case 5, 6, 7 -> restartIfDead(slot);
                case 8 -> {
                    if (random.nextInt(4) == 0) {
                        slow.add(one);
                    }
                }
                default -> {}
            }
        }

        private void restartIfDead(int slot) {
            Instance old = slots.get(slot);
            if (!old.hasEnded()) {
                return;
            }
            String fresh = "new-" + peers.instances.size();
            boolean sameDisk = log == Log.LOCAL || random.nextBoolean();
            boolean sameAddress = random.nextBoolean();
            if (!sameAddress && random.nextBoolean()) {
                strangers.add(peers.startStranger(old.address));
            } else if (!sameAddress && random.nextBoolean()) {
                old.loseHost();
            }
            slots.set(
                    slot,
                    withFaults(
                            peers.start(
                                    log,
                                    sameDisk ? old.disk : fresh,
                                    sameAddress ? old.address : fresh + ":9095")));
        }

        private Instance withFaults(Instance instance) {
            instance.atRequest =
                    key -> {
                        if (faulty && slow.contains(instance)) {
                            peers.advance(Duration.ofMillis(100));
                        }
                        // Heartbeats and polls make most requests, but the others matter more.
                        boolean routine = key.contains("members") || !key.matches(".*/.*/.*");
                        if (faulty && random.nextInt(routine ? 400 : 40) == 0) {
                            strike(instance);
                        }
                    };
            return instance;
        }

        private void strike(Instance instance) throws IOException {
            switch (random.nextInt(4)) {
                case 0 -> instance.dead = true;
                case 1 -> throw new IOException("simulated failure of one request");
                case 2 -> pause(random.nextInt(1, 4));
                default -> pause(random.nextInt(9, 18));
            }
        }

        /** A slow request or a stopped process: the others go on meanwhile. */
        private void pause(int ticks) {
            try {
                for (int tick = 0; tick < ticks && isEarly(); tick++) {
                    tick();
                }
            } catch (AssertionError | RuntimeException e) {
                // The paused code might swallow it.
                failureInPause = e;
                faulty = false;
            }
        }

        private boolean isEarly() {
            return peers.elapsed().compareTo(FAULTS_END.multipliedBy(3)) < 0;
        }
    }
}
