package io.tempo.core.index.search;

import io.tempo.core.index.file.IndexFile;
import io.tempo.core.traceql.Intrinsic;
import io.tempo.core.traceql.Operator;

import java.io.IOException;
import java.util.BitSet;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/**
 * Reports the fields whose values an index file leaves out, so that queries have to scan for them.
 */
public final class OmittedFields {

    private OmittedFields() {}

    /** Whether the file has too many fields to name them, and lacks the values of some. */
    public static boolean hasUnnamed(IndexFile file) throws IOException {
        Summary summary = Summary.of(file);
        return summary.fields().isEmpty()
                && summary.coverage().values().cardinality() < file.rowGroups();
    }

    /** The named fields whose values cannot be looked up in some row group, sorted. */
    public static List<String> fields(IndexFile file) throws IOException {
        Summary summary = Summary.of(file);
        return summary.fields().keySet().stream()
                .filter(name -> !rowGroups(summary, name).isEmpty())
                .sorted()
                .toList();
    }

    /** For each field that a condition would look up, the row groups that leave it out, if any. */
    public static Map<String, BitSet> of(IndexFile file, IndexPredicate condition)
            throws IOException {
        Map<String, BitSet> omitted = new TreeMap<>();
        for (String field : lookedUp(condition).toList()) {
            omitted.put(field, rowGroups(Summary.of(file), field));
        }
        omitted.values().removeIf(BitSet::isEmpty);
        return omitted;
    }

    /**
     * The row groups in which a field's values are neither listed nor in the value index. Durations
     * are never in the value index, so they do not count as omitted.
     */
    private static BitSet rowGroups(Summary summary, String name) {
        Summary.Field field = summary.fields().get(name);
        return field == null
                        || FieldNames.DURATIONS.keySet().stream()
                                .map(Intrinsic::text)
                                .anyMatch(name::equals)
                ? new BitSet()
                : RowGroupSets.both(field.presence().unlisted(), field.presence().unhashed());
    }

    private static Stream<String> lookedUp(IndexPredicate condition) {
        return switch (condition) {
            case IndexPredicate.AllOf all ->
                    all.operands().stream().flatMap(OmittedFields::lookedUp);
            case IndexPredicate.AnyOf any ->
                    any.operands().stream().flatMap(OmittedFields::lookedUp);
            case IndexPredicate.Comparison one when one.operator() == Operator.EQUAL ->
                    Stream.of(one.field());
            default -> Stream.of();
        };
    }
}
