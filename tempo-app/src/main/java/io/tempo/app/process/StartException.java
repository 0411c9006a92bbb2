package io.tempo.app.process;

import io.tempo.core.config.Target;
import io.tempo.core.config.loader.LoadedConfig;
import io.tempo.core.config.schema.ConfigException;
import io.tempo.core.files.FileFailure;

import java.util.concurrent.CompletionException;

/** The process cannot start; the message says why, and what to do. */
public final class StartException extends Exception {

    private static final long serialVersionUID = 1L;

    private static final String RECEIVER_FLAGS =
            " -distributor.receivers.otlp.http.endpoint=HOST:PORT"
                    + " -distributor.receivers.otlp.grpc.endpoint=HOST:PORT";

    StartException(String message, Throwable cause) {
        super(message, cause);
    }

    /** Why a start failed: what is wrong with the configuration, if that is the reason. */
    static StartException of(LoadedConfig loaded, Throwable failure) {
        try {
            ConfigurationCheck.run(loaded);
        } catch (ConfigException wrong) {
            return new StartException(wrong.getMessage(), wrong);
        }
        String reason = explain(failure);
        return new StartException(
                loaded.problem(reason) + advice(reason, loaded.config().target()), failure);
    }

    /** The flags that help when a port or a folder is in use; empty for other failures. */
    private static String advice(String reason, Target target) {
        if (reason.startsWith("cannot listen at ") && reason.contains("in use")) {
            boolean receives = target == Target.ALL || target == Target.DISTRIBUTOR;
            return ". Is Tempo already running? Other ports are set with"
                    + " -server.http-listen-port=PORT -server.grpc-listen-port=PORT"
                    + (receives ? RECEIVER_FLAGS : "");
        }
        if (reason.contains(" is in use by another process")) {
            return ". Is Tempo already running? Other folders are set with -live-store.wal.path=DIR"
                    + (target == Target.ALL ? " -storage.trace.local.path=DIR" : "");
        }
        return "";
    }

    /** Whether the configuration has to change, whatever the machine is like. */
    public boolean isOfConfiguration() {
        return getCause() instanceof ConfigException;
    }

    /**
     * What went wrong, in one line: a port that is taken is the usual case, and hides below
     * wrappers.
     */
    static String explain(Throwable failure) {
        Throwable cause = failure;
        while (cause.getCause() != null && cause instanceof CompletionException) {
            cause = cause.getCause();
        }
        return FileFailure.describe(cause);
    }
}
