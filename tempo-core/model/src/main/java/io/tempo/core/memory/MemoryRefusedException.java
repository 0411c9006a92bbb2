package io.tempo.core.memory;

/** Thrown if a query is ended for lack of memory. The message tells its user what to do. */
public final class MemoryRefusedException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    private final boolean retryable;

    /**
     * Creates the exception.
     *
     * @param retryable false if the query would not fit in an idle process either
     */
    public MemoryRefusedException(String message, boolean retryable) {
        super(message);
        this.retryable = retryable;
    }

    /** The query does not fit in the heap. */
    public static MemoryRefusedException tooLarge() {
        return new MemoryRefusedException(
                "the query needs more memory than the server has left: ask for a shorter time"
                        + " range, or give the server a larger heap (-Xmx)",
                false);
    }

    /** The query does not fit beside the other work of the process. */
    public static MemoryRefusedException overloaded(String reason) {
        return new MemoryRefusedException(
                reason + ": try again later, ask for less, or give the server a larger heap (-Xmx)",
                true);
    }

    /** Whether the same query may succeed later. */
    public boolean isRetryable() {
        return retryable;
    }
}
