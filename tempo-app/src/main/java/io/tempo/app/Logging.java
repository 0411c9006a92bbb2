package io.tempo.app;

import io.tempo.core.config.LogFormat;
import io.tempo.core.config.ServerConfig;

import java.util.logging.ConsoleHandler;
import java.util.logging.Handler;
import java.util.logging.Level;
import java.util.logging.LogManager;
import java.util.logging.Logger;

/** Sends log records to standard error, a line each, as logfmt or JSON. */
final class Logging {

    /** Strong references: the log manager holds loggers weakly, and would lose their levels. */
    private static final Logger ARMERIA = Logger.getLogger("com.linecorp.armeria");

    private static final Logger ARMERIA_REQUESTS =
            Logger.getLogger("com.linecorp.armeria.client.AbstractHttpRequestHandler");

    private static final Logger ARMERIA_CIPHERS =
            Logger.getLogger("com.linecorp.armeria.internal.common.util.SslContextUtil");

    private static final Logger NETTY = Logger.getLogger("io.netty");
    private static final Logger AWS_SDK = Logger.getLogger("software.amazon.awssdk");
    private static final Logger APACHE_HTTP = Logger.getLogger("org.apache.hc");
    private static final Logger KAFKA = Logger.getLogger("org.apache.kafka");
    private static final Logger KAFKA_CONNECTIONS =
            Logger.getLogger("org.apache.kafka.clients.NetworkClient");
    private static final Logger MICROMETER = Logger.getLogger("io.micrometer");

    private Logging() {}

    static void configure(ServerConfig server) {
        if (LogManager.getLogManager() instanceof LastingLogManager manager) {
            manager.removeHandlers();
        }
        Level level =
                switch (server.logLevel()) {
                    case DEBUG -> Level.FINE;
                    case INFO -> Level.INFO;
                    case WARN -> Level.WARNING;
                    case ERROR -> Level.SEVERE;
                };
        Handler handler = new ConsoleHandler();
        handler.setLevel(level);
        handler.setFormatter(
                server.logFormat() == LogFormat.JSON
                        ? new JsonLogFormatter()
                        : new LogfmtFormatter());
        Logger root = Logger.getLogger("");
        root.setLevel(level);
        // A JMX agent starts the JDK's own log manager, which has added a handler.
        for (Handler other : root.getHandlers()) {
            if (other instanceof ConsoleHandler) {
                root.removeHandler(other);
            }
        }
        root.addHandler(handler);
        // Removing the handlers has also cleared the levels.
        quietLibraries();
        if (level == Level.FINE) {
            KAFKA.setLevel(null);
            KAFKA_CONNECTIONS.setLevel(null);
        }
    }

    /** Silences the libraries' routine messages, for commands as well as for servers. */
    static void quietLibraries() {
        // At "info" these libraries log only their own internals.
        ARMERIA.setLevel(Level.WARNING);
        NETTY.setLevel(Level.WARNING);
        KAFKA.setLevel(Level.WARNING);
        // Components log a Kafka outage once; its clients would log it twice a second.
        KAFKA_CONNECTIONS.setLevel(Level.SEVERE);
        // It logs a stack trace for each stream on a broken connection, which callers report.
        ARMERIA_REQUESTS.setLevel(Level.SEVERE);
        // It warns of each list of cipher suites that lacks the one for RSA and AES-128.
        ARMERIA_CIPHERS.setLevel(Level.SEVERE);
        // At "debug" they show headers, and with them signatures and session tokens.
        AWS_SDK.setLevel(Level.WARNING);
        APACHE_HTTP.setLevel(Level.WARNING);
        // Warns of an executor that Armeria registers twice.
        MICROMETER.setLevel(Level.SEVERE);
    }
}
