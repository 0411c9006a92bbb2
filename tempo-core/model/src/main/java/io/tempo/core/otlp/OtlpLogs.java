package io.tempo.core.otlp;

import com.google.protobuf.InvalidProtocolBufferException;

import io.opentelemetry.proto.resource.v1.Resource;
import io.tempo.core.columns.LogRecordSpans;

import java.util.EnumMap;
import java.util.HashSet;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Converts an ExportLogsServiceRequest to the spans that carry its exceptions; see {@link
 * LogRecordSpans}. A record is kept if it has an exception and the ids of a span, unless its flags
 * say that the span is not sampled. Flags are optional, and appenders such as Serilog's send none.
 * The spans have the resource and the scope of their record.
 *
 * <p>Requests are refused as {@link OtlpScanner} and {@link OtlpJson} refuse those of spans. A span
 * is at most 200 bytes larger than its record in protobuf. Thread-safe.
 */
public final class OtlpLogs {

    // ResourceLogs and ScopeLogs have these numbers, as ResourceSpans and ScopeSpans do.
    private static final int HEADER = 1;
    private static final int ITEMS = 2;

    /** Why a record is dropped. The first reason that applies counts. */
    public enum Drop {
        /** The record has neither an {@code exception.type} nor an {@code exception.message}. */
        NO_EXCEPTION,
        /** The record lacks a valid trace ID or span ID. */
        NO_SPAN,
        /** The record's span is not sampled, and will never arrive. */
        NOT_SAMPLED,
        /** The record's level is DEBUG or TRACE. */
        LOW_SEVERITY
    }

    /**
     * The result of converting a request: its spans, and the counts of dropped records.
     *
     * @param spans an encoded ExportTraceServiceRequest, with a span for each record that is kept
     * @param dropped the number of the other records, by reason; it has no zeros
     * @param services the {@code service.name} of each resource, also if no record is kept
     */
    @SuppressWarnings("ArrayRecordComponent") // Requests are not copied, and never compared.
    public record Converted(byte[] spans, Map<Drop, Integer> dropped, Set<String> services) {}

    private final ProtoWriter out = new ProtoWriter(0);
    private final Map<Drop, Integer> dropped = new EnumMap<>(Drop.class);

    private final long nowNanos;

    private OtlpLogs(long nowNanos) {
        this.nowNanos = nowNanos;
    }

    /**
     * Converts the first {@code length} bytes of a request in protobuf.
     *
     * @param nowNanos the time of records that have none, in unix nanoseconds
     * @throws OtlpException if the request is malformed
     */
    public static Converted ofProtobuf(byte[] body, int length, long nowNanos)
            throws OtlpException {
        return new OtlpLogs(nowNanos).convert(body, length);
    }

    /** Converts the first {@code length} bytes of a request in JSON. */
    public static Converted ofJson(byte[] body, int length, long nowNanos) throws OtlpException {
        byte[] request = OtlpJson.toProtobuf(MessageType.LOGS, body, 0, length);
        return new OtlpLogs(nowNanos).convert(request, request.length);
    }

    private Converted convert(byte[] body, int length) throws OtlpException {
        WireCursor request = OtlpScanner.check(MessageType.LOGS, body, length);
        Set<String> services = new HashSet<>();
        ProtoWriter scopes = new ProtoWriter(0);
        ProtoWriter spans = new ProtoWriter(0);
        while (request.next()) {
            if (request.field() != 1) {
                continue;
            }
            for (WireCursor resource = request.inside(); resource.next(); ) {
                if (resource.field() == ITEMS) {
                    addRecords(resource.inside(), spans);
                    moveUnlessEmpty(spans, resource, scopes);
                } else if (resource.field() == HEADER) {
                    serviceOf(resource).ifPresent(services::add);
                }
            }
            moveUnlessEmpty(scopes, request, out);
        }
        return new Converted(out.toByteArray(), dropped, services);
    }

    private static Optional<String> serviceOf(WireCursor resource) {
        try {
            return Resource.parser()
                    .parseFrom(resource.bytes(), resource.start(), resource.length())
                    .getAttributesList()
                    .stream()
                    .filter(attribute -> attribute.getKey().equals("service.name"))
                    .map(attribute -> attribute.getValue().getStringValue())
                    .findFirst();
        } catch (InvalidProtocolBufferException _) {
            // The scanner accepts text that is not UTF-8, and the name is only for the status page.
            return Optional.empty();
        }
    }

    private void addRecords(WireCursor scope, ProtoWriter spans) {
        while (scope.next()) {
            if (scope.field() != ITEMS) {
                continue;
            }
            LogRecordFields record = new LogRecordFields(scope.inside());
            if (!record.hasException()) {
                dropped.merge(Drop.NO_EXCEPTION, 1, Integer::sum);
            } else if (!record.hasSpan()) {
                dropped.merge(Drop.NO_SPAN, 1, Integer::sum);
            } else if (record.isUnsampled()) {
                dropped.merge(Drop.NOT_SAMPLED, 1, Integer::sum);
            } else if (record.isDebugging()) {
                dropped.merge(Drop.LOW_SEVERITY, 1, Integer::sum);
            } else {
                int mark = spans.begin(ITEMS);
                record.writeSpan(nowNanos, spans);
                spans.end(mark);
            }
        }
    }

    /** Writes items in the place of the group at a cursor, with its resource or its scope. */
    private static void moveUnlessEmpty(ProtoWriter items, WireCursor group, ProtoWriter to) {
        if (items.size() == 0) {
            return;
        }
        int mark = to.begin(group.field());
        for (WireCursor field = group.inside(); field.next(); ) {
            if (field.field() == HEADER) {
                to.bytes(HEADER, field.bytes(), field.start(), field.length());
            }
        }
        to.raw(items.array(), 0, items.size());
        to.end(mark);
        items.clear();
    }
}
