package io.tempo.backend.scheduler.state;

import java.io.IOException;

/** Brings the list of blocks up to date. */
@FunctionalInterface
public interface BlockListRefresh {
    void run() throws IOException;
}
