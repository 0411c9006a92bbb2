package io.tempo.core.peers;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.config.PeersConfig.Log;
import io.tempo.core.peers.MembershipSnapshot.Entry;
import io.tempo.core.peers.MembershipSnapshot.State;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.TimeUnit;

final class TakeoverSchedulerTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(45);
    private static final Duration TURN = Duration.ofSeconds(15);
    private static final Duration LOCAL_LOG_TIMEOUT = Duration.ofMinutes(10);

    private Neighbours neighbours;
    private MemberProber probes;
    private TakeoverScheduler takeovers;
    private Member self;
    private boolean announced = true;
    private long nanos;

    @BeforeEach
    void start(@TempDir Path folder) throws IOException {
        neighbours = new Neighbours(folder);
        PeerTimings times = new PeerTimings(TIMEOUT, () -> nanos);
        MemberStore objects = new MemberStore(neighbours.backend.objects());
        probes =
                new MemberProber(
                        neighbours, new Membership(objects, neighbours.backend, times), times);
        takeovers = new TakeoverScheduler(probes, times);
        self = member("self", "self:9095", Log.BUCKET);
    }

    private Member member(String name, String address, Log log) {
        return new Member(neighbours.nextId(), name, address, log, "test");
    }

    private Member running(String name, Log log) {
        return member(name, name + ":9095", log);
    }

    private Member silent(Member member) {
        neighbours.silent.add(member);
        return member;
    }

    private Member ended(Member member) {
        neighbours.refusing.add(member);
        return member;
    }

    private static Entry active(Member member) {
        return new Entry(member, State.ACTIVE, Duration.ZERO);
    }

    private static Entry missing(Member member, Duration silence) {
        return new Entry(member, State.MISSING, silence);
    }

    /** This instance is the last in turn. */
    private void run(TakeoverScheduler.Removal removal, Entry... others) {
        List<Entry> entries = new ArrayList<>(List.of(others));
        probes.pingAll(self, entries.stream().map(Entry::member).toList());
        entries.add(new Entry(self, State.SELF, Duration.ofHours(1)));
        takeovers.run(self, announced, new MembershipSnapshot(entries, Optional.empty()), removal);
    }

    private List<Member> removed(Entry... others) {
        List<Member> removed = new ArrayList<>();
        run(removed::add, others);
        return removed;
    }

    @Test
    void neitherThisInstanceNorOneThatHasLeftIsRemoved() {
        Member left = ended(running("left", Log.BUCKET));

        assertThat(removed(new Entry(left, State.LEAVING, Duration.ofHours(1)))).isEmpty();
    }

    @Test
    void aSilentMemberIsTakenOverAfterTheHeartbeatTimeout() {
        Member other = silent(running("other", Log.BUCKET));

        assertThat(removed(missing(other, TIMEOUT.minusSeconds(1)))).isEmpty();
        assertThat(removed(missing(other, TIMEOUT))).containsExactly(other);
    }

    @Test
    void anEndedMemberIsTakenOverOnceTheRunningMembersHaveHadTheirTurn() {
        Entry first = active(running("first", Log.BUCKET));
        Member other = ended(running("other", Log.BUCKET));
        assertThat(removed(first, active(other))).isEmpty();

        nanos += TURN.toNanos();

        assertThat(removed(first, active(other))).containsExactly(other);
    }

    @Test
    void theFirstMemberInTurnWaitsForNoOther() {
        Member later = running("later", Log.BUCKET);
        Member other = ended(running("other", Log.BUCKET));
        probes.pingAll(self, List.of(later, other));
        List<Entry> entries =
                List.of(new Entry(self, State.SELF, Duration.ZERO), active(later), active(other));
        List<Member> removed = new ArrayList<>();

        takeovers.run(self, true, new MembershipSnapshot(entries, Optional.empty()), removed::add);

        assertThat(removed).containsExactly(other);
    }

    @Test
    void membersThatAreSilentHaveNoTurn() {
        Member silent = silent(running("silent", Log.BUCKET));
        Member other = ended(running("other", Log.BUCKET));

        assertThat(removed(active(silent), active(other))).containsExactly(other);
    }

    @ParameterizedTest
    @CsvSource({"self, elsewhere:9095", "renamed, self:9095"})
    void aPredecessorIsTakenOverOutOfTurnOnceItHasEnded(String name, String address) {
        Entry first = active(running("first", Log.BUCKET));
        Member predecessor = member(name, address, Log.BUCKET);
        assertThat(removed(first, active(predecessor))).as("while it answers").isEmpty();

        assertThat(removed(first, active(ended(predecessor)))).containsExactly(predecessor);
    }

    @Test
    void aMemberWithALocalLogHasTenMinutesToComeBack() {
        Member other = ended(running("other", Log.LOCAL));

        assertThat(removed(missing(other, LOCAL_LOG_TIMEOUT.minusSeconds(1)))).isEmpty();
        assertThat(removed(missing(other, LOCAL_LOG_TIMEOUT))).containsExactly(other);
    }

    @ParameterizedTest
    @ValueSource(strings = {"other", "self"})
    void aMemberWithALocalLogStaysWhileItAnswers(String name) {
        assertThat(removed(missing(running(name, Log.LOCAL), LOCAL_LOG_TIMEOUT))).isEmpty();
    }

    @Test
    void aPredecessorWithALocalLogStaysUntilTheOthersKnowThisInstance() {
        Member predecessor = ended(running("self", Log.LOCAL));
        announced = false;
        assertThat(removed(active(predecessor))).isEmpty();

        announced = true;

        assertThat(removed(active(predecessor))).containsExactly(predecessor);
    }

    @Test
    void aFailedTakeoverIsRetriedWithBackOffAndHoldsUpNoOther() {
        Member failing = ended(running("failing", Log.BUCKET));
        Member other = ended(running("other", Log.BUCKET));
        List<Long> attemptSeconds = new ArrayList<>();
        List<Member> removed = new ArrayList<>();

        for (long second = 0; second < 20; second++) {
            nanos = TimeUnit.SECONDS.toNanos(second);
            run(
                    member -> {
                        if (member.equals(failing)) {
                            attemptSeconds.add(TimeUnit.NANOSECONDS.toSeconds(nanos));
                            throw new IOException("no answer");
                        }
                        removed.add(member);
                    },
                    active(failing),
                    active(other));
        }

        assertThat(attemptSeconds).containsExactly(0L, 5L, 15L);
        assertThat(removed).hasSize(20).containsOnly(other);
    }
}
