package io.tempo.app.process;

import io.tempo.backend.redaction.RecentSpans;
import io.tempo.core.ingest.SpanSink;

import java.io.IOException;

/**
 * The components of {@code -target=all} that differ between a single process and a replica: the
 * live store, the querier with the API, and the metrics-generator.
 */
interface RecentDataModule {

    /** The spans that a redaction waits for. */
    RecentSpans recentSpans();

    /**
     * Starts ingest. It is called once the process listens.
     *
     * @return the sink for received spans
     */
    SpanSink start() throws IOException;

    /** The number of distributors that share a global rate limit now. */
    int distributors();
}
