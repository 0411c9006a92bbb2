package io.tempo.distributor.format;

import io.tempo.core.server.RequestException;

import java.util.List;

/** Runs decoders. */
final class Decoding {

    private Decoding() {}

    static byte[] otlp(SpanDecoder decoder, byte[] body) throws RequestException {
        OtlpAssembler out = new OtlpAssembler(OtlpAssembler.Memory.UNLIMITED);
        decoder.decode(body, body.length, out);
        out.requireValidSpan();
        return out.toByteArray();
    }

    static List<FlatSpan> spans(SpanDecoder decoder, byte[] body) throws RequestException {
        return FlatSpan.of(otlp(decoder, body));
    }
}
