package io.tempo.core.server;

import com.linecorp.armeria.server.ServiceRequestContext;

import java.util.Optional;

/**
 * Decides who may delete traces permanently: the role {@code admin} or, on a server without tokens,
 * a local client. {@code redaction_enabled: true} lifts the second condition, and {@code false}
 * refuses all redactions. Thread-safe.
 */
public final class PermanentDeletionPolicy {

    private PermanentDeletionPolicy() {}

    /**
     * Checks that a request may delete permanently. The {@link AuthGate} does so for {@link
     * RoutePermission#PERMANENT_DELETION}; a route with {@link RoutePermission#UNPIN} calls this
     * once it knows that it would.
     *
     * @throws RequestException PERMISSION_DENIED, with the setting that would allow it
     * @throws IllegalStateException if the route has declared neither
     */
    public static void authorize(ServiceRequestContext ctx) throws RequestException {
        authorize(Requester.of(ctx), ctx);
    }

    static void authorize(Requester requester, ServiceRequestContext ctx) throws RequestException {
        AuthGate gate = AuthGate.of(ctx);
        Optional<Boolean> enabled = gate.redactionEnabled();
        switch (requester.access()) {
            case PERMANENT_DELETION -> {
                if (!enabled.orElse(true)) {
                    throw AuthGate.denied("redaction is turned off (redaction_enabled: false)");
                }
            }
            // Allowed with redaction_enabled: false too, or nothing could free the room of old
            // pins.
            case UNPIN -> requester.requireAdmin(requester.tenant());
            default ->
                    throw new IllegalStateException(
                            "the route does not declare that it deletes permanently");
        }
        if (!gate.requiresTokens()
                && !enabled.orElse(false)
                && !LocalRequests.isLocalRequest(ctx)) {
            throw AuthGate.denied(
                    "without tokens, traces can be deleted permanently only from the server's own"
                            + " machine, at localhost and without a proxy. Set auth.tokens_file and"
                            + " send a token with the role admin, or set redaction_enabled: true to"
                            + " let everyone who reaches the server delete traces");
        }
    }
}
