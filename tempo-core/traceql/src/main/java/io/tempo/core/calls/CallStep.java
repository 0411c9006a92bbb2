package io.tempo.core.calls;

import io.tempo.core.names.InfrastructureSignatures;

/** Classifies a client span, by its name, as a call or as only a step of a call. */
public enum CallStep {
    /** The span is a call. */
    NONE,
    /** The span is a step wherever it is, as a DNS lookup or a pool's checkout is. */
    CERTAIN,
    /**
     * The span opens a connection. It is a step if it belongs to a database's pool or lies within
     * another call. Otherwise it may be the only record of a dependency.
     */
    CONNECTION;

    /** Classifies a span. A checkout that fails counts as the call, since no query follows it. */
    public static CallStep of(String name, boolean hasError) {
        if (InfrastructureSignatures.isLookUp(name)
                || (!hasError && InfrastructureSignatures.isPoolStep(name))) {
            return CERTAIN;
        }
        return InfrastructureSignatures.isNetworkStep(name)
                        || (!hasError && InfrastructureSignatures.isConnect(name))
                ? CONNECTION
                : NONE;
    }
}
