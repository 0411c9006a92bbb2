package io.tempo.querier.facts;

import io.tempo.core.cause.ErrorAnalysis;
import io.tempo.core.cause.TraceOutcome;
import io.tempo.core.counts.CountHistogram;
import io.tempo.core.counts.SampleExtrapolation;
import io.tempo.core.facts.ErrorFact;
import io.tempo.core.facts.SpanDimensions;
import io.tempo.core.jobs.RowsMessages;
import io.tempo.core.model.TraceId;
import io.tempo.core.tempopb.TraceCause;
import io.tempo.querier.facts.scan.CountedTrace;

import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntPredicate;

/**
 * Collects the statistics of one distinct error: the requests that have it, by outcome and by time
 * step, the values of its fields, and a few examples. Not thread-safe.
 */
public final class ErrorTally {
    private static final int MAX_EXAMPLES = 3;

    /**
     * Besides the first examples overall, the first example is kept for up to this many root
     * operations.
     */
    private static final int MAX_ROOT_EXAMPLES = 3;

    /** The size of a tally without examples and values, apart from its texts. */
    private static final int FIXED_BYTES = 1400;

    private static final int EXAMPLE_BYTES = 130;

    /** The values of each field that {@link #trim} leaves, which is more than a report shows. */
    private static final int TRIMMED_VALUES = 8;

    /** {@link #completeBefore} is asked about the last 30 seconds, so older steps are merged. */
    private static final int RECENT_STEPS = 16;

    /**
     * The resolution of {@link #completeBefore}. Finer steps would not help: SDKs export every five
     * seconds, and collectors add their own delay.
     */
    private static final int RECENT_STEP_SECONDS = 5;

    /** A property of an error for which the tally counts how often each value occurs. */
    public enum Field {
        /** The error message as it was sent. */
        MESSAGE,
        /**
         * The service and the root operation of the request that had the error, followed by ""
         * unless the error failed it.
         */
        ROOT,
        /**
         * The service and the operation of the span with the error, its peer, and the callee that
         * it waited for.
         */
        SPAN
    }

    /**
     * One occurrence of the error. {@code startMillis} is in Unix milliseconds, and {@code root} is
     * the hash of the trace's root operation. {@code failed} says whether it failed its request.
     */
    public record Example(
            TraceId trace,
            long spanId,
            long startMillis,
            String message,
            int root,
            boolean failed) {}

    private final TraceCause fields;
    private final Map<TraceOutcome, EstimatedCount> outcomes = new EnumMap<>(TraceOutcome.class);
    private final Map<Field, ValueCounts> values = new EnumMap<>(Field.class);

    private StepSums steps = new StepSums();

    /**
     * Counts, over time, the occurrences in which the error is a failed call whose callee has no
     * span, although no other span seems to be missing. Old ones show that the callee's span is not
     * merely late. The key is the call's end time, in steps of {@link #RECENT_STEP_SECONDS}.
     */
    private final StepSums complete = new StepSums();

    private final List<Example> examples = new ArrayList<>();
    private long traces;
    private long firstEndMillis = Long.MAX_VALUE;
    private long lastEndMillis;

    /**
     * Creates an empty tally for the error that {@code fields} describe, by its service, operation,
     * message and the like.
     */
    public ErrorTally(TraceCause fields) {
        this.fields = fields;
        Arrays.stream(Field.values()).forEach(field -> values.put(field, new ValueCounts()));
    }

    /**
     * Returns the fields that describe the error, taken from the first occurrence that was counted.
     */
    public TraceCause fields() {
        return fields;
    }

    /**
     * Counts one error of a trace. The trace stands for {@code stored} stored traces, which is more
     * than 1 if only a sample is read.
     */
    void add(CountedTrace trace, ErrorFact error, double stored, boolean isExact, int step) {
        double weight = stored * error.adjustedCount();
        outcomes.merge(
                effectOf(error, trace.outcome()),
                EstimatedCount.of(weight, isExact),
                EstimatedCount::plus);
        steps.add(step, weight, stored);
        if (error.has(ErrorAnalysis.Trait.LACKS_CALLEE) && trace.isComplete()) {
            addComplete((int) (error.endMillis() / 1000 / RECENT_STEP_SECONDS), weight, stored);
        }
        traces++;
        firstEndMillis = Math.min(firstEndMillis, error.endMillis());
        lastEndMillis = Math.max(lastEndMillis, error.endMillis());
    }

    /** Adds the values and the example of an error that {@link #add} has counted. */
    void addDetails(CountedTrace trace, ErrorFact error, double stored) {
        double weight = stored * error.adjustedCount();
        SpanDimensions name = trace.name();
        SpanDimensions root = name != null ? name : trace.top();
        TraceCause own = error.type().fields();
        values.get(Field.MESSAGE).add(List.of(error.message()), weight);
        boolean failed = effectOf(error, trace.outcome()) == TraceOutcome.FAILED;
        values.get(Field.ROOT)
                .add(
                        failed
                                ? List.of(root.service(), root.operation())
                                : List.of(root.service(), root.operation(), ""),
                        weight);
        values.get(Field.SPAN)
                .add(
                        List.of(
                                own.getServiceName(),
                                own.getName(),
                                own.getPeer(),
                                own.getWaitingFor()),
                        weight);
        add(
                new Example(
                        error.trace(),
                        error.spanId(),
                        error.startMillis(),
                        error.message(),
                        ListMatchingTraces.hashOf(root.service(), root.operation()),
                        failed));
    }

    /**
     * Returns the effect of one error on its request. Only the cause gets the blame for a failed
     * request; the other errors count as handled or undecided.
     */
    private static TraceOutcome effectOf(ErrorFact error, TraceOutcome outcome) {
        if (error.has(ErrorAnalysis.Trait.CAUSE)
                || outcome == TraceOutcome.UNDECIDED
                || outcome == TraceOutcome.BACKGROUND) {
            return outcome;
        }
        return error.has(ErrorAnalysis.Trait.UNCERTAIN)
                ? TraceOutcome.UNDECIDED
                : TraceOutcome.HANDLED;
    }

    private void addComplete(int step, double requests, double stored) {
        complete.add(step, requests, stored);
        complete.keepNewest(RECENT_STEPS);
    }

    /** Notes that errors were counted without their values. */
    void omitDetails() {
        values.values().forEach(ValueCounts::markIncomplete);
    }

    /** Drops all but the most frequent values of each field. The counts of requests stay. */
    void trim() {
        values.values().forEach(field -> field.keep(TRIMMED_VALUES));
    }

    /**
     * Adds an example of the error, and keeps the first {@link #MAX_EXAMPLES} in the order of
     * {@link #examples}. So that the examples show different kinds of requests, it also keeps the
     * first one for each of up to {@link #MAX_ROOT_EXAMPLES} root operations.
     */
    private void add(Example example) {
        int position = examples.size();
        while (position > 0 && precedes(example, examples.get(position - 1))) {
            position--;
        }
        examples.add(position, example);
        int roots = 0;
        for (int i = 0; i < examples.size(); i++) {
            boolean isFirstOfRoot = true;
            for (int earlier = 0; earlier < i; earlier++) {
                isFirstOfRoot &= examples.get(earlier).root != examples.get(i).root;
            }
            roots += isFirstOfRoot ? 1 : 0;
            if (i >= MAX_EXAMPLES && (!isFirstOfRoot || roots > MAX_ROOT_EXAMPLES)) {
                examples.remove(i--);
            }
        }
    }

    private static boolean precedes(Example one, Example other) {
        if (one.failed != other.failed) {
            return one.failed;
        }
        return one.startMillis != other.startMillis
                ? one.startMillis > other.startMillis
                : one.trace.compareTo(other.trace) > 0;
    }

    /** Adds the errors of other traces. */
    public void add(ErrorTally other) {
        add(other, SampleExtrapolation.NONE, true);
    }

    /**
     * Adds errors that are scaled if their block is sampled, with their values and examples or
     * without.
     */
    void add(ErrorTally other, SampleExtrapolation expansion, boolean withDetails) {
        double weight = expansion.weight();
        other.outcomes.forEach((outcome, count) ->
                outcomes.merge(outcome, count.times(weight), EstimatedCount::plus));
        other.steps.forEach((sampled, requests, stored) ->
                expansion.expand(
                        sampled, (step, own) -> steps.add(step, own * requests, own * stored)));
        other.complete.forEach(
                (step, requests, stored) -> addComplete(step, weight * requests, weight * stored));
        if (withDetails) {
            other.values.forEach((field, more) -> values.get(field).add(more, weight));
            other.examples.forEach(this::add);
        } else {
            omitDetails();
        }
        traces += other.traces;
        firstEndMillis = Math.min(firstEndMillis, other.firstEndMillis);
        lastEndMillis = Math.max(lastEndMillis, other.lastEndMillis);
    }

    /** Scales the counts of a sample, and gives them the times that the error has in all blocks. */
    void calibrate(double factor, CountHistogram inAll) {
        outcomes.replaceAll((_, count) -> count.times(factor));
        values.values().forEach(field -> field.scale(factor));
        double each = factor / (double) inAll.count();
        double[] sums = new double[2];
        steps.forEach((_, requests, stored) -> {
            sums[0] += each * requests;
            sums[1] += each * stored;
        });
        steps = new StepSums();
        inAll.cells()
                .forEach((step, _, count) ->
                        steps.add((int) step, sums[0] * (double) count, sums[1] * (double) count));
        firstEndMillis = Math.min(firstEndMillis, 1000 * inAll.firstSecond() + 999);
        lastEndMillis = Math.max(lastEndMillis, 1000 * inAll.lastSecond());
    }

    /** Returns the number of requests that have this error, whatever their outcome. */
    public EstimatedCount requests() {
        return outcomes.values().stream().reduce(EstimatedCount.NONE, EstimatedCount::plus);
    }

    /**
     * Returns the number of requests on which this error had the given effect, such as failing
     * them.
     */
    public EstimatedCount requests(TraceOutcome effect) {
        return outcomes.getOrDefault(effect, EstimatedCount.NONE);
    }

    /**
     * Returns how many traces with this error were actually read, without scaling up for sampling.
     */
    public long traces() {
        return traces;
    }

    /** Returns how many requests have each value of a field. */
    public ValueCounts values(Field field) {
        return values.get(field);
    }

    /**
     * Returns the requests with this error in each time step, as an array of {@code count} steps.
     */
    public double[] requestsBySteps(int count) {
        double[] counts = new double[count];
        steps.forEach((step, requests, _) -> counts[step] = requests);
        return counts;
    }

    /**
     * Returns the stored traces with this error in each of {@code count} time steps. Unlike {@link
     * #requestsBySteps}, it does not scale up for sampling before storage.
     */
    public double[] storedBySteps(int count) {
        double[] counts = new double[count];
        steps.forEach((step, _, stored) -> counts[step] = stored);
        return counts;
    }

    boolean isInSteps(IntPredicate range) {
        return steps.areEnds(range);
    }

    /**
     * Returns how many of the failed calls ended before the given Unix second and have no span of
     * their callee, although their traces seem complete.
     */
    public double completeBefore(long second) {
        double[] sum = {0};
        complete.forEach((step, requests, _) ->
                sum[0] += (long) step * RECENT_STEP_SECONDS < second ? requests : 0);
        return sum[0];
    }

    /**
     * Returns examples: those that failed their request first, and otherwise the newest first. Any
     * after the third belong to other root operations.
     */
    public List<Example> examples() {
        return Collections.unmodifiableList(examples);
    }

    /** Returns when the earliest span with this error ended, in Unix milliseconds. */
    public long firstEndMillis() {
        return firstEndMillis;
    }

    /** Returns when the latest span with this error ended, in Unix milliseconds. */
    public long lastEndMillis() {
        return lastEndMillis;
    }

    long memoryBytes() {
        long bytes =
                FIXED_BYTES
                        + 2L * fields.getSerializedSize()
                        + steps.memoryBytes()
                        + complete.memoryBytes();
        for (Example example : examples) {
            bytes += EXAMPLE_BYTES + example.message.length();
        }
        for (ValueCounts field : values.values()) {
            bytes += field.memoryBytes();
        }
        return bytes;
    }

    RowsMessages.Tally toMessage() {
        RowsMessages.Tally.Builder message =
                RowsMessages.Tally.newBuilder()
                        .setFields(fields)
                        .addAllOutcomes(EstimatedCount.toMessages(outcomes))
                        .addAllSteps(toMessages(steps))
                        .addAllComplete(toMessages(complete))
                        .setTraces(traces)
                        .setFirstEndMillis(firstEndMillis)
                        .setLastEndMillis(lastEndMillis);
        values.values().forEach(field -> message.addValues(field.toMessage()));
        for (Example example : examples) {
            message.addExamplesBuilder()
                    .setTraceHigh(example.trace.high())
                    .setTraceLow(example.trace.low())
                    .setSpan(example.spanId)
                    .setStartMillis(example.startMillis)
                    .setMessage(example.message)
                    .setRoot(example.root)
                    .setFailed(example.failed);
        }
        return message.build();
    }

    private static List<RowsMessages.Tally.Step> toMessages(StepSums sums) {
        List<RowsMessages.Tally.Step> messages = new ArrayList<>();
        sums.forEach((step, requests, stored) ->
                messages.add(
                        RowsMessages.Tally.Step.newBuilder()
                                .setStep(step)
                                .setRequests(requests)
                                .setStored(stored)
                                .build()));
        return messages;
    }

    static ErrorTally of(RowsMessages.Tally message) {
        ErrorTally tally = new ErrorTally(message.getFields());
        tally.outcomes.putAll(EstimatedCount.of(message.getOutcomesList()));
        Field[] fields = Field.values();
        for (int field = 0; field < Math.min(fields.length, message.getValuesCount()); field++) {
            tally.values.put(fields[field], ValueCounts.of(message.getValues(field)));
        }
        for (RowsMessages.Tally.Step step : message.getStepsList()) {
            tally.steps.add(step.getStep(), step.getRequests(), step.getStored());
        }
        for (RowsMessages.Tally.Step step : message.getCompleteList()) {
            tally.addComplete(step.getStep(), step.getRequests(), step.getStored());
        }
        for (RowsMessages.Tally.Example example : message.getExamplesList()) {
            tally.add(
                    new Example(
                            new TraceId(example.getTraceHigh(), example.getTraceLow()),
                            example.getSpan(),
                            example.getStartMillis(),
                            example.getMessage(),
                            example.getRoot(),
                            example.getFailed()));
        }
        tally.traces = message.getTraces();
        tally.firstEndMillis = message.getFirstEndMillis();
        tally.lastEndMillis = message.getLastEndMillis();
        return tally;
    }
}
