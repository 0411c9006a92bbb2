package io.tempo.core.index.tracerows;

import com.google.common.math.LongMath;
import com.google.common.primitives.Ints;
import com.google.common.primitives.Longs;

import io.tempo.core.cause.ErrorKey;
import io.tempo.core.cause.Outcome;
import io.tempo.core.cause.Verdict;
import io.tempo.core.index.tracerows.SeriesKey.Kind;
import io.tempo.core.names.Dependencies;
import io.tempo.core.search.TraceOrder;
import io.tempo.core.traceql.SpanKind;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Divides the spans of a trace among the requests to its routes, and the time of each request among
 * the series of its route. It takes time by the number of spans, and allocates nothing for one. Not
 * thread-safe.
 */
public final class RouteWalk {

    private static final int NONE = -1;
    private static final int VISITING = -2;

    /** Takes what one request to a route adds to one series. */
    @FunctionalInterface
    public interface Visitor {
        /**
         * Takes the calls and the time of the request.
         *
         * @param series the number of a {@link #key}
         * @param second at which the request counts, in unix time
         */
        void visit(int series, long second, long calls, long micros);
    }

    private final TraceRows traces;
    private final List<SeriesKey> keys = new ArrayList<>();
    private final Map<SeriesKey, Integer> numbers = new HashMap<>();
    private final Map<ErrorKey, String> groupIds = new HashMap<>();

    /** Numbers the combinations of span types that were seen; each has its series. */
    private final HashIndex combinations = new HashIndex(0);

    private int[] seriesOfCombination = new int[16];

    // By series, the sums of the current request.
    private long[] calls = new long[16];
    private long[] nanos = new long[16];
    private int[] touched = new int[16];
    private int touchedCount;

    // The current trace. The arrays below are by the position of a span in it.
    private SpanRows chunk;
    private int first;
    private SpanType[] types = {};
    private int[] typeNumbers = {};
    private int[] parents = {};
    private long[] totals = {};

    /** The span by which its request entered the service. */
    private int[] entries = {};

    /** The call that it belongs to, such as the query for which a connection is made; or none. */
    private int[] owners = {};

    /** The span of another service that answers it; or none. */
    private int[] callees = {};

    /** The next span of its request; the list begins with the entry. */
    private int[] next = {};

    /** The series that has its time, and the one that counts it as a call; or none. */
    private int[] seriesOf = {};

    private int[] callsOf = {};
    private int[] path = {};
    private int entry;

    /** A walk through the traces of some rows. */
    public RouteWalk(TraceRows traces) {
        this.traces = traces;
    }

    /** The key of a series by its number. */
    public SeriesKey key(int series) {
        return keys.get(series);
    }

    /** The bucket of what a request adds to a series. */
    public int bucketOf(int series, long calls, long micros) {
        return RouteSeries.bucketOf(
                keys.get(series).kind().sizeOf((double) calls, (double) micros));
    }

    /** Visits the trace in a row, which has the spans from one row of a chunk to before another. */
    public void walk(int row, SpanRows spans, int from, int to, Visitor visitor) {
        if (traces.isBackground(row)) {
            return;
        }
        link(spans, from, to - from);
        long start = traces.second(row);
        for (entry = 0; entry < to - from; entry++) {
            if (entries[entry] == entry) {
                addRequest();
                long second =
                        TraceRows.countedSecond(start + chunk.second(first + entry), totals[entry]);
                for (int i = 0; i < touchedCount; i++) {
                    int series = touched[i];
                    visitor.visit(series, second, calls[series] - 1, nanos[series] / 1000);
                    calls[series] = 0;
                    nanos[series] = 0;
                }
                touchedCount = 0;
            }
        }
        if (traces.hasErrors(row)) {
            addErrors(row, to - from, visitor);
        }
    }

    /**
     * While a series of time is visited: the row in the chunk of a span of the operation that took
     * most of that time. It is the longest span of that operation.
     */
    public int slowestSpan(int series) {
        Map<String, Long> byOperation = new HashMap<>();
        List<Integer> spans = new ArrayList<>();
        for (int span = entry; span != NONE; span = next[span]) {
            if (seriesOf[span] == series || callsOf[span] == series) {
                spans.add(span);
                byOperation.merge(
                        types[span].operation(),
                        chunk.selfNanos(first + span),
                        LongMath::saturatedAdd);
            }
        }
        Comparator<Integer> byTime =
                Comparator.comparing((Integer span) -> byOperation.get(types[span].operation()))
                        .thenComparingLong(span -> chunk.selfNanos(first + span));
        return first + spans.stream().max(byTime).orElse(entry);
    }

    private void link(SpanRows spans, int from, int count) {
        chunk = spans;
        first = from;
        if (types.length < count) {
            types = new SpanType[2 * count];
            typeNumbers = new int[2 * count];
            parents = new int[2 * count];
            totals = new long[2 * count];
            entries = new int[2 * count];
            owners = new int[2 * count];
            callees = new int[2 * count];
            next = new int[2 * count];
            seriesOf = new int[2 * count];
            callsOf = new int[2 * count];
            path = new int[2 * count];
        }
        for (int span = 0; span < count; span++) {
            int parent = chunk.parent(first + span);
            parents[span] = parent < 0 ? NONE : parent - first;
            typeNumbers[span] = chunk.type(first + span);
            types[span] = traces.spanType(typeNumbers[span]);
            totals[span] = chunk.totalNanos(first + span);
            entries[span] = NONE;
            callees[span] = NONE;
            next[span] = NONE;
        }
        for (int span = 0; span < count; span++) {
            int parent = parents[span];
            if (parent != NONE
                    && isEntry(span, parent)
                    && types[span].kind() != SpanKind.CONSUMER) {
                callees[parent] = span;
            }
        }
        for (int span = 0; span < count; span++) {
            int depth = 0;
            for (int at = span; at != NONE && entries[at] == NONE; at = parents[at]) {
                entries[at] = VISITING;
                path[depth++] = at;
            }
            while (depth > 0) {
                assign(path[--depth]);
            }
        }
    }

    /** Its parent has been assigned, unless parents form a cycle. */
    private void assign(int span) {
        int parent = parents[span];
        boolean isEntry = parent == NONE || entries[parent] == VISITING || isEntry(span, parent);
        int above = isEntry ? NONE : owners[parent];
        SpanType type = types[span];
        boolean isOwnCall =
                (callees[span] != NONE && !isEntry)
                        || (type.isOutgoing()
                                && (above == NONE
                                        || (!type.peer().isEmpty() && !types[above].isDatabase())));
        owners[span] = isOwnCall ? span : above;
        entries[span] = isEntry ? span : entries[parent];
        if (!isEntry) {
            next[span] = next[entries[span]];
            next[entries[span]] = span;
        }
    }

    private boolean isEntry(int span, int parent) {
        SpanType type = types[span];
        // Frameworks often wrap the server span of a library in one of their own.
        boolean isWrapped = type.kind() == SpanKind.SERVER && !types[parent].isOutgoing();
        return (type.isEntry() && !isWrapped) || !type.service().equals(types[parent].service());
    }

    /** An orphan without a kind may be any span, but one of these lies within a request. */
    private boolean isRoute(int span) {
        SpanType type = types[span];
        return type.isEntry() || parents[span] != NONE || type.kind() == SpanKind.UNSPECIFIED;
    }

    private void addRequest() {
        SpanType type = types[entry];
        boolean isConsumer = type.kind() == SpanKind.CONSUMER;
        if (isRoute(entry) && !type.isPoll()) {
            add(isConsumer ? Kind.MESSAGES : Kind.REQUESTS, entry, NONE, 1, totals[entry]);
        }
        int producer = parents[entry];
        if (isConsumer && producer != NONE && types[producer].kind() == SpanKind.PRODUCER) {
            long waited =
                    chunk.offsetNanos(first + entry)
                            - chunk.offsetNanos(first + producer)
                            - totals[producer];
            add(Kind.QUEUE, entry, producer, 1, Math.max(0, waited));
        }
        for (int span = entry; span != NONE; span = next[span]) {
            int call = owners[span];
            long self = chunk.selfNanos(first + span);
            callsOf[span] =
                    call == span && !types[span].isPoll()
                            ? add(
                                    Kind.CALLS,
                                    call,
                                    types[call].peer().isEmpty() ? callees[call] : NONE,
                                    1,
                                    totals[span])
                            : NONE;
            if (types[span].isPoll()) {
                seriesOf[span] = NONE;
            } else if (call == NONE) {
                seriesOf[span] = add(Kind.OWN_CODE, entry, callees[entry], 0, self);
            } else {
                seriesOf[span] = add(kindOf(call), call, callees[call], call == span ? 1 : 0, self);
            }
        }
    }

    private Kind kindOf(int call) {
        if (callees[call] != NONE) {
            return Kind.NETWORK;
        }
        if (types[call].kind() == SpanKind.PRODUCER) {
            return Kind.SENDING;
        }
        return types[call].isDatabase() ? Kind.DATABASE : Kind.DEPENDENCY;
    }

    /**
     * Adds to a series of the current request, and returns its number.
     *
     * @param other the span at the other end of a call or a queue; or none
     */
    private int add(Kind kind, int span, int other, int moreCalls, long moreNanos) {
        long combination =
                TraceOrder.mix((long) typeNumbers[entry] << Integer.SIZE | typeNumbers[span])
                        + ((other == NONE ? -1L : typeNumbers[other]) << Byte.SIZE
                                | kind.ordinal() << 1
                                | (isRoute(entry) ? 1 : 0));
        int known = combinations.size();
        int number = combinations.add(combination);
        if (number == known) {
            seriesOfCombination = Ints.ensureCapacity(seriesOfCombination, number + 1, number);
            seriesOfCombination[number] = numberOf(describe(kind, span, other));
        }
        int series = seriesOfCombination[number];
        // The calls count from one, so that zero marks a series without any.
        if (calls[series] == 0) {
            touched[touchedCount++] = series;
            calls[series] = 1;
        }
        calls[series] += moreCalls;
        nanos[series] = LongMath.saturatedAdd(nanos[series], moreNanos);
        return series;
    }

    private SeriesKey describe(Kind kind, int span, int other) {
        SpanType type = types[span];
        boolean isCall = kind.hasBuckets() && kind != Kind.OWN_CODE && kind != Kind.QUEUE;
        return new SeriesKey(
                type.service(),
                routeOf(entry),
                kind,
                isCall ? Dependencies.atAnyAddress(type.peer()) : "",
                other == NONE ? "" : types[other].service(),
                kind == Kind.SENDING
                        ? type.operation()
                        : kind == Kind.QUEUE ? types[other].operation() : "",
                "",
                type.deployment(),
                types[entry].adjustedCount());
    }

    private String routeOf(int span) {
        return isRoute(span) ? types[span].operation() : "";
    }

    private int numberOf(SeriesKey key) {
        int number = numbers.computeIfAbsent(key, _ -> keys.size());
        if (number == keys.size()) {
            keys.add(key);
            calls = Longs.ensureCapacity(calls, keys.size(), number);
            nanos = Longs.ensureCapacity(nanos, keys.size(), number);
            touched = Ints.ensureCapacity(touched, keys.size(), number);
        }
        return number;
    }

    private void addErrors(int row, int count, Visitor visitor) {
        Map<Integer, Integer> byId = new HashMap<>();
        for (int span = 0; span < count; span++) {
            byId.put(chunk.id(first + span), span);
        }
        Set<List<Object>> seen = new HashSet<>();
        for (ErrorRow error : traces.errors(row)) {
            Integer span = byId.get(SpanRows.shortId(error.spanId()));
            ErrorKey group = error.type().key();
            boolean fails = traces.outcome(row) == Outcome.FAILED;
            // The other errors of a failed request mostly repeat its cause.
            if (span == null
                    || (fails && !error.has(Verdict.Trait.CAUSE))
                    || group.equals(ErrorKey.WITHOUT_ROUTE)
                    || !seen.add(List.of(entries[span], group))) {
                continue;
            }
            int call = owners[span];

            SeriesKey key =
                    new SeriesKey(
                            types[span].service(),
                            routeOf(entries[span]),
                            fails ? Kind.FAILURES : Kind.OTHER_ERRORS,
                            call == NONE
                                    ? group.peer()
                                    : Dependencies.atAnyAddress(types[call].peer()),
                            "",
                            group.operation(),
                            groupIds.computeIfAbsent(group, ErrorKey::id),
                            types[span].deployment(),
                            error.adjustedCount());
            visitor.visit(numberOf(key), error.second(), 1, totals[entries[span]] / 1000);
        }
    }
}
