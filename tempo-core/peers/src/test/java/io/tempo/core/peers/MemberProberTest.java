package io.tempo.core.peers;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;

class MemberProberTest {

    private Neighbours neighbours;
    private Membership membership;
    private MemberProber probes;
    private Member self;
    private Member other;
    private long nanos;

    @BeforeEach
    void start(@TempDir Path folder) throws IOException {
        neighbours = new Neighbours(folder);
        PeerTimings times = new PeerTimings(Duration.ofSeconds(45), () -> nanos);
        membership =
                new Membership(
                        new MemberStore(neighbours.backend.objects()), neighbours.backend, times);
        probes = new MemberProber(neighbours, membership, times);
        self = neighbours.start("self");
        other = neighbours.start("other");
    }

    private boolean ping(Member... members) throws IOException {
        membership.refresh();
        return probes.pingAll(self, List.of(members));
    }

    @Test
    void aRefusedConnectionCountsAsTheEndUntilTheMemberAnswers() throws IOException {
        neighbours.refusing.add(other);
        assertThat(ping(other)).isFalse();
        nanos += Duration.ofSeconds(3).toNanos();
        ping(other);
        assertThat(probes.isRunning(other)).isFalse();
        assertThat(probes.endedFor(other)).contains(Duration.ofSeconds(3));

        neighbours.refusing.clear();
        assertThat(ping(other)).isTrue();
        assertThat(probes.isRunning(other)).isTrue();
        assertThat(probes.endedFor(other)).isEmpty();
    }

    @Test
    void silenceCountsAsTheEndOnlyOfAPredecessorOfThisInstance() throws IOException {
        Member predecessor = neighbours.start("self");
        neighbours.silent.addAll(List.of(other, predecessor));
        assertThat(ping(other, predecessor)).isFalse();
        assertThat(probes.endedFor(other)).isEmpty();
        assertThat(probes.endedFor(predecessor)).isPresent();
    }

    @Test
    void twoNewHeartbeatsShowThatOnlyTheAddressIsWrong() throws IOException {
        neighbours.refusing.add(other);
        ping(other);
        neighbours.beat(other, 2);
        ping(other);
        assertThat(probes.endedFor(other)).isPresent();
        assertThat(probes.runsElsewhere(other)).isFalse();

        neighbours.beat(other, 3);
        ping(other);
        assertThat(probes.endedFor(other)).isEmpty();
        assertThat(probes.runsElsewhere(other)).isTrue();
    }

    @Test
    void anInstanceIsPresumedEndedAgainOnlyAfterItHasAnswered() throws IOException {
        neighbours.refusing.add(other);
        ping(other);
        Member next = neighbours.start("other");
        neighbours.refusing.add(next);
        ping(next);
        assertThat(probes.endedFor(next)).isEmpty();
        assertThat(probes.runsElsewhere(next)).isTrue();

        neighbours.refusing.remove(next);
        ping(next);
        neighbours.refusing.add(next);
        ping(next);
        assertThat(probes.endedFor(next)).isPresent();
    }

    @Test
    void allIncarnationsOfACrashLoopHaveEnded() throws IOException {
        Member next = neighbours.start("other");
        neighbours.refusing.addAll(List.of(other, next));
        ping(other, next);
        assertThat(probes.endedFor(other)).isPresent();
        assertThat(probes.endedFor(next)).isPresent();
    }
}
