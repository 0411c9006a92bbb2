package io.tempo.backend.scheduler;

import static io.tempo.backend.scheduler.Simulation.TENANT;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.BlockJobResult;
import io.tempo.backend.job.JobSource;
import io.tempo.backend.job.RedactionSelector;
import io.tempo.backend.redaction.Redaction;
import io.tempo.backend.scheduler.state.RetentionPolicy;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.config.OverrideLimits;
import io.tempo.core.facts.FactsPart;
import io.tempo.core.index.IndexCatalog;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.index.IndexStore;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.blocks.BlockStore;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicInteger;

/** The life of indexes and day files. The simulation begins at 12:30. */
class IndexingTest {

    private static final Duration MINUTE = Duration.ofMinutes(1);
    private static final Duration HOUR = Duration.ofHours(1);
    private static final Duration DAY = Duration.ofDays(1);

    private final Simulation world = new Simulation();
    private final Simulation.Server server = world.new Server("a");
    private int traces;

    /** A block with two traces of its own. */
    private BlockMeta block(Duration age) throws IOException {
        traces += 2;
        return world.block(world.clock.instant().minus(age), 10L * traces - 19, 10L * traces - 9);
    }

    /** Blocks in different hours of a closed day, the oldest first. */
    private List<BlockMeta> day(int daysAgo, int count) throws IOException {
        List<BlockMeta> blocks = new ArrayList<>();
        for (int hour = 0; hour < count; hour++) {
            blocks.add(block(DAY.multipliedBy(daysAgo).plusHours(12L - hour)));
        }
        return blocks;
    }

    /** Lets time pass and all work be done; gives the index jobs. */
    private List<BlockJob> run(Duration time) throws IOException {
        world.pass(time);
        server.poller.poll();
        List<BlockJob> jobs = new ArrayList<>();
        for (int step = 0; step < 6; step++) {
            server.turn();
            server.workAll();
            jobs.addAll(server.indexAll());
        }
        return jobs;
    }

    /** The catalog as another process reads it. */
    private IndexCatalog published() {
        return new IndexStore(server.store, 1 << 20, List.of(new FactsPart())).catalog(TENANT);
    }

    private IndexCatalog stored() throws IOException {
        return new IndexStore(server.store, 1 << 20, List.of(new FactsPart())).survey(TENANT);
    }

    private static UUID[] ids(List<BlockMeta> blocks) {
        return blocks.stream().map(BlockMeta::blockId).toArray(UUID[]::new);
    }

    private static List<UUID> described(IndexCatalog catalog) {
        return catalog.entries().stream().flatMap(file -> file.blocks().stream()).toList();
    }

    @Test
    void oldBlocksGetIndexesAndOneFileForEachDayWithoutWritesOfTheState() throws IOException {
        List<BlockMeta> first = day(4, 3);
        List<BlockMeta> second = day(3, 2);
        BlockMeta alone = day(2, 1).getFirst();
        server.turn();
        AtomicInteger stateWrites = new AtomicInteger();
        world.objects.failWhen(
                (_, key) -> stateWrites.addAndGet(key.equals(BackendScheduler.STATE) ? 1 : 0));

        assertThat(server.indexAll()).hasSize(5);

        assertThat(stateWrites).hasValue(0);
        assertThat(published()).isEqualTo(stored());
        assertThat(published().hasBlockIndex(alone.blockId())).isTrue();
        assertThat(published().dayFiles())
                .extracting(IndexEntry::blocks)
                .containsExactly(List.of(ids(first)), List.of(ids(second)));
        assertThat(server.scheduler.status()).contains("6 indexes of blocks and 2 day files");
        assertThat(run(DAY)).isEmpty();
    }

    @Test
    void blocksAreNotIndexedWhileTheyAreStillBeingMerged() throws IOException {
        for (int minutes = 0; minutes < 20; minutes++) {
            block(Duration.ZERO);
            assertThat(run(MINUTE)).isEmpty();
        }

        run(MINUTE.multipliedBy(10));
        run(MINUTE);
        run(MINUTE);
        run(MINUTE);

        assertThat(described(published())).containsOnly(ids(world.live()));
    }

    @Test
    void steadyTrafficIsIndexedOnceAndHasOneBlockForEachWindow() throws IOException {
        List<BlockJob> jobs = new ArrayList<>();
        run(MINUTE);
        for (int minute = 0; minute < 105; minute++) {
            block(Duration.ZERO);
            jobs.addAll(run(MINUTE));
        }
        Instant closed = world.clock.instant().truncatedTo(ChronoUnit.HOURS);
        for (int hour = 0; hour < 28; hour++) {
            jobs.addAll(run(HOUR));
        }

        assertThat(
                        jobs.stream()
                                .filter(job -> job.operation() instanceof BlockJob.IndexBlocks)
                                .flatMap(job -> job.inputs().stream())
                                .filter(block -> block.endTime().isBefore(closed))
                                .map(BlockMeta::totalObjects))
                .containsExactly(2 * 29L, 2 * 60L);
    }

    @Test
    void anOpenDayGetsFilesInInstalmentsAndOneWhenItCloses() throws IOException {
        List<BlockMeta> blocks = new ArrayList<>();
        for (int hour = 0; hour < 11; hour++) {
            blocks.add(block(Duration.ZERO));
            run(HOUR);
        }
        assertThat(published().dayFiles())
                .extracting(file -> file.blocks().size())
                .containsExactlyInAnyOrder(4, 6);

        world.pass(HOUR);
        server.turn();
        BlockJob stopped = server.scheduler.nextIndexJob("stopping").orElseThrow();
        server.scheduler.report(stopped.id(), new BlockJobResult.Returned());
        run(Duration.ZERO);
        assertThat(published().dayFiles())
                .singleElement()
                .extracting(IndexEntry::blocks)
                .isEqualTo(List.of(ids(blocks)));
        assertThat(stored().dayFiles()).as("running queries may read the others").hasSize(3);

        run(MINUTE);
        assertThat(stored()).isEqualTo(published());
    }

    @Test
    void aDayFileIsMadeAgainWhenItsBlocksChange() throws IOException {
        BlockMeta merged = day(3, 3).getFirst();
        run(MINUTE);
        world.block(merged.endTime(), 991);

        run(MINUTE.multipliedBy(6));
        run(HOUR.multipliedBy(2));

        assertThat(world.live()).hasSize(3);
        assertThat(stored().dayFiles()).hasSize(1);
        assertThat(stored().dayFiles().getFirst().blocks()).containsOnly(ids(world.live()));
        assertThat(described(published())).containsOnly(ids(world.live()));
    }

    @Test
    void aNewLeaseHolderMakesOnlyWhatIsMissingOrDamaged() throws IOException {
        BlockMeta lost = day(4, 2).getFirst();
        day(3, 2);
        run(MINUTE);
        IndexEntry damaged = published().dayFiles().getLast();
        world.objects.put(damaged.key(), new byte[100]);
        world.objects.delete(BlockStore.key(TENANT, lost.blockId(), IndexStore.BLOCK_INDEX));
        server.scheduler.close();
        Simulation.Server next = world.new Server("b");
        next.turn();

        assertThat(next.indexAll())
                .extracting(job -> job.inputs().stream().map(BlockMeta::blockId).toList())
                .containsExactly(damaged.blocks(), List.of(lost.blockId()));
    }

    @Test
    void aSurveyKeepsTheIndexOfABlockThatIsNotPublishedYet() throws IOException {
        day(3, 1);
        UUID arriving = new UUID(7, 1);
        UUID deleted = new UUID(7, 2);
        world.objects.put(BlockStore.key(TENANT, arriving, BlockStore.DATA), new byte[1]);
        for (UUID block : List.of(arriving, deleted)) {
            world.objects.put(BlockStore.key(TENANT, block, IndexStore.BLOCK_INDEX), new byte[1]);
        }

        run(MINUTE);

        assertThat(described(stored())).contains(arriving).doesNotContain(deleted);
        assertThat(described(published())).doesNotContain(arriving);
    }

    @Test
    void anUnreadableBlockIsRetriedLaterAndHoldsUpNoOther() throws IOException {
        List<BlockMeta> blocks = day(3, 3);
        String data = BlockStore.key(TENANT, blocks.get(1).blockId(), BlockStore.DATA);
        byte[] content = world.objects.get(data);
        world.objects.put(data, new byte[content.length]);

        assertThat(run(MINUTE)).hasSize(2);
        assertThat(described(published())).containsOnly(ids(List.of(blocks.get(0), blocks.get(2))));

        world.objects.put(data, content);
        assertThat(run(MINUTE)).isEmpty();
        run(HOUR);
        assertThat(published().dayFiles().getFirst().blocks()).containsExactly(ids(blocks));
    }

    @Test
    void theJobOfADeadWorkerIsDoneByAnother() throws IOException {
        List<BlockMeta> blocks = day(3, 2);
        server.turn();
        BlockJob lost = server.scheduler.nextIndexJob("dead").orElseThrow();
        assertThat(run(MINUTE)).isEmpty();

        run(MINUTE);
        run(HOUR);

        assertThat(published().dayFiles().getFirst().blocks()).containsExactly(ids(blocks));
        assertThat(server.indexer.run(lost, server.scheduler, Simulation.INDEX_BYTES))
                .isEqualTo(new BlockJobResult.Indexed(List.of(), ""));
    }

    @Test
    void amongManyTenantsThoseWithSmallBlocksCostNothing() throws IOException {
        for (int tenant = 0; tenant < 101; tenant++) {
            world.block(new TenantId("t" + tenant), world.clock.instant().minus(DAY), 1);
        }
        server.turn();
        world.objects.failWhen((operation, key) -> {
            throw new AssertionError(operation + " " + key);
        });

        assertThat(server.indexAll()).isEmpty();
    }

    // ---- redaction ----

    private Redaction redact(long trace) throws IOException {
        RedactionSelector ids =
                new RedactionSelector(List.of(new TraceId(0, trace)), null, null, null);
        return server.scheduler.redactions().submit(TENANT, ids, false, "test");
    }

    private Redaction redaction() throws IOException {
        return server.scheduler.redactions().of(TENANT).getFirst();
    }

    @Test
    void aRedactionIsDoneOnlyWhenNoFileWasMadeFromItsTraces() throws IOException {
        BlockMeta affected = day(3, 3).getFirst();
        List<BlockMeta> other = day(4, 2);
        run(MINUTE);
        IndexEntry kept = published().fileOf(other.getFirst().blockId()).orElseThrow();
        world.objects.failWhen((operation, key) -> {
            if (operation.equals("delete") && key.startsWith(IndexStore.FOLDER)) {
                throw new IOException("access denied");
            }
        });
        redact(1);
        run(MINUTE);
        run(HOUR.multipliedBy(2));
        assertThat(redaction().rewritten())
                .as("other processes get their polls once they cannot read the day file any more")
                .isNull();
        assertThat(redaction().waitingFor()).contains("index files", "access denied");

        world.objects.heal();
        run(Duration.ZERO);

        assertThat(redaction().state()).isEqualTo(Redaction.State.DONE);
        assertThat(described(stored()))
                .doesNotContain(affected.blockId())
                .containsOnly(ids(world.live()));
        assertThat(stored().dayFiles()).hasSize(2).contains(kept);
    }

    @Test
    void aRedactionWaitsForAWorkerThatIndexesItsTraces() throws IOException {
        BlockMeta affected = day(3, 2).getFirst();
        server.turn();
        BlockJob blocks = server.scheduler.nextIndexJob("a").orElseThrow();
        server.scheduler.report(
                blocks.id(), server.indexer.run(blocks, server.scheduler, Simulation.INDEX_BYTES));
        BlockJob slow = server.scheduler.nextIndexJob("slow").orElseThrow();
        BlockJobResult result = server.indexer.run(slow, server.scheduler, Simulation.INDEX_BYTES);
        redact(1);
        for (int minutes = 0; minutes < 70; minutes++) {
            assertThat(server.scheduler.isWanted(slow.id())).isTrue();
            run(MINUTE);
        }
        assertThat(redaction().waitingFor()).contains("still indexing");

        server.scheduler.report(slow.id(), result);
        run(Duration.ZERO);

        assertThat(redaction().state()).isEqualTo(Redaction.State.DONE);
        assertThat(described(stored())).doesNotContain(affected.blockId());
    }

    @Test
    void aDayFileOfAJobThatWasGivenUpIsDeleted() throws IOException {
        day(3, 2);
        BlockJob repeated = run(MINUTE).getLast();
        JobSource formerScheduler =
                new JobSource() {
                    @Override
                    public Optional<BlockJob> next(String worker) {
                        return Optional.empty();
                    }

                    @Override
                    public boolean isWanted(UUID job) {
                        return true;
                    }

                    @Override
                    public boolean report(UUID job, BlockJobResult result) {
                        return false;
                    }
                };
        IndexCatalog before = stored();
        BlockJobResult late = server.indexer.run(repeated, formerScheduler, Simulation.INDEX_BYTES);
        assertThat(stored().dayFiles()).hasSize(2);

        assertThat(server.scheduler.report(repeated.id(), late)).isFalse();

        assertThat(stored()).isEqualTo(before);
    }

    // ---- retention ----

    @Test
    void noFileOutlivesABlockThatRetentionDeletes() throws IOException {
        world.policies.put(TENANT, Simulation.keepFor(DAY.multipliedBy(4), "block_retention"));
        day(3, 24);
        int dayJobs = 0;
        for (int hour = 0; hour < 40; hour++) {
            dayJobs +=
                    run(HOUR).stream()
                                            .filter(j -> j.operation() instanceof BlockJob.IndexDay)
                                            .count()
                                    > 0
                            ? 1
                            : 0;
            assertThat(described(stored())).isSubsetOf(server.list.blocks(TENANT).ids());
        }
        run(HOUR);

        assertThat(dayJobs).as("not for every block that expires").isBetween(2, 6);
        assertThat(world.objects.list(IndexStore.FOLDER)).isEmpty();
        assertThat(world.objects.list(TENANT.value() + "/")).isEmpty();
    }

    @Test
    void aDayFileGoesWithABlockWhoseTracesHaveExpired() throws IOException {
        var rule =
                new OverrideLimits.TraceRetention(
                        "{ span:id = \"000000000000000b\" }", DAY.multipliedBy(9));
        world.policies.put(
                TENANT,
                Simulation.keep(
                        new RetentionPolicy(DAY.multipliedBy(4), "key", List.of(rule), 0, false)));
        BlockMeta rewritten = day(3, 3).getFirst();
        run(MINUTE);
        assertThat(published().fileOf(rewritten.blockId()).orElseThrow().isDayFile()).isTrue();

        for (int hour = 0; hour < 48; hour++) {
            run(HOUR);
        }

        assertThat(world.spans()).containsExactly(11L);
        assertThat(described(stored())).containsOnly(ids(world.live()));
    }

    @Test
    void anUndeletableDayFileKeepsNoOther() throws IOException {
        List<BlockMeta> blocks = new ArrayList<>(day(4, 2));
        blocks.addAll(day(3, 2));
        run(MINUTE);
        String undeletable = stored().dayFiles().getFirst().key();
        world.objects.failWhen((operation, key) -> {
            if (operation.equals("delete") && key.equals(undeletable)) {
                throw new IOException("access denied");
            }
        });
        for (BlockMeta block : blocks) {
            server.store.delete(TENANT, block.blockId());
        }
        block(HOUR.multipliedBy(3));

        run(MINUTE);

        assertThat(stored().dayFiles()).singleElement().returns(undeletable, file -> file.key());
        assertThat(described(published())).as("new indexes").contains(ids(world.live()));
    }

    @Test
    void dayFilesGoWhenTempoDeletesTheirBlocks() throws IOException {
        List<BlockMeta> blocks = day(3, 2);
        run(MINUTE);
        world.objects.put(ForeignSchedulerDetector.STATE, new byte[0]);
        server.store.delete(TENANT, blocks.getFirst().blockId());

        run(MINUTE);

        assertThat(described(stored())).containsExactly(blocks.getLast().blockId());
    }

    @ParameterizedTest
    @CsvSource({"1, 3, 0", "3, 1, 1"})
    void aSizeLimitHoldsAgainstAListing(int blocksADay, int days, int dayFiles) throws IOException {
        for (int day = 0; day < days; day++) {
            day(5 - day, blocksADay);
        }
        run(MINUTE);
        assertThat(stored().dayFiles()).hasSize(dayFiles);
        long listed = 0;
        for (ObjectInfo object : world.objects.list("")) {
            boolean ofBlock = BlockStore.blockOf(object.key()).isPresent();
            listed += ofBlock || object.key().endsWith(".idx") ? object.size() : 0;
        }

        limitSize(listed);
        run(MINUTE);
        assertThat(world.live()).hasSize(3);

        limitSize(listed - 1);
        for (int pass = 0; pass < 5; pass++) {
            run(MINUTE.multipliedBy(30));
            assertThat(world.live()).as("not restored and expired by turns").hasSize(2);
        }
    }

    private void limitSize(long bytes) {
        world.policies.put(
                TENANT,
                Simulation.keep(new RetentionPolicy(Duration.ZERO, "", List.of(), bytes, false)));
    }

    @Test
    void aSizeLimitCountsIndexesAndDayFiles() throws IOException {
        long blockBytes = 0;
        for (BlockMeta block : day(3, 4)) {
            blockBytes += world.storedBytes(block);
        }
        limitSize(blockBytes);
        server.turn();
        assertThat(world.live()).hasSize(4);

        run(MINUTE);
        assertThat(world.live()).hasSize(3);
        run(HOUR.multipliedBy(2));
        run(MINUTE);

        assertThat(world.live()).hasSize(3);
        assertThat(world.objects.list("").stream().mapToLong(ObjectInfo::size).sum())
                .isLessThan(blockBytes);
    }
}
