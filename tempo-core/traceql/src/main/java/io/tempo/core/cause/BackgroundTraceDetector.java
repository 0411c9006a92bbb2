package io.tempo.core.cause;

import io.tempo.core.columns.LogRecordSpans;
import io.tempo.core.columns.RequestOutcomes;
import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.names.NameDictionary;
import io.tempo.core.traceql.SpanKind;

import java.util.List;
import java.util.function.IntPredicate;
import java.util.function.IntUnaryOperator;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Recognizes background traces, which are not counted as requests because nobody asked for them.
 * Such a trace is a lone call or connection, as when a worker polls its queue or a pool reconnects.
 * A call from a browser or a phone is a request, even if no server answers it. Not thread-safe.
 */
public final class BackgroundTraceDetector {

    private static final Pattern CONNECTION =
            Pattern.compile("(?i)(.*[. :_-])?(re)?connect(ion)?|dns[. ]\\w+|tls[. ]handshake");

    /**
     * A resource is a browser or a phone if it has one of these attributes, or if its SDK's
     * language is one of {@link #DEVICE_LANGUAGES}.
     */
    private static final List<String> DEVICE_KEYS =
            List.of("browser.language", "browser.platform", "device.model.identifier", "device.id");

    private static final String LANGUAGE = "telemetry.sdk.language";

    private static final List<String> DEVICE_LANGUAGES = List.of("webjs", "swift", "dart");

    /** The columns that tell whether a resource is a browser or a phone. */
    static final List<TableColumn> COLUMNS =
            Stream.concat(DEVICE_KEYS.stream(), Stream.of(LANGUAGE))
                    .<TableColumn>map(
                            key -> new TableColumn.Attribute(AttributeScope.RESOURCE, key, true))
                    .toList();

    private final TraceTable table;
    private final long[] kinds;
    private final long[] parentIds;
    private final int[] names;
    private final IntPredicate isLogged;
    private final IntUnaryOperator connections;
    private final IntUnaryOperator devices;
    private final IntUnaryOperator deviceLanguages;

    public BackgroundTraceDetector(TraceTable table) {
        this.table = table;
        NameDictionary list = new NameDictionary();
        StringColumn sent = table.strings(StringField.SPAN_NAME);
        kinds = table.numbers(NumberField.SPAN_KIND);
        parentIds = table.numbers(NumberField.SPAN_PARENT_ID);
        names = sent.ids();
        isLogged = LogRecordSpans.spansOf(table);
        connections =
                list.mapping(
                        sent.strings(), name -> CONNECTION.matcher(name).matches() ? name : "");
        devices = list.attribute(table, AttributeScope.RESOURCE, DEVICE_KEYS, _ -> "device");
        deviceLanguages =
                list.attribute(
                        table,
                        AttributeScope.RESOURCE,
                        List.of(LANGUAGE),
                        language -> DEVICE_LANGUAGES.contains(language) ? language : "");
    }

    /**
     * Returns whether the trace at the given position in the table is a background trace. It must
     * have a root, and consist only of calls and connections of one service that is not a browser
     * or a phone. There may be several such spans, since one library often wraps another.
     */
    public boolean isTrace(int trace) {
        int first = -1;
        int root = -1;
        int[] firstSpan = table.traceSpanStart();
        for (int span = firstSpan[trace]; span < firstSpan[trace + 1]; span++) {
            if (isLogged.test(span)) {
                continue;
            }
            first = first < 0 ? span : first;
            if (!isCallOrConnection(span) || !RequestOutcomes.haveSameService(table, first, span)) {
                return false;
            }
            root = parentIds[span] == 0 ? span : root;
        }
        return root >= 0 && !isOnDevice(root);
    }

    /** Returns whether a span comes from a browser or a phone. */
    boolean isOnDevice(int span) {
        int resource = table.spanResource()[span];
        return devices.applyAsInt(resource) != NameDictionary.NONE
                || deviceLanguages.applyAsInt(resource) != NameDictionary.NONE;
    }

    private boolean isCallOrConnection(int span) {
        return kinds[span] == SpanKind.CLIENT.code()
                || (kinds[span] != SpanKind.SERVER.code()
                        && connections.applyAsInt(names[span]) != NameDictionary.NONE);
    }
}
