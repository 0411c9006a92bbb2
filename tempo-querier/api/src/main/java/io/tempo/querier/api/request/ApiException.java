package io.tempo.querier.api.request;

import com.linecorp.armeria.common.HttpStatus;

import io.tempo.core.search.Caveats;

/** An error response: the HTTP status and the message for the client. */
public final class ApiException extends Exception {

    private static final long serialVersionUID = 1L;

    private final transient HttpStatus status;

    public ApiException(HttpStatus status, String message) {
        this(status, message, null);
    }

    private ApiException(HttpStatus status, String message, Throwable cause) {
        super(message, cause, false, false);
        this.status = status;
    }

    public static ApiException badRequest(String message) {
        return new ApiException(HttpStatus.BAD_REQUEST, message);
    }

    /**
     * Creates the error for a parameter with an invalid value.
     *
     * @param cause has the message; if its own cause is a {@link
     *     io.tempo.core.traceql.TraceQlException}, clients can learn where the query is wrong
     */
    public static ApiException badRequest(IllegalArgumentException cause) {
        return new ApiException(HttpStatus.BAD_REQUEST, cause.getMessage(), cause.getCause());
    }

    /** Returns this error, with a note if the data that it reports as absent may only be unreadable. */
    public ApiException given(Caveats caveats) {
        return status.equals(HttpStatus.NOT_FOUND) && caveats.isPartial()
                ? new ApiException(status, getMessage() + ". " + dataIsMissing(caveats))
                : this;
    }

    /** One sentence about the unreadable data of a partial result. */
    public static String dataIsMissing(Caveats caveats) {
        int more = caveats.partial().size() - 1;
        return "Data is missing: "
                + caveats.partial().getFirst()
                + (more > 0 ? " (and " + more + " more)" : "");
    }

    public HttpStatus status() {
        return status;
    }
}
