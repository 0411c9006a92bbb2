package io.tempo.querier.diagnosis.changes;

import io.tempo.core.cause.Outcome;
import io.tempo.core.cause.TraceDetails;
import io.tempo.core.model.TraceId;
import io.tempo.core.tempopb.TraceCall;
import io.tempo.core.tempopb.TraceCause;
import io.tempo.querier.diagnosis.Figures;
import io.tempo.querier.diagnosis.WeightedTrace;

import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;
import java.util.function.ToDoubleFunction;
import java.util.stream.Stream;

/** The calls that one trace makes of one node of a {@link CallTree}. */
record Visit(WeightedTrace request, TraceCall calls) {

    TraceId trace() {
        return request.id();
    }

    double weight() {
        return request.weight();
    }

    /** Joins two entries of a trace that belong to the same node. */
    Visit plus(TraceCall other) {
        TraceCall shown =
                other.getCause() || (other.getOrigin() && !calls.getOrigin()) ? other : calls;
        return new Visit(
                request,
                shown.toBuilder()
                        .setCount(calls.getCount() + other.getCount())
                        .setFailed(calls.getFailed() + other.getFailed())
                        .setSelfNanos(calls.getSelfNanos() + other.getSelfNanos())
                        .setQueuedNanos(calls.getQueuedNanos() + other.getQueuedNanos())
                        .setTotalNanos(calls.getTotalNanos() + other.getTotalNanos())
                        .build());
    }

    /** The visit with the median self time. */
    static Optional<Visit> typical(List<Visit> visits) {
        return typical(visits, Visit::selfMillis);
    }

    static Optional<Visit> typical(List<Visit> visits, ToDoubleFunction<Visit> figure) {
        return visits.stream()
                .sorted(Comparator.comparingDouble(figure))
                .skip(visits.size() / 2)
                .findFirst();
    }

    /** Whether an error began in one of the calls. */
    boolean isOrigin() {
        return calls.getOrigin();
    }

    /** Whether that error made the request fail. */
    boolean isCause() {
        return calls.getCause();
    }

    /** Whether it did, or the trace leaves that open. */
    boolean mayHarm() {
        return isCause() || (isOrigin() && request.outcome() == Outcome.UNDECIDED);
    }

    int count() {
        return calls.getCount();
    }

    double selfMillis() {
        return Figures.millis(calls.getSelfNanos());
    }

    double selfMillisPerCall() {
        return selfMillis() / count();
    }

    double queuedMillisPerCall() {
        return Figures.millis(calls.getQueuedNanos()) / count();
    }

    double totalMillis() {
        return Figures.millis(calls.getTotalNanos());
    }

    /** The message of the error that began in the calls, or else of the request's cause. */
    String message() {
        TraceDetails details = request.details();
        return Stream.concat(details.cause().stream(), details.otherErrors().stream())
                .filter(
                        error ->
                                error.getSpanID()
                                        .equals(HexFormat.of().toHexDigits(calls.getSpanID())))
                .findFirst()
                .or(details::cause)
                .map(TraceCause::getMessage)
                .orElse("");
    }
}
