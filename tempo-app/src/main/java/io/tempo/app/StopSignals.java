package io.tempo.app;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.lang.reflect.Proxy;
import java.util.List;

/**
 * Makes SIGTERM and SIGINT an orderly end of the JVM with exit code 0; by default the code is 128 +
 * the signal's number. Shutdown hooks run either way.
 *
 * <p>A shutdown hook could set the code with {@link Runtime#halt}, but the JVM would then not
 * remove its temporary files, such as the native libraries that Kafka's client unpacks.
 */
final class StopSignals {

    private static final Logger log = LoggerFactory.getLogger(StopSignals.class);

    private StopSignals() {}

    /**
     * Installs the handlers. {@code sun.misc.Signal} has no replacement yet (JEP 260), and is
     * called by reflection because the compiler's warning about it cannot be suppressed. Without
     * that class the exit codes stay the JVM's.
     */
    static void exitWithSuccess() {
        try {
            Class<?> signal = Class.forName("sun.misc.Signal");
            Class<?> handler = Class.forName("sun.misc.SignalHandler");
            Object exit =
                    Proxy.newProxyInstance(
                            StopSignals.class.getClassLoader(),
                            new Class<?>[] {handler},
                            (proxy, method, arguments) -> {
                                System.exit(0);
                                return null;
                            });
            for (String name : List.of("TERM", "INT")) {
                signal.getMethod("handle", signal, handler)
                        .invoke(null, signal.getConstructor(String.class).newInstance(name), exit);
            }
        } catch (ReflectiveOperationException e) {
            log.debug(
                    "signal handlers are unavailable; a stop will exit with 128 + the signal's"
                            + " number",
                    e);
        }
    }
}
