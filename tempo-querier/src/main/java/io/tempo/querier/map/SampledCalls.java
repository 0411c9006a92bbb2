package io.tempo.querier.map;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;

import io.tempo.core.cause.DetailsHint;
import io.tempo.core.cause.Outcome;
import io.tempo.core.census.Stratum;
import io.tempo.core.census.Stratum.Kind;
import io.tempo.core.census.StratumMember;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.otlp.KeyValues;
import io.tempo.core.search.SpanMatch;
import io.tempo.core.search.TraceMatch;
import io.tempo.querier.diagnosis.Count;
import io.tempo.querier.diagnosis.Population;
import io.tempo.querier.diagnosis.Sample;
import io.tempo.querier.diagnosis.Selection;
import io.tempo.querier.diagnosis.WeightedTrace;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.ToDoubleFunction;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/** Says from a sample what the calls are that no block can count by itself. */
final class SampledCalls {

    private static final int MEMBERS = 8;

    /** For a query whose calls are all estimated. */
    private static final int TRACES = 2000;

    private static final int TRACES_PER_ERROR = 40;
    private static final int TRACES_PER_OPERATION = 4;

    private static final String PARENT = "span:parentID";
    private static final String OWN_OUTCOME = "span:outcome";
    private static final String SELECT =
            " | select(%s, %s, %s, kind)".formatted(CallGroup.FIELDS, PARENT, OWN_OUTCOME);

    private final Sample sample;
    private final boolean isCounted;

    private SampledCalls(Population population, ToIntFunction<Stratum> sizes)
            throws InterruptedException {
        isCounted = population.isCounted();
        Selection spans = SpanQueries.where(population.selection(), "true", SELECT);
        var details = Optional.of(DetailsHint.ERRORS);
        sample =
                population.draw(
                        sizes, new Sample.Request(spans, details, 0, SampledCalls::isUnanswered));
    }

    /** The traces of a query that finds too many to read them all. */
    static SampledCalls ofQuery(Population population) throws InterruptedException {
        return new SampledCalls(population, sizesOf(population));
    }

    static ToIntFunction<Stratum> sizesOf(Population population) throws InterruptedException {
        return population.sizes(TRACES, TRACES_PER_ERROR, TRACES_PER_OPERATION);
    }

    /** The traces of calls that lack one of their ends in its block. */
    static SampledCalls ofSplitCalls(Population population) throws InterruptedException {
        Set<Kind> kinds = Set.of(Kind.ORPHAN, Kind.UNANSWERED);
        return new SampledCalls(population, one -> kinds.contains(one.kind()) ? MEMBERS : 0);
    }

    /** Passes on each span that starts in the time range, with the number that it stands for. */
    void forEachSpan(BiConsumer<SpanMatch, Count> visitor) {
        for (WeightedTrace one : sample.traces()) {
            for (SpanMatch span : spans(one.trace()).toList()) {
                if (sample.plan().covers(TimeUnit.NANOSECONDS.toSeconds(span.startNanos()))) {
                    visitor.accept(span, Count.of(one.weight(), isCounted && one.weight() == 1));
                }
            }
        }
    }

    /**
     * Corrects the counts of parts. The exact count of a group of unanswered calls is divided among
     * those who answer its members. Calls of which the caller has no span are added.
     */
    List<CallGroup> correct(List<CallGroup> counted) {
        Map<List<Object>, Sample.Drawn> unanswered = new HashMap<>();
        for (Sample.Drawn drawn : sample.of(Kind.UNANSWERED)) {
            Stratum stratum = drawn.stratum();
            unanswered.put(List.of(stratum.service(), stratum.operation(), wordOf(stratum)), drawn);
        }
        List<CallGroup> groups = new ArrayList<>();
        // A sample that does not have all calls of a stratum only estimates which ends they have.
        Set<List<String>> sampledCallers = new HashSet<>();
        Set<List<String>> sampledCallees = new HashSet<>();
        for (CallGroup group : counted) {
            Sample.Drawn drawn =
                    unanswered.get(
                            List.of(group.caller(), group.target().text(), group.outcome().word()));
            List<CallGroup> shares =
                    drawn == null ? List.of(group) : divided(group, sample.settled(drawn));
            if (drawn != null
                    && !drawn.isComplete()
                    && shares.stream().anyMatch(CallGroup::isAnswered)) {
                sampledCallers.add(group.callerEnd());
            }
            groups.addAll(shares);
        }
        for (Sample.Drawn drawn : sample.of(Kind.ORPHAN)) {
            List<CallGroup> calls = uncounted(sample.settled(drawn));
            if (!drawn.isComplete()) {
                calls.forEach(call -> sampledCallees.add(call.calleeEnd()));
            }
            groups.addAll(calls);
        }
        markChoices(groups, sampledCallers, CallGroup::callerEnd, CallGroup::callee);
        markChoices(groups, sampledCallees, CallGroup::calleeEnd, CallGroup::caller);
        return groups;
    }

    /** Marks the calls at some ends as estimates, where they have several other ends. */
    private static void markChoices(
            List<CallGroup> groups,
            Set<List<String>> ends,
            Function<CallGroup, List<String>> end,
            Function<CallGroup, String> otherEnd) {
        SetMultimap<List<String>, String> others = HashMultimap.create();
        groups.stream()
                .filter(one -> one.isAnswered() && ends.contains(end.apply(one)))
                .forEach(one -> others.put(end.apply(one), otherEnd.apply(one)));
        groups.replaceAll(
                one ->
                        one.isAnswered() && others.get(end.apply(one)).size() > 1
                                ? one.with(one.calls().marked(), one)
                                : one);
    }

    private static String wordOf(Stratum stratum) {
        return stratum.outcome() == Outcome.NO_ERRORS
                ? SpanOutcome.OK.word()
                : stratum.outcome().word();
    }

    private List<CallGroup> divided(CallGroup group, Sample.Drawn drawn) {
        List<CallGroup> shares = new ArrayList<>();
        for (StratumMember member : drawn.members()) {
            TraceMatch trace = sample.found().get(member.trace());
            String id = HexFormat.of().toHexDigits(member.spanId());
            shares.add(
                    spans(trace)
                            .filter(span -> text(span, PARENT).equals(id))
                            .flatMap(SampledCalls::callsOf)
                            .filter(CallGroup::isAnswered)
                            .findFirst()
                            .orElse(group));
        }
        if (shares.isEmpty()) {
            return List.of(group);
        }
        // The rest goes to the same service, which is then taken to be down for these.
        var callees = shares.stream().map(CallGroup::callee).filter(callee -> !callee.isEmpty());
        boolean isExact = drawn.isComplete() || callees.distinct().count() <= 1;
        ToDoubleFunction<StratumMember> calls = member -> drawn.weight(member) * member.units();
        double scale = group.calls().value() / drawn.members().stream().mapToDouble(calls).sum();
        for (int i = 0; i < shares.size(); i++) {
            Count count = Count.of(scale * calls.applyAsDouble(drawn.members().get(i)), isExact);
            shares.set(i, shares.get(i).with(count, group));
        }
        return shares;
    }

    private List<CallGroup> uncounted(Sample.Drawn orphans) {
        List<StratumMember> members = orphans.members();
        List<CallGroup> calls = new ArrayList<>();
        for (StratumMember member : members) {
            TraceMatch trace = sample.found().get(member.trace());
            double count =
                    orphans.weight(member) * member.units() * orphans.stratum().adjustedCount();
            spanOf(trace, member)
                    .filter(span -> !isCountedAtCaller(trace, span))
                    .ifPresent(span -> calls.addAll(CallGroup.of(span, Count.of(count, true))));
        }
        calls.removeIf(call -> !call.isAnswered());
        boolean isExact =
                orphans.isComplete()
                        || (calls.size() == members.size()
                                && calls.stream().map(CallGroup::caller).distinct().count() == 1);
        return calls.stream()
                .map(call -> call.with(Count.of(call.calls().value(), isExact), call))
                .toList();
    }

    /** A call is counted without its answer if it names its target, or has an error. */
    private static boolean isCountedAtCaller(TraceMatch trace, SpanMatch answer) {
        if (callsOf(answer).anyMatch(call -> call.isAnswered() && !call.address().isEmpty())) {
            return true;
        }
        String parent = text(answer, PARENT);
        return spans(trace)
                .filter(span -> HexFormat.of().toHexDigits(span.spanId()).equals(parent))
                .filter(span -> Set.of("client", "producer").contains(text(span, "kind")))
                .anyMatch(span -> !text(span, OWN_OUTCOME).equals(SpanOutcome.OK.word()));
    }

    private static boolean isUnanswered(TraceMatch trace, StratumMember member) {
        return spanOf(trace, member).stream()
                .flatMap(SampledCalls::callsOf)
                .anyMatch(call -> !call.isAnswered());
    }

    private static Stream<CallGroup> callsOf(SpanMatch span) {
        return CallGroup.of(span, Count.NONE).stream();
    }

    private static Optional<SpanMatch> spanOf(TraceMatch trace, StratumMember member) {
        return spans(trace).filter(span -> span.spanId() == member.spanId()).findFirst();
    }

    private static Stream<SpanMatch> spans(TraceMatch trace) {
        return trace.spanSets().stream().flatMap(set -> set.spans().stream());
    }

    /** Whether a span counts among the requests of its service. */
    static boolean isRequest(SpanMatch span) {
        String kind = text(span, "kind");
        boolean isRoot = text(span, PARENT).matches("0*");
        return kind.equals("server")
                || kind.equals("consumer")
                || (isRoot && !kind.equals("client"));
    }

    static String text(SpanMatch span, String field) {
        return KeyValues.text(span.attributes(), field);
    }
}
