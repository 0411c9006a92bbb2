package io.tempo.core.calls;

/**
 * Says whether the process that sent a span is an application or some kind of proxy. The order is
 * stored in indexes.
 */
public enum ProxyRole {
    /** The process is an application. */
    NONE,
    /** The process may forward requests, as an ingress does, and is a separate service. */
    GATEWAY,
    /** The process is a sidecar, and the span does not show its direction. */
    SIDECAR,
    /** The process is a sidecar that forwards a call from its application. */
    OUTBOUND,
    /** The process is a sidecar that forwards a call to its application. */
    INBOUND;

    public boolean isSidecar() {
        return this != NONE && this != GATEWAY;
    }

    /** Whether an application without spans lies between this span and a child of that role. */
    public boolean hidesApplicationAbove(ProxyRole child) {
        return this == INBOUND && child == OUTBOUND;
    }
}
