package io.tempo.app.export;

import io.tempo.core.columns.AttributeColumns;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.model.TraceId;
import io.tempo.core.parquet.LeafData;
import io.tempo.core.parquet.schema.Leaf;
import io.tempo.core.traceql.SpanKind;
import io.tempo.core.traceql.Status;

import java.util.ArrayList;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Turns spans into the columns of {@link SpanTableSchema}. Not thread-safe. */
final class SpanTableRowBuilder {

    private static final int TRACE_ID = SpanTableSchema.leaf("trace_id");
    private static final int SPAN_ID = SpanTableSchema.leaf("span_id");
    private static final int PARENT_SPAN_ID = SpanTableSchema.leaf("parent_span_id");
    private static final int SERVICE_NAME = SpanTableSchema.leaf("service_name");
    private static final int NAME = SpanTableSchema.leaf("name");
    private static final int KIND = SpanTableSchema.leaf("kind");
    private static final int START_TIME = SpanTableSchema.leaf("start_time");
    private static final int DURATION = SpanTableSchema.leaf("duration_ms");
    private static final int STATUS = SpanTableSchema.leaf("status");
    private static final int STATUS_MESSAGE = SpanTableSchema.leaf("status_message");
    private static final int SCOPE_NAME = SpanTableSchema.leaf("scope_name");
    private static final int SCOPE_VERSION = SpanTableSchema.leaf("scope_version");
    private static final int RESOURCE_ATTRIBUTES = attributes("");
    private static final int ATTRIBUTES = SpanTableSchema.leaf("attributes.key_value.key");
    private static final int EVENT_TIME = SpanTableSchema.leaf("events.list.element.time");
    private static final int EVENT_NAME = SpanTableSchema.leaf("events.list.element.name");
    private static final int EVENT_ATTRIBUTES = attributes("events.list.element.");
    private static final int LINK_TRACE_ID = SpanTableSchema.leaf("links.list.element.trace_id");
    private static final int LINK_SPAN_ID = SpanTableSchema.leaf("links.list.element.span_id");
    private static final int LINK_ATTRIBUTES = attributes("links.list.element.");

    private static final Map<Integer, String> KINDS =
            Stream.of(SpanKind.values()).collect(Collectors.toMap(SpanKind::code, SpanKind::word));
    private static final Map<Integer, String> STATUSES =
            Stream.of(Status.values()).collect(Collectors.toMap(Status::code, Status::word));

    private final SpanColumns columns;
    private final AttributeTexts texts;
    private final List<LeafColumnBuilder> leaves = new ArrayList<>();

    private static int attributes(String owner) {
        return SpanTableSchema.leaf(
                (owner.isEmpty() ? "resource_" : owner) + "attributes.key_value.key");
    }

    private SpanTableRowBuilder(SpanColumns columns) {
        this.columns = columns;
        this.texts = new AttributeTexts(columns);
        for (Leaf leaf : SpanTableSchema.SCHEMA.leaves()) {
            leaves.add(new LeafColumnBuilder(leaf));
        }
    }

    /** Converts all spans, in their order, and returns the data of each leaf column. */
    static List<LeafData> of(SpanColumns columns) {
        SpanTableRowBuilder rows = new SpanTableRowBuilder(columns);
        for (int span = 0; span < columns.spanCount; span++) {
            rows.add(span);
        }
        return rows.leaves.stream().map(leaf -> leaf.build(rows.texts.strings())).toList();
    }

    private void add(int span) {
        SpanColumns c = columns;
        int resource = c.spanResource[span];
        int scope = c.spanScope[span];
        TraceId trace = c.traceId(c.spanTrace[span]);
        add(TRACE_ID, texts.id(trace.toHex()));
        add(SPAN_ID, id(c.spanId[span], c.spanIdLength[span]));
        addUnlessEmpty(PARENT_SPAN_ID, id(c.spanParentId[span], c.spanParentIdLength[span]));
        int service = c.resourceServiceName[resource];
        addUnlessEmpty(SERVICE_NAME, service < 0 ? 0 : texts.id(service));
        add(NAME, texts.id(c.spanName[span]));
        add(KIND, texts.id(kind(c.spanKind[span])));
        add(START_TIME, micros(c.spanStartNanos[span]));
        add(DURATION, millis(c.spanDurationNanos[span]));
        add(STATUS, texts.id(status(c.spanStatusCode[span])));
        addUnlessEmpty(STATUS_MESSAGE, texts.id(c.spanStatusMessage[span]));
        addUnlessEmpty(SCOPE_NAME, texts.id(c.scopeName[scope]));
        addUnlessEmpty(SCOPE_VERSION, texts.id(c.scopeVersion[scope]));
        addAttributes(RESOURCE_ATTRIBUTES, c.resourceAttributes, resource, 0, 0);
        addAttributes(ATTRIBUTES, c.spanAttributes, span, 0, 0);
        addEvents(span);
        addLinks(span);
    }

    private void add(int leaf, long value) {
        leaves.get(leaf).add(0, value);
    }

    /** Adds a text, or no value if it is the empty text, whose ID is 0. */
    private void addUnlessEmpty(int leaf, int text) {
        if (text == 0) {
            leaves.get(leaf).addNone(0, 0);
        } else {
            leaves.get(leaf).add(0, text);
        }
    }

    private void addEvents(int span) {
        SpanColumns c = columns;
        int first = c.spanEventStart[span];
        int end = c.spanEventStart[span + 1];
        for (int event = first; event < end; event++) {
            int repetition = event == first ? 0 : 1;
            long time = c.spanStartNanos[span] + c.eventTimeSinceStartNanos[event];
            leaves.get(EVENT_TIME).add(repetition, micros(time));
            leaves.get(EVENT_NAME).add(repetition, texts.id(c.eventName[event]));
            addAttributes(EVENT_ATTRIBUTES, c.eventAttributes, event, repetition, 1);
        }
        if (first == end) {
            addNone(EVENT_TIME, EVENT_NAME, EVENT_ATTRIBUTES, EVENT_ATTRIBUTES + 1);
        }
    }

    private void addLinks(int span) {
        SpanColumns c = columns;
        int first = c.spanLinkStart[span];
        int end = c.spanLinkStart[span + 1];
        for (int link = first; link < end; link++) {
            int repetition = link == first ? 0 : 1;
            leaves.get(LINK_TRACE_ID).add(repetition, hex(c.linkTraceId[link]));
            leaves.get(LINK_SPAN_ID).add(repetition, hex(c.linkSpanId[link]));
            addAttributes(LINK_ATTRIBUTES, c.linkAttributes, link, repetition, 1);
        }
        if (first == end) {
            addNone(LINK_TRACE_ID, LINK_SPAN_ID, LINK_ATTRIBUTES, LINK_ATTRIBUTES + 1);
        }
    }

    private void addNone(int... empty) {
        for (int leaf : empty) {
            leaves.get(leaf).addNone(0, 0);
        }
    }

    /**
     * Adds a map. For a duplicate key the last value wins, as in queries.
     *
     * @param key the leaf column of the keys; the values are in the next one
     * @param repetition the repetition level of the map's first entry
     * @param depth the number of lists around the map
     */
    private void addAttributes(
            int key, AttributeColumns attributes, int owner, int repetition, int depth) {
        int first = attributes.start()[owner];
        int end = attributes.start()[owner + 1];
        int next = repetition;
        for (int a = first; a < end; a++) {
            if (!isRepeated(attributes.key(), a, end)) {
                leaves.get(key).add(next, texts.id(attributes.key()[a]));
                leaves.get(key + 1)
                        .add(next, texts.id(attributes.type()[a], attributes.value()[a]));
                next = depth + 1;
            }
        }
        if (first == end) {
            leaves.get(key).addNone(repetition, depth);
            leaves.get(key + 1).addNone(repetition, depth);
        }
    }

    private static boolean isRepeated(int[] keys, int at, int end) {
        for (int i = at + 1; i < end; i++) {
            if (keys[i] == keys[at]) {
                return true;
            }
        }
        return false;
    }

    private int id(long id, int length) {
        return texts.id(hex(id, length));
    }

    /** Formats a span ID of the given number of bytes in hex. */
    static String hex(long id, int length) {
        return HexFormat.of().toHexDigits(id, 2 * Math.min(8, length));
    }

    private int hex(int string) {
        return texts.id(HexFormat.of().formatHex(columns.strings.get(string)));
    }

    static String kind(int code) {
        return KINDS.getOrDefault(code, KINDS.get(0));
    }

    static String status(int code) {
        return STATUSES.getOrDefault(code, STATUSES.get(0));
    }

    private static long millis(long nanos) {
        return Double.doubleToRawLongBits(Math.max(0, nanos) / 1e6);
    }

    private static long micros(long nanos) {
        return Long.divideUnsigned(nanos, 1000);
    }
}
