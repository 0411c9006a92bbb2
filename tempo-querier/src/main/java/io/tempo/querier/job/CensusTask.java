package io.tempo.querier.job;

import io.tempo.core.census.Census;
import io.tempo.core.census.CensusPlan;
import io.tempo.core.census.CensusTaker;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.index.search.Condition;
import io.tempo.core.index.search.Conditions;
import io.tempo.core.model.TraceIds;
import io.tempo.core.search.MatchingTraces;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.Query;
import io.tempo.core.traceql.SpanRelations;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.engine.SearchStats;

import java.util.BitSet;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.stream.IntStream;

/** Takes a {@link Census}. Immutable. */
public final class CensusTask implements Task.OfTables<Answer.Counts> {

    private static final long SECOND = 1_000_000_000;

    private final CensusPlan plan;
    private final Optional<String> query;
    private final Optional<Query> parsed;

    /**
     * A census in the time range of a plan.
     *
     * @param query scans for the whole traces that it finds. Without it, each part of each trace
     *     counts by itself, which the indexes of blocks answer
     * @throws io.tempo.core.traceql.TraceQlException if the query is none that finds spans
     */
    public CensusTask(CensusPlan plan, Optional<String> query) {
        this.plan = plan;
        this.query = query;
        this.parsed = query.map(TraceQl::parseAndValidate);
    }

    public CensusPlan plan() {
        return plan;
    }

    public Optional<String> query() {
        return query;
    }

    @Override
    public long startNanos() {
        return plan.startSecond() * SECOND;
    }

    @Override
    public long endNanos() {
        return (plan.endSecond() + 1) * SECOND - 1;
    }

    @Override
    public boolean usesIndex() {
        return true;
    }

    @Override
    public Condition condition() {
        return parsed.map(Conditions::of).orElse(Condition.ALWAYS);
    }

    @Override
    public boolean needsWholeTraces() {
        return query.isPresent();
    }

    @Override
    public List<Pipeline> partFilters() {
        return parsed.map(SpanRelations::partFilters).orElse(List.of());
    }

    @Override
    public boolean canFail() {
        return parsed.filter(one -> one.body() instanceof Pipeline all && Conditions.canFail(all))
                .isPresent();
    }

    /** The steps begin with the window, so a result would serve no later request. */
    @Override
    public boolean isCacheable() {
        return false;
    }

    @Override
    public Object key() {
        return List.of("census", plan, query);
    }

    @Override
    public TableVisitor<Answer.Counts> begin(JobControl control, Supplier<TraceIds> skipped) {
        Census census = new Census(plan);
        Optional<MatchingTraces> filter =
                parsed.map(one -> MatchingTraces.of(one).between(startNanos(), endNanos()));
        return new TableVisitor<>() {
            @Override
            public boolean readAhead(TraceTable table) {
                table.readAhead(filter.map(one -> one.columns(table)).orElse(CensusTaker.COLUMNS));
                return true;
            }

            @Override
            public void visit(TraceTable table, SearchStats stats) {
                BitSet matching = filter.map(one -> one.find(table)).orElse(null);
                TraceIds split = skipped.get();
                int[] traces =
                        IntStream.range(0, table.traceCount())
                                .filter(t -> matching == null || matching.get(t))
                                .filter(t -> split.isEmpty() || !split.contains(table.traceId(t)))
                                .toArray();
                if (traces.length > 0) {
                    census.add(traces.length == table.traceCount() ? table : table.select(traces));
                    control.hold(census.memoryBytes());
                }
                stats.add(table.traceCount(), table.spanCount(), table.bytesRead());
            }

            @Override
            public void visit(Census stored) {
                census.add(stored);
                control.hold(census.memoryBytes());
            }

            @Override
            public boolean needsAttributes() {
                return filter.filter(MatchingTraces::readsAllAttributes).isPresent();
            }

            @Override
            public Answer.Counts answer() {
                return new Answer.Counts(census);
            }
        };
    }
}
