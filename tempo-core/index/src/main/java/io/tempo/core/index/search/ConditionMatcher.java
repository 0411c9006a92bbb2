package io.tempo.core.index.search;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.search.IndexPredicate.Comparison;
import io.tempo.core.model.ValueType;
import io.tempo.core.storage.Concurrently;
import io.tempo.core.traceql.Operator;
import io.tempo.core.traceql.Static;

import java.io.IOException;
import java.util.BitSet;
import java.util.Comparator;
import java.util.List;

/**
 * Finds the row groups of a file in which a condition may hold. It may keep a row group wrongly,
 * but never drops one wrongly. A comparison reads at most a page of values and a page of the value
 * index. Thread-safe.
 */
final class ConditionMatcher {
    /** The most operands of an {@code AnyOf} whose pages are read at the same time. */
    private static final int CONCURRENT_ALTERNATIVES = 8;

    /** From this magnitude on, different integers can become the same 64-bit float. */
    private static final double INEXACT = 0x1p53;

    private static final int ALL_STRIPES = (1 << Stripes.COUNT) - 1;

    private final IndexFile file;
    private final Summary summary;

    ConditionMatcher(IndexFile file) throws IOException {
        this.file = file;
        this.summary = Summary.of(file);
    }

    /** The given row groups in which the condition may hold; a new set. */
    BitSet matching(IndexPredicate condition, BitSet among) throws IOException {
        if (among.isEmpty()) {
            return new BitSet();
        }
        return switch (condition) {
            case IndexPredicate.AllOf all -> allOf(all.operands(), among);
            case IndexPredicate.AnyOf any -> anyOf(any.operands(), among);
            case IndexPredicate.Exists exists -> {
                BitSet kept = RowGroupSets.without(among, summary.coverage().fields());
                kept.or(RowGroupSets.both(among, presence(exists.field()).present()));
                yield kept;
            }
            case IndexPredicate.HasThreshold _ ->
                    RowGroupSets.without(among, presence(FieldNames.UNSAMPLED).present());
            case Comparison comparison -> compare(comparison, among);
            case IndexPredicate.HasValueHash valueHash ->
                    byValueHashes(hash(valueHash.value()), among, among);
            case IndexPredicate.HasWords words -> WordMatcher.matching(file, words.words(), among);
            case IndexPredicate.HasTrace trace ->
                    byValueHashes(
                            ValueIndex.hash(trace.id()), among, summary.coverage().traceIds());
        };
    }

    private BitSet allOf(List<IndexPredicate> operands, BitSet among) throws IOException {
        BitSet kept = RowGroupSets.copy(among);
        for (IndexPredicate operand :
                operands.stream().sorted(Comparator.comparing(each -> !isRare(each))).toList()) {
            kept = matching(operand, kept);
        }
        return kept;
    }

    /**
     * Whether a condition probably excludes nearly all row groups. Such conditions are tested
     * first, so that the pages for the others need not be read.
     */
    private boolean isRare(IndexPredicate condition) {
        return switch (condition) {
            case IndexPredicate.AllOf all -> all.operands().stream().anyMatch(this::isRare);
            case IndexPredicate.AnyOf any -> any.operands().stream().allMatch(this::isRare);
            case IndexPredicate.Exists exists -> presence(exists.field()).present().isEmpty();
            case Comparison comparison -> {
                FieldPresence field = presence(comparison.field());
                yield comparison.operator() == Operator.EQUAL
                        && field.present().equals(field.unlisted());
            }
            case IndexPredicate.HasWords _, IndexPredicate.HasThreshold _ -> false;
            case IndexPredicate.HasTrace _, IndexPredicate.HasValueHash _ -> true;
        };
    }

    private BitSet anyOf(List<IndexPredicate> operands, BitSet among) throws IOException {
        BitSet kept = new BitSet();
        Concurrently.forEach(
                operands,
                CONCURRENT_ALTERNATIVES,
                operand -> {
                    BitSet matching = matching(operand, among);
                    synchronized (kept) {
                        kept.or(matching);
                    }
                });
        return kept;
    }

    private FieldPresence presence(String name) {
        Summary.Field field = summary.fields().get(name);
        return field == null ? new FieldPresence() : field.presence();
    }

    private BitSet compare(Comparison comparison, BitSet among) throws IOException {
        FieldPresence field = presence(comparison.field());
        BitSet present = RowGroupSets.both(among, field.present());
        BitSet unlisted = RowGroupSets.both(present, field.unlisted());
        BitSet unknown = RowGroupSets.without(among, summary.coverage().fields());

        BitSet kept = byValues(comparison, RowGroupSets.without(present, unlisted));
        if (comparison.operator() == Operator.REGEX) {
            kept.or(RowGroupSets.both(present, field.encoded()));
        }
        BitSet hashed = hashed(comparison, among);
        kept.or(byValueHashes(hash(comparison.literal()), hashed, hashed));
        unlisted.andNot(hashed);
        kept.or(
                comparison.text() != null
                        ? RowGroupSets.both(unlisted, field.text())
                        : byBounds(comparison, unlisted));
        kept.or(RowGroupSets.without(unknown, hashed));
        return kept;
    }

    /** The given row groups for which a comparison is looked up in the value index. */
    private BitSet hashed(Comparison comparison, BitSet among) {
        if (comparison.operator() != Operator.EQUAL || FieldNames.isDuration(comparison.field())) {
            return new BitSet();
        }
        FieldPresence field = presence(comparison.field());
        BitSet hashed = RowGroupSets.without(field.unlisted(), field.unhashed());
        hashed.or(RowGroupSets.without(summary.coverage().values(), summary.coverage().fields()));
        hashed.and(among);
        return hashed;
    }

    /**
     * The stripes of a row group in which a condition may hold, with a bit for each stripe. All
     * operands of a condition hold within one trace, and so within one stripe.
     */
    int stripes(IndexPredicate condition, int rowGroup) throws IOException {
        BitSet only = new BitSet();
        only.set(rowGroup);
        return switch (condition) {
            case IndexPredicate.AllOf all -> {
                int stripes = ALL_STRIPES;
                for (IndexPredicate operand : all.operands()) {
                    stripes &= stripes(operand, rowGroup);
                }
                yield stripes;
            }
            case IndexPredicate.AnyOf any -> {
                int stripes = 0;
                for (IndexPredicate operand : any.operands()) {
                    stripes |= stripes(operand, rowGroup);
                }
                yield stripes;
            }
            case Comparison comparison when !hashed(comparison, only).isEmpty() ->
                    stripes(hash(comparison.literal()), rowGroup);
            case IndexPredicate.HasValueHash valueHash ->
                    stripes(hash(valueHash.value()), rowGroup);
            case IndexPredicate.HasTrace trace when summary.coverage().traceIds().get(rowGroup) ->
                    stripes(ValueIndex.hash(trace.id()), rowGroup);
            default -> matching(condition, only).isEmpty() ? 0 : ALL_STRIPES;
        };
    }

    private int stripes(long hash, int rowGroup) throws IOException {
        int stripes = 0;
        for (long valueHash : ValueHashSet.find(file, hash)) {
            if (ValueIndex.rowGroupOf(valueHash) == rowGroup) {
                int stripe = ValueIndex.stripeOf(valueHash);
                stripes |= stripe == ValueIndex.ANY_STRIPE ? ALL_STRIPES : 1 << (stripe - 1);
            }
        }
        return stripes;
    }

    private static long hash(Static literal) {
        return switch (literal) {
            case Static.StringValue(String value) -> {
                byte[] text = value.getBytes(UTF_8);
                yield ValueIndex.hash(text, 0, text.length);
            }
            case Static.BooleanValue(boolean value) -> ValueIndex.hash(value);
            default -> ValueIndex.hash(literal.number());
        };
    }

    /**
     * Keeps the row groups of {@code among} for which the value index has the hash, and those that
     * are not in {@code hashed}, about which the value index says nothing.
     */
    private BitSet byValueHashes(long hash, BitSet among, BitSet hashed) throws IOException {
        BitSet kept = RowGroupSets.without(among, hashed);
        if (among.intersects(hashed)) {
            ValueHashSet.find(file, hash)
                    .forEach(valueHash -> kept.set(ValueIndex.rowGroupOf(valueHash)));
            kept.and(among);
        }
        return kept;
    }

    private BitSet byValues(Comparison comparison, BitSet listed) throws IOException {
        BitSet kept = new BitSet();
        if (!listed.isEmpty()) {
            summary.values(file, comparison.field())
                    .values()
                    .forEach((value, rowGroups) -> {
                        if (rowGroups.intersects(listed) && mayHold(comparison, value)) {
                            kept.or(rowGroups);
                        }
                    });
            kept.and(listed);
        }
        return kept;
    }

    private BitSet byBounds(Comparison comparison, BitSet unlisted) throws IOException {
        if (unlisted.isEmpty() || !comparison.literal().type().isNumeric()) {
            return unlisted;
        }
        BitSet kept = new BitSet();
        summary.values(file, comparison.field())
                .bounds()
                .forEach((rowGroup, bounds) ->
                        kept.set(rowGroup, mayHold(comparison, bounds.min(), bounds.max())));
        kept.and(unlisted);
        return kept;
    }

    private static boolean mayHold(Comparison comparison, ScalarValue value) {
        return switch (comparison.literal()) {
            case Static.StringValue _ ->
                    value.type() == ValueType.STRING
                            && comparison.text().test(value.text().toByteArray());
            case Static.BooleanValue(boolean wanted) ->
                    value.type() == ValueType.BOOL && (value.bits() != 0) == wanted;
            default -> value.isNumber() && mayHold(comparison, value.number(), value.number());
        };
    }

    /**
     * Whether a comparison may hold for some number from {@code min} to {@code max}. Rounding to
     * floats keeps the order of numbers, but can make large ones equal.
     */
    private static boolean mayHold(Comparison comparison, double min, double max) {
        double literal = comparison.literal().number();
        boolean isExact = Math.abs(literal) < INEXACT;
        return switch (comparison.operator()) {
            case LESS -> isExact ? min < literal : min <= literal;
            case LESS_EQUAL -> min <= literal;
            case GREATER -> isExact ? max > literal : max >= literal;
            case GREATER_EQUAL -> max >= literal;
            default -> min <= literal && literal <= max;
        };
    }
}
