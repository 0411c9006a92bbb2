package io.tempo.app;

import java.util.logging.LogManager;

/** Keeps its handlers while the process ends, so that the shutdown is logged. */
public final class LastingLogManager extends LogManager {

    /** Nothing: called by a shutdown hook of the standard manager. */
    @Override
    public void reset() {
        // See the class comment.
    }

    /** The standard {@link #reset}. */
    void removeHandlers() {
        super.reset();
    }
}
