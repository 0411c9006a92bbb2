package io.tempo.backend.job;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TenantId;

import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.util.List;
import java.util.UUID;

/**
 * Work on blocks for one worker. If the job yields a block, the worker writes all its objects
 * except {@code meta.json}; the scheduler publishes that and marks the inputs as compacted.
 *
 * @param id of this attempt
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

    /** Parts of a trace that are further apart are evaluated separately. */
    private static final Duration NEAR = Duration.ofHours(1);

    /** The work that a job does on its inputs. */
    public sealed interface Operation {}

    /** Merges the inputs and keeps all traces. */
    public record Merge() implements Operation {}

    /** Merges the inputs without some traces. A single input that has none is left unchanged. */
    public record Drop(TraceChoice traces) implements Operation {}

    /** Makes the index of each input. */
    public record IndexBlocks() implements Operation {}

    /** Merges the indexes of the inputs into a day file. */
    public record IndexDay(LocalDate day) implements Operation {}

    /** Counts traces and writes nothing. */
    public record Count(TraceChoice traces) implements Operation {}

    /**
     * Evaluates whole traces and writes the ids of the matches as a list for {@link FoundTraces}.
     *
     * @param others blocks that may have other parts of the inputs' traces
     */
    public record Search(TraceChoice traces, List<BlockMeta> others) implements Operation {

        /** A search of {@code block}, with those of {@code all} that are near it in time. */
        public static Search of(TraceChoice traces, BlockMeta block, List<BlockMeta> all) {
            return new Search(
                    traces,
                    all.stream()
                            .filter(other -> !other.blockId().equals(block.blockId()))
                            .filter(other -> isNear(other, block.startTime(), block.endTime()))
                            .toList());
        }
    }

    /** Whether a block may have spans that are evaluated together with those of a time range. */
    public static boolean isNear(BlockMeta block, Instant start, Instant end) {
        return !block.endTime().isBefore(start.minus(NEAR))
                && !block.startTime().isAfter(end.plus(NEAR));
    }

    public BlockJob {
        inputs = List.copyOf(inputs);
        if (inputs.isEmpty()) {
            throw new IllegalArgumentException("job " + id + " has no blocks");
        }
    }
}
