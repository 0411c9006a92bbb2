package io.tempo.querier.diagnosis;

import io.tempo.core.model.TraceId;
import io.tempo.core.tempopb.TraceCall;

import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Optional;

/** The calls that one trace makes of one node of a {@link CallTree}. */
record Visit(TraceId trace, TraceCall calls) {

    /** Joins two entries of a trace that belong to the same node. */
    Visit plus(TraceCall other) {
        TraceCall shown =
                other.getCause() || (other.getOrigin() && !calls.getOrigin()) ? other : calls;
        return new Visit(
                trace,
                shown.toBuilder()
                        .setCount(calls.getCount() + other.getCount())
                        .setFailed(calls.getFailed() + other.getFailed())
                        .setSelfNanos(calls.getSelfNanos() + other.getSelfNanos())
                        .setTotalNanos(calls.getTotalNanos() + other.getTotalNanos())
                        .build());
    }

    /** The visit with the median self time. */
    static Optional<Visit> typical(List<Visit> visits) {
        return visits.stream()
                .sorted(Comparator.comparingDouble(Visit::selfMillis))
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

    int count() {
        return calls.getCount();
    }

    double selfMillis() {
        return Figures.millis(calls.getSelfNanos());
    }

    double selfMillisPerCall() {
        return selfMillis() / count();
    }

    double totalMillis() {
        return Figures.millis(calls.getTotalNanos());
    }

    ChangeReport.Example example() {
        return new ChangeReport.Example(
                trace.toHex(), HexFormat.of().toHexDigits(calls.getSpanID()));
    }
}
