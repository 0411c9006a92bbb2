package io.tempo.core.facts;

import com.google.common.math.LongMath;
import com.google.common.primitives.Ints;
import com.google.common.primitives.Longs;

import io.tempo.core.calls.ProxyRole;
import io.tempo.core.cause.ErrorAnalysis;
import io.tempo.core.cause.ErrorKey;
import io.tempo.core.cause.TraceOutcome;
import io.tempo.core.columns.HashIndex;
import io.tempo.core.facts.RouteSeriesKey.Kind;
import io.tempo.core.facts.RouteSeriesKey.Lifetime;
import io.tempo.core.facts.SpanDimensions.Protocol;
import io.tempo.core.names.DependencyNamer;
import io.tempo.core.search.TraceOrder;
import io.tempo.core.tempopb.TraceCause;
import io.tempo.core.traceql.SpanKind;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Walks the spans of a trace to compute what it adds to the {@link RouteSeries}. It assigns each
 * span to the request through which work entered its service, and divides each request's time among
 * the series of its route. For example, a request of 100 ms that waits 80 ms for a database adds 80
 * ms to the route's {@code DATABASE} series and 20 ms to its {@code OWN_CODE} series.
 *
 * <p>A walk takes time linear in the number of spans, and allocates nothing per span. Not
 * thread-safe.
 */
public final class RouteWalk {

    private static final int NONE = -1;
    private static final int VISITING = -2;

    private static final Pattern EXPIRY = Pattern.compile("(?i)deadline|time(d ?| )?out|cancel");

    /** Receives the calls and the time that one request adds to one of the {@link RouteSeries}. */
    @FunctionalInterface
    public interface Visitor {
        /**
         * Receives the number of calls and the microseconds that a request adds to a series.
         *
         * @param series the number of the series, for {@link RouteWalk#key}
         * @param second the Unix second at which the request is counted
         */
        void visit(int series, long second, long calls, long micros);

        /**
         * Returns whether to divide the time of the requests that enter their service through a
         * span type, which is given by its number. Errors are visited regardless.
         */
        default boolean wantsRequests(int spanType) {
            return true;
        }
    }

    private final TraceFacts traces;
    private final List<RouteSeriesKey> keys = new ArrayList<>();
    private final Map<RouteSeriesKey, Integer> numbers = new HashMap<>();
    private final Map<ErrorKey, String> groupIds = new HashMap<>();
    private final Map<String, String> peers = new HashMap<>();

    /**
     * Numbers each distinct combination of a request's span types, such as a route and a query
     * below it, so that its {@link RouteSeriesKey} is built only once.
     */
    private final HashIndex combinations = new HashIndex(0);

    private int[] seriesOfCombination = new int[16];

    // The calls and the time of the current request, indexed by the number of the time series.
    private long[] calls = new long[16];
    private long[] nanos = new long[16];
    private int[] touched = new int[16];
    private int touchedCount;

    // The current trace. The arrays below are indexed by a span's position in the trace.
    private SpanFacts chunk;
    private int first;
    private SpanDimensions[] types = {};
    private int[] typeNumbers = {};
    private int[] parents = {};
    private long[] totals = {};

    /**
     * For each span, the span through which its request entered the service, such as the server
     * span above it.
     */
    private int[] entries = {};

    /**
     * For each span, the outgoing call that it belongs to, or {@code NONE}. For example, a span
     * that opens a connection belongs to the query above it.
     */
    private int[] owners = {};

    /** For each span, the span of another service that answers it, or {@code NONE}. */
    private int[] callees = {};

    /**
     * For each span, the next span of the same request. Each of these linked lists begins with the
     * span through which the request entered the service.
     */
    private int[] next = {};

    /**
     * For each span, the number of the time series to which its self time is added, or {@code
     * NONE}. {@code callsOf} has the series that counts the span as a call.
     */
    private int[] seriesOf = {};

    private int[] callsOf = {};

    /**
     * For each span through which a request entered its service, the span that names its route:
     * itself, or the topmost operation of GraphQL, JSON-RPC or MCP.
     */
    private int[] routes = {};

    /** For each such span, whether a long RPC or an upgraded connection fills its request. */
    private boolean[] isLongLived = {};

    private int[] path = {};
    private int entry;

    /** Whether the current trace is a health check or a scrape, with all its calls. */
    private boolean isProbe;

    /** Creates an instance for the traces that {@code traces} summarizes. */
    public RouteWalk(TraceFacts traces) {
        this.traces = traces;
    }

    /** Returns the key of the series with the given number. */
    public RouteSeriesKey key(int series) {
        return keys.get(series);
    }

    /** Returns the histogram bucket of a request that adds the given calls and time to a series. */
    public int bucketOf(int series, long calls, long micros) {
        return RouteSeries.bucketOf(
                keys.get(series).kind().sizeOf((double) calls, (double) micros));
    }

    /**
     * Passes to the visitor what the trace in {@code row} adds to each time series. Its spans are
     * the rows from {@code from} to before {@code to} in {@code spans}. Traces that are no
     * requests, such as a worker's poll, are skipped.
     */
    public void walk(int row, SpanFacts spans, int from, int to, Visitor visitor) {
        if (traces.isBackground(row)) {
            return;
        }
        SpanDimensions top = traces.spanType(traces.top(row));
        SpanDimensions named =
                top.isRoot() && top.proxy() != ProxyRole.NONE ? traces.name(row) : null;
        isProbe = top.isProbe() || (named != null && named.isProbe());
        link(spans, from, to - from);
        long start = traces.second(row);
        for (entry = 0; entry < to - from; entry++) {
            if (entries[entry] == entry && visitor.wantsRequests(typeNumbers[entry])) {
                addRequest();
                long second =
                        TraceFacts.countedSecond(
                                start + chunk.second(first + entry), totals[entry]);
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
     * Returns the row of the span that best explains the time that the current request added to a
     * series, such as its time in a database. This is the longest span of the operation that took
     * most of that time, or for a series of calls, of the one that was called most often. Call it
     * only from the visitor, while that series is being visited.
     */
    public int slowestSpan(int series) {
        Map<String, Long> byOperation = new HashMap<>();
        boolean countsCalls = keys.get(series).kind() == Kind.CALLS;
        List<Integer> spans = new ArrayList<>();
        for (int span = entry; span != NONE; span = next[span]) {
            if (seriesOf[span] == series || callsOf[span] == series) {
                spans.add(span);
                byOperation.merge(
                        types[span].operation(),
                        countsCalls ? 1 : chunk.selfNanos(first + span),
                        LongMath::saturatedAdd);
            }
        }
        Comparator<Integer> byShare =
                Comparator.comparing((Integer span) -> byOperation.get(types[span].operation()))
                        .thenComparingLong(span -> chunk.selfNanos(first + span));
        return first + spans.stream().max(byShare).orElse(entry);
    }

    private void link(SpanFacts spans, int from, int count) {
        chunk = spans;
        first = from;
        if (types.length < count) {
            types = new SpanDimensions[2 * count];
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
            routes = new int[2 * count];
            isLongLived = new boolean[2 * count];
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
            routes[span] = span;
            isLongLived[span] = false;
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

    /**
     * Finds the span through which a span's request entered the service, and the outgoing call that
     * the span is part of. This has already been done for its parent, unless the parent links form
     * a cycle.
     */
    private void assign(int span) {
        int parent = parents[span];
        boolean isEntry = parent == NONE || entries[parent] == VISITING || isEntry(span, parent);
        int above = isEntry ? NONE : owners[parent];
        SpanDimensions type = types[span];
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
        if (type.protocol() == Protocol.BODY_OPERATION
                && types[entries[span]].kind() == SpanKind.SERVER
                && routes[entries[span]] == entries[span]) {
            routes[entries[span]] = span;
        }
        // A job that spends only a part of its time in a long RPC is still timed.
        isLongLived[entries[span]] |=
                isConnection(span)
                        && totals[span] >= totals[entries[span]] / 10 * 9
                        && (isEntry || totals[span] >= SpanDimensions.STREAM_NANOS);
    }

    private boolean isConnection(int span) {
        Protocol protocol = types[span].protocol();
        return protocol == Protocol.LONG_RPC || protocol == Protocol.UPGRADE;
    }

    private boolean isEntry(int span, int parent) {
        SpanDimensions type = types[span];
        // Frameworks often wrap a library's server span in one of their own. The inner span is not
        // a new request.
        boolean isWrapped = type.kind() == SpanKind.SERVER && !types[parent].isOutgoing();
        return (type.isEntry() && !isWrapped) || !type.service().equals(types[parent].service());
    }

    /**
     * Returns whether the topmost span of a request in a service names a route. If its parent is
     * missing, a span without a kind does, since it may be a server span. An internal, client or
     * producer span without its parent only lies within some request.
     */
    private boolean isRoute(int span) {
        SpanDimensions type = types[span];
        return type.isEntry() || parents[span] != NONE || type.kind() == SpanKind.UNSPECIFIED;
    }

    private void addRequest() {
        SpanDimensions type = types[entry];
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
            // The time and the calls of a connection only tell how long it was open.
            boolean isTimed = !types[span].isWait() && type.protocol() != Protocol.UPGRADE;
            long self = isTimed ? chunk.selfNanos(first + span) : 0;
            callsOf[span] =
                    call == span && isTimed
                            ? add(
                                    Kind.CALLS,
                                    call,
                                    types[call].peer().isEmpty() ? callees[call] : NONE,
                                    1,
                                    totals[span])
                            : NONE;
            // The messages that a connection sends still count, since consumers expect them.
            if (types[span].isWait()
                    || (!isTimed && (call == NONE || kindOf(call) != Kind.SENDING))) {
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
     * Adds calls and time of the current request to the time series for {@code kind} and {@code
     * span}, and returns the number of that series.
     *
     * @param other the span at the other end of a call or a queue, or {@code NONE}
     */
    private int add(Kind kind, int span, int other, int moreCalls, long moreNanos) {
        long pair = TraceOrder.mix((long) typeNumbers[entry] << Integer.SIZE | typeNumbers[span]);
        long combination =
                TraceOrder.mix(pair + typeNumbers[routes[entry]])
                        + ((other == NONE ? -1L : typeNumbers[other]) << Byte.SIZE
                                | (isLongLived[entry] ? 1 << 6 : 0)
                                | (isProbe ? 1 << 7 : 0)
                                | kind.ordinal() << 1
                                | (isRoute(entry) ? 1 : 0));
        int known = combinations.size();
        int number = combinations.add(combination);
        if (number == known) {
            seriesOfCombination = Ints.ensureCapacity(seriesOfCombination, number + 1, number);
            seriesOfCombination[number] = numberOf(describe(kind, span, other));
        }
        int series = seriesOfCombination[number];
        // The calls are stored plus one, so that zero marks a series that this request has not
        // touched.
        if (calls[series] == 0) {
            touched[touchedCount++] = series;
            calls[series] = 1;
        }
        calls[series] += moreCalls;
        nanos[series] = LongMath.saturatedAdd(nanos[series], moreNanos);
        return series;
    }

    private RouteSeriesKey describe(Kind kind, int span, int other) {
        SpanDimensions type = types[span];
        boolean isCall = kind.hasBuckets() && kind != Kind.OWN_CODE && kind != Kind.QUEUE;
        String operation =
                switch (kind) {
                    case SENDING -> type.operation();
                    case QUEUE -> types[other].operation();
                    case REQUESTS -> routes[entry] == entry ? "" : type.operation();
                    default -> "";
                };
        return new RouteSeriesKey(
                        type.service(),
                        routeOf(entry),
                        kind,
                        isCall ? peerOf(type) : "",
                        other == NONE ? "" : types[other].service(),
                        operation,
                        "",
                        type.deployment(),
                        types[entry].adjustedCount(),
                        isProbe)
                .withLifetime(
                        kind == Kind.REQUESTS && isLongLived[entry]
                                ? Lifetime.LONG
                                : Lifetime.SHORT);
    }

    private String routeOf(int span) {
        return isRoute(span) ? types[routes[span]].operation() : "";
    }

    private int numberOf(RouteSeriesKey key) {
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
        List<ErrorFact> errors = traces.errors(row);
        for (ErrorFact error : errors) {
            Integer span = byId.get(SpanFacts.shortId(error.spanId()));
            TraceCause fields = error.type().fields();
            ErrorKey group =
                    fields.hasWithoutLog() ? ErrorKey.ofSpanAlone(fields) : error.type().key();
            boolean isOnlyLogged = !fields.getLoggedFilter().isEmpty() && !fields.hasWithoutLog();
            boolean fails = traces.outcome(row) == TraceOutcome.FAILED;
            // In a failed request, count only the cause, since the other errors mostly repeat it.
            if (span == null
                    || isOnlyLogged
                    || (fails && !error.has(ErrorAnalysis.Trait.CAUSE))
                    || group.equals(ErrorKey.WITHOUT_ROUTE)
                    || !seen.add(List.of(entries[span], group))) {
                continue;
            }
            int call = owners[span];

            RouteSeriesKey key =
                    new RouteSeriesKey(
                                    types[span].service(),
                                    routeOf(entries[span]),
                                    fails ? Kind.FAILURES : Kind.OTHER_ERRORS,
                                    call == NONE ? group.peer() : peerOf(types[call]),
                                    "",
                                    group.operation(),
                                    groupIds.computeIfAbsent(group, ErrorKey::id),
                                    types[span].deployment(),
                                    error.adjustedCount(),
                                    isProbe)
                            .withLifetime(lifetimeOf(span, fields));
            long attempts = fails ? attemptsOf(error, errors, entries[span], byId) : 1;
            visitor.visit(numberOf(key), error.second(), attempts, totals[entries[span]] / 1000);
        }
    }

    /** Counts a trace's requests to one route that had an error, as when a caller retries. */
    private long attemptsOf(
            ErrorFact error, List<ErrorFact> all, int request, Map<Integer, Integer> byId) {
        return all.stream()
                .filter(other -> other.type().key().equals(error.type().key()))
                .map(other -> byId.get(SpanFacts.shortId(other.spanId())))
                .filter(span -> span != null && routeOf(entries[span]).equals(routeOf(request)))
                .map(span -> entries[span])
                .distinct()
                .count();
    }

    /** Tells whether an error that began in a span is the end of what may be a stream. */
    private Lifetime lifetimeOf(int span, TraceCause error) {
        if (totals[span] < SpanDimensions.STREAM_NANOS
                || !isLongLived[entries[span]]
                || (types[span].isOutgoing() && !isConnection(span))) {
            return Lifetime.SHORT;
        }
        String text = error.getCode() + " " + error.getExceptionType() + " " + error.getMessage();
        return EXPIRY.matcher(text).find() ? Lifetime.EXPIRED : Lifetime.LONG;
    }

    private String peerOf(SpanDimensions call) {
        return peers.computeIfAbsent(call.peer(), DependencyNamer::atAnyAddress);
    }
}
