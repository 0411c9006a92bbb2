package io.tempo.querier.diagnosis.count;

import io.tempo.core.cause.Outcome;
import io.tempo.core.cause.Verdict;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.index.tracerows.ErrorRow;
import io.tempo.core.index.tracerows.SpanType;
import io.tempo.core.model.TraceId;
import io.tempo.core.tempopb.TraceCause;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The requests that have one error. Not thread-safe. */
public final class ErrorTally {
    private static final int MAX_EXAMPLES = 3;

    /** The newest example of so many root operations is kept as well. */
    private static final int MAX_ROOT_EXAMPLES = 3;

    private static final int FIXED_BYTES = 2500;
    private static final int STEP_BYTES = 80;

    /** SDKs export every five seconds, and collectors add their own delay. */
    private static final int RECENT_STEP_SECONDS = 5;

    /** A field whose values are counted. */
    public enum Field {
        /** The message as it was sent. */
        MESSAGE,
        /** The service and the operation of the request. */
        ROOT,
        /** The service and the operation of the span, what it calls, and what it waited for. */
        SPAN
    }

    /** One of the errors; its times are unix milliseconds. */
    public record Example(TraceId trace, long spanId, long startMillis, String message, int root) {}

    private final TraceCause fields;
    private final Map<Outcome, Count> outcomes = new EnumMap<>(Outcome.class);
    private final Map<Field, ValueCounts> values = new EnumMap<>(Field.class);

    /** For each step, the requests and the stored traces. */
    private final Map<Integer, double[]> steps = new HashMap<>();

    /** The requests whose trace seems complete, by their second in steps of a few. */
    private final Map<Integer, double[]> complete = new HashMap<>();

    private final List<Example> examples = new ArrayList<>();
    private long traces;
    private long firstEndMillis = Long.MAX_VALUE;
    private long lastEndMillis;

    /** An empty tally for errors with the fields of an {@link ErrorType}. */
    public ErrorTally(TraceCause fields) {
        this.fields = fields;
        Arrays.stream(Field.values()).forEach(field -> values.put(field, new ValueCounts()));
    }

    /** What the first of the errors has in common with the others. */
    public TraceCause fields() {
        return fields;
    }

    /** Counts an error of a trace that stands for so many stored ones. */
    void add(CountedTrace trace, ErrorRow error, double stored, boolean isExact, int step) {
        double weight = stored * error.adjustedCount();
        outcomes.merge(effectOf(error, trace.outcome()), Count.of(weight, isExact), Count::plus);
        addTo(steps, step, weight, stored);
        if (error.has(Verdict.Trait.LACKS_CALLEE) && trace.isComplete()) {
            addTo(complete, (int) (error.endMillis() / 1000 / RECENT_STEP_SECONDS), weight, stored);
        }
        traces++;
        firstEndMillis = Math.min(firstEndMillis, error.endMillis());
        lastEndMillis = Math.max(lastEndMillis, error.endMillis());
        SpanType name = trace.name();
        SpanType root = name != null ? name : trace.top();
        TraceCause own = error.type().fields();
        values.get(Field.MESSAGE).add(List.of(error.message()), weight);
        values.get(Field.ROOT).add(List.of(root.service(), root.operation()), weight);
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
                        ListMatchingTraces.hashOf(root.service(), root.operation())));
    }

    /** What an error did to a request with an outcome. */
    private static Outcome effectOf(ErrorRow error, Outcome outcome) {
        if (error.has(Verdict.Trait.CAUSE)
                || outcome == Outcome.UNDECIDED
                || outcome == Outcome.BACKGROUND) {
            return outcome;
        }
        return error.has(Verdict.Trait.UNCERTAIN) ? Outcome.UNDECIDED : Outcome.HANDLED;
    }

    private static void addTo(Map<Integer, double[]> sums, int step, double weight, double stored) {
        double[] both = sums.computeIfAbsent(step, _ -> new double[2]);
        both[0] += weight;
        both[1] += stored;
    }

    /** Keeps the newest examples, and the newest of each of the most recent roots. */
    private void add(Example example) {
        int position = examples.size();
        while (position > 0 && isNewer(example, examples.get(position - 1))) {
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

    private static boolean isNewer(Example one, Example other) {
        return one.startMillis != other.startMillis
                ? one.startMillis > other.startMillis
                : one.trace.compareTo(other.trace) > 0;
    }

    /** Adds the errors of other traces. */
    public void add(ErrorTally other) {
        other.outcomes.forEach((outcome, count) -> outcomes.merge(outcome, count, Count::plus));
        other.values.forEach((field, more) -> values.get(field).add(more));
        other.steps.forEach((step, both) -> addTo(steps, step, both[0], both[1]));
        other.complete.forEach((step, both) -> addTo(complete, step, both[0], both[1]));
        other.examples.forEach(this::add);
        traces += other.traces;
        firstEndMillis = Math.min(firstEndMillis, other.firstEndMillis);
        lastEndMillis = Math.max(lastEndMillis, other.lastEndMillis);
    }

    /** All its requests. */
    public Count requests() {
        return outcomes.values().stream().reduce(Count.NONE, Count::plus);
    }

    /** The requests to which the error did something. */
    public Count requests(Outcome effect) {
        return outcomes.getOrDefault(effect, Count.NONE);
    }

    /** The traces that were counted. */
    public long traces() {
        return traces;
    }

    public ValueCounts values(Field field) {
        return values.get(field);
    }

    /** The requests in each of so many steps. */
    public double[] requestsBySteps(int count) {
        return bySteps(count, 0);
    }

    /** The stored traces in each of so many steps, without the weights of sampling thresholds. */
    public double[] storedBySteps(int count) {
        return bySteps(count, 1);
    }

    private double[] bySteps(int count, int figure) {
        double[] counts = new double[count];
        steps.forEach((step, both) -> counts[step] = both[figure]);
        return counts;
    }

    /** The calls without a callee that ended before a unix second, in traces that seem complete. */
    public double completeBefore(long second) {
        return complete.entrySet().stream()
                .filter(step -> (long) step.getKey() * RECENT_STEP_SECONDS < second)
                .mapToDouble(step -> step.getValue()[0])
                .sum();
    }

    /** The newest examples, the newest first. The first three have no gap between them. */
    public List<Example> examples() {
        return Collections.unmodifiableList(examples);
    }

    /** When the first span ended, in unix milliseconds. */
    public long firstEndMillis() {
        return firstEndMillis;
    }

    public long lastEndMillis() {
        return lastEndMillis;
    }

    long memoryBytes() {
        long bytes = FIXED_BYTES + (long) STEP_BYTES * (steps.size() + complete.size());
        for (ValueCounts field : values.values()) {
            bytes += field.memoryBytes();
        }
        return bytes;
    }

    void write(PageOutput out) {
        out.writeBytes(fields.toByteArray());
        Arrays.stream(Outcome.values()).forEach(outcome -> requests(outcome).write(out));
        values.values().forEach(field -> field.write(out));
        for (Map<Integer, double[]> sums : List.of(steps, complete)) {
            out.writeVarint(sums.size());
            sums.forEach(
                    (step, both) -> {
                        out.writeZigzag(step);
                        out.writeDouble(both[0]);
                        out.writeDouble(both[1]);
                    });
        }
        out.writeVarint(examples.size());
        for (Example example : examples) {
            out.writeLong(example.trace.high());
            out.writeLong(example.trace.low());
            out.writeLong(example.spanId);
            out.writeVarint(example.startMillis);
            out.writeText(example.message);
            out.writeInt(example.root);
        }
        out.writeVarint(traces);
        out.writeVarint(firstEndMillis);
        out.writeVarint(lastEndMillis);
    }

    static ErrorTally read(PageInput in) throws IOException {
        ErrorTally tally = new ErrorTally(TraceCause.parseFrom(in.readBytes()));
        for (Outcome outcome : Outcome.values()) {
            tally.outcomes.put(outcome, Count.read(in));
        }
        for (ValueCounts field : tally.values.values()) {
            field.read(in);
        }
        for (Map<Integer, double[]> sums : List.of(tally.steps, tally.complete)) {
            for (int left = in.readCount(); left > 0; left--) {
                addTo(sums, (int) in.readZigzag(), in.readDouble(), in.readDouble());
            }
        }
        for (int left = in.readCount(); left > 0; left--) {
            tally.add(
                    new Example(
                            new TraceId(in.readLong(), in.readLong()),
                            in.readLong(),
                            in.readVarint(),
                            in.readText(),
                            in.readInt()));
        }
        tally.traces = in.readVarint();
        tally.firstEndMillis = in.readVarint();
        tally.lastEndMillis = in.readVarint();
        return tally;
    }
}
