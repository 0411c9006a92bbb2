package io.tempo.core.cause;

import io.tempo.core.model.SpanOutcome;
import io.tempo.core.tempopb.TraceCall;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Counts the failed spans of a trace by service and operation. */
final class FailedOperations {

    private FailedOperations() {}

    static List<TraceCall> of(SpanTree tree, SpanTextReader texts) {
        Map<List<String>, TraceCall.Builder> calls = new LinkedHashMap<>();
        for (int span : tree.spans()) {
            if (tree.hasFailed(span) && calls.size() < TraceDetails.MAX_CALLS) {
                TraceCall.Builder call =
                        calls.computeIfAbsent(
                                List.of(texts.service(span), texts.operation(span)),
                                key ->
                                        TraceCall.newBuilder()
                                                .setServiceName(key.getFirst())
                                                .setName(key.getLast()));
                call.setCount(call.getCount() + 1)
                        .setFailed(call.getFailed() + 1)
                        .setRefused(
                                call.getRefused()
                                        + (tree.outcome(span) == SpanOutcome.REFUSED ? 1 : 0));
            }
        }
        return calls.values().stream().map(TraceCall.Builder::build).toList();
    }
}
