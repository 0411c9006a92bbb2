package io.tempo.querier.job;

import com.google.common.base.Suppliers;
import com.google.common.hash.HashCode;
import com.google.common.hash.Hashing;

import io.tempo.querier.facts.JoinCodec;
import io.tempo.querier.facts.JoinQuery;

import java.util.function.Supplier;

/**
 * A task that joins split traces for the diagnosis. It reads their fragments from the sources that
 * the job's {@link Scope.Shares} lists. Immutable.
 */
public final class JoinTask implements Task<Answer.Joined> {

    private final JoinQuery<?> query;
    private final long queryStartNanos;
    private final Supplier<HashCode> digest;

    /** Creates a task; see {@link FactTask#queryStartNanos}. */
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

    /** As {@link FactTask#queryStartNanos}. */
    public long queryStartNanos() {
        return queryStartNanos;
    }

    /** As {@link FactTask#key}. The query also determines which row groups of a block are read. */
    public TaskKey key() {
        return TaskKey.of(digest.get());
    }
}
