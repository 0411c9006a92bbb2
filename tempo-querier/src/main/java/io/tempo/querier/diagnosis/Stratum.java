package io.tempo.querier.diagnosis;

import com.google.common.collect.LinkedHashMultiset;
import com.google.common.collect.Multiset;

import io.tempo.core.model.SpanOutcome;
import io.tempo.core.names.Operations;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.tempopb.TraceCall;

import java.util.Collection;
import java.util.stream.Collectors;

/**
 * Spans of one operation that are counted together, and whose traces can be drawn on their own.
 * Refusals are apart from other errors, so that frequent 404s do not hide a rare 500.
 *
 * @param name masked
 */
record Stratum(String service, String name, Spans spans) {

    /** Which spans of the operation. */
    enum Spans {
        ALL("true"),
        REFUSED(SpanOutcome.REFUSED.condition()),
        FAILED(
                "("
                        + SpanOutcome.FAILED.condition()
                        + " || "
                        + SpanOutcome.CANCELLED.condition()
                        + ")");

        private final String condition;

        Spans(String condition) {
            this.condition = condition;
        }
    }

    static Stratum of(Operation operation) {
        return new Stratum(operation.service(), operation.name(), Spans.ALL);
    }

    /** The spans of a trace, as far as its details list them. */
    static Multiset<Stratum> in(TraceMatch trace) {
        Multiset<Stratum> spans = LinkedHashMultiset.create();
        for (TraceCall call : trace.details().calls()) {
            Stratum all = new Stratum(call.getServiceName(), call.getName(), Spans.ALL);
            spans.add(all, call.getCount());
            spans.add(all.with(Spans.REFUSED), call.getRefused());
            spans.add(all.with(Spans.FAILED), call.getFailed() - call.getRefused());
        }
        return spans;
    }

    Stratum with(Spans other) {
        return new Stratum(service, name, other);
    }

    /** The TraceQL condition for the spans of any of some strata. */
    static String condition(Collection<Stratum> strata) {
        String any =
                strata.stream()
                        .map(
                                one ->
                                        Operations.condition(one.service, one.name)
                                                + (one.spans == Spans.ALL
                                                        ? ""
                                                        : " && " + one.spans.condition))
                        .collect(Collectors.joining(") || (", "((", "))"));
        return strata.stream().anyMatch(one -> one.spans == Spans.ALL)
                ? any
                : SpanOutcome.ANY_ERROR + " && " + any;
    }
}
