package io.tempo.backend.scheduler;

import static io.tempo.backend.scheduler.Simulation.TENANT;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.linecorp.armeria.server.Server;

import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.BlockJobResult;
import io.tempo.backend.job.RedactionSelector;
import io.tempo.backend.redaction.RecentSpans;
import io.tempo.backend.redaction.Redaction;
import io.tempo.backend.redaction.Redaction.State;
import io.tempo.backend.redaction.ReplicaSnapshot;
import io.tempo.backend.redaction.ReplicaSnapshot.Instance;
import io.tempo.backend.redaction.TooManyRedactionsException;
import io.tempo.backend.scheduler.state.CompactionPolicy;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.HashRange;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.storage.blocks.BlockStore;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;

/** Redactions, from the request until no file has the traces. */
class RedactionTest {

    private Simulation simulation = new Simulation();

    @Test
    void tracesGoFromEveryBlock() throws IOException {
        // Traces 1 and 2, then 2 and 3.
        simulation.block(1, 2, 11);
        simulation.block(12, 21);
        Simulation.Server server = ready();

        Redaction redaction = submit(server, ids(2), false);
        run(server);

        assertThat(simulation.spans()).containsExactly(1L, 2L, 21L);
        assertThat(now(server, redaction).state()).isEqualTo(State.DELETING);
        assertThat(now(server, redaction).found()).isEqualTo(2);

        simulation.pass(Duration.ofHours(2));
        run(server);
        run(server);
        Redaction done = now(server, redaction);
        assertThat(done.state()).isEqualTo(State.DONE);
        assertThat(done.traces()).as("what it was about").isNull();
        assertThat(simulation.objects.list("").stream().filter(o -> o.key().contains("compacted")))
                .isEmpty();
    }

    @Test
    void aFalseHashRangeHidesNoTraceFromARedaction() throws IOException {
        List<BlockMeta> blocks = List.of(simulation.block(1, 11, 21), simulation.block(12, 22));
        for (int i = 0; i < blocks.size(); i++) {
            simulation.store().publish(blocks.get(i).withHashRange(new HashRange(1, i, i)));
        }
        Simulation.Server server = ready();

        submit(server, query("{ span:id =~ `0*b` } && { span:id =~ `0*c` }"), false);
        run(server);
        run(server);
        assertThat(simulation.spans()).containsExactly(1L, 21L, 22L);
    }

    @Test
    void norFromARedactionById() throws IOException {
        simulation.store().publish(simulation.block(1, 11).withHashRange(new HashRange(1, 0, 0)));
        Simulation.Server server = ready();

        submit(server, ids(2), false);
        run(server);
        assertThat(simulation.spans()).containsExactly(1L);
    }

    @Test
    void aQueryFindsTheTracesToo() throws IOException {
        simulation.block(1, 11);
        Simulation.Server server = ready();
        RedactionSelector query = query("{ span:id = \"000000000000000b\" }");

        Redaction count = submit(server, query, true);
        run(server);
        run(server);
        assertThat(now(server, count).state()).isEqualTo(State.DONE);
        assertThat(now(server, count).found()).isEqualTo(1);
        assertThat(simulation.spans()).containsExactly(1L, 11L);

        submit(server, query, false);
        run(server);
        run(server);
        assertThat(simulation.spans()).containsExactly(1L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void aDryRunCountsASplitAndPinnedTraceOnce(boolean isByQuery) throws IOException {
        simulation.block(1, 11, 21);
        simulation.block(2, 12);
        simulation.pin(1);
        simulation.pin(31);
        Simulation.Server server = ready();

        Redaction count = submit(server, isByQuery ? query("{ }") : ids(1, 2, 3, 4, 5), true);
        run(server);

        assertThat(now(server, count).state()).isEqualTo(State.DONE);
        assertThat(now(server, count).found()).isEqualTo(4);
        assertThat(simulation.objects.list("tenant/")).noneMatch(o -> o.key().endsWith("/traces"));
    }

    @Test
    void aQueryIsAboutWholeTraces() throws IOException {
        // Trace 2 has a span in each block, which alone would be one of a single span.
        simulation.block(1, 11);
        simulation.block(12, 21);
        Simulation.Server server = ready();

        submit(server, query("{ span:id = \"000000000000000b\" } | count() > 1"), false);
        Redaction single = submit(server, query("{ span:id = \"000000000000000c\" }"), true);
        run(server);
        assertThat(simulation.spans()).containsExactly(1L, 11L, 12L, 21L);
        assertThat(now(server, single).found()).isEqualTo(1);

        submit(server, query("{ span:id = \"000000000000000c\" } | count() = 1"), false);
        run(server);
        run(server);
        assertThat(simulation.spans()).containsExactly(1L, 21L);

        submit(server, query("{ } | count() < 2"), false);
        simulation.block(22, 31);
        run(server);
        run(server);
        assertThat(simulation.spans()).as("trace 3 has two spans").containsExactly(21L, 22L);
        simulation.pass(Duration.ofHours(2));
        run(server);
        run(server);
        assertThat(simulation.objects.list("").stream().filter(o -> o.key().endsWith("/traces")))
                .isEmpty();
    }

    @Test
    void aTraceGoesThatMatchesOnlyAsAWhole() throws IOException {
        simulation.block(simulation.clock.instant().minus(Duration.ofMinutes(59)), 1, 11);
        simulation.block(12, 21);
        Simulation.Server server = ready();

        submit(server, query("{ span:id =~ `0*b` } && { span:id =~ `0*c` }"), false);
        run(server);
        run(server);

        assertThat(simulation.spans()).containsExactly(1L, 21L);
    }

    /** The range is around the first fragment, between the fragments, or around the second. */
    @ParameterizedTest
    @ValueSource(ints = {40, 20, 0})
    void aTimeRangeChoosesTracesAndAllTheirPartsGo(int minutesAgo) throws IOException {
        Instant now = simulation.clock.instant();
        simulation.block(now.minus(Duration.ofMinutes(50)), 1);
        simulation.block(now.minus(Duration.ofMinutes(40)), 11);
        simulation.block(12, 21);
        Simulation.Server server = ready();
        Instant time = now.minus(Duration.ofMinutes(minutesAgo));
        List<TraceId> both = List.of(new TraceId(0, 1), new TraceId(0, 2));

        submit(
                server,
                new RedactionSelector(both, null, time.minusSeconds(5), time.plusSeconds(5)),
                false);
        run(server);
        run(server);

        assertThat(simulation.spans()).containsExactly(1L, 21L);
    }

    @Test
    void aQueryThatIsNotUnderstoodAnyMoreFailsAlone() throws IOException {
        simulation.block(1, 11);
        Simulation.Server server = ready();
        Redaction odd = submit(server, query("{ from = another }"), false);
        Redaction other = submit(server, ids(2), false);
        run(server);

        assertThat(now(server, odd).state()).isEqualTo(State.FAILED);
        assertThat(now(server, odd).problem()).contains("cannot parse the redaction", "query");
        assertThat(now(server, other).state()).isEqualTo(State.DELETING);
        assertThat(simulation.spans()).containsExactly(1L);
    }

    @Test
    void itWaitsForSpansThatAreNotStoredYet() throws IOException {
        boolean[] stored = {false};
        simulation.recent =
                new RecentSpans() {
                    @Override
                    public String mark(TenantId tenant) {
                        return "mark of " + tenant;
                    }

                    @Override
                    public boolean areStored(TenantId tenant, String mark) {
                        assertThat(mark).isEqualTo("mark of " + TENANT);
                        return stored[0];
                    }
                };
        simulation.block(1);
        Simulation.Server server = ready();
        Redaction redaction = submit(server, ids(2), false);
        run(server);
        assertThat(now(server, redaction).state()).isEqualTo(State.REWRITING);

        simulation.block(2, 11);
        stored[0] = true;
        run(server);
        run(server);
        assertThat(now(server, redaction).state()).isEqualTo(State.DELETING);
        assertThat(simulation.spans()).containsExactly(1L, 2L);
    }

    @ParameterizedTest
    @ValueSource(booleans = {false, true})
    void laterSpansOfATraceAreKeptOnRequest(boolean keep) throws IOException {
        simulation.block(1, 11);
        Simulation.Server first = ready();
        Simulation.Server second = simulation.new Server("second");
        Redaction redaction =
                submit(
                        first,
                        new RedactionSelector(ids(2).traceIds(), null, null, null, keep),
                        false);
        run(first);
        run(first);
        assertThat(now(first, redaction).state()).isEqualTo(State.DELETING);

        simulation.block(12);
        run(first);
        first.scheduler.close();
        simulation.pass(Duration.ofMinutes(2));
        runForHours(second);

        assertThat(now(second, redaction).state()).isEqualTo(State.DONE);
        assertThat(simulation.spans()).isEqualTo(keep ? List.of(1L, 12L) : List.of(1L));
    }

    @ParameterizedTest
    @CsvSource({"false, ", "true, ", "false, 20", "false, 0"})
    void aRestoredBlockIsNotTakenForALaterOne(boolean isPutBackAsLive, Integer truncatedListBytes)
            throws IOException {
        UUID old = simulation.block(1, 11).blockId();
        Map<String, byte[]> backup = simulation.takeAway(old);
        simulation.putBack(backup);
        Simulation.Server first = ready();
        Redaction redaction =
                submit(
                        first,
                        new RedactionSelector(ids(2).traceIds(), null, null, null, true),
                        false);
        run(first);
        run(first);
        assertThat(now(first, redaction).state()).isEqualTo(State.DELETING);
        first.scheduler.close();

        if (truncatedListBytes != null) {
            String key = "tenant/" + redaction.id() + "/earlier-blocks";
            byte[] list = simulation.objects.get(key);
            simulation.objects.put(key, Arrays.copyOf(list, truncatedListBytes));
        }
        simulation.takeAway(simulation.live().getFirst().blockId());
        if (isPutBackAsLive) {
            simulation.takeAway(old);
            simulation.putBack(backup);
        }
        simulation.block(12);
        simulation.pass(Duration.ofMinutes(2));
        Simulation.Server second = simulation.new Server("second");
        runForHours(second);
        runForHours(second);

        assertThat(now(second, redaction).state()).isEqualTo(State.DONE);
        assertThat(simulation.spans()).containsExactly(1L, 12L);
        assertThat(simulation.objects.list("tenant/" + redaction.id() + "/")).isEmpty();
    }

    @Test
    void copiesOfBlocksThatArriveBeforeTheRewriteEndsArePurgedToo() throws IOException {
        List<UUID> local = new ArrayList<>();
        simulation.recent =
                new RecentSpans() {
                    @Override
                    public String mark(TenantId tenant) {
                        return "";
                    }

                    @Override
                    public boolean areStored(TenantId tenant, String mark) {
                        return true;
                    }

                    @Override
                    public Copies copies(TenantId tenant) {
                        List<UUID> taken = List.copyOf(local);
                        return () -> {
                            local.removeAll(taken);
                            return Optional.empty();
                        };
                    }
                };
        local.add(simulation.block(11).blockId());
        Simulation.Server server = ready();
        submit(server, query("{ }"), false);
        for (int step = 0; step < 3; step++) {
            server.turn();
        }

        local.add(simulation.block(21).blockId());
        run(server);
        run(server);

        assertThat(simulation.spans()).isEmpty();
        assertThat(local).isEmpty();
    }

    @Test
    void anotherProcessGoesOnWithIt() throws IOException {
        simulation.block(1, 11);
        simulation.block(12);
        Simulation.Server first = ready();
        Simulation.Server second = simulation.new Server("second");
        Redaction redaction = submit(second, ids(2), false);
        run(first);
        first.scheduler.close();
        simulation.pass(Duration.ofMinutes(2));
        for (int i = 0; i < 3; i++) {
            run(second);
        }

        assertThat(now(second, redaction).state()).isEqualTo(State.DELETING);
        assertThat(simulation.spans()).containsExactly(1L);
    }

    @Test
    void tracesAreNotGoneBeforeTheirBlocksAreReplaced() throws IOException {
        simulation.block(1, 11);
        Simulation.Server server = ready();
        Redaction redaction = submit(server, ids(2), false);
        simulation.objects.failWhen((operation, key) -> {
            if (operation.equals("rename")) {
                throw new IOException("the store is away");
            }
        });
        run(server);
        assertThat(now(server, redaction).state()).isEqualTo(State.REWRITING);

        simulation.objects.heal();
        run(server);
        run(server);
        assertThat(now(server, redaction).state())
                .as("while the old block is there")
                .isEqualTo(State.DELETING);
    }

    @Test
    void anUnreadableMetaKeepsItOpenAndIsSearchedOnceRepaired() throws IOException {
        simulation.block(1, 11);
        String meta = BlockStore.key(TENANT, simulation.block(21, 31).blockId(), BlockStore.META);
        byte[] content = simulation.objects.get(meta);
        simulation.objects.put(meta, new byte[0]);
        Simulation.Server server = ready();

        Redaction redaction = submit(server, query("{ span:id =~ \"0*(b|15)\" }"), false);
        Redaction count = submit(server, ids(3), true);
        runForHours(server);

        assertThat(now(server, redaction).state())
                .as("a process that has read the meta earlier still finds the trace")
                .isEqualTo(State.REWRITING);
        assertThat(now(server, redaction).waitingFor()).contains(meta);
        assertThat(now(server, count).warning()).contains(meta);

        simulation.objects.put(meta, content);
        server.poller.poll();
        runForHours(server);

        assertThat(now(server, redaction).state()).isEqualTo(State.DONE);
        assertThat(simulation.spans()).containsExactly(1L, 31L);
    }

    private void failListings() {
        simulation.objects.failWhen((operation, key) -> {
            if (operation.equals("list") && key.equals("tenant/")) {
                throw new IOException("no answer for " + key);
            }
        });
    }

    /** A poll tolerates the failure of one tenant among several. */
    @Test
    void aQueryIsRepeatedIfTheListingOfItsTenantFailed() throws IOException {
        simulation.block(new TenantId("other"), simulation.clock.instant(), 1);
        Simulation.Server server = ready();
        simulation.block(1, 11);
        Redaction redaction = submit(server, query("{ span:id = \"000000000000000b\" }"), false);

        failListings();
        run(server);
        assertThat(now(server, redaction).state()).isEqualTo(State.REWRITING);

        simulation.objects.heal();
        runForHours(server);
        assertThat(now(server, redaction).state()).isEqualTo(State.DONE);
        assertThat(simulation.spans()).containsExactly(1L);
    }

    @Test
    void aProcessWhoseListingFailedHasNotRefreshedItsList() throws IOException {
        simulation.block(new TenantId("other"), simulation.clock.instant(), 1);
        simulation.block(1, 11);
        Simulation.Server first = ready();
        Simulation.Server second = simulation.new Server("second");
        second.poller.poll();
        Redaction redaction = submit(first, ids(2), false);
        second.turn();
        run(first);

        failListings();
        second.turn();
        simulation.objects.heal();
        run(first);
        assertThat(now(first, redaction).state()).isEqualTo(State.REWRITING);

        second.turn();
        run(first);
        assertThat(now(first, redaction).state()).isEqualTo(State.DELETING);
    }

    @Test
    void remainsInATenantWithoutCompactionAreLeftToTheOperator() throws IOException {
        simulation.policies.put(
                TENANT, new CompactionPolicy(true, Duration.ZERO, Simulation.KEEP.retention()));
        UUID unfinished = simulation.unpublishedBlock(11);
        Simulation.Server server = ready();

        Redaction redaction = submit(server, ids(2), false);
        runForHours(server);

        assertThat(now(server, redaction).waitingFor())
                .contains(unfinished.toString(), "compaction_disabled");
    }

    @Test
    void aFileThatCannotBeDeletedKeepsItOpen() throws IOException {
        String data = BlockStore.key(TENANT, simulation.block(1, 11).blockId(), BlockStore.DATA);
        Simulation.Server server = ready();
        simulation.objects.failWhen((operation, key) -> {
            if (operation.equals("delete") && key.equals(data)) {
                throw new IOException("no permission for " + key);
            }
        });

        Redaction redaction = submit(server, ids(2), false);
        runForHours(server);
        assertThat(now(server, redaction).state()).isEqualTo(State.DELETING);
        assertThat(now(server, redaction).waitingFor()).contains(data);

        simulation.objects.heal();
        runForHours(server);
        assertThat(now(server, redaction).state()).isEqualTo(State.DONE);
        assertThat(simulation.objects.list("")).noneMatch(object -> object.key().equals(data));
    }

    @Test
    void remainsOfAnUnfinishedBlockKeepItOpen() throws IOException {
        UUID unfinished = simulation.unpublishedBlock(11);
        Simulation.Server server = ready();

        Redaction redaction = submit(server, ids(2), false);
        runForHours(server);
        assertThat(now(server, redaction).waitingFor()).contains(unfinished.toString());

        simulation.pass(Duration.ofDays(1));
        runForHours(server);
        assertThat(now(server, redaction).state()).isEqualTo(State.DONE);
    }

    @Test
    void itSaysThatItWaitsForTemposScheduler() throws IOException {
        simulation.block(11);
        simulation.objects.put(ForeignSchedulerDetector.STATE, new byte[0]);
        Simulation.Server server = ready();

        Redaction redaction = submit(server, ids(2), false);
        run(server);

        assertThat(now(server, redaction).waitingFor()).contains("Tempo's own");
    }

    @Test
    void aBlockWithNoTraceLeftIsNotKeptForLookups() throws IOException {
        simulation.block(11);
        Simulation.Server server = ready();

        Redaction redaction = submit(server, ids(2), false);
        run(server);

        assertThat(now(server, redaction).hidden()).isNotNull();
        assertThat(server.list.blocks(TENANT).isEmpty()).isTrue();
    }

    /** A worker of version 0.5 does not pass on which blocks old inputs have replaced. */
    @Test
    void aReplacedBlockIsNotKeptForLookupsWhenItsSuccessorIsMerged() throws IOException {
        Instant old = simulation.clock.instant().minus(Duration.ofDays(30));
        UUID redacted = simulation.block(old, 1, 11).blockId();
        Simulation.Server server = ready();
        Redaction redaction = submit(server, ids(2), false);
        run(server);
        assertThat(now(server, redaction).state()).isEqualTo(State.DELETING);

        simulation.block(old, 21);
        simulation.pass(Duration.ofMinutes(5));
        server.poller.poll();
        server.turn();
        BlockJob job = server.scheduler.next(server.name).orElseThrow();
        BlockMeta merged = ((BlockJobResult.Rewritten) server.rewriter.run(job)).output();
        assertThat(merged.replaces()).contains(redacted);
        List<UUID> inputs = job.inputs().stream().map(BlockMeta::blockId).toList();
        server.scheduler.report(
                job.id(), new BlockJobResult.Rewritten(merged.withReplaces(inputs)));
        run(server);

        assertThat(simulation.live()).hasSize(1);
        assertThat(server.list.blocks(TENANT).isReplaced(redacted)).isFalse();
        assertThat(server.list.blocks(TENANT).ids()).doesNotContain(redacted);
    }

    /** The recent data of a process. */
    private static final class Recent implements RecentSpans {
        boolean stored;
        Optional<String> files = Optional.of("a local file");

        @Override
        public String mark(TenantId tenant) {
            return "";
        }

        @Override
        public boolean areStored(TenantId tenant, String mark) {
            return stored;
        }

        @Override
        public Copies copies(TenantId tenant) {
            return () -> files;
        }
    }

    @Test
    void itWaitsForTheRecentDataTheListAndTheFilesOfAnotherProcess() throws IOException {
        Simulation.Server first = ready();
        Recent recent = new Recent();
        Simulation.Server second = simulation.new Server("second", recent);
        second.turn();
        Redaction redaction = submit(first, query("{ span:id = \"000000000000000b\" }"), false);
        for (int i = 0; i < 12; i++) {
            run(first);
            second.turn();
        }
        assertThat(now(first, redaction).waitingFor()).contains("second has not flushed");

        second.list.add(TENANT, simulation.block(1, 11));
        recent.stored = true;
        run(first);
        second.turn();
        run(first);
        assertThat(simulation.spans()).containsExactly(1L);
        assertThat(now(first, redaction).state()).isEqualTo(State.REWRITING);
        assertThat(now(first, redaction).waitingFor()).contains("second has not refreshed");

        second.turn();
        run(first);
        assertThat(now(first, redaction).state()).isEqualTo(State.DELETING);
        assertThat(second.list.blocks(TENANT).live()).isEqualTo(simulation.live());

        for (int i = 0; i < 130; i++) {
            simulation.pass(Duration.ofSeconds(30));
            first.turn();
            second.turn();
        }
        run(first);
        assertThat(now(first, redaction).waitingFor()).contains("second", "a local file");

        recent.files = Optional.empty();
        run(first);
        second.turn();
        run(first);
        assertThat(now(first, redaction).state()).isEqualTo(State.DONE);
        assertThat(now(first, redaction).warning()).isNull();
    }

    @Test
    void aProcessThatHasCrashedIsNamedAndOneThatHasStoppedIsNot() throws IOException {
        simulation.block(1, 11);
        Simulation.Server first = ready();
        simulation.new Server("crashed").turn();
        Simulation.Server stopped = simulation.new Server("stopped");
        stopped.turn();
        stopped.scheduler.close();

        Redaction redaction = submit(first, ids(2), false);
        run(first);
        assertThat(now(first, redaction).state()).isEqualTo(State.REWRITING);
        runForHours(first);

        assertThat(now(first, redaction).state()).isEqualTo(State.DONE);
        assertThat(now(first, redaction).warning()).contains("crashed").doesNotContain("stopped");
    }

    /** The recent data of one of some instances, all of which is in stored blocks. */
    private record Member(Instance self, List<Instance> members) implements RecentSpans {
        @Override
        public String mark(TenantId tenant) {
            return "";
        }

        @Override
        public boolean areStored(TenantId tenant, String mark) {
            return true;
        }

        @Override
        public Optional<ReplicaSnapshot> instances() {
            List<Instance> others = members.stream().filter(m -> !m.equals(self)).toList();
            return Optional.of(new ReplicaSnapshot(Optional.of(self), others, true));
        }

        @Override
        public boolean awaitsTakeover() {
            return members.stream().anyMatch(member -> member.name().equals("dead"));
        }
    }

    /** Starts an instance; all have the same host name and path. */
    private Simulation.Server join(List<Instance> members, String name, boolean hasLocalLog)
            throws IOException {
        members.add(new Instance(name, UUID.randomUUID(), hasLocalLog));
        Simulation.Server server =
                simulation.new Server("localhost", new Member(members.getLast(), members));
        server.poller.poll();
        server.turn();
        return server;
    }

    @Test
    void itWaitsForAnInstanceWithTheSameHostName() throws IOException {
        simulation.block(1, 11);
        List<Instance> members = new ArrayList<>();
        Simulation.Server first = join(members, "first", false);
        Simulation.Server second = join(members, "second", false);

        Redaction redaction = submit(first, ids(2), false);
        run(first);
        assertThat(now(first, redaction).waitingFor()).contains("second");

        for (int i = 0; i < 3; i++) {
            second.turn();
            run(first);
        }
        assertThat(now(first, redaction).state()).isEqualTo(State.DELETING);
    }

    @Test
    void itWaitsForNoFormerInstanceAndNamesOnlyThoseWithSpansOnTheirDisks() throws IOException {
        simulation.block(1, 11);
        List<Instance> members = new ArrayList<>();
        Simulation.Server first = join(members, "first", true);
        join(members, "taken-over", false);
        join(members, "removed", true);
        join(members, "first", true);
        members.subList(1, members.size()).clear();

        Redaction redaction = submit(first, ids(2), false);
        run(first);

        assertThat(now(first, redaction).state()).isEqualTo(State.DELETING);
        assertThat(now(first, redaction).warning())
                .contains("removed")
                .doesNotContain("taken-over", "first");
        assertThat(simulation.objects.get(BackendScheduler.STATE))
                .asString(StandardCharsets.UTF_8)
                .doesNotContain("taken-over");
    }

    @Test
    void aBlockWithoutAMetaStaysWhileALogAwaitsItsTakeover() throws IOException {
        UUID committed = simulation.unpublishedBlock(11);
        simulation.block(1);
        List<Instance> members = new ArrayList<>();
        Simulation.Server server = join(members, "first", false);
        members.add(new Instance("dead", UUID.randomUUID(), false));
        simulation.pass(Duration.ofDays(2));

        runForHours(server);
        assertThat(server.store.has(TENANT, committed, BlockStore.DATA)).isTrue();

        members.removeLast();
        runForHours(server);
        assertThat(server.store.has(TENANT, committed, BlockStore.DATA)).isFalse();
    }

    @Test
    void inAClusterItWaitsForBlockListsAndLiveStores() throws IOException {
        simulation =
                new Simulation(
                        "{target: backend-scheduler, live_store: {complete_block_timeout: 3h}}");
        simulation.block(11);
        Simulation.Server server = ready();

        Redaction redaction = submit(server, ids(2), false);
        run(server);
        simulation.pass(Duration.ofMinutes(19));
        run(server);
        assertThat(now(server, redaction).state()).isEqualTo(State.REWRITING);

        simulation.pass(Duration.ofHours(2));
        run(server);
        assertThat(now(server, redaction).state()).isEqualTo(State.DELETING);
        assertThat(server.list.blocks(TENANT).compacted()).as("names the section").hasSize(1);

        runForHours(server);
        assertThat(now(server, redaction).state()).isEqualTo(State.DONE);
    }

    /** Starts a cluster whose fixed wait is 42 minutes, and hides a trace. */
    private Redaction hiddenInCluster(Simulation.Server server) throws IOException {
        simulation.block(11);
        Redaction redaction = submit(server, ids(2), false);
        run(server);
        simulation.pass(Duration.ofMinutes(21));
        run(server);
        assertThat(now(server, redaction).state()).isEqualTo(State.DELETING);
        return redaction;
    }

    private Simulation.Server clusterWith(List<RecentSpans.Holder> holders) {
        return clusterWith(holders, /* seesLiveStores= */ true);
    }

    private Simulation.Server clusterWith(
            List<RecentSpans.Holder> holders, boolean seesLiveStores) {
        simulation =
                new Simulation(
                        "{target: backend-scheduler, backend_worker: {compaction:"
                                + " {compacted_block_retention: 1m}}}");
        simulation.recent =
                new RecentSpans() {
                    @Override
                    public String mark(TenantId tenant) {
                        return "";
                    }

                    @Override
                    public boolean areStored(TenantId tenant, String mark) {
                        return true;
                    }

                    @Override
                    public boolean isMonolithic() {
                        return false;
                    }

                    @Override
                    public Holders holders(String mark) {
                        return () -> List.copyOf(holders);
                    }

                    @Override
                    public boolean lacksLiveStores() {
                        return !seesLiveStores;
                    }
                };
        return ready();
    }

    @Test
    void aRunningLiveStoreIsAwaitedUntilItConfirms() throws IOException {
        List<RecentSpans.Holder> holders = new ArrayList<>();
        holders.add(new RecentSpans.Holder("live-store-3", true));
        Simulation.Server server = clusterWith(holders);
        Redaction redaction = hiddenInCluster(server);

        runForHours(server);
        assertThat(now(server, redaction).waitingFor()).contains("live-store-3");

        holders.clear();
        run(server);
        assertThat(now(server, redaction).state()).isEqualTo(State.DONE);
        assertThat(now(server, redaction).warning()).isNull();
    }

    @Test
    void aRedactionThatSeesNoLiveStoreNamesThePermission() throws IOException {
        Simulation.Server server = clusterWith(List.of(), /* seesLiveStores= */ false);
        Redaction redaction = hiddenInCluster(server);

        runForHours(server);

        assertThat(now(server, redaction).state()).isEqualTo(State.DONE);
        assertThat(now(server, redaction).warning()).containsOnlyOnce("DESCRIBE");
    }

    @Test
    void aSilentLiveStoreIsGivenUpAfterFiveMinutesWithAWarning() throws IOException {
        List<RecentSpans.Holder> holders = new ArrayList<>();
        holders.add(new RecentSpans.Holder("live-store-3", true));
        Simulation.Server server = clusterWith(holders);
        Redaction redaction = hiddenInCluster(server);
        runForHours(server);

        holders.set(0, new RecentSpans.Holder("live-store-3", false));
        run(server);
        simulation.pass(Duration.ofMinutes(4));
        run(server);
        assertThat(now(server, redaction).waitingFor()).contains("live-store-3");

        run(server);
        assertThat(now(server, redaction).state()).isEqualTo(State.DONE);
        assertThat(now(server, redaction).warning()).containsOnlyOnce("live-store-3");
    }

    @Test
    void aSilentLiveStoreIsNotGivenUpBeforeTheFixedWait() throws IOException {
        Simulation.Server server = clusterWith(List.of(new RecentSpans.Holder("paused", false)));
        Redaction redaction = hiddenInCluster(server);

        simulation.pass(Duration.ofMinutes(18));
        run(server);
        assertThat(now(server, redaction).state()).isEqualTo(State.DELETING);
        assertThat(now(server, redaction).waitingFor()).contains("paused");
        assertThat(now(server, redaction).warning()).isNull();

        simulation.pass(Duration.ofMinutes(3));
        run(server);
        assertThat(now(server, redaction).state()).isEqualTo(State.DONE);
        assertThat(now(server, redaction).warning()).contains("paused");
    }

    @Test
    void theQueryIsNeverInTheSharedState() throws IOException {
        simulation.block(1, 11);
        Simulation.Server server = ready();

        Redaction redaction = submit(server, query("{ name = \"ann@example.com\" }"), false);
        assertThat(now(server, redaction).traces().query()).contains("ann@");
        for (int step = 0; step < 12; step++) {
            assertThat(sharedState()).contains(redaction.id().toString()).doesNotContain("ann@");
            server.turn();
            server.workAll();
        }

        assertThat(now(server, redaction).state()).isEqualTo(State.DONE);
        assertThat(simulation.objects.list("tenant/" + redaction.id() + "/")).isEmpty();
    }

    @Test
    void aRedactionOfTheReleasedVersionIsMigratedAndFinished() throws IOException {
        simulation.block(1, 11);
        String state =
                """
                {"state": {"retentionSince": "2026-01-01T00:00:00Z", "jobs": [], "commits": [],
                  "failures": [], "redactions": [{"id": "6f1d5c9e-0c1b-4d5e-9f70-2a3b4c5d6e7f",
                  "tenant": "tenant", "what": "traces that a query finds", "dryRun": false,
                  "query": "{ span:id = \\"000000000000000b\\" }",
                  "requested": "2026-01-02T12:00:00Z", "recent": "", "found": 0}]}}
                """;
        simulation.objects.put(BackendScheduler.STATE, state.getBytes(StandardCharsets.UTF_8));
        Simulation.Server server = ready();
        assertThat(sharedState()).doesNotContain("span:id");

        runForHours(server);

        assertThat(server.scheduler.redactions().of(TENANT).getFirst().state())
                .isEqualTo(State.DONE);
        assertThat(simulation.spans()).containsExactly(1L);
    }

    @Test
    void tooManyAreRefusedAndLeaveNothing() throws IOException {
        Simulation.Server server = ready();
        for (int i = 0; i < 100; i++) {
            submit(server, ids(1), true);
        }

        assertThatThrownBy(() -> submit(server, ids(1), true))
                .isInstanceOf(TooManyRedactionsException.class);
        assertThat(simulation.objects.list("tenant/")).hasSize(100);
    }

    private String sharedState() throws IOException {
        return new String(simulation.objects.get(BackendScheduler.STATE), StandardCharsets.UTF_8);
    }

    private void runForHours(Simulation.Server server) throws IOException {
        for (int hour = 0; hour < 4; hour++) {
            run(server);
            simulation.pass(Duration.ofHours(1));
        }
    }

    private Simulation.Server ready() {
        Simulation.Server server = simulation.new Server("first");
        server.turn();
        return server;
    }

    private static RedactionSelector query(String query) {
        return new RedactionSelector(List.of(), query, null, null);
    }

    private static RedactionSelector ids(long... ids) {
        return new RedactionSelector(
                Arrays.stream(ids).mapToObj(id -> new TraceId(0, id)).toList(), null, null, null);
    }

    private static Redaction submit(
            Simulation.Server server, RedactionSelector traces, boolean dryRun) throws IOException {
        return server.scheduler.redactions().submit(TENANT, traces, dryRun, "test");
    }

    private static Redaction now(Simulation.Server server, Redaction redaction) throws IOException {
        return server.scheduler.redactions().of(TENANT).stream()
                .filter(r -> r.id().equals(redaction.id()))
                .findAny()
                .orElseThrow();
    }

    private void run(Simulation.Server server) throws IOException {
        simulation.pass(Duration.ofSeconds(30));
        server.poller.poll();
        for (int step = 0; step < 8; step++) {
            server.turn();
            server.workAll();
        }
    }
}
