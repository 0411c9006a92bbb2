package io.tempo.querier.diagnosis;

import com.google.common.collect.ArrayListMultimap;
import com.google.common.collect.HashMultiset;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Multiset;

import io.tempo.core.model.TraceId;
import io.tempo.core.search.TraceMatch;
import io.tempo.querier.frontend.SampleExtent;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * A uniform sample of traces, and denser ones for the strata that it has too few of. Each trace is
 * taken from the densest sample that could have drawn it, with that sample's weight, so none counts
 * twice. Not thread-safe.
 */
final class StratifiedSample {

    private static final int MAX_ROUNDS = 6;

    /** Of one round. The parser limits the length of a chain of conditions. */
    static final int MAX_STRATA = 150;

    private static final int MIN_SIZE = 100;
    private static final int MAX_SIZE = 1000;

    /** A round reads so many times the data that its most frequent stratum should need. */
    private static final double MARGIN = 1.5;

    /** An error fails about so many operations: its own and those above it. */
    private static final int STRATA_PER_TRACE = 3;

    /** Counts that differ from a sample by more than this factor are not of the same spans. */
    private static final double MAX_CORRECTION = 4;

    /** The densest first. */
    private final List<Layer> layers = new ArrayList<>();

    private final Sample uniform;
    private final Map<TraceId, Member> members = new LinkedHashMap<>();
    private final IdentityHashMap<TraceMatch, Multiset<Stratum>> strataOfTraces =
            new IdentityHashMap<>();

    private record Layer(Sample sample, Predicate<Stratum> strata) {}

    /** The weight is in stored traces. */
    private record Member(TraceMatch trace, Multiset<Stratum> spans, double weight) {}

    /** Draws up to so many traces that have a span of some strata. */
    interface Drawing {
        Sample draw(List<Stratum> strata, int size, SampleExtent extent)
                throws InterruptedException;
    }

    StratifiedSample(Sample uniform) {
        this.uniform = uniform;
        add(new Layer(uniform, _ -> true));
    }

    Sample uniform() {
        return uniform;
    }

    /** Adds a sample of the traces that have a span of some strata. */
    void add(Sample sample, List<Stratum> strata) {
        add(new Layer(sample, Set.copyOf(strata)::contains));
    }

    private void add(Layer added) {
        layers.add(added);
        layers.sort(Comparator.comparingDouble(layer -> layer.sample.weight()));
        members.clear();
        Predicate<Stratum> isTaken = _ -> false;
        for (Layer layer : layers) {
            for (TraceMatch trace : layer.sample.traces()) {
                Multiset<Stratum> spans = strataOfTraces.computeIfAbsent(trace, Stratum::in);
                if (spans.elementSet().stream().noneMatch(isTaken)) {
                    members.putIfAbsent(
                            trace.traceId(), new Member(trace, spans, layer.sample.weight()));
                }
            }
            isTaken = isTaken.or(layer.strata);
        }
    }

    /**
     * Draws until each of some strata has so many traces, or all of its own. The frequent ones drop
     * out with each round, so that the next can read more of the data for the rest.
     *
     * @param strata the most frequent first
     * @param wanted for each stratum; fewer if hundreds of strata lack them, so that all get some
     * @param least the traces without which a stratum cannot be judged
     * @return the strata that still have fewer
     */
    List<Stratum> fill(
            List<Stratum> strata, SpanCounts counts, int wanted, int least, Drawing drawing)
            throws InterruptedException {
        int traces =
                Math.clamp(MAX_SIZE / Math.max(1, lacking(strata, wanted).size()), least, wanted);
        double minShare = 0;
        // Each round reads most pages of a few columns: too much for a list that stays incomplete.
        int rounds = lacking(strata, traces).size() > MAX_ROUNDS * MAX_STRATA ? 1 : MAX_ROUNDS;
        for (int round = 0; round < rounds; round++) {
            List<Stratum> open = lacking(strata, traces).stream().limit(MAX_STRATA).toList();
            if (open.isEmpty()) {
                break;
            }
            double most = Math.max(1, counts.of(open.getFirst()));
            double expected =
                    open.size() < MAX_STRATA
                            ? most
                            : Math.max(
                                    most,
                                    open.stream().mapToDouble(counts::of).sum() / STRATA_PER_TRACE);
            minShare = Math.min(1, Math.max(minShare, MARGIN * wanted / most));
            Sample sample =
                    drawing.draw(
                            open,
                            Math.clamp(2L * wanted * open.size(), MIN_SIZE, MAX_SIZE),
                            new SampleExtent(minShare, 1, expected));
            add(sample, open);
            // A full round is followed by other strata, which need not read more.
            minShare = open.size() < MAX_STRATA ? 2 * sample.dataShare() : 0;
        }
        return lacking(strata, least);
    }

    /** Those of some strata that have fewer traces than these, and were not read in full. */
    List<Stratum> lacking(List<Stratum> strata, int traces) {
        Multiset<Stratum> drawn = HashMultiset.create();
        members.values().forEach(one -> drawn.addAll(one.spans.elementSet()));
        return strata.stream()
                .filter(one -> drawn.count(one) < traces)
                .filter(one -> weightOf(one) > 1)
                .toList();
    }

    /** How many traces of a stratum each drawn one stands for; 1 if it was read in full. */
    double weightOf(Stratum stratum) {
        return layers.stream()
                .filter(layer -> layer.strata.test(stratum))
                .findFirst()
                .orElseThrow()
                .sample
                .weight();
    }

    /**
     * Corrects the weights so that the spans of each stratum add up to its count. An error also
     * fails the operations above it, which are more frequent; so a trace goes by its rarest
     * stratum.
     */
    void calibrate(SpanCounts counts) {
        ListMultimap<Stratum, TraceId> traces = ArrayListMultimap.create();
        members.forEach(
                (id, one) -> one.spans.elementSet().forEach(stratum -> traces.put(stratum, id)));
        Set<TraceId> settled = new HashSet<>();
        for (Stratum stratum : counts.strata().reversed()) {
            List<Member> open = new ArrayList<>();
            double left = counts.of(stratum);
            for (TraceId id : traces.get(stratum)) {
                Member one = members.get(id);
                if (one.weight > 1 && settled.add(id)) {
                    open.add(one);
                } else {
                    left -= one.weight * one.spans.count(stratum);
                }
            }
            double estimate =
                    open.stream().mapToDouble(one -> one.weight * one.spans.count(stratum)).sum();
            for (Member one : open) {
                double factor = Math.clamp(left / estimate, 1 / MAX_CORRECTION, MAX_CORRECTION);
                members.put(
                        one.trace.traceId(),
                        new Member(one.trace, one.spans, Math.max(1, one.weight * factor)));
            }
        }
    }

    List<WeightedTrace> traces() {
        return members.values().stream()
                .map(
                        one ->
                                new WeightedTrace(
                                        one.trace,
                                        one.weight * one.trace.details().adjustedCount()))
                .toList();
    }

    /** What could not be read, and whether sampling thresholds were applied. */
    List<String> warnings() {
        return Stream.concat(
                        layers.stream().flatMap(layer -> layer.sample.warnings().stream()),
                        WeightedTrace.samplingNote(traces()).stream())
                .distinct()
                .toList();
    }

    /** The warning for what {@link #fill} has returned. */
    static List<String> unexplained(List<Stratum> strata) {
        return strata.isEmpty()
                ? List.of()
                : List.of(
                        "The errors of %s were counted but not examined, such as those of %s %s. Narrow the query to see them."
                                .formatted(
                                        Figures.count(strata.size(), "more operation"),
                                        strata.getFirst().service(),
                                        strata.getFirst().name()));
    }
}
