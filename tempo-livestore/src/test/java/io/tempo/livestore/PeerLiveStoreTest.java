package io.tempo.livestore;

import static io.tempo.core.config.PeersConfig.Log.BUCKET;
import static io.tempo.core.config.PeersConfig.Log.LOCAL;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.config.PeersConfig;
import io.tempo.core.peers.Member;
import io.tempo.core.peers.MembershipSnapshot;
import io.tempo.core.recent.LivePart;
import io.tempo.core.recent.RecentPartitions;
import io.tempo.core.recent.RecentView;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.livestore.SimulatedPeers.Instance;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.BooleanSupplier;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/** Identical instances in chosen situations; {@link PeerSchedulesTest} has random ones. */
class PeerLiveStoreTest {
    private static final long[] TRACES = LongStream.range(1, 31).toArray();

    @TempDir Path folder;
    private SimulatedPeers peers;

    @BeforeEach
    void create() {
        peers = new SimulatedPeers(folder, 1);
    }

    @AfterEach
    void close() {
        peers.close();
    }

    private List<ObjectInfo> logObjects() {
        return peers.bucket.list("@peers/log/");
    }

    @Test
    void spansOfATraceMeetInOneInstance() throws Exception {
        List<Instance> all = List.of(peers.start(LOCAL), peers.start(LOCAL), peers.start(LOCAL));
        all.forEach(instance -> assertThat(instance.send(peers.request(TRACES))).isTrue());

        int traces = 0;
        for (Instance instance : all) {
            peers.assertWhole(instance);
            int own = liveTraces(instance);
            assertThat(own).isPositive();
            traces += own;
        }
        assertThat(traces).isEqualTo(TRACES.length);
    }

    private static int liveTraces(Instance instance) throws RecentPartitions.NotOwnedException {
        int partition = Member.partition(instance.peer.self().orElseThrow().id());
        try (RecentView view =
                instance.store.open(SimulatedPeers.TENANT, partition, _ -> false).view()) {
            return view.parts().stream().mapToInt(part -> ((LivePart) part).traceCount()).sum();
        }
    }

    /** As when a redaction leaves no trace in a block. */
    @Test
    void theLocalCopyOfADeletedBlockIsNotShown() throws IOException {
        Instance instance = peers.start(LOCAL);
        instance.send(peers.request(TRACES));
        instance.store.liveStore().orElseThrow().flush();
        peers.pass(Duration.ofSeconds(25));
        peers.assertExact(peers.stored());

        for (ObjectInfo object : peers.bucket.list(SimulatedPeers.TENANT.value() + "/")) {
            peers.bucket.delete(object.key());
        }
        peers.pass(Duration.ofSeconds(25));

        assertThat(instance.query().spans()).isEmpty();
    }

    @Test
    void othersAnswerForALostMachineWithinNinetySeconds() throws IOException {
        Instance lost = peers.start(BUCKET);
        Instance other = peers.start(BUCKET);
        peers.start(BUCKET);
        other.send(peers.request(TRACES));
        lost.loseHost();

        assertThat(other.send(peers.request(TRACES))).isTrue();
        assertThat(other.query().missing()).singleElement().asString().contains(lost.disk);
        peers.pass(Duration.ofSeconds(60));
        peers.assertWhole(other);
        peers.assertExact(peers.stored());
    }

    @Test
    void aPausedInstanceAcknowledgesNothingAfterItsTakeover() throws IOException {
        Instance paused = peers.start(BUCKET);
        paused.send(peers.request(TRACES));
        Instance other = peers.start(BUCKET);
        UUID before = paused.peer.self().orElseThrow().id();
        paused.paused = true;
        peers.pass(Duration.ofMinutes(10));
        paused.paused = false;

        assertThat(paused.send(peers.request(TRACES))).isFalse();
        peers.pass(SimulatedPeers.TICK);
        assertThat(paused.peer.self().orElseThrow().id()).isNotEqualTo(before);
        assertThat(paused.send(peers.request(TRACES))).isTrue();
        peers.assertWhole(paused);
        peers.assertWhole(other);
    }

    @Test
    void aSingleInstanceWithoutItsDiskLosesNothing() throws IOException {
        Instance first = peers.start(BUCKET);
        first.send(peers.request(TRACES));
        first.kill();

        Instance next = peers.start(BUCKET, "empty", first.address);
        peers.pass(SimulatedPeers.TICK);
        peers.assertWhole(next);
    }

    @Test
    void aTakeoverCountsAgainstTheMemoryLimitUntilItEnds() {
        Instance lost = peers.start(BUCKET);
        lost.send(peers.request(TRACES));
        Instance other = peers.start(BUCKET);
        lost.kill();
        UUID log = lost.peer.self().orElseThrow().id();
        LiveStore store = other.store.liveStore().orElseThrow();
        AtomicLong peak = new AtomicLong();

        other.atRequest =
                key -> {
                    if (key.startsWith(SimulatedPeers.TENANT.value())
                            && peak.accumulateAndGet(store.memoryBytes(), Math::max) > 0) {
                        throw new IOException("the upload fails");
                    }
                };
        assertThat(other.step(() -> other.store.takeOver(log))).isFalse();
        assertThat(peak).hasPositiveValue();
        assertThat(store.memoryBytes()).isZero();

        other.atRequest = _ -> {};
        assertThat(other.step(() -> other.store.takeOver(log))).isTrue();
        assertThat(store.memoryBytes()).isZero();
    }

    /** As when a machine is cloned with its disk. */
    @ParameterizedTest
    @EnumSource
    void aRunningInstanceOfTheSameNameIsNotRemoved(PeersConfig.Log log) throws IOException {
        Instance original = peers.start(log);
        original.send(peers.request(TRACES));
        Instance clone = peers.start(log, "clone", "clone:9095", original.disk);
        List<Member> members = clone.peer.membership().members();

        assertThat(clone.step(clone.peer::takeOverMissing)).isTrue();

        assertThat(clone.peer.membership().members()).hasSize(2).isEqualTo(members);
        peers.assertWhole(clone);
    }

    @Test
    void anIdleLogIsEmptyAndMakesNoRequests() {
        Instance instance = peers.start(BUCKET);
        instance.send(peers.request(TRACES));
        peers.pass(Duration.ofSeconds(40));
        assertThat(logObjects()).singleElement().matches(last -> last.size() < 20);

        AtomicInteger requests = new AtomicInteger();
        instance.atRequest = key -> requests.addAndGet(key.contains("/log/") ? 1 : 0);
        peers.pass(Duration.ofMinutes(5));
        assertThat(requests).hasValue(0);
        assertThat(instance.leave()).isTrue();
        assertThat(peers.bucket.list("@peers/")).isEmpty();
    }

    @Test
    void retriesDuringAnOutageLeaveNoFurtherCopies() throws IOException {
        Instance instance = peers.start(BUCKET);
        byte[] request = peers.request(1);
        instance.storeDown = true;
        for (int retry = 0; retry < 5; retry++) {
            assertThat(instance.send(request)).isFalse();
        }
        instance.storeDown = false;

        assertThat(instance.leave()).isTrue();
        assertThat(peers.stored().values()).containsExactly(1);
    }

    @Test
    void anOutageOfTheStoreCausesNoTakeover() throws IOException {
        List<Instance> all = List.of(peers.start(BUCKET), peers.start(BUCKET));
        all.getFirst().send(peers.request(TRACES));
        List<Member> before = all.getFirst().peer.membership().members();
        all.forEach(instance -> instance.storeDown = true);
        peers.pass(Duration.ofMinutes(3));
        assertThat(all.getFirst().query().missing()).anyMatch(m -> m.contains("list of instances"));

        all.forEach(instance -> instance.storeDown = false);
        peers.pass(Duration.ofMinutes(3));
        assertThat(all.getFirst().peer.membership().members()).isEqualTo(before);
        peers.assertWhole(all.getFirst());
    }

    @Test
    void aMissingLocalLogMakesAnswersPartialForTenMinutes() throws IOException {
        Instance lost = peers.start(LOCAL);
        Instance other = peers.start(LOCAL);
        other.send(peers.request(TRACES));
        lost.kill();

        peers.pass(Duration.ofMinutes(9));
        assertThat(other.peer.membership().entries())
                .extracting(MembershipSnapshot.Entry::state)
                .containsExactly(MembershipSnapshot.State.MISSING, MembershipSnapshot.State.SELF);
        assertThat(other.query().missing()).isNotEmpty();
        assertThat(other.peer.areAllRunning()).isFalse();
        peers.pass(Duration.ofMinutes(2));
        assertThat(other.query().missing()).isEmpty();
    }

    @Test
    void changingTheKindOfLogAfterACrashLosesNothing() throws IOException {
        Instance instance = peers.start(LOCAL);
        for (var log : List.of(BUCKET, LOCAL)) {
            assertThat(instance.send(peers.request(TRACES))).isTrue();
            instance.kill();
            instance = peers.start(log, instance.disk, instance.address);
            peers.pass(SimulatedPeers.TICK);
            peers.assertWhole(instance);
        }
    }

    @Test
    void aDamagedLogObjectIsKeptAndTheOthersAreRecovered() throws IOException {
        Instance first = peers.start(BUCKET);
        first.send(peers.request(1));
        peers.acknowledged.clear();
        String damaged = logObjects().getLast().key();
        first.send(peers.request(2));
        first.kill();
        byte[] content = peers.bucket.get(damaged);
        content[content.length / 2] ^= 1;
        peers.bucket.put(damaged, content);

        Instance next = peers.start(BUCKET, "empty", first.address);
        peers.pass(SimulatedPeers.TICK);
        peers.assertWhole(next);
        assertThat(peers.bucket.get(damaged)).isEqualTo(content);
        byte[] result = peers.bucket.get(damaged.replaceFirst("[0-9]+$", "recovered.json"));
        assertThat(new String(result, StandardCharsets.UTF_8)).contains(damaged);

        peers.pass(Duration.ofMinutes(90));
        assertThat(logObjects()).noneMatch(object -> object.key().equals(damaged));
    }

    @Test
    void aDamagedMemberObjectIsTakenOver() throws IOException {
        Instance instance = peers.start(LOCAL);
        instance.send(peers.request(1));
        peers.bucket.put("@peers/members/" + UUID.randomUUID() + ".json", new byte[] {'{'});
        peers.bucket.put("@peers/members/notes.txt", new byte[1]);

        instance.step(instance.peer::heartbeat);
        assertThat(instance.query().missing()).singleElement().asString().contains("damaged");
        peers.pass(Duration.ofSeconds(60));
        peers.assertWhole(instance);
    }

    @ParameterizedTest
    @EnumSource
    void anInstanceThatHasLeftKeepsOnlyOtherProgramsFiles(PeersConfig.Log log) throws IOException {
        Instance instance = peers.start(log);
        instance.send(peers.request(TRACES));
        instance.flush();
        Path stray = dataFiles().getFirst().resolveSibling("notes.txt");
        Files.createFile(stray);

        assertThat(instance.leave()).isTrue();

        assertThat(dataFiles()).isEmpty();
        assertThat(stray).exists();
        peers.assertExact(peers.stored());
    }

    private List<Path> dataFiles() throws IOException {
        try (Stream<Path> files = Files.walk(folder)) {
            return files.filter(file -> file.endsWith(BlockStore.DATA)).toList();
        }
    }

    @Test
    void anInstanceThatCannotStoreItsSpansNeitherLeavesNorDeletesThem() throws IOException {
        Instance instance = peers.start(LOCAL);
        instance.send(peers.request(TRACES));
        instance.atRequest = PeerLiveStoreTest::refuseBlocks;

        assertThat(instance.leave()).isFalse();

        assertThat(dataFiles()).hasSize(1);
    }

    private static void refuseBlocks(String key) throws IOException {
        if (key.endsWith(BlockStore.DATA)) {
            throw new IOException("access denied");
        }
    }

    @Test
    void theLogInTheBucketIsKeptUntilItsSpansAreStored() throws IOException {
        Instance lost = peers.start(BUCKET);
        lost.send(peers.request(TRACES));
        lost.atRequest = PeerLiveStoreTest::refuseBlocks;
        lost.step(lost.store::trimLog);
        lost.kill();

        Instance next = peers.start(BUCKET, "empty", lost.address);
        peers.pass(SimulatedPeers.TICK);

        peers.assertWhole(next);
    }

    @Test
    void aLocalLogThatCannotBeStoredIsNotDeletedForALogInTheBucket() throws IOException {
        Instance first = peers.start(LOCAL);
        first.send(peers.request(TRACES));
        first.atRequest = PeerLiveStoreTest::refuseBlocks;
        first.flush();
        first.kill();
        peers.atRequest = PeerLiveStoreTest::refuseBlocks;

        assertThat(peers.start(BUCKET, first.disk, first.address).dead).isTrue();

        assertThat(dataFiles()).hasSize(1);
    }

    @Test
    void aLocalCopyIsServedWhileTheBlockListIsIncomplete() throws IOException {
        Instance instance = peers.start(LOCAL);
        instance.send(peers.request(TRACES));
        instance.flush();
        for (ObjectInfo object : peers.bucket.list(SimulatedPeers.TENANT.value() + "/")) {
            peers.bucket.delete(object.key());
        }
        peers.bucket.put(
                BlockStore.key(SimulatedPeers.TENANT, UUID.randomUUID(), BlockStore.META),
                new byte[1]);
        peers.pass(Duration.ofSeconds(25));

        peers.assertExact(instance.query().spans());
    }

    @Test
    void anInstanceThatWasTakenOverServesNoSpans() throws IOException {
        Instance paused = peers.start(BUCKET);
        paused.send(peers.request(TRACES));
        UUID id = paused.peer.self().orElseThrow().id();
        Instance other = peers.start(BUCKET);
        assertThat(other.step(() -> other.store.takeOver(id))).isTrue();
        paused.step(paused.store::checkFence);

        assertThatThrownBy(() ->
                        paused.store.open(SimulatedPeers.TENANT, Member.partition(id), _ -> false))
                .isInstanceOf(RecentPartitions.NotOwnedException.class);
    }

    @Test
    void anInstanceWhoseLogIsStalledReportsItsSpansAsDoubtful() throws IOException {
        Instance instance = peers.start(BUCKET);
        instance.storeDown = true;
        assertThat(instance.send(peers.request(TRACES))).isFalse();

        assertThat(instance.query().missing())
                .anyMatch(why -> why.contains("cannot write its log"));
        assertThat(instance.step(instance.store::checkFence)).isFalse();
    }

    @ParameterizedTest
    @EnumSource
    void aPurgeOfTheLogEndsWhenItsRecordsAreDeleted(PeersConfig.Log log) {
        Instance instance = peers.start(log);
        instance.send(peers.request(TRACES));

        BooleanSupplier isPurged = instance.store.purgeLog();
        assertThat(isPurged.getAsBoolean()).isEqualTo(log == LOCAL);
        instance.flush();
        peers.pass(SimulatedPeers.TICK.multipliedBy(2));

        assertThat(isPurged.getAsBoolean()).isTrue();
    }

    @Test
    void anInstanceServesOnlyThePartitionOfItsOwnIncarnation() {
        Instance instance = peers.start(LOCAL);
        int other = Member.partition(instance.peer.self().orElseThrow().id()) ^ 1;

        assertThatThrownBy(() -> instance.store.open(SimulatedPeers.TENANT, other, _ -> false))
                .isInstanceOf(RecentPartitions.NotOwnedException.class);
    }

    /** The takeover has stored their spans, and a redaction may have removed these since. */
    @Test
    void aNewIncarnationHasNoLocalBlocksOfTheOneThatWasTakenOver() throws IOException {
        Instance paused = peers.start(BUCKET);
        paused.send(peers.request(TRACES));
        paused.flush();
        paused.send(peers.request(TRACES));
        UUID id = paused.peer.self().orElseThrow().id();
        LiveStore fenced = paused.store.liveStore().orElseThrow();
        BooleanSupplier isPurged = paused.store.purgeLog();
        paused.flush();
        Instance other = peers.start(BUCKET);
        assertThat(other.step(() -> other.store.takeOver(id))).isTrue();
        paused.step(paused.store::checkFence);
        assertThat(isPurged.getAsBoolean()).isTrue();
        List<ObjectInfo> sealed = peers.bucket.list("@peers/");
        paused.step(paused.store::trimLog);
        assertThat(peers.bucket.list("@peers/")).as("the log is the takeover's").isEqualTo(sealed);

        peers.pass(SimulatedPeers.TICK);
        assertThat(paused.peer.self().orElseThrow().id()).isNotEqualTo(id);
        assertThat(dataFiles()).isEmpty();
        assertThatThrownBy(() ->
                        fenced.push(SimulatedPeers.TENANT, LiveStoreKit.batch(peers.request(1))))
                .hasMessageContaining("stopping");
    }

    @Test
    void anInstanceWithALocalLogStartsWhileItCannotStoreItsSpans() throws IOException {
        Instance first = peers.start(LOCAL);
        first.send(peers.request(TRACES));
        first.kill();
        peers.atRequest = PeerLiveStoreTest::refuseBlocks;

        Instance next = peers.start(LOCAL, first.disk, first.address);

        peers.assertExact(next.query().spans());
    }
}
