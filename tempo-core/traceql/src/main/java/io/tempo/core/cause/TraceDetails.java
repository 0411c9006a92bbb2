package io.tempo.core.cause;

import io.tempo.core.columns.TraceTable;
import io.tempo.core.tempopb.TraceCall;
import io.tempo.core.tempopb.TraceCause;
import io.tempo.core.tempopb.TraceRequest;
import io.tempo.core.tempopb.TraceSearchMetadata;

import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;

/**
 * The outcome and the errors of a trace. A search returns them with each trace if its query has the
 * hint {@code with (details=true)}; see {@link DetailsHint}.
 *
 * @param request further facts about the request, such as a better name than that of its root span
 * @param cause the error that made the request fail or be refused, as {@link RootCauseFinder} finds
 *     it
 * @param otherErrors up to 10 other errors (50 for {@link DetailsHint#ERRORS}), each at the span in
 *     which it began; equal errors are listed once
 * @param otherErrorCount the number of all other errors
 * @param rootStatusCode the HTTP status of the root, or else of the topmost span; 0 if it has none
 * @param calls for {@link DetailsHint#ERRORS}, the failed spans counted by operation; for a trace
 *     that the diagnosis has sampled, its call tree
 */
public record TraceDetails(
        TraceOutcome outcome,
        TraceRequest request,
        Optional<TraceCause> cause,
        List<TraceCause> otherErrors,
        int otherErrorCount,
        int rootStatusCode,
        List<TraceCall> calls) {

    public static final TraceDetails NONE =
            new TraceDetails(
                    TraceOutcome.NO_ERRORS,
                    TraceRequest.getDefaultInstance(),
                    Optional.empty(),
                    List.of(),
                    0,
                    0,
                    List.of());

    /** The most elements in {@link #calls}, each of which sums up the spans of one operation. */
    public static final int MAX_CALLS = 500;

    private static final int ERROR_BYTES = 300;

    /**
     * The estimated heap bytes of an entry of {@link #calls}, whose texts are mostly shared with
     * other entries.
     */
    private static final int CALL_BYTES = 200;

    /** Finds the outcome and the errors of a trace, given by its position in a table. */
    public static TraceDetails of(TraceTable table, int trace, DetailsHint hint) {
        return new TraceDetailsReader(table, hint).read(trace);
    }

    /** Reads the outcome, the errors and the calls from a trace in a querier's search response. */
    public static TraceDetails fromProto(TraceSearchMetadata trace) {
        return new TraceDetails(
                TraceOutcome.of(trace.getOutcome()),
                trace.getRequest(),
                trace.hasCause() ? Optional.of(trace.getCause()) : Optional.empty(),
                trace.getOtherErrorsList(),
                trace.getOtherErrorCount(),
                trace.getRootStatusCode(),
                trace.getCallsList());
    }

    /** The errors of the trace, its cause first. */
    public List<TraceCause> errors() {
        return Stream.concat(cause.stream(), otherErrors.stream()).toList();
    }

    /** How many requests the trace stands for, if others were dropped by sampling; else 1. */
    public double adjustedCount() {
        return Math.max(1, request.getAdjustedCount());
    }

    /** Returns a search result for a trace in which only the fields of this record are set. */
    public TraceSearchMetadata toProto() {
        return addTo(TraceSearchMetadata.newBuilder()).build();
    }

    /** Copies the fields of this record into a search result for a trace. */
    public TraceSearchMetadata.Builder addTo(TraceSearchMetadata.Builder trace) {
        cause.ifPresent(trace::setCause);
        if (!request.equals(NONE.request)) {
            trace.setRequest(request);
        }
        return trace.setOutcome(outcome.word())
                .addAllOtherErrors(otherErrors)
                .setOtherErrorCount(otherErrorCount)
                .setRootStatusCode(rootStatusCode)
                .addAllCalls(calls);
    }

    /**
     * Chooses between two sets of details for one trace, each computed from the spans in a
     * different block. Returns this one, unless the other says more, for example by naming the
     * cause of a failure.
     */
    public TraceDetails or(TraceDetails other) {
        boolean saysLittle =
                equals(NONE) || (outcome == TraceOutcome.NO_ERRORS && !request.getName().isEmpty());
        return saysLittle || (cause.isEmpty() && other.cause.isPresent()) ? other : this;
    }

    /** The approximate heap bytes of these details. */
    public long memoryBytes() {
        long bytes = (long) CALL_BYTES * calls.size() + 2L * request.getSerializedSize();
        for (TraceCause error : otherErrors) {
            bytes += memoryBytes(error);
        }
        return bytes + cause.map(TraceDetails::memoryBytes).orElse(0L);
    }

    private static long memoryBytes(TraceCause error) {
        return ERROR_BYTES * (1L + error.getChainCount()) + 2L * error.getSerializedSize();
    }
}
