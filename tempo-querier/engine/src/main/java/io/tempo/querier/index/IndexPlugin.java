package io.tempo.querier.index;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.IndexStore;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.IndexTask;
import io.tempo.querier.job.QueryPlugin;

import java.util.List;
import java.util.function.LongConsumer;
import java.util.function.Supplier;

/** Runs the index jobs whose task is an {@link IndexTask.OfPlugin}. */
public interface IndexPlugin extends QueryPlugin {

    Supplier<IndexPlugin> INSTANCE = QueryPlugin.lazily(IndexPlugin.class);

    /**
     * Answers a task for some blocks; {@code hold} receives the heap bytes of the answer so far.
     */
    Answer read(
            IndexTask.OfPlugin<?> task,
            List<BlockMeta> blocks,
            IndexStore indexes,
            IndexReads reads,
            LongConsumer hold)
            throws InterruptedException;
}
