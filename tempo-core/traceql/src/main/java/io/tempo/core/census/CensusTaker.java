package io.tempo.core.census;

import com.google.common.base.Suppliers;
import com.google.common.math.LongMath;

import io.tempo.core.calls.CallTarget;
import io.tempo.core.calls.Calls;
import io.tempo.core.cause.Background;
import io.tempo.core.cause.DetailsHint;
import io.tempo.core.cause.DetailsReader;
import io.tempo.core.cause.ErrorKey;
import io.tempo.core.cause.Outcome;
import io.tempo.core.cause.TraceDetails;
import io.tempo.core.cause.TraceOutcomes;
import io.tempo.core.census.Stratum.Kind;
import io.tempo.core.columns.ByteStrings;
import io.tempo.core.columns.ParentResolver;
import io.tempo.core.columns.SpanOutcomes;
import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceState;
import io.tempo.core.names.Dependencies;
import io.tempo.core.names.NameList;
import io.tempo.core.names.Operations;
import io.tempo.core.names.Services;
import io.tempo.core.search.TraceOrder;
import io.tempo.core.tempopb.TraceCause;
import io.tempo.core.traceql.SpanKind;

import java.util.Arrays;
import java.util.BitSet;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Objects;
import java.util.Set;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.function.Supplier;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Sorts the traces of one table into the strata of a census. A span costs a few lookups in arrays;
 * only traces with errors are judged, and only their texts are read. For one thread.
 */
public final class CensusTaker {

    /** The columns that are usually read. */
    public static final List<TableColumn> COLUMNS =
            Stream.<List<? extends TableColumn>>of(
                            List.of(
                                    NumberField.SPAN_START,
                                    NumberField.SPAN_DURATION,
                                    NumberField.SPAN_PARENT_ID,
                                    NumberField.SPAN_KIND,
                                    StringField.SPAN_OUTCOME,
                                    StringField.SPAN_TRACE_STATE),
                            Services.COLUMNS,
                            Operations.COLUMNS)
                    .<TableColumn>flatMap(List::stream)
                    .toList();

    /**
     * The variants of an error: it is the first of its part; it may have done harm; a parent is
     * missing.
     */
    private static final int FIRST = 1;

    private static final int UNCERTAIN = 2;
    private static final int INCOMPLETE = 4;

    private static final long SECOND = 1_000_000_000;

    /** A longer span counts when it ends, since nobody knows of it before. */
    private static final long LONG_NANOS = 60 * SECOND;

    private static final int CACHE_BITS = 12;

    /**
     * In an outage, the columns of all failed traces would take as much memory as the table again.
     */
    private static final int JUDGED_AT_A_TIME = 4096;

    private final Census census;
    private final CensusPlan plan;
    private final TraceTable table;
    private final int[] members;
    private final boolean countsEntries;
    private final boolean countsInner;
    private final boolean countsOrphans;
    private final int[] firstSpan;
    private final long[] starts;
    private final long[] durations;
    private final long[] parentIds;
    private final long[] kinds;
    private final IntFunction<SpanOutcome> outcomes;
    private final StringColumn traceStates;
    private final double[] adjustedCounts;
    private final Outcome[] traceOutcomes;
    private final Services services;
    private final Supplier<Operations> operations;
    private final Supplier<Dependencies> dependencies;
    private final Supplier<int[]> parents;
    private final Supplier<Background> background;
    private final Supplier<StringColumn> targets;
    private final Supplier<BitSet> externalTargets = Suppliers.memoize(this::findExternalTargets);

    /** A direct-mapped cache of the tallies of spans, by the numbers of their names. */
    private final long[] cachedNames = new long[1 << CACHE_BITS];

    private final long[] cachedDetails = new long[1 << CACHE_BITS];
    private final Tally[] cachedTallies = new Tally[1 << CACHE_BITS];

    /** What names a stratum: nothing, the service, or also something as its operation. */
    private enum Name {
        NONE,
        SERVICE,
        OPERATION,
        DATABASES,
        TARGET
    }

    private TraceId id;
    private double lot;

    CensusTaker(Census census, TraceTable table) {
        this.census = census;
        this.plan = census.plan();
        this.table = table;
        members = Arrays.stream(Kind.values()).mapToInt(plan::membersOf).toArray();
        countsEntries = plan.counts(Kind.ENTRY);
        countsInner = plan.counts(Kind.INNER);
        countsOrphans = plan.counts(Kind.ORPHAN);
        firstSpan = table.traceSpanStart();
        starts = table.numbers(NumberField.SPAN_START);
        durations = table.numbers(NumberField.SPAN_DURATION);
        parentIds = table.numbers(NumberField.SPAN_PARENT_ID);
        kinds = table.numbers(NumberField.SPAN_KIND);
        outcomes = SpanOutcomes.of(table);
        traceStates = table.strings(StringField.SPAN_TRACE_STATE);
        adjustedCounts = new double[traceStates.strings().size()];
        traceOutcomes = new Outcome[table.traceCount()];
        services = new Services(table);
        operations = Suppliers.memoize(() -> Operations.of(table));
        dependencies = Suppliers.memoize(() -> new Dependencies(table, new NameList()));
        parents = Suppliers.memoize(() -> ParentResolver.parentsOf(table));
        background = Suppliers.memoize(() -> new Background(table));
        targets = Suppliers.memoize(() -> Calls.of(table).targets());
    }

    /** The second at which a span counts, in unix time. */
    public static long secondOf(long startNanos, long durationNanos) {
        long nanos =
                durationNanos > LONG_NANOS
                        ? LongMath.saturatedAdd(startNanos, durationNanos)
                        : startNanos;
        return Math.clamp(nanos / SECOND, 0, CensusPlan.MAX_SECOND);
    }

    /** Whether a stratum of errors counts the first error of each of its parts. */
    public static boolean isFirst(Stratum error) {
        return (error.variant() & FIRST) != 0;
    }

    /** Whether the parent of some span was missing in the parts that a stratum of errors counts. */
    public static boolean lacksParent(Stratum error) {
        return (error.variant() & INCOMPLETE) != 0;
    }

    void addAll() {
        boolean judges = plan.counts(Kind.ERROR) || plan.counts(Kind.REQUEST);
        IntStream.Builder withErrors = IntStream.builder();
        for (int trace = 0; trace < table.traceCount(); trace++) {
            if (!mayCount(trace)) {
                continue;
            }
            begin(trace);
            if (addSpans(trace) && judges) {
                withErrors.add(trace);
            } else {
                addTop(trace, Outcome.NO_ERRORS);
            }
        }
        int[] judged = withErrors.build().toArray();
        for (int from = 0; from < judged.length; from += JUDGED_AT_A_TIME) {
            addErrors(
                    Arrays.copyOfRange(
                            judged, from, Math.min(judged.length, from + JUDGED_AT_A_TIME)));
        }
        if (judges && Arrays.stream(traceOutcomes).allMatch(Objects::nonNull)) {
            TraceOutcomes.offer(table, traceOutcomes);
        }
    }

    private boolean mayCount(int trace) {
        for (int span = firstSpan[trace]; span < firstSpan[trace + 1]; span++) {
            if (plan.covers(second(span)) || plan.covers(starts[span] / SECOND)) {
                return true;
            }
        }
        return false;
    }

    private void begin(int trace) {
        id = table.traceId(trace);
        lot = TraceOrder.shareUpTo(id);
    }

    /** Returns whether any span has an error. */
    private boolean addSpans(int trace) {
        int[] parentRows = countsOrphans ? parents.get() : null;
        boolean hasErrors = false;
        for (int span = firstSpan[trace]; span < firstSpan[trace + 1]; span++) {
            SpanOutcome outcome = outcomes.apply(span);
            hasErrors |= outcome != SpanOutcome.OK;
            if (countsEntries || countsInner) {
                addOperation(span, outcome);
            }
            if (parentRows != null && parentRows[span] < 0 && parentIds[span] != 0) {
                count(Kind.ORPHAN, span, Name.SERVICE, outcomeOf(outcome), second(span), 0);
            }
            if (parentRows != null && isExternal(span)) {
                count(Kind.UNANSWERED, span, Name.TARGET, outcomeOf(outcome), second(span), 0);
            }
        }
        return hasErrors;
    }

    private boolean isExternal(int span) {
        if (kinds[span] != SpanKind.CLIENT.code() && kinds[span] != SpanKind.PRODUCER.code()) {
            return false;
        }
        return externalTargets.get().get(targets.get().ids()[span]);
    }

    private BitSet findExternalTargets() {
        ByteStrings texts = targets.get().strings();
        BitSet external = new BitSet();
        IntStream.range(0, texts.size())
                .filter(
                        target ->
                                texts.text(target)
                                        .startsWith(CallTarget.Kind.EXTERNAL.word() + ':'))
                .forEach(external::set);
        return external;
    }

    private void addOperation(int span, SpanOutcome outcome) {
        boolean isEntry = parentIds[span] == 0 || isServing(span);
        if (isEntry && countsEntries) {
            count(Kind.ENTRY, span, Name.OPERATION, outcomeOf(outcome), second(span), 0);
        } else if (!isEntry && countsInner) {
            // Each statement is an operation, and a service can have thousands.
            Name name = dependencies.get().isDatabase(span) ? Name.DATABASES : Name.OPERATION;
            count(Kind.INNER, span, name, outcomeOf(outcome), second(span), 0);
        }
    }

    private boolean isServing(int span) {
        return kinds[span] == SpanKind.SERVER.code() || kinds[span] == SpanKind.CONSUMER.code();
    }

    private void addTop(int trace, Outcome outcome) {
        traceOutcomes[trace] = outcome;
        int top = topOf(trace);
        if (plan.counts(Kind.TRACE) && plan.covers(second(top))) {
            add(Kind.TRACE, census.tally(Stratum.TRACES), 0, second(top), 0);
        }
        boolean isRoot = parentIds[top] == 0;
        if (plan.counts(Kind.REQUEST)) {
            boolean isRequest = isRoot && !background.get().isTrace(trace);
            count(
                    isRequest ? Kind.REQUEST : Kind.DOUBTFUL,
                    top,
                    isRequest ? Name.NONE : Name.SERVICE,
                    outcome,
                    starts[top] / SECOND,
                    CensusCells.binOf(durations[top]));
        }
    }

    /** The first root; without one, the first span whose parent is missing. */
    private int topOf(int trace) {
        int top = first(trace, span -> parentIds[span] == 0);
        top = top >= 0 ? top : first(trace, span -> parents.get()[span] < 0);
        return top >= 0 ? top : firstSpan[trace];
    }

    private int first(int trace, IntPredicate wanted) {
        int first = -1;
        for (int span = firstSpan[trace]; span < firstSpan[trace + 1]; span++) {
            if (wanted.test(span) && (first < 0 || starts[span] < starts[first])) {
                first = span;
            }
        }
        return first;
    }

    private void addErrors(int[] traces) {

        TraceTable selected = table.select(traces);
        selected.readAhead(DetailsReader.COLUMNS);
        DetailsReader reader = new DetailsReader(selected, DetailsHint.ERRORS);
        for (int i = 0; i < traces.length; i++) {
            TraceDetails details = reader.readOrigins(i);
            begin(traces[i]);
            addTop(traces[i], details.outcome());
            if (plan.counts(Kind.ERROR)) {
                addErrors(details);
            }
        }
    }

    private void addErrors(TraceDetails details) {
        Set<ErrorKey> seen = new HashSet<>();
        for (TraceCause error : details.errors()) {
            ErrorKey key = ErrorKey.of(error);
            int variant =
                    (seen.isEmpty() ? FIRST : 0)
                            | (error.getUncertain() ? UNCERTAIN : 0)
                            | (details.request().getIncomplete() ? INCOMPLETE : 0);
            long start = error.getStartTimeUnixNano();
            long second = secondOf(start, error.getEndTimeUnixNano() - start);
            if (seen.add(key) && plan.covers(second)) {
                add(
                        Kind.ERROR,
                        census.tally(
                                Stratum.of(
                                        key, details.outcome(), variant, details.adjustedCount())),
                        HexFormat.fromHexDigitsToLong(error.getSpanID()),
                        second,
                        0);
            }
        }
    }

    /** Counts a span. */
    private void count(Kind kind, int span, Name name, Outcome outcome, long second, int bin) {
        if (!plan.covers(second)) {
            return;
        }
        int service = name == Name.NONE ? -1 : services.idOf(span);
        int operation =
                switch (name) {
                    case NONE, SERVICE -> -1;
                    case DATABASES -> -2;
                    case OPERATION -> operations.get().idOf(span);
                    case TARGET -> targets.get().ids()[span];
                };
        boolean isVariant =
                switch (kind) {
                    case DOUBTFUL -> parentIds[span] == 0;
                    case ORPHAN -> isServing(span);
                    default -> false;
                };
        int variant = isVariant ? 1 : 0;
        double adjustedCount = adjustedCount(span);
        long ids = (long) service << Integer.SIZE | Integer.toUnsignedLong(operation);
        // The lowest bits of the weight do not matter.
        long details =
                (Double.doubleToRawLongBits(adjustedCount) & ~0xFFFL)
                        | (long) variant << 8
                        | (long) kind.ordinal() << 4
                        | outcome.ordinal();
        int slot =
                (int) (((31 * ids + details) * 0x9E3779B97F4A7C15L) >>> (Long.SIZE - CACHE_BITS));
        if (cachedTallies[slot] == null
                || cachedNames[slot] != ids
                || cachedDetails[slot] != details) {
            cachedNames[slot] = ids;
            cachedDetails[slot] = details;
            cachedTallies[slot] =
                    census.tally(
                            Stratum.of(
                                    kind,
                                    name == Name.NONE ? "" : services.of(span),
                                    switch (name) {
                                        case NONE, SERVICE -> "";
                                        case DATABASES -> Stratum.DATABASES;
                                        case OPERATION -> operations.get().of(span);
                                        case TARGET -> targets.get().strings().text(operation);
                                    },
                                    outcome,
                                    variant,
                                    adjustedCount));
        }
        Tally tally = cachedTallies[slot];
        if (kind == Kind.ENTRY || kind == Kind.INNER) {
            tally.addDuration(plan, second, durations[span]);
        }
        boolean namesSpan = (kind == Kind.ORPHAN || kind == Kind.UNANSWERED) && tally.takes(lot);
        add(kind, tally, namesSpan ? table.numbers(NumberField.SPAN_ID)[span] : 0, second, bin);
    }

    private void add(Kind kind, Tally tally, long spanId, long second, int bin) {
        tally.add(plan, second, bin, 1);
        int most = members[kind.ordinal()];
        if (most > 0 && tally.takes(lot)) {
            tally.add(new StratumMember(id, spanId, second));
            tally.trim(most, plan.leastShare());
        }
    }

    private long second(int span) {
        return secondOf(starts[span], durations[span]);
    }

    private double adjustedCount(int span) {
        int state = traceStates.ids()[span];
        if (adjustedCounts[state] == 0) {
            byte[] text = traceStates.strings().get(state);
            long threshold = TraceState.threshold(text, 0, text.length);
            adjustedCounts[state] = threshold < 0 ? 1 : TraceState.adjustedCount(threshold);
        }
        return adjustedCounts[state];
    }

    private static Outcome outcomeOf(SpanOutcome outcome) {
        return switch (outcome) {
            case OK -> Outcome.NO_ERRORS;
            case FAILED -> Outcome.FAILED;
            case REFUSED -> Outcome.REFUSED;
            case CANCELLED -> Outcome.CANCELLED;
        };
    }
}
