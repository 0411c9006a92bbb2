package io.tempo.backend.job;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TenantId;
import io.tempo.core.tasks.RateLimitedLogger;

import java.time.LocalDate;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.UUID;
import java.util.function.ToDoubleFunction;

/**
 * A backend-worker's job on some blocks, such as a merge. If the job yields a block, the worker
 * writes all its objects except {@code meta.json}; the scheduler publishes that and marks the
 * inputs as compacted.
 *
 * @param id the ID of this attempt
 * @param inputs at least one
 * @param output id of the new block or trace list; no other attempt uses it
 */
public record BlockJob(
        UUID id,
        JobKind kind,
        TenantId tenant,
        List<BlockMeta> inputs,
        UUID output,
        Operation operation) {

    /**
     * The most neighbouring blocks in a job, which keeps it at about 20 MB. At a million spans per
     * second these are two days on each side.
     */
    static final int MAX_OTHERS = 20_000;

    private static final RateLimitedLogger WARNINGS = new RateLimitedLogger(BlockJob.class);

    /** The work that a job does on its inputs. */
    public sealed interface Operation {}

    /** Merges the inputs and keeps all traces. */
    public record Merge() implements Operation {}

    /**
     * Merges the inputs without some traces. A single input that has none is left unchanged.
     *
     * @param others blocks whose fragments of the inputs' traces count in the choice
     */
    public record Drop(JobTraceFilter traces, List<BlockMeta> others) implements Operation {
        /** Creates the operation for traces that are selected by their IDs. */
        public Drop(JobTraceFilter traces) {
            this(traces, List.of());
        }
    }

    /** Rewrites the only input without the spans that other blocks have too. */
    public record DropDuplicates(List<BlockMeta> originals) implements Operation {}

    /** Builds the index of each input block. */
    public record IndexBlocks() implements Operation {}

    /** Merges the indexes of the inputs into a day file. */
    public record IndexDay(LocalDate day) implements Operation {}

    /**
     * Evaluates whole traces and writes the ids of the matches as a list for {@link FoundTraces}.
     *
     * @param others blocks that may have other fragments of the inputs' traces
     */
    public record Search(JobTraceFilter traces, List<BlockMeta> others) implements Operation {}

    /**
     * The blocks besides the inputs, since only the worker sees how far the fragments of a trace
     * lead. Of more than {@link #MAX_OTHERS}, those that are nearest in time.
     */
    public static List<BlockMeta> others(List<BlockMeta> inputs, List<BlockMeta> all) {
        List<UUID> own = inputs.stream().map(BlockMeta::blockId).toList();
        List<BlockMeta> others = new ArrayList<>(all);
        others.removeIf(other -> own.contains(other.blockId()));
        if (others.size() > MAX_OTHERS) {
            others.sort(Comparator.comparingDouble(distanceFrom(inputs)));
            String tenant = inputs.getFirst().tenantId();
            WARNINGS.warn(
                    tenant,
                    "tenant {} has {} blocks; redaction and trace retention join a trace only with"
                            + " its fragments in the {} that are nearest in time",
                    tenant,
                    all.size(),
                    MAX_OTHERS);
        }
        return others.stream()
                .limit(MAX_OTHERS)
                .map(other -> other.withReplaces(List.of()))
                .toList();
    }

    /**
     * The nanoseconds between a block and the time range of some inputs; negative if they overlap.
     */
    public static ToDoubleFunction<BlockMeta> distanceFrom(List<BlockMeta> inputs) {
        long start = inputs.stream().mapToLong(BlockMeta::startNanos).min().orElseThrow();
        long end = inputs.stream().mapToLong(BlockMeta::endNanos).max().orElseThrow();
        return other ->
                Math.max((double) other.startNanos() - end, (double) start - other.endNanos());
    }

    public BlockJob {
        inputs = List.copyOf(inputs);
        if (inputs.isEmpty()) {
            throw new IllegalArgumentException("job " + id + " has no blocks");
        }
    }
}
