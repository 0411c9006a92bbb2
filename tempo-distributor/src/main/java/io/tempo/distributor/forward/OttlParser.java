package io.tempo.distributor.forward;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.tempo.core.model.GoDuration;
import io.tempo.core.otlp.SpanFieldReader;
import io.tempo.core.regex.Regexes;

import java.util.List;
import java.util.Objects;
import java.util.function.BiPredicate;
import java.util.function.Function;
import java.util.function.IntPredicate;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Parses the part of the OpenTelemetry Transformation Language that filters of forwarders need:
 *
 * <pre>
 * or      = and { "or" and }
 * and     = not { "and" not }
 * not     = "not" not | compare
 * compare = sum [ ("==" | "!=" | "&lt;" | "&lt;=" | "&gt;" | "&gt;=") sum ]
 * sum     = value { ("+" | "-") value }
 * value   = "(" or ")" | literal | enum | function | path [ "[" string "]" ]
 * </pre>
 *
 * <p>Anything else is an error, so a filter is never ignored. Times and durations are nanoseconds.
 */
final class OttlParser {

    private static final int MAX_TOKENS = 500;

    private static final Pattern TOKEN =
            Pattern.compile(
                    "\\G\\s*+(\"(?:[^\"\\\\]++|\\\\.)*+\"|\\d++(?:\\.\\d++)?|[A-Za-z_][\\w.]*+|[=!<>]=|\\S|$)");

    private static final List<String> CONTEXTS =
            List.of("resource.", "scope.", "span.", "spanevent.");

    /** An expression; conditions yield Boolean. */
    private record Value(Function<OttlContext, Object> at, boolean isCondition) {

        static Value constant(Object value) {
            return new Value(item -> value, value instanceof Boolean);
        }

        static Value condition(Predicate<OttlContext> test) {
            return new Value(test::test, true);
        }
    }

    private final Matcher tokens;
    private final boolean ofEvents;
    private String token;
    private int count;
    private int open;

    private OttlParser(String text, boolean ofEvents) {
        this.tokens = TOKEN.matcher(text);
        this.ofEvents = ofEvents;
        advance();
    }

    /**
     * Parses a condition.
     *
     * @param ofEvents whether paths without a context are those of a span event, or of a span
     * @throws IllegalArgumentException with the column, and what was expected there
     */
    static Predicate<OttlContext> parse(String text, boolean ofEvents) {
        OttlParser parser = new OttlParser(text, ofEvents);
        Predicate<OttlContext> condition = parser.test(parser.or());
        if (!parser.token.isEmpty()) {
            throw parser.expected("and, or, or the end");
        }
        return condition;
    }

    private void advance() {
        // Each open parenthesis needs another token, and refusing early keeps the stack shallow.
        open += "(".equals(token) ? 1 : ")".equals(token) ? -1 : 0;
        if (++count + open > MAX_TOKENS) {
            throw new IllegalArgumentException("more than " + MAX_TOKENS + " tokens");
        }
        token = tokens.find() ? tokens.group(1) : "";
    }

    private boolean take(String wanted) {
        boolean found = token.equals(wanted);
        if (found) {
            advance();
        }
        return found;
    }

    private void require(String wanted) {
        if (!take(wanted)) {
            throw expected(wanted);
        }
    }

    private IllegalArgumentException expected(String what) {
        return new IllegalArgumentException(
                token.isEmpty()
                        ? "expected " + what + " at the end"
                        : "expected %s at column %d, found %s"
                                .formatted(what, tokens.start(1) + 1, token));
    }

    private Predicate<OttlContext> test(Value value) {
        if (!value.isCondition) {
            throw expected("a comparison");
        }
        return item -> (Boolean) value.at.apply(item);
    }

    private Value or() {
        Value value = and();
        while (token.equals("or")) {
            Predicate<OttlContext> left = test(value);
            advance();
            value = Value.condition(left.or(test(and())));
        }
        return value;
    }

    private Value and() {
        Value value = not();
        while (token.equals("and")) {
            Predicate<OttlContext> left = test(value);
            advance();
            value = Value.condition(left.and(test(not())));
        }
        return value;
    }

    private Value not() {
        return take("not") ? Value.condition(test(not()).negate()) : compare();
    }

    private Value compare() {
        Value left = sum();
        BiPredicate<Object, Object> operator =
                switch (token) {
                    case "==" -> OttlParser::areEqual;
                    case "!=" -> (a, b) -> !areEqual(a, b);
                    case "<" -> ordered(order -> order < 0);
                    case "<=" -> ordered(order -> order <= 0);
                    case ">" -> ordered(order -> order > 0);
                    case ">=" -> ordered(order -> order >= 0);
                    default -> null;
                };
        if (operator == null) {
            return left;
        }
        advance();
        Value right = sum();
        return Value.condition(item -> operator.test(left.at.apply(item), right.at.apply(item)));
    }

    private static boolean areEqual(Object a, Object b) {
        return Objects.equals(a, b) || ordered(order -> order == 0).test(a, b);
    }

    /** Values of different types are in no order. */
    private static BiPredicate<Object, Object> ordered(IntPredicate wanted) {
        return (a, b) -> {
            if (a instanceof Long x && b instanceof Long y) {
                return wanted.test(x.compareTo(y));
            }
            if (a instanceof Number x && b instanceof Number y) {
                return wanted.test(Double.compare(x.doubleValue(), y.doubleValue()));
            }
            return a instanceof String x && b instanceof String y && wanted.test(x.compareTo(y));
        };
    }

    private Value sum() {
        Value sum = value();
        while (token.equals("+") || token.equals("-")) {
            int sign = token.equals("+") ? 1 : -1;
            advance();
            Value left = sum;
            Value right = value();
            sum = new Value(item -> add(left.at.apply(item), sign, right.at.apply(item)), false);
        }
        return sum;
    }

    private static Object add(Object a, int sign, Object b) {
        if (a instanceof Long x && b instanceof Long y) {
            return x + sign * y;
        }
        return a instanceof Number x && b instanceof Number y
                ? x.doubleValue() + sign * y.doubleValue()
                : null;
    }

    private Value value() {
        if (take("(")) {
            Value inner = or();
            require(")");
            return inner;
        }
        if (token.startsWith("\"")) {
            return Value.constant(string());
        }
        boolean negative = take("-");
        if (token.matches("\\d{1,19}(\\.\\d+)?")) {
            String number = (negative ? "-" : "") + token;
            advance();
            return Value.constant(
                    number.contains(".") ? (Object) Double.valueOf(number) : Long.valueOf(number));
        }
        if (negative || !token.matches("[A-Za-z_].*")) {
            throw expected("a value");
        }
        return named();
    }

    private Value named() {
        String name = token;
        int column = tokens.start(1) + 1;
        advance();
        int constant =
                Math.max(
                        SpanFieldReader.KINDS.indexOf(name),
                        SpanFieldReader.STATUS_CODES.indexOf(name));
        Value value =
                switch (name) {
                    case "nil" -> Value.constant(null);
                    case "true", "false" -> Value.constant(name.equals("true"));
                    default ->
                            constant >= 0
                                    ? Value.constant((long) constant)
                                    : take("(") ? function(name) : path(name);
                };
        if (value == null) {
            throw new IllegalArgumentException(name + " at column " + column + " is not supported");
        }
        return value;
    }

    /** Parses a call of the named function; null if there is no such function. */
    private Value function(String name) {
        Value value =
                switch (name) {
                    case "IsRootSpan" -> Value.condition(OttlContext::isRoot);
                    case "Duration" -> Value.constant(GoDuration.parse(string()).toNanos());
                    case "HasPrefix" -> onText(prefix -> text -> text.startsWith(prefix));
                    case "HasSuffix" -> onText(suffix -> text -> text.endsWith(suffix));
                    case "IsMatch" -> onText(OttlParser::finder);
                    default -> null;
                };
        if (value != null) {
            require(")");
        }
        return value;
    }

    private static Predicate<String> finder(String regex) {
        com.google.re2j.Pattern pattern = Regexes.compile(regex);
        return text -> pattern.matcher(text).find();
    }

    /** The arguments of a function that tests a value, as text, against a string. */
    private Value onText(Function<String, Predicate<String>> testOfArgument) {
        Value target = sum();
        require(",");
        Predicate<String> test = testOfArgument.apply(string());
        return Value.condition(item -> {
            Object value = target.at.apply(item);
            return value != null && !(value instanceof AnyValue) && test.test(value.toString());
        });
    }

    /** Parses the named path; null if there is no such path. */
    private Value path(String name) {
        String key = null;
        if (take("[")) {
            key = string();
            require("]");
        }
        String path = name.replaceFirst("^instrumentation_scope\\.", "scope.");
        if (CONTEXTS.stream().noneMatch(path::startsWith)) {
            path = (ofEvents ? "spanevent." : "span.") + path;
        }
        Function<OttlContext, Object> at = OttlContext.path(path, key);
        return at == null || (!ofEvents && path.startsWith("spanevent."))
                ? null
                : new Value(at, false);
    }

    private String string() {
        if (token.length() < 2 || !token.startsWith("\"")) {
            throw expected("a string in double quotes");
        }
        String text = token.substring(1, token.length() - 1).translateEscapes();
        advance();
        return text;
    }
}
