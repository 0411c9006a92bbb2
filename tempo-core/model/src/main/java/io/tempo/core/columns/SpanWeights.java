package io.tempo.core.columns;

import com.google.common.primitives.Doubles;

import io.tempo.core.columns.TraceTable.AttributeColumn;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.TraceState;
import io.tempo.core.model.ValueType;

import java.util.Arrays;
import java.util.List;
import java.util.Objects;
import java.util.function.IntToDoubleFunction;
import java.util.stream.IntStream;

/**
 * The one definition of a span's weight, or adjusted count: how many spans it stands for if others
 * were dropped by sampling. The first of these that is valid decides, as a number or as text:
 *
 * <ol>
 *   <li>the threshold {@code ot=th} in its trace state;
 *   <li>{@code SampleRate} of the span or of its resource: one of so many was kept;
 *   <li>{@code SampleRate} of its trace's root, whose decision other services follow;
 *   <li>{@code sampler.param} in its trace, with the {@code sampler.type} {@code probabilistic}.
 *       Jaeger's clients record this probability only on the root.
 * </ol>
 *
 * <p>Otherwise the weight is 1. Not thread-safe.
 */
public final class SpanWeights {

    public static final String SAMPLE_RATE = "SampleRate";
    public static final String SAMPLER_TYPE = "sampler.type";
    private static final String PROBABILISTIC = "probabilistic";
    private static final String SAMPLER_PARAM = "sampler.param";

    /**
     * The columns that are read of any table. One with {@link #SAMPLE_RATE} or {@link
     * #SAMPLER_TYPE} needs its traces.
     */
    public static final List<TableColumn> COLUMNS =
            List.of(
                    StringField.SPAN_TRACE_STATE,
                    new TableColumn.Attribute(AttributeScope.SPAN, SAMPLE_RATE, true),
                    new TableColumn.Attribute(AttributeScope.RESOURCE, SAMPLE_RATE, true),
                    new TableColumn.Attribute(AttributeScope.SPAN, SAMPLER_TYPE, true));

    private static final double NONE = -1;

    private final TraceTable table;
    private final StringColumn states;

    /** Two weights for each trace state, exact and rounded; 0 until they are needed. */
    private final double[] ofStates;

    /** Each of these is null if the table lacks its attribute. */
    private final IntToDoubleFunction ofSpans;

    private final IntToDoubleFunction ofResources;
    private final double[] ofTraces;

    /** For each trace, the rate of its root; null until a span lacks a rate of its own. */
    private double[] ofRoots;

    public SpanWeights(TraceTable table) {
        this.table = table;
        states = table.strings(StringField.SPAN_TRACE_STATE);
        ofStates = new double[2 * states.strings().size()];
        ofSpans = numbers(attribute(AttributeScope.SPAN, SAMPLE_RATE));
        ofResources = numbers(attribute(AttributeScope.RESOURCE, SAMPLE_RATE));
        ofTraces = readTraces();
    }

    /** False only if all weights are 1. Costs nothing per span. */
    public boolean mayExceedOne() {
        return ofSpans != null
                || ofResources != null
                || ofTraces != null
                || IntStream.range(0, states.strings().size())
                        .anyMatch(state -> states.strings().length(state) > 0);
    }

    /** The weight of a span, which is at least 1. */
    public double of(int span) {
        double weight = ofState(span, 0);
        return weight != NONE ? weight : ofAttributes(span);
    }

    /**
     * Returns a span's weight like {@link #of}, but as a whole number if the trace state has a
     * random value. That value decides the rounding, so sums stay unbiased.
     */
    public double rounded(int span) {
        double weight = ofState(span, 1);
        return weight != NONE ? weight : ofAttributes(span);
    }

    /** Whether a span has its trace's weight, which spans in other fragments then lack. */
    public boolean isOfTrace(int span) {
        if ((ofTraces == null && ofSpans == null && ofResources == null)
                || ofState(span, 0) != NONE
                || of(span) == 1) {
            return false;
        }
        return rateOf(span) == NONE || table.numbers(NumberField.SPAN_PARENT_ID)[span] == 0;
    }

    /** Whether a span itself says that its weight is 1, so that its trace's does not apply. */
    public boolean isUnsampled(int span) {
        double weight = ofState(span, 0);
        return (weight != NONE ? weight : rateOf(span)) == 1;
    }

    private double ofState(int span, int which) {
        int at = 2 * states.ids()[span];
        if (ofStates[at] == 0) {
            byte[] state = states.strings().get(at / 2);
            long threshold =
                    TraceState.hasZeroCount(state, 0, state.length)
                            ? 0
                            : TraceState.threshold(state, 0, state.length);
            double weight = threshold < 0 ? NONE : TraceState.adjustedCount(threshold);
            long drawn = threshold < 0 ? -1 : TraceState.randomValue(state, 0, state.length);
            // The random values of the spans that were kept are uniform from the threshold on.
            double position =
                    (double) (drawn - threshold) / (TraceState.RANGE - (double) threshold);
            double whole = Math.floor(weight);
            ofStates[at] = weight;
            ofStates[at + 1] =
                    drawn < threshold ? weight : position < weight - whole ? whole + 1 : whole;
        }
        return ofStates[at + which];
    }

    private double ofAttributes(int span) {
        double rate = rateOf(span);
        if (rate == NONE && (ofSpans != null || ofResources != null)) {
            rate = rateOfRoot(span);
        }
        return rate != NONE ? rate : ofTraces == null ? 1 : ofTraces[span];
    }

    private double rateOfRoot(int span) {
        int[] first = table.traceSpanStart();
        if (ofRoots == null) {
            ofRoots = new double[table.traceCount()];
            long[] parents = table.numbers(NumberField.SPAN_PARENT_ID);
            for (int trace = 0; trace < ofRoots.length; trace++) {
                ofRoots[trace] = NONE;
                for (int one = first[trace]; one < first[trace + 1]; one++) {
                    if (parents[one] == 0) {
                        ofRoots[trace] = Math.max(ofRoots[trace], rateOf(one));
                    }
                }
            }
        }
        int found = Arrays.binarySearch(first, 0, ofRoots.length, span);
        int trace = found >= 0 ? found : -found - 2;
        // Traces without spans begin at the same row as the next one.
        while (first[trace + 1] <= span) {
            trace++;
        }
        return ofRoots[trace];
    }

    private double rateOf(int span) {
        double rate = ofSpans == null ? NONE : valid(ofSpans.applyAsDouble(span));
        return rate != NONE || ofResources == null
                ? rate
                : valid(ofResources.applyAsDouble(table.spanResource()[span]));
    }

    private static double valid(double weight) {
        return weight >= 1 && weight <= TraceState.RANGE ? weight : NONE;
    }

    /** Returns the weight of its trace for each span. */
    private double[] readTraces() {
        AttributeColumn types = attribute(AttributeScope.SPAN, SAMPLER_TYPE);
        IntToDoubleFunction probabilities =
                types == null ? null : numbers(attribute(AttributeScope.SPAN, SAMPLER_PARAM));
        if (probabilities == null) {
            return null;
        }
        double[] weights = new double[table.spanCount()];
        int[] first = table.traceSpanStart();
        for (int trace = 0; trace < table.traceCount(); trace++) {
            double weight = 1;
            for (int span = first[trace]; span < first[trace + 1]; span++) {
                if (types.types()[span] == ValueType.STRING
                        && types.strings().text((int) types.values()[span]).equals(PROBABILISTIC)) {
                    weight = Math.max(weight, valid(1 / probabilities.applyAsDouble(span)));
                }
            }
            Arrays.fill(weights, first[trace], first[trace + 1], weight);
        }
        return weights;
    }

    private AttributeColumn attribute(AttributeScope scope, String key) {
        return table.mayHave(scope, key) ? table.attribute(scope, key) : null;
    }

    /** Reads a column as numbers, with {@link #NONE} for other values; null without a column. */
    private static IntToDoubleFunction numbers(AttributeColumn column) {
        if (column == null) {
            return null;
        }
        double[] parsed = new double[column.strings().size()];
        return owner -> {
            long value = column.values()[owner];
            byte type = column.types()[owner];
            if (type == ValueType.STRING && parsed[(int) value] == 0) {
                Double number = Doubles.tryParse(column.strings().text((int) value).strip());
                parsed[(int) value] = Objects.requireNonNullElse(number, NONE);
            }
            return switch (type) {
                case ValueType.INT -> (double) value;
                case ValueType.DOUBLE -> Double.longBitsToDouble(value);
                case ValueType.STRING -> parsed[(int) value];
                default -> NONE;
            };
        };
    }
}
