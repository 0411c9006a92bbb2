package io.tempo.querier.facts.job;

import com.google.common.base.Suppliers;
import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;

import io.tempo.querier.facts.JoinCodec;
import io.tempo.querier.facts.JoinQuery;
import io.tempo.querier.facts.JoinResult;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.PluginTask;
import io.tempo.querier.job.TaskKey;

import java.util.function.Supplier;

/**
 * A task that joins split traces for the diagnosis. It reads their fragments from the sources that
 * the job's {@link JobScope.Shares} lists. Immutable.
 */
public final class JoinTask implements PluginTask.Join<JoinTask.Result> {

    /** The answer of one job. */
    public record Result(JoinResult result) implements Answer.OfPlugin {
        @Override
        public long memoryBytes() {
            return result.memoryBytes();
        }
    }

    private final JoinQuery<?> query;
    private final long queryStartNanos;
    private final Supplier<HashCode> digest;

    /** Creates a task; see {@link PluginTask#queryStartNanos}. */
    public JoinTask(JoinQuery<?> query, long queryStartNanos) {
        this.query = query;
        this.queryStartNanos = queryStartNanos;
        this.digest =
                Suppliers.memoize(
                        () -> Hashing.sha256().hashBytes(JoinCodec.encode(query).toByteArray()));
    }

    public JoinQuery<?> query() {
        return query;
    }

    @Override
    public Result emptyAnswer() {
        return new Result(query.begin().finish());
    }

    @Override
    public long queryStartNanos() {
        return queryStartNanos;
    }

    /**
     * Returns a digest of the query, like {@link FactTask#key}. The query also determines which row
     * groups of a block are read.
     */
    @Override
    public TaskKey key() {
        return TaskKey.of(digest.get());
    }
}
