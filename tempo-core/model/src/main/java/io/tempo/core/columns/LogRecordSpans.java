package io.tempo.core.columns;

import io.tempo.core.columns.TraceTable.AttributeColumn;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.ValueType;

import java.nio.charset.StandardCharsets;
import java.util.Arrays;
import java.util.function.IntPredicate;

/**
 * Recognizes the spans that store an exception from a log record. A record arrives separately from
 * its span, so it is stored as a child of that span, with one {@code exception} event and no
 * duration. Such a child represents no work, and does not count as a request, call or operation.
 * Its status is ok, since a logged exception does not mean that anything failed. Queries and
 * indexes read tables through {@link TableWithoutLogs}, which hides these spans.
 */
public final class LogRecordSpans {

    /** The name marks these spans, since every table and the outline of a trace have names. */
    public static final String SPAN_NAME = "tempo.logged_exception";

    /** The TraceQL condition for these spans. */
    public static final String CONDITION = "name = \"" + SPAN_NAME + '"';

    /** The status code of these spans, as OTLP numbers it. */
    public static final int STATUS = 1;

    /**
     * The attribute of the event that has the record's severity, as OTLP numbers it. A stored
     * record lacks it for {@link #ERROR_SEVERITY}.
     */
    public static final String SEVERITY = "log.severity_number";

    /** The lowest severity of errors, and that of a record without one. */
    public static final int ERROR_SEVERITY = 17;

    private static final byte[] NAME = SPAN_NAME.getBytes(StandardCharsets.UTF_8);

    private LogRecordSpans() {}

    /** Tests the spans of a table by their rows. For the thread that uses the table. */
    public static IntPredicate spansOf(TraceTable table) {
        long[] statuses = table.numbers(NumberField.SPAN_STATUS);
        // Few spans have this status, so the names of many tables are never read.
        return span -> statuses[span] == STATUS && hasName(table, span);
    }

    /**
     * Whether an event of a real span was a log record. The trace API returns records as such
     * events, which must not change the trace's outcome if it is sent again.
     */
    public static boolean isEvent(TraceTable table, int event) {
        AttributeColumn severities = table.attribute(AttributeScope.EVENT, SEVERITY);
        return severities != null && severities.types()[event] != ValueType.NIL;
    }

    /** Whether a span of some columns is one of these. */
    public static boolean isSpan(SpanColumns columns, int span) {
        return columns.spanStatusCode[span] == STATUS
                && columns.strings.equals(columns.spanName[span], NAME);
    }

    /** Whether any span of a layout is one of these. */
    public static boolean areIn(SpanColumns columns, TraceLayout layout) {
        for (int i = 0; i < layout.spanCount; i++) {
            if (isSpan(columns, layout.spans[i])) {
                return true;
            }
        }
        return false;
    }

    private static boolean hasName(TraceTable table, int span) {
        StringColumn names = table.strings(StringField.SPAN_NAME);
        return names.strings().equals(names.ids()[span], NAME);
    }

    /** Whether a range of UTF-8 bytes is the {@link #SPAN_NAME}. */
    public static boolean isName(byte[] bytes, int offset, int length) {
        return length == NAME.length
                && Arrays.equals(bytes, offset, offset + length, NAME, 0, length);
    }
}
