package io.tempo.app.process;

import io.tempo.core.config.loader.LoadedConfig;
import io.tempo.core.config.schema.ConfigException;
import io.tempo.core.files.FileFailure;

import java.util.concurrent.CompletionException;

/** The process cannot start; the message says why, and what to do. */
public final class StartException extends Exception {

    private static final long serialVersionUID = 1L;

    StartException(String message) {
        super(message);
    }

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
        return new StartException(loaded.problem(explain(failure)).toString(), failure);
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
