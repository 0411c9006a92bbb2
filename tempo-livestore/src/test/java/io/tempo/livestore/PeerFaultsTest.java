package io.tempo.livestore;

import static io.tempo.core.config.PeersConfig.Log.BUCKET;
import static io.tempo.core.config.PeersConfig.Log.LOCAL;
import static io.tempo.livestore.SimulatedPeers.TENANT;
import static io.tempo.livestore.SimulatedPeers.TICK;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.config.PeersConfig;
import io.tempo.core.model.TenantId;
import io.tempo.core.peers.NonPeerDetector;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.lease.Lease;
import io.tempo.core.storage.lease.SharedState;
import io.tempo.livestore.SimulatedPeers.Instance;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.LongStream;

/** One sick instance, a slow or failing bucket, and addresses that are used again. */
class PeerFaultsTest {
    private static final long[] TRACES = LongStream.range(1, 31).toArray();
    private static final TenantId OTHER = new TenantId("other");

    private SimulatedPeers peers;

    @BeforeEach
    void create(@TempDir Path folder) {
        peers = new SimulatedPeers(folder, 1);
    }

    @AfterEach
    void close() {
        peers.close();
    }

    private List<String> keys(String prefix) {
        return peers.bucket.list(prefix).stream().map(ObjectInfo::key).toList();
    }

    /** The objects of an incarnation's log that are neither a seal nor a result. */
    private List<String> records(UUID log) {
        return peers.bucket.list("@peers/log/" + log + "/").stream()
                .filter(object -> object.key().matches(".*/\\d+") && object.size() > 4)
                .map(ObjectInfo::key)
                .toList();
    }

    @ParameterizedTest
    @EnumSource
    void noSpanGoesToAnotherInstallationAtADeadMembersAddress(PeersConfig.Log log) {
        Instance dead = peers.start(log);
        dead.kill();
        Instance stranger = peers.startStranger(dead.address);
        Instance fresh = peers.start(log);

        assertThat(fresh.send(peers.request(TRACES))).isTrue();

        assertThat(stranger.store.liveStore().orElseThrow().tenants()).isEmpty();
    }

    @Test
    void theLogIsCompressed() {
        Instance instance = peers.start(BUCKET);
        long[] oneTrace = LongStream.generate(() -> 1).limit(30).toArray();
        byte[] request = peers.request(oneTrace);
        instance.send(request);
        assertThat(peers.bucket.list("@peers/log/").getLast().size())
                .isLessThan(request.length / 2);
    }

    @Test
    void hostsWithOneAddressStopFencingEachOtherAndSayWhatToConfigure() {
        List<Instance> all = new ArrayList<>();
        for (String disk : List.of("a", "b", "c")) {
            all.add(peers.start(BUCKET, disk, "172.17.0.2:9095"));
        }
        peers.pass(Duration.ofMinutes(2));
        List<UUID> ids = all.stream().map(Instance::id).toList();

        peers.pass(Duration.ofMinutes(5));

        assertThat(all).extracting(Instance::id).isEqualTo(ids);
        assertThat(all.stream().flatMap(instance -> instance.peer.unreadyReason().stream()))
                .hasSizeGreaterThanOrEqualTo(2)
                .allMatch(reason -> reason.contains("Set peers.advertise_address"));
    }

    @Test
    void othersStoreTheSpansOfAnInstanceThatIsCutOffFromTheBucket() throws IOException {
        Instance healthy = peers.start(BUCKET);
        Instance cutOff = peers.start(BUCKET);
        cutOff.storeDown = true;

        assertThat(healthy.send(peers.request(TRACES))).isTrue();
        var inFlight = List.copyOf(peers.stalled);
        assertThat(healthy.send(peers.request(TRACES))).isTrue();

        peers.stalled.retainAll(inFlight); // later spans are refused whole, and so count once
        assertThat(cutOff.peer.unreadyReason().orElseThrow()).contains("cannot be written");
        cutOff.storeDown = false;
        peers.pass(TICK);
        assertThat(cutOff.peer.unreadyReason()).isEmpty();
        peers.assertWhole(healthy);
    }

    @Test
    void aRetryCountsOnceIfOneInstanceNoticesAnOutageFirst() throws IOException {
        List<Instance> all = List.of(peers.start(BUCKET), peers.start(BUCKET));
        assertThat(all.getFirst().send(peers.request(1))).isTrue();
        Instance owner =
                all.stream()
                        .filter(one -> !one.store.liveStore().orElseThrow().tenants().isEmpty())
                        .findAny()
                        .orElseThrow();
        List<byte[]> requests = List.of(peers.request(1), peers.request(1));
        all.forEach(instance -> instance.storeDown = true);
        requests.forEach(request -> assertThat(owner.send(request)).isFalse());

        all.forEach(instance -> instance.storeDown = false);
        peers.pass(TICK);
        requests.forEach(request -> assertThat(owner.send(request)).isTrue());

        peers.stalled.clear();
        peers.assertWhole(owner);
    }

    @Test
    void aNewBlockIsShownUntilTheOthersHaveListedItAlthoughTheClockJumpsAhead() throws IOException {
        Instance owner = peers.start(LOCAL);
        owner.send(peers.request(TRACES));
        Instance other = peers.start(LOCAL);
        owner.flush();

        owner.clock.advance(Duration.ofHours(2));
        owner.store.liveStore().orElseThrow().sweep();

        assertThat(other.blocks.blocks(TENANT).live()).isEmpty();
        peers.assertWhole(other);
    }

    @Test
    void anIdleInstanceWithoutItsBucketIsNotReady() {
        Instance instance = peers.start(BUCKET);
        instance.storeDown = true;

        peers.pass(Duration.ofSeconds(30));

        assertThat(instance.peer.unreadyReason().orElseThrow()).contains("heartbeat");
    }

    @Test
    void aRequestThatIsRepeatedThroughAnOutageIsStoredOnce() throws IOException {
        List<Instance> all = List.of(peers.start(BUCKET), peers.start(BUCKET), peers.start(BUCKET));
        List<byte[]> requests = List.of(peers.request(TRACES), peers.request(TRACES));
        all.forEach(instance -> instance.storeDown = true);
        for (int retry = 0; retry < 8; retry++) {
            for (byte[] request : requests) {
                assertThat(all.get(retry % 3).send(request)).isFalse();
            }
            peers.pass(TICK);
        }
        all.forEach(instance -> instance.storeDown = false);
        peers.pass(TICK);

        for (Instance instance : all) {
            requests.forEach(request -> assertThat(instance.send(request)).isTrue());
        }

        peers.stalled.clear();
        peers.assertWhole(all.getFirst());
    }

    @ParameterizedTest
    @ValueSource(ints = {1500, 10_000})
    void aLostMachineIsTakenOverHoweverSlowTheBucketIs(int millisPerRequest) throws IOException {
        Instance lost = peers.start(BUCKET);
        List<Instance> others = List.of(peers.start(BUCKET), peers.start(BUCKET));
        lost.send(peers.request(TRACES));
        lost.loseHost();
        // This is called before and after a request.
        Duration half = Duration.ofMillis(millisPerRequest / 2);
        others.forEach(other -> other.atRequest = _ -> peers.advance(half));

        peers.pass(TICK.multipliedBy(6));

        assertThat(keys("@peers/members/")).noneMatch(key -> key.contains(lost.id().toString()));
        others.forEach(other -> other.atRequest = _ -> {});
        peers.pass(TICK.multipliedBy(2));
        peers.assertWhole(others.getFirst());
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aCrashedProcessIsTakenOverAtOnce(boolean addressIsUsedAgain) throws IOException {
        Instance crashed = peers.start(BUCKET);
        List<Instance> others = List.of(peers.start(BUCKET), peers.start(BUCKET));
        crashed.send(peers.request(TRACES));
        crashed.kill();
        if (addressIsUsedAgain) {
            peers.startStranger(crashed.address);
        }

        peers.pass(TICK);

        for (Instance other : others) {
            peers.assertWhole(other);
        }
        assertThat(others).map(o -> o.counter("tempo_peers_takeovers_total")).contains(0.0, 1.0);
        assertThat(records(crashed.id())).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void theBlocksOfAFormerMemberAreLearnedWithoutListingTenants(boolean crashes)
            throws IOException {
        Instance former = peers.start(BUCKET);
        Instance other = peers.start(BUCKET);
        // One block whose records are trimmed, and one that is still in the log.
        former.send(peers.request(TRACES));
        former.flush();
        former.step(former.peer::maintain);
        former.send(OTHER, peers.request(TRACES));
        List<String> listings = new ArrayList<>();
        other.atRequest =
                key -> listings.addAll(key.matches("([^@/]+/)?") ? List.of(key) : List.of());

        if (crashes) {
            former.kill();
            other.step(other.peer::takeOverMissing);
        } else {
            assertThat(former.leave()).isTrue();
        }

        assertThat(listings).isEmpty();
        peers.assertWhole(other);
        assertThat(other.blocks.blocks(OTHER).live()).hasSize(1);
        assertThat(keys("@peers/blocks/")).noneMatch(key -> key.contains(former.id().toString()));
    }

    @Test
    void aHandedOverBlockThatWasDeletedIsNotAdded() throws IOException {
        Instance former = peers.start(LOCAL);
        Instance other = peers.start(LOCAL);
        former.send(peers.request(TRACES));
        former.flush();
        keys(TENANT.value() + "/").forEach(peers.bucket::delete);

        assertThat(former.leave()).isTrue();

        assertThat(other.query().missing()).isEmpty();
        assertThat(other.blocks.blocks(TENANT).live()).isEmpty();
    }

    @Test
    void aBlockOfOldSpansIsShownUntilTheOthersHaveListedIt() throws IOException {
        Instance owner = peers.start(LOCAL);
        owner.send(Requests.trace(1, 1, 3, Instant.parse("2025-12-01T00:00:00Z")));
        Instance other = peers.start(LOCAL);

        owner.flush();
        owner.store.liveStore().orElseThrow().sweep();

        assertThat(other.blocks.blocks(TENANT).live()).isEmpty();
        assertThat(owner.blocks.blocks(TENANT).live().getFirst().endTime())
                .isBefore("2025-12-02T00:00:00Z");
        peers.assertWhole(other);
    }

    private Lease takeLease(String holder) throws IOException {
        return new SharedState(peers.bucket, SimulatedPeers.LEASE, holder, Clock.systemUTC())
                .tryAcquire()
                .orElseThrow();
    }

    @Test
    void answersArePartialUntilTheBlocksOfASingleProcessAreListed(@TempDir Path disk)
            throws Exception {
        Lease lease = takeLease("single-1");
        Instance instance = peers.start(BUCKET);
        for (int renewal = 0; renewal < 6; renewal++) {
            assertThat(instance.query().missing()).singleElement().asString().contains("single-1");
            lease.renew();
            peers.pass(Lease.RENEWAL);
        }

        byte[] request = peers.request(TRACES);
        peers.storeAsSingleProcess(request, disk);
        lease.close();
        instance.step(instance.peer::heartbeat);
        assertThat(instance.query().missing()).isNotEmpty();
        instance.step(instance.peer::maintain);

        peers.assertWhole(instance);
    }

    @Test
    void theLeaseOfAMemberOrOfAKilledProcessMakesNoAnswerPartial() throws IOException {
        Lease lease = takeLease("host-1" + NonPeerDetector.MEMBER_SUFFIX);
        Instance instance = peers.start(BUCKET);
        assertThat(instance.query().missing()).isEmpty();
        lease.close();

        takeLease("killed-1");
        peers.pass(Duration.ofSeconds(30));

        assertThat(instance.query().missing()).isEmpty();
    }

    @Test
    void anObjectThatAFrozenWriterCreatesAgainIsDeleted() throws IOException {
        Instance frozen = peers.start(BUCKET);
        UUID log = frozen.id();
        frozen.objects.loseAnswerWhen((_, _) -> {
            throw new IOException("timeout");
        });
        assertThat(frozen.send(peers.request(TRACES))).isFalse();
        frozen.objects.heal();
        Instance other = peers.start(BUCKET);
        frozen.paused = true;
        peers.pass(Duration.ofMinutes(1));
        assertThat(records(log)).isEmpty();

        frozen.paused = false;
        frozen.step(frozen.store::syncLog);
        assertThat(records(log)).hasSize(1);
        other.store.purgeLeftovers();

        assertThat(records(log)).isEmpty();
    }

    @Test
    void aFailingTakeoverBacksOffAndKeepsItsWork() throws IOException {
        Instance dead = peers.start(BUCKET);
        dead.send(peers.request(TRACES));
        Instance taker = peers.start(BUCKET);
        dead.kill();
        List<String> downloads = new ArrayList<>();
        taker.objects.failWhen((operation, key) -> {
            if (operation.equals("get") && key.matches(".*/\\d{12}")) {
                downloads.add(key);
            } else if (operation.equals("putIf") && key.endsWith("recovered.json")) {
                throw new IOException("503");
            }
        });

        peers.pass(Duration.ofMinutes(2));

        assertThat(taker.counter("tempo_peers_failed_takeovers_total")).isBetween(3.0, 6.0);
        assertThat(downloads).isNotEmpty().doesNotHaveDuplicates();
        assertThat(keys(TENANT.value() + "/"))
                .filteredOn(key -> key.endsWith(".parquet"))
                .hasSize(1);
        taker.objects.heal();
        peers.pass(Duration.ofSeconds(45));
        peers.assertWhole(taker);
    }

    @Test
    void aLogThatCannotBeRecoveredHoldsUpNoOtherAndCanBeAbandoned() throws IOException {
        Instance stuck = peers.start(BUCKET);
        stuck.send(peers.request(TRACES));
        stuck.send(OTHER, peers.request(TRACES));
        Instance dead = peers.start(BUCKET);
        Instance taker = peers.start(BUCKET);
        stuck.kill();
        dead.kill();
        taker.atRequest =
                key -> {
                    if (key.matches(OTHER.value() + "/.+/.+")) {
                        throw new OutOfMemoryError("simulated");
                    }
                };

        peers.pass(Duration.ofSeconds(20));
        assertThat(taker.query().missing()).singleElement().asString().contains(stuck.disk);

        peers.bucket.put("@peers/log/" + stuck.id() + "/abandon", new byte[0]);
        peers.pass(Duration.ofSeconds(45));
        peers.assertWhole(taker);
        assertThat(taker.counter("tempo_peers_log_lost_objects_total")).isEqualTo(1);
    }

    @Test
    void aCommittedBlockWhoseFilesAreGoneIsReportedAsLost() {
        Instance dead = peers.start(BUCKET);
        dead.send(peers.request(TRACES));
        dead.atRequest = key -> dead.dead |= key.endsWith(BlockStore.META);
        dead.flush();
        keys(TENANT.value() + "/").forEach(peers.bucket::delete);

        Instance taker = peers.start(BUCKET);
        peers.pass(TICK);

        assertThat(taker.counter("tempo_peers_log_lost_objects_total")).isEqualTo(1);
    }

    @Test
    void aBlockThatIsBeingDeletedIsNotPublishedAgain() {
        Instance dead = peers.start(BUCKET);
        dead.send(peers.request(TRACES));
        dead.flush();
        dead.atRequest = key -> dead.dead |= key.contains("/log/");
        dead.step(dead.peer::maintain);
        // The deletion of a block begins with its meta.
        keys(TENANT.value() + "/").stream()
                .filter(key -> key.endsWith(BlockStore.META))
                .forEach(peers.bucket::delete);

        Instance taker = peers.start(BUCKET);
        peers.pass(TICK);

        assertThat(taker.counter("tempo_peers_takeovers_total")).isEqualTo(1);
        assertThat(keys(TENANT.value() + "/")).noneMatch(key -> key.endsWith(BlockStore.META));
    }
}
