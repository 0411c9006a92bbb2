package io.tempo.querier.frontend.context;

import io.tempo.core.model.TenantId;

import java.time.Duration;
import java.util.List;
import java.util.concurrent.CancellationException;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.atomic.AtomicLong;
import java.util.stream.Collectors;

/**
 * A query as the frontend sees it, whatever it asks: whose it is, who waits for it, and for how
 * long. Thread-safe.
 */
public final class QueryContext {

    private final Caller caller;
    private final Operation operation;
    private final String text;
    private final ExplainListener explanation;
    private final long beganNanos = System.nanoTime();
    private final long timeoutNanos;
    private final AtomicLong firstJobNanos = new AtomicLong(-1);
    private final AtomicLong peakBytes = new AtomicLong();

    /** Kinds of queries, as metrics name them. */
    public enum Operation {
        TRACES,
        SEARCH,
        METADATA,
        METRICS
    }

    /**
     * A query that begins now.
     *
     * @param text what was asked, for logs
     * @param timeout zero for none
     */
    public QueryContext(
            Caller caller,
            Operation operation,
            String text,
            Duration timeout,
            ExplainListener explanation) {
        this.caller = caller;
        this.operation = operation;
        this.text = text;
        this.timeoutNanos = timeout.toNanos();
        this.explanation = explanation;
    }

    public Caller caller() {
        return caller;
    }

    public List<TenantId> tenants() {
        return caller.tenants();
    }

    /** The tenants, joined as in the header. */
    public String tenantName() {
        return tenants().stream().map(TenantId::value).collect(Collectors.joining("|"));
    }

    public Operation operation() {
        return operation;
    }

    public String text() {
        return text;
    }

    public ExplainListener explanation() {
        return explanation;
    }

    /** A querier has taken a job. */
    public void started() {
        firstJobNanos.compareAndSet(-1, elapsedNanos());
    }

    /** How long the query waited for a querier; all the time, if none has come. */
    public long queuedNanos() {
        long first = firstJobNanos.get();
        return first < 0 ? elapsedNanos() : first;
    }

    public void usedMemory(long bytes) {
        peakBytes.accumulateAndGet(bytes, Math::max);
    }

    /** The most heap that the query has reserved in this process; known when it has ended. */
    public long peakMemoryBytes() {
        return peakBytes.get();
    }

    public long elapsedNanos() {
        return System.nanoTime() - beganNanos;
    }

    /** Whether nobody waits for the answer any more. */
    boolean isAbandoned() {
        return caller.gone().getAsBoolean();
    }

    /** Completes when the client has all of the answer, or will not get it. */
    public CompletionStage<?> answered() {
        return caller.answered();
    }

    /**
     * Whether to go on.
     *
     * @throws CancellationException if nobody waits any more
     * @throws QueryTimeoutException if the time is over
     */
    public void check() {
        if (isAbandoned()) {
            throw new CancellationException("the request timed out, or the client disconnected");
        }
        if (timeoutNanos > 0 && elapsedNanos() > timeoutNanos) {
            throw new QueryTimeoutException();
        }
    }
}
