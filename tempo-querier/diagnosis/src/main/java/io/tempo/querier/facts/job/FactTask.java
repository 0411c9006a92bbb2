package io.tempo.querier.facts.job;

import com.google.common.base.Suppliers;
import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;

import io.tempo.core.jobs.RowsMessages;
import io.tempo.querier.facts.FactQuery;
import io.tempo.querier.facts.FactQueryCodec;
import io.tempo.querier.facts.FactResult;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.PluginTask;
import io.tempo.querier.job.TaskKey;

import java.util.function.Supplier;

/** Answers a query of the diagnosis from the facts of a source. Immutable. */
public final class FactTask implements PluginTask.Scan<FactTask.Result> {

    /** The answer of one job. */
    public record Result(FactResult rows) implements Answer.OfPlugin {
        @Override
        public long memoryBytes() {
            return rows.memoryBytes();
        }
    }

    private final FactQuery query;
    private final long queryStartNanos;
    private final Supplier<RowsMessages.Query> message;
    private final Supplier<HashCode> digest;

    /**
     * Creates a task that must see the spans acknowledged before {@code queryStartNanos}, a value
     * of {@link System#nanoTime}.
     */
    public FactTask(FactQuery query, long queryStartNanos) {
        this.query = query;
        this.queryStartNanos = queryStartNanos;
        this.message = Suppliers.memoize(() -> FactQueryCodec.encode(query));
        this.digest =
                Suppliers.memoize(() -> Hashing.sha256().hashBytes(message.get().toByteArray()));
    }

    public FactQuery query() {
        return query;
    }

    @Override
    public Result emptyAnswer() {
        return new Result(new FactResult.Builder().build());
    }

    @Override
    public long endSecond() {
        return query.window().endSecond();
    }

    @Override
    public long queryStartNanos() {
        return queryStartNanos;
    }

    /** Returns the message of the query, which all its jobs share. */
    public RowsMessages.Query message() {
        return message.get();
    }

    /**
     * Returns the key under which results are cached: a digest of the serialized query, which is
     * all that a querier knows of it. The query itself can hold megabytes of Bloom filters.
     */
    @Override
    public TaskKey key() {
        return TaskKey.of(digest.get());
    }
}
