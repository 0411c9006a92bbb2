package io.tempo.app.export;

import com.google.protobuf.InvalidProtocolBufferException;

import io.tempo.app.client.ApiRequest;
import io.tempo.app.client.TempoApi;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.otlp.OtlpColumnAppender;
import io.tempo.core.tempopb.PartialStatus;
import io.tempo.core.tempopb.TraceByIDResponse;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Consumer;

/** Fetches traces from a running server by their IDs, in all stored time. Skips unknown IDs. */
final class ServerTracesById implements ExportSource {

    /** Traces that are fetched concurrently. */
    private static final int REQUESTS = 4;

    private final TempoApi api;
    private final List<String> ids;
    private final Consumer<String> warnings;

    /** Takes hexadecimal IDs. {@code warnings} gets a message for each incomplete trace. */
    ServerTracesById(TempoApi api, List<String> ids, Consumer<String> warnings) {
        this.api = api;
        this.ids = ids;
        this.warnings = warnings;
    }

    @Override
    public void read(TraceOutput output) throws IOException, CommandFailedException {
        Deque<Future<Answer>> asked = new ArrayDeque<>();
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            try {
                for (String id : ids) {
                    if (asked.size() == REQUESTS) {
                        write(asked.remove(), output);
                    }
                    asked.add(threads.submit(() -> trace(id)));
                }
                while (!asked.isEmpty()) {
                    write(asked.remove(), output);
                }
            } finally {
                threads.shutdownNow();
            }
        }
    }

    /** An answer of the server. */
    private record Answer(String id, TraceByIDResponse trace) {}

    private Answer trace(String id) throws IOException, CommandFailedException {
        byte[] answer =
                api.getProtobuf(
                        new ApiRequest("api", "v2", "traces", id).with("log_records", "spans"));
        try {
            return new Answer(id, TraceByIDResponse.parseFrom(answer));
        } catch (InvalidProtocolBufferException e) {
            throw new CommandFailedException("trace " + id + " came in an unknown format", e);
        }
    }

    private void write(Future<Answer> asked, TraceOutput output)
            throws IOException, CommandFailedException {
        Answer answer;
        try {
            answer = asked.get();
        } catch (ExecutionException e) {
            switch (e.getCause()) {
                case CommandFailedException failed -> throw failed;
                case IOException io -> throw io;
                case Throwable other -> throw new IllegalStateException(other);
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted");
        }
        if (answer.trace.getStatus() == PartialStatus.PARTIAL) {
            warnings.accept("trace " + answer.id + " is incomplete: " + answer.trace.getMessage());
        }
        SpanColumns columns = OtlpColumnAppender.columnsOf(answer.trace.getTrace().toByteArray());
        output.write(columns, TraceLayout.of(columns));
    }
}
