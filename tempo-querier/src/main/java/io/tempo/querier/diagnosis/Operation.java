package io.tempo.querier.diagnosis;

import io.tempo.core.tempopb.TraceCall;
import io.tempo.querier.diagnosis.count.ListMatchingTraces;

import java.util.function.UnaryOperator;

/**
 * What a span does, as far as it is the same in every request.
 *
 * @param service the full name
 * @param peer whom the span calls: a service if {@code isEdge}, else a host or ""
 * @param isEdge whether the peer has spans of its own, so that this span's self time is spent
 *     between the two services
 */
public record Operation(String service, String name, String peer, boolean isEdge) {

    /** A span that calls nobody, or whose peer does not matter. */
    public Operation(String service, String name) {
        this(service, name, "", false);
    }

    public static Operation of(TraceCall call) {
        return new Operation(call.getServiceName(), call.getName());
    }

    /** With other names for its services. */
    public Operation shown(UnaryOperator<String> services) {
        return new Operation(
                services.apply(service), name, isEdge ? services.apply(peer) : peer, isEdge);
    }

    /** The hash by which rows are asked for its spans, whomever they call. */
    public long hash() {
        return ListMatchingTraces.hashOf(service, name);
    }

    /** Such as "cart GET /cart" or "payment POST to bank:443". */
    public String text() {
        return (service + " " + name).strip() + (peer.isEmpty() ? "" : " to " + peer);
    }
}
