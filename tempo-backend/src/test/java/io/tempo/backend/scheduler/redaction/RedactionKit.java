package io.tempo.backend.scheduler.redaction;

import static io.tempo.backend.scheduler.state.SchedulerKit.TENANT;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.RedactionSelector;
import io.tempo.backend.job.TraceIdListFile;
import io.tempo.backend.redaction.Redaction;
import io.tempo.backend.redaction.RedactionManager;
import io.tempo.backend.scheduler.index.IndexScheduler;
import io.tempo.backend.scheduler.index.UpcomingBlockChanges;
import io.tempo.backend.scheduler.retention.BlockDeleter;
import io.tempo.backend.scheduler.retention.ExpiredBlocks;
import io.tempo.backend.scheduler.state.SchedulerContext;
import io.tempo.backend.scheduler.state.SchedulerKit;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;

import java.io.IOException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/** Redactions on a {@link SchedulerKit}. Their jobs read nothing: a test says what they find. */
final class RedactionKit implements RedactionManager.State {

    static final RedactionSelector BY_ID =
            new RedactionSelector(List.of(new TraceId(0, 1)), null, null, null);

    /** Blocks in which a job finds a trace. */
    final Set<UUID> withTrace = new HashSet<>();

    /** The jobs that were done, until a test clears them. */
    final List<RedactionQueue.Step> jobs = new ArrayList<>();

    RedactionQueue queue;
    LocalRedactions local;

    private final SchedulerKit kit;
    private UUID id;

    private record NoCompaction() implements UpcomingBlockChanges {
        @Override
        public Set<UUID> changing(TenantId tenant) {
            return Set.of();
        }

        @Override
        public Duration window(TenantId tenant) {
            return Duration.ZERO;
        }

        @Override
        public boolean dropsTraces(TenantId tenant) {
            return false;
        }
    }

    RedactionKit(SchedulerKit kit) {
        this.kit = kit;
        restart();
    }

    /** Forgets all that is not stored, and takes the kit's current settings. */
    void restart() {
        SchedulerContext context = kit.context();
        ExpiredBlocks expired = new ExpiredBlocks(kit.stateStore, context, kit.jobLock);
        IndexScheduler indexes =
                new IndexScheduler(
                        new IndexScheduler.Parts(
                                context.indexes(),
                                context.blocks(),
                                context.sizes(),
                                new NoCompaction(),
                                context.clocks(),
                                Duration.ZERO,
                                Duration.ZERO));
        local = new LocalRedactions(context, kit::poll);
        queue =
                new RedactionQueue(
                        new RedactionRun.Parts(
                                kit.stateStore,
                                context,
                                expired,
                                new BlockDeleter(kit.stateStore, context, expired),
                                indexes,
                                local,
                                new OtherProcessReports(kit.stateStore, context),
                                kit::poll,
                                kit.jobLock));
    }

    @Override
    public ObjectNode read() {
        return kit.stateStore.document();
    }

    @Override
    public void change(Consumer<ObjectNode> change) throws IOException {
        kit.stateStore.changeDocument(change);
    }

    BlockMeta blockWithTrace() throws IOException {
        BlockMeta block = kit.block();
        withTrace.add(block.blockId());
        return block;
    }

    void submit(RedactionSelector traces) throws IOException {
        submit(traces, false);
    }

    void submit(RedactionSelector traces, boolean dryRun) throws IOException {
        id =
                new RedactionManager(this, kit.store.objects(), kit.clock)
                        .submit(TENANT, traces, dryRun, "test")
                        .id();
    }

    /** The last one that was submitted, as it is now. */
    Redaction redaction() {
        return kit.stateStore.state().redactions().getLast();
    }

    Redaction.State state() {
        return redaction().state();
    }

    void update(UnaryOperator<Redaction> change) throws IOException {
        kit.stateStore.change(state -> state.with(id, change));
    }

    /** The blocks of the {@link #jobs}. */
    List<BlockMeta> examined() {
        return jobs.stream().map(RedactionQueue.Step::block).toList();
    }

    /** Takes all steps that need no job and no time. */
    void maintain() throws IOException {
        for (int step = 0; step < 7; step++) {
            queue.maintain();
        }
    }

    /** Takes all steps that need no time. */
    void run() throws IOException {
        maintain();
        for (int round = 0; round < 2; round++) {
            work();
            maintain();
        }
    }

    void runAfter(Duration time) throws IOException {
        kit.pass(time);
        run();
    }

    /** Does all jobs that there are. */
    void work() throws IOException {
        for (RedactionQueue.Step step = next(); step != null; step = next()) {
            jobs.add(step);
            assertThat(jobs).as("jobs").hasSizeLessThan(50);
            finish(step);
        }
    }

    private RedactionQueue.Step next() throws IOException {
        return queue.next(kit.stateStore.state().busy());
    }

    private void finish(RedactionQueue.Step step) throws IOException {
        UUID block = step.block().blockId();
        if (!withTrace.contains(block)) {
            queue.markClean(id, block);
        } else if (step.operation() instanceof BlockJob.Drop) {
            UUID output = kit.merge(step.block()).blockId();
            update(redaction -> redaction.withFound(1));
            queue.markClean(id, output);
            queue.replaced(List.of(block), output);
        } else {
            UUID list = UUID.randomUUID();
            TraceIdListFile.write(kit.store.objects(), TENANT, list, BY_ID.traceIds());
            update(redaction -> redaction.withList(list, 1));
            queue.markClean(id, block);
        }
    }

    /** Merges blocks, as compaction does meanwhile. */
    BlockMeta merge(BlockMeta... inputs) throws IOException {
        BlockMeta output = kit.merge(inputs);
        queue.replaced(Stream.of(inputs).map(BlockMeta::blockId).toList(), output.blockId());
        return output;
    }
}
