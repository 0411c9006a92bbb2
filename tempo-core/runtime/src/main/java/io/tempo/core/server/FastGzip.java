package io.tempo.core.server;

import com.linecorp.armeria.common.encoding.StreamEncoderFactory;

import io.netty.buffer.ByteBufOutputStream;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;

/**
 * Compresses large responses that repeat much with a fast level of gzip. That is three times as
 * fast as the default level, and its output is 10% larger. Thread-safe.
 */
public final class FastGzip implements StreamEncoderFactory {

    @Override
    public String encodingHeaderValue() {
        return "gzip";
    }

    @Override
    public OutputStream newEncoder(ByteBufOutputStream out) {
        try {
            return wrap(out);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns a stream that compresses into another, and closes it. */
    public static OutputStream wrap(OutputStream out) throws IOException {
        return new Fastest(out);
    }

    private static final class Fastest extends GZIPOutputStream {
        Fastest(OutputStream out) throws IOException {
            super(out, 1 << 13, true); // each piece of the answer leaves at once
            def.setLevel(Deflater.BEST_SPEED);
        }
    }
}
