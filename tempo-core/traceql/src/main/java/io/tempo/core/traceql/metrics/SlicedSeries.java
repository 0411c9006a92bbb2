package io.tempo.core.traceql.metrics;

import com.google.common.collect.Iterables;

import io.opentelemetry.proto.common.v1.KeyValue;
import io.tempo.core.traceql.PostStage;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Collects the series of a query whose groups are counted in {@linkplain MetricsRequest#groupSlice
 * slices}, because all at once would exceed the memory. With {@code topk} or {@code bottomk} it
 * keeps only the best so far, so these need little memory. Not thread-safe.
 */
public final class SlicedSeries {

    private final MetricsPlan plan;

    /** The stages up to the first that ranks. Applying them twice changes nothing. */
    private final List<PostStage> early;

    private final List<PostStage> late;
    private List<PointSeries> kept = List.of();

    /**
     * Creates a collector without series. The plan must {@linkplain MetricsPlan#canHaveFewerGroups
     * allow} slices.
     */
    public SlicedSeries(MetricsPlan plan) {
        this.plan = plan;
        List<PostStage> stages = plan.postStages();
        int ranking = Iterables.indexOf(stages, PostStages::ranks);
        early = ranking < 0 ? stages : stages.subList(0, ranking + 1);
        late = stages.subList(early.size(), stages.size());
    }

    /** Whether the series are right only after all slices were added. */
    public boolean needsAllSlices() {
        return early.stream().anyMatch(PostStages::ranks);
    }

    /**
     * Adds all that was counted of one more slice.
     *
     * @param notes as in {@link MetricsPlan#finish(PartialSeries, Consumer)}
     */
    public void add(PartialSeries slice, Consumer<String> notes) {
        Map<List<KeyValue>, PointSeries> byLabels = new LinkedHashMap<>();
        Stream.concat(kept.stream(), plan.beforePostStages(slice, notes).stream())
                .filter(series -> !series.isEmpty())
                .forEach(series -> byLabels.putIfAbsent(series.shownLabels(), series));
        kept = PostStages.apply(List.copyOf(byLabels.values()), early);
    }

    /** The series so far, in the order of {@link MetricsPlan#finish}. */
    public List<Series> series() {
        return plan.toSeries(PostStages.apply(kept, late));
    }

    /** The heap bytes of the values. */
    public long memoryBytes() {
        return (long) kept.size() * plan.request().axis().intervals() * Double.BYTES;
    }
}
