package io.tempo.core.search;

import io.tempo.core.cause.TraceDetails;
import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TableWithoutLogs;
import io.tempo.core.columns.Texts;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.ServiceStats;
import io.tempo.core.columns.TraceTable.StringColumn;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.model.TraceId;

import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.IntFunction;
import java.util.function.IntPredicate;
import java.util.stream.IntStream;

/**
 * Adds the candidate traces of a table to a search result, those that rank highest first, and
 * builds only those that the result has room for. Not thread-safe.
 */
final class CandidateCollector {

    /**
     * Traces are tried by rank until this part of them has failed to match, and at least so many.
     */
    private static final int MISSES_BY_RANK_PART = 16;

    private static final int MIN_MISSES_BY_RANK = 256;

    static final List<TableColumn> TRACE_COLUMNS =
            List.of(
                    TableColumn.Derived.TRACE_IDS,
                    NumberField.TRACE_START,
                    NumberField.TRACE_DURATION,
                    StringField.TRACE_ROOT_SERVICE,
                    StringField.TRACE_ROOT_NAME);

    private final TraceTable table;
    private final TopTraces result;
    
    /** Whether the result had traces before; a table has each trace only once. */
    private final boolean mayHaveOtherParts;

    private final long[] starts;
    private Texts rootServices;
    private Texts rootNames;
    private final long[] durations;
    private final long[] ranks;
    private int[] traces = new int[64];
    private int size;
    private int misses;
    private boolean showsRoots = true;

    /**
     * The parts of a search result that describe a trace, besides its root and its times.
     *
     * @param services null for none
     */
    record Match(List<SpanSetMatch> spanSets, ServiceStats services, TraceDetails details) {

        

        Match(List<SpanSetMatch> spanSets, ServiceStats services) {
            this(spanSets, services, TraceDetails.NONE);
        }
    }

    CandidateCollector(TraceTable table, TopTraces result) {
        this.table = table;
        this.result = result;
        this.mayHaveOtherParts = result.size() > 0;
        table.readAhead(TRACE_COLUMNS);
        this.starts = table.numbers(NumberField.TRACE_START);
        this.durations = table.numbers(NumberField.TRACE_DURATION);
        this.ranks = result.order().ranks(table);
    }

    void add(int trace) {
        if (size == traces.length) {
            traces = Arrays.copyOf(traces, size * 2);
        }
        traces[size++] = trace;
    }

    /**
     * Adds every trace in the window of a request that the result has room for.
     *
     * @return false if these are more than {@code most}; this object is of no use then
     */
    boolean addAllThatMayEnter(SearchRequest request, int most) {
        long threshold = result.thresholdNanos();
        long floor = result.floorNanos();
        int count = table.traceCount();
        for (int trace = 0; trace < count && size <= most; trace++) {
            if (!isBelow(ranks[trace], threshold) && isInWindow(request, trace)) {
                add(trace);
            }
        }
        // Other fragments of traces in the result. Last, since only this needs the ids.
        for (int trace = 0; trace < count && size <= most; trace++) {
            if (isBelow(ranks[trace], threshold)
                    && isInWindow(request, trace)
                    && mayEnterAbove(floor, trace)) {
                add(trace);
            }
        }
        return size <= most;
    }

    private boolean isInWindow(SearchRequest request, int trace) {
        TraceTable timed = TableWithoutLogs.forTimeRange(table);
        return timed.equals(table)
                ? request.overlaps(starts[trace], durations[trace])
                : request.overlaps(
                        timed.numbers(NumberField.TRACE_START)[trace],
                        timed.numbers(NumberField.TRACE_DURATION)[trace]);
    }

    /**
     * While a trace is offered: it, and up to so many of the others that rank highest and high
     * enough for the result as it is now; ascending.
     */
    int[] withNext(int trace, int count) {
        long threshold = result.thresholdNanos();
        int[] heap = Arrays.copyOf(traces, size);
        IntStream.Builder next = IntStream.builder().add(trace);
        for (int i = 0; i < count && size > 0 && !isBelow(ranks[traces[0]], threshold); i++) {
            next.add(takeFirst());
        }
        traces = heap;
        size = heap.length;
        return next.build().sorted().distinct().toArray();
    }

    private int takeFirst() {
        int trace = traces[0];
        traces[0] = traces[--size];
        sink(0);
        return trace;
    }

    /**
     * @param matches returns the matches in a trace; null if it does not match after all
     */
    void offer(IntFunction<Match> matches) {
        // A heap, since usually only the first few are ever taken.
        for (int i = size / 2 - 1; i >= 0; i--) {
            sink(i);
        }
        int maxMisses = size / MISSES_BY_RANK_PART;
        while (size > 0) {
            if (misses > Math.max(MIN_MISSES_BY_RANK, maxMisses)) {
                // Matches are rare, so most traces are tried: cheaper in the order of the columns.
                Arrays.sort(traces, 0, size);
                offerRest(matches);
                return;
            }
            int trace = takeFirst();
            TraceId id = table.traceId(trace);
            if (!mayEnter(trace, id)) {
                if (isBelow(ranks[trace], result.thresholdNanos())) {
                    // No new trace has room, but other fragments of those in the result may be
                    // here.
                    if (mayHaveOtherParts) {
                        offerRest(matches);
                    }
                    return;
                }
                continue;
            }
            offer(trace, id, matches);
        }
    }

    /**
     * Works like {@link #offer}, but adds only the {@linkplain TraceMatch#at positions} of matches.
     */
    void offerPositions(IntPredicate matches) {
        showsRoots = false;
        offer(trace -> matches.test(trace) ? new Match(List.of(), null) : null);
    }

    /** Whether at least so many match, of the first few in the table. */
    boolean haveMatches(int count, IntPredicate matches) {
        return Arrays.stream(traces, 0, size)
                        .limit((long) MISSES_BY_RANK_PART * count)
                        .filter(matches)
                        .limit(count)
                        .count()
                == count;
    }

    private void offerRest(IntFunction<Match> matches) {
        long floor = result.floorNanos();
        for (int i = 0; i < size; i++) {
            if (mayEnterAbove(floor, traces[i])) {
                offer(traces[i], table.traceId(traces[i]), matches);
            }
        }
    }

    private boolean mayEnterAbove(long floor, int trace) {
        return !isBelow(ranks[trace], floor) && mayEnter(trace, table.traceId(trace));
    }

    private boolean mayEnter(int trace, TraceId id) {
        return result.mayEnter(id, starts[trace], durations[trace]);
    }

    private void offer(int trace, TraceId id, IntFunction<Match> matches) {
        Match match = matches.apply(trace);
        if (match == null) {
            misses++;
            return;
        }
        if (!showsRoots) {
            result.add(TraceMatch.at(new TracePosition(id, starts[trace], durations[trace])));
            return;
        }
        StringColumn services = table.strings(StringField.TRACE_ROOT_SERVICE);
        StringColumn names = table.strings(StringField.TRACE_ROOT_NAME);
        if (rootServices == null) {
            rootServices = new Texts(services.strings());
            rootNames = new Texts(names.strings());
        }
        result.add(
                new TraceMatch(
                        id,
                        rootServices.get(services.ids()[trace]),
                        rootNames.get(names.ids()[trace]),
                        starts[trace],
                        durations[trace],
                        match.spanSets(),
                        match.services() == null ? Map.of() : services(match.services()),
                        match.details()));
    }

    private static Map<String, ServiceCounts> services(ServiceStats stats) {
        Map<String, ServiceCounts> services = HashMap.newHashMap(stats.services().length);
        for (int i = 0; i < stats.services().length; i++) {
            services.put(
                    stats.services()[i],
                    new ServiceCounts(stats.spanCounts()[i], stats.errorCounts()[i]));
        }
        return services;
    }

    private static boolean isBelow(long rank, long threshold) {
        return Long.compareUnsigned(rank, threshold) < 0;
    }

    private void sink(int from) {
        int i = from;
        while (true) {
            int child = 2 * i + 1;
            if (child >= size) {
                return;
            }
            if (child + 1 < size && isBelow(ranks[traces[child]], ranks[traces[child + 1]])) {
                child++;
            }
            if (!isBelow(ranks[traces[i]], ranks[traces[child]])) {
                return;
            }
            int trace = traces[i];
            traces[i] = traces[child];
            traces[child] = trace;
            i = child;
        }
    }
}
