package io.tempo.core.testing;

import com.linecorp.armeria.server.ServerBuilder;

import io.tempo.core.server.AuthGate;
import io.tempo.core.server.ListenerTls;
import io.tempo.core.server.ServerDefaults;

import java.net.InetSocketAddress;
import java.time.Duration;

/** Servers for the services that a test needs. */
public final class TestServers {

    private TestServers() {}

    /** On a port that the system chooses, without TLS; stops at once, whatever is under way. */
    public static ServerBuilder builder() {
        return builder(AuthGate.open(false));
    }

    /** The same with a gate of the test's own. */
    public static ServerBuilder builder(AuthGate gate) {
        return ServerDefaults.builder(
                        new InetSocketAddress(0), ListenerTls.NONE, gate, Duration.ZERO)
                .gracefulShutdownTimeout(Duration.ZERO, Duration.ZERO)
                .connectionDrainDuration(Duration.ZERO);
    }
}
