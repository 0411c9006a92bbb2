package io.tempo.core.index.rollup;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Builds the groups and counts of one tier of a view. If there are too many groups, it
 * <em>drops</em> a dimension, and merges the groups that differ only in that dimension. Not
 * thread-safe.
 */
final class TierBuilder {

    /** Limits the total length of the groups' strings, since every query reads them all. */
    private static final int MAX_TEXT_CHARS = 1 << 19;

    private final RollupView view;
    private final int maxGroups;
    private final Map<List<Object>, Integer> numbers = new HashMap<>();
    private final Map<String, String> texts = new HashMap<>();
    private List<List<Object>> groups = new ArrayList<>();
    private long textChars;
    private int dropped;

    private final TierCounts counts;

    /** Exemplars and totals; null if the view has none, or they exceeded their memory limit. */
    private PeriodAggregator periods;

    TierBuilder(RollupView view, int maxGroups, TierCounts counts, PeriodAggregator periods) {
        this.view = view;
        this.maxGroups = maxGroups;
        this.counts = counts;
        this.periods = periods;
    }

    /**
     * The dimension values of each group: a String or null for text dimensions, otherwise a Long.
     */
    List<List<Object>> groups() {
        return groups;
    }

    /** The dropped dimensions, as {@link RollupView#bit}s. */
    int dropped() {
        return dropped;
    }

    boolean has(RollupDimension dimension) {
        return (dropped & view.bit(dimension)) == 0;
    }

    /**
     * Returns the ID of the group with these values, creating it if needed. Add a span to a new
     * group before calling {@link #drop}.
     */
    int group(Object[] values) {
        for (int d = 0; d < values.length; d++) {
            if ((dropped & 1 << d) != 0) {
                values[d] = view.dimensions.get(d).blank();
            } else if (values[d] instanceof String text) {
                String known = texts.putIfAbsent(text, text);
                textChars += known == null ? text.length() : 0;
                values[d] = known == null ? text : known;
            }
        }
        return numbers.computeIfAbsent(
                Arrays.asList(values),
                group -> {
                    groups.add(group);
                    return groups.size() - 1;
                });
    }

    /** Counts a span; returns its cell, or null if the tier keeps no exemplars. */
    PeriodAggregator.Cell add(int group, long startNanos, long durationNanos) throws IOException {
        counts.add(group, startNanos, durationNanos);
        if (periods != null && periods.isFull()) {
            periods = null;
        }
        return periods == null ? null : periods.add(group, startNanos, durationNanos);
    }

    boolean isFull() {
        return groups.size() > maxGroups || textChars > MAX_TEXT_CHARS;
    }

    /**
     * Drops dimensions until the tier fits. Prefers the last dimension whose removal halves the
     * number of groups. If there is none, because dimensions are correlated, drops the one with the
     * most values.
     */
    void shrink() {
        while (isFull()) {
            int chosen = -1;
            long most = 0;
            for (int d = view.dimensions.size() - 1; d >= 0; d--) {
                if ((dropped & 1 << d) != 0) {
                    continue;
                }
                if (groups.size() > maxGroups && 2 * groupsWithout(d) <= groups.size()) {
                    chosen = d;
                    break;
                }
                long size = size(d);
                if (size > most) {
                    chosen = d;
                    most = size;
                }
            }
            drop(view.dimensions.get(chosen));
        }
    }

    private int groupsWithout(int dimension) {
        Set<List<Object>> rest = new HashSet<>();
        for (List<Object> group : groups) {
            List<Object> values = new ArrayList<>(group);
            values.set(dimension, null);
            rest.add(values);
        }
        return rest.size();
    }

    /**
     * Returns a dimension's cardinality, or the total length of its values if only the text limit
     * is exceeded.
     */
    private long size(int dimension) {
        return groups.stream()
                .map(group -> group.get(dimension))
                .distinct()
                .mapToLong(value ->
                        groups.size() <= maxGroups && value instanceof String text
                                ? 1L + text.length()
                                : 1)
                .sum();
    }

    /** Drops a dimension, which merges and renumbers the groups. */
    void drop(RollupDimension dimension) {
        List<List<Object>> before = groups;
        dropped |= view.bit(dimension);
        groups = new ArrayList<>();
        numbers.clear();
        texts.clear();
        textChars = 0;
        int[] merged = before.stream().mapToInt(group -> group(group.toArray())).toArray();
        counts.renumber(merged, groups.size());
        if (periods != null) {
            periods.replace(span -> span.in(merged[span.group()]));
        }
    }

    /** Applies {@link PeriodAggregator#fewerExemplars}; empty if the tier keeps no exemplars. */
    Optional<byte[]> fewerExemplars(long maxBytes) {
        return periods == null ? Optional.empty() : periods.fewerExemplars(maxBytes);
    }

    /** Adds this tier's pages for the requested sections, skipping those that cannot be built. */
    void addPages(
            int tier,
            List<RollupSection> sections,
            long maxPageBytes,
            Map<RollupSection, byte[]> pages)
            throws IOException {
        List<RollupLayer> layers =
                Arrays.stream(RollupLayer.values())
                        .filter(layer ->
                                sections.contains(new RollupSection.OfCounts(view, tier, layer)))
                        .toList();
        counts.pages(layers, maxPageBytes)
                .forEach((layer, page) ->
                        pages.put(new RollupSection.OfCounts(view, tier, layer), page));
        if (periods != null && sections.contains(new RollupSection.OfExemplars(view, tier))) {
            pages.put(new RollupSection.OfExemplars(view, tier), periods.exemplars());
        }
        if (periods != null && sections.contains(new RollupSection.OfTotals(view, tier))) {
            pages.put(new RollupSection.OfTotals(view, tier), periods.totals());
        }
    }
}
