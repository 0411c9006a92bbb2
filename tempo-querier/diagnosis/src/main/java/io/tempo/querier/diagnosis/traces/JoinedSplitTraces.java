package io.tempo.querier.diagnosis.traces;

import com.google.common.collect.Lists;
import com.google.common.collect.Sets;

import io.tempo.core.cause.DetailsHint;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.index.facts.ErrorFact;
import io.tempo.core.index.facts.ErrorType;
import io.tempo.core.index.facts.HashIndex;
import io.tempo.core.index.facts.TraceFacts;
import io.tempo.core.index.file.Cacheable;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TraceMatch;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.facts.CountSplitTraces;
import io.tempo.querier.facts.OrphanSpans;
import io.tempo.querier.facts.SampleCallTrees;
import io.tempo.querier.facts.SelectSplitTraces;
import io.tempo.querier.facts.TraceCounts;
import io.tempo.querier.facts.join.FragmentJoin;
import io.tempo.querier.facts.join.JoinedTrace;
import io.tempo.querier.facts.scan.FactSource;
import io.tempo.querier.facts.scan.KeyBloomFilter;
import io.tempo.querier.facts.scan.SelectedTraces;
import io.tempo.querier.frontend.DiagnosisQueries.Located;
import io.tempo.querier.job.SourceSlice;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * The traces of a {@link CountedRange} that may be stored in several blocks, each put together from
 * these blocks' summaries, with its outcome and errors. If {@linkplain JoinGroups queriers join
 * them}, it has only the few whose outcome was unsure, and those that were fetched {@link #with} a
 * test. Immutable.
 */
final class JoinedSplitTraces implements Cacheable {
    private static final int ERROR_BYTES = 250;
    private static final int ERROR_TYPE_BYTES = 1500;

    /** The judgements that are kept may take the memory for joins divided by this number. */
    private static final int JUDGEMENTS_DIVISOR = 12;

    /**
     * The limit on the traces that are read in full to find their outcome, {@link
     * DiagnosisSession.Limits#unsureTraces}, is divided by this number if the time range has over
     * 200,000 traces or 200 MB. Reading 2,000 scattered traces decodes most pages of their blocks.
     */
    private static final int LARGE_RANGE_DIVISOR = 100;

    private final CountedRange.Listed listed;
    private final FragmentJoin join;

    private final BitSet failing;

    /**
     * The outcome and errors of each trace, by trace number. Null for a trace without errors, and
     * for those beyond {@link #maxJudgementBytes}, which are judged again whenever they are needed.
     */
    private final JoinedTrace.Judgement[] judgements;

    private final long maxJudgementBytes;
    private long judgementBytes;

    private JoinedSplitTraces(
            CountedRange.Listed listed, FragmentJoin join, long maxJudgementBytes) {
        this.maxJudgementBytes = maxJudgementBytes;
        this.failing = join.withErrors();
        this.listed = listed;
        this.join = join;
        this.judgements = new JoinedTrace.Judgement[join.size()];
    }

    /**
     * Fetches the summaries of the traces that may be stored in several blocks, and puts each trace
     * together. If the summaries leave the outcome open for no more traces than {@link
     * DiagnosisSession.Limits#unsureTraces} allows, it reads their spans to decide.
     */
    static JoinedSplitTraces read(DiagnosisSession session, CountedRange range)
            throws InterruptedException {
        CountedRange.Listed listed = range.listed();
        int most =
                session.limits().unsureTraces() / (range.hasFewBytes() ? 1 : LARGE_RANGE_DIVISOR);
        long maxBytes = session.queries().maxJoinBytes() / JUDGEMENTS_DIVISOR;
        List<FragmentJoin.SourceRows> fragments = new ArrayList<>();
        if (range.isJoinedInQueriers()) {
            SelectedTraces all = SelectedTraces.ofAll(listed.extent(), KeyBloomFilter.NONE);
            JoinedSplitTraces none =
                    new JoinedSplitTraces(listed, new FragmentJoin(List.of()), maxBytes);
            if (most > 0
                    && none.fetch(range, all, new SelectSplitTraces.Unsure(), most, fragments)) {
                return none;
            }
        } else if (!listed.orphans().traces().isEmpty()) {
            long[] bytes = {0};
            range.ask(
                    listed.orphans().fragmentsIn(listed.extent()),
                    true,
                    (source, answer) -> {
                        fragments.add(sourceOf(source, answer.fragments()));
                        session.holdJoin(bytes[0] += answer.fragments().memoryBytes());
                    });
        }
        JoinedSplitTraces traces =
                new JoinedSplitTraces(listed, new FragmentJoin(fragments), maxBytes);
        List<Integer> unsure = traces.judge(most);
        if (unsure.size() <= most && !listed.extent().onlyErrors()) {
            traces.judgeBySpans(unsure, session);
        }
        return traces;
    }

    static FragmentJoin.SourceRows sourceOf(SourceSlice source, TraceFacts rows) {
        return new FragmentJoin.SourceRows(source.key(), FactSource.saltOf(source.tenant()), rows);
    }

    /**
     * Returns a set that also has the selected traces that are wanted, up to {@code limit} of each
     * group. It may have others too.
     */
    JoinedSplitTraces with(
            CountedRange range, SelectedTraces choice, SelectSplitTraces.Wanted wanted, int limit)
            throws InterruptedException {
        if (!range.isJoinedInQueriers()) {
            return this;
        }
        List<FragmentJoin.SourceRows> fragments = new ArrayList<>(join.sources());
        fetch(range, choice, wanted, limit, fragments);
        JoinedSplitTraces more =
                new JoinedSplitTraces(listed, new FragmentJoin(fragments), maxJudgementBytes);
        more.judge(0);
        // These traces come first, and keep what their spans have shown.
        System.arraycopy(judgements, 0, more.judgements, 0, judgements.length);
        return more;
    }

    /** Adds the fragments of wanted traces to a list, and returns whether there are more. */
    private boolean fetch(
            CountedRange range,
            SelectedTraces choice,
            SelectSplitTraces.Wanted wanted,
            int limit,
            List<FragmentJoin.SourceRows> fragments)
            throws InterruptedException {
        HashIndex held = keys();
        boolean[] isCut = {false};
        range.<SelectSplitTraces.Result>join(
                choice.extent(),
                orphans ->
                        narrow(wanted, orphans)
                                .map(
                                        own ->
                                                new SelectSplitTraces(
                                                        orphans.fragmentsIn(choice.extent()),
                                                        orphans.selectionOfJoin(choice),
                                                        held,
                                                        own,
                                                        limit)),
                (scopes, result) -> {
                    isCut[0] |= result.isCut();
                    result.bySource()
                            .forEach(
                                    one ->
                                            fragments.add(
                                                    sourceOf(
                                                            scopes.get(one.source()), one.rows())));
                });
        return isCut[0];
    }

    /** Returns what is wanted of a group; empty if it cannot have such a trace. */
    private static Optional<SelectSplitTraces.Wanted> narrow(
            SelectSplitTraces.Wanted wanted, OrphanSpans group) {
        if (wanted instanceof SelectSplitTraces.WithKeys(HashIndex keys)) {
            HashIndex own = group.narrow(keys);
            return own.size() == 0
                    ? Optional.empty()
                    : Optional.of(new SelectSplitTraces.WithKeys(own));
        }
        return group.count() == 0 ? Optional.empty() : Optional.of(wanted);
    }

    /** Has queriers count the selected split traces that this set lacks, if there are any. */
    void countOthers(
            CountedRange range,
            SelectedTraces choice,
            CountSpec plan,
            boolean withErrorDetails,
            Consumer<TraceCounts> counts)
            throws InterruptedException {
        if (!range.isJoinedInQueriers()) {
            return;
        }
        HashIndex held = keys();
        range.<TraceCounts>join(
                choice.extent(),
                orphans ->
                        orphans.count() == 0
                                ? Optional.empty()
                                : Optional.of(
                                        new CountSplitTraces(
                                                orphans.fragmentsIn(choice.extent()),
                                                orphans.selectionOfJoin(choice),
                                                held,
                                                plan,
                                                withErrorDetails)),
                (_, result) -> counts.accept(result));
    }

    private HashIndex keys() {
        return HashIndex.of(IntStream.range(0, size()).mapToLong(this::key));
    }

    /**
     * Finds the outcome of each trace with errors from its summaries in each block, and returns the
     * traces in the range whose outcome is only a guess. If there are more than {@code most} of
     * these, it may return only some, but still more than {@code most}.
     */
    private List<Integer> judge(int most) {
        List<Integer> unsure = new ArrayList<>();
        Set<ErrorType> types = Sets.newIdentityHashSet();
        for (int trace = failing.nextSetBit(0); trace >= 0; trace = failing.nextSetBit(trace + 1)) {
            boolean hasRoom = judgementBytes < maxJudgementBytes;
            if (!hasRoom && unsure.size() > most) {
                break;
            }
            JoinedTrace judged = get(trace);
            if (hasRoom) {
                judgements[trace] = judged.judgement();
                for (ErrorFact error : judged.errors()) {
                    judgementBytes +=
                            ERROR_BYTES + (types.add(error.type()) ? ERROR_TYPE_BYTES : 0);
                }
            }
            if (!judged.isSure() && judged.isIn(listed.extent())) {
                unsure.add(trace);
            }
        }
        return unsure;
    }

    private void judgeBySpans(List<Integer> traces, DiagnosisSession session)
            throws InterruptedException {
        Map<TraceId, Integer> numbers = new HashMap<>();
        Set<TraceId> ofSeveralTenants = new HashSet<>();
        for (int trace : traces) {
            TraceId id = get(trace).errors().getFirst().trace();
            if (numbers.put(id, trace) != null) {
                ofSeveralTenants.add(id);
            }
        }
        numbers.keySet().removeAll(ofSeveralTenants);
        List<Located> located = new ArrayList<>();
        numbers.forEach((id, trace) -> located.add(new Located(id, get(trace).sources())));
        DiagnosisFilter search = DiagnosisFilter.around(listed.extent()).with(DetailsHint.ERRORS);
        for (List<Located> some : Lists.partition(located, 200)) {
            for (TraceMatch match : session.search(search, 1, some)) {
                int trace = numbers.get(match.traceId());
                judgements[trace] = get(trace).judgement().by(match.traceId(), match.details());
            }
        }
    }

    CountedRange.Listed listed() {
        return listed;
    }

    /** Returns the number of traces. */
    int size() {
        return join.size();
    }

    long key(int trace) {
        return join.key(trace);
    }

    /**
     * Returns the number of the trace with the given key (a hash of id and tenant); -1 if it is not
     * among the traces that may be stored in several blocks.
     */
    int find(long key) {
        return join.find(key);
    }

    boolean overlaps(int trace, DiagnosisFilter time) {
        return join.overlaps(trace, time.startSeconds(), time.endSeconds());
    }

    boolean hasErrors(int trace) {
        return failing.get(trace);
    }

    /** Returns whether a trace was really found in more than one block or segment. */
    boolean isSplit(int trace) {
        return join.isSplit(trace);
    }

    JoinedTrace get(int trace) {
        List<FragmentJoin.Fragment> fragments = join.fragments(trace);
        JoinedTrace.Judgement judgement = judgements[trace];
        if (judgement == null) {
            judgement =
                    failing.get(trace)
                            ? JoinedTrace.Judgement.of(fragments, listed.extent().onlyErrors())
                            : JoinedTrace.Judgement.NO_ERRORS;
        }
        return new JoinedTrace(fragments, judgement);
    }

    /**
     * Returns the trace's sampling hash, a pseudo-random number from 0 to 1 that decides whether it
     * is sampled.
     */
    double samplingHashOf(JoinedTrace trace) {
        return SampleCallTrees.samplingHashOf(
                trace.rows().hash(trace.row()), listed.orphans().haveRandomIds(), listed.extent());
    }

    @Override
    public long memoryBytes() {
        return listed.memoryBytes()
                + join.memoryBytes()
                + (long) Integer.BYTES * judgements.length
                + judgementBytes;
    }
}
