package io.tempo.core.storage.lease;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.UnsupportedConditionException;
import io.tempo.core.testing.ChildJvm;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FaultyObjectStore;
import io.tempo.core.testing.MemoryObjectStore;

import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.regex.Pattern;

class SharedStateTest {

    private static final Duration TURN = Lease.RENEWAL;

    @TempDir private Path directory;
    private final FaultyObjectStore bucket = new FaultyObjectStore(new MemoryObjectStore());
    private final SimulatedProcess one = new SimulatedProcess(bucket, "one");
    private final SimulatedProcess two = new SimulatedProcess(bucket, "two");

    private void pass(Duration time) {
        one.pass(time);
        two.pass(time);
    }

    private JsonNode done() throws IOException {
        return two.shared.state().path("done");
    }

    @Test
    void oneOfTwoHasTheLeaseAndTheOtherFollowsWhenItFallsSilent() throws IOException {
        assertThat(one.turn()).isTrue();
        for (int i = 0; i < 30; i++) {
            pass(TURN);
            assertThat(one.turn()).isTrue();
            assertThat(two.turn()).isFalse();
        }
        assertThat(two.shared.currentHolder()).contains("one");
        pass(SharedState.SILENCE.minusSeconds(1));
        assertThat(two.turn()).isFalse();
        pass(Duration.ofSeconds(1));
        assertThat(two.turn()).isTrue();
        assertThat(two.shared.currentHolder()).contains("two");
        assertThat(one.turn()).isFalse();
    }

    @Test
    void aStandbyKnowsWhetherTheHolderRenews() throws IOException {
        one.turn();
        two.turn();
        assertThat(two.shared.isRenewedByAnother()).isFalse();
        pass(TURN);
        one.turn();
        two.turn();
        assertThat(two.shared.isRenewedByAnother()).isTrue();
        pass(TURN.multipliedBy(3));
        assertThat(two.turn()).isFalse();
        assertThat(two.shared.isRenewedByAnother()).isFalse();
    }

    @Test
    void whoGivesTheLeaseBackIsFollowedAtOnce() throws IOException {
        one.turn();
        one.act("a");
        Thread.currentThread().interrupt(); // as threads are at the end of a process
        one.lease.close();
        assertThat(Thread.interrupted()).isTrue();
        assertThat(one.shared.currentHolder()).isEmpty();
        assertThat(two.turn()).isTrue();
        two.act("b");
        assertThat(done()).hasToString("[\"a\",\"b\"]");
        assertThatThrownBy(() -> one.act("c")).isInstanceOf(LeaseLostException.class);
    }

    @Test
    void aProcessThatWasStoppedNoticesThatItIsLate() throws IOException {
        one.turn();
        two.turn();
        pass(SharedState.SILENCE);
        assertThat(one.lease.isHeld()).isFalse();
        assertThat(two.turn()).isTrue();
        assertThatThrownBy(() -> one.lease.check())
                .isInstanceOf(LeaseLostException.class)
                .hasMessageContaining("state.json")
                .hasMessageContaining("two has taken over");
        assertThatThrownBy(() -> one.act("late")).isInstanceOf(LeaseLostException.class);
        assertThat(done()).isEmpty();
    }

    @Test
    void aProcessThatWasStoppedGoesOnIfNobodyHasTakenOver() throws IOException {
        one.turn();
        pass(Duration.ofDays(1));
        one.lease.check();
        assertThat(one.lease.isHeld()).isTrue();
        one.act("a");
        assertThat(done()).hasSize(1);
    }

    @Test
    void aMachineThatSleptNoticesThoughItsMonotonicClockStoodStill() throws IOException {
        one.turn();
        two.turn();
        one.sleep(SharedState.SILENCE);
        two.pass(SharedState.SILENCE);
        assertThat(two.turn()).isTrue();
        assertThat(one.lease.isHeld()).isFalse();
        assertThatThrownBy(() -> one.lease.check()).isInstanceOf(LeaseLostException.class);
    }

    @Test
    void aClockThatIsSetMakesNobodyTakeOver() throws IOException {
        one.turn();
        two.turn();
        for (int days : new int[] {400, -800}) {
            one.setClock(Duration.ofDays(days));
            two.setClock(Duration.ofDays(-days));
            assertThat(two.turn()).isFalse();
            one.lease.check();
            assertThat(one.lease.isHeld()).isTrue();
            one.act("a");
        }
        assertThat(done()).hasSize(2);
    }

    @Test
    void everybodyChangesTheStateAndNothingIsLost() throws IOException {
        one.turn();
        one.act("a");
        two.shared.update(state -> state.put("later", "version's"));
        one.act("b");
        two.shared.update(state -> state.withArray("/done").add("c"));
        one.turn();
        assertThat(one.lease.state())
                .hasToString("{\"done\":[\"a\",\"b\",\"c\"],\"later\":\"version's\"}");
        assertThat(two.shared.state()).isEqualTo(one.lease.state());
    }

    @Test
    void changesByOthersAreNoSignOfLifeOfTheHolder() throws IOException {
        one.turn();
        two.turn();
        for (int i = 0; i < 6; i++) {
            pass(TURN);
            two.shared.update(state -> state.withArray("/done").add("x"));
        }
        assertThat(two.turn()).isTrue();
        assertThat(done()).hasSize(6);
    }

    @Test
    void fieldsOfLaterVersionsStay() throws IOException {
        bucket.put("state.json", bytes("{\"format\":2,\"state\":{\"a\":1}}"));
        one.turn();
        one.act("b");
        one.lease.close();
        assertThat(new String(bucket.get("state.json"), StandardCharsets.UTF_8))
                .isEqualTo("{\"format\":2,\"state\":{\"a\":1,\"done\":[\"b\"]}}");
    }

    @Test
    void aLostAnswerLosesNeitherTheLeaseNorTheState() throws IOException {
        bucket.loseAnswerWhen(SharedStateTest::failWrites);
        assertThatThrownBy(one::turn).hasMessage("no answer");
        bucket.heal();
        assertThat(one.turn()).isTrue();
        one.act("a");
        bucket.loseAnswerWhen(SharedStateTest::failWrites);
        assertThatThrownBy(() -> one.act("b")).hasMessage("no answer");
        bucket.heal();
        one.act("c");
        assertThat(done()).hasToString("[\"a\",\"b\",\"c\"]");
        assertThat(one.lease.state().path("done")).isEqualTo(done());
    }

    private static void failWrites(String operation, String key) throws IOException {
        if (operation.equals("putIf") && key.equals("state.json")) {
            throw new IOException("no answer");
        }
    }

    @Test
    void aStoreThatFailsForAWhileEndsNoLease() throws IOException {
        one.turn();
        bucket.failWhen((operation, key) -> {
            throw new IOException("down");
        });
        for (int i = 0; i < 10; i++) {
            pass(TURN);
            assertThatThrownBy(one::turn).hasMessage("down");
            assertThatThrownBy(two::turn).hasMessage("down");
        }
        assertThat(one.lease.isHeld()).isFalse();
        bucket.heal();
        assertThat(two.turn()).isFalse(); // it has seen no silence, but a store that was down
        assertThat(one.turn()).isTrue();
        assertThat(one.lease.isHeld()).isTrue();
    }

    @Test
    void withoutConditionalWritesOneOfTwoAtATimeHasTheLease() throws IOException {
        bucket.overlookConditions();
        int turns = 0;
        while (one.lease == null && two.lease == null) {
            assertThat(turns++).isLessThan(10);
            one.turn();
            two.turn();
            pass(TURN);
        }
        SimulatedProcess holder = one.lease != null ? one : two;
        SimulatedProcess other = holder == one ? two : one;
        holder.act("a");
        assertThat(other.turn()).isFalse();
        assertThatThrownBy(() -> other.shared.update(state -> state.put("x", 1)))
                .isInstanceOf(UnsupportedConditionException.class)
                .hasMessageContaining(holder == one ? "one" : "two");
        pass(SharedState.SILENCE);
        for (int i = 0; i < 6; i++) {
            assertThat(other.turn()).isFalse();
            assertThat(holder.lease.isHeld()).isFalse();
            pass(TURN);
        }
        assertThat(other.turn()).isTrue();
        assertThatThrownBy(() -> holder.act("late")).isInstanceOf(LeaseLostException.class);
        other.act("b");
        assertThat(done()).hasToString("[\"a\",\"b\"]");
    }

    @Test
    void withoutConditionalWritesOneOfTwoThatWriteAtTheSameTimeGetsTheLease() throws IOException {
        bucket.overlookConditions();
        AtomicBoolean met = new AtomicBoolean();
        bucket.failWhen((operation, key) -> {
            boolean write = operation.equals("put") && key.equals("state.json");
            if (write && !met.getAndSet(true)) {
                two.turn(); // between the look and the write of the other
            }
        });
        one.turn();
        assertThat(met).isTrue();
        for (int i = 0; i < 6; i++) {
            assertThat(one.lease).isNull();
            assertThat(two.lease).isNull();
            pass(TURN);
            two.turn();
            one.turn();
        }
        assertThat(one.lease.isHeld()).isTrue();
        assertThat(two.lease).isNull();
    }

    @Test
    void theTrialOfConditionalWritesLeavesNothing() throws IOException {
        one.turn();
        assertThat(bucket.list("")).extracting(ObjectInfo::key).containsExactly("state.json");
    }

    @Test
    void aDamagedStateIsNamedAndKept() throws IOException {
        for (String damaged : new String[] {"", "{\"state\":", "[]", "{\"state\":1}"}) {
            bucket.put("state.json", bytes(damaged));
            assertThatThrownBy(one::turn)
                    .isInstanceOf(IOException.class)
                    .hasMessageStartingWith("state.json is damaged: ");
            assertThat(bucket.get("state.json")).isEqualTo(bytes(damaged));
        }
    }

    @Test
    void theLeaseCannotBeTakenTwice() throws IOException {
        one.turn();
        assertThatThrownBy(() -> one.shared.tryAcquire()).isInstanceOf(IllegalStateException.class);
    }

    // ---- in a folder ----

    @Test
    void inAFolderTheLeaseLastsHoweverSilentItsHolderIs() throws IOException {
        try (ObjectStore folder = new LocalObjectStore(directory);
                ObjectStore sameFolder = new LocalObjectStore(directory)) {
            SimulatedProcess first = new SimulatedProcess(folder, "first");
            SimulatedProcess second = new SimulatedProcess(sameFolder, "second");
            assertThat(first.turn()).isTrue();
            second.pass(Duration.ofDays(1));
            first.pass(Duration.ofDays(1));
            assertThat(second.turn()).isFalse();
            assertThat(first.lease.isHeld()).isTrue();
            first.act("a");
            second.shared.update(state -> state.withArray("/done").add("b"));
            first.turn();
            assertThat(first.lease.state()).hasToString("{\"done\":[\"a\",\"b\"]}");
            first.lease.close();
            assertThat(second.turn()).isTrue();
            second.act("c");
            assertThat(folder.listFolders("")).isEmpty();
            assertThat(folder.list("")).hasSize(1);
            second.lease.close();
        }
    }

    /** Takes the lease of a folder, says so, and waits to be killed. */
    static final class Holder {

        private Holder() {}

        public static void main(String[] arguments) throws Exception {
            ObjectStore folder = new LocalObjectStore(Path.of(arguments[0]));
            SharedState shared = new SharedState(folder, "state.json", "child", Clock.systemUTC());
            Lease lease = shared.tryAcquire().orElseThrow();
            lease.update(state -> state.put("by", "child"));
            System.out.println("has it");
            Thread.sleep(Long.MAX_VALUE);
        }
    }

    @Test
    @Tag("slow")
    void inAFolderWhoeverIsKilledIsFollowedAtOnce() throws IOException {
        Path folder = directory.resolve("store");
        try (ChildJvm child =
                        ChildJvm.of(Holder.class, folder.toString())
                                .start(directory.resolve("log"));
                ObjectStore store = new LocalObjectStore(folder)) {
            child.awaitOutput(Pattern.compile("has it"));
            SimulatedProcess here = new SimulatedProcess(store, "here");
            assertThat(here.turn()).isFalse();
            assertThat(here.shared.currentHolder()).contains("child");
            child.kill();
            Eventually.until("the lock is free", here::turn);
            assertThat(here.lease.state()).hasToString("{\"by\":\"child\"}");
            here.lease.close();
        }
    }

    private static byte[] bytes(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }
}
