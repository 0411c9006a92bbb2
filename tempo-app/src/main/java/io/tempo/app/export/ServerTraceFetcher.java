package io.tempo.app.export;

import io.tempo.app.client.ApiRequest;
import io.tempo.app.client.ResponseTooLargeException;
import io.tempo.app.client.TempoApiClient;
import io.tempo.app.client.TraceLookupResponse;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.CommandWarnings;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.model.TraceId;
import io.tempo.core.otlp.TruncationMarks;
import io.tempo.querier.api.response.TraceResponseWriter;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayDeque;
import java.util.Collection;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;

/**
 * Fetches traces from a running server by their IDs, in all stored time. Skips unknown IDs.
 *
 * <p>It requests batches, so that the server decompresses a Parquet page once for all its traces.
 * If a batch fails or is incomplete, its traces are fetched one by one. That works with Tempo and
 * with traces of any size, and shows which traces lack spans.
 */
final class ServerTraceFetcher implements ExportSource {

    /** The number of concurrent requests when traces are fetched one by one. */
    private static final int CONCURRENT_REQUESTS = 4;

    private static final int FIRST_BATCH = 128;
    private static final int MAX_BATCH = 1000;

    /** The next batch is twice as large after a response of up to this size. */
    private static final int SMALL_RESPONSE_BYTES = 1 << 20;

    private final TempoApiClient api;
    private final Collection<TraceId> ids;
    private final CommandWarnings notices;

    /** The size of all responses that may be in memory at once. */
    private final long maxBytes;

    ServerTraceFetcher(TempoApiClient api, Collection<TraceId> ids, CommandWarnings notices) {
        this(
                api,
                ids,
                notices,
                Math.min(Integer.MAX_VALUE / 2, Runtime.getRuntime().maxMemory() / 5));
    }

    ServerTraceFetcher(
            TempoApiClient api, Collection<TraceId> ids, CommandWarnings notices, long maxBytes) {
        this.maxBytes = maxBytes;
        this.api = api;
        this.ids = ids;
        this.notices = notices;
    }

    @Override
    public void read(TraceOutput output) throws IOException, CommandFailedException {
        // Blocks are sorted by trace ID, so adjacent IDs share Parquet pages.
        List<TraceId> rest = ids.stream().sorted().toList();
        int size = FIRST_BATCH;
        while (!rest.isEmpty()) {
            List<TraceId> batch = rest.subList(0, Math.min(size, rest.size()));
            Optional<TraceLookupResponse> served = Optional.empty();
            try {
                if (batch.size() > 1) {
                    served = Optional.of(api.traces(batch)).filter(traces -> !traces.isPartial());
                }
            } catch (ResponseTooLargeException e) {
                size = batch.size() / 2;
                continue;
            } catch (CommandFailedException e) {
                // If the failure is not specific to batches, the first single lookup reports it.
            }
            if (served.isPresent()) {
                write(served.get().columns(), output);
            } else {
                readEach(batch, output);
            }
            if (served.map(TraceLookupResponse::bytes).orElse(0) <= SMALL_RESPONSE_BYTES) {
                size = Math.min(MAX_BATCH, 2 * size);
            }
            rest = rest.subList(batch.size(), rest.size());
        }
    }

    private void readEach(List<TraceId> batch, TraceOutput output)
            throws IOException, CommandFailedException {
        Deque<Future<Optional<Answer>>> asked = new ArrayDeque<>();
        Queue<TraceId> large = new ConcurrentLinkedQueue<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            try {
                for (TraceId id : batch) {
                    if (asked.size() == CONCURRENT_REQUESTS) {
                        write(asked.remove(), output);
                    }
                    asked.add(threads.submit(() -> smallTrace(id, large)));
                }
                while (!asked.isEmpty()) {
                    write(asked.remove(), output);
                }
            } finally {
                threads.shutdownNow();
            }
        }
        // Fetch large traces one at a time, so that each can use all the memory.
        for (TraceId id : large.stream().sorted().toList()) {
            write(largeTrace(id), output);
        }
    }

    /** The server's response for one trace ID. */
    private record Answer(String id, TraceLookupResponse trace) {}

    /** Fetches a trace, or adds its ID to {@code large} if it exceeds its share of the memory. */
    private Optional<Answer> smallTrace(TraceId id, Queue<TraceId> large)
            throws CommandFailedException {
        try {
            return Optional.of(trace(id.toHex(), maxBytes / CONCURRENT_REQUESTS));
        } catch (ResponseTooLargeException e) {
            large.add(id);
            return Optional.empty();
        }
    }

    private Answer largeTrace(TraceId id) throws CommandFailedException {
        try {
            return trace(id.toHex(), maxBytes);
        } catch (ResponseTooLargeException e) {
            throw new CommandFailedException("trace " + id.toHex() + ": " + e.getMessage(), e);
        }
    }

    private Answer trace(String id, long limitBytes) throws CommandFailedException {
        return new Answer(
                id,
                api.trace(
                        new ApiRequest("api", "v2", "traces", id).with("log_records", "spans"),
                        limitBytes));
    }

    private void write(Future<Optional<Answer>> asked, TraceOutput output)
            throws IOException, CommandFailedException {
        Optional<Answer> answer;
        try {
            answer = asked.get();
        } catch (ExecutionException e) {
            switch (e.getCause()) {
                case CommandFailedException failed -> throw failed;
                case Throwable other -> throw new IllegalStateException(other);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted");
        }
        if (answer.isPresent()) {
            write(answer.get(), output);
        }
    }

    private void write(Answer answer, TraceOutput output) throws IOException {
        if (lacksStoredSpans(answer.trace)) {
            // Most traces have the same warning about unreadable data, so it is printed once.
            String message = answer.trace.message();
            notices.partial(
                    message.startsWith(TraceResponseWriter.UNREADABLE)
                            ? message.replace(TraceResponseWriter.UNREADABLE, "")
                            : "trace " + answer.id + " is incomplete: " + message);
        }
        write(answer.trace.columns(), output);
    }

    private static void write(SpanColumns columns, TraceOutput output) throws IOException {
        output.write(columns, TraceLayout.of(columns));
    }

    /**
     * Returns whether the body says that stored spans are missing. The headers of a large trace are
     * sent too early to say so.
     */
    private static boolean lacksStoredSpans(TraceLookupResponse response) {
        // The note on truncated attributes is always the last one.
        return response.isPartial()
                && !response.message().equals(TruncationMarks.SPANS_DISCARDED)
                && !response.message()
                        .startsWith(
                                TruncationMarks.SPANS_DISCARDED
                                        + "; "
                                        + TruncationMarks.ATTRIBUTES_TRUNCATED);
    }
}
