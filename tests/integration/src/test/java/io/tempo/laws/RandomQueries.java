package io.tempo.laws;

import static java.util.stream.Collectors.joining;

import io.tempo.core.traceql.Intrinsic;
import io.tempo.core.traceql.MetricsFunctionName;
import io.tempo.core.traceql.SpansetOperator;

import java.util.List;
import java.util.function.Supplier;
import java.util.stream.Stream;

/**
 * Queries of the whole grammar that often match {@link RandomTraces}. Intrinsics, operators and
 * functions come from the language's enums, so new ones take part.
 */
final class RandomQueries {

    private static final List<String> SCOPES =
            List.of(
                    ("span. span. span. resource. . event. event. link. instrumentation. parent."
                         + " parent.span. parent.resource. trace. trace.span. trace.resource.")
                            .split(" ", -1));

    private static final List<String> OF_ROLLUPS =
            List.of(
                    ("resource.service.name resource.service.version span:service span:operation"
                                    + " span:outcome name kind status")
                            .split(" ", -1));

    static final List<Intrinsic> INTRINSICS =
            Stream.of(Intrinsic.values()).filter(one -> one != Intrinsic.PARENT).toList();

    /**
     * A query without hints.
     *
     * @param hints empty, or a list that may follow it
     * @param isExact whether its result is the same wherever the traces are stored
     */
    record Query(String text, String hints, boolean isExact) {
        @Override
        public String toString() {
            return text + hints;
        }
    }

    private final Choices choose;

    /** Of the query that is being generated. */
    private boolean isExact;

    RandomQueries(Choices choose) {
        this.choose = choose;
    }

    Query search() {
        isExact = true;
        return query(pipeline(), "details=true", "order=`duration`", "order=`random`", "excerpt=5");
    }

    Query metrics() {
        isExact = true;
        String text =
                switch (choose.below(12)) {
                    case 0 -> {
                        // It takes roots from each fragment, and may sample.
                        isExact = false;
                        yield pipeline() + " | compare(" + filter() + choose.of(")", ", 3)");
                    }
                    case 1 ->
                            "(%s) %s (%s)"
                                    .formatted(series(), choose.of("+", "-", "*", "/"), series());
                    case 2 -> choose.of("2 * (", "1.5 - (", "1 / (") + series() + ")";
                    case 3 ->
                            // Counts, since rounding would decide between equal sums.
                            pipeline()
                                    + " | count_over_time()"
                                    + by(this::field)
                                    + choose.of(" > 1", " != 2", " | topk(2)", " | bottomk(2)");
                    case 4, 5, 6 -> ofRollups(someFunction());
                    default -> series();
                };
        if (choose.oneIn(15)) {
            String hint =
                    choose.of(
                            "sample=0.5",
                            "sample=true",
                            "trace_sample=0.5",
                            "join=false",
                            "scan_traces=9");
            return new Query(text, " with (" + hint + ")", false);
        }
        return query(text, "exemplars=false", "extrapolate=true");
    }

    private Query query(String text, String... hints) {
        String hint = choose.oneIn(2) ? "index=false" : choose.of(hints);
        return new Query(text, choose.oneIn(4) ? " with (" + hint + ")" : "", isExact);
    }

    /** A metrics query that rollups may answer. */
    String ofRollups(MetricsFunctionName function) {
        String filter =
                choose.of(
                        "{ }",
                        "{ kind = server }",
                        "{ nestedSetParent < 0 }",
                        "{ span:outcome != `ok` }",
                        "{ span:service = `cart` || status = error }",
                        "{ resource.service.version " + comparison() + text() + " }",
                        "{ span:callTarget != `` }");
        return filter + function(function, "duration") + by(() -> choose.of(OF_ROLLUPS));
    }

    private String series() {
        return pipeline() + function(someFunction(), numericField()) + by(this::field);
    }

    private MetricsFunctionName someFunction() {
        return choose.of(List.of(MetricsFunctionName.values()));
    }

    private String function(MetricsFunctionName name, String argument) {
        String arguments =
                switch (name) {
                    case RATE, COUNT_OVER_TIME -> "";
                    case QUANTILE_OVER_TIME -> argument + choose.of(", .5", ", 0, .9, 1");
                    default -> argument;
                };
        return " | " + name.word() + "(" + arguments + ")";
    }

    private String by(Supplier<String> field) {
        return choose.oneIn(4) ? "" : " by (" + several(field) + ")";
    }

    private String several(Supplier<String> field) {
        return Stream.generate(field)
                .limit(choose.oneIn(3) ? 2 : 1)
                .distinct()
                .collect(joining(", "));
    }

    private String pipeline() {
        StringBuilder text = new StringBuilder(choose.oneIn(25) ? stage() : spanset(2));
        while (choose.oneIn(3)) {
            text.append(" | ").append(stage());
        }
        return text.toString();
    }

    private String stage() {
        return switch (choose.below(9)) {
            case 0, 1, 2 -> aggregateFilter();
            case 3, 4 -> "by(" + field() + ")";
            case 5 ->
                    "by("
                            + (choose.oneIn(2) ? condition() : number(1))
                            + ")"
                            + choose.of("", " | coalesce()");
            case 6 -> "select(" + several(this::field) + ")";
            default -> spanset(1);
        };
    }

    private String aggregateFilter() {
        return switch (choose.below(6)) {
            case 0 -> aggregate() + comparison() + aggregate();
            case 1 -> aggregate() + arithmetic() + aggregate() + comparison() + constant();
            case 2 -> constant() + comparison() + aggregate();
            default -> aggregate() + comparison() + constant();
        };
    }

    private String aggregate() {
        return choose.oneIn(4)
                ? "count()"
                : choose.of("sum(", "avg(", "min(", "max(") + number(1) + ")";
    }

    private String spanset(int depth) {
        if (depth == 0 || !choose.oneIn(3)) {
            return filter();
        }
        if (choose.oneIn(4)) {
            return "(%s | %s)".formatted(spanset(depth - 1), stage());
        }
        return "(%s %s %s)".formatted(spanset(depth - 1), relation(), spanset(depth - 1));
    }

    private String relation() {
        return choose.oneIn(3)
                ? choose.of(">", "&&", "||")
                : choose.of(List.of(SpansetOperator.values())).toString();
    }

    String filter() {
        return switch (choose.below(8)) {
            case 0 -> "{ }";
            case 1, 2 -> conjunction();
            default -> "{ " + expression(2) + " }";
        };
    }

    /** A filter with two conditions on events, or on links. */
    String conjunction() {
        String scope = choose.of("event.", "event.", "link.");
        String first =
                scope.equals("link.") ? "link:spanID = `0000000000000001`" : "event:name = `retry`";
        return "{ " + first + " && " + ofAttribute(scope) + " }";
    }

    /** An operand of {@code ||}; often an attribute that most spans lack. */
    String alternative() {
        return choose.oneIn(2)
                ? choose.of("span.f", ".f", "!span.f", "resource.f", "span.absent")
                : expression(1);
    }

    private String expression(int depth) {
        return switch (depth == 0 ? 0 : choose.below(8)) {
            case 1, 2 -> "(" + expression(depth - 1) + " && " + expression(depth - 1) + ")";
            case 3, 4 -> "(" + expression(depth - 1) + " || " + expression(depth - 1) + ")";
            case 5 -> "!(" + expression(depth - 1) + ")";
            default -> condition();
        };
    }

    private String condition() {
        return switch (choose.below(14)) {
            case 0, 1, 2, 3, 4 -> ofIntrinsic(choose.of(INTRINSICS));
            case 5 -> number(2) + comparison() + number(1);
            case 6 -> "words(`" + choose.of("retry", "order cart", "503", "error ab") + "`)";
            case 7 -> attribute() + comparison() + attribute();
            case 8 ->
                    choose.of(
                            "resource.service.name" + comparison() + quoted(RandomTraces.SERVICES),
                            "span.http.response.status_code"
                                    + comparison()
                                    + choose.of("404", "`503`"),
                            "event.exception.type" + comparison() + text());
            default -> ofAttribute(choose.of(SCOPES));
        };
    }

    private String ofAttribute(String scope) {
        return switch (choose.below(9)) {
            case 0 -> scope + key() + choose.of(" = nil", " != nil");
            case 1 ->
                    scope
                            + key()
                            + choose.of(" =~ ", " !~ ")
                            + choose.of("`a.*`", "`.*a.*`", "`b|10`");
            case 2 -> scope + choose.of("f", "f = false", "x != true");
            case 3 -> constant() + comparison() + scope + choose.of("n", "tags", "x");
            case 4, 5 -> scope + choose.of("s", "tags", "x") + comparison() + text();
            default -> scope + choose.of("n", "n", "tags", "x") + comparison() + constant();
        };
    }

    private String ofIntrinsic(Intrinsic intrinsic) {
        String equality = choose.of(" = ", " = ", " != ");
        String test =
                switch (intrinsic) {
                    case NAME, ROOT_NAME -> comparison() + quoted(RandomTraces.NAMES);
                    case OPERATION -> choose.of(" = `order`", " =~ `GET.*`", " != `SELECT`");
                    case SERVICE, PARENT_SERVICE, ROOT_SERVICE_NAME ->
                            comparison() + choose.of("`web`", "`cart`", "`shop/mail`", "``");
                    case SPAN_OUTCOME, CALL_OUTCOME, REQUEST_OUTCOME, TRACE_OUTCOME ->
                            equality + choose.of("`ok`", "`failed`", "`refused`", "`handled`");
                    case CALL_TARGET -> choose.of(" != ``", " =~ `service:.*`");
                    case DURATION, SELF_TIME, TRACE_DURATION, EVENT_TIME_SINCE_START ->
                            comparison() + choose.of("0", "20ms", "1s", "1.5m");
                    case STATUS -> equality + choose.of("error", "ok", "unset");
                    case KIND ->
                            equality + choose.of("server", "client", "consumer", "unspecified");
                    case SPAN_ID, SPAN_PARENT_ID, LINK_SPAN_ID ->
                            equality + "`%016x`".formatted(choose.below(4));
                    case TRACE_ID, LINK_TRACE_ID -> choose.of(" = `2`", " != `2`", " =~ `[1-7].*`");
                    case SPAN_CHILD_COUNT -> comparison() + constant();
                    // The other numbers depend on the order of siblings.
                    case NESTED_SET_PARENT -> choose.of(" < 0", " = -1", " > 0");
                    case NESTED_SET_LEFT -> " = 1";
                    case NESTED_SET_RIGHT -> " - nestedSetLeft > 1";
                    case EVENT_NAME -> comparison() + quoted(RandomTraces.EVENTS);
                    case STATUS_MESSAGE, INSTRUMENTATION_NAME, INSTRUMENTATION_VERSION, PARENT ->
                            comparison() + text();
                };
        return intrinsic.text() + test;
    }

    private String number(int depth) {
        return switch (depth == 0 ? 0 : choose.below(8)) {
            case 1 -> "(" + number(depth - 1) + arithmetic() + number(depth - 1) + ")";
            case 2 -> "(" + number(depth - 1) + arithmetic() + choose.of("2", "0.5") + ")";
            case 3 -> "(- " + numericField() + ")";
            default -> numericField();
        };
    }

    private String numericField() {
        return choose.oneIn(3)
                ? choose.of(
                        "duration",
                        "trace:duration",
                        "event:timeSinceStart",
                        "span:childCount",
                        "span:selfTime")
                : choose.of(SCOPES) + choose.of("n", "n", "n", "n", "x", "tags");
    }

    private String field() {
        if (choose.oneIn(2)) {
            return attribute();
        }
        Intrinsic intrinsic = choose.of(INTRINSICS);
        isExact &= !intrinsic.text().startsWith("nestedSet");
        return intrinsic.text();
    }

    String attribute() {
        return choose.of(SCOPES) + key();
    }

    private String key() {
        return choose.of("n", "s", "f", "tags", "x");
    }

    private String arithmetic() {
        return choose.of(" + ", " + ", " - ", " * ", " / ", " % ", " ^ ");
    }

    private String comparison() {
        return choose.of(" = ", " = ", " != ", " < ", " <= ", " > ", " > ", " >= ");
    }

    private String constant() {
        return choose.of("0", "1", "2", "3", "2.0", "2.5");
    }

    private String text() {
        return quoted(RandomTraces.TEXTS);
    }

    private String quoted(List<String> texts) {
        return "`" + choose.of(texts) + "`";
    }
}
