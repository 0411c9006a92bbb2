package io.tempo.querier.diagnosis;

import static java.util.stream.Collectors.groupingBy;

import io.tempo.core.model.TraceId;

import java.util.Collection;
import java.util.HashSet;
import java.util.List;
import java.util.Set;

/** The requests of one side of a comparison: its sample without the {@link Fragments}. */
final class Traffic {

    private final StratifiedSample sample;
    private final List<WeightedTrace> traces;

    Traffic(StratifiedSample sample, Fragments fragments) {
        this.sample = sample;
        this.traces = fragments.settled(sample.traces());
    }

    Collection<WeightedTrace> traces() {
        return traces;
    }

    /** The estimated number of all requests. */
    double requests() {
        return traces().stream().mapToDouble(WeightedTrace::weight).sum();
    }

    long storedTraces() {
        return sample.uniform().size().total();
    }

    SampleSize size() {
        List<WeightedTrace> all = sample.traces();
        long total = Math.round(all.stream().mapToDouble(WeightedTrace::weight).sum());
        SampleSize uniform = sample.uniform().size();
        return new SampleSize(uniform.traces(), total, uniform.sampled() || total > all.size());
    }

    List<String> warnings() {
        return sample.warnings();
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
