package io.tempo.querier.facts;

import com.google.common.collect.Iterables;

import io.tempo.core.calls.CallIntrinsics;
import io.tempo.core.calls.CallTarget;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.facts.BoundarySpan;
import io.tempo.core.facts.DurationBuckets;
import io.tempo.core.facts.SpanDimensions;
import io.tempo.core.facts.TraceFacts;
import io.tempo.core.index.rollup.RollupCalls;
import io.tempo.core.jobs.RowsMessages;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.split.SourceId;
import io.tempo.core.traceql.SpanKind;
import io.tempo.querier.facts.join.FragmentJoin;
import io.tempo.querier.facts.join.JoinedCalls;
import io.tempo.querier.facts.join.OrphanParents;
import io.tempo.querier.facts.join.SharedIdCalls;
import io.tempo.querier.facts.scan.KeyBloomFilter;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.IntToDoubleFunction;
import java.util.function.LongPredicate;
import java.util.function.ToDoubleFunction;
import java.util.function.UnaryOperator;
import java.util.stream.Stream;

/**
 * Counts the calls between services and the requests that each service receives, for the service
 * map. Calls are counted with a histogram of their durations. If the counts exceed a memory budget,
 * each service's rarest call targets are merged into {@link #OTHER_TARGETS}. Successful calls are
 * merged before failed ones. If that is not enough, the histograms become coarser. As a last
 * resort, the services that are called least often are merged too. Not thread-safe.
 */
public final class CallCounts {
    /** The name under which rare databases, addresses or services are counted together. */
    public static final String OTHER_TARGETS = "(others)";

    /**
     * The duration buckets that are merged to save memory, which moves a percentile by 3% at most.
     */
    private static final int COARSE_BUCKETS = 8;

    private static final int MAX_COARSE_BUCKETS = 64;

    /** How many traces {@link #addSplitCalls} handles between two checks of the budget. */
    private static final int TRACES_PER_CHECK = 1 << 12;

    private static final int GROUP_BYTES = 200;
    private static final int KEY_BYTES = 24;
    private static final String UNKNOWN = new CallTarget(CallTarget.Kind.EXTERNAL, "", "").text();

    private final Map<Group, Histogram> groups = new HashMap<>();
    private final List<Long> sharedIdTraces = new ArrayList<>();
    private final long maxBytes;

    /** Each service keeps a few groups. If these fill the budget, folding waits for this size. */
    private long nextFoldBytes;

    /** The most calls of a group that was folded. New groups with no more are folded at once. */
    private long foldedCalls;

    /** How many duration buckets may have been merged into one. */
    private int coarseBuckets = COARSE_BUCKETS;

    /**
     * The key under which spans are counted together.
     *
     * @param service the full name of the service that sent the spans
     * @param call the caller, the target and the outcome. If the target is empty, the spans are
     *     counted as requests to the service
     * @param weight how many real spans each counted span represents. A negative weight cancels an
     *     earlier count: a call may seem unanswered in one block, until its callee's span is found
     *     in another
     */
    public record Group(String service, SpanDimensions.Call call, double weight) {
        /**
         * Returns whether the spans are requests to the service, rather than calls with a target.
         */
        public boolean isRequest() {
            return call.target().isEmpty();
        }

        /** Returns the group that has these calls if their target's name is folded. */
        public Group withOtherTarget() {
            if (isRequest()) {
                return this;
            }
            String target =
                    new CallTarget(CallTarget.parse(call.target()).kind(), OTHER_TARGETS, "")
                            .text();
            return new Group(
                    service,
                    new SpanDimensions.Call(call.parentService(), target, call.outcome()),
                    weight);
        }

        /** Returns the group that has these calls if the service that answers them is folded. */
        public Group withOtherCallee() {
            return isRequest() || CallTarget.parse(call.target()).kind() != CallTarget.Kind.SERVICE
                    ? this
                    : new Group(OTHER_TARGETS, withOtherTarget().call, weight);
        }

        /** Returns the same key for the groups that differ only in their weight. */
        public Group unweighted() {
            return new Group(service, call, 1);
        }
    }

    /** Creates empty counts that take about {@code maxBytes} of heap at most. */
    public CallCounts(long maxBytes) {
        this.maxBytes = maxBytes;
    }

    /** Returns the histogram of span durations for each {@link Group} of calls or requests. */
    public Map<Group, Histogram> groups() {
        return Collections.unmodifiableMap(groups);
    }

    private Histogram histogramOf(Group group) {
        return groups.computeIfAbsent(group, _ -> new Histogram());
    }

    /** Adds the counts of other spans, each of which represents {@code weight} times as many. */
    public void add(CallCounts other, double weight) {
        add(other, _ -> weight);
    }

    /** Adds other counts with a weight for each group. Those with the weight 0 are left out. */
    public void add(CallCounts other, ToDoubleFunction<Group> weights) {
        sharedIdTraces.addAll(other.sharedIdTraces);
        coarseBuckets = Math.max(coarseBuckets, other.coarseBuckets);
        other.groups.forEach((group, durations) -> {
            double weight = weights.applyAsDouble(group);
            if (weight <= 0) {
                return;
            }
            Group scaled = new Group(group.service, group.call, weight * group.weight);
            Histogram known = groups.get(scaled);
            if (known == null) {
                boolean isRare =
                        durations.total() <= foldedCalls
                                && group.weight > 0
                                && group.call.outcome() != SpanOutcome.FAILED;
                known = histogramOf(isRare ? scaled.withOtherTarget() : scaled);
            }
            durations.forEach(known::add);
        });
        foldIfFull();
    }

    /**
     * Returns a copy with a multiple of the spans of each group, rounded to whole spans of the same
     * weight. Groups that are left without spans are dropped. The copy shares memory with these
     * counts, which must not be changed afterwards.
     */
    public CallCounts times(ToDoubleFunction<Group> factors) {
        CallCounts copy = new CallCounts(maxBytes);
        copy.coarseBuckets = coarseBuckets;
        groups.forEach((group, durations) -> {
            Histogram scaled = durations.times(factors.applyAsDouble(group));
            if (scaled.total() > 0) {
                copy.groups.put(group, scaled);
            }
        });
        return copy;
    }

    /**
     * Returns the counts of a block's rollup.
     *
     * @throws IOException if its index is missing or damaged
     */
    public static CallCounts ofRollup(RollupCalls rollup) throws IOException {
        CallCounts counts = new CallCounts(FactResult.MAX_COUNT_BYTES);
        rollup.read(one -> {
            SpanDimensions.Call call =
                    new SpanDimensions.Call(one.parentService(), one.target(), one.outcome());
            return counts.histogramOf(new Group(one.service(), call, one.weight()))::add;
        });
        return counts;
    }

    /** Folds the least important groups if the budget is used up. It invalidates all counters. */
    void foldIfFull() {
        if (memoryBytes() <= Math.max(maxBytes, nextFoldBytes)) {
            return;
        }
        coarsen();
        for (int part = 2; part <= 8 && isTight(); part *= 4) {
            foldedCalls = Math.max(foldedCalls, fold(Group::withOtherTarget, maxBytes / part));
        }
        while (isTight()
                && coarseBuckets < MAX_COARSE_BUCKETS
                && memoryBytes() - (long) GROUP_BYTES * groups.size() > maxBytes / 4) {
            coarseBuckets *= 2;
            coarsen();
        }
        if (isTight()) {
            fold(Group::withOtherCallee, maxBytes / 2);
        }
        nextFoldBytes = memoryBytes() * 5 / 4;
    }

    private boolean isTight() {
        return memoryBytes() > maxBytes * 3 / 4;
    }

    private void coarsen() {
        groups.values().forEach(durations -> durations.coarsen(coarseBuckets));
    }

    /**
     * Moves all but the most important groups to coarser ones, and returns the most calls of a
     * group that was moved.
     */
    private long fold(UnaryOperator<Group> coarser, long keptBytes) {
        record Ranked(Group group, Histogram durations) {
            // Negative counts come last, since they follow the calls that they cancel.
            int rank() {
                return group.weight < 0 ? 2 : group.call.outcome() == SpanOutcome.FAILED ? 0 : 1;
            }
        }
        List<Ranked> ranked = new ArrayList<>();
        groups.forEach((group, durations) -> ranked.add(new Ranked(group, durations)));
        ranked.sort(
                Comparator.comparingInt(Ranked::rank)
                        .thenComparingLong(one -> -one.durations.total()));
        Set<Group> kept = new HashSet<>();
        long bytes = 0;
        long most = 0;
        for (Ranked one : ranked) {
            bytes += GROUP_BYTES + one.durations.memoryBytes();
            boolean stays =
                    one.group.weight < 0
                            ? kept.contains(one.group.unweighted())
                            : bytes <= keptBytes;
            Group target = stays ? one.group : coarser.apply(one.group);
            if (target.equals(one.group)) {
                kept.add(one.group.unweighted());
            } else {
                most = Math.max(most, one.durations.total());
                groups.remove(one.group).forEach(histogramOf(target)::add);
            }
        }
        coarsen();
        return most;
    }

    /** Returns the share by which a duration may be wrong, if that is more than usual; else 0. */
    public double durationError() {
        int any = DurationBuckets.BUCKETS / 2;
        double ratio =
                (double) DurationBuckets.nanosOf(any)
                        / (double) DurationBuckets.nanosOf(any - coarseBuckets / 2 - 1);
        return coarseBuckets == COARSE_BUCKETS ? 0 : ratio - 1;
    }

    /**
     * Returns a counter for spans of {@code facts}. Each span is counted {@code weight} times, to
     * make up for traces that are not read.
     */
    Counter counter(TraceFacts facts, double weight) {
        foldIfFull();
        return new Counter(facts, weight);
    }

    /**
     * Adds single spans to the counts. Each span comes with a number for its {@link
     * SpanDimensions}, which is its service, operation and outcome. The histograms of a type are
     * looked up only once.
     */
    final class Counter {
        private final TraceFacts facts;
        private final double weight;
        private final boolean[] isKnown;
        private final Histogram[] calls;
        private final Histogram[] requests;

        private Counter(TraceFacts facts, double weight) {
            this.facts = facts;
            this.weight = weight;
            isKnown = new boolean[facts.spanTypeCount()];
            calls = new Histogram[isKnown.length];
            requests = new Histogram[isKnown.length];
        }

        void add(int type, int duration) {
            if (!isKnown[type]) {
                learn(type);
            }
            if (calls[type] != null) {
                calls[type].add(duration, 1);
            }
            if (requests[type] != null) {
                // Requests are only counted. Their durations are not needed, so all go into bucket
                // 0.
                requests[type].add(0, 1);
            }
        }

        private void learn(int number) {
            isKnown[number] = true;
            SpanDimensions type = facts.spanType(number);
            double each = weight * type.adjustedCount();
            if (type.call() != null) {
                calls[number] = histogramOf(new Group(type.service(), type.call(), each));
            }
            if (requestOf(type) != null) {
                requests[number] = histogramOf(new Group(type.service(), requestOf(type), each));
            }
        }
    }

    /**
     * Corrects the counts for calls whose caller and callee have their spans in different blocks.
     * Counted by itself, the caller's block saw a call that nobody answered, and the callee's block
     * saw no call at all. This method subtracts the unanswered call, and adds a call between the
     * two services. It follows the rules of {@link CallIntrinsics}.
     *
     * @param weights by the key of a source, how many stored spans each of its joined spans stands
     *     for; 0 if its spans were not counted
     */
    public void addSplitCalls(
            FragmentJoin join, CountSpec spec, ToDoubleFunction<SourceId> weights) {
        addSplitCalls(join, spec, weights, _ -> true);
    }

    /** As the other {@code addSplitCalls}, for the traces whose keys pass a test. */
    public void addSplitCalls(
            FragmentJoin join,
            CountSpec spec,
            ToDoubleFunction<SourceId> weights,
            LongPredicate traces) {
        Map<String, CallTarget> targets = new HashMap<>();
        for (int trace = 0; trace < join.size(); trace++) {
            if (trace % TRACES_PER_CHECK == 0) {
                foldIfFull();
            }
            if (!join.isSplit(trace) || !traces.test(join.key(trace))) {
                continue;
            }
            List<FragmentJoin.Fragment> fragments = join.fragments(trace);
            OrphanParents boundarySpans = new OrphanParents(fragments);
            boolean needsAll = JoinedCalls.areNeeded(fragments, boundarySpans);
            if (needsAll || SharedIdCalls.areIn(boundarySpans)) {
                sharedIdTraces.add(join.key(trace));
            }
            Optional<JoinedCalls> whole =
                    needsAll ? JoinedCalls.of(fragments, boundarySpans) : Optional.empty();
            if (whole.isPresent()) {
                recount(
                        whole.get(),
                        spec,
                        fragment ->
                                weights.applyAsDouble(fragments.get(fragment).source().source()));
                continue;
            }
            Set<BoundarySpan> answered = new HashSet<>();
            Set<BoundarySpan> recounted = new HashSet<>();
            List<OrphanParents.Orphan> misplaced = SharedIdCalls.misplacedServers(boundarySpans);
            for (OrphanParents.Orphan server : misplaced) {
                if (server.span().type().call() != null && spec.covers(server.span().second())) {
                    SourceId source = fragments.get(server.fragment()).source().source();
                    subtract(server.span(), weights.applyAsDouble(source));
                }
            }
            for (OrphanParents.Orphan orphan :
                    Iterables.concat(boundarySpans.orphans(), misplaced)) {
                OrphanParents.Orphan found = boundarySpans.findParent(orphan);
                if (found == null) {
                    continue;
                }
                BoundarySpan parent = found.span();
                double ofParent =
                        weights.applyAsDouble(fragments.get(found.fragment()).source().source());
                double ofChild =
                        weights.applyAsDouble(fragments.get(orphan.fragment()).source().source());
                SpanDimensions child = orphan.span().type();
                if (child.continuesRequestOf(parent.type())) {
                    subtractRequest(orphan.span(), spec, ofChild);
                } else if (parent.type().receivesFor(child) && recounted.add(parent)) {
                    subtractRequest(parent, spec, ofParent);
                }
                SpanDimensions.Call own = parent.type().call();
                CallTarget target =
                        own == null
                                ? null
                                : targets.computeIfAbsent(own.target(), CallTarget::parse);
                boolean isOpen = target != null && target.kind() != CallTarget.Kind.SERVICE;
                if (spec.covers(orphan.span().second())) {
                    addAnswer(parent.type(), isOpen ? target : null, orphan.span(), ofParent);
                    // A sidecar proxy's only span was counted as a call to an unknown target.
                    // Subtract that call, now that the span turns out to answer another service.
                    if (child.call() != null
                            && child.call().target().equals(UNKNOWN)
                            && !child.service().equals(parent.type().service())) {
                        takeBack(orphan.span(), ofChild);
                    }
                }
                if (isOpen
                        && answers(child, parent.type())
                        && spec.covers(parent.second())
                        && answered.add(parent)) {
                    takeBack(parent, ofParent);
                }
            }
        }
        foldIfFull();
    }

    /** Replaces what each fragment has counted by the calls and requests of the whole trace. */
    private void recount(JoinedCalls whole, CountSpec spec, IntToDoubleFunction weights) {
        for (int number = 0; number < whole.spans().size(); number++) {
            BoundarySpan span = whole.spans().get(number).span();
            double weight = weights.applyAsDouble(whole.spans().get(number).fragment());
            if (weight == 0 || !spec.covers(span.second())) {
                continue;
            }
            SpanDimensions type = span.type();
            double before = weight * type.adjustedCount();
            double after = weight * whole.weight(number);
            replace(
                    new Group(type.service(), type.call(), before),
                    new Group(type.service(), whole.call(number), after),
                    span.duration());
            replace(
                    new Group(type.service(), requestOf(type), before),
                    new Group(type.service(), requestOf(whole.request(number)), after),
                    0);
        }
    }

    /** Moves a span to another group. A group without a call stands for none. */
    private void replace(Group before, Group after, int duration) {
        if (before.call != null && !before.equals(after)) {
            histogramOf(new Group(before.service, before.call, -before.weight)).add(duration, 1);
        }
        if (after.call != null && !before.equals(after)) {
            histogramOf(after).add(duration, 1);
        }
    }

    private static SpanDimensions.Call requestOf(SpanDimensions type) {
        return type.isSkippedSidecar() ? null : requestOf(type.request());
    }

    private static SpanDimensions.Call requestOf(SpanOutcome outcome) {
        return outcome == null ? null : new SpanDimensions.Call("", "", outcome);
    }

    /** Takes back the request that a span's fragment has counted for it. */
    private void subtractRequest(BoundarySpan span, CountSpec spec, double weight) {
        SpanDimensions type = span.type();
        double each = weight * type.adjustedCount();
        if (weight != 0 && spec.covers(span.second()) && requestOf(type) != null) {
            histogramOf(new Group(type.service(), requestOf(type), -each)).add(0, 1);
        }
    }

    /**
     * The keys of the traces of which {@link #addSplitCalls} needs all spans; see {@link
     * SharedIdCalls} and {@link JoinedCalls}.
     */
    public static KeyBloomFilter sharedIdTraces(CallCounts... counts) {
        List<Long> keys = Stream.of(counts).flatMap(one -> one.sharedIdTraces.stream()).toList();
        KeyBloomFilter traces = new KeyBloomFilter(keys.size());
        keys.forEach(traces::add);
        return traces;
    }

    private static boolean answers(SpanDimensions child, SpanDimensions parent) {
        return !child.service().equals(parent.service())
                || ((child.kind() == SpanKind.SERVER
                                || (child.kind() == SpanKind.CLIENT && !child.isStep()))
                        && (child.hasError() || !parent.hasError()));
    }

    /** Counts {@code span} as a call from the service of its parent, if their services differ. */
    private void addAnswer(
            SpanDimensions parent, CallTarget named, BoundarySpan span, double weight) {
        SpanDimensions child = span.type();
        if (weight == 0 || child.service().equals(parent.service())) {
            return;
        }
        boolean parentIsWorse =
                parent.isOutgoing()
                        && (!child.hasError() || parent.outcome() == SpanOutcome.FAILED);
        // The peer of a producer span is its broker, not an address of the consumer.
        boolean hasAddress = parent.kind() == SpanKind.CLIENT;
        CallTarget target =
                new CallTarget(
                        CallTarget.Kind.SERVICE,
                        !hasAddress ? "" : named != null ? named.name() : parent.peer(),
                        hasAddress && named != null ? named.rpcService() : "");
        SpanDimensions.Call call =
                new SpanDimensions.Call(
                        parent.service(),
                        target.text(),
                        (parentIsWorse ? parent : child).outcome());
        histogramOf(new Group(child.service(), call, weight * child.adjustedCount()))
                .add(span.duration(), 1);
    }

    private void subtract(BoundarySpan span, double weight) {
        SpanDimensions type = span.type();
        if (weight != 0) {
            histogramOf(new Group(type.service(), type.call(), -weight * type.adjustedCount()))
                    .add(span.duration(), 1);
        }
    }

    private void takeBack(BoundarySpan span, double weight) {
        if (weight == 0) {
            return;
        }
        SpanDimensions type = span.type();
        SpanDimensions.Call call = type.call();
        double each = weight * type.adjustedCount();
        subtract(span, weight);
        // A proxy's single span stands for two calls: the one that it receives, and the one that it
        // makes. Both were just subtracted, so add the received one again.
        if (!call.parentService().isEmpty() && !call.parentService().equals(type.service())) {
            String proxy = new CallTarget(CallTarget.Kind.SERVICE, "", "").text();
            SpanDimensions.Call answer =
                    new SpanDimensions.Call(call.parentService(), proxy, call.outcome());
            histogramOf(new Group(type.service(), answer, each)).add(span.duration(), 1);
        }
    }

    /** Returns the approximate heap size in bytes. */
    public long memoryBytes() {
        return groups.values().stream().mapToLong(one -> GROUP_BYTES + one.memoryBytes()).sum()
                + (long) KEY_BYTES * sharedIdTraces.size();
    }

    /** Returns the message that sends these counts to another process. */
    public RowsMessages.Calls toMessage() {
        RowsMessages.Calls.Builder message = RowsMessages.Calls.newBuilder();
        groups.forEach((group, durations) -> {
            var one =
                    message.addGroupsBuilder()
                            .setService(group.service)
                            .setParentService(group.call.parentService())
                            .setTarget(group.call.target())
                            .setOutcome(group.call.outcome().ordinal())
                            .setWeight(group.weight);
            durations.forEach((bucket, count) -> one.addBuckets(bucket).addCounts(count));
        });
        return message.addAllSharedIdTraces(sharedIdTraces).setCoarseBuckets(coarseBuckets).build();
    }

    /**
     * Returns the counts of a message.
     *
     * @throws IOException if it is invalid
     */
    public static CallCounts of(RowsMessages.Calls message) throws IOException {
        CallCounts counts = new CallCounts(FactResult.MAX_COUNT_BYTES);
        counts.sharedIdTraces.addAll(message.getSharedIdTracesList());
        counts.coarseBuckets =
                Math.clamp(message.getCoarseBuckets(), COARSE_BUCKETS, MAX_COARSE_BUCKETS);
        SpanOutcome[] outcomes = SpanOutcome.values();
        for (RowsMessages.Calls.Group one : message.getGroupsList()) {
            int outcome = FactQueryCodec.index(one.getOutcome(), outcomes.length, "span outcome");
            SpanDimensions.Call call =
                    new SpanDimensions.Call(
                            one.getParentService(), one.getTarget(), outcomes[outcome]);
            Histogram durations =
                    counts.histogramOf(new Group(one.getService(), call, one.getWeight()));
            if (one.getBucketsCount() != one.getCountsCount()) {
                throw new IOException("expected one count for each duration bucket of a call");
            }
            for (int i = 0; i < one.getBucketsCount(); i++) {
                durations.add(
                        FactQueryCodec.index(
                                one.getBuckets(i), DurationBuckets.BUCKETS, "duration bucket"),
                        one.getCounts(i));
            }
        }
        return counts;
    }
}
