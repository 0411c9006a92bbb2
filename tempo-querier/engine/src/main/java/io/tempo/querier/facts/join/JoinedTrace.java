package io.tempo.querier.facts.join;

import io.tempo.core.cause.ErrorAnalysis;
import io.tempo.core.cause.ErrorKey;
import io.tempo.core.cause.Outcome;
import io.tempo.core.cause.TraceDetails;
import io.tempo.core.index.facts.BoundarySpan;
import io.tempo.core.index.facts.ErrorFact;
import io.tempo.core.index.facts.ErrorType;
import io.tempo.core.index.facts.SpanDimensions;
import io.tempo.core.index.facts.TraceFacts;
import io.tempo.core.model.TraceId;
import io.tempo.core.names.OperationNamer;
import io.tempo.core.tempopb.TraceCause;
import io.tempo.core.traceql.SpanKind;
import io.tempo.querier.facts.ReadFragments;
import io.tempo.querier.facts.scan.CountedTrace;
import io.tempo.querier.facts.scan.ReadWindow;

import java.util.Collections;
import java.util.Comparator;
import java.util.HexFormat;
import java.util.List;
import java.util.stream.Stream;

/**
 * A trace that is stored in several blocks or segments, put together from the summaries in their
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
            Outcome outcome, List<ErrorFact> errors, boolean isComplete, boolean isSure) {
        /** The result for a trace without errors. */
        public static final Judgement NO_ERRORS =
                new Judgement(Outcome.NO_ERRORS, List.of(), true, true);

        /**
         * Finds the outcome of a trace with errors by combining the summaries that {@link
         * ReadFragments} has fetched from each of its blocks.
         *
         * @param onlyErrors whether the blocks in which the trace has no error were left out
         */
        public static Judgement of(List<FragmentJoin.Fragment> fragments, boolean onlyErrors) {
            return new ErrorJoin(fragments, onlyErrors).judge();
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

    /** Returns the trace of all its fragments, with the outcome that follows from their rows. */
    public static JoinedTrace of(List<FragmentJoin.Fragment> fragments) {
        boolean hasErrors = fragments.stream().anyMatch(one -> one.rows().hasErrors(one.row()));
        return new JoinedTrace(
                fragments, hasErrors ? Judgement.of(fragments, false) : Judgement.NO_ERRORS);
    }

    @Override
    public TraceFacts rows() {
        return fragments.getFirst().rows();
    }

    @Override
    public int row() {
        return fragments.getFirst().row();
    }

    @Override
    public Outcome outcome() {
        return !errors().isEmpty() && isBackground() ? Outcome.BACKGROUND : judgement.outcome;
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
        return rows().isBackground(row())
                && fragments.stream()
                        .skip(1)
                        .filter(fragment -> !fragment.isOnlyLogged())
                        .map(FragmentJoin.Fragment::top)
                        .allMatch(
                                one ->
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
            spans += fragment.rows().spanCount(fragment.row());
        }
        return spans;
    }

    /**
     * Returns the type of the span that names the request if the root is called only "GET" or the
     * like, as a proxy's span often is; otherwise null. The span with the route may be in another
     * block than the root. It is looked for in the block whose topmost span is probably the root's
     * child: a server span if there is one, and of several the longest.
     */
    @Override
    public SpanDimensions name() {
        SpanDimensions own = rows().name(row());
        if (own != null
                || fragments.size() < 2
                || !OperationNamer.isOnlyMethod(top().operation())) {
            return own;
        }
        FragmentJoin.Fragment below =
                Collections.max(
                        fragments.subList(1, fragments.size()),
                        Comparator.comparing(
                                        (FragmentJoin.Fragment fragment) ->
                                                fragment.top().kind() == SpanKind.SERVER)
                                .thenComparingInt(JoinedTrace::topDuration));
        return below.top().kind() == SpanKind.SERVER
                        && !OperationNamer.isOnlyMethod(below.top().operation())
                ? below.top()
                : below.rows().name(below.row());
    }

    private static int topDuration(FragmentJoin.Fragment fragment) {
        return fragment.rows().boundarySpans(fragment.row()).stream()
                .mapToInt(BoundarySpan::duration)
                .max()
                .orElse(0);
    }

    /** Returns whether this trace's spans in any one block overlap the time range. */
    public boolean isIn(ReadWindow extent) {
        return fragments.stream().anyMatch(fragment -> extent.has(fragment.rows(), fragment.row()));
    }

    /**
     * Returns the key of the one source in which this trace counts if blocks are sampled: that with
     * its first error, by which the blocks were chosen, or else that with its topmost span.
     */
    public Object countedSource() {
        for (FragmentJoin.Fragment fragment :
                errors().isEmpty() ? List.<FragmentJoin.Fragment>of() : fragments) {
            if (fragment.rows().errors(fragment.row()).stream()
                    .anyMatch(error -> error.spanId() == errors().getFirst().spanId())) {
                return fragment.source().source();
            }
        }
        return fragments.getFirst().source().source();
    }

    /** Returns the keys of the blocks, segments or partitions that hold spans of this trace. */
    public List<Object> sources() {
        return fragments.stream().map(fragment -> fragment.source().source()).distinct().toList();
    }

    /**
     * Returns the errors that each block found in this trace, including those that turned out to be
     * only passed on from a span in another block.
     */
    public Stream<ErrorFact> errorsOfFragments() {
        return fragments.stream()
                .flatMap(fragment -> fragment.rows().errors(fragment.row()).stream());
    }
}
