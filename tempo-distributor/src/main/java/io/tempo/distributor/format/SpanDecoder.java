package io.tempo.distributor.format;

import io.tempo.core.server.RequestException;

/** Reads the spans of one message in a format other than OTLP. Thread-safe. */
@FunctionalInterface
public interface SpanDecoder {

    /**
     * Adds the spans of a message to an OTLP request. Spans with a missing or zero id are added as
     * they are: the distributor discards and counts them. Spans with a value that cannot be read
     * are left out, and counted in {@link OtlpAssembler#discarded}.
     *
     * @param body the uncompressed message, in its first {@code length} bytes
     * @throws RequestException INVALID_ARGUMENT, with the place and the reason, if the message is
     *     malformed; or the refusal of the assembler's memory budget
     */
    void decode(byte[] body, int length, OtlpAssembler out) throws RequestException;
}
