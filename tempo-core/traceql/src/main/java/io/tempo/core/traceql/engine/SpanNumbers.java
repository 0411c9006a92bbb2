package io.tempo.core.traceql.engine;

import io.tempo.core.columns.TraceTable.AttributeColumn;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.ValueType;
import io.tempo.core.traceql.AttributeOrigin;
import io.tempo.core.traceql.FieldExpression.Field;

import java.util.Arrays;

/**
 * The values of one field as numbers to calculate with. Costs one or two array reads per span for
 * columns and attributes of spans, traces, resources and scopes. For one thread.
 */
public abstract class SpanNumbers {

    /** The bucket of a span without a number. */
    public static final int NO_EXPONENT = Integer.MIN_VALUE;

    /** The bucket of floats up to 0, which is below that of the least positive one. Its power of two is 0. */
    public static final int MIN_EXPONENT = -1075;

    /** The bucket of floats above 2<sup>1023</sup>. Its power of two is infinite. */
    public static final int MAX_EXPONENT = Double.MAX_EXPONENT + 1;

    private static final double NANOS_PER_SECOND = 1e9;

    /** Only in this package. */
    SpanNumbers() {}

    /**
     * Reads ints, floats and durations: durations of spans in seconds, others in nanoseconds.
     *
     * @param count how many of {@code spans}
     * @param values where they go; NaN where a span has no number
     */
    public abstract void load(int[] spans, int count, double[] values);

    /** As {@link #load}, with all durations in nanoseconds. */
    public void loadUnscaled(int[] spans, int count, double[] values) {
        load(spans, count, values);
    }

    /**
     * Reads the buckets of a histogram that numbers, and durations in nanoseconds, belong to: bucket
     * {@code e} holds what is above 2<sup>e-1</sup> and at most 2<sup>e</sup>.
     *
     * @param count how many of {@code spans}
     * @param exponents where they go. Integers and durations have 0 if they are at most 1; floats have {@link
     *     #MIN_EXPONENT} to {@link #MAX_EXPONENT}
     */
    public abstract void loadExponents(int[] spans, int count, int[] exponents);

    static SpanNumbers of(TableContext context, Field field) {
        Column column = Column.of(field);
        if (field.origin() == AttributeOrigin.OWN) {
            if (column instanceof Column.UnscopedKey unscoped) {
                Column.Key own = new Column.Key(AttributeScope.SPAN, unscoped.key());
                Column.Key resource = new Column.Key(AttributeScope.RESOURCE, unscoped.key());
                return new OfAttribute(
                        context.table.attribute(own.scope(), own.key()),
                        null,
                        context.table.attribute(resource.scope(), resource.key()),
                        SpanKeys.owners(context, resource));
            }
            if (isSingle(column.level()) && column instanceof Column.Numbers numbers) {
                return Type.isNumeric(numbers.type())
                        ? new OfNumbers(
                                context.numbers(numbers),
                                SpanKeys.owners(context, numbers),
                                divisor(column))
                        : new Nothing();
            }
            if (isSingle(column.level()) && column instanceof Column.Key key) {
                return new OfAttribute(
                        context.table.attribute(key.scope(), key.key()),
                        SpanKeys.owners(context, key),
                        null,
                        null);
            }
        }
        return new OfSource(FieldSource.of(context, field));
    }

    static SpanNumbers of(FieldSource source) {
        return new OfSource(source);
    }

    private static boolean isSingle(Level level) {
        return switch (level) {
            case SPAN, TRACE, RESOURCE, SCOPE -> true;
            case EVENT, LINK -> false;
        };
    }

    private static double divisor(Column column) {
        return column instanceof Column.Numbers numbers
                        && numbers.field() == NumberField.SPAN_DURATION
                ? NANOS_PER_SECOND
                : 1;
    }

    private static int exponent(long value) {
        return value < 2 ? 0 : Long.SIZE - Long.numberOfLeadingZeros(value - 1);
    }

    /** The bucket of a float, as {@link #loadExponents} gives it. */
    public static int exponentOfFloat(double value) {
        if (!(value > 0)) {
            return Double.isNaN(value) ? NO_EXPONENT : MIN_EXPONENT;
        }
        return value < 2 * Double.MIN_NORMAL
                ? exponentOfFloat(Math.scalb(value, Long.SIZE)) - Long.SIZE
                : Math.getExponent(Math.nextDown(value)) + 1;
    }

    private static final class Nothing extends SpanNumbers {

        @Override
        public void load(int[] spans, int count, double[] values) {
            Arrays.fill(values, 0, count, Double.NaN);
        }

        @Override
        public void loadExponents(int[] spans, int count, int[] exponents) {
            Arrays.fill(exponents, 0, count, NO_EXPONENT);
        }
    }

    private static final class OfNumbers extends SpanNumbers {
        private final long[] numbers;
        private final int[] owners;
        private final double divisor;

        OfNumbers(long[] numbers, int[] owners, double divisor) {
            this.numbers = numbers;
            this.owners = owners;
            this.divisor = divisor;
        }

        @Override
        public void load(int[] spans, int count, double[] values) {
            for (int i = 0; i < count; i++) {
                values[i] = numbers[owners == null ? spans[i] : owners[spans[i]]] / divisor;
            }
        }

        @Override
        public void loadUnscaled(int[] spans, int count, double[] values) {
            for (int i = 0; i < count; i++) {
                values[i] = numbers[owners == null ? spans[i] : owners[spans[i]]];
            }
        }

        @Override
        public void loadExponents(int[] spans, int count, int[] exponents) {
            for (int i = 0; i < count; i++) {
                exponents[i] = exponent(numbers[owners == null ? spans[i] : owners[spans[i]]]);
            }
        }
    }

    /** An attribute, and another one that counts where a span lacks the first; null for none. */
    private static final class OfAttribute extends SpanNumbers {
        private final AttributeColumn first;
        private final int[] firstOwners;
        private final AttributeColumn second;
        private final int[] secondOwners;

        /** What {@link #find} found. */
        private byte type;

        private long bits;

        OfAttribute(
                AttributeColumn first,
                int[] firstOwners,
                AttributeColumn second,
                int[] secondOwners) {
            this.first = first;
            this.firstOwners = firstOwners;
            this.second = second;
            this.secondOwners = secondOwners;
        }

        @Override
        public void load(int[] spans, int count, double[] values) {
            for (int i = 0; i < count; i++) {
                find(spans[i]);
                values[i] =
                        switch (type) {
                            case ValueType.INT -> bits;
                            case ValueType.DOUBLE -> Double.longBitsToDouble(bits);
                            default -> Double.NaN;
                        };
            }
        }

        @Override
        public void loadExponents(int[] spans, int count, int[] exponents) {
            for (int i = 0; i < count; i++) {
                find(spans[i]);
                exponents[i] =
                        switch (type) {
                            case ValueType.INT -> exponent(bits);
                            case ValueType.DOUBLE -> exponentOfFloat(Double.longBitsToDouble(bits));
                            default -> NO_EXPONENT;
                        };
            }
        }

        private void find(int span) {
            type = ValueType.NIL;
            if (first != null) {
                find(first, firstOwners == null ? span : firstOwners[span]);
            }
            if (type == ValueType.NIL && second != null) {
                find(second, secondOwners[span]);
            }
        }

        private void find(AttributeColumn column, int owner) {
            type = column.types()[owner];
            bits = column.values()[owner];
            if (ValueType.isArray(type) && ValueType.arrayCount(bits) == 1) {
                bits = column.elements()[ValueType.arrayStart(bits)];
                type = ValueType.elementType(type);
            }
        }
    }

    /** Fields of other spans, events and links, value by value. */
    private static final class OfSource extends SpanNumbers {
        private final FieldSource source;
        private final Cursor at = new Cursor();
        private final Cell cell = new Cell();

        OfSource(FieldSource source) {
            this.source = source;
        }

        @Override
        public void load(int[] spans, int count, double[] values) {
            for (int i = 0; i < count; i++) {
                at.span = spans[i];
                source.load(at, cell);
                values[i] = Type.isNumeric(cell.type) ? cell.number() : Double.NaN;
            }
        }

        @Override
        public void loadExponents(int[] spans, int count, int[] exponents) {
            for (int i = 0; i < count; i++) {
                at.span = spans[i];
                source.load(at, cell);
                exponents[i] =
                        cell.type == Type.INT || cell.type == Type.DURATION
                                ? exponent(cell.bits)
                                : cell.type == Type.FLOAT ? exponentOfFloat(cell.number()) : NO_EXPONENT;
            }
        }
    }
}
