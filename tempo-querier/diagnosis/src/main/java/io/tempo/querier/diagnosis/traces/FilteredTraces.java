package io.tempo.querier.diagnosis.traces;

import io.tempo.core.columns.HashIndex;
import io.tempo.core.counts.CountKey;
import io.tempo.core.counts.CountKey.Kind;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.counts.CountTable;
import io.tempo.core.facts.RouteSeriesAccumulator;
import io.tempo.core.search.TraceMatch;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.Operation;
import io.tempo.querier.diagnosis.WeightedTrace;
import io.tempo.querier.facts.CallCounts;
import io.tempo.querier.facts.CountRoutes;
import io.tempo.querier.facts.CountSpans;
import io.tempo.querier.facts.ErrorCounts;
import io.tempo.querier.facts.ListMatchingTraces;
import io.tempo.querier.facts.StratumSizes;
import io.tempo.querier.facts.TraceCounts;
import io.tempo.querier.facts.plan.FactPlan;
import io.tempo.querier.facts.plan.FactPlanner;
import io.tempo.querier.facts.plan.FactRequest;
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.facts.plan.SampleLimit;
import io.tempo.querier.facts.scan.KeyBloomFilter;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.facts.scan.SelectedTraces;

import java.util.List;
import java.util.Optional;
import java.util.function.Predicate;
import java.util.stream.LongStream;

/**
 * The traces that a time range and a filter select, and their counts. The diagnosis also draws its
 * samples from them. The traces are counted from the facts in the blocks' indexes, without reading
 * spans, by {@link TraceCountMerger} and {@link SpanAndCallCounts}. The {@link FactPlan} says by
 * which factor each block's counts are scaled up, and {@link #marked} says which counts are
 * estimates.
 *
 * <p>This class reads every block of the range. Its subclasses sample, and combine their counts so
 * that a report need not know how: {@link SampledBlockTraces} in a long range, and {@link
 * PartlySampledTraces} in a range with many traces. If even the traces with errors cannot be joined
 * or tested, this class reads the same share of all traces.
 *
 * <p>Counts are computed lazily: the first call that needs one runs jobs, and blocks until they
 * end. The counts of traces, requests and errors may be asked for in any order. Call {@link
 * #warnings} last, since it describes what has been counted. All counts of one API request share a
 * memory budget. If it runs short, later counts merge more of their rare errors or calls into one
 * entry, and the affected figures are marked as estimates. Not thread-safe.
 */
public sealed class FilteredTraces permits PartlySampledTraces, SampledBlockTraces {
    private final DiagnosisSession session;
    private final DiagnosisFilter filter;
    private final FactReader reader;

    /** The time range, its steps, and whether traces, requests or errors are to be counted. */
    private final CountSpec spec;

    /** Tells which traces pass the filter; null until the filter has been tested. */
    private SelectedTraces selectedTraces;

    private boolean withErrorDetails = true;
    private TraceCounts counts;

    /** The traces whose counts have the errors; null until {@link #ofErrors} is called. */
    private FilteredTraces ofErrors;

    private CountTable operations;
    private long errorBytes;

    FilteredTraces(
            DiagnosisSession session, DiagnosisFilter filter, FactReader reader, CountSpec spec) {
        this.session = session;
        this.filter = filter;
        this.reader = reader;
        this.spec = spec;
    }

    /** Returns the traces that a reader's plan covers, without the request's limit. */
    private static FilteredTraces of(
            DiagnosisSession session, DiagnosisFilter filter, FactReader reader, CountSpec spec) {
        return reader.plan().samplesBlocks()
                ? new SampledBlockTraces(session, filter, reader, spec)
                : new FilteredTraces(session, filter, reader, spec);
    }

    /**
     * Returns the traces of a filter, to be counted in steps of {@code stepSeconds}.
     *
     * @param kinds which of the counts of traces, requests and errors the caller will ask for
     */
    public static FilteredTraces of(
            DiagnosisSession session, DiagnosisFilter filter, long stepSeconds, Kind... kinds)
            throws InterruptedException {
        return of(session, filter, ReadBudget.SAMPLE, stepSeconds, kinds);
    }

    /**
     * Returns the traces of a filter, with another limit on the sample of blocks in a long range.
     */
    public static FilteredTraces of(
            DiagnosisSession session,
            DiagnosisFilter filter,
            SampleLimit limit,
            long stepSeconds,
            Kind... kinds)
            throws InterruptedException {
        return of(session, filter, limit, filter.countSpec(stepSeconds, kinds), true);
    }

    /** Returns the traces of a filter, of which only the errors will be counted. */
    public static FilteredTraces forErrors(
            DiagnosisSession session, DiagnosisFilter filter, long stepSeconds)
            throws InterruptedException {
        CountSpec spec = filter.countSpec(stepSeconds, Kind.ERROR);
        return of(session, filter, ReadBudget.SAMPLE, spec, false);
    }

    /** Returns the traces of a filter, of which the {@link #calls} will be counted. */
    public static FilteredTraces forCalls(
            DiagnosisSession session, DiagnosisFilter filter, long stepSeconds)
            throws InterruptedException {
        if (!filter.isEverything()) {
            // No precomputed count could tell which rare calls of a filter a sample has missed.
            session.limitTo(Long.MAX_VALUE);
        }
        return of(session, filter, stepSeconds);
    }

    private static FilteredTraces of(
            DiagnosisSession session,
            DiagnosisFilter filter,
            SampleLimit limit,
            CountSpec spec,
            boolean needsSuccesses)
            throws InterruptedException {
        FactRequest request = filter.request(limit);
        FactPlan complete = session.decide((planner, all) -> planner.facts(all, request));
        Optional<FactPlan> limited =
                PartlySampledTraces.plan(session, filter, complete, needsSuccesses);
        FactReader reader = session.read((_, _) -> limited.orElse(complete));
        reader.plan().sample().ifPresent(sample -> session.keep(sample.memoryBytes()));
        return limited.isEmpty()
                ? of(session, filter, reader, spec)
                : new PartlySampledTraces(session, filter, reader, spec, complete);
    }

    /** Returns traces that are read as these are, for another filter of the same time range. */
    FilteredTraces withFilter(DiagnosisFilter other) {
        return of(session, other, reader, spec);
    }

    /** Returns whether the request's limit leaves out some of the traces without errors. */
    boolean isLimited() {
        return false;
    }

    /** Returns the traces that a request without a limit would read. */
    public FilteredTraces unlimited() throws InterruptedException {
        return this;
    }

    /**
     * Returns traces that have each trace with errors that a request without a limit would read.
     * They may lack any of the others.
     */
    FilteredTraces withAllErrors() throws InterruptedException {
        return this;
    }

    /** Returns the traces of the same filter that another plan reads. */
    final FilteredTraces readBy(DiagnosisSession.Decision<FactPlan> plan, CountSpec counted)
            throws InterruptedException {
        FilteredTraces traces = of(session, filter, session.read(plan), counted);
        traces.withErrorDetails = withErrorDetails;
        traces.errorBytes = errorBytes();
        return traces;
    }

    /**
     * Returns a small sample of all traces in a time range, which shows cheaply what typical traces
     * look like. Its counts do not represent the range.
     */
    public static FilteredTraces sketchOf(DiagnosisSession session, DiagnosisFilter time)
            throws InterruptedException {
        FactReader reader = session.read((planner, all) -> planner.sketch(all, time.window()));
        return of(session, time.everything(), reader, time.countSpec(time.seconds()));
    }

    /**
     * Returns the traces of the same filter in another time range, counted in a single step. If
     * that range lies within this one, the work of testing the filter and of putting traces
     * together from several blocks is reused.
     */
    public FilteredTraces during(long start, long end, Kind... kinds) throws InterruptedException {
        DiagnosisFilter part = filter.during(start, end);
        if (start < filter.startSeconds() || end > filter.endSeconds()) {
            return of(session, part, part.seconds(), kinds);
        }
        // Jobs would otherwise read this whole range again, as the surroundings of the part.
        ReadWindow window = selectedTraces().window().during(start, end);
        long reach = FactPlanner.marginOf(session.facts().sources(), window);
        FilteredTraces traces = of(session, part, reader, part.countSpec(part.seconds(), kinds));
        traces.selectedTraces = selectedTraces().in(window.reachingAtMost(reach));
        return traces;
    }

    /**
     * Returns all traces of a UI page's time range, if counting parts of it with {@link #during} is
     * cheaper than joining the split traces of each part. That is so if the page's other requests
     * need the same join, and it has all traces.
     */
    public static Optional<FilteredTraces> ofPage(DiagnosisSession session, DiagnosisFilter time)
            throws InterruptedException {
        if (!session.decide((planner, all) -> planner.joinsPageOnce(all, time.window()))) {
            return Optional.empty();
        }
        FilteredTraces page = of(session, time.everything(), time.seconds());
        return page.reader.sharesJoin() && page.isExact() ? Optional.of(page) : Optional.empty();
    }

    /** Returns traces of the same filter in which to search for examples of a time range. */
    public FilteredTraces forExamples(DiagnosisFilter time) throws InterruptedException {
        return this;
    }

    /** Returns the given hints of a metrics query, plus those it needs to complete these counts. */
    public String metricsHints(String hints) {
        return hints;
    }

    /** Returns the traces of the same time range without the filter. */
    public FilteredTraces everything() {
        return filter.isEverything() ? this : withFilter(filter.everything());
    }

    /**
     * Returns the same traces, with errors counted without their messages, roots and examples,
     * which is faster.
     */
    public FilteredTraces withoutErrorDetails() {
        FilteredTraces plain = withFilter(filter);
        plain.selectedTraces = selectedTraces;
        plain.withErrorDetails = false;
        return plain;
    }

    final boolean hasErrorDetails() {
        return withErrorDetails;
    }

    /** Returns a sampler that can pick any of the traces with errors. */
    public AttributeSampler errorSampler() throws InterruptedException {
        return new AttributeSampler(withAllErrors());
    }

    /** Returns the reader that runs queries on the sources of these traces. */
    public FactReader reader() {
        return reader;
    }

    /** Returns what was planned to be read. */
    public FactPlan readPlan() {
        return reader.plan();
    }

    /** Returns the session that runs the queries on these traces. */
    public DiagnosisSession session() {
        return session;
    }

    /** Returns the time range and the filter that select these traces. */
    public DiagnosisFilter filter() {
        return filter;
    }

    /** Returns the time range and the steps in which these traces are counted. */
    public CountSpec spec() {
        return spec;
    }

    /**
     * Returns the traces that the filter selects, and tests the filter if that has not happened
     * yet.
     */
    public SelectedTraces selectedTraces() throws InterruptedException {
        if (selectedTraces == null && filter.isEverything()) {
            selectedTraces = undecided();
        } else if (selectedTraces == null) {
            counts();
        }
        return selectedTraces;
    }

    /** Returns the traces before the filter is tested on the split ones. */
    SelectedTraces undecided() throws InterruptedException {
        OrphanListing listing = reader.listing();
        return new SelectedTraces(
                listing.window().during(filter.startSeconds(), filter.endSeconds()),
                filter.isEverything() ? "" : filter.query(),
                listing.orphans().traces(),
                new HashIndex(0),
                1);
    }

    /**
     * Returns the memory for error counts. It is fixed at the first call, so that it does not
     * matter whether a sample or all its errors are counted first.
     */
    private long errorBytes() {
        if (errorBytes == 0) {
            errorBytes = session.countBudget();
        }
        return errorBytes;
    }

    /** Returns whether there is no filter, and only a share of each block's traces is read. */
    boolean readsShareOfAllTraces() throws InterruptedException {
        return filter.isEverything() && !readPlan().window().onlyErrors() && !isExact();
    }

    final TraceCounts counts() throws InterruptedException {
        if (counts != null) {
            return counts;
        }
        JoinedSplitTraces joined = reader.joined();
        // All errors of such a sample are counted separately, so it needs only the frequent ones.
        TraceCounts all = new TraceCounts(spec, errorBytes() / (readsShareOfAllTraces() ? 2 : 1));
        TraceCountMerger counter =
                new TraceCountMerger(session, filter, reader, spec, withErrorDetails, all);
        if (selectedTraces == null && !filter.isEverything()) {
            selectedTraces = counter.addWholeAndTestSplit(undecided(), joined);
        } else {
            counter.addWhole(undecided());
        }
        SelectedTraces selected = selectedTraces();
        if (!spec.kinds().isEmpty()) {
            counter.addSplit(selected, joined);
        }
        session.keep(all.memoryBytes());
        counts = all;
        return all;
    }

    /** Returns whether all traces of the range were read, and the filter was tested on each. */
    public boolean isExact() throws InterruptedException {
        return readPlan().isExact(selectedTraces());
    }

    /** Returns the counts that pages show, each of which says whether it is an estimate. */
    public EstimateMarkedCounts marked() {
        return new EstimateMarkedCounts(this);
    }

    int repeats() throws InterruptedException {
        return reader.listing().orphans().repeats();
    }

    /** Returns the counts of traces and requests. */
    public CountTable countTable() throws InterruptedException {
        return counts().countTable();
    }

    /**
     * Returns the number of traces for each first error or root operation, from which sampling
     * rates are computed.
     */
    public StratumSizes strata() throws InterruptedException {
        return counts().strata();
    }

    /**
     * Returns whether a trace without a root may be the rest of a request that began before the
     * range.
     */
    boolean mayLackRoots() throws InterruptedException {
        return counts().hasConsumersWithoutRoot() && !readPlan().hasFullMargin();
    }

    /**
     * Returns the error counts. Without a filter, all errors are counted, even if the range is so
     * large that only a sample of the other traces is read. If blocks are sampled, their errors are
     * scaled to the counts that indexes have for all blocks.
     */
    public ErrorCounts errors() throws InterruptedException {
        return ofErrors().counts().errors();
    }

    /** Returns the traces whose counts have the errors, and counts them if that is still to do. */
    final FilteredTraces ofErrors() throws InterruptedException {
        if (ofErrors == null) {
            ofErrors = countErrors();
        }
        return ofErrors;
    }

    /** If there is no filter and only a share is read, errors get a plan that covers them all. */
    FilteredTraces countErrors() throws InterruptedException {
        if (!readsShareOfAllTraces()) {
            counts();
            return this;
        }
        FilteredTraces all = withPlanForErrors();
        all.counts().errors().correctBy(counts().errors());
        return all;
    }

    final FilteredTraces withPlanForErrors() throws InterruptedException {
        return readBy((planner, _) -> planner.errors(readPlan()), spec.of(Kind.ERROR));
    }

    /** Returns whether the range has one of some errors that no sampled block has. */
    public boolean missesAny(Predicate<CountKey> errors) throws InterruptedException {
        return false;
    }

    /**
     * Adds up the precomputed counts of all traces, ignoring the filter; see {@link
     * DiagnosisSession#sums}.
     */
    public CountTable sums(CountSpec of) throws InterruptedException {
        return session.sums(of);
    }

    /**
     * Returns whether the operation has errors in traces whose outcome is only a guess, because
     * they are stored in several blocks and their spans were not read.
     */
    boolean isUnsureOf(Operation operation) throws InterruptedException {
        return ofErrors().counts().isUnsureOf(operation.service(), operation.name());
    }

    /**
     * Returns the span counts by operation. Without a filter, these are the precomputed counts that
     * blocks have stored.
     */
    public CountTable operations() throws InterruptedException {
        if (operations == null && filter.isEverything()) {
            operations = sums(spec.of(Kind.ENTRY, Kind.INNER));
        } else if (operations == null) {
            countSpans(true, false, KeyBloomFilter.NONE);
        }
        return operations;
    }

    /** Counts the traces that lie in one block, which is a lower bound that needs no join. */
    public double unsplitTraces() throws InterruptedException {
        return reader.countUnsplit(selectedTraces(), spec);
    }

    /**
     * Returns the time series of the routes in these traces, in steps of {@code stepSeconds}. If
     * blocks are sampled, they have only the requests in these blocks.
     */
    public RouteSeriesAccumulator routes(int stepSeconds) throws InterruptedException {
        return routes(stepSeconds, selectedTraces().window());
    }

    /**
     * Estimates the time series of the routes from the traces of {@code sample}, which is the
     * window of {@link #selectedTraces} with a smaller share.
     */
    public RouteSeriesAccumulator routes(int stepSeconds, ReadWindow sample)
            throws InterruptedException {
        RouteSeriesAccumulator routes = session.newSeriesList(stepSeconds);
        reader.ask(
                new CountRoutes(selectedTraces().in(sample).undivided(), stepSeconds),
                false,
                (_, answer) -> {
                    routes.add(answer.routes());
                    session.holdJoin(routes.memoryBytes());
                });
        session.keepJoin(routes.memoryBytes());
        return routes;
    }

    /** Counts the calls between the services in these traces, and the requests to each service. */
    public CallCounts calls() throws InterruptedException {
        CallCounts calls =
                countSpans(operations == null && !filter.isEverything(), true, KeyBloomFilter.NONE);
        // Split traces with Zipkin's shared span ids, sidecars or Jaeger's weight need all spans.
        KeyBloomFilter withSharedIds = CallCounts.sharedIdTraces(calls);
        return withSharedIds.isEmpty() ? calls : countSpans(false, true, withSharedIds);
    }

    private CallCounts countSpans(
            boolean withOperations, boolean withCalls, KeyBloomFilter withSharedIds)
            throws InterruptedException {
        CountSpec kinds = withOperations ? spec.of(Kind.ENTRY, Kind.INNER) : spec.of();
        SelectedTraces selected = selectedTraces();
        KeyBloomFilter parents =
                withCalls ? reader.listing().orphans().parents() : KeyBloomFilter.NONE;
        SpanAndCallCounts spans =
                SpanAndCallCounts.count(
                        session,
                        reader,
                        new CountSpans(
                                selected,
                                kinds,
                                withCalls,
                                parents,
                                withSharedIds,
                                CountSpans.Shortcut.NONE));
        if (withOperations) {
            operations = spans.operations();
        }
        return spans.calls();
    }

    /**
     * Runs a search on a sample of up to {@code traces} traces that have spans of a service. {@code
     * service} is the service's full name.
     */
    public List<TraceMatch> searchAmongThoseOf(String service, DiagnosisFilter search, int traces)
            throws InterruptedException {
        LongStream hash = LongStream.of(ListMatchingTraces.hashOf(service, ""));
        return new AttributeSampler(this)
                .pick(ListMatchingTraces.Test.SERVICE, hash, traces).search(search, 1).stream()
                        .map(WeightedTrace::trace)
                        .toList();
    }

    /**
     * Runs a part of the request that scans the spans of these traces, if they are so few that this
     * is cheap.
     */
    public <T> Optional<T> scanIfCheap(DiagnosisSession.Part<T> scan) throws InterruptedException {
        return readPlan().isSmall() ? Optional.of(scan.run()) : Optional.empty();
    }

    /** Marks the response if figures are estimates or rare errors are merged, and says why. */
    public final List<String> warnings() throws InterruptedException {
        // This comes first, because it may have to count the traces.
        List<String> coverage = coverageWarnings();
        return new CountWarnings(this, coverage, selectedTraces, counts, operations).list();
    }

    /** Says how much is read, which is less than was planned if the join exceeds the memory. */
    List<String> coverageWarnings() throws InterruptedException {
        FactPlan read = readPlan().withShare(selectedTraces().window().share());
        return read.coverage().warning().stream().toList();
    }

    /** Returns whether the errors that were counted with their details exceeded the memory. */
    boolean mergesRareErrors() {
        TraceCounts withErrors = counts != null || ofErrors == null ? counts : ofErrors.counts;
        return withErrorDetails && withErrors != null && withErrors.errors().isCut();
    }

    /** Returns whether a warning may tell of the {@link #repeats}, which may run jobs. */
    boolean checksRepeats() {
        return true;
    }

    final boolean isCounted() {
        return counts != null;
    }
}
