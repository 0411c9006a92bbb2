package io.tempo.core.index.rollup;

import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.rows.SpanConditionEvaluator;
import io.tempo.core.traceql.engine.Bits;
import io.tempo.core.traceql.engine.TableEvaluation;
import io.tempo.core.traceql.metrics.ExemplarSlots;
import io.tempo.core.traceql.metrics.PreaggregatedInput;
import io.tempo.core.traceql.metrics.TimeAxis;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.function.IntUnaryOperator;

/**
 * Reads the counts and exemplars of one metrics function from a rollup or a sum. Not thread-safe.
 */
final class RollupFunctionReader {

    /** At least one in this many of a block's exemplar slots must be filled. */
    private static final long MIN_SLOT_PART = 3;

    private final RollupViewQuery query;
    private final TimeAxis axis;
    private final HourlyTimeBounds timeline;
    private final RollupGroups groups;
    private final TableEvaluation evaluation;
    private final Bits selected;

    /** The sections to read, with their page numbers. */
    private final Map<RollupSection, Integer> needed = new LinkedHashMap<>();

    private List<ExemplarCandidate> exemplars = List.of();
    private boolean lacksExemplars;

    private RollupFunctionReader(
            RollupViewQuery query, TimeAxis axis, HourlyTimeBounds timeline, RollupGroups groups) {
        this.query = query;
        this.axis = axis;
        this.timeline = timeline;
        this.groups = groups;
        this.evaluation = SpanConditionEvaluator.evaluate(query.filter(), groups.table());
        this.selected = evaluation.candidates();
    }

    /** Which data to read from a rollup. */
    enum Use {
        ALL,
        COUNTS,
        EXEMPLARS
    }

    /** Chooses the smallest sections that give the exact values; empty if some are missing. */
    static Optional<RollupFunctionReader> plan(
            RollupViewQuery query,
            TimeAxis axis,
            RollupReader rollups,
            int number,
            RollupDirectory directory,
            Use use) {
        RollupGroups groups = directory.views().get(query.view());
        if (groups == null) {
            return Optional.empty();
        }
        RollupFunctionReader reading =
                new RollupFunctionReader(query, axis, directory.timeline(), groups);
        for (int tier = 0; tier < query.view().tiers(); tier++) {
            if (reading.lacksDimension(tier)) {
                return Optional.empty();
            }
            if (!reading.selected.any(groups.start(tier), groups.start(tier + 1))) {
                continue;
            }
            List<RollupSection> candidates =
                    List.of(new RollupSection.OfExemplars(query.view(), tier));
            if (use != Use.EXEMPLARS
                    && !reading.needSmallest(reading.sources(tier), rollups, number)) {
                return Optional.empty();
            }
            reading.lacksExemplars |=
                    use != Use.COUNTS
                            && query.hasExemplars()
                            && !reading.needSmallest(candidates, rollups, number);
        }
        return Optional.of(reading);
    }

    /** Whether the rollup has left out the exemplars of a tier with matching spans. */
    boolean lacksExemplars() {
        return lacksExemplars;
    }

    /** Whether a tier may have matching spans, and has dropped a dimension that the query reads. */
    private boolean lacksDimension(int tier) {
        int unknown = groups.dropped(tier) & query.dimensions();
        return unknown != 0
                && SpanConditionEvaluator.evaluate(query.filterWithout(unknown), groups.table())
                        .candidates()
                        .any(groups.start(tier), groups.start(tier + 1));
    }

    /**
     * Returns the alternative sections that are precise enough for the function and the query's
     * steps.
     */
    private List<RollupSection> sources(int tier) {
        if (query.precision().isEmpty()) {
            return timeline.fits(axis, RollupLayer.HOUR_NANOS)
                    ? List.of(new RollupSection.OfTotals(query.view(), tier))
                    : List.of();
        }
        return Arrays.stream(RollupLayer.values())
                .filter(layer -> layer.precision.compareTo(query.precision().get()) >= 0)
                .filter(layer -> timeline.fits(axis, layer.cellNanos()))
                .<RollupSection>map(layer -> new RollupSection.OfCounts(query.view(), tier, layer))
                .toList();
    }

    private boolean needSmallest(List<RollupSection> sections, RollupReader rollups, int number) {
        RollupSection smallest = null;
        long least = Long.MAX_VALUE;
        for (RollupSection section : sections) {
            long bytes = rollups.bytes(number, section);
            if (bytes > 0 && bytes < least) {
                smallest = section;
                least = bytes;
            }
        }
        if (smallest != null) {
            needed.put(smallest, rollups.page(number, smallest));
        }
        return smallest != null;
    }

    /**
     * The pages of {@link RollupReader#sections} that {@link #chooseExemplars} and {@link #addTo}
     * need.
     */
    Iterable<Integer> pages() {
        return needed.values();
    }

    /**
     * Chooses the best candidate for each exemplar slot.
     *
     * @return false if the candidates are insufficient: the best span of the last 15-minute period
     *     starts after the time range, or slots are so much shorter than the {@link
     *     PeriodAggregator} that too many stay empty
     */
    boolean chooseExemplars(Map<Integer, ByteBuffer> pages) throws IOException {
        ExemplarSlots slots = query.exemplars();
        ExemplarCandidate[] best = new ExemplarCandidate[slots.count()];
        long end = axis.endNanos();
        long lastQuarter = ExemplarCandidate.quarter(end);
        boolean inLastQuarter = timeline.overlaps(lastQuarter * ExemplarSlots.QUARTER_NANOS, end);
        long periodNanos = 0;
        boolean missesLast = false;
        for (Map.Entry<RollupSection, Integer> entry : needed.entrySet()) {
            if (!(entry.getKey() instanceof RollupSection.OfExemplars(RollupView _, int tier))) {
                continue;
            }
            PageInput in = new PageInput(pages.get(entry.getValue()));
            periodNanos =
                    Math.max(
                            periodNanos,
                            in.readVarint(Integer.MAX_VALUE) * RollupLayer.SECOND_NANOS);
            for (ExemplarCandidate span :
                    ExemplarCandidate.decode(in, groups.start(tier), groups.start(tier + 1))) {
                if (!selected.get(span.group())) {
                    continue;
                }
                if (span.startNanos() <= end) {
                    int slot = slots.slot(span.startNanos());
                    if (slot >= 0
                            && (best[slot] == null
                                    || ExemplarCandidate.BEST_FIRST.compare(span, best[slot])
                                            < 0)) {
                        best[slot] = span;
                    }
                } else if (slots.isAligned()
                        && inLastQuarter
                        && ExemplarCandidate.quarter(span.startNanos()) == lastQuarter) {
                    missesLast = true;
                }
            }
        }
        exemplars = new ArrayList<>(Arrays.asList(best));
        exemplars.removeIf(Objects::isNull);
        return !missesLast
                && (periodNanos <= MIN_SLOT_PART * slots.lengthNanos()
                        || MIN_SLOT_PART * exemplars.size() >= slots.count(timeline::overlaps));
    }

    /** Adds the counts and the chosen exemplars to the function's series. */
    void addTo(PreaggregatedInput series, Map<Integer, ByteBuffer> pages) throws IOException {
        if (needed.isEmpty()) {
            return;
        }
        IntUnaryOperator seriesOfGroup = series.groups(evaluation, query.by());
        for (Map.Entry<RollupSection, Integer> entry : needed.entrySet()) {
            RollupSection section = entry.getKey();
            PageInput in = new PageInput(pages.get(entry.getValue()));
            int to = groups.start(section.tier() + 1);
            for (int group = groups.start(section.tier()); group < to; group++) {
                switch (section) {
                    case RollupSection.OfCounts counts -> {
                        ByteBuffer encoded = in.readSlice();
                        if (selected.get(group)) {
                            addCounts(encoded, counts.layer(), group, seriesOfGroup, series);
                        }
                    }
                    case RollupSection.OfTotals _ -> addTotals(in, group, seriesOfGroup, series);
                    case RollupSection.OfExemplars _ -> {}
                }
            }
        }
        if (!exemplars.isEmpty()) {
            series.addExemplars(groups.table(exemplars));
        }
    }

    private void addCounts(
            ByteBuffer encoded,
            RollupLayer layer,
            int group,
            IntUnaryOperator seriesOfGroup,
            PreaggregatedInput series)
            throws IOException {
        long cellNanos = layer.cellNanos();
        int target = -1;
        int interval = -1;
        long lastCell = -1; // the last cell known to lie in the current interval
        for (GroupCounts.Reader in = new GroupCounts.Reader(encoded); in.next(); ) {
            if (in.cell > lastCell) {
                long time = timeline.timeOf(in.cell, cellNanos);
                if (time > axis.endNanos()) {
                    return;
                }
                interval = axis.interval(time);
                long intervalEnd = axis.edgeNanos(interval);
                lastCell = Math.max(in.cell, intervalEnd / cellNanos - 1);
            }
            double nanos = layer.precision.nanos(in.bin);
            if (interval >= 0) {
                target = target < 0 ? seriesOfGroup.applyAsInt(group) : target;
                series.add(target, interval, nanos, in.count, weight(group));
            }
        }
    }

    private double weight(int group) {
        return query.isWeighted() ? groups.weight(group) : 1;
    }

    private void addTotals(
            PageInput in, int group, IntUnaryOperator seriesOfGroup, PreaggregatedInput series)
            throws IOException {
        for (int hours = in.readCount(); hours > 0; hours--) {
            int interval = axis.interval(timeline.timeOf(in.readVarint(), RollupLayer.HOUR_NANOS));
            DurationTotals totals = DurationTotals.read(in);
            if (interval >= 0 && selected.get(group)) {
                series.addTotals(
                        seriesOfGroup.applyAsInt(group),
                        interval,
                        weight(group) * (double) totals.spans,
                        weight(group) * totals.sum,
                        weight(group) * totals.lost,
                        (double) totals.minNanos / DurationTotals.NANOS_PER_SECOND,
                        (double) totals.maxNanos / DurationTotals.NANOS_PER_SECOND);
            }
        }
    }
}
