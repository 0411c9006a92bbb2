package io.tempo.core.search;

import com.google.common.base.Ascii;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.tempo.core.columns.SpanParents;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.tempopb.TraceCause;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.engine.Dialect;
import io.tempo.core.traceql.engine.QueryPlan;
import io.tempo.core.traceql.engine.TableEvaluation;

import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import java.util.function.BooleanSupplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Finds the causes of the failed traces in a table. The cause of a trace is its deepest span with
 * the status error; of equally deep spans the earliest, then the one with the lowest id. A missing
 * parent counts as a level. Not thread-safe.
 *
 * <p>The web UI applies the same rule to the trace that it shows, in {@code trace/cause.ts}.
 */
public final class Cause {

    private static final int ERROR = 2;
    private static final int MAX_MESSAGE_LENGTH = 500;

    private static final QueryPlan FIELDS =
            QueryPlan.of(
                    TraceQl.parseAndValidate(
                            """
                            { } | select(resource.service.name, statusMessage, span.error.type,
                              event.exception.type, event.exception.message,
                              span.http.response.status_code, span.http.status_code)
                            """),
                    Dialect.REFERENCE);

    private final TraceTable table;
    private final BooleanSupplier cancelled;

    /** Null until the first failed trace: most tables need none of these columns. */
    private TableEvaluation fields;

    public Cause(TraceTable table, BooleanSupplier cancelled) {
        this.table = table;
        this.cancelled = cancelled;
    }

    /** The cause of a trace, by its position in the table; empty if none of its spans failed. */
    public Optional<TraceCause> of(int trace) {
        int from = table.traceSpanStart()[trace];
        int to = table.traceSpanStart()[trace + 1];
        long[] status = table.numbers(NumberField.SPAN_STATUS);
        int[] failed = IntStream.range(from, to).filter(s -> status[s] == ERROR).toArray();
        if (failed.length == 0) {
            return Optional.empty();
        }
        long[] ids = table.numbers(NumberField.SPAN_ID);
        long[] starts = table.numbers(NumberField.SPAN_START);
        int[] depths = depths(from, to);
        return Arrays.stream(failed)
                .boxed()
                .min(
                        Comparator.<Integer>comparingInt(span -> -depths[span - from])
                                .thenComparing(span -> starts[span], Long::compareUnsigned)
                                .thenComparing(span -> ids[span], Long::compareUnsigned))
                .map(span -> describe(span, ids[span]));
    }

    /** Levels of the spans of a trace, 1 for a root. */
    private int[] depths(int from, int to) {
        int count = to - from;
        SpanParents tree =
                SpanParents.of(
                        count,
                        Arrays.copyOfRange(table.numbers(NumberField.SPAN_ID), from, to),
                        Arrays.copyOfRange(table.numbers(NumberField.SPAN_PARENT_ID), from, to),
                        Arrays.copyOfRange(table.numbers(NumberField.SPAN_KIND), from, to));
        int[] depths = new int[tree.idCount()];
        Arrays.fill(depths, count, depths.length, 1);
        int[] path = new int[count];
        for (int span = 0; span < count; span++) {
            int length = 0;
            int up = span;
            for (; up != SpanParents.NONE && depths[up] == 0; up = tree.parent(up)) {
                path[length++] = up;
            }
            int depth = up == SpanParents.NONE ? 0 : depths[up];
            while (length > 0) {
                depths[path[--length]] = ++depth;
            }
        }
        return depths;
    }

    private TraceCause describe(int span, long id) {
        if (fields == null) {
            fields = FIELDS.evaluate(table, 0, 0, cancelled);
        }
        Map<String, String> values = new HashMap<>();
        for (KeyValue field : fields.attributes(span)) {
            AnyValue value = field.getValue();
            values.put(
                    field.getKey(),
                    value.hasIntValue()
                            ? Long.toString(value.getIntValue())
                            : value.getStringValue());
        }
        String type = first(values, "exception.type");
        String message = first(values, "exception.message", "statusMessage");
        if (type.isEmpty() && message.isEmpty()) {
            String code = first(values, "http.response.status_code", "http.status_code");
            message = code.matches("[45]\\d\\d") ? "HTTP " + code : first(values, "error.type");
        }
        StringColumn names = table.strings(StringField.SPAN_NAME);
        return TraceCause.newBuilder()
                .setSpanID(HexFormat.of().toHexDigits(id))
                .setServiceName(first(values, "service.name"))
                .setName(names.strings().text(names.ids()[span]))
                .setExceptionType(type)
                .setMessage(Ascii.truncate(message, MAX_MESSAGE_LENGTH, "…"))
                .build();
    }

    private static String first(Map<String, String> values, String... keys) {
        return Stream.of(keys)
                .map(key -> values.getOrDefault(key, ""))
                .filter(value -> !value.isBlank())
                .findFirst()
                .orElse("");
    }
}
