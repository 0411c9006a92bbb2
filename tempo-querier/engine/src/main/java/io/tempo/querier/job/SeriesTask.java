package io.tempo.querier.job;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.index.flat.FlatQuery;
import io.tempo.core.index.flat.FlatScan;
import io.tempo.core.index.search.IndexPredicate;
import io.tempo.core.index.search.IndexPredicates;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.Query;
import io.tempo.core.traceql.SpanRelations;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.engine.SearchStats;
import io.tempo.core.traceql.metrics.MetricsPlan;
import io.tempo.core.traceql.metrics.MetricsRequest;
import io.tempo.core.traceql.metrics.PartialSeries;

import java.util.List;
import java.util.Optional;
import java.util.function.LongConsumer;
import java.util.function.LongPredicate;
import java.util.function.Supplier;

/** The task of a TraceQL metrics query. Immutable. */
public final class SeriesTask implements Task.OfTables<Answer.Series> {

    /**
     * The most traces of the baseline, and of the selection, in a comparison: a share is then right
     * within 1.4 points.
     */
    private static final int SAMPLE_TRACES = 5_000;

    /**
     * The minimum sample of each row group, since the data may fill only a small part of the time
     * range.
     */
    private static final int LEAST_SAMPLE_TRACES = 64;

    private final String query;
    private final Query parsed;
    private final MetricsPlan plan;
    private final int wholeSides;

    /**
     * Creates the task of a metrics query.
     *
     * @throws io.tempo.core.traceql.TraceQlException if the text is not a valid metrics query
     */
    public SeriesTask(String query, MetricsRequest request) {
        this(query, request, 0);
    }

    /** Creates the task of a metrics query with {@link #wholeSides}. */
    public SeriesTask(String query, MetricsRequest request, int wholeSides) {
        this.query = query;
        this.parsed = TraceQl.parseAndValidate(query);
        this.plan = MetricsPlan.of(parsed, request);
        this.wholeSides = wholeSides;
    }

    public String query() {
        return query;
    }

    public MetricsPlan plan() {
        return plan;
    }

    /**
     * Which of a comparison's baseline and selection are not sampled; see {@link
     * PartialSeries#rareSides}.
     */
    public int wholeSides() {
        return wholeSides;
    }

    /** About how many stored traces the query may scan before it samples; empty for no limit. */
    public Optional<Long> scanLimit() {
        return parsed.hints().scanLimit();
    }

    @Override
    public boolean usesIndex() {
        return parsed.hints().usesIndex();
    }

    @Override
    public IndexPredicate condition() {
        return IndexPredicates.of(parsed);
    }

    @Override
    public boolean needsWholeTraces() {
        // Only the root of a Jaeger trace has its weight. Other weights need no join, so it is optional.
        return parsed.hints().findBoolean("join")
                .map(join -> join && (plan.extrapolates() || SpanRelations.needsWholeTraces(parsed)))
                .orElseGet(() -> SpanRelations.needsWholeTraces(parsed));
    }

    @Override
    public List<Pipeline> fragmentFilters() {
        return SpanRelations.fragmentFilters(parsed);
    }

    @Override
    public boolean canFail() {
        return plan.filters().stream().anyMatch(filter -> IndexPredicates.canFail(filter.pipeline()));
    }

    @Override
    public Optional<FlatQuery> flatQuery() {
        return usesIndex() ? FlatQuery.of(plan) : Optional.empty();
    }

    @Override
    public long startNanos() {
        return plan.startNanos();
    }

    @Override
    public long endNanos() {
        return plan.endNanos();
    }

    @Override
    public TaskKey key() {
        MetricsRequest request = plan.request();
        long step = request.instant() ? 0 : request.axis().stepNanos();
        return TaskKey.of("series", query, step, request.maxExemplars(), wholeSides, request.groupHalvings(), request.groupSlice());
    }

    /** Returns a row group's share of the sample, in proportion to its share of the time range. */
    private int sampleSize(BlockMeta block) {
        long nanos = Math.min(block.endNanos(), endNanos()) - Math.max(block.startNanos(), startNanos());
        double share = (double) nanos / (endNanos() - startNanos()) / Math.max(1, block.totalRecords());
        return Math.max(LEAST_SAMPLE_TRACES, (int) (SAMPLE_TRACES * share));
    }

    @Override
    public TableVisitor<Answer.Series> begin(JobControl control, Supplier<TraceIds> skipped) {
        PartialSeries all = plan.empty();
        LongPredicate durations = SpanRelations.traceDurations(parsed);
        return new TableVisitor<>() {
            @Override
            public boolean mayGainFrom(TraceTable table) {
                return plan.mayMatch(table);
            }

            @Override
            public boolean wants(TraceId id, long startNanos, long durationNanos) {
                return durations.test(durationNanos);
            }

            @Override
            public boolean readAhead(TraceTable table, boolean isSelected) {
                return plan.readAhead(table);
            }

            @Override
            public void visit(TraceTable table, SearchStats stats) {
                // Twice: arrays are copied when they grow, and when they are added.
                LongConsumer growth = bytes -> control.hold(all.memoryBytes() + 2 * bytes);
                all.add(plan.evaluate(table, skipped.get(), stats, control::isCancelled, growth));
                control.hold(all.memoryBytes());
            }

            @Override
            public void visit(FlatScan scan, BlockMeta block) {
                if (!plan.comparesAttributes()) {
                    TableVisitor.super.visit(scan, block);
                    return;
                }
                PartialSeries own =
                        plan.empty(bytes -> control.hold(all.memoryBytes() + 2 * bytes));
                scan.compare(plan, skipped.get(), own, control::isCancelled)
                        .addSample(sampleSize(block), wholeSides);
                all.add(own);
                control.hold(all.memoryBytes());
            }

            @Override
            public boolean needsAttributes() {
                return plan.readsAllAttributes();
            }

            @Override
            public boolean dependsOnParts() {
                return plan.isApproximate();
            }

            @Override
            public Answer.Series answer() {
                return new Answer.Series(all);
            }
        };
    }
}
