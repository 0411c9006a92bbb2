package io.tempo.querier.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.ingest.kafka.LiveStoreMember;
import io.tempo.core.ingest.kafka.PartitionOwnership;
import io.tempo.core.search.AnswerTooLargeException;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.Ownerships;
import io.tempo.querier.frontend.FrontendKit;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.IntStream;

/** Queries over stored blocks and live-stores, with a job for each partition. */
final class LiveStoresTest extends LiveStoresFixture {

    @Test
    void eachSpanCountsOnceWhileSectionsMoveToStorage() throws Exception {
        TestLiveStore a = store("a", "");
        TestLiveStore b = store("b", "");
        for (int block = 0; block < FrontendKit.BLOCKS; block++) {
            add(partition(block) == 0 ? a : b, block);
        }
        owners =
                new PartitionOwnership(
                        List.of(List.of(a.member()), List.of(b.member()), List.of(b.member())));
        querier(settings("", LONG, LONG));
        assertComplete(); // nothing is stored
        kit.list(0);
        kit.list(4);
        kit.list(8);
        assertComplete(); // some is, and the live-stores have it still
        a.forget(FrontendKit.id(0));
        kit.compact(4);
        assertComplete(); // and some is compacted already
        for (int block = 0; block < FrontendKit.BLOCKS; block++) {
            if (block != 4) {
                kit.list(block);
            }
        }
        assertComplete(); // all is
        assertThat(a.openViews.get() + b.openViews.get()).isZero();
    }

    @Test
    void traceLookupsInRecentDataGetWhatIsStoredAlready() throws Exception {
        ownedBy(full("a", ""));
        kit.list(4);
        querier(settings("", LONG, LONG));
        assertThat(sorted(kit.recentTraceText(someTrace))).isEqualTo(EXPECTED.get("trace"));
    }

    @Test
    void oneLiveStoreOfAPartitionIsAskedInTheOwnZoneFirst() throws Exception {
        TestLiveStore a = full("a", "zone-a");
        TestLiveStore b = full("b", "zone-b");
        ownedBy(a, b);
        querier(settings("zone-b", LONG, LONG));
        assertComplete();
        assertThat(a.asked.get()).isZero();
        assertThat(b.asked.get()).isPositive();
    }

    @Test
    void withoutAZonePartitionsAreSpread() throws Exception {
        TestLiveStore a = full("a", "zone-a");
        TestLiveStore b = full("b", "zone-b");
        ownedBy(a, b);
        querier(settings("", LONG, LONG));
        assertComplete();
        assertThat(a.asked.get()).isPositive();
        assertThat(b.asked.get()).isPositive();
    }

    @Test
    void aLiveStoreThatIsKilledInTheMidstIsNotMissed() throws Exception {
        TestLiveStore a = full("a", "zone-a");
        TestLiveStore b = full("b", "zone-b");
        ownedBy(a, b);
        querier(settings("zone-a", LONG, LONG));
        a.gate = new CountDownLatch(1);
        CompletableFuture<String> answer = inBackground(SEARCHES[0]);
        Eventually.value("views are open", a.openViews::get, open -> open == PARTITIONS);
        a.kill();
        assertThat(answer.get()).isEqualTo(EXPECTED.get(SEARCHES[0]));
        assertThat(doubts.get()).isPositive();
        a.gate.countDown();
        int before = b.asked.get();
        assertComplete(); // it is still listed, and asked no more
        assertThat(b.asked.get()).isGreaterThan(before);
    }

    @Test
    void aLiveStoreThatLetsWaitIsAskedTogetherWithAnother() throws Exception {
        TestLiveStore a = full("a", "zone-a");
        TestLiveStore b = full("b", "zone-b");
        ownedBy(a, b);
        querier(settings("zone-a", Duration.ofMillis(30), LONG));
        a.gate = new CountDownLatch(1);
        assertComplete();
        a.gate.countDown();
        Eventually.value("no view is open", a.openViews::get, open -> open == 0);
    }

    @Test
    void repeatedFailuresOfALiveStoreAreLoggedOnce() throws Exception {
        LiveStoreClient client = client(settings("", LONG, LONG), 16 << 20);
        List<String> messages = new CopyOnWriteArrayList<>();
        Logger logger = Logger.getLogger(LiveStoreClient.class.getName());
        logger.setLevel(Level.INFO);
        logger.setFilter(record -> messages.add(record.getMessage()));
        try {
            for (String name : List.of("noisy-a", "noisy-b", "noisy-a", "noisy-a", "noisy-b")) {
                client.unreachable(new LiveStoreMember(name, "", name + ":9095"), "refused");
            }
        } finally {
            logger.setFilter(null);
            logger.setLevel(null);
        }

        assertThat(messages)
                .filteredOn(message -> message.contains("noisy-"))
                .satisfiesExactly(
                        first -> assertThat(first).contains("noisy-a", "refused"),
                        second -> assertThat(second).contains("noisy-b", "refused"));
    }

    @Test
    void aLiveStoreThatFailedIsHedgedSoonerUntilItAnswers() throws Exception {
        LiveStoreMember a = new LiveStoreMember("a", "zone-a", "a:9095");
        LiveStoreMember b = new LiveStoreMember("b", "zone-b", "b:9095");
        LiveStoreClient client = client(settings("", Duration.ofSeconds(3), LONG), 16 << 20);

        client.unreachable(a, "connection refused");
        assertThat(client.hedgingDelay(a)).hasMillis(300);
        assertThat(client.hedgingDelay(b)).hasSeconds(3);

        client.reached(a);
        assertThat(client.hedgingDelay(a)).hasSeconds(3);
    }

    @Test
    void whoDoesNotHaveThePartitionSendsToOthers() throws Exception {
        TestLiveStore wrong = store("a", "zone-a");
        TestLiveStore right = full("b", "zone-b");
        ownedBy(wrong, right);
        querier(settings("zone-a", LONG, LONG));
        assertComplete();
        assertThat(wrong.asked.get()).isPositive();
        assertThat(doubts.get()).isPositive();
    }

    @Test
    void aRefusedConnectionIsReportedWithoutJavaNames() throws Exception {
        TestLiveStore a = full("a", "");
        ownedBy(a);
        a.stopListening();
        querier(settings("", LONG, LONG));
        assertThat(kit.unreadable("{ }"))
                .anyMatch(text -> text.contains(a.member().address() + ": Connection refused"))
                .noneMatch(text -> text.contains("Exception"));
    }

    @Test
    void aPartitionThatNobodyHasIsNamed() throws Exception {
        TestLiveStore a = full("a", "");
        owners =
                new PartitionOwnership(
                        List.of(List.of(a.member()), List.of(), List.of(a.member())));
        querier(settings("", LONG, LONG));
        assertThat(kit.unreadable("{ }"))
                .containsExactly("partition 1 of the span log has no live-store");
        assertThat(kit.searchText("{ }", 1000)).contains("TraceMatch");
        assertThat(doubts.get()).isPositive();
        // Those that are said to have it may not have it either.
        var b = store("b", "").member();
        owners = new PartitionOwnership(List.of(List.of(a.member()), List.of(b), List.of(a.member())));
        assertThat(kit.unreadable("{ }"))
                .containsExactly(
                        "partition 1 of the span log: live-store b was not reached at "
                                + b.address()
                                + ", or no longer has the partition");
    }

    @Test
    void aFrontendThatDoesNotKnowThePartitionsSaysSo() throws Exception {
        ownedBy(full("a", ""));
        kit.list(0);
        ofFrontend = PartitionOwnership.UNKNOWN;
        querier(settings("", LONG, LONG));
        assertThat(kit.unreadable("{ }"))
                .containsExactly("recent data: the Kafka partitions are not known yet");
        assertThat(kit.searchText("{ }", 1000)).contains("TraceMatch");
        ofFrontend = Ownerships.withoutOwners(PARTITIONS);
        assertComplete();
    }

    @Test
    void aLiveStoreThatIsBehindIsAskedOnlyIfNoOtherIsBetter() throws Exception {
        TestLiveStore a = full("a", "zone-a");
        TestLiveStore b = full("b", "zone-b");
        ownedBy(a, b);
        querier(settings("zone-a", LONG, LONG));
        a.lag = Duration.ofSeconds(45);
        assertComplete();
        assertThat(a.metrics.get("tempo_live_store_lagged_requests").counter().count())
                .isPositive();
        b.lag = Duration.ofSeconds(7);
        assertThat(kit.unreadable("{ }"))
                .hasSize(PARTITIONS)
                .contains("partition 2 of the span log: its live-store is 7 s behind");
        // What there is, is answered.
        assertAnswers();
    }

    @Test
    void aLiveStoreThatWasBrieflyBehindIsAskedAgainWhileTheOtherHangs() throws Exception {
        TestLiveStore a = full("a", "zone-a");
        TestLiveStore b = full("b", "zone-b");
        ownedBy(a, b);
        querier(settings("zone-a", Duration.ofMillis(30), LONG));
        a.brieflyBehind.add(0);
        b.gate = new CountDownLatch(1);

        assertThat(kit.unreadable("{ }")).isEmpty();

        assertThat(a.metrics.get("tempo_live_store_lagged_requests").counter().count()).isOne();
        assertThat(doubts.get()).as("calls that have timed out").isZero();
    }

    @Test
    void theOnlyLiveStoreIsAskedAgainAfterABriefLag() throws Exception {
        TestLiveStore a = full("a", "zone-a");
        ownedBy(a);
        querier(settings("zone-a", LONG, LONG));
        // Also when the query-frontend repeats the job, which it does at once.
        a.brieflyBehind.add(0, 2);

        assertThat(kit.unreadable("{ }")).isEmpty();

        assertThat(a.brieflyBehind).isEmpty();
    }

    @Test
    void aLargeJobIsNotRepeatedWhileTheOtherLiveStoreWorksOnIt() throws Exception {
        TestLiveStore a = store("a", "zone-a");
        TestLiveStore b = store("b", "zone-b");
        SpanColumns section = FrontendKit.section(0);
        for (int copy = 0; copy <= 100_000 / section.spanCount; copy++) {
            a.add(0, new UUID(3, copy), section);
        }
        add(b, 0);
        ofFrontend = Ownerships.withoutOwners(1);
        ownedBy(a, b);
        querier(settings("zone-a", Duration.ofMillis(30), Duration.ofSeconds(2)));
        a.lag = Duration.ofMillis(1);
        b.gate = new CountDownLatch(1);

        kit.metricsJobs();

        assertThat(a.asked).hasPositiveValue().hasValueLessThanOrEqualTo(b.asked.get());
    }

    @Test
    void whoeverGivesUpStopsTheLiveStore() throws Exception {
        TestLiveStore a = full("a", "");
        ownedBy(a);
        querier(settings("", LONG, LONG));
        a.gate = new CountDownLatch(1);
        AtomicBoolean gone = new AtomicBoolean();
        CompletableFuture<Throwable> end =
                CompletableFuture.supplyAsync(
                        () -> {
                            try {
                                kit.searchUntil(gone, "{ }");
                                return null;
                            } catch (InterruptedException | RuntimeException e) {
                                return e;
                            }
                        });
        Eventually.value("views are open", a.openViews::get, open -> open == PARTITIONS);
        gone.set(true);
        assertThat(end.get()).isInstanceOf(CancellationException.class);
        a.gate.countDown();
        Eventually.value("no view is open", a.openViews::get, open -> open == 0);
    }

    @Test
    void nobodyWaitsForEver() throws Exception {
        TestLiveStore a = full("a", "");
        ownedBy(a);
        querier(settings("", LONG, Duration.ofMillis(200)));
        a.gate = new CountDownLatch(1);
        assertThat(kit.unreadable("{ }"))
                .hasSize(PARTITIONS)
                .allMatch(text -> text.contains("no answer within 200 ms"));
    }

    @Test
    void jobsBeyondTheQueueAreTurnedAway() throws Exception {
        TestLiveStore busy =
                new TestLiveStore(
                        "a", "zone-a", new LiveStoreServer.Settings(2, 16 << 20, 16 << 20));
        stores.add(busy);
        IntStream.range(0, FrontendKit.BLOCKS).forEach(b -> add(busy, b));
        TestLiveStore other = full("b", "zone-b");
        ownedBy(busy, other);
        querier(settings("zone-a", LONG, LONG));
        busy.gate = new CountDownLatch(1);
        CompletableFuture<String> answer = inBackground(SEARCHES[0]);
        Eventually.until(
                "the other is asked",
                () -> other.asked.get() == 1); // the third of three partitions
        busy.gate.countDown();
        assertThat(answer.get()).isEqualTo(EXPECTED.get(SEARCHES[0]));
    }

    @Test
    void aJobDoesNotWaitForEarlierOnesToEnd() throws Exception {
        TestLiveStore only = full("a", "zone-a");
        ownedBy(only);
        querier(settings("zone-a", LONG, LONG));
        CountDownLatch slow = new CountDownLatch(1);
        only.gate = slow;
        List<CompletableFuture<String>> waiting =
                IntStream.range(0, 10).mapToObj(_ -> inBackground(SEARCHES[0])).toList();
        Eventually.until("each query has a job there", () -> only.asked.get() >= 10);

        slow.countDown();
        for (CompletableFuture<String> answer : waiting) {
            assertThat(answer.get()).isEqualTo(EXPECTED.get(SEARCHES[0]));
        }
    }

    @Test
    void messagesThatAreTooLargeAreSaidToBe() throws Exception {
        TestLiveStore a =
                new TestLiveStore("a", "", new LiveStoreServer.Settings(10, 16 << 20, 500));
        stores.add(a);
        IntStream.range(0, FrontendKit.BLOCKS).forEach(b -> add(a, b));
        ownedBy(a);
        querier(settings("", LONG, LONG));
        assertThatThrownBy(() -> kit.searchText("{ }", 100))
                .isInstanceOf(AnswerTooLargeException.class)
                .hasMessageContaining("fit in a message");
    }

    @Test
    void questionsThatAreTooLargeAreSaidToBe() throws Exception {
        ownedBy(full("a", ""));
        querier(settings("", LONG, LONG), 20);
        assertThat(kit.unreadable("{ }"))
                .hasSize(PARTITIONS)
                .allMatch(text -> text.contains("more than the 20 that fit in a message"));
    }
}
