package io.tempo.querier.frontend;

import io.tempo.core.config.QueryFrontendConfig;
import io.tempo.core.files.FileFailure;
import io.tempo.core.memory.MemoryRefusedException;
import io.tempo.core.search.AnswerTooLargeException;
import io.tempo.core.traceql.TraceQlException;
import io.tempo.core.traceql.engine.TraceQlEvaluationException;
import io.tempo.core.traceql.metrics.SeriesLimitException;
import io.tempo.querier.frontend.context.QueryContext;
import io.tempo.querier.frontend.context.QueryTimeoutException;
import io.tempo.querier.frontend.context.QueryWorkStats;
import io.tempo.querier.frontend.queue.FrontendMetrics;
import io.tempo.querier.frontend.queue.QueueFullException;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.Locale;
import java.util.concurrent.CancellationException;

/** Counts queries that have ended, and logs the slow ones. Thread-safe. */
final class QueryJournal {

    private static final Logger log = LoggerFactory.getLogger(QueryJournal.class);

    /** What is slow where no objective is configured. */
    private static final Duration SLOW = Duration.ofSeconds(5);

    private static final int MAX_TEXT = 2_000;

    private final QueryFrontendConfig config;
    private final FrontendMetrics metrics;

    QueryJournal(QueryFrontendConfig config, FrontendMetrics metrics) {
        this.config = config;
        this.metrics = metrics;
    }

    /**
     * A query has ended.
     *
     * @param failure what went wrong; null if it was answered
     * @param again jobs that were done again
     */
    void ended(QueryContext query, QueryWorkStats work, int again, Throwable failure) {
        QueryFrontendConfig.Slo slo = objective(query.operation());
        boolean fast = isFast(query, work, slo);
        boolean clientsFault =
                failure instanceof TraceQlException || failure instanceof QueueFullException;
        metrics.ended(
                query,
                failure instanceof CancellationException ? "canceled" : "completed",
                clientsFault || failure == null && fast,
                work,
                again);
        Duration slow = slo.durationSlo().isZero() ? SLOW : slo.durationSlo();
        boolean isSlow = query.elapsedNanos() > slow.toNanos();
        if (failure == null) {
            metrics.outcomes().ended(work.caveats().partial().stream().findFirst());
        } else if (failure instanceof QueryTimeoutException
                // The server's write timeout looks like a client that has left.
                || failure instanceof CancellationException && isSlow) {
            // One that has run for most of its time may just ask for too much.
            if (query.queuedNanos() > query.elapsedNanos() / 2) {
                metrics.outcomes().failed("a query timed out, and had mostly waited for a querier");
            }
        } else if (isServersFault(failure)) {
            metrics.outcomes().failed(FileFailure.describe(failure));
        }
        if (isSlow) {
            log.warn(
                    "slow query: op={} tenant={} seconds={} queued_seconds={} querier_seconds={} jobs={} "
                            + "completed={} blocks={} bytes={} spans={} peak_memory_bytes={} {} query={}",
                    query.operation().name().toLowerCase(Locale.ROOT),
                    query.tenantName(),
                    seconds(query.elapsedNanos()),
                    seconds(query.queuedNanos()),
                    seconds(work.work().nanos()),
                    work.jobs(),
                    work.completedJobs(),
                    work.blocks(),
                    work.work().bytes(),
                    work.work().spans(),
                    query.peakMemoryBytes(),
                    failure == null ? "answered" : "failed=\"" + failure.getMessage() + '"',
                    text(query.text()));
        }
    }

    /** False if the query is invalid or canceled, or asks for more than a limit allows. */
    private static boolean isServersFault(Throwable failure) {
        return switch (failure) {
            case MemoryRefusedException e -> e.isRetryable();
            case TraceQlException _,
                    TraceQlEvaluationException _,
                    AnswerTooLargeException _,
                    SeriesLimitException _,
                    QueueFullException _,
                    CancellationException _,
                    InterruptedException _ ->
                    false;
            default -> true;
        };
    }

    private static boolean isFast(QueryContext query, QueryWorkStats work, QueryFrontendConfig.Slo slo) {
        if (slo.durationSlo().isZero() && slo.throughputBytesSlo() == 0) {
            return true;
        }
        double seconds = query.elapsedNanos() / 1e9;
        return !slo.durationSlo().isZero() && query.elapsedNanos() < slo.durationSlo().toNanos()
                || slo.throughputBytesSlo() > 0
                        && work.work().bytes() / seconds >= slo.throughputBytesSlo();
    }

    private QueryFrontendConfig.Slo objective(QueryContext.Operation operation) {
        return switch (operation) {
            case TRACES ->
                    new QueryFrontendConfig.Slo(
                            config.traceById().durationSlo(),
                            config.traceById().throughputBytesSlo());
            case SEARCH ->
                    new QueryFrontendConfig.Slo(
                            config.search().durationSlo(), config.search().throughputBytesSlo());
            case METADATA -> config.search().metadataSlo();
            case METRICS ->
                    new QueryFrontendConfig.Slo(
                            config.metrics().durationSlo(), config.metrics().throughputBytesSlo());
        };
    }

    private static String seconds(long nanos) {
        return String.format(Locale.ROOT, "%.3f", nanos / 1e9);
    }

    private static String text(String query) {
        String line = query.replaceAll("\\s+", " ");
        return line.length() <= MAX_TEXT ? line : line.substring(0, MAX_TEXT) + "…";
    }
}
