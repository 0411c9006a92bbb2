package io.tempo.core.testing;

import io.tempo.core.columns.SpanColumns;
import io.tempo.core.otlp.OtlpJson;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/** The data set that the reference's answers are about. */
public final class GoldenSpans {

    private static List<byte[]> encoded;

    private GoldenSpans() {}

    /** The requests, encoded, in the order they were sent. */
    public static synchronized List<byte[]> requests() {
        if (encoded == null) {
            List<byte[]> all = new ArrayList<>();
            try {
                for (byte[] json : Golden.requests()) {
                    all.add(OtlpJson.toProtobuf(json));
                }
            } catch (IOException e) {
                throw new UncheckedIOException(e);
            }
            encoded = all;
        }
        return encoded.stream().map(byte[]::clone).toList();
    }

    /** All of them as columns. */
    public static SpanColumns columns() {
        return Traces.columns(requests().toArray(byte[][]::new));
    }
}
