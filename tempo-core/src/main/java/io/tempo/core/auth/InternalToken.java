package io.tempo.core.auth;

import java.util.Optional;

/** The secret with which components and peers authenticate to each other. Immutable. */
public final class InternalToken {

    /** No secret is configured. */
    public static final InternalToken NONE = new InternalToken();

    private InternalToken() {}

    /** The secret to send as a bearer token, if there is one. */
    public Optional<String> secret() {
        return Optional.empty();
    }
}
