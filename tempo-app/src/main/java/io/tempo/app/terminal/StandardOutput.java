package io.tempo.app.terminal;

import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.util.Optional;

/**
 * A standard output stream that, unlike {@link System#out}, reports why a write failed.
 * Thread-safe.
 */
public final class StandardOutput extends OutputStream {

    private final OutputStream out = new FileOutputStream(FileDescriptor.out);
    private volatile IOException failure;

    @Override
    public void write(int b) throws IOException {
        write(new byte[] {(byte) b}, 0, 1);
    }

    @Override
    public void write(byte[] bytes, int offset, int length) throws IOException {
        try {
            out.write(bytes, offset, length);
        } catch (IOException e) {
            failure = e;
            throw e;
        }
    }

    /**
     * Returns why output was lost; empty if the reader, such as {@code head}, just closed the pipe.
     */
    public Optional<IOException> failure() {
        return Optional.ofNullable(failure).filter(e -> !isClosedPipe(e));
    }

    /** Whether a write failed because the reader of a pipe has ended. */
    public static boolean isClosedPipe(IOException e) {
        return "Broken pipe".equals(e.getMessage());
    }
}
