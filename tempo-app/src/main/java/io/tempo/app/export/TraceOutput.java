package io.tempo.app.export;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceLayout;

import java.io.IOException;

/** Writes traces to an export file in one format. Not thread-safe. */
interface TraceOutput extends AutoCloseable {

    /** Adds the traces of a layout. */
    void write(SpanColumns columns, TraceLayout layout) throws IOException;

    /** Writes the buffered data; the stream stays open. */
    void finish() throws IOException;

    /** Releases memory; without {@link #finish}, the file is incomplete. */
    @Override
    void close() throws IOException;
}
