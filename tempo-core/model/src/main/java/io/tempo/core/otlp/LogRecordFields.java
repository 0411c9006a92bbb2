package io.tempo.core.otlp;

import com.google.common.base.Ascii;
import com.google.common.hash.Hashing;
import com.google.common.primitives.Longs;
import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;

import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Status;
import io.tempo.core.columns.LogRecordSpans;
import io.tempo.core.model.TraceId;

import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/**
 * The fields of one well-formed LogRecord that its span needs. It refers to the request's bytes.
 */
final class LogRecordFields {

    /** The attributes that are kept. An exception has at least one of the first two. */
    private static final List<ByteString> KEYS =
            List.of(
                    ByteString.copyFromUtf8("exception.type"),
                    ByteString.copyFromUtf8("exception.message"),
                    ByteString.copyFromUtf8("exception.stacktrace"));

    /**
     * The keys of an exception's type, message and stack trace in an error map, as pino sends it.
     */
    private static final List<ByteString> MAP_KEYS =
            Stream.of("type", "message", "stack").map(ByteString::copyFromUtf8).toList();

    private static final Set<ByteString> MAPS =
            Set.of(ByteString.copyFromUtf8("err"), ByteString.copyFromUtf8("error"));

    /** The names of OTLP's severity numbers, from 0 on. */
    static final List<String> SEVERITY_NAMES =
            Stream.concat(
                            Stream.of("UNSPECIFIED"),
                            Stream.of("TRACE", "DEBUG", "INFO", "WARN", "ERROR", "FATAL")
                                    .flatMap(l -> Stream.of(l, l + 2, l + 3, l + 4)))
                    .map(name -> "SEVERITY_NUMBER_" + name)
                    .toList();

    /** The severity number of each level name, for appenders that send only the name. */
    private static final Map<String, Integer> SEVERITIES =
            Map.of(
                    "trace",
                    1,
                    "verbose",
                    1,
                    "debug",
                    5,
                    "info",
                    9,
                    "information",
                    9,
                    "warn",
                    13,
                    "warning",
                    13,
                    "fatal",
                    21,
                    "critical",
                    21);

    private static final int LOWEST_KEPT_SEVERITY = 9;

    private static final ByteString SEVERITY = ByteString.copyFromUtf8(LogRecordSpans.SEVERITY);
    private static final ByteString SPAN_NAME = ByteString.copyFromUtf8(LogRecordSpans.SPAN_NAME);
    private static final ByteString EVENT_NAME = ByteString.copyFromUtf8("exception");

    // The fields of a LogRecord.
    private static final int TIME = 1;
    private static final int SEVERITY_NUMBER = 2;
    private static final int SEVERITY_TEXT = 3;
    private static final int ATTRIBUTES = 6;
    private static final int FLAGS = 8;
    private static final int TRACE_ID = 9;
    private static final int SPAN_ID = 10;
    private static final int OBSERVED_TIME = 11;

    // The fields of a KeyValue and of an AnyValue.
    private static final int KEY = 1;
    private static final int VALUE = 2;
    private static final int STRING_VALUE = 1;
    private static final int INT_VALUE = 3;
    private static final int MAP_VALUE = 6;

    private static final int SAMPLED_FLAG = 1;

    private final ByteString[] values = new ByteString[KEYS.size()];
    private ByteString traceId = ByteString.EMPTY;
    private ByteString spanId = ByteString.EMPTY;
    private long severityNumber;
    private ByteString severityText = ByteString.EMPTY;
    private Optional<WireCursor> errorMap = Optional.empty();
    private long timeNanos;
    private long observedNanos;
    private boolean isUnsampled;

    LogRecordFields(WireCursor record) {
        Arrays.fill(values, ByteString.EMPTY);
        while (record.next()) {
            switch (record.field()) {
                case TIME -> timeNanos = record.fixed64();
                case OBSERVED_TIME -> observedNanos = record.fixed64();
                case SEVERITY_NUMBER -> severityNumber = record.number();
                case SEVERITY_TEXT -> severityText = contentOf(record);
                case ATTRIBUTES -> readAttribute(record.inside(), KEYS);
                case TRACE_ID -> traceId = contentOf(record);
                case SPAN_ID -> spanId = contentOf(record);
                // The number is little-endian, so its first byte has the trace flags.
                case FLAGS -> isUnsampled = (record.bytes()[record.start()] & SAMPLED_FLAG) == 0;
                default -> {}
            }
        }
        if (!hasException() && errorMap.isPresent()) {
            for (WireCursor entry = errorMap.get(); entry.next(); ) {
                if (entry.field() == 1) {
                    readAttribute(entry.inside(), MAP_KEYS);
                }
            }
        }
    }

    private void readAttribute(WireCursor attribute, List<ByteString> keys) {
        ByteString key = ByteString.EMPTY;
        ByteString text = ByteString.EMPTY;
        Optional<WireCursor> map = Optional.empty();
        while (attribute.next()) {
            if (attribute.field() == KEY) {
                key = contentOf(attribute);
            } else if (attribute.field() == VALUE) {
                for (WireCursor value = attribute.inside(); value.next(); ) {
                    text = value.field() == STRING_VALUE ? contentOf(value) : text;
                    map = value.field() == MAP_VALUE ? Optional.of(value.inside()) : map;
                }
            }
        }
        if (keys.contains(key)) {
            values[keys.indexOf(key)] = text;
        } else if (map.isPresent() && MAPS.contains(key)) {
            errorMap = map;
        }
    }

    private long severity() {
        return severityNumber > 0
                ? severityNumber
                : SEVERITIES.getOrDefault(
                        Ascii.toLowerCase(severityText.toStringUtf8()),
                        LogRecordSpans.ERROR_SEVERITY);
    }

    /** The conventions give the levels DEBUG and TRACE to exceptions that indicate no problem. */
    boolean isDebugging() {
        return severity() < LOWEST_KEPT_SEVERITY;
    }

    private static ByteString contentOf(WireCursor field) {
        return UnsafeByteOperations.unsafeWrap(field.bytes(), field.start(), field.length());
    }

    boolean hasException() {
        return !values[0].isEmpty() || !values[1].isEmpty();
    }

    boolean hasSpan() {
        return isId(traceId, TraceId.BYTES) && isId(spanId, Long.BYTES);
    }

    private static boolean isId(ByteString id, int bytes) {
        return id.size() == bytes && !Arrays.equals(id.toByteArray(), new byte[bytes]);
    }

    /** Whether the record has flags, and they say that its span is not sampled. */
    boolean isUnsampled() {
        return isUnsampled;
    }

    /**
     * Writes the fields of the span that carries the exception. Its id follows from its content, so
     * a record that is sent again gives the same span at any distributor. Generated builders are
     * not used, since they refuse text that is not UTF-8.
     */
    void writeSpan(long nowNanos, ProtoWriter out) {
        long time = timeNanos != 0 ? timeNanos : observedNanos != 0 ? observedNanos : nowNanos;
        int start = out.size();
        write(Span.TRACE_ID_FIELD_NUMBER, traceId, out);
        write(Span.PARENT_SPAN_ID_FIELD_NUMBER, spanId, out);
        write(Span.NAME_FIELD_NUMBER, SPAN_NAME, out);
        out.varint(Span.KIND_FIELD_NUMBER, Span.SpanKind.SPAN_KIND_INTERNAL_VALUE);
        out.fixed64(Span.START_TIME_UNIX_NANO_FIELD_NUMBER, time);
        out.fixed64(Span.END_TIME_UNIX_NANO_FIELD_NUMBER, time);
        int status = out.begin(Span.STATUS_FIELD_NUMBER);
        out.varint(Status.CODE_FIELD_NUMBER, LogRecordSpans.STATUS);
        out.end(status);
        writeEvent(time, out);
        long hash =
                Hashing.farmHashFingerprint64()
                        .hashBytes(out.array(), start, out.size() - start)
                        .asLong();
        // An id must not be zero.
        out.bytes(Span.SPAN_ID_FIELD_NUMBER, Longs.toByteArray(hash | 1));
    }

    private void writeEvent(long time, ProtoWriter out) {
        int event = out.begin(Span.EVENTS_FIELD_NUMBER);
        out.fixed64(Span.Event.TIME_UNIX_NANO_FIELD_NUMBER, time);
        write(Span.Event.NAME_FIELD_NUMBER, EVENT_NAME, out);
        for (int key = 0; key < values.length; key++) {
            if (!values[key].isEmpty()) {
                int attribute = out.begin(Span.Event.ATTRIBUTES_FIELD_NUMBER);
                write(KEY, KEYS.get(key), out);
                int value = out.begin(VALUE);
                write(STRING_VALUE, values[key], out);
                out.end(value);
                out.end(attribute);
            }
        }
        if (severity() != LogRecordSpans.ERROR_SEVERITY) {
            int attribute = out.begin(Span.Event.ATTRIBUTES_FIELD_NUMBER);
            write(KEY, SEVERITY, out);
            int value = out.begin(VALUE);
            out.varint(INT_VALUE, severity());
            out.end(value);
            out.end(attribute);
        }
        out.end(event);
    }

    private static void write(int field, ByteString content, ProtoWriter out) {
        int at = out.room(field, content.size());
        content.copyTo(out.array(), at);
    }
}
