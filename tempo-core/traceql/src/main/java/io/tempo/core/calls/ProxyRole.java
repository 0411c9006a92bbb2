package io.tempo.core.calls;

/** What the process that sent a span does with a request. The order is stored in indexes. */
public enum ProxyRole {
    /** It is an application. */
    NONE,
    /** It may pass requests on, as an ingress does, and is a service of its own. */
    GATEWAY,
    /** It is a sidecar, and the span does not tell its direction. */
    SIDECAR,
    /** It is a sidecar that passes on a call of its application. */
    OUTBOUND,
    /** It is a sidecar that passes a call on to its application. */
    INBOUND;

    public boolean isSidecar() {
        return this != NONE && this != GATEWAY;
    }

    /** Whether an application without spans lies between this span and a child of that role. */
    public boolean hidesApplicationAbove(ProxyRole child) {
        return this == INBOUND && child == OUTBOUND;
    }
}
