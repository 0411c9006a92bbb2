package io.tempo.app.export;

import io.tempo.app.terminal.CommandFailedException;

import java.io.IOException;

/** A source of the traces that match a query. */
interface ExportSource {

    /**
     * Writes each matching trace to an output, once and complete.
     *
     * @throws CommandFailedException if the source refuses the query
     * @throws IOException if the traces cannot be read or written
     */
    void read(TraceOutput output) throws IOException, CommandFailedException;
}
