package io.tempo.core.storage.blocks;

import io.tempo.core.storage.ObjectOutput;

import java.io.BufferedOutputStream;
import java.io.FilterOutputStream;
import java.io.IOException;

/** Makes an object exist when it is closed, unless it was given up. Not thread-safe. */
final class CommittingStream extends FilterOutputStream {

    private static final int BUFFER_BYTES = 1 << 18;

    private final ObjectOutput object;
    private boolean closed;

    CommittingStream(ObjectOutput object) {
        super(new BufferedOutputStream(object, BUFFER_BYTES));
        this.object = object;
    }

    @Override
    public void write(byte[] b, int off, int len) throws IOException {
        out.write(b, off, len);
    }

    @Override
    public void close() throws IOException {
        if (closed) {
            return;
        }
        closed = true;
        try (object) {
            out.flush();
            object.commit();
        }
    }

    /** Leaves no trace of an object that was not closed. */
    void giveUp() throws IOException {
        if (!closed) {
            closed = true;
            object.close();
        }
    }
}
