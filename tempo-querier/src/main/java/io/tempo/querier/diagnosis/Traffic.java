package io.tempo.querier.diagnosis;

import static java.util.stream.Collectors.groupingBy;

import io.tempo.core.model.TraceId;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The requests of one side of a comparison: a uniform sample, and denser ones of rare requests. A
 * trace has the weight of the sample that it is taken from. Not thread-safe.
 */
final class Traffic {

    private final Sample uniform;
    private final Map<TraceId, WeightedTrace> traces = new LinkedHashMap<>();
    private final List<String> warnings = new ArrayList<>();

    Traffic(Sample uniform) {
        this.uniform = uniform;
        put(uniform, _ -> true);
    }

    /** Adds some traces from a sample of those that {@link WeightedTrace#FAILED} selects. */
    void addFailed(Sample failed, Predicate<WeightedTrace> wanted) {
        if (failed.keyLimit() >= uniform.keyLimit() && failed.dataShare() >= uniform.dataShare()) {
            // It has all such traces of the uniform sample, so none is counted twice.
            put(failed, wanted);
        } else {
            replace(
                    failed,
                    one ->
                            wanted.test(one)
                                    && one.trace().details().calls().stream()
                                            .limit(1)
                                            .anyMatch(root -> root.getFailed() > 0));
        }
    }

    /** Takes some requests from another sample, which selects all of them, if that is denser. */
    void replace(Sample part, Predicate<WeightedTrace> requests) {
        if (part.share() > uniform.share()) {
            traces.values().removeIf(requests);
            put(part, requests);
        }
    }

    private void put(Sample sample, Predicate<WeightedTrace> wanted) {
        WeightedTrace.in(sample).stream()
                .filter(wanted)
                .forEach(one -> traces.put(one.trace().traceId(), one));
        warnings.addAll(sample.warnings());
    }

    Collection<WeightedTrace> traces() {
        return traces.values();
    }

    /** The estimated number of all requests. */
    double requests() {
        return traces().stream().mapToDouble(WeightedTrace::weight).sum();
    }

    long storedTraces() {
        return uniform.size().total();
    }

    SampleSize size() {
        long total = Math.round(requests());
        return new SampleSize(
                uniform.traces().size(), total, uniform.size().sampled() || total > traces.size());
    }

    List<String> warnings() {
        List<String> all = new ArrayList<>(warnings);
        all.addAll(WeightedTrace.samplingNote(traces()));
        return all;
    }

    /**
     * A uniform sample of each root operation, for tests that cannot weigh. Traces that are lighter
     * than its usual request are thinned out in proportion.
     */
    Set<TraceId> representatives() {
        Set<TraceId> kept = new HashSet<>();
        for (List<WeightedTrace> ofRoot :
                traces().stream().collect(groupingBy(WeightedTrace::root)).values()) {
            double usual = Figures.quantile(ofRoot, WeightedTrace::weight, 0.5);
            double credit = 0.5;
            for (WeightedTrace one : ofRoot) {
                credit += Math.min(1, one.weight() / usual);
                if (credit >= 1) {
                    credit--;
                    kept.add(one.trace().traceId());
                }
            }
        }
        return kept;
    }
}
