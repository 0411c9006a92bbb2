package io.tempo.querier.facts;

import io.tempo.core.counts.CountKey;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.counts.CountTable;
import io.tempo.core.counts.SampleExtrapolation;
import io.tempo.core.facts.SpanDimensions;
import io.tempo.core.jobs.RowsMessages;
import io.tempo.core.traceql.SpanKind;
import io.tempo.querier.facts.join.JoinedTrace;
import io.tempo.querier.facts.scan.SelectedTraces;

import java.io.IOException;
import java.util.HashSet;
import java.util.Map;
import java.util.Set;

/**
 * The counts that a {@link TraceCounter} has produced, with notes on which of them are uncertain.
 * Not thread-safe.
 */
public final class TraceCounts implements JoinResult {

    private static final int MAX_UNSURE = 10_000;

    private final CountTable countTable;
    private final ErrorCounts errors;
    private final StratumSizes strata = new StratumSizes();
    private final Set<Unsure> unsure = new HashSet<>();
    private boolean hasConsumersWithoutRoot;

    private record Unsure(String service, String operation) {
        /** Stands for all operations once there are more than {@link #MAX_UNSURE}. */
        static final Unsure ALL = new Unsure("", CountKey.OTHER_OPERATIONS);
    }

    /** Creates empty counts whose errors take about {@code maxErrorBytes} of heap at most. */
    public TraceCounts(CountSpec spec, long maxErrorBytes) {
        this(new CountTable(spec), new ErrorCounts(maxErrorBytes));
    }

    private TraceCounts(CountTable countTable, ErrorCounts errors) {
        this.countTable = countTable;
        this.errors = errors;
    }

    public CountTable countTable() {
        return countTable;
    }

    public ErrorCounts errors() {
        return errors;
    }

    public StratumSizes strata() {
        return strata;
    }

    /**
     * Returns whether an operation has errors in traces whose outcome is only a guess, because they
     * are stored in several blocks and their spans were not read.
     */
    public boolean isUnsureOf(String service, String operation) {
        return unsure.contains(new Unsure(service, operation)) || unsure.contains(Unsure.ALL);
    }

    private void add(Unsure operation) {
        unsure.add(
                unsure.size() < MAX_UNSURE || unsure.contains(operation) ? operation : Unsure.ALL);
    }

    /**
     * Returns whether some trace begins with a consumer span that is no root. Its message may have
     * waited for so long that its producer is older than the time that was searched.
     */
    public boolean hasConsumersWithoutRoot() {
        return hasConsumersWithoutRoot;
    }

    /** Adds the result of a {@link CountTraces} job, which has the same steps or single seconds. */
    public void add(FactResult ofWholeTraces) {
        CountSpec own = countTable.spec();
        CountSpec counted = ofWholeTraces.countTable().spec();
        countTable.add(ofWholeTraces.countTable());
        errors.add(
                ofWholeTraces.errors(),
                counted.equals(own)
                        ? SampleExtrapolation.NONE
                        : new SampleExtrapolation(
                                1,
                                Map.of(),
                                step -> (int) own.stepOf(counted.startSecond() + step)));
        strata.add(ofWholeTraces.strata());
    }

    /** Adds the result of a {@link CountTraces} job, scaled if its block represents others. */
    public void add(FactResult ofWholeTraces, SampleExtrapolation expansion) {
        if (expansion.isNone()) {
            add(ofWholeTraces);
            return;
        }
        countTable.add(ofWholeTraces.countTable(), expansion);
        errors.add(ofWholeTraces.errors(), expansion);
        strata.add(ofWholeTraces.strata());
    }

    /** Adds the counts of other traces. */
    public void add(TraceCounts other) {
        countTable.add(other.countTable);
        errors.add(other.errors);
        addUnscaled(other);
    }

    /** Adds the scaled counts of a sampled block. */
    public void add(TraceCounts ofBlock, SampleExtrapolation expansion) {
        countTable.add(ofBlock.countTable, expansion);
        errors.add(ofBlock.errors, expansion);
        addUnscaled(ofBlock);
    }

    /** The strata are never scaled: traces are drawn from the sampled blocks by their sizes. */
    private void addUnscaled(TraceCounts other) {
        strata.add(other.strata);
        other.unsure.forEach(this::add);
        hasConsumersWithoutRoot |= other.hasConsumersWithoutRoot;
    }

    /** Returns a counter for the split traces among the selected ones. */
    public JoinedCounter counter(SelectedTraces selectedTraces, boolean withErrorDetails) {
        return new JoinedCounter(
                selectedTraces, new TraceCounter(countTable, errors, strata, withErrorDetails));
    }

    /** Adds joined traces to the counts. */
    public final class JoinedCounter {
        private final SelectedTraces selectedTraces;
        private final TraceCounter counter;

        private JoinedCounter(SelectedTraces selectedTraces, TraceCounter counter) {
            this.selectedTraces = selectedTraces;
            this.counter = counter;
        }

        /** Counts a trace that has passed the filter. */
        public void add(JoinedTrace trace) {
            counter.add(trace, selectedTraces.weightOfSplit());
            if (!trace.isSure() && trace.isIn(selectedTraces.window())) {
                trace.errorsOfFragments()
                        .forEach(error ->
                                TraceCounts.this.add(
                                        new Unsure(
                                                error.span().service(), error.span().operation())));
            }
            SpanDimensions top = trace.top();
            hasConsumersWithoutRoot |=
                    top.kind() == SpanKind.CONSUMER
                            && !top.isRoot()
                            && countTable.spec().covers(trace.facts().second(trace.row()));
        }
    }

    @Override
    public long memoryBytes() {
        return countTable.memoryBytes() + errors.memoryBytes() + strata.memoryBytes();
    }

    RowsMessages.CountSplitTracesResult toMessage() {
        var message =
                RowsMessages.CountSplitTracesResult.newBuilder()
                        .setCounts(FactResultCodec.packed(countTable))
                        .setErrors(errors.toMessage())
                        .setStrata(strata.toMessage())
                        .setHasConsumersWithoutRoot(hasConsumersWithoutRoot);
        unsure.forEach(one ->
                message.addUnsureBuilder().setService(one.service).setOperation(one.operation));
        return message.build();
    }

    static TraceCounts of(RowsMessages.CountSplitTracesResult message) throws IOException {
        TraceCounts counts =
                new TraceCounts(
                        FactResultCodec.counts(message.getCounts()),
                        ErrorCounts.of(message.getErrors()));
        counts.strata.add(StratumSizes.of(message.getStrata()));
        message.getUnsureList()
                .forEach(
                        one -> counts.unsure.add(new Unsure(one.getService(), one.getOperation())));
        counts.hasConsumersWithoutRoot = message.getHasConsumersWithoutRoot();
        return counts;
    }
}
