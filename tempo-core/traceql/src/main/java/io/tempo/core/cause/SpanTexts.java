package io.tempo.core.cause;

import com.google.common.primitives.Ints;

import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.Texts;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.AttributeColumn;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.TraceState;
import io.tempo.core.model.ValueType;
import io.tempo.core.traceql.Static;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads what describes the spans of a table, under the names that current and earlier semantic
 * conventions, Zipkin and OpenTracing have for it. Not thread-safe.
 */
final class SpanTexts {

    /** Groups: host with port, path. Credentials, query and fragment are left out. */
    private static final Pattern URL =
            Pattern.compile("\\w+://(?:[^/?#]*@)?([^/?#]*)([^?#]*)", Pattern.DOTALL);

    /** The keys that {@link #readAhead} fetches; one that is missing here only costs a round. */
    private static final Pattern DESCRIBING_KEYS =
            Pattern.compile(
                    "(error|exception|peer|server|net\\.peer)(\\..*)?|.*\\.status_code"
                            + "|url\\.(full|path)|http\\.(url|path|target)|message|level");

    /** By number, as in grpc/doc/statuscodes.md. */
    private static final List<String> GRPC_CODES =
            List.of(
                    "OK",
                    "CANCELLED",
                    "UNKNOWN",
                    "INVALID_ARGUMENT",
                    "DEADLINE_EXCEEDED",
                    "NOT_FOUND",
                    "ALREADY_EXISTS",
                    "PERMISSION_DENIED",
                    "RESOURCE_EXHAUSTED",
                    "FAILED_PRECONDITION",
                    "ABORTED",
                    "OUT_OF_RANGE",
                    "UNIMPLEMENTED",
                    "INTERNAL",
                    "UNAVAILABLE",
                    "DATA_LOSS",
                    "UNAUTHENTICATED");

    private final TraceTable table;
    private Texts names;
    private Texts services;
    private boolean hasReadAhead;

    /**
     * The value of a field as text.
     *
     * @param field its name in TraceQL
     */
    record Value(String field, String text, boolean isNumber) {

        static final Value ABSENT = new Value("", "", false);

        boolean isPresent() {
            return !text.isEmpty();
        }

        /** The TraceQL condition that selects this value. */
        String condition() {
            return field + " = " + (isNumber ? text : new Static.StringValue(text).text());
        }
    }

    SpanTexts(TraceTable table) {
        this.table = table;
    }

    /** From a bucket, fetches in one round what describes calls and errors. */
    void readAhead() {
        if (hasReadAhead || !table.isRemote()) {
            return;
        }
        hasReadAhead = true;
        List<TableColumn> columns =
                new ArrayList<>(List.of(StringField.SPAN_STATUS_MESSAGE, StringField.EVENT_NAME));
        for (AttributeScope scope : List.of(AttributeScope.SPAN, AttributeScope.EVENT)) {
            for (String key : table.attributeKeys(scope)) {
                if (DESCRIBING_KEYS.matcher(key).matches() && !key.equals("exception.stacktrace")) {
                    columns.add(new TableColumn.Attribute(scope, key, true));
                }
            }
        }
        table.readAhead(columns);
    }

    String name(int span) {
        StringColumn column = table.strings(StringField.SPAN_NAME);
        if (names == null) {
            names = new Texts(column.strings());
        }
        return names.get(column.ids()[span]);
    }

    String service(int span) {
        AttributeColumn column = table.attribute(AttributeScope.RESOURCE, TraceTable.SERVICE_NAME);
        int resource = table.spanResource()[span];
        if (column == null || column.types()[resource] != ValueType.STRING) {
            return "";
        }
        if (services == null) {
            services = new Texts(column.strings());
        }
        return services.get((int) column.values()[resource]);
    }

    Value statusMessage(int span) {
        StringColumn column = table.strings(StringField.SPAN_STATUS_MESSAGE);
        String text = column.strings().text(column.ids()[span]);
        return text.isBlank() ? Value.ABSENT : new Value("statusMessage", text, false);
    }

    Value httpStatusValue(int span) {
        return ofSpan(span, "http.response.status_code", "http.status_code");
    }

    /** The HTTP status; 0 if there is none. */
    int httpStatus(int span) {
        Integer code = Ints.tryParse(httpStatusValue(span).text());
        return code == null || code < 100 || code > 599 ? 0 : code;
    }

    Value grpcStatusValue(int span) {
        return ofSpan(span, "rpc.grpc.status_code", "rpc.response.status_code");
    }

    /** The name of the gRPC status; "" if there is none. */
    String grpcStatus(int span) {
        String text = grpcStatusValue(span).text();
        Integer number = Ints.tryParse(text);
        return number != null && number >= 0 && number < GRPC_CODES.size()
                ? GRPC_CODES.get(number)
                : text;
    }

    /** How many spans one stands for by the sampling threshold in its trace state; else 1. */
    double adjustedCount(int span) {
        StringColumn column = table.strings(StringField.SPAN_TRACE_STATE);
        byte[] state = column.strings().text(column.ids()[span]).getBytes(StandardCharsets.UTF_8);
        long threshold = TraceState.threshold(state, 0, state.length);
        return threshold < 0 ? 1 : TraceState.adjustedCount(threshold);
    }

    Value host(int span) {
        return ofSpan(span, "server.address", "net.peer.name", "peer.hostname", "peer.service");
    }

    /** The host that a span calls, with its port if the span names one; "" if it is not known. */
    String peer(int span) {
        Value host = host(span);
        if (!host.isPresent()) {
            String authority = urlPart(span, 1);
            return authority.isEmpty()
                    ? ofSpan(span, "network.peer.address", "net.peer.ip", "peer.ipv4").text()
                    : authority;
        }
        Value port = ofSpan(span, "server.port", "net.peer.port", "peer.port");
        return port.isPresent() && !host.text().endsWith(":" + port.text())
                ? host.text() + ":" + port.text()
                : host.text();
    }

    /** The path of an HTTP call, without its query; "" if it is not known. */
    String path(int span) {
        String path = urlPart(span, 2);
        if (!path.isEmpty()) {
            return path;
        }
        String target = ofSpan(span, "url.path", "http.path", "http.target").text();
        return target.contains("?") ? target.substring(0, target.indexOf('?')) : target;
    }

    private String urlPart(int span, int group) {
        Matcher url = URL.matcher(ofSpan(span, "url.full", "http.url").text());
        return url.lookingAt() ? url.group(group) : "";
    }

    /** The first of some attributes that a span has. */
    Value ofSpan(int span, String... keys) {
        return first(AttributeScope.SPAN, span, keys);
    }

    /** The first of some attributes that an event has. */
    Value ofEvent(int event, String... keys) {
        return first(AttributeScope.EVENT, event, keys);
    }

    int firstEvent(int span) {
        return table.spanEventStart()[span];
    }

    int lastEvent(int span) {
        return table.spanEventStart()[span + 1] - 1;
    }

    String eventName(int event) {
        StringColumn column = table.strings(StringField.EVENT_NAME);
        return column.strings().text(column.ids()[event]);
    }

    private Value first(AttributeScope scope, int owner, String... keys) {
        for (String key : keys) {
            AttributeColumn column = table.attribute(scope, key);
            byte type = column == null ? ValueType.NIL : column.types()[owner];
            if (type == ValueType.STRING || type == ValueType.INT) {
                long value = column.values()[owner];
                boolean isNumber = type == ValueType.INT;
                String text = isNumber ? Long.toString(value) : column.strings().text((int) value);
                if (!text.isBlank()) {
                    String field = scope.name().toLowerCase(Locale.ROOT) + "." + key;
                    return new Value(field, text, isNumber);
                }
            }
        }
        return Value.ABSENT;
    }
}
