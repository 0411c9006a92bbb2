package io.tempo.core.ingest;

import io.tempo.core.otlp.Fingerprint;
import io.tempo.core.otlp.SpanBatch;

import java.nio.BufferUnderflowException;
import java.nio.ByteBuffer;
import java.util.BitSet;
import java.util.Optional;
import java.util.stream.IntStream;

/**
 * Spans of a request that were stored together. A request can be divided among several logs, and a
 * crash can leave only some of its parts.
 *
 * @param request the fingerprint of the whole request
 * @param spans the ordinals of the spans in the request; empty for all of them. Not to be changed
 */
public record RequestPart(Fingerprint request, Optional<BitSet> spans) {

    /** A whole request. */
    public static RequestPart whole(Fingerprint request) {
        return new RequestPart(request, Optional.empty());
    }

    /**
     * Some spans of a request.
     *
     * @param spans the spans' ordinals, ascending. Those of marker spans, beyond the request's end,
     *     are ignored
     */
    public static RequestPart of(SpanBatch request, int[] spans) {
        int count = request.spanCount();
        if (spans.length == count && spans[count - 1] == count - 1) {
            return whole(request.fingerprint());
        }
        BitSet ordinals = new BitSet(count);
        for (int span : spans) {
            ordinals.set(span, span < count);
        }
        return new RequestPart(request.fingerprint(), Optional.of(ordinals));
    }

    /**
     * The encoded form: the fingerprint, the length of the bit set in bytes (i32, -1 for a whole
     * request), and the set as {@link BitSet#toByteArray} gives it.
     */
    public byte[] toBytes() {
        byte[] bits = spans.map(BitSet::toByteArray).orElseGet(() -> new byte[0]);
        return ByteBuffer.allocate(Fingerprint.BYTES + Integer.BYTES + bits.length)
                .put(request.toBytes())
                .putInt(spans.isPresent() ? bits.length : -1)
                .put(bits)
                .array();
    }

    /**
     * Reads the encoded form.
     *
     * @throws BufferUnderflowException if it is truncated or malformed
     */
    public static RequestPart read(ByteBuffer in) {
        Fingerprint request = Fingerprint.read(in);
        int length = in.getInt();
        if (length == -1) {
            return whole(request);
        }
        if (length < 0 || length > in.remaining()) {
            throw new BufferUnderflowException();
        }
        byte[] bits = new byte[length];
        in.get(bits);
        return new RequestPart(request, Optional.of(BitSet.valueOf(bits)));
    }

    /** The spans of both parts, which are of the same request. */
    RequestPart union(RequestPart other) {
        if (spans.isEmpty() || other.spans.isEmpty()) {
            return whole(request);
        }
        BitSet both = (BitSet) spans.get().clone();
        both.or(other.spans.get());
        return new RequestPart(request, Optional.of(both));
    }

    /** The ordinals that this part lacks, of a request with so many spans. */
    int[] missing(int spanCount) {
        return spans.map(stored ->
                        IntStream.range(0, spanCount).filter(span -> !stored.get(span)).toArray())
                .orElseGet(() -> new int[0]);
    }
}
