package io.tempo.core.index.rollup;

import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.traceql.metrics.TimeAxis;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/**
 * Reads the calls and the requests of a time range from the rollup of one block, for the service
 * map. Immutable.
 */
public final class RollupCalls {
    private static final RollupView REQUESTS = RollupView.OPERATIONS;
    private static final int REQUEST_DIMENSIONS =
            REQUESTS.bit(RollupDimension.FULL_SERVICE)
                    | REQUESTS.bit(RollupDimension.REQUEST_OUTCOME)
                    | REQUESTS.weightBit;

    private final RollupReader rollups;
    private final RollupDirectory directory;
    private final TimeAxis range;
    private final List<RollupSection.OfCounts> sections;

    /**
     * Spans that are counted together.
     *
     * @param target as {@code span:callTarget}; "" for the requests to the service
     * @param weight the sampling weight of each span
     */
    public record Group(
            String service,
            String parentService,
            String target,
            SpanOutcome outcome,
            double weight) {}

    /** Receives the counts of one group. */
    @FunctionalInterface
    public interface Counts {
        /** Adds spans with a duration bucket, numbered as in facts; always 0 for requests. */
        void add(int bucket, long spans);
    }

    private RollupCalls(
            RollupReader rollups,
            RollupDirectory directory,
            TimeAxis range,
            List<RollupSection.OfCounts> sections) {
        this.rollups = rollups;
        this.directory = directory;
        this.range = range;
        this.sections = sections;
    }

    /**
     * Chooses the sections for the spans that start in a range.
     *
     * @param file the index of one block
     * @return empty if the rollup is missing, lacks a dimension, or has no layer that fits the
     *     range
     * @throws IOException if the file is missing or damaged
     */
    public static Optional<RollupCalls> plan(IndexFile file, TimeAxis range) throws IOException {
        RollupReader rollups = RollupReader.ofMembers(file);
        if (!rollups.has(0)) {
            return Optional.empty();
        }
        RollupCalls calls =
                new RollupCalls(rollups, rollups.directory(0), range, new ArrayList<>());
        return calls.choose(RollupView.CALLS, 0, ~0, DurationPrecision.SKETCH)
                        && calls.choose(
                                REQUESTS,
                                RollupView.ROOTS,
                                REQUEST_DIMENSIONS,
                                DurationPrecision.NONE)
                        && calls.choose(
                                REQUESTS,
                                RollupView.REQUESTS,
                                REQUEST_DIMENSIONS,
                                DurationPrecision.NONE)
                ? Optional.of(calls)
                : Optional.empty();
    }

    private boolean choose(RollupView view, int tier, int dimensions, DurationPrecision precision) {
        RollupGroups groups = directory.views().get(view);
        if (groups == null || (groups.dropped(tier) & dimensions) != 0) {
            return false;
        }
        if (groups.start(tier) == groups.start(tier + 1)) {
            return true;
        }
        Optional<RollupSection.OfCounts> smallest =
                Arrays.stream(RollupLayer.values())
                        .filter(layer -> layer.precision.compareTo(precision) >= 0)
                        .filter(layer -> directory.timeline().fits(range, layer.cellNanos()))
                        .map(layer -> new RollupSection.OfCounts(view, tier, layer))
                        .filter(section -> rollups.bytes(0, section) > 0)
                        .min(Comparator.comparingInt(section -> rollups.bytes(0, section)));
        smallest.ifPresent(sections::add);
        return smallest.isPresent();
    }

    /** Returns the stored bytes that {@link #read} needs. */
    public long bytes() {
        return sections.stream().mapToLong(section -> rollups.bytes(0, section)).sum();
    }

    /** Returns the sampling weights of the block's spans, which a rollup may have rounded. */
    public Set<Double> weights() {
        RollupGroups groups = directory.views().get(REQUESTS);
        return IntStream.range(0, groups.start(REQUESTS.tiers()))
                .mapToObj(groups::weight)
                .collect(Collectors.toSet());
    }

    /**
     * Passes on the counts of each group with spans in the range. Equal groups may occur
     * repeatedly.
     *
     * @throws IOException if the file is missing or damaged
     */
    public void read(Function<Group, Counts> receivers) throws IOException {
        for (RollupSection.OfCounts section : sections) {
            RollupGroups groups = directory.views().get(section.view());
            PageInput in =
                    new PageInput(
                            rollups.file().page(rollups.sections(), rollups.page(0, section)));
            for (int id = groups.start(section.tier());
                    id < groups.start(section.tier() + 1);
                    id++) {
                ByteBuffer encoded = in.readSlice();
                Optional<Group> group =
                        groupOf(section.view(), groups.valuesOf(id), groups.weight(id));
                if (group.isPresent()) {
                    read(encoded, section, () -> receivers.apply(group.get()));
                }
            }
        }
    }

    private void read(ByteBuffer encoded, RollupSection.OfCounts section, Supplier<Counts> receiver)
            throws IOException {
        Counts counts = null;
        long cell = -1;
        boolean isInRange = false;
        for (GroupCounts.Reader in = new GroupCounts.Reader(encoded); in.next(); ) {
            if (in.cell != cell) {
                cell = in.cell;
                long nanos = directory.timeline().timeOf(cell, section.layer().cellNanos());
                isInRange = nanos > range.startNanos() && nanos <= range.endNanos();
            }
            if (isInRange) {
                counts = counts == null ? receiver.get() : counts;
                counts.add(section.view() == REQUESTS ? 0 : Math.max(0, in.bin), in.count);
            }
        }
    }

    /** Empty for spans that stand for no request. */
    private static Optional<Group> groupOf(RollupView view, Object[] values, double weight)
            throws IOException {
        Function<RollupDimension, Object> value =
                dimension -> values[view.dimensions.indexOf(dimension)];
        String service = (String) value.apply(RollupDimension.FULL_SERVICE);
        if (view == RollupView.CALLS) {
            return Optional.of(
                    new Group(
                            service,
                            (String) value.apply(RollupDimension.PARENT_SERVICE),
                            (String) value.apply(RollupDimension.CALL_TARGET),
                            outcomeOf(value.apply(RollupDimension.CALL_OUTCOME)),
                            weight));
        }
        return value.apply(RollupDimension.REQUEST_OUTCOME).equals("")
                ? Optional.empty()
                : Optional.of(
                        new Group(
                                service,
                                "",
                                "",
                                outcomeOf(value.apply(RollupDimension.REQUEST_OUTCOME)),
                                weight));
    }

    private static SpanOutcome outcomeOf(Object word) throws IOException {
        for (SpanOutcome outcome : SpanOutcome.values()) {
            if (outcome.word().equals(word)) {
                return outcome;
            }
        }
        throw new IOException("a rollup group has the unknown outcome " + word);
    }
}
