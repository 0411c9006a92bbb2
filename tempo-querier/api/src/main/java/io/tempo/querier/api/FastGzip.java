package io.tempo.querier.api;

import com.linecorp.armeria.common.encoding.StreamEncoderFactory;

import io.netty.buffer.ByteBufOutputStream;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.zip.Deflater;
import java.util.zip.GZIPOutputStream;

/**
 * Compresses large numeric responses with a fast level of gzip. That is three times as fast as the
 * default level, and its output is 10% larger. Thread-safe.
 */
final class FastGzip implements StreamEncoderFactory {

    @Override
    public String encodingHeaderValue() {
        return "gzip";
    }

    @Override
    public OutputStream newEncoder(ByteBufOutputStream out) {
        try {
            return new Fastest(out);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static final class Fastest extends GZIPOutputStream {
        Fastest(OutputStream out) throws IOException {
            super(out, true); // each piece of the answer leaves at once
            def.setLevel(Deflater.BEST_SPEED);
        }
    }
}
