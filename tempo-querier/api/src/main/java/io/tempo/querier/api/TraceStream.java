package io.tempo.querier.api;

import io.tempo.core.search.Caveats;
import io.tempo.querier.api.response.Failure;
import io.tempo.querier.api.response.TraceResponseWriter;
import io.tempo.querier.frontend.TraceAnswer;
import io.tempo.querier.frontend.TraceByIdQuery;
import io.tempo.querier.frontend.context.Caller;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.util.List;
import java.util.concurrent.CompletionException;

/**
 * Sends a large trace page by page. Each page is read by a query of its own, after the client has
 * received the page before. So a slow client holds only one page in memory, and does not prevent
 * the live-store from freeing its recent spans.
 *
 * <p>Version 2 of the trace API reports missing data at the end of its response. Version 1 can
 * report it only in a header, so its response is aborted if a later page is incomplete.
 */
final class TraceStream {

    private static final Logger log = LoggerFactory.getLogger(TraceStream.class);

    /** Reads a page. */
    interface Pages {
        TraceAnswer read(TraceByIdQuery query) throws InterruptedException;
    }

    private final TraceByIdQuery query;
    private final Pages pages;
    private final Caller caller;
    private TraceAnswer page;

    /** A stream that begins with the answer to a query. */
    TraceStream(TraceByIdQuery query, TraceAnswer first, Pages pages, Caller caller) {
        this.caller = caller;
        this.query = query;
        this.page = first;
        this.pages = pages;
    }

    /** Writes all pages; blocks while the client is behind. */
    void write(TraceResponseWriter body, TraceResponseWriter.Version version) {
        body.add(page.trace());
        boolean isFiltered = page.isFiltered();
        while (page != null && page.rest().isPresent()) {
            TraceByIdQuery rest = page.rest().orElseThrow();
            List<String> known = caller.caveats().partial();
            page = null;
            read(version == TraceResponseWriter.Version.V1 ? rest.withMaxBytes(0) : rest);
            if (version == TraceResponseWriter.Version.V1
                    && !caller.caveats().partial().equals(known)) {
                String reason = String.join("; ", caller.caveats().partial());
                log.warn("aborting the response for trace {}: {}", query.id().toHex(), reason);
                throw new CompletionException(new IllegalStateException(reason));
            }
            if (page != null) {
                body.add(page.trace());
                isFiltered |= page.isFiltered();
            }
        }
        body.finish(caller.caveats(), isFiltered);
    }

    private void read(TraceByIdQuery rest) {
        try {
            page = pages.read(rest);
        } catch (InterruptedException | RuntimeException e) {
            Failure failure = Failure.logged("reading trace " + query.id().toHex(), e);
            caller.report(
                    Caveats.partial(
                            "the newer spans of the trace could not be read: "
                                    + failure.message()));
        }
    }
}
