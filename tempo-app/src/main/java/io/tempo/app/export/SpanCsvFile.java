package io.tempo.app.export;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.base.Ascii;

import de.siegmar.fastcsv.writer.CsvWriter;

import io.tempo.app.terminal.CommandWarnings;
import io.tempo.core.columns.AttributeColumns;
import io.tempo.core.columns.LogRecordSpans;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.model.ValueType;
import io.tempo.core.otlp.AttributeValue;
import io.tempo.core.otlp.OtlpColumnAppender;

import java.io.BufferedInputStream;
import java.io.BufferedOutputStream;
import java.io.DataInputStream;
import java.io.DataOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.io.OutputStreamWriter;
import java.io.UncheckedIOException;
import java.io.Writer;
import java.math.BigDecimal;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.BitSet;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Writes a CSV file (RFC 4180) for spreadsheets, with a row for each span and a column for each
 * attribute. The header is known only at the end, so the spans are buffered in a temporary file.
 */
final class SpanCsvFile implements TraceOutput {

    /**
     * Matches the positions where a spreadsheet would see the start of a formula. With some
     * regional settings, cells also start at semicolons, tabs and line breaks. It also matches the
     * start of a text, such as an ID, that would lose digits as a number. The web UI has the same
     * rule in {@code csv.ts}.
     */
    static final Pattern MISREAD =
            Pattern.compile(
                    "(?<=^|[;\\x00-\\x1f])(?=[ \"]*[-=+@\\uff0d\\uff1d\\uff0b\\uff20])"
                            + "|^(?=(?:0\\d+|\\d{16,}|\\d+[eE]\\d+)$)");

    /**
     * The longest text in a cell. Excel would spill the rest of a longer one into further cells.
     */
    private static final int MAX_CELL_LENGTH = 32_767;

    private static final int MAX_ATTRIBUTE_COLUMNS = 1000;
    private static final int MAX_FORMATTED_SECONDS = 10_000;

    private static final List<String> HEADINGS =
            List.of(
                    "trace_id",
                    "span_id",
                    "parent_span_id",
                    "service_name",
                    "name",
                    "kind",
                    "start_time",
                    "duration_ms",
                    "status",
                    "status_message",
                    "scope_name",
                    "scope_version");

    private static final DateTimeFormatter SECOND =
            DateTimeFormatter.ofPattern("uuuu-MM-dd HH:mm:ss.").withZone(ZoneOffset.UTC);

    private final OutputStream out;
    private final CommandWarnings notices;
    private final TemporaryFolder folder = TemporaryFolder.create("tempo-export");
    private final Path waiting = folder.path().resolve("spans");
    private final DataOutputStream batches =
            new DataOutputStream(new BufferedOutputStream(Files.newOutputStream(waiting)));
    private long batchCount;
    private final Map<Long, String> seconds = new HashMap<>();

    /** The attributes that have a column, with their scope. */
    private final SortedSet<String> keys = new TreeSet<>();

    SpanCsvFile(OutputStream out, CommandWarnings notices) throws IOException {
        this.out = out;
        this.notices = notices;
    }

    @Override
    public void write(SpanColumns columns, TraceLayout layout) throws IOException {
        BitSet resourceKeys = new BitSet();
        BitSet spanKeys = new BitSet();
        for (int i = 0; i < layout.spanCount; i++) {
            int span = layout.spans[i];
            addKeys(
                    "resource.",
                    columns,
                    columns.resourceAttributes,
                    columns.spanResource[span],
                    resourceKeys);
            if (!LogRecordSpans.isSpan(columns, span)) {
                addKeys("span.", columns, columns.spanAttributes, span, spanKeys);
            }
        }
        byte[] batch = SpanParquetFile.withEvents(columns, layout);
        batches.writeInt(batch.length);
        batches.write(batch);
        batchCount++;
    }

    private void addKeys(
            String scope, SpanColumns columns, AttributeColumns of, int owner, BitSet seen) {
        for (int a = of.start()[owner]; a < of.start()[owner + 1]; a++) {
            if (keys.size() < MAX_ATTRIBUTE_COLUMNS && !seen.get(of.key()[a])) {
                seen.set(of.key()[a]);
                keys.add(scope + columns.strings.text(of.key()[a]));
            }
        }
    }

    @Override
    public void finish() throws IOException {
        batches.close();
        Writer text = new OutputStreamWriter(out, StandardCharsets.UTF_8);
        // Without a byte order mark, Excel assumes the system's code page.
        text.write('\uFEFF');
        try (DataInputStream in =
                new DataInputStream(new BufferedInputStream(Files.newInputStream(waiting)))) {
            CsvWriter csv = CsvWriter.builder().build(text);
            csv.writeRecord(
                    Stream.of(HEADINGS, keys, List.of("other_attributes", "events", "links"))
                            .flatMap(Collection::stream)
                            .map(this::cell)
                            .toList());
            Map<String, Integer> positions = new HashMap<>();
            keys.forEach(key -> positions.put(key, positions.size()));
            for (long batch = 0; batch < batchCount; batch++) {
                SpanColumns columns = OtlpColumnAppender.columnsOf(in.readNBytes(in.readInt()));
                Rows rows = new Rows(columns, positions);
                for (int span = 0; span < columns.spanCount; span++) {
                    csv.writeRecord(rows.of(span));
                }
            }
            csv.flush();
        } catch (UncheckedIOException e) {
            throw e.getCause();
        }
    }

    private String cell(String text) {
        String safe = mayBeMisread(text) ? MISREAD.matcher(text).replaceAll("'") : text;
        if (safe.length() > MAX_CELL_LENGTH) {
            notices.warn("texts were cut to the " + MAX_CELL_LENGTH + " characters of a cell");
        }
        return Ascii.truncate(safe, MAX_CELL_LENGTH, "…");
    }

    /** A cheap precheck for {@link #MISREAD}: returns false only if that pattern cannot match. */
    static boolean mayBeMisread(String text) {
        boolean beginsCell = true;
        boolean isNumber = true;
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            if (beginsCell && "-=+@\uff0d\uff1d\uff0b\uff20".indexOf(c) >= 0) {
                return true;
            }
            beginsCell = c == ';' || c < ' ' || (beginsCell && (c == ' ' || c == '"'));
            // The pattern's "$" also matches before a last line break.
            isNumber =
                    isNumber
                            && ((c >= '0' && c <= '9')
                                    || c == 'e'
                                    || c == 'E'
                                    || (i > 0 && "\n\r\u0085\u2028\u2029".indexOf(c) >= 0));
        }
        return isNumber && !text.isEmpty();
    }

    /** Formats the CSV rows of one batch of spans. */
    private final class Rows {

        private final SpanColumns c;
        private final AttributeTexts texts;

        /** The position of each key among the attributes' columns. */
        private final Map<String, Integer> positions;

        /** Caches each key's column by the key's string ID; -1 if it has no column. */
        private final Map<Integer, Integer> resourcePositions = new HashMap<>();

        private final Map<Integer, Integer> spanPositions = new HashMap<>();

        /** Caches each text's formatted cell by its string ID; null until it is needed. */
        private final String[] cells;

        /** The cell of the previous span's trace. */
        private String traceId;

        Rows(SpanColumns columns, Map<String, Integer> positions) {
            c = columns;
            texts = new AttributeTexts(columns);
            this.positions = positions;
            cells = new String[columns.strings.size()];
        }

        /** Returns the cells of a span. Must be called for each span in order. */
        List<String> of(int span) {
            int resource = c.spanResource[span];
            int scope = c.spanScope[span];
            List<String> row = new ArrayList<>();
            if (span == 0 || c.spanTrace[span] != c.spanTrace[span - 1]) {
                traceId = cell(c.traceId(c.spanTrace[span]).toHex());
            }
            row.add(traceId);
            row.add(cell(SpanTableRowBuilder.hex(c.spanId[span], c.spanIdLength[span])));
            row.add(
                    cell(
                            SpanTableRowBuilder.hex(
                                    c.spanParentId[span], c.spanParentIdLength[span])));
            row.add(text(c.resourceServiceName[resource]));
            row.add(text(c.spanName[span]));
            row.add(SpanTableRowBuilder.kind(c.spanKind[span]));
            row.add(time(c.spanStartNanos[span]));
            row.add(
                    BigDecimal.valueOf(Math.max(0, c.spanDurationNanos[span]), 6)
                            .stripTrailingZeros()
                            .toPlainString());
            row.add(SpanTableRowBuilder.status(c.spanStatusCode[span]));
            row.add(text(c.spanStatusMessage[span]));
            row.add(text(c.scopeName[scope]));
            row.add(text(c.scopeVersion[scope]));
            String[] values = new String[positions.size()];
            Arrays.fill(values, "");
            ObjectNode others = JsonNodeFactory.instance.objectNode();
            addAttributes(
                    "resource.", resourcePositions, c.resourceAttributes, resource, values, others);
            addAttributes("span.", spanPositions, c.spanAttributes, span, values, others);
            Collections.addAll(row, values);
            row.add(cellOf(others));
            row.add(cellOf(events(span)));
            row.add(cellOf(links(span)));
            return row;
        }

        private String cellOf(JsonNode json) {
            return json.isEmpty() ? "" : cell(json.toString());
        }

        /**
         * Adds the attributes that have a column to {@code values}, and the rest to {@code others}.
         */
        private void addAttributes(
                String scope,
                Map<Integer, Integer> positionsInScope,
                AttributeColumns of,
                int owner,
                String[] values,
                ObjectNode others) {
            for (int a = of.start()[owner]; a < of.start()[owner + 1]; a++) {
                int position =
                        positionsInScope.computeIfAbsent(
                                of.key()[a],
                                key -> positions.getOrDefault(scope + c.strings.text(key), -1));
                byte type = of.type()[a];
                if (position >= 0 && type == ValueType.STRING) {
                    values[position] = text((int) of.value()[a]);
                    continue;
                }
                String value = value(of, a);
                if (position < 0) {
                    others.put(scope + c.strings.text(of.key()[a]), value);
                } else {
                    boolean isNumber =
                            type == ValueType.INT
                                    || (type == ValueType.DOUBLE
                                            && Double.isFinite(
                                                    Double.longBitsToDouble(of.value()[a])));
                    values[position] = isNumber ? value : cell(value);
                }
            }
        }

        private ArrayNode events(int span) {
            ArrayNode events = JsonNodeFactory.instance.arrayNode();
            for (int e = c.spanEventStart[span]; e < c.spanEventStart[span + 1]; e++) {
                events.addObject()
                        .put("time", time(c.spanStartNanos[span] + c.eventTimeSinceStartNanos[e]))
                        .put("name", c.strings.text(c.eventName[e]))
                        .set("attributes", json(c.eventAttributes, e));
            }
            return events;
        }

        private ArrayNode links(int span) {
            ArrayNode links = JsonNodeFactory.instance.arrayNode();
            for (int l = c.spanLinkStart[span]; l < c.spanLinkStart[span + 1]; l++) {
                links.addObject()
                        .put("trace_id", HexFormat.of().formatHex(c.strings.get(c.linkTraceId[l])))
                        .put("span_id", HexFormat.of().formatHex(c.strings.get(c.linkSpanId[l])))
                        .set("attributes", json(c.linkAttributes, l));
            }
            return links;
        }

        private ObjectNode json(AttributeColumns of, int owner) {
            ObjectNode json = JsonNodeFactory.instance.objectNode();
            for (int a = of.start()[owner]; a < of.start()[owner + 1]; a++) {
                json.put(c.strings.text(of.key()[a]), value(of, a));
            }
            return json;
        }

        /**
         * Formats an attribute's value. Maps and mixed lists are plain JSON, not OTLP's JSON as in
         * Parquet exports.
         */
        private String value(AttributeColumns of, int attribute) {
            byte type = of.type()[attribute];
            long value = of.value()[attribute];
            if (type != ValueType.OTHER) {
                return texts.text(type, value);
            }
            byte[] encoded = c.strings.get((int) value);
            return AttributeValue.text(encoded, 0, encoded.length);
        }

        private String text(int string) {
            if (string >= 0 && cells[string] == null) {
                cells[string] = cell(c.strings.text(string));
            }
            return string < 0 ? "" : cells[string];
        }
    }

    /**
     * Formats a time, and caches its second. Formatting costs as much as the rest of a row, and
     * most spans share their second with others.
     */
    private String time(long nanos) {
        long millis = Long.divideUnsigned(nanos, 1_000_000);
        if (seconds.size() > MAX_FORMATTED_SECONDS) {
            seconds.clear();
        }
        return seconds.computeIfAbsent(
                        millis / 1000, second -> SECOND.format(Instant.ofEpochSecond(second)))
                + Long.toString(1000 + millis % 1000).substring(1);
    }

    @Override
    public void close() throws IOException {
        try (folder) {
            batches.close();
        }
    }
}
