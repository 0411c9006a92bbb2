package io.tempo.core.index.rollup;

import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.traceql.metrics.ExemplarSlots;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.BinaryOperator;
import java.util.function.ToIntFunction;

/**
 * An in-memory rollup with only the sections that {@link SummedRollups} need. Immutable.
 *
 * @param directory an encoded {@link RollupDirectory}
 */
record CoarseRollup(ByteBuffer directory, Map<RollupSection, ByteBuffer> sections) {

    /** The layers that are summed. Finer ones would hardly be smaller than their inputs. */
    private static final Set<RollupLayer> LAYERS =
            Set.of(
                    RollupLayer.STEP_COUNTS,
                    RollupLayer.STEP_HISTOGRAMS,
                    RollupLayer.HOUR_SKETCHES,
                    RollupLayer.HOUR_HISTOGRAMS);

    /** The sections of a sum, in their stored order. */
    static final List<RollupSection> SUMMED =
            RollupSection.ALL.stream()
                    .filter(section ->
                            !(section instanceof RollupSection.OfCounts counts)
                                    || LAYERS.contains(counts.layer()))
                    .toList();

    private static final int MAX_GROUPS = 30_000;

    /** Reads the rollup of a block's own index; empty if it has none. */
    static Optional<CoarseRollup> of(IndexFile block) throws IOException {
        RollupReader own = RollupReader.ofMembers(block);
        if (!own.has(0)) {
            return Optional.empty();
        }
        List<RollupSection> sources =
                SUMMED.stream()
                        .flatMap(wanted -> source(wanted, each -> own.bytes(0, each)).stream())
                        .toList();
        BitSet wanted = new BitSet();
        sources.forEach(section -> wanted.set(own.page(0, section)));
        Map<Integer, ByteBuffer> pages = own.read(wanted, false);
        Map<RollupSection, ByteBuffer> sections = new HashMap<>();
        sources.forEach(section -> sections.put(section, pages.get(own.page(0, section))));
        return Optional.of(new CoarseRollup(block.page(own.directories(), 0), sections));
    }

    /** Returns the smallest stored section from which the wanted one can be derived. */
    private static Optional<RollupSection> source(
            RollupSection wanted, ToIntFunction<RollupSection> bytes) {
        return RollupSection.ALL.stream()
                .filter(section -> RollupSection.follows(wanted, section))
                .filter(section -> bytes.applyAsInt(section) > 0)
                .min(Comparator.comparingInt(bytes));
    }

    /** The uncompressed size of all pages. */
    long bytes() {
        return directory.remaining() + sections.keySet().stream().mapToLong(this::bytes).sum();
    }

    private int bytes(RollupSection section) {
        return sections.containsKey(section) ? sections.get(section).remaining() : 0;
    }

    /**
     * Sums rollups. A view, dimension or layer is omitted if any input lacks it.
     *
     * @throws IOException if a page is malformed
     */
    static CoarseRollup sum(List<CoarseRollup> rollups) throws IOException {
        return sum(rollups, List.of(RollupView.values()), Set.of());
    }

    /**
     * Returns only the operations view, without span and operation names, which cause most of its
     * groups.
     */
    CoarseRollup byService() throws IOException {
        return sum(
                List.of(this),
                List.of(RollupView.OPERATIONS),
                Set.of(RollupDimension.NAME, RollupDimension.OPERATION));
    }

    private static CoarseRollup sum(
            List<CoarseRollup> rollups, List<RollupView> views, Set<RollupDimension> dropped)
            throws IOException {
        List<RollupDirectory> directories = new ArrayList<>();
        HourlyTimeBounds.Builder timeline = new HourlyTimeBounds.Builder();
        for (CoarseRollup rollup : rollups) {
            directories.add(RollupDirectory.decode(rollup.directory.duplicate()));
            timeline.add(directories.getLast().timeline());
        }
        PageOutput directory = new PageOutput();
        timeline.write(directory);
        Map<RollupView, List<TierBuilder>> summed = new EnumMap<>(RollupView.class);
        Map<RollupSection, ByteBuffer> sections = new HashMap<>();
        for (RollupView view : RollupView.values()) {
            List<RollupGroups> groups =
                    directories.stream().map(each -> each.views().get(view)).toList();
            if (!views.contains(view) || groups.stream().anyMatch(Objects::isNull)) {
                continue;
            }
            List<TierBuilder> tiers = new ArrayList<>();
            for (int tier = 0; tier < view.tiers(); tier++) {
                TierSum sum = new TierSum(view, tier, dropped, rollups, groups);
                sum.addSections(sections);
                tiers.add(sum.groups);
            }
            summed.put(view, tiers);
        }
        RollupGroups.writeAll(summed, directory);
        return new CoarseRollup(ByteBuffer.wrap(directory.toByteArray()), sections);
    }

    /** Sums one tier of several rollups. Not thread-safe. */
    private static final class TierSum {
        private final RollupView view;
        private final int tier;
        private final GroupCounts.Coarsener coarsener = new GroupCounts.Coarsener();
        private final TierBuilder groups;
        private final List<Input> inputs = new ArrayList<>();

        /** An input rollup with spans in this tier, and the ID in the sum of each of its groups. */
        private record Input(CoarseRollup rollup, List<Integer> numbers) {
            PageInput read(RollupSection section) {
                return new PageInput(rollup.sections.get(section).duplicate());
            }
        }

        TierSum(
                RollupView view,
                int tier,
                Set<RollupDimension> dropped,
                List<CoarseRollup> rollups,
                List<RollupGroups> theirGroups) {
            this.view = view;
            this.tier = tier;
            this.groups = new TierBuilder(view, MAX_GROUPS, new TierCounts(0, 0, coarsener), null);
            dropped.forEach(groups::drop);
            for (RollupGroups own : theirGroups) {
                for (RollupDimension dimension : view.dimensions) {
                    if (groups.has(dimension) && (own.dropped(tier) & view.bit(dimension)) != 0) {
                        groups.drop(dimension);
                    }
                }
                numbers(own);
                groups.shrink();
            }
            // Map the group IDs last, since dropping a dimension renumbers the groups.
            for (int i = 0; i < rollups.size(); i++) {
                inputs.add(new Input(rollups.get(i), numbers(theirGroups.get(i))));
            }
            inputs.removeIf(input -> input.numbers.isEmpty());
        }

        private List<Integer> numbers(RollupGroups own) {
            List<Integer> numbers = new ArrayList<>();
            for (int group = own.start(tier); group < own.start(tier + 1); group++) {
                numbers.add(groups.group(own.valuesOf(group)));
            }
            return numbers;
        }

        void addSections(Map<RollupSection, ByteBuffer> sections) throws IOException {
            for (RollupSection section : SUMMED) {
                if (section.view() == view && section.tier() == tier && canMake(section)) {
                    PageOutput out = new PageOutput();
                    switch (section) {
                        case RollupSection.OfCounts counts -> writeCounts(counts, out);
                        case RollupSection.OfTotals _ -> writeTotals(section, out);
                        case RollupSection.OfExemplars _ -> writeExemplars(section, out);
                    }
                    sections.put(section, ByteBuffer.wrap(out.toByteArray()));
                }
            }
        }

        private boolean canMake(RollupSection section) {
            long having =
                    inputs.stream()
                            .filter(input -> source(section, input.rollup::bytes).isPresent())
                            .count();
            return having > 0
                    && (having == inputs.size() || section instanceof RollupSection.OfExemplars);
        }

        /** Decodes one group at a time, which bounds the memory. */
        private void writeCounts(RollupSection.OfCounts wanted, PageOutput out) throws IOException {
            record Encoded(RollupLayer layer, ByteBuffer counts) {}
            Map<Integer, List<Encoded>> byGroup = new TreeMap<>();
            for (Input input : inputs) {
                var source =
                        (RollupSection.OfCounts) source(wanted, input.rollup::bytes).orElseThrow();
                PageInput in = input.read(source);
                for (int group : input.numbers) {
                    byGroup.computeIfAbsent(group, _ -> new ArrayList<>())
                            .add(new Encoded(source.layer(), in.readSlice()));
                }
            }
            for (List<Encoded> ofGroup : byGroup.values()) {
                GroupCounts sum = new GroupCounts();
                for (Encoded encoded : ofGroup) {
                    GroupCounts own = new GroupCounts();
                    own.add(encoded.counts);
                    sum.add(coarsener.convert(own, encoded.layer, wanted.layer()));
                }
                sum.sort();
                out.writeBytes(sum.encode());
            }
        }

        private void writeTotals(RollupSection section, PageOutput out) throws IOException {
            Map<Integer, Map<Long, DurationTotals>> byGroup = new TreeMap<>();
            for (Input input : inputs) {
                PageInput in = input.read(section);
                for (int group : input.numbers) {
                    Map<Long, DurationTotals> sums =
                            byGroup.computeIfAbsent(group, _ -> new TreeMap<>());
                    for (int hours = in.readCount(); hours > 0; hours--) {
                        sums.computeIfAbsent(in.readVarint(), _ -> new DurationTotals())
                                .add(DurationTotals.read(in));
                    }
                }
            }
            byGroup.values().forEach(hours -> DurationTotals.write(hours, out));
        }

        /**
         * Keeps one exemplar candidate per group and 15 minutes, which is enough for long time
         * ranges.
         */
        private void writeExemplars(RollupSection section, PageOutput out) throws IOException {
            record Key(int group, long quarter) {}
            Map<Key, ExemplarCandidate> best = new HashMap<>();
            long seconds = ExemplarSlots.QUARTER_NANOS / RollupLayer.SECOND_NANOS;
            for (Input input : inputs) {
                if (input.rollup.bytes(section) == 0) {
                    continue;
                }
                PageInput in = input.read(section);
                seconds = Math.max(seconds, in.readVarint());
                for (ExemplarCandidate own :
                        ExemplarCandidate.decode(in, 0, input.numbers.size())) {
                    ExemplarCandidate span = own.in(input.numbers.get(own.group()));
                    best.merge(
                            new Key(span.group(), ExemplarCandidate.quarter(span.startNanos())),
                            span,
                            BinaryOperator.minBy(ExemplarCandidate.BEST_FIRST));
                }
            }
            out.writeVarint(seconds);
            ExemplarCandidate.encode(List.copyOf(best.values()), out);
        }
    }
}
