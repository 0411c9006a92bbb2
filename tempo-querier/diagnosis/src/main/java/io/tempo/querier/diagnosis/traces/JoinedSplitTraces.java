package io.tempo.querier.diagnosis.traces;

import com.google.common.collect.Lists;
import com.google.common.collect.Sets;

import io.tempo.core.cause.DetailsHint;
import io.tempo.core.columns.HashIndex;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.facts.ErrorFact;
import io.tempo.core.facts.ErrorType;
import io.tempo.core.facts.TraceFacts;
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
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.facts.scan.FactSource;
import io.tempo.querier.facts.scan.KeyBloomFilter;
import io.tempo.querier.facts.scan.SelectedTraces;
import io.tempo.querier.frontend.Subqueries.Located;
import io.tempo.querier.job.SourceSlice;

import java.util.ArrayList;
import java.util.BitSet;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * The split traces of a {@link FactReader}, each joined from the facts of its fragments, with its
 * outcome and errors. If {@linkplain JoinGroups queriers do the join}, this holds only a few of
 * them: those whose outcome the facts could not decide, and those that were fetched by {@link
 * #with}. Immutable.
 */
final class JoinedSplitTraces implements Cacheable {
    private static final int ERROR_BYTES = 250;
    private static final int ERROR_TYPE_BYTES = 1500;

    private final OrphanListing listing;
    private final FragmentJoin join;

    private final BitSet failing;

    /**
     * The outcome and errors of each trace, by trace number. Null for a trace without errors, and
     * for those beyond {@link #maxJudgementBytes}, which are judged again whenever they are needed.
     */
    private final JoinedTrace.Judgement[] judgements;

    private final long maxJudgementBytes;
    private long judgementBytes;

    private JoinedSplitTraces(OrphanListing listing, FragmentJoin join, long maxJudgementBytes) {
        this.maxJudgementBytes = maxJudgementBytes;
        this.failing = join.withErrors();
        this.listing = listing;
        this.join = join;
        this.judgements = new JoinedTrace.Judgement[join.size()];
    }

    /**
     * Fetches the facts of the traces that may be stored in several blocks, and puts each trace
     * together. If the facts leave the outcome open for no more traces than {@code most}, it reads
     * their spans to decide.
     */
    static JoinedSplitTraces read(DiagnosisSession session, FactReader reader, int most)
            throws InterruptedException {
        OrphanListing listing = reader.listing();

        long maxBytes = session.queries().maxJoinBytes() / ReadBudget.JUDGEMENTS_DIVISOR;
        List<FragmentJoin.SourceRows> fragments = new ArrayList<>();
        if (reader.isJoinedInQueriers()) {
            SelectedTraces all = SelectedTraces.ofAll(listing.window(), KeyBloomFilter.NONE);
            JoinedSplitTraces none =
                    new JoinedSplitTraces(listing, new FragmentJoin(List.of()), maxBytes);
            if (most > 0
                    && none.fetch(reader, all, new SelectSplitTraces.Unsure(), most, fragments)) {
                return none;
            }
        } else if (!listing.orphans().traces().isEmpty()) {
            long[] bytes = {0};
            reader.ask(
                    listing.orphans().fragmentsIn(listing.window()),
                    true,
                    (source, answer) -> {
                        fragments.add(sourceOf(source, answer.fragments()));
                        session.holdJoin(bytes[0] += answer.fragments().memoryBytes());
                    });
        }
        JoinedSplitTraces traces =
                new JoinedSplitTraces(listing, new FragmentJoin(fragments), maxBytes);
        List<Integer> unsure = traces.judge(most);
        if (unsure.size() <= most && !listing.window().onlyErrors()) {
            traces.judgeBySpans(unsure, session);
        }
        return traces;
    }

    static FragmentJoin.SourceRows sourceOf(SourceSlice source, TraceFacts facts) {
        return new FragmentJoin.SourceRows(source.id(), FactSource.saltOf(source.tenant()), facts);
    }

    /**
     * Returns a set that also has the selected traces that are wanted, up to {@code limit} of each
     * group. It may have others too.
     */
    JoinedSplitTraces with(
            FactReader reader,
            SelectedTraces selectedTraces,
            SelectSplitTraces.Wanted wanted,
            int limit)
            throws InterruptedException {
        if (!reader.isJoinedInQueriers()) {
            return this;
        }
        List<FragmentJoin.SourceRows> fragments = new ArrayList<>(join.sources());
        fetch(reader, selectedTraces, wanted, limit, fragments);
        JoinedSplitTraces more =
                new JoinedSplitTraces(listing, new FragmentJoin(fragments), maxJudgementBytes);
        more.judge(0);
        // These traces come first, and keep what their spans have shown.
        System.arraycopy(judgements, 0, more.judgements, 0, judgements.length);
        return more;
    }

    /** Adds the fragments of wanted traces to a list, and returns whether there are more. */
    private boolean fetch(
            FactReader reader,
            SelectedTraces selectedTraces,
            SelectSplitTraces.Wanted wanted,
            int limit,
            List<FragmentJoin.SourceRows> fragments)
            throws InterruptedException {
        HashIndex held = keys();
        boolean[] isCut = {false};
        reader.<SelectSplitTraces.Result>joinSelected(
                selectedTraces.window(),
                group ->
                        wanted instanceof SelectSplitTraces.WithKeys(HashIndex keys)
                                ? selected(group, selectedTraces).among(keys)
                                : selected(group, selectedTraces),
                (group, orphans) ->
                        new SelectSplitTraces(
                                orphans.fragmentsIn(selectedTraces.window()),
                                orphans.selectionOfJoin(selectedTraces),
                                held,
                                wanted instanceof SelectSplitTraces.WithKeys(HashIndex keys)
                                        ? new SelectSplitTraces.WithKeys(group.narrow(keys))
                                        : wanted,
                                limit),
                (scopes, result) -> {
                    isCut[0] |= result.isCut();
                    result.bySource()
                            .forEach(one ->
                                    fragments.add(sourceOf(scopes.get(one.source()), one.facts())));
                });
        return isCut[0];
    }

    private static OrphanSpans selected(OrphanSpans group, SelectedTraces selectedTraces) {
        return selectedTraces.filter().isEmpty() ? group : group.among(selectedTraces.selected());
    }

    /** Has queriers count the selected split traces that this set lacks, if there are any. */
    void countOthers(
            FactReader reader,
            SelectedTraces selectedTraces,
            CountSpec spec,
            boolean withErrorDetails,
            Consumer<TraceCounts> counts)
            throws InterruptedException {
        if (!reader.isJoinedInQueriers()) {
            return;
        }
        HashIndex held = keys();
        reader.<TraceCounts>joinSelected(
                selectedTraces.window(),
                group -> selected(group, selectedTraces),
                (_, orphans) ->
                        new CountSplitTraces(
                                orphans.fragmentsIn(selectedTraces.window()),
                                orphans.selectionOfJoin(selectedTraces),
                                held,
                                spec,
                                withErrorDetails),
                (_, result) -> counts.accept(result));
    }

    private HashIndex keys() {
        return HashIndex.of(IntStream.range(0, size()).mapToLong(this::key));
    }

    /**
     * Finds the outcome of each trace with errors from its facts in each block, and returns the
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
            if (!judged.isSure() && judged.isIn(listing.window())) {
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
        DiagnosisFilter search = DiagnosisFilter.around(listing.window()).with(DetailsHint.ERRORS);
        for (List<Located> some : Lists.partition(located, 200)) {
            for (TraceMatch match : session.search(search, 1, some)) {
                int trace = numbers.get(match.traceId());
                judgements[trace] = get(trace).judgement().by(match.traceId(), match.details());
            }
        }
    }

    OrphanListing listing() {
        return listing;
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
                            ? JoinedTrace.Judgement.of(fragments, listing.window().onlyErrors())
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
                trace.facts().hash(trace.row()),
                listing.orphans().haveRandomIds(),
                listing.window());
    }

    @Override
    public long memoryBytes() {
        return join.memoryBytes() + (long) Integer.BYTES * judgements.length + judgementBytes;
    }
}
