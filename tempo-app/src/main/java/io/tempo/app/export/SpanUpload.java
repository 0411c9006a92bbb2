package io.tempo.app.export;

import io.opentelemetry.proto.collector.trace.v1.ExportTracePartialSuccess;
import io.opentelemetry.proto.collector.trace.v1.ExportTraceServiceResponse;
import io.tempo.app.client.TempoApiClient;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.core.model.TraceId;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.distributor.format.TraceFileReader;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.function.Consumer;

/** Sends the spans of one file to an OTLP/HTTP receiver, in requests of about a megabyte. */
final class SpanUpload implements TraceFileReader.Output {

    private static final int REQUEST_BYTES = 1 << 20;

    /** Thrown if the server refuses a request. */
    static final class ServerFailure extends IOException {

        private static final long serialVersionUID = 1L;

        ServerFailure(String message, Throwable cause) {
            super(message, cause);
        }
    }

    private final TempoApiClient receiver;
    private final Consumer<String> warnings;

    /** The buffered spans. Concatenated protobuf requests form one valid request. */
    private final ByteArrayOutputStream request = new ByteArrayOutputStream();

    private int pending;
    private long stored;
    private long refused;
    private String reason = "";
    private TraceId firstTrace;

    /**
     * Creates an upload; {@code warnings} receives the receiver's warnings about requests that it
     * has accepted.
     */
    SpanUpload(TempoApiClient receiver, Consumer<String> warnings) {
        this.warnings = warnings;
        this.receiver = receiver;
    }

    @Override
    public void accept(SpanBatch spans) throws ServerFailure {
        spans.rejections().forEach(invalid -> refuse(invalid.spans(), invalid.example()));
        for (int from = 0, to = 0; from < spans.spanCount(); from = to) {
            firstTrace = firstTrace == null ? spans.traceId(from) : firstTrace;
            long bytes = request.size();
            while (to < spans.spanCount() && bytes < REQUEST_BYTES) {
                bytes += spans.spanLength(to++);
            }
            request.writeBytes(spans.encode(from, to));
            pending += to - from;
            if (request.size() >= REQUEST_BYTES) {
                flush();
            }
        }
    }

    /** Sends the buffered spans. */
    void flush() throws ServerFailure {
        if (pending == 0) {
            return;
        }
        ExportTracePartialSuccess result;
        try {
            byte[] answer = receiver.export(request.toByteArray());
            result = ExportTraceServiceResponse.parseFrom(answer).getPartialSuccess();
        } catch (CommandFailedException e) {
            throw new ServerFailure(e.getMessage(), e);
        } catch (IOException e) {
            throw new ServerFailure("the response is not OTLP: check --endpoint", e);
        }
        stored += pending - result.getRejectedSpans();
        if (result.getRejectedSpans() > 0) {
            refuse(result.getRejectedSpans(), result.getErrorMessage());
        } else if (!result.getErrorMessage().isEmpty()) {
            warnings.accept(result.getErrorMessage());
        }
        pending = 0;
        request.reset();
    }

    private void refuse(long spans, String why) {
        reason = refused == 0 ? why : reason;
        refused += spans;
    }

    long stored() {
        return stored;
    }

    long refused() {
        return refused;
    }

    /** Returns the reason for the first refusal of spans. */
    String reason() {
        return reason;
    }

    /** Returns the ID of the file's first trace; null if it had no valid span. */
    TraceId firstTrace() {
        return firstTrace;
    }
}
