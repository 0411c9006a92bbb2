package io.tempo.backend.redaction;

/** Thrown if the limit of open redactions is reached; the request may succeed later. */
public final class TooManyRedactionsException extends RuntimeException {

    private static final long serialVersionUID = 1L;

    TooManyRedactionsException(int limit) {
        super(limit + " redactions are in progress, which is the limit; wait until one is done");
    }
}
