package io.tempo.core.traceql.engine;

import io.tempo.core.traceql.AggregateFunction;
import io.tempo.core.traceql.ScalarExpression;
import io.tempo.core.traceql.Stage;

import java.util.Arrays;
import java.util.List;

/**
 * Computes an aggregate over the spans of a spanset (specification 5.5). Only numbers count, but
 * the extremes of texts without any number are texts. The result does not depend on the order of
 * the spans, which differs between memory and blocks. Not thread-safe.
 */
final class Aggregator {

    private final TableContext context;
    private final ScalarExpression.Aggregate aggregate;
    private final List<Stage> before;
    private ValueNode argument;
    private final Cursor at = new Cursor();
    private final Cell value = new Cell();
    private final Cell bestFloat = new Cell();
    private double[] floats = new double[0];

    /**
     * @param before the stages whose filters choose among a span's events, links and array elements
     */
    Aggregator(TableContext context, ScalarExpression.Aggregate aggregate, List<Stage> before) {
        this.context = context;
        this.aggregate = aggregate;
        this.before = before;
    }

    /** Nil if no span has a value. */
    void aggregate(SpanSet set, Cell out) {
        AggregateFunction function = aggregate.function();
        if (function == AggregateFunction.COUNT) {
            out.setInt(set.size());
            return;
        }
        if (argument == null) {
            argument =
                    ValueNode.bind(
                            context,
                            aggregate.argument().orElseThrow(),
                            field -> MatchedValueSource.of(context, field, before));
        }
        switch (function) {
            case MIN -> extreme(set, -1, out);
            case MAX -> extreme(set, 1, out);
            case SUM, AVG -> sum(set, function == AggregateFunction.AVG, out);
            case COUNT -> throw new IllegalStateException();
        }
    }

    /** Loads the value of a span; true if it is a number. */
    private boolean next(SpanSet set, int i) {
        at.span = set.span(i);
        argument.evaluate(at, value);
        return Type.isNumeric(value.type) && !Double.isNaN(value.number());
    }

    /** Floats are kept apart until the end, because large ints are not exact as floats. */
    private void extreme(SpanSet set, int sign, Cell out) {
        out.setNil();
        bestFloat.setNil();
        for (int i = 0; i < set.size(); i++) {
            if (next(set, i)) {
                Cell best = value.type == Type.FLOAT ? bestFloat : out;
                if (!Type.isNumeric(best.type) || Integer.signum(compare(value, best)) == sign) {
                    best.set(value);
                }
            } else if (value.type == Type.STRING
                    && (out.type == Type.NIL
                            || (out.type == Type.STRING
                                    && Integer.signum(value.compareText(out)) == sign))) {
                out.set(value);
            }
        }
        if (bestFloat.type != Type.NIL
                && (!Type.isNumeric(out.type) || Integer.signum(compare(bestFloat, out)) == sign)) {
            out.set(bestFloat);
        }
    }

    private static int compare(Cell a, Cell b) {
        return a.type == Type.FLOAT || b.type == Type.FLOAT
                ? Double.compare(a.number(), b.number())
                : Long.compare(a.bits, b.bits);
    }

    private void sum(SpanSet set, boolean average, Cell out) {
        int count = 0;
        int floatCount = 0;
        byte type = Type.INT;
        long whole = 0;
        // How often the sum of ints has wrapped around upwards, less how often downwards.
        int wraps = 0;
        for (int i = 0; i < set.size(); i++) {
            if (!next(set, i)) {
                continue;
            }
            count++;
            if (value.type == Type.FLOAT) {
                if (floatCount == floats.length) {
                    floats = Arrays.copyOf(floats, Math.max(16, 2 * floatCount));
                }
                floats[floatCount++] = value.number();
            } else {
                type = value.type;
                long sum = whole + value.bits;
                if (((whole ^ sum) & (value.bits ^ sum)) < 0) {
                    wraps += Long.signum(value.bits);
                }
                whole = sum;
            }
        }
        if (count == 0) {
            out.setNil();
        } else if (floatCount == 0 && wraps == 0 && (!average || type == Type.DURATION)) {
            out.setNumber(type, average ? whole / count : whole);
        } else {
            double sum = wraps * 0x1p64 + whole + sumOfFloats(floatCount);
            if (average && type == Type.DURATION) {
                out.setNumber(type, (long) (sum / count));
            } else {
                out.setFloat(average ? sum / count : sum);
            }
        }
    }

    /** Adds them in ascending order, since rounding depends on the order. */
    private double sumOfFloats(int count) {
        Arrays.sort(floats, 0, count);
        double sum = 0;
        for (int i = 0; i < count; i++) {
            sum += floats[i];
        }
        return sum;
    }
}
