package io.tempo.core.facts;

import io.tempo.core.calls.ProxyRole;
import io.tempo.core.columns.ByteDictionary;
import io.tempo.core.columns.ByteStrings;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.tempopb.TraceCause;
import io.tempo.core.traceql.SpanKind;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.lang.ref.WeakReference;
import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.HashMap;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.function.IntSupplier;

/**
 * The strings, span types and error types that {@link TraceFacts} and {@link SpanFacts} refer to by
 * number. Entries are decoded on demand, since a row group may have 100,000 names of which a query
 * needs only a few. Thread-safe.
 */
final class FactDictionary {
    private static final int SERVICE = 0;
    private static final int OPERATION = 1;
    private static final int KIND = 2;
    private static final int OUTCOME = 3;
    private static final int FLAGS = 4;
    private static final int PEER = 5;
    private static final int PARENT_SERVICE = 6;
    private static final int TARGET = 7;
    private static final int CALL_OUTCOME = 8;
    private static final int ADJUSTED_COUNT = 9;
    private static final int ENVIRONMENT = 10;
    private static final int VERSION = 11;
    private static final int COLUMNS = 12;

    private static final int ROOT = 1;
    private static final int SUCCESS = 2;
    private static final int DATABASE = 4;
    private static final int POLL = 8;
    private static final int WEIGHT_OF_TRACE = 16;
    private static final int PROBE = 32;
    private static final int SKIPPED_SIDECAR = 64;

    /** The {@link ProxyRole} is in the three bits from this one. */
    private static final int PROXY_SHIFT = 7;

    /** The {@link SpanDimensions.Protocol} is in the two bits from this one. */
    private static final int PROTOCOL_SHIFT = 10;

    private static final int UNSAMPLED = 1 << 12;

    /**
     * The request's outcome plus one is in the three bits from this one. They are 0 in the facts
     * that a process of 0.13 sends, in which each entry span is a request.
     */
    private static final int REQUEST_SHIFT = 13;

    private static final int NO_REQUEST = 7;

    private static final List<SpanDimensions.Protocol> PROTOCOLS =
            List.of(SpanDimensions.Protocol.values());
    private static final List<ProxyRole> ROLES = List.of(ProxyRole.values());

    private static final List<SpanKind> KINDS = List.of(SpanKind.values());
    private static final List<SpanOutcome> OUTCOMES = List.of(SpanOutcome.values());

    /** Only the first this many entries of each kind are cached once they are decoded. */
    private static final int MAX_DECODED = 1 << 16;

    /** The approximate heap size of a decoded string or span type. */
    private static final int DECODED_BYTES = 80;

    /** The estimated size of a decoded error type, which has about eight strings. */
    private static final int DECODED_ERROR_BYTES = 8 * DECODED_BYTES;

    private static final int MAX_DECODED_ERRORS = MAX_DECODED / 8;

    private final ByteStrings texts;
    private final ByteStrings errorTypes;
    private final PackedColumns spanTypes;

    /**
     * The decoded entries take many times the size of the facts, and a query can hold the facts of
     * hundreds of row groups. So only a running job reserves their {@link #decodedBytes}, and they
     * are kept only until the next garbage collection. This needs no lock: two threads may decode
     * the same entry, which is harmless because it is immutable.
     */
    private WeakReference<Decoded> decoded = new WeakReference<>(null);

    private final class Decoded {
        final String[] ofTexts = new String[Math.min(MAX_DECODED, texts.size())];
        final SpanDimensions[] ofSpans =
                new SpanDimensions[Math.min(MAX_DECODED, spanTypes.rows())];
        final ErrorType[] ofErrors = new ErrorType[Math.min(MAX_DECODED_ERRORS, errorTypes.size())];
    }

    private FactDictionary(ByteStrings texts, ByteStrings errorTypes, PackedColumns spanTypes) {
        this.texts = texts;
        this.errorTypes = errorTypes;
        this.spanTypes = spanTypes;
    }

    private Decoded decoded() {
        Decoded known = decoded.get();
        if (known == null) {
            known = new Decoded();
            decoded = new WeakReference<>(known);
        }
        return known;
    }

    int spanTypeCount() {
        return spanTypes.rows();
    }

    String text(int number) {
        return decoded(decoded().ofTexts, number, texts::text);
    }

    SpanDimensions spanType(int number) {
        return decoded(decoded().ofSpans, number, this::decodeSpanType);
    }

    ErrorType errorType(int number) {
        return decoded(decoded().ofErrors, number, this::decodeErrorType);
    }

    private static <T> T decoded(T[] known, int number, IntFunction<T> decode) {
        if (number >= known.length) {
            return decode.apply(number);
        }
        T entry = known[number];
        if (entry == null) {
            entry = decode.apply(number);
            known[number] = entry;
        }
        return entry;
    }

    private SpanDimensions decodeSpanType(int row) {
        int flags = spanTypes.getInt(FLAGS, row);
        String target = text(spanTypes.getInt(TARGET, row));
        SpanKind kind = KINDS.get(spanTypes.getInt(KIND, row));
        int request = (flags >> REQUEST_SHIFT) & 7;
        if (request == 0) {
            boolean isEntry =
                    (flags & ROOT) != 0 || kind == SpanKind.SERVER || kind == SpanKind.CONSUMER;
            request =
                    isEntry && kind != SpanKind.CLIENT
                            ? spanTypes.getInt(OUTCOME, row) + 1
                            : NO_REQUEST;
        }
        return new SpanDimensions(
                text(spanTypes.getInt(SERVICE, row)),
                text(spanTypes.getInt(OPERATION, row)),
                kind,
                OUTCOMES.get(spanTypes.getInt(OUTCOME, row)),
                (flags & ROOT) != 0,
                (flags & SUCCESS) != 0,
                (flags & DATABASE) != 0,
                (flags & POLL) != 0,
                text(spanTypes.getInt(PEER, row)),
                target.isEmpty()
                        ? null
                        : new SpanDimensions.Call(
                                text(spanTypes.getInt(PARENT_SERVICE, row)),
                                target,
                                OUTCOMES.get(spanTypes.getInt(CALL_OUTCOME, row))),
                new Deployment(
                        text(spanTypes.getInt(ENVIRONMENT, row)),
                        text(spanTypes.getInt(VERSION, row))),
                Double.longBitsToDouble(spanTypes.get(ADJUSTED_COUNT, row)),
                (flags & WEIGHT_OF_TRACE) != 0,
                (flags & UNSAMPLED) != 0,
                (flags & PROBE) != 0,
                ROLES.get((flags >> PROXY_SHIFT) & 7),
                (flags & SKIPPED_SIDECAR) != 0,
                PROTOCOLS.get((flags >> PROTOCOL_SHIFT) & 3),
                request == NO_REQUEST ? null : OUTCOMES.get(request - 1));
    }

    private ErrorType decodeErrorType(int number) {
        try {
            return ErrorType.of(TraceCause.parseFrom(errorTypes.get(number)));
        } catch (IOException e) {
            throw new UncheckedIOException("invalid error type in rows: " + e.getMessage(), e);
        }
    }

    long memoryBytes() {
        return texts.memoryBytes() + errorTypes.memoryBytes() + spanTypes.memoryBytes();
    }

    /** The approximate heap size of the cache once it has every entry that it may keep. */
    long decodedBytes() {
        return (long) DECODED_BYTES
                        * (Math.min(MAX_DECODED, texts.size())
                                + Math.min(MAX_DECODED, spanTypes.rows()))
                + (long) DECODED_ERROR_BYTES * Math.min(MAX_DECODED_ERRORS, errorTypes.size());
    }

    void write(PageOutput out) {
        write(texts, out);
        write(errorTypes, out);
        spanTypes.write(out);
    }

    private static void write(ByteStrings strings, PageOutput out) {
        out.writeVarint(strings.size());
        for (int number = 0; number < strings.size(); number++) {
            out.writeVarint(strings.length(number));
        }
        out.writeBytes(Arrays.copyOf(strings.bytes(), strings.offset(strings.size())));
    }

    static FactDictionary read(PageInput in) throws IOException {
        return new FactDictionary(
                readStrings(in), readStrings(in), PackedColumns.read(in, COLUMNS));
    }

    private static ByteStrings readStrings(PageInput in) throws IOException {
        int[] offsets = new int[in.readCount() + 1];
        for (int number = 1; number < offsets.length; number++) {
            int before = offsets[number - 1];
            offsets[number] = before + in.readVarint(Integer.MAX_VALUE - before);
        }
        byte[] bytes = in.readBytes();
        if (bytes.length != offsets[offsets.length - 1]) {
            throw new IOException(
                    "the strings in the index's facts do not match their stored lengths");
        }
        return new ByteStrings(bytes, offsets, offsets.length - 1);
    }

    /**
     * Builds a dictionary, and numbers each distinct entry when it first occurs. Not thread-safe.
     */
    static final class Builder {
        private static final int MAX_CACHED = 1 << 13;

        private final ByteDictionary texts = new ByteDictionary(16);
        private final ByteDictionary errorTypes = new ByteDictionary(16);
        private final PackedColumns.Builder spanTypes = new PackedColumns.Builder(COLUMNS);
        private final Map<SpanDimensions, Integer> spanTypeNumbers = new HashMap<>();

        /**
         * Caches the numbers of types by identity. The same objects mostly recur, and their content
         * is slow to hash.
         */
        private final IdentityHashMap<Object, Integer> recent = new IdentityHashMap<>();

        /** Caches the numbers of names, which recur in many span types, to save encoding them. */
        private final Map<String, Integer> names = new HashMap<>();

        int text(String text) {
            return texts.intern(text.getBytes(StandardCharsets.UTF_8));
        }

        private int name(String name) {
            if (names.size() > MAX_CACHED) {
                names.clear();
            }
            return names.computeIfAbsent(name, this::text);
        }

        int errorType(TraceCause fields) {
            return recently(fields, () -> errorTypes.intern(fields.toByteArray()));
        }

        int spanType(SpanDimensions type) {
            return recently(type, () -> spanTypeNumbers.computeIfAbsent(type, this::add));
        }

        private int recently(Object entry, IntSupplier number) {
            if (recent.size() > MAX_CACHED) {
                recent.clear();
            }
            return recent.computeIfAbsent(entry, _ -> number.getAsInt());
        }

        private int add(SpanDimensions type) {
            spanTypes
                    .addRow()
                    .set(SERVICE, name(type.service()))
                    .set(OPERATION, name(type.operation()))
                    .set(KIND, type.kind().ordinal())
                    .set(OUTCOME, type.outcome().ordinal())
                    .set(
                            FLAGS,
                            (type.isRoot() ? ROOT : 0)
                                    | (type.reportsSuccess() ? SUCCESS : 0)
                                    | (type.isDatabase() ? DATABASE : 0)
                                    | (type.isPoll() ? POLL : 0)
                                    | (type.isWeightOfTrace() ? WEIGHT_OF_TRACE : 0)
                                    | (type.isUnsampled() ? UNSAMPLED : 0)
                                    | (type.protocol().ordinal() << PROTOCOL_SHIFT)
                                    | ((type.request() == null
                                                    ? NO_REQUEST
                                                    : type.request().ordinal() + 1)
                                            << REQUEST_SHIFT)
                                    | (type.isProbe() ? PROBE : 0)
                                    | (type.isSkippedSidecar() ? SKIPPED_SIDECAR : 0)
                                    | (type.proxy().ordinal() << PROXY_SHIFT))
                    .set(ENVIRONMENT, name(type.deployment().environment()))
                    .set(VERSION, name(type.deployment().version()))
                    .set(PEER, name(type.peer()))
                    .set(ADJUSTED_COUNT, Double.doubleToLongBits(type.adjustedCount()));
            if (type.call() != null) {
                spanTypes
                        .set(PARENT_SERVICE, name(type.call().parentService()))
                        .set(TARGET, name(type.call().target()))
                        .set(CALL_OUTCOME, type.call().outcome().ordinal());
            }
            return spanTypes.rows() - 1;
        }

        long memoryBytes() {
            return texts.memoryBytes()
                    + errorTypes.memoryBytes()
                    + spanTypes.memoryBytes()
                    + 2L * DECODED_BYTES * spanTypes.rows();
        }

        FactDictionary build() {
            return new FactDictionary(texts.strings(), errorTypes.strings(), spanTypes.build());
        }
    }
}
