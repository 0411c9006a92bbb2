package io.tempo.core.cause;

import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.columns.TraceTable.NumberField;
import io.tempo.core.columns.TraceTable.StringField;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.names.OperationNamer;
import io.tempo.core.names.ServiceNamer;
import io.tempo.core.tempopb.TraceCause;
import io.tempo.core.tempopb.TraceRequest;
import io.tempo.core.traceql.SpanKind;

import java.util.Arrays;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.regex.Pattern;

/** Computes the {@link TraceDetails} of traces of one table. Not thread-safe. */
public final class TraceDetailsReader {

    /**
     * The columns to read first. Among them are the lists of attribute keys, which tell which
     * further columns hold status codes and error texts.
     */
    public static final List<TableColumn> COLUMNS =
            List.of(
                    NumberField.SPAN_PARENT_ID,
                    NumberField.SPAN_KIND,
                    NumberField.SPAN_STATUS,
                    StringField.SPAN_NAME,
                    StringField.SPAN_TRACE_STATE,
                    new TableColumn.AttributeKeys(AttributeScope.SPAN),
                    new TableColumn.AttributeKeys(AttributeScope.EVENT),
                    ServiceNamer.COLUMNS.getFirst(),
                    ServiceNamer.COLUMNS.getLast());

    static final int MAX_ERRORS_SHOWN = 10;
    private static final int MAX_ERRORS_GROUPED = 50;

    /** Matches the instrumentation scopes of Spring's scheduler and of Quartz. */
    private static final Pattern SCHEDULER =
            Pattern.compile(
                    "(?i)(io\\.)?opentelemetry\\.(instrumentation\\.)?(spring-scheduling|quartz)\\b");

    private final TraceTable table;
    private final boolean marksJobs;
    private final DetailsHint hint;
    private final SpanTextReader texts;

    /**
     * Shortens a service's full name, {@code namespace/name}, for the response. The namespace is
     * kept only if two services of the current trace have the same name.
     */
    private UnaryOperator<String> shown = UnaryOperator.identity();

    public TraceDetailsReader(TraceTable table, DetailsHint hint) {
        this(table, hint, false);
    }

    /**
     * Creates a reader. With {@code marksJobs}, the details also say whether a trace's root may be
     * a job.
     */
    public TraceDetailsReader(TraceTable table, DetailsHint hint, boolean marksJobs) {
        this.table = table;
        this.marksJobs = marksJobs;
        this.hint = hint;
        this.texts = new SpanTextReader(table);
    }

    /** Finds the outcome and the errors of a trace, given by its position in the table. */
    public TraceDetails read(int trace) {

        texts.readAhead();
        SpanTree tree = new SpanTree(table, trace);
        if (tree.roots().length == 0) {
            return withoutSpans(trace);
        }
        RootCauseFinder cause = new RootCauseFinder(tree, texts);
        shown =
                hint == DetailsHint.CAUSE
                        ? ServiceNamer.shortener(
                                Arrays.stream(tree.spans()).mapToObj(texts::service).toList())
                        : UnaryOperator.identity();
        Map<TraceCause, TraceCause> others = new LinkedHashMap<>();
        int max =
                switch (hint) {
                    case CAUSE -> MAX_ERRORS_SHOWN;
                    case ERRORS -> MAX_ERRORS_GROUPED;
                };
        int count = 0;
        for (int span : cause.origins()) {
            if (span != cause.span()) {
                count++;
                add(describe(tree, cause, span, true), others, max);
            }
        }
        return new TraceDetails(
                cause.outcome(),
                request(tree),
                cause.span() == SpanTree.NONE
                        ? Optional.empty()
                        : Optional.of(describe(tree, cause, cause.span(), true)),
                List.copyOf(others.values()),
                count,
                texts.httpStatus(tree.roots()[0]),
                switch (hint) {
                    case ERRORS -> FailedOperations.of(tree, texts);
                    case CAUSE -> List.of();
                });
    }

    /**
     * Describes a trace that is empty, or has only logged exceptions whose spans have not arrived.
     */
    private TraceDetails withoutSpans(int trace) {
        int first = table.traceSpanStart()[trace];
        if (first == table.traceSpanStart()[trace + 1]) {
            return TraceDetails.NONE;
        }
        TraceRequest request =
                TraceRequest.newBuilder()
                        .setServiceName(ServiceNamer.nameIn(texts.service(first)))
                        .setName("logged exception without its span")
                        .setBackground(true)
                        .build();
        return new TraceDetails(
                TraceOutcome.NO_ERRORS, request, Optional.empty(), List.of(), 0, 0, List.of());
    }

    private String service(int span) {
        return shown.apply(texts.service(span));
    }

    private static void add(TraceCause error, Map<TraceCause, TraceCause> errors, int max) {
        TraceCause key =
                error.toBuilder()
                        .clearSpanID()
                        .clearStartTimeUnixNano()
                        .clearEndTimeUnixNano()
                        .clearChain()
                        .build();
        TraceCause first = errors.get(key);
        if (first != null) {
            errors.put(key, first.toBuilder().setCount(Math.max(1, first.getCount()) + 1).build());
        } else if (errors.size() < max) {
            errors.put(key, error);
        }
    }

    SpanTextReader texts() {
        return texts;
    }

    /** Describes the error that began in a span, as a protobuf message of the API. */
    TraceCause describe(SpanTree tree, RootCauseFinder cause, int span, boolean withChain) {
        SpanError own = SpanError.of(tree, texts, span);
        TraceCause.Builder error = own.toProto(hint == DetailsHint.ERRORS);
        error.setLacksCallee(
                hint != DetailsHint.CAUSE
                        && tree.isOutgoing(span)
                        && tree.children(span).length == 0);
        List<SpanError> above = cause.above(span);
        if (!own.hasText()) {
            List<SpanError> explained =
                    above.stream().map(one -> SpanError.of(tree, texts, one.span())).toList();
            ErrorChain.reasonFor(own, explained, texts)
                    .ifPresent(reason -> error.setMessage(SpanError.cut(reason)));
        }
        if (hint == DetailsHint.ERRORS && withChain) {
            above.stream()
                    .filter(call -> tree.isOutgoing(call.span()))
                    .limit(MAX_ERRORS_SHOWN)
                    .forEach(call -> error.addChain(call.toProto(true).clearFilter()));
        } else if (hint == DetailsHint.CAUSE && span == cause.span()) {
            ErrorChain.of(tree, texts, span)
                    .forEach(link ->
                            error.addChain(
                                    link.toBuilder()
                                            .setServiceName(shown.apply(link.getServiceName()))));
        }
        int awaited = cause.awaitedBy(span);
        if (awaited != SpanTree.NONE) {
            // Indexes store the text without the host.
            String peer =
                    hint == DetailsHint.CAUSE && tree.isOutgoing(awaited)
                            ? texts.peer(awaited)
                            : "";
            error.setWaitingFor(
                    (ServiceNamer.nameIn(texts.service(awaited)) + " " + texts.operation(awaited))
                                    .strip()
                            + (peer.isEmpty() ? "" : " to " + peer));
        }
        if (hint == DetailsHint.ERRORS) {
            own.withoutLog()
                    .map(alone -> ErrorKey.masked(alone.toProto(true).clearFilter().build()))
                    .ifPresent(alone ->
                            error.setWithoutLog(alone.setWaitingFor(error.getWaitingFor())));
        }
        return error.setServiceName(service(own.span()))
                .setUncertain(cause.isUncertain(span))
                .build();
    }

    private static String unless(String sent, String name) {
        return name.equals(sent) ? "" : name;
    }

    private TraceRequest request(SpanTree tree) {
        int top = tree.roots()[0];
        TraceRequest.Builder request = TraceRequest.newBuilder();
        if (!tree.hasRoot()) {
            request.setServiceName(service(top)).setName(texts.operation(top));
        } else {
            request.setRootService(unless(ServiceNamer.nameIn(texts.service(top)), service(top)))
                    .setRootOperation(unless(texts.name(top), texts.operation(top)));
        }
        if (hint == DetailsHint.CAUSE && ServiceNamer.hasNamespace(texts.service(top))) {
            request.setFullService(texts.service(top));
        }
        if (hint == DetailsHint.CAUSE
                && (tree.is(top, SpanKind.SERVER)
                        || OperationNamer.isOnlyMethod(texts.operation(top)))) {
            request.setPath(SpanError.cut(texts.path(top)));
        }
        int named = RequestNamer.spanBelowRoot(tree, texts);
        if (named != SpanTree.NONE) {
            request.setOperation(texts.operation(named)).setOperationServiceName(service(named));
        }
        request.setBackground(texts.isBackground(tree.trace()));
        if (marksJobs
                && tree.hasRoot()
                && tree.is(top, SpanKind.INTERNAL)
                && !texts.isOnDevice(top)) {
            TraceTable.StringColumn scopes = table.strings(StringField.SCOPE_NAME);
            String scope = scopes.strings().text(scopes.ids()[table.spanScope()[top]]);
            request.setInternal(true).setScheduled(SCHEDULER.matcher(scope).lookingAt());
        }
        if (hint != DetailsHint.CAUSE) {
            request.setStartTimeUnixNano(tree.start(top)).setDurationNanos(tree.duration(top));
        } else if (tree.hasRoot()) {
            request.setDurationNanos(tree.duration(top));
        }
        request.setIncomplete(hint != DetailsHint.CAUSE && !tree.isComplete());
        // Find how many requests this trace stands for. Its spans may have been sampled at
        // different rates, and an error is seen if any failed span was kept. So use the failed span
        // with the highest sampling rate, which has the lowest weight.
        double count =
                Arrays.stream(tree.spans())
                        .filter(span -> hint == DetailsHint.ERRORS && tree.hasFailed(span))
                        .mapToDouble(texts::adjustedCount)
                        .min()
                        .orElseGet(() -> texts.adjustedCount(top));
        return request.setAdjustedCount(count > 1 ? count : 0).build();
    }
}
