package io.tempo.core.traceql;

/** The span from which an attribute is read, relative to the span that a query evaluates. */
public enum AttributeOrigin {
    /** {@code span.x}: the span itself. */
    OWN(""),
    /** {@code parent.span.x}: its parent. */
    PARENT("parent."),
    /**
     * {@code trace.span.x}: the earliest root of its trace that has the attribute, or else the
     * earliest span that has it.
     */
    TRACE("trace.");

    private final String prefix;

    AttributeOrigin(String prefix) {
        this.prefix = prefix;
    }

    /** Returns the prefix of the scope in a query, with its dot; empty for {@link #OWN}. */
    public String prefix() {
        return prefix;
    }
}
