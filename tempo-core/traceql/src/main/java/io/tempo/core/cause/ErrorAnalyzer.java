package io.tempo.core.cause;

import com.google.common.primitives.Ints;

import io.tempo.core.columns.TraceTable;
import io.tempo.core.tempopb.TraceCause;

import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Finds where the errors of a trace began, and whether they failed its request; the result is a
 * {@link ErrorAnalysis}. It reads one table of spans, which may hold only some spans of each trace.
 * Not thread-safe.
 */
public final class ErrorAnalyzer {
    /**
     * The most errors that one {@link ErrorAnalysis} lists. Further errors of the trace are taken
     * to be repetitions.
     */
    private static final int MAX_ORIGINS = 200;

    /** The cache of error types is emptied at this size. */
    private static final int MAX_TYPES = 4096;

    private final TraceTable table;
    private final TraceDetailsReader reader;
    private final SpanTextReader texts;

    /**
     * Caches the {@link ErrorAnalysis.Origin#type} of errors, because describing the calls that
     * passed an error on is costly, and an outage repeats the same ones.
     */
    private final Map<List<Object>, TraceCause> types = new HashMap<>();

    /**
     * Prepares to find the outcomes of a table's traces. Error texts are read only for the traces
     * that are asked about.
     */
    public ErrorAnalyzer(TraceTable table) {
        this.table = table;
        this.reader = new TraceDetailsReader(table, DetailsHint.ERRORS);
        this.texts = reader.texts();
    }

    /**
     * Returns an {@link ErrorAnalysis} for the root of a trace, and one for each set of siblings
     * whose parent is missing, unless they have no error at or below them. The trace is given by
     * its position in the table.
     */
    public List<ErrorAnalysis> of(int trace) {
        texts.readAhead();
        SpanTree forest = SpanTree.forestOf(table, trace);
        Map<Long, List<Integer>> siblings = new LinkedHashMap<>();
        for (int top : forest.roots()) {
            siblings.computeIfAbsent(forest.parentId(top), _ -> new ArrayList<>()).add(top);
        }
        int first = table.traceSpanStart()[trace];
        List<ErrorAnalysis> verdicts = new ArrayList<>();
        for (List<Integer> tops : siblings.values()) {
            SpanTree tree = forest.below(Ints.toArray(tops));
            RootCauseFinder cause = new RootCauseFinder(tree, texts);
            if (cause.outcomeAsRequest() != TraceOutcome.NO_ERRORS) {
                verdicts.add(
                        new ErrorAnalysis(
                                tops.stream().map(top -> top - first).toList(),
                                cause.outcomeAsRequest(),
                                cause.reach(),
                                origins(tree, cause, first)));
            }
        }
        return verdicts;
    }

    /**
     * Describes the logged exceptions of a trace whose own spans are not in this table. Each
     * becomes an error that began in the span that carries the exception.
     *
     * @param positions the positions of the carrying spans within their trace
     */
    public List<ErrorAnalysis.Origin> ofLogged(int trace, List<Integer> positions) {
        texts.readAhead();
        SpanTree forest = SpanTree.forestOf(table, trace);
        int first = table.traceSpanStart()[trace];
        List<ErrorAnalysis.Origin> origins = new ArrayList<>();
        for (int span : positions) {
            TraceCause error = SpanError.of(forest, texts, first + span).toProto(true).build();
            origins.add(
                    new ErrorAnalysis.Origin(
                            span,
                            ErrorKey.masked(error).build(),
                            error.getMessage(),
                            Set.of(ErrorAnalysis.Trait.TEXT)));
        }
        return origins;
    }

    /** The outcome of a trace, assuming that all its spans are in this table. */
    public TraceOutcome outcomeOf(int trace) {
        return new RootCauseFinder(new SpanTree(table, trace), texts).outcome();
    }

    /**
     * The position within its trace of the span that names a request whose root is a proxy's, or
     * only an HTTP method. It is the root if that did not pass the request on, and -1 if the trace
     * does not tell.
     */
    public int namingSpanOf(int trace) {
        SpanTree tree = SpanTree.forestOf(table, trace);
        int span =
                tree.roots().length == 0
                        ? SpanTree.NONE
                        : RequestNamer.applicationSpan(tree, texts);
        return span == SpanTree.NONE ? -1 : span - table.traceSpanStart()[trace];
    }

    private List<ErrorAnalysis.Origin> origins(SpanTree tree, RootCauseFinder cause, int first) {
        List<ErrorAnalysis.Origin> origins = new ArrayList<>();
        if (cause.span() != SpanTree.NONE) {
            origins.add(origin(tree, cause, cause.span(), first));
        }
        for (int span : cause.origins()) {
            if (span != cause.span() && origins.size() < MAX_ORIGINS) {
                origins.add(origin(tree, cause, span, first));
            }
        }
        return List.copyOf(origins);
    }

    private ErrorAnalysis.Origin origin(SpanTree tree, RootCauseFinder cause, int span, int first) {
        TraceCause error = reader.describe(tree, cause, span, false);
        SpanError own = SpanError.of(tree, texts, span);
        SpanError alone = own.withoutLog().orElse(own);
        Set<ErrorAnalysis.Trait> traits = EnumSet.allOf(ErrorAnalysis.Trait.class);
        traits.removeIf(trait ->
                !switch (trait) {
                    case CAUSE -> span == cause.span();
                    case UNCERTAIN -> error.getUncertain();
                    case LACKS_CALLEE -> error.getLacksCallee();
                    case TIMEOUT -> alone.isTimeout();
                    case HANG_UP -> alone.isHangUp();
                    case CANCELLATION -> alone.isCancellation();
                    case UNANSWERED -> own.isUnansweredCall();
                    case TEXT -> own.hasText();
                });
        return new ErrorAnalysis.Origin(
                own.span() - first, typeOf(tree, cause, span, error), error.getMessage(), traits);
    }

    private TraceCause typeOf(SpanTree tree, RootCauseFinder cause, int span, TraceCause error) {
        TraceCause.Builder type = ErrorKey.masked(error).clearUncertain().clearLacksCallee();

        List<SpanError> calls = cause.above(span);
        calls.removeIf(one -> !tree.isOutgoing(one.span()));
        List<Object> key = new ArrayList<>(List.of(type.build()));
        for (SpanError call : calls) {
            Collections.addAll(key, texts.service(call.span()), texts.operation(call.span()));
        }
        if (types.size() > MAX_TYPES) {
            types.clear();
        }
        return types.computeIfAbsent(
                key,
                _ -> {
                    calls.stream()
                            .limit(TraceDetailsReader.MAX_ERRORS_SHOWN)
                            .map(call -> call.toProto(true).clearFilter().build())
                            .forEach(call -> type.addChain(ErrorKey.masked(call)));
                    return type.build();
                });
    }
}
