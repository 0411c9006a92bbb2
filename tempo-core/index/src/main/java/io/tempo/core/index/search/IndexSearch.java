package io.tempo.core.index.search;

import com.google.common.collect.Maps;

import io.tempo.core.columns.LogRecordSpans;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.search.TagNames;
import io.tempo.core.search.TagValues;
import io.tempo.core.traceql.FieldExpression.Field;
import io.tempo.core.traceql.FieldExpression.IntrinsicField;
import io.tempo.core.traceql.Intrinsic;
import io.tempo.core.traceql.Operator;
import io.tempo.core.traceql.TraceQl;

import java.io.IOException;
import java.util.BitSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Asks an index file which row groups can match a query, and which tag names and values they have.
 * Row groups are numbered as in the file, and sets that are passed in are not changed. Methods
 * throw {@link IOException} if a page cannot be read. Thread-safe.
 */
public final class IndexSearch {
    private final IndexFile file;

    /** Whether traces or span starts have to lie in the window of a query. */
    public enum Overlap {
        /** Any moment between the start and the end of a trace, as in searches. */
        TRACES,
        /** The start of a span, as in metrics queries. */
        SPAN_STARTS
    }

    /** A window in unix nanoseconds, both ends included. Two zeros are no window. */
    public record Window(long startNanos, long endNanos, Overlap overlap) {
        /** The window that excludes nothing. */
        public static final Window NONE = new Window(0, 0, Overlap.TRACES);

        private boolean excludesNothing() {
            return startNanos < 0 || endNanos <= 0 || endNanos < startNanos;
        }
    }

    public IndexSearch(IndexFile file) {
        this.file = file;
    }

    /** Whether any row group may have a span with the name of log records. */
    public boolean mayHaveLogRecords() throws IOException {
        IndexPredicate named =
                IndexPredicates.of(
                        TraceQl.parseAndValidate("{ " + LogRecordSpans.CONDITION + " }"));
        return isIn(file) && !matching(allRowGroups(), Window.NONE, named).isEmpty();
    }

    /** Whether a file has a summary. */
    public static boolean isIn(IndexFile file) {
        return file.pageCount(Summary.PART) > 0;
    }

    private BitSet allRowGroups() {
        BitSet all = new BitSet();
        all.set(0, file.rowGroups());
        return all;
    }

    /** The given row groups that have data in a window, and where a condition may hold. */
    public BitSet matching(BitSet among, Window window, IndexPredicate condition)
            throws IOException {
        BitSet kept = RowGroupSets.copy(among);
        for (int g = among.nextSetBit(0); g >= 0; g = among.nextSetBit(g + 1)) {
            kept.set(g, endNanos(g, window) >= 0);
        }
        return condition.equals(IndexPredicate.ALWAYS) || kept.isEmpty()
                ? kept
                : new ConditionMatcher(file).matching(condition, kept);
    }

    /**
     * For each of the {@linkplain #matching matching} row groups that is divided into stripes, the
     * range of stripes in which a condition may hold.
     */
    public Map<Integer, Stripes> stripes(BitSet matching, IndexPredicate condition)
            throws IOException {
        ConditionMatcher matcher = new ConditionMatcher(file);
        BitSet striped = RowGroupSets.both(matching, Summary.of(file).coverage().striped());
        Map<Integer, Stripes> found = new HashMap<>();
        for (int g = striped.nextSetBit(0); g >= 0; g = striped.nextSetBit(g + 1)) {
            int bits = matcher.stripes(condition, g);
            if (bits != 0) {
                found.put(
                        g,
                        new Stripes(
                                Integer.numberOfTrailingZeros(bits),
                                ValueHashList.bitLength(bits)));
            }
        }
        return found;
    }

    /**
     * A time, in unix nanoseconds, after which a row group has no data within a window; -1 if it
     * has no data in the window at all.
     */
    public long endNanos(int rowGroup, Window window) throws IOException {
        if (window.excludesNothing()) {
            return Long.MAX_VALUE;
        }
        RowGroupTimes times = TimesPart.of(file).get(rowGroup);
        TimeRanges ranges = window.overlap == Overlap.TRACES ? times.traces() : times.spanStarts();
        return ranges.lastEndWithin(window.startNanos, window.endNanos);
    }

    /** The duration of the longest trace in nanoseconds, for the row groups where it is known. */
    public Map<Integer, Long> longestTraces() throws IOException {
        Summary summary = Summary.of(file);
        String name = Intrinsic.TRACE_DURATION.text();
        return summary.fields().containsKey(name)
                ? Maps.transformValues(
                        summary.values(file, name).bounds(), bounds -> (long) bounds.max())
                : Map.of();
    }

    /**
     * The given row groups whose tags the summary can report for a window: all their traces overlap
     * the window, and the summary has exactly their tags.
     */
    public BitSet withTagsWithin(BitSet among, Window window) throws IOException {
        List<RowGroupTimes> times = TimesPart.of(file);
        BitSet kept = RowGroupSets.both(among, Summary.of(file).coverage().tags());
        for (int g = kept.nextSetBit(0); g >= 0; g = kept.nextSetBit(g + 1)) {
            kept.set(g, times.get(g).isWithin(window.startNanos, window.endNanos));
        }
        return kept;
    }

    /**
     * Adds the names of the tags of some row groups.
     *
     * @param rowGroups from {@link #withTagsWithin}
     * @return the row groups that no longer need a scan
     */
    public BitSet collect(BitSet rowGroups, TagNames names) throws IOException {
        Map<String, Summary.Field> fields = Summary.of(file).fields();
        for (AttributeScope scope : names.scopes()) {
            String prefix = FieldNames.prefix(scope);
            fields.forEach((name, field) -> {
                if (name.startsWith(prefix) && field.presence().present().intersects(rowGroups)) {
                    names.add(scope, name.substring(prefix.length()));
                }
            });
        }
        return RowGroupSets.copy(rowGroups);
    }

    /** The given row groups that may have a name which has not been collected. */
    public BitSet withOtherThan(BitSet among, TagNames names) throws IOException {
        Summary summary = Summary.of(file);
        BitSet kept = RowGroupSets.without(among, summary.coverage().fields());
        for (AttributeScope scope : names.scopes()) {
            String prefix = FieldNames.prefix(scope);
            summary.fields()
                    .forEach((name, field) -> {
                        if (name.startsWith(prefix)
                                && !names.knows(scope, name.substring(prefix.length()))) {
                            kept.or(field.presence().present());
                        }
                    });
        }
        kept.and(among);
        return kept;
    }

    /** Collects the values of a tag, like {@link #collect(BitSet, TagNames)}. */
    public BitSet collect(BitSet rowGroups, TagValues values) throws IOException {
        if (needsScan(values)) {
            return new BitSet();
        }
        Summary summary = Summary.of(file);
        List<String> names = names(summary, values.field());
        BitSet listed = RowGroupSets.copy(rowGroups);
        names.forEach(name -> listed.andNot(summary.fields().get(name).presence().unlisted()));
        for (String name : listed.isEmpty() ? List.<String>of() : names) {
            summary.values(file, name)
                    .values()
                    .forEach((value, having) -> {
                        if (having.intersects(listed)) {
                            values.add(value.toTagValue());
                        }
                    });
        }
        return listed;
    }

    /** The given row groups that may have a value which has not been collected. */
    public BitSet withOtherThan(BitSet among, TagValues values) throws IOException {
        if (needsScan(values)) {
            return RowGroupSets.copy(among);
        }
        Summary summary = Summary.of(file);
        BitSet kept = RowGroupSets.without(among, summary.coverage().fields());
        for (String name : names(summary, values.field())) {
            FieldPresence field = summary.fields().get(name).presence();
            kept.or(field.unlisted());
            if (RowGroupSets.without(among, kept).intersects(field.present())) {
                summary.values(file, name)
                        .values()
                        .forEach((value, having) -> {
                            if (!values.knows(value.toTagValue())) {
                                kept.or(having);
                            }
                        });
            }
        }
        kept.and(among);
        return kept;
    }

    /**
     * The given row groups of a day file for which the blocks' own indexes can decide a condition
     * better, because they list values for which the day file had no room.
     */
    public BitSet withLostValues(BitSet among, IndexPredicate condition) throws IOException {
        UnlistedValues lost = UnlistedValues.of(file);
        return switch (condition) {
            case IndexPredicate.AllOf all -> withLostValues(among, all.operands());
            case IndexPredicate.AnyOf any -> withLostValues(among, any.operands());
            case IndexPredicate.Comparison one when one.operator() == Operator.EQUAL -> {
                Summary summary = Summary.of(file);
                Summary.Field field = summary.fields().get(one.field());
                BitSet unhashed =
                        field == null
                                ? RowGroupSets.without(among, summary.coverage().values())
                                : RowGroupSets.both(among, field.presence().unhashed());
                yield lost.among(unhashed, List.of(one.field()));
            }
            case IndexPredicate.Comparison one -> lost.among(among, List.of(one.field()));
            case IndexPredicate.HasWords _ ->
                    lost.among(among, List.copyOf(lost.fields().keySet()));
            case IndexPredicate.Exists _, IndexPredicate.HasThreshold _ ->
                    lost.among(among, List.of());
            case IndexPredicate.HasTrace _, IndexPredicate.HasValueHash _ -> new BitSet();
        };
    }

    private BitSet withLostValues(BitSet among, List<IndexPredicate> conditions)
            throws IOException {
        BitSet lost = new BitSet();
        for (IndexPredicate condition : conditions) {
            lost.or(withLostValues(among, condition));
        }
        return lost;
    }

    /** The given row groups of a day file whose own indexes list more values of a tag. */
    public BitSet withLostValues(BitSet among, TagValues values) throws IOException {
        return UnlistedValues.of(file).among(among, names(Summary.of(file), values.field()));
    }

    /** The given row groups of a day file whose own indexes list more names of tags. */
    public BitSet withLostNames(BitSet among) throws IOException {
        return UnlistedValues.of(file).among(among, List.of());
    }

    /** Whether spans have values of a tag that no summary lists, such as {@code span:outcome}. */
    private static boolean needsScan(TagValues values) {
        return values.dependsOnData() && FieldNames.of(values.field()).isEmpty();
    }

    /**
     * The names of the summary's fields that hold the values of a tag. Of the intrinsics, only
     * those with text values have such a field.
     */
    private static List<String> names(Summary summary, Field tag) {
        if (tag instanceof IntrinsicField field
                && !FieldNames.TEXTS.containsKey(field.intrinsic())) {
            return List.of();
        }
        return FieldNames.of(tag).stream().filter(summary.fields()::containsKey).toList();
    }
}
