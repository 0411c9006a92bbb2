package io.tempo.core.auth;

/**
 * Thrown if a token is not accepted. The message is for the client and never contains the token.
 */
public final class AuthenticationException extends Exception {

    private static final long serialVersionUID = 1L;

    private final boolean temporary;

    AuthenticationException(String message) {
        this(message, false);
    }

    AuthenticationException(String message, boolean temporary) {
        super(message, null, false, false);
        this.temporary = temporary;
    }

    /** Whether the token could not be checked, so that a retry may succeed. */
    public boolean isTemporary() {
        return temporary;
    }
}
