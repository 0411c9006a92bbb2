package io.tempo.querier.diagnosis.count;

import com.google.common.collect.Iterables;

import io.tempo.core.calls.CallTarget;
import io.tempo.core.counts.CountPlan;
import io.tempo.core.index.tracerows.BoundarySpan;
import io.tempo.core.index.tracerows.Durations;
import io.tempo.core.index.tracerows.SpanType;
import io.tempo.core.index.tracerows.TraceRows;
import io.tempo.core.jobs.RowsMessages;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.traceql.SpanKind;

import java.io.IOException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.ToDoubleFunction;

/**
 * Counts the calls between services and the requests that each service receives, for the service
 * map. Calls are counted with a histogram of their durations. Beyond a memory budget, the rarest
 * targets of each service are counted together as {@link #OTHER_TARGETS}, successful calls first.
 * Not thread-safe.
 */
public final class CallCounts {
    /** The name under which rare databases or external servers are counted together. */
    public static final String OTHER_TARGETS = "(others)";

    /**
     * The duration buckets that are merged to save memory, which moves a percentile by 3% at most.
     */
    private static final int COARSE_BUCKETS = 4;

    private static final int GROUP_BYTES = 200;
    private static final int KEY_BYTES = 24;
    private static final String UNKNOWN = new CallTarget(CallTarget.Kind.EXTERNAL, "", "").text();

    private final Map<Group, Histogram> groups = new HashMap<>();
    private final List<Long> sharedIdTraces = new ArrayList<>();
    private final long maxBytes;

    /** Pairs of services are never folded. If they fill the budget, folding waits for this size. */
    private long nextFoldBytes;

    /** The most calls of a group that was folded. New groups with no more are folded at once. */
    private long foldedCalls;

    /**
     * The key under which spans are counted together.
     *
     * @param service the full name of the service that sent the spans
     * @param call the caller, the target and the outcome. If the target is empty, the spans are
     *     counted as requests to the service: these are server spans, consumer spans, and roots
     *     that are not calls
     * @param weight how many real spans each counted span represents. A negative weight cancels an
     *     earlier count: a call may seem unanswered in one block, until its callee's span is found
     *     in another
     */
    public record Group(String service, SpanType.Call call, double weight) {
        /**
         * Returns whether the spans are requests to the service, rather than calls with a target.
         */
        public boolean isRequest() {
            return call.target().isEmpty();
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
        sharedIdTraces.addAll(other.sharedIdTraces);
        if (weight > 0) {
            other.groups.forEach(
                    (group, durations) -> {
                        Group scaled = new Group(group.service, group.call, weight * group.weight);
                        Histogram known = groups.get(scaled);
                        if (known == null) {
                            boolean isRare =
                                    durations.total() <= foldedCalls
                                            && group.call.outcome() != SpanOutcome.FAILED;
                            known = histogramOf(isRare ? folded(scaled) : scaled);
                        }
                        durations.forEach(known::add);
                    });
        }
        foldIfFull();
    }

    /** Folds the least important groups if the budget is used up. It invalidates all counters. */
    void foldIfFull() {
        if (memoryBytes() <= Math.max(maxBytes, nextFoldBytes)) {
            return;
        }
        List<Map.Entry<Group, Histogram>> ranked = new ArrayList<>();
        groups.forEach((group, durations) -> ranked.add(Map.entry(group, durations)));
        ranked.sort(
                Comparator.comparing(
                                (Map.Entry<Group, Histogram> one) ->
                                        one.getKey().call.outcome() != SpanOutcome.FAILED)
                        .thenComparingLong(one -> -one.getValue().total()));
        long bytes = 0;
        for (Map.Entry<Group, Histogram> one : ranked) {
            Histogram durations = one.getValue();
            durations.coarsen(COARSE_BUCKETS);
            bytes += GROUP_BYTES + durations.memoryBytes();
            Group target = bytes > maxBytes / 2 ? folded(one.getKey()) : one.getKey();
            if (!target.equals(one.getKey())) {
                foldedCalls = Math.max(foldedCalls, durations.total());
                groups.remove(one.getKey()).forEach(histogramOf(target)::add);
            }
        }
        groups.values().forEach(durations -> durations.coarsen(COARSE_BUCKETS));
        nextFoldBytes = memoryBytes() * 5 / 4;
    }

    private static Group folded(Group group) {
        // A negative count must stay with the calls that it cancels.
        if (group.weight < 0 || group.isRequest()) {
            return group;
        }
        CallTarget.Kind kind = CallTarget.parse(group.call.target()).kind();
        String target =
                new CallTarget(kind, kind == CallTarget.Kind.SERVICE ? "" : OTHER_TARGETS, "")
                        .text();
        return new Group(
                group.service,
                new SpanType.Call(group.call.parentService(), target, group.call.outcome()),
                group.weight);
    }

    /**
     * Returns a counter for spans of {@code rows}. Each span is counted {@code weight} times, to
     * make up for traces that are not read.
     */
    Counter counter(TraceRows rows, double weight) {
        foldIfFull();
        return new Counter(rows, weight);
    }

    /**
     * Adds single spans to the counts. Each span comes with a number for its {@link SpanType},
     * which is its service, operation and outcome. The histograms of a type are looked up only
     * once.
     */
    final class Counter {
        private final TraceRows rows;
        private final double weight;
        private final boolean[] isKnown;
        private final Histogram[] calls;
        private final Histogram[] requests;

        private Counter(TraceRows rows, double weight) {
            this.rows = rows;
            this.weight = weight;
            isKnown = new boolean[rows.spanTypeCount()];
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
            SpanType type = rows.spanType(number);
            double each = weight * type.adjustedCount();
            if (type.call() != null) {
                calls[number] = histogramOf(new Group(type.service(), type.call(), each));
            }
            if (type.isEntry() && type.kind() != SpanKind.CLIENT) {
                SpanType.Call none = new SpanType.Call("", "", type.outcome());
                requests[number] = histogramOf(new Group(type.service(), none, each));
            }
        }
    }

    /**
     * Corrects the counts for calls whose caller and callee have their spans in different blocks.
     * Counted by itself, the caller's block saw a call that nobody answered, and the callee's block
     * saw no call at all. This method subtracts the unanswered call, and adds a call between the
     * two services. It follows the rules of {@link io.tempo.core.calls.Calls}.
     *
     * @param weights by the key of a source, how many stored spans each of its joined spans stands
     *     for; 0 if its spans were not counted
     */
    public void addLinks(FragmentJoin join, CountPlan plan, ToDoubleFunction<Object> weights) {
        Map<String, CallTarget> targets = new HashMap<>();
        for (int trace = 0; trace < join.size(); trace++) {
            if (!join.isSplit(trace)) {
                continue;
            }
            List<FragmentJoin.Fragment> fragments = join.fragments(trace);
            OrphanParents boundarySpans = new OrphanParents(fragments);
            if (SharedIdCalls.areIn(boundarySpans)) {
                sharedIdTraces.add(join.key(trace));
            }
            Set<BoundarySpan> answered = new HashSet<>();
            List<OrphanParents.Orphan> misplaced = SharedIdCalls.misplacedServers(boundarySpans);
            for (OrphanParents.Orphan server : misplaced) {
                if (server.span().type().call() != null && plan.covers(server.span().second())) {
                    Object source = fragments.get(server.fragment()).source().source();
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
                SpanType.Call own = parent.type().call();
                CallTarget target =
                        own == null
                                ? null
                                : targets.computeIfAbsent(own.target(), CallTarget::parse);
                boolean isOpen = target != null && target.kind() != CallTarget.Kind.SERVICE;
                if (plan.covers(orphan.span().second())) {
                    addAnswer(parent.type(), isOpen ? target : null, orphan.span(), ofParent);
                    SpanType child = orphan.span().type();
                    // A sidecar proxy's only span was counted as a call to an unknown target.
                    // Subtract that call, now that the span turns out to answer another service.
                    if (child.call() != null
                            && child.call().target().equals(UNKNOWN)
                            && !child.service().equals(parent.type().service())) {
                        takeBack(orphan.span(), ofChild);
                    }
                }
                if (isOpen
                        && answers(orphan.span().type(), parent.type())
                        && plan.covers(parent.second())
                        && answered.add(parent)) {
                    takeBack(parent, ofParent);
                }
            }
        }
    }

    /** The keys of the traces in which {@link #addLinks} has found {@link SharedIdCalls}. */
    public KeyBloomFilter sharedIdTraces() {
        KeyBloomFilter traces = new KeyBloomFilter(sharedIdTraces.size());
        sharedIdTraces.forEach(traces::add);
        return traces;
    }

    private static boolean answers(SpanType child, SpanType parent) {
        return !child.service().equals(parent.service())
                || ((child.kind() == SpanKind.SERVER || child.kind() == SpanKind.CLIENT)
                        && (child.hasError() || !parent.hasError()));
    }

    /** Counts {@code span} as a call from the service of its parent, if their services differ. */
    private void addAnswer(SpanType parent, CallTarget named, BoundarySpan span, double weight) {
        SpanType child = span.type();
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
        SpanType.Call call =
                new SpanType.Call(
                        parent.service(),
                        target.text(),
                        (parentIsWorse ? parent : child).outcome());
        histogramOf(new Group(child.service(), call, weight * child.adjustedCount()))
                .add(span.duration(), 1);
    }

    private void subtract(BoundarySpan span, double weight) {
        SpanType type = span.type();
        if (weight != 0) {
            histogramOf(new Group(type.service(), type.call(), -weight * type.adjustedCount()))
                    .add(span.duration(), 1);
        }
    }

    private void takeBack(BoundarySpan span, double weight) {
        if (weight == 0) {
            return;
        }
        SpanType type = span.type();
        SpanType.Call call = type.call();
        double each = weight * type.adjustedCount();
        subtract(span, weight);
        // A proxy's single span stands for two calls: the one that it receives, and the one that it
        // makes. Both were just subtracted, so add the received one again.
        if (!call.parentService().isEmpty() && !call.parentService().equals(type.service())) {
            String proxy = new CallTarget(CallTarget.Kind.SERVICE, "", "").text();
            SpanType.Call answer = new SpanType.Call(call.parentService(), proxy, call.outcome());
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
        groups.forEach(
                (group, durations) -> {
                    var one =
                            message.addGroupsBuilder()
                                    .setService(group.service)
                                    .setParentService(group.call.parentService())
                                    .setTarget(group.call.target())
                                    .setOutcome(group.call.outcome().ordinal())
                                    .setWeight(group.weight);
                    durations.forEach((bucket, count) -> one.addBuckets(bucket).addCounts(count));
                });
        return message.addAllSharedIdTraces(sharedIdTraces).build();
    }

    /**
     * Returns the counts of a message.
     *
     * @throws IOException if it is invalid
     */
    public static CallCounts of(RowsMessages.Calls message) throws IOException {
        CallCounts counts = new CallCounts(RowsResult.MAX_COUNT_BYTES);
        counts.sharedIdTraces.addAll(message.getSharedIdTracesList());
        SpanOutcome[] outcomes = SpanOutcome.values();
        for (RowsMessages.Calls.Group one : message.getGroupsList()) {
            int outcome = RowsQueryCodec.index(one.getOutcome(), outcomes.length, "span outcome");
            SpanType.Call call =
                    new SpanType.Call(one.getParentService(), one.getTarget(), outcomes[outcome]);
            Histogram durations =
                    counts.histogramOf(new Group(one.getService(), call, one.getWeight()));
            if (one.getBucketsCount() != one.getCountsCount()) {
                throw new IOException("expected one count for each duration bucket of a call");
            }
            for (int i = 0; i < one.getBucketsCount(); i++) {
                durations.add(
                        RowsQueryCodec.index(
                                one.getBuckets(i), Durations.BUCKETS, "duration bucket"),
                        one.getCounts(i));
            }
        }
        return counts;
    }
}
