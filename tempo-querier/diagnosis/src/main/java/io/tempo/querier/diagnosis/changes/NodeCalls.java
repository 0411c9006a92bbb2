package io.tempo.querier.diagnosis.changes;

import io.tempo.core.cause.TraceDetails;
import io.tempo.core.cause.TraceOutcome;
import io.tempo.core.model.TraceId;
import io.tempo.core.tempopb.TraceCall;
import io.tempo.core.tempopb.TraceCause;
import io.tempo.querier.diagnosis.WeightedTrace;
import io.tempo.querier.facts.ReportNumbers;

import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/**
 * The sum of all calls that one trace makes to one node of a {@link CallTree}. The numbers that the
 * statistical tests read are copied into this object, because reading each through a reference
 * would cost a CPU cache miss.
 *
 * @param isOrigin whether an error began in one of the calls
 */
record NodeCalls(
        WeightedTrace request,
        TraceCall calls,
        double weight,
        double selfMillisPerCall,
        double queuedMillisPerCall,
        boolean isOrigin) {

    NodeCalls(WeightedTrace request, TraceCall calls) {
        this(
                request,
                calls,
                request.weight(),
                ReportNumbers.millis(calls.getSelfNanos()) / calls.getCount(),
                ReportNumbers.millis(calls.getQueuedNanos()) / calls.getCount(),
                calls.getOrigin());
    }

    TraceId trace() {
        return request.id();
    }

    /**
     * Returns these calls added to further calls of the same trace to the same node of the call
     * tree.
     */
    NodeCalls plus(TraceCall other) {
        TraceCall shown =
                other.getCause() || (other.getOrigin() && !calls.getOrigin()) ? other : calls;
        return new NodeCalls(
                request,
                shown.toBuilder()
                        .setCount(calls.getCount() + other.getCount())
                        .setFailed(calls.getFailed() + other.getFailed())
                        .setSelfNanos(calls.getSelfNanos() + other.getSelfNanos())
                        .setQueuedNanos(calls.getQueuedNanos() + other.getQueuedNanos())
                        .setTotalNanos(calls.getTotalNanos() + other.getTotalNanos())
                        .build());
    }

    /**
     * Returns the element with the median self time, as a typical example; empty if the list is
     * empty.
     */
    static Optional<NodeCalls> typical(List<NodeCalls> visits) {
        return typical(visits, NodeCalls::selfMillis);
    }

    static Optional<NodeCalls> typical(List<NodeCalls> visits, ToDoubleFunction<NodeCalls> figure) {
        return visits.stream()
                .sorted(Comparator.comparingDouble(figure))
                .skip(visits.size() / 2)
                .findFirst();
    }

    /**
     * Returns whether an error that began in these calls is why the request failed, was refused or
     * was cancelled.
     */
    boolean isCause() {
        return calls.getCause();
    }

    /**
     * Returns whether an error that began in these calls made the request fail, or may have because
     * the trace does not show how the request ended.
     */
    boolean mayHarm() {
        return isCause() || (isOrigin() && request.outcome() == TraceOutcome.UNDECIDED);
    }

    int count() {
        return calls.getCount();
    }

    double selfMillis() {
        return ReportNumbers.millis(calls.getSelfNanos());
    }

    double totalMillis() {
        return ReportNumbers.millis(calls.getTotalNanos());
    }

    /**
     * Returns the error that began in these calls, or else the request's cause, or else an empty
     * one.
     */
    TraceCause error() {
        TraceDetails details = request.details();
        return Stream.concat(details.cause().stream(), details.otherErrors().stream())
                .filter(error ->
                        error.getSpanID().equals(HexFormat.of().toHexDigits(calls.getSpanID())))
                .findFirst()
                .or(details::cause)
                .orElse(TraceCause.getDefaultInstance());
    }
}
