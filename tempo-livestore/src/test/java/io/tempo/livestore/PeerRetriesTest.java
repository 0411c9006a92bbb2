package io.tempo.livestore;

import static io.tempo.core.config.PeersConfig.Log.BUCKET;
import static io.tempo.livestore.SimulatedPeers.TENANT;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.config.PeersConfig;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.livestore.SimulatedPeers.Instance;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.stream.LongStream;

/** Replicas recognize a retry after a restart, and mark the spans whose retry they may miss. */
final class PeerRetriesTest {
    private static final long[] TRACES = LongStream.range(1, 31).toArray();
    private static final Duration SETTLED = Duration.ofMinutes(6);

    private SimulatedPeers peers;

    @BeforeEach
    void create(@TempDir Path folder) {
        peers = new SimulatedPeers(folder, 1);
        peers.clocksAgree = true;
    }

    @AfterEach
    void close() {
        peers.close();
    }

    private Instance restart(Instance old) {
        old.kill();
        Instance next = peers.start(old.log, old.disk, old.address);
        peers.pass(SimulatedPeers.TICK);
        return next;
    }

    private List<ObjectInfo> lists() {
        return peers.bucket.list("@peers/requests/");
    }

    /** Whether each block that an instance writes of its recent spans now is marked. */
    private static List<Boolean> marksOfNewBlocks(Instance instance) {
        List<BlockMeta> before = instance.blocks.blocks(TENANT).live();
        instance.flush();
        return instance.blocks.blocks(TENANT).live().stream()
                .filter(block -> !before.contains(block))
                .map(BlockMeta::hasPossibleDuplicates)
                .toList();
    }

    @Test
    void restartedReplicaRecognizesRequestsInItsLogAndInItsBlocks() throws IOException {
        Instance first = peers.start(BUCKET);
        byte[] inBlock = peers.request(TRACES);
        byte[] inLog = peers.request(TRACES);
        first.send(inBlock);
        first.flush();
        first.step(first.peer::maintain);
        first.send(inLog);

        Instance third = restart(restart(first));

        assertThat(third.send(inBlock) && third.send(inLog)).isTrue();
        assertThat(third.counter("repeated")).isEqualTo(2);
        peers.assertWhole(third);
    }

    @Test
    void restartedReplicaRefusesRetriesUntilItsLogIsRecovered() {
        Instance first = peers.start(BUCKET);
        byte[] request = peers.request(TRACES);
        first.send(request);
        first.kill();

        Instance second = peers.start(BUCKET, first.disk, first.address);

        assertThat(second.send(request)).isFalse();
        second.step(second.peer::takeOverMissing);
        assertThat(second.send(request)).isTrue();
        assertThat(second.counter("repeated")).isOne();
    }

    @ParameterizedTest
    @EnumSource
    void requestsSurviveAnOrderlyStopUnlessTheyAreForgotten(PeersConfig.Log log)
            throws IOException {
        Instance first = peers.start(log);
        byte[] request = peers.request(TRACES);
        first.send(request);
        assertThat(first.leave()).isTrue();

        Instance second = restart(first);
        second.send(request);
        assertThat(second.counter("repeated")).isOne();

        second.store.forgetStoredRequests(TENANT);
        Instance third = restart(second);
        assertThat(third.send(request)).isTrue();
        assertThat(third.counter("repeated")).isZero();
    }

    @Test
    void retryOfSpansInADamagedLogObjectIsStored() throws IOException {
        Instance first = peers.start(BUCKET);
        byte[] kept = peers.request(TRACES);
        byte[] lost = peers.request(TRACES);
        first.send(kept);
        first.send(lost);
        peers.bucket.put(peers.bucket.list("@peers/log/").getLast().key(), new byte[100]);

        Instance second = restart(first);

        assertThat(second.send(kept) && second.send(lost)).isTrue();
        assertThat(second.counter("repeated")).isOne();
        peers.assertWhole(second);
    }

    @Test
    void retryOfSpansInALostBlockIsStored() throws IOException {
        Instance first = peers.start(BUCKET);
        byte[] request = peers.request(TRACES);
        first.send(request);
        first.atRequest = _ -> first.storeDown = !lists().isEmpty();
        first.flush();
        assertThat(lists()).hasSize(1);
        for (ObjectInfo file : peers.bucket.list(TENANT + "/")) {
            peers.bucket.delete(file.key());
        }

        Instance second = restart(first);

        assertThat(second.send(request)).isTrue();
        peers.assertWhole(second);
    }

    @Test
    void listsAreDeletedAfterFiveMinutesAndForeignObjectsStay() throws IOException {
        Instance first = peers.start(BUCKET);
        first.send(peers.request(TRACES));
        Instance second = restart(first);
        second.send(peers.request(TRACES));
        second.flush();
        assertThat(lists()).hasSize(2);
        String foreign = "@peers/requests/" + TENANT + "/notes.txt";
        peers.bucket.put(foreign, new byte[1]);

        peers.pass(SETTLED);
        assertThat(lists()).extracting(ObjectInfo::key).containsExactly(foreign);

        second.store.forgetStoredRequests(TENANT);
        assertThat(lists()).hasSize(1);
    }

    @ParameterizedTest
    @EnumSource
    void spansAreMarkedOnlyAfterAChangeOfMembersOrAwayFromTheirOwner(PeersConfig.Log log) {
        Instance one = peers.start(log);
        Instance other = peers.start(log);
        one.send(peers.request(TRACES));
        assertThat(marksOfNewBlocks(one)).as("after a change").containsExactly(true);

        peers.pass(SETTLED);
        one.send(peers.request(TRACES));
        assertThat(marksOfNewBlocks(one)).as("healthy").containsExactly(false);
        assertThat(marksOfNewBlocks(other)).as("healthy").containsExactly(false);

        peers.partitions.add(Set.of(one, other));
        one.send(peers.request(TRACES));
        assertThat(marksOfNewBlocks(one)).as("for another owner").containsExactly(true);
    }

    @Test
    void spansCountAsStoredOnlyOnceEveryMemberHasFlushedThem() {
        Instance one = peers.start(PeersConfig.Log.LOCAL);
        Instance other = peers.start(PeersConfig.Log.LOCAL);
        Duration age = Duration.ofMinutes(1);
        other.atRequest =
                key -> {
                    if (key.endsWith("/data.parquet")) {
                        throw new IOException("uploads fail");
                    }
                };
        one.send(peers.request(TRACES));

        peers.pass(Duration.ofMinutes(2));
        assertThat(one.peer.areAllStored(age)).isFalse();
        assertThat(one.peer.areAllStored(Duration.ofMinutes(3))).isTrue();

        other.atRequest = _ -> {};
        other.flush();
        peers.pass(Duration.ofSeconds(20));
        assertThat(one.peer.areAllStored(age)).isTrue();

        other.paused = true;
        peers.pass(Duration.ofMinutes(2));
        assertThat(one.peer.areAllStored(age)).isFalse();
    }
}
