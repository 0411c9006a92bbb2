package io.tempo.core.search;

import io.tempo.core.columns.TraceTable;
import io.tempo.core.tempopb.TraceCall;
import io.tempo.core.tempopb.TraceCause;
import io.tempo.core.tempopb.TraceSearchMetadata;

import java.util.List;
import java.util.Optional;

/**
 * What {@link DetailsHint} adds to a trace.
 *
 * @param cause why the request failed, by the rule of {@link Cause}; empty if it succeeded
 * @param otherErrors the first origins of other errors, equal ones once; without a cause they were
 *     all handled
 * @param otherErrorCount all such origins
 * @param rootStatusCode the HTTP status of the root; 0 if it has none
 * @param calls see {@link CallPaths}; empty unless {@link DetailsHint#CALLS} asks for it
 */
public record TraceDetails(
        Optional<TraceCause> cause,
        List<TraceCause> otherErrors,
        int otherErrorCount,
        int rootStatusCode,
        List<TraceCall> calls) {

    public static final TraceDetails NONE =
            new TraceDetails(Optional.empty(), List.of(), 0, 0, List.of());

    /** The most entries of {@link #calls}. */
    public static final int MAX_CALLS = 500;

    private static final int ERROR_BYTES = 300;

    /** The texts of calls are mostly shared. */
    private static final int CALL_BYTES = 200;

    /** The details of a trace, by its position in a table. */
    public static TraceDetails of(TraceTable table, int trace, DetailsHint hint) {
        return new DetailsReader(table, hint).read(trace);
    }

    static TraceDetails fromProto(TraceSearchMetadata trace) {
        return new TraceDetails(
                trace.hasCause() ? Optional.of(trace.getCause()) : Optional.empty(),
                trace.getOtherErrorsList(),
                trace.getOtherErrorCount(),
                trace.getRootStatusCode(),
                trace.getCallsList());
    }

    /** A message with only the fields of the details. */
    public TraceSearchMetadata toProto() {
        return addTo(TraceSearchMetadata.newBuilder()).build();
    }

    TraceSearchMetadata.Builder addTo(TraceSearchMetadata.Builder trace) {
        cause.ifPresent(trace::setCause);
        return trace.addAllOtherErrors(otherErrors)
                .setOtherErrorCount(otherErrorCount)
                .setRootStatusCode(rootStatusCode)
                .addAllCalls(calls);
    }

    /** These details, or those of another part of the trace if that has more to say. */
    TraceDetails or(TraceDetails other) {
        return equals(NONE) || (cause.isEmpty() && other.cause.isPresent()) ? other : this;
    }

    long memoryBytes() {
        long bytes = (long) CALL_BYTES * calls.size();
        for (TraceCause error : otherErrors) {
            bytes += memoryBytes(error);
        }
        return bytes + cause.map(TraceDetails::memoryBytes).orElse(0L);
    }

    private static long memoryBytes(TraceCause error) {
        return ERROR_BYTES + 2L * error.getSerializedSize();
    }
}
