package io.tempo.querier.diagnosis;

import io.tempo.core.tempopb.TraceCall;
import io.tempo.querier.facts.ListMatchingTraces;

import java.util.function.UnaryOperator;

/**
 * A span's operation, without the details that vary between requests, such as "GET /users/{id}" in
 * the service "web".
 *
 * @param service the full name of the service
 * @param peer the called service if {@code isEdge} is set. Otherwise it is the called host, or ""
 *     if there is none
 * @param isEdge whether the span calls a service that sends spans too. If so, any time that the
 *     callee's spans do not cover was spent between the two services, for example in the network
 */
public record Operation(String service, String name, String peer, boolean isEdge) {

    /** Creates an operation that calls nothing, or whose peer does not matter. */
    public Operation(String service, String name) {
        this(service, name, "", false);
    }

    /**
     * Returns the operation of a node in a trace's call tree, without the host or service that it
     * calls.
     */
    public static Operation of(TraceCall call) {
        return new Operation(call.getServiceName(), call.getName());
    }

    /**
     * Returns a copy in which the full names of services are replaced by the names that are shown.
     */
    public Operation shown(UnaryOperator<String> services) {
        return new Operation(
                services.apply(service), name, isEdge ? services.apply(peer) : peer, isEdge);
    }

    /**
     * Returns the hash of this operation's service and name, by which {@link ListMatchingTraces}
     * identifies it.
     */
    public long hash() {
        return ListMatchingTraces.hashOf(service, name);
    }

    /** Returns the operation as text, such as "cart GET /cart" or "payment POST to bank:443". */
    public String text() {
        return (service + " " + name).strip() + (peer.isEmpty() ? "" : " to " + peer);
    }
}
