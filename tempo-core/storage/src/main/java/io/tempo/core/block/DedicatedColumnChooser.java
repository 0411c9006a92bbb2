package io.tempo.core.block;

import io.tempo.core.columns.AttributeColumns;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.AttributeScope;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Chooses the attributes that get columns of their own, for a tenant that has none configured:
 * {@link DedicatedColumns#DEFAULTS}, and those that many spans, resources or events have. A column
 * takes less space than entries of the generic list, and a query reads nothing else for it.
 *
 * <p>Blocks with the same columns cost less to merge. So a choice stays until it lacks a frequent
 * attribute or has many unused columns. The first choice depends only on the spans, so all writers
 * make the same one. Thread-safe.
 *
 * <p>The choice begins with 14 well-known attributes, and is revised for each vParquet5 block of at
 * least 1,000 spans. An attribute keeps its column while at least one in 200 spans, resources or
 * events has it.
 *
 * <p>A name has at most one column in a scope, because Tempo identifies columns by scope and name.
 * If an attribute occurs both as a string and as an integer, the more frequent type gets the
 * column. Blocks of releases before 0.3 may have both columns. They are read correctly, and
 * compaction rewrites them.
 */
public final class DedicatedColumnChooser {

    /** The fewest spans that make a representative sample. */
    private static final int MIN_SPANS = 1_000;

    /** An attribute is frequent if one in this many spans, resources or events has it. */
    private static final int FREQUENT_ONE_IN = 20;

    /** A rarer attribute loses its column, because even an empty column stores levels. */
    private static final int RARE_ONE_IN = 200;

    /** One in this many columns may be unused. */
    private static final int UNUSED_ONE_IN = 4;

    /** An attribute replaces another only if it is this many times as frequent. */
    private static final int MORE_FREQUENT = 2;

    private List<DedicatedColumn> chosen = DedicatedColumns.DEFAULTS;

    /** The columns for a block of these spans. */
    public synchronized List<DedicatedColumn> of(BlockVersion version, SpanColumns spans) {
        if (version != BlockVersion.VPARQUET5 || spans.spanCount < MIN_SPANS) {
            return chosen;
        }
        List<Owners> scopes =
                List.of(
                        new Owners(
                                AttributeScope.RESOURCE,
                                spans.resourceAttributes,
                                spans.resourceCount),
                        new Owners(AttributeScope.SPAN, spans.spanAttributes, spans.spanCount),
                        new Owners(
                                AttributeScope.EVENT, spans.eventAttributes, spans.eventCount()));
        List<DedicatedColumn> next = new ArrayList<>();
        for (DedicatedColumn.Type type : DedicatedColumn.Type.values()) {
            for (Owners owners : scopes) {
                next.addAll(choose(owners, type, version.dedicatedCapacity(type), spans));
            }
        }
        int unused = chosen.size() - next.size();
        if (!chosen.containsAll(next) || unused * UNUSED_ONE_IN > chosen.size()) {
            chosen = List.copyOf(next);
        }
        return chosen;
    }

    /** The spans, resources or events, with their attributes. */
    private record Owners(AttributeScope scope, AttributeColumns attributes, int count) {}

    private List<DedicatedColumn> choose(
            Owners owners, DedicatedColumn.Type type, int room, SpanColumns spans) {
        Map<DedicatedColumn, Integer> counts = counts(owners, type, spans);
        List<DedicatedColumn> columns = new ArrayList<>();
        for (DedicatedColumn column : chosen) {
            long count = counts.getOrDefault(column, 0);
            if (count > 0 && count * RARE_ONE_IN >= owners.count) {
                columns.add(column); // of this scope and type, or it would have no count
            }
        }
        List<DedicatedColumn> more = new ArrayList<>();
        counts.forEach((column, count) -> {
            if ((long) count * FREQUENT_ONE_IN >= owners.count && !columns.contains(column)) {
                more.add(column);
            }
        });
        more.sort(
                Comparator.comparingInt((DedicatedColumn column) -> -counts.get(column))
                        .thenComparing(DedicatedColumn::name));
        List<DedicatedColumn> added = new ArrayList<>();
        for (DedicatedColumn column : more) {
            if (columns.size() + added.size() == room) {
                DedicatedColumn rarest = rarest(columns, counts);
                if (rarest == null
                        || counts.getOrDefault(rarest, 0) * MORE_FREQUENT > counts.get(column)) {
                    break;
                }
                columns.remove(rarest);
            }
            added.add(column);
        }
        // Sorted by name, so that small changes in the counts keep the order.
        added.sort(Comparator.comparing(DedicatedColumn::name));
        columns.addAll(added);
        return columns;
    }

    private static DedicatedColumn rarest(
            List<DedicatedColumn> columns, Map<DedicatedColumn, Integer> counts) {
        return columns.stream()
                .min(Comparator.comparingInt(column -> counts.getOrDefault(column, 0)))
                .orElse(null);
    }

    /** How many values of a type there are of each attribute that can have a column. */
    private Map<DedicatedColumn, Integer> counts(
            Owners owners, DedicatedColumn.Type type, SpanColumns spans) {
        DedicatedColumn.Type otherType =
                type == DedicatedColumn.Type.STRING
                        ? DedicatedColumn.Type.INT
                        : DedicatedColumn.Type.STRING;
        int[] byKey = countByKey(owners, type.valueType());
        int[] ofOtherType = countByKey(owners, otherType.valueType());
        Map<DedicatedColumn, Integer> counts = new HashMap<>();
        for (int key = 0; key < byKey.length; key++) {
            // Rare keys can be neither kept nor chosen, and there may be 100,000 of them.
            boolean isRare = byKey[key] == 0 || (long) byKey[key] * RARE_ONE_IN < owners.count;
            if (!isRare && spans.strings.length(key) > 0) {
                String name = spans.strings.text(key);
                boolean isService =
                        owners.scope == AttributeScope.RESOURCE
                                && name.equals(TraceTable.SERVICE_NAME); // has one anyway
                DedicatedColumn column = new DedicatedColumn(owners.scope, name, type);
                DedicatedColumn other = new DedicatedColumn(owners.scope, name, otherType);
                if (!isService
                        && (ofOtherType[key] == 0
                                || weight(column, byKey[key]) > weight(other, ofOtherType[key]))) {
                    counts.put(column, byKey[key]);
                }
            }
        }
        return counts;
    }

    /**
     * Decides between the two types of one name, because Tempo allows a name one column per scope.
     * The current column counts more, and integers win a tie.
     */
    private long weight(DedicatedColumn column, int count) {
        long weighted = chosen.contains(column) ? (long) MORE_FREQUENT * count : count;
        return 2 * weighted + (column.type() == DedicatedColumn.Type.INT ? 1 : 0);
    }

    /**
     * Counts the attributes of a type, indexed by the key's string ID. The array is short, since
     * keys are among the first strings.
     */
    private static int[] countByKey(Owners owners, byte type) {
        int[] keys = owners.attributes.key();
        byte[] types = owners.attributes.type();
        int entries = owners.attributes.start()[owners.count];
        int[] byKey = new int[0];
        for (int i = 0; i < entries; i++) {
            int key = keys[i];
            if (key >= byKey.length) {
                byKey = Arrays.copyOf(byKey, Math.max(key + 1, 2 * byKey.length));
            }
            byKey[key] += ((types[i] ^ type) - 1) >>> 31; // 1 if equal, without a branch
        }
        return byKey;
    }
}
