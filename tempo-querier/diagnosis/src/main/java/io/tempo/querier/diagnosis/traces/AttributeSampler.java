package io.tempo.querier.diagnosis.traces;

import com.google.common.collect.Multiset;
import com.google.common.collect.Multisets;
import com.google.common.collect.TreeMultiset;

import io.tempo.core.cause.ErrorKey;
import io.tempo.core.columns.HashIndex;
import io.tempo.core.facts.ErrorFact;
import io.tempo.core.facts.PackedColumns;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.AnswerTooLargeException;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.split.SourceId;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.Operation;
import io.tempo.querier.diagnosis.WeightedTrace;
import io.tempo.querier.facts.ListMatchingTraces;
import io.tempo.querier.facts.SelectSplitTraces;
import io.tempo.querier.facts.join.JoinedTrace;
import io.tempo.querier.facts.plan.FactPlan;
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.facts.scan.KeyBloomFilter;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.facts.scan.SelectedTraces;
import io.tempo.querier.frontend.Subqueries.Located;
import io.tempo.querier.job.SourceSlice;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.LongStream;

/**
 * Draws a sample of some {@link FilteredTraces}, so that their attributes can be read. Reading
 * attributes costs at least one Parquet page of every column in each row group that is touched. So
 * the sampler starts with a few row groups, which are spread over the time range and belong to one
 * Kafka partition ({@link HashPrefixSample}). It adds more only if these have too few matching
 * traces. Not thread-safe.
 */
public final class AttributeSampler {

    private static final int TRACES_PER_PAGE = 128;

    private final FilteredTraces filteredTraces;
    private final DiagnosisSession session;
    private final SelectedTraces selectedTraces;

    /** Null if each trace is read only from the source in which it was found. */
    private JoinedSplitTraces joined;

    private HashIndex excluded = new HashIndex(0);

    private boolean isStable;

    /**
     * A sampled trace. {@code page} is equal for traces that are neighbours in a block, and so
     * probably share a Parquet page.
     */
    record Pick(long key, Located trace, double samplingHash, double adjustedCount, Page page) {}

    /**
     * A negative number stands for a page that no other sampled trace shares. The row groups of a
     * source are told apart only if the sample {@link #isBounded}.
     */
    record Page(SourceId source, int rowGroup, int number) {}

    /** A sample, and the share that it has of the traces or pages that it may have. */
    private record Drawn(Picked sample, double filled) {}

    /** The result of one job. */
    private record Listed(SourceSlice source, PackedColumns rows) {
        LongStream keys() {
            return IntStream.range(0, rows.rows())
                    .mapToLong(row -> rows.get(ListMatchingTraces.KEY, row));
        }
    }

    /**
     * A uniform sample of traces.
     *
     * @param weight how many stored traces each sampled trace represents
     * @param read the traces that a search reads, which include the picks
     * @param window the time from which these were drawn
     */
    public record Picked(
            DiagnosisSession session,
            List<Pick> picks,
            double weight,
            List<Located> read,
            ReadWindow window) {
        /** Returns the ids of the sampled traces, with the blocks or segments that hold them. */
        public List<Located> traces() {
            return picks.stream().map(Pick::trace).toList();
        }

        /** Returns this sample without the traces that another filter selects too. */
        public Picked without(FilteredTraces other) throws InterruptedException {
            Set<Long> shared =
                    new AttributeSampler(other).among(picks.stream().mapToLong(Pick::key));
            return where(one -> !shared.contains(one.key));
        }

        /** Returns a smaller uniform sample, whose weights are not adjusted. */
        public Picked first(int count) {
            List<Pick> kept = picks.stream().limit(count).toList();
            return new Picked(
                    session, kept, weight, kept.stream().map(Pick::trace).toList(), window);
        }

        private Picked where(Predicate<Pick> test) {
            return new Picked(session, picks.stream().filter(test).toList(), weight, read, window);
        }

        /**
         * Runs a search on the sampled traces, and returns the matches with their weights. A match
         * lists at most {@code spans} spans for each group of spans that the TraceQL query returns.
         * If the matches do not fit into memory, a part of the sample stands for it.
         */
        public List<WeightedTrace> search(DiagnosisFilter search, int spans)
                throws InterruptedException {
            Map<TraceId, Pick> byId = new HashMap<>();
            picks.forEach(one -> byId.put(one.trace.id(), one));
            DiagnosisFilter drawn = search.during(window.startSecond(), window.endSecond());
            List<TraceMatch> matches;
            try {
                matches = session.search(drawn, spans, read);
            } catch (AnswerTooLargeException e) {
                if (picks.size() < 2) {
                    throw e;
                }
                Picked half = first(picks.size() / 2);
                return new Picked(
                                session,
                                half.picks,
                                weight * picks.size() / half.picks.size(),
                                half.read,
                                window)
                        .search(search, spans);
            }
            return matches.stream()
                    .filter(match -> byId.containsKey(match.traceId()))
                    .map(match -> {
                        Pick pick = byId.get(match.traceId());
                        return new WeightedTrace(
                                match, weight * pick.adjustedCount, pick.key, pick.trace.sources());
                    })
                    .toList();
        }
    }

    /**
     * Creates a sampler for some traces. This joins those that are split, if that has not happened
     * yet.
     */
    public AttributeSampler(FilteredTraces filteredTraces) throws InterruptedException {
        this(filteredTraces, filteredTraces.reader().joined(), filteredTraces.selectedTraces());
    }

    private AttributeSampler(
            FilteredTraces filteredTraces,
            JoinedSplitTraces joined,
            SelectedTraces selectedTraces) {
        this.filteredTraces = filteredTraces;
        this.session = filteredTraces.session();
        this.joined = joined;
        this.selectedTraces = selectedTraces.undivided();
    }

    /**
     * Creates a sampler for a query that reads only spans of the operations that are sampled. In a
     * large range, a trace is then read only from the source that has such a span, since each
     * further block would cost a dictionary and a page of every column. Without a filter, this
     * needs no join of split traces.
     */
    public static AttributeSampler ofSpans(FilteredTraces traces) throws InterruptedException {
        DiagnosisFilter filter = traces.filter();
        // Without a filter nothing is counted, and a rare operation needs all traces to draw from.
        FilteredTraces filteredTraces = filter.isEverything() ? traces.unlimited() : traces;
        if (!isLarge(filteredTraces)) {
            return new AttributeSampler(filteredTraces);
        }
        ReadWindow window =
                filteredTraces
                        .readPlan()
                        .window()
                        .during(filter.startSeconds(), filter.endSeconds());
        return new AttributeSampler(
                filteredTraces,
                null,
                filter.isEverything()
                        ? SelectedTraces.ofAll(window, KeyBloomFilter.NONE)
                        : filteredTraces.selectedTraces());
    }

    /** Returns whether the time range has so many traces that few sampled ones share a page. */
    public static boolean isLarge(FilteredTraces filteredTraces) throws InterruptedException {
        DiagnosisSession session = filteredTraces.session();
        return session.tracesIn(filteredTraces.filter()) > session.budget().sampleTraces();
    }

    /** Makes this sampler skip the traces that have any of the given errors, and returns it. */
    public AttributeSampler without(Collection<ErrorKey> errors) {
        excluded = HashIndex.of(errors.stream().mapToLong(ListMatchingTraces::hashOf));
        return this;
    }

    /**
     * Makes this sampler draw from a large time range rounded outwards, and returns it. A {@link
     * Picked#search} then mostly reads the same traces after the range has moved a little, so the
     * result cache serves it. Samples have only traces of the exact range, and may exceed their
     * limit by an eighth.
     */
    public AttributeSampler stable() {
        isStable = true;
        return this;
    }

    /** Samples up to {@code limit} traces that have a span of any of the given operations. */
    public Picked withAny(Collection<Operation> operations, int limit) throws InterruptedException {
        return pick(
                ListMatchingTraces.Test.OPERATION,
                operations.stream().mapToLong(Operation::hash),
                limit);
    }

    /**
     * Samples up to {@code limit} traces whose spans in some block pass {@code test} for one of the
     * hashes.
     */
    public Picked pick(ListMatchingTraces.Test test, LongStream hashes, int limit)
            throws InterruptedException {
        HashIndex wanted = HashIndex.of(hashes);
        ReadWindow exact = selectedTraces.window();
        // The plan has no sources beyond its margin.
        long step =
                Math.min(
                        Long.highestOneBit(
                                filteredTraces.filter().seconds()
                                        / ReadBudget.STABLE_RANGE_DIVISOR),
                        exact.marginSeconds());
        if (isStable && step > 1 && isLarge(filteredTraces)) {
            ReadWindow rounded =
                    exact.during(
                            exact.startSecond() / step * step,
                            (exact.endSecond() / step + 1) * step - 1);
            Picked all =
                    draw(
                            new ListMatchingTraces(
                                    selectedTraces.in(rounded),
                                    test,
                                    wanted,
                                    excluded,
                                    limit + limit / ReadBudget.STABLE_RANGE_DIVISOR));
            Picked inside = insideRange(all);
            if (inside.picks.size() >= ReadBudget.MIN_STABLE_SHARE * all.picks.size()) {
                return inside;
            }
        }
        return draw(new ListMatchingTraces(selectedTraces, test, wanted, excluded, limit));
    }

    private Picked insideRange(Picked sample) throws InterruptedException {
        Set<SourceId> sources =
                sample.read.stream()
                        .flatMap(one -> one.sources().stream())
                        .collect(Collectors.toSet());
        Set<Long> inside =
                among(
                        sample.picks.stream().mapToLong(Pick::key),
                        SelectedTraces.ofAll(selectedTraces.window(), KeyBloomFilter.NONE),
                        source -> sources.contains(source.id()));
        return sample.where(one -> inside.contains(one.key));
    }

    /** Draws from as few partitions as fill the sample. */
    private Picked draw(ListMatchingTraces query) throws InterruptedException {
        FactPlan plan = filteredTraces.readPlan();
        // The frontend adds split traces with errors from all partitions.
        boolean needsAll =
                query.test() == ListMatchingTraces.Test.ERROR
                        || plan.samplesBlocks()
                        || !isLarge(filteredTraces);
        HashPrefixSample prefix =
                needsAll ? HashPrefixSample.ALL : HashPrefixSample.atLeast(0, plan.sources());
        while (true) {
            Drawn drawn = draw(query, prefix);
            if (drawn.filled >= 1 || prefix.equals(HashPrefixSample.ALL)) {
                return drawn.sample;
            }
            // A tenth more than seems needed, which mostly saves a further round.
            prefix = HashPrefixSample.atLeast(1.1 * prefix.share() / drawn.filled, plan.sources());
        }
    }

    /** Returns whether a sample {@link #ofSpans} is confined to a few row groups. */
    private boolean isBounded() {
        FactPlan plan = filteredTraces.readPlan();
        return joined == null
                && session.maxTraces() < Long.MAX_VALUE
                && !plan.samplesBlocks()
                && (plan.hasLargeSources() || plan.traces() > (double) session.maxTraces());
    }

    private Drawn draw(ListMatchingTraces query, HashPrefixSample prefix)
            throws InterruptedException {
        int limit = query.limit();
        boolean isBounded = isBounded();
        int enough = isBounded ? Math.min(limit, ReadBudget.MIN_ATTRIBUTE_TRACES) : limit;
        FactPlan plan = filteredTraces.readPlan();
        List<SourceSlice> sources =
                plan.sources().stream().filter(one -> prefix.shareOf(one) > 0).toList();
        List<SourceSlice> scopes =
                new FactPlan(plan.window(), sources, plan.coverage(), plan.join())
                        .spreadRowGroups(query.window());
        Map<Long, Pick> found = new HashMap<>();
        // Each trace has a pseudo-random number from 0 to 1, and each row group returns up to
        // "limit" matches with the lowest numbers. For a fair sample, keep only the numbers that
        // every row group has listed completely. If a full list ends at 0.2, for example, the
        // sample has the traces up to 0.2, which are a fifth of all.
        double share = 1;
        int asked = 0;
        int listings = 0;
        while (asked < scopes.size() && found.size() < enough) {
            // A few blocks of a sample of blocks could miss a burst, or have nothing else.
            int first =
                    isBounded
                            ? ReadBudget.LIMITED_ATTRIBUTE_ROW_GROUPS
                            : filteredTraces.readPlan().isSmall()
                                            || filteredTraces.readPlan().samplesBlocks()
                                    ? scopes.size()
                                    : ReadBudget.ATTRIBUTE_ROW_GROUPS;
            int end = Math.min(scopes.size(), Math.max(first, 4 * asked));
            List<Listed> lists = new ArrayList<>();
            filteredTraces
                    .reader()
                    .ask(
                            query,
                            scopes.subList(asked, end),
                            (source, answer) -> lists.add(new Listed(source, answer.list())));
            if (joined != null && filteredTraces.reader().isJoinedInQueriers()) {
                HashIndex keys =
                        HashIndex.of(
                                lists.stream()
                                        .flatMapToLong(Listed::keys)
                                        .filter(key -> joined.find(key) < 0));
                joined =
                        joined.with(
                                filteredTraces.reader(),
                                selectedTraces,
                                new SelectSplitTraces.WithKeys(keys),
                                keys.size());
            }
            for (Listed listed : lists) {
                int rowGroup = isBounded ? listings++ : 0;
                double last = add(query, listed, rowGroup, prefix.shareOf(listed.source), found);
                share = listed.rows.rows() < limit ? share : Math.min(share, last);
            }
            asked = end;
        }
        if (joined != null
                && query.test() == ListMatchingTraces.Test.ERROR
                && found.size() < limit) {
            joined =
                    joined.with(
                            filteredTraces.reader(),
                            selectedTraces,
                            new SelectSplitTraces.WithErrors(query.wanted(), excluded),
                            limit);
            addJoinedErrors(query, found);
        }
        List<Pick> picks = new ArrayList<>();
        Set<Page> pages = new HashSet<>();
        double thinned = isBounded ? keepFullestRowGroups(found) : 1;
        int maxPages =
                joined == null || !filteredTraces.readPlan().isSmall()
                        ? ReadBudget.ATTRIBUTE_PAGES
                        : Integer.MAX_VALUE;
        for (Pick next :
                found.values().stream()
                        .sorted(Comparator.comparingDouble(Pick::samplingHash))
                        .toList()) {
            pages.add(next.page);
            if (next.samplingHash > share || picks.size() == limit || pages.size() > maxPages) {
                share = Math.min(share, next.samplingHash);
                break;
            }
            picks.add(next);
        }
        double unread =
                (double) scopes.size() / Math.max(1, asked) / selectedTraces.window().share();
        return new Drawn(
                new Picked(
                        session,
                        picks,
                        unread * thinned / share / prefix.share(),
                        picks.stream().map(Pick::trace).toList(),
                        query.window()),
                share < 1 || (isBounded && picks.size() * thinned >= enough)
                        ? 1
                        : Math.max(
                                (double) picks.size() / limit, (double) pages.size() / maxPages));
    }

    /** Drops the traces of all but a few row groups, and returns how many each other stands for. */
    private static double keepFullestRowGroups(Map<Long, Pick> found) {
        Multiset<Integer> sizes = TreeMultiset.create();
        found.values().forEach(pick -> sizes.add(pick.page.rowGroup));
        Set<Integer> fullest =
                Multisets.copyHighestCountFirst(sizes).elementSet().stream()
                        .limit(ReadBudget.MAX_ATTRIBUTE_ROW_GROUPS)
                        .collect(Collectors.toSet());
        found.values().removeIf(pick -> !fullest.contains(pick.page.rowGroup));
        return found.isEmpty() ? 1 : (double) sizes.size() / found.size();
    }

    /**
     * Adds the traces of one job's result list to {@code found}, and returns the highest {@link
     * ListMatchingTraces#SAMPLING_HASH} in the list.
     *
     * @param eligible the share of the source's traces that may be sampled. Their hashes are
     *     stretched to 0 to 1
     */
    private double add(
            ListMatchingTraces query,
            Listed listed,
            int rowGroup,
            double eligible,
            Map<Long, Pick> found) {
        SourceSlice source = listed.source;
        PackedColumns list = listed.rows;
        double last = 0;
        for (int row = 0; row < list.rows(); row++) {
            long key = list.get(ListMatchingTraces.KEY, row);
            double samplingHash =
                    Double.longBitsToDouble(list.get(ListMatchingTraces.SAMPLING_HASH, row))
                            / eligible;
            last = Math.max(last, samplingHash);
            int number = joined == null ? -1 : joined.find(key);
            JoinedTrace split = number < 0 ? null : joined.get(number);
            if (samplingHash <= 1 && (split == null || passes(query, split))) {
                TraceId id =
                        new TraceId(
                                list.get(ListMatchingTraces.ID_HIGH, row),
                                list.get(ListMatchingTraces.ID_LOW, row));
                found.putIfAbsent(
                        key,
                        new Pick(
                                key,
                                new Located(
                                        id, split == null ? List.of(source.id()) : split.sources()),
                                samplingHash,
                                filteredTraces.readPlan().weightOf(source.id())
                                        * Double.longBitsToDouble(
                                                list.get(ListMatchingTraces.ADJUSTED_COUNT, row)),
                                new Page(
                                        source.id(),
                                        rowGroup,
                                        list.getInt(ListMatchingTraces.ROW, row)
                                                / TRACES_PER_PAGE)));
            }
        }
        return last;
    }

    /**
     * Tests the errors of a trace again after its spans from several blocks were put together,
     * since a single block cannot tell which errors were only passed on.
     */
    private boolean passes(ListMatchingTraces query, JoinedTrace trace) {
        return !ListMatchingTraces.hasAny(trace.errors(), excluded)
                && (query.test() != ListMatchingTraces.Test.ERROR
                        || ListMatchingTraces.hasAny(trace.errors(), query.wanted()));
    }

    /**
     * Adds the traces with a wanted error that the jobs have missed. A job sees only one block, and
     * may describe an error differently than it appears in the whole trace. For example, a time-out
     * names the callee that it waited for, whose span may be in another block.
     */
    private void addJoinedErrors(ListMatchingTraces query, Map<Long, Pick> found) {
        for (int number = 0; number < joined.size() && found.size() < query.limit(); number++) {
            long key = joined.key(number);
            if (joined.hasErrors(number)
                    && selectedTraces.selects(key)
                    && !found.containsKey(key)) {
                JoinedTrace trace = joined.get(number);
                double weight = filteredTraces.readPlan().weightOf(trace);
                if (weight > 0 && passes(query, trace) && trace.isIn(selectedTraces.window())) {
                    ErrorFact error = trace.errors().getFirst();
                    Located located = new Located(error.trace(), trace.sources());
                    found.put(
                            key,
                            new Pick(
                                    key,
                                    located,
                                    joined.samplingHashOf(trace),
                                    weight * error.adjustedCount(),
                                    new Page(trace.countedSource(), 0, -1 - number)));
                }
            }
        }
    }

    /**
     * Returns those of the given trace keys (hashes of id and tenant) whose traces pass the filter.
     */
    public Set<Long> among(LongStream keys) throws InterruptedException {
        return among(keys, selectedTraces, _ -> true);
    }

    private Set<Long> among(LongStream keys, SelectedTraces traces, Predicate<SourceSlice> sources)
            throws InterruptedException {
        HashIndex wanted = HashIndex.of(keys);
        Set<Long> found = new HashSet<>();
        filteredTraces
                .reader()
                .ask(
                        new ListMatchingTraces(
                                traces,
                                ListMatchingTraces.Test.KEY,
                                wanted,
                                excluded,
                                Math.max(1, wanted.size())),
                        filteredTraces.readPlan().rowGroups(traces.window(), false).stream()
                                .filter(sources)
                                .toList(),
                        (source, answer) ->
                                new Listed(source, answer.list()).keys().forEach(found::add));
        return found;
    }
}
