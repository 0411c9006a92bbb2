package io.tempo.querier.facts.join;

import io.tempo.core.calls.ProxyRole;
import io.tempo.core.cause.ErrorAnalysis;
import io.tempo.core.cause.ErrorKey;
import io.tempo.core.cause.TraceDetails;
import io.tempo.core.cause.TraceOutcome;
import io.tempo.core.facts.BoundarySpan;
import io.tempo.core.facts.ErrorFact;
import io.tempo.core.facts.ErrorType;
import io.tempo.core.facts.SpanDimensions;
import io.tempo.core.facts.TraceFacts;
import io.tempo.core.model.TraceId;
import io.tempo.core.names.HttpPaths;
import io.tempo.core.names.InfrastructureSignatures;
import io.tempo.core.names.OperationNamer;
import io.tempo.core.split.SourceId;
import io.tempo.core.tempopb.TraceCause;
import io.tempo.core.traceql.SpanKind;
import io.tempo.querier.facts.ReadFragments;
import io.tempo.querier.facts.scan.CountedTrace;
import io.tempo.querier.facts.scan.ReadWindow;

import java.util.Collections;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * A trace that is stored in several blocks or segments, put together from the facts in their
 * indexes.
 *
 * @param fragments the part of the trace in each block; the one with the root (or topmost) span
 *     comes first
 */
public record JoinedTrace(List<FragmentJoin.Fragment> fragments, Judgement judgement)
        implements CountedTrace {
    /**
     * The outcome and the errors of a joined trace. The fields mean the same as the methods of
     * {@link CountedTrace}.
     *
     * @param outcome the outcome if the trace is regarded as a request, even if it is background
     *     work
     */
    public record Judgement(
            TraceOutcome outcome, List<ErrorFact> errors, boolean isComplete, boolean isSure) {
        /** The result for a trace without errors. */
        public static final Judgement NO_ERRORS =
                new Judgement(TraceOutcome.NO_ERRORS, List.of(), true, true);

        /**
         * Finds the outcome of a trace with errors by combining the facts that {@link
         * ReadFragments} has fetched from each of its blocks.
         *
         * @param onlyErrors whether the blocks in which the trace has no error were left out
         */
        public static Judgement of(List<FragmentJoin.Fragment> fragments, boolean onlyErrors) {
            Judgement found = new ErrorJoin(fragments, onlyErrors).judge();
            double weight = weightOf(fragments);
            if (weight == 1) {
                return found;
            }
            List<ErrorFact> errors =
                    found.errors.stream()
                            .map(one ->
                                    one.adjustedCount() == 1 && !one.span().isUnsampled()
                                            ? one.withAdjustedCount(weight)
                                            : one)
                            .toList();
            return new Judgement(found.outcome, errors, found.isComplete, found.isSure);
        }

        /**
         * Returns the trace's exact outcome and errors, taken from the {@code details} that a
         * search has computed from all its spans. The result replaces this object, which was only
         * inferred from the indexes of the trace's blocks.
         */
        public Judgement by(TraceId id, TraceDetails details) {
            return new Judgement(
                    details.outcome(),
                    details.errors().stream().map(error -> rowOf(id, error, details)).toList(),
                    !details.request().getIncomplete(),
                    true);
        }

        private ErrorFact rowOf(TraceId id, TraceCause error, TraceDetails details) {
            return new ErrorFact(
                            id,
                            HexFormat.fromHexDigitsToLong(error.getSpanID()),
                            errors.getFirst().span(),
                            new ErrorType(
                                    error,
                                    ErrorKey.of(error),
                                    error.getChainList().stream().map(ErrorKey::of).toList()),
                            error.getMessage(),
                            Long.divideUnsigned(error.getStartTimeUnixNano(), 1_000_000),
                            Long.divideUnsigned(error.getEndTimeUnixNano(), 1_000_000),
                            0,
                            details.adjustedCount())
                    .with(
                            ErrorAnalysis.Trait.CAUSE,
                            details.cause().filter(error::equals).isPresent())
                    .with(ErrorAnalysis.Trait.UNCERTAIN, error.getUncertain())
                    .with(ErrorAnalysis.Trait.LACKS_CALLEE, error.getLacksCallee());
        }
    }

    /** Returns the trace of all its fragments, with the outcome that follows from their facts. */
    public static JoinedTrace of(List<FragmentJoin.Fragment> fragments) {
        boolean hasErrors = fragments.stream().anyMatch(one -> one.facts().hasErrors(one.row()));
        return new JoinedTrace(
                fragments, hasErrors ? Judgement.of(fragments, false) : Judgement.NO_ERRORS);
    }

    @Override
    public TraceFacts facts() {
        return fragments.getFirst().facts();
    }

    @Override
    public int row() {
        return fragments.getFirst().row();
    }

    @Override
    public TraceOutcome outcome() {
        return !errors().isEmpty() && isBackground() ? TraceOutcome.BACKGROUND : judgement.outcome;
    }

    @Override
    public List<ErrorFact> errors() {
        return judgement.errors;
    }

    /**
     * A trace in several blocks is background work only if the part with its root is, and all other
     * parts begin with client spans of the same service.
     */
    @Override
    public boolean isBackground() {
        return facts().isBackground(row())
                && fragments.stream()
                        .skip(1)
                        .filter(fragment -> !fragment.isOnlyLogged())
                        .map(FragmentJoin.Fragment::top)
                        .allMatch(one ->
                                one.kind() == SpanKind.CLIENT
                                        && one.service().equals(top().service()));
    }

    @Override
    public boolean isComplete() {
        return judgement.isComplete && top().isRoot();
    }

    @Override
    public boolean isSure() {
        return judgement.isSure;
    }

    @Override
    public int spanCount() {
        int spans = 0;
        for (FragmentJoin.Fragment fragment : fragments) {
            spans += fragment.facts().spanCount(fragment.row());
        }
        return spans;
    }

    /**
     * Returns the type of the span that names the request if the root is a proxy's, or is called
     * only "GET" or the like; otherwise null. The span with the route may be in another block than
     * the root. It is looked for in the block whose topmost span is probably the root's child: a
     * server span if there is one, and of several the longest. It is the root's own type if its
     * fragment shows that the request was not passed on.
     */
    @Override
    public SpanDimensions name() {
        SpanDimensions own = facts().name(row());
        if (own != null || fragments.size() < 2 || namesRequest(top())) {
            return own;
        }
        FragmentJoin.Fragment below =
                Collections.max(
                        fragments.subList(1, fragments.size()),
                        Comparator.comparing((FragmentJoin.Fragment fragment) ->
                                        fragment.top().kind() == SpanKind.SERVER)
                                .thenComparingInt(JoinedTrace::topDuration));
        if (top().proxy() == ProxyRole.NONE && below.top().proxy() == ProxyRole.NONE) {
            SpanDimensions named = below.facts().name(below.row());
            return named == null && isRoute(below.top()) ? below.top() : named;
        }
        // Behind proxies, the application's span may be in any fragment. It is the longest.
        return fragments.stream()
                .flatMap(JoinedTrace::routesOf)
                .max(Map.Entry.comparingByValue())
                .map(Map.Entry::getKey)
                .filter(this::mayBePassedOnTo)
                .orElse(null);
    }

    /** Facts have no paths, so only a known proxy is believed to have stripped its prefix. */
    private boolean mayBePassedOnTo(SpanDimensions route) {
        SpanDimensions root = top();
        return root.proxy().isSidecar()
                || (InfrastructureSignatures.isProxyService(root.service())
                        && InfrastructureSignatures.isProxySpan(root.operation()))
                || HttpPaths.mayCover(root.operation(), route.operation());
    }

    /** The routes at or below the orphans of a fragment, with the orphans' durations. */
    private static Stream<Map.Entry<SpanDimensions, Integer>> routesOf(FragmentJoin.Fragment one) {
        return Stream.concat(
                Stream.ofNullable(one.facts().name(one.row()))
                        .filter(name -> !OperationNamer.isOnlyMethod(name.operation()))
                        .map(name -> Map.entry(name, topDuration(one))),
                one.facts().boundarySpans(one.row()).stream()
                        .filter(span -> span.isOrphan() && isRoute(span.type()))
                        .map(span -> Map.entry(span.type(), span.duration())));
    }

    private static boolean namesRequest(SpanDimensions span) {
        return span.proxy() == ProxyRole.NONE && !OperationNamer.isOnlyMethod(span.operation());
    }

    private static boolean isRoute(SpanDimensions span) {
        return span.kind() == SpanKind.SERVER && namesRequest(span);
    }

    /** The weight that the root gives to the spans without one of their own; otherwise 1. */
    static double weightOf(List<FragmentJoin.Fragment> fragments) {
        SpanDimensions top = fragments.getFirst().top();
        return top.isWeightOfTrace() ? top.adjustedCount() : 1;
    }

    private static int topDuration(FragmentJoin.Fragment fragment) {
        return fragment.facts().boundarySpans(fragment.row()).stream()
                .mapToInt(BoundarySpan::duration)
                .max()
                .orElse(0);
    }

    /** Returns whether this trace's spans in any one block overlap the time range. */
    public boolean isIn(ReadWindow window) {
        return fragments.stream()
                .anyMatch(fragment -> window.has(fragment.facts(), fragment.row()));
    }

    /**
     * Returns the key of the one source in which this trace counts if blocks are sampled: that with
     * its first error, by which the blocks were chosen, or else that with its topmost span.
     */
    public SourceId countedSource() {
        for (FragmentJoin.Fragment fragment :
                errors().isEmpty() ? List.<FragmentJoin.Fragment>of() : fragments) {
            if (fragment.facts().errors(fragment.row()).stream()
                    .anyMatch(error -> error.spanId() == errors().getFirst().spanId())) {
                return fragment.source().source();
            }
        }
        return fragments.getFirst().source().source();
    }

    /** Returns the keys of the blocks, segments or partitions that hold spans of this trace. */
    public List<SourceId> sources() {
        return fragments.stream().map(fragment -> fragment.source().source()).distinct().toList();
    }

    /**
     * Returns the errors that each block found in this trace, including those that turned out to be
     * only passed on from a span in another block.
     */
    public Stream<ErrorFact> errorsOfFragments() {
        return fragments.stream()
                .flatMap(fragment -> fragment.facts().errors(fragment.row()).stream());
    }
}
