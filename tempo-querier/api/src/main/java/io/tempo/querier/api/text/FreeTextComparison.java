package io.tempo.querier.api.text;

import io.tempo.core.config.schema.SpellingSuggestions;
import io.tempo.core.traceql.AttributeOrigin;
import io.tempo.core.traceql.FieldExpression.Field;
import io.tempo.core.traceql.FieldExpression.IntrinsicField;
import io.tempo.core.traceql.Scope;
import io.tempo.core.traceql.StaticType;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.TraceQlException;

import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * Converts a comparison such as {@code key=value} to TraceQL. Users type it without a scope, quotes
 * or unit, and may use Jaeger's keys.
 */
record FreeTextComparison(String key, String operator, String value) {

    /** A regular expression for a string of TraceQL. */
    static final String STRING = "\"(?:[^\"\\\\]++|\\\\.)*+\"|`[^`]*+`";

    /** A regular expression for the key and the operator, as groups 1 and 2. */
    static final String KEY_AND_OPERATOR =
            "(?<![\\p{L}\\p{N}_.:-])([\\p{L}_.][\\p{L}\\p{N}_.:-]*+)\\s*+(=~|!~|!=|>=|<=|==?|>|<)\\s*+";

    private static final String SERVICE = "resource.service.name";

    /** Short names of fields, which apply where no attribute has such a key. */
    private static final Map<String, String> SHORT_NAMES =
            Map.of("service", SERVICE, "service.name", SERVICE, "operation", "name");

    private static final List<String> OPERATION_KEYS =
            List.of("name", "span:name", "operation", "span:operation");

    private static final List<String> STATUSES = List.of("error", "ok", "unset");
    private static final List<String> KINDS =
            List.of("server", "client", "producer", "consumer", "internal", "unspecified");

    private static final Pattern NUMBER = Pattern.compile("-?(\\d++\\.?\\d*+|\\.\\d++)");
    private static final Pattern CONSTANT =
            Pattern.compile(
                    NUMBER + "(e\\d++)?|(\\d[\\d.]*+(ns|us|µs|ms|[smhdwy]))++|true|false|nil");
    private static final Pattern QUOTED = Pattern.compile(STRING);

    /** Creates a comparison from a match whose groups 1 to 3 are key, operator and value. */
    static FreeTextComparison of(MatchResult match) {
        String operator = match.group(2).equals("==") ? "=" : match.group(2);
        return new FreeTextComparison(match.group(1), operator, match.group(3));
    }

    /** The field that a text is in TraceQL. */
    static Optional<Field> parseField(String text) {
        try {
            return Optional.of(TraceQl.parseAttribute(text));
        } catch (TraceQlException e) {
            return Optional.empty();
        }
    }

    /**
     * If this comparison excludes an operation or errors, returns the comparison that finds them;
     * otherwise empty. Other comparisons test each span: a request that failed may also have made a
     * call with the status 200.
     */
    Optional<FreeTextComparison> opposite() {
        if (key.equals("error") && (operator + value).matches("=false|!=true")) {
            return Optional.of(new FreeTextComparison(key, "=", "true"));
        }
        return operator.startsWith("!") && !value.equals("nil") && OPERATION_KEYS.contains(key)
                ? Optional.of(
                        new FreeTextComparison(key, operator.equals("!=") ? "=" : "=~", value))
                : Optional.empty();
    }

    /** Whether it compares a duration with a number, which TraceQL takes for nanoseconds. */
    boolean lacksUnit() {
        return NUMBER.matcher(value).matches()
                && Double.parseDouble(value) != 0
                && parseField(key).filter(f -> type(f) == StaticType.DURATION).isPresent();
    }

    /** Whether it is a pattern such as {@code 5*}, which matches only texts. */
    boolean isPatternForNumbers() {
        return (operator.endsWith("~") || value.contains("*"))
                && value.matches("[^\\p{L}/]*\\d([^\\p{L}/]|\\\\d)*+");
    }

    /** The valid condition that it stands for; empty if its key is no field, or is unknown. */
    Optional<String> condition(KnownAttributes known) {
        if (key.equals("error") && value.matches("true|false") && operator.endsWith("=")) {
            boolean failed = value.equals("true") == operator.equals("=");
            return Optional.of(failed ? "status = error" : "status != error");
        }
        // Micrometer has an attribute of this name, but with other values.
        if (key.equals("outcome")
                && value.matches("ok|failed|refused|cancelled|handled|undecided|background")) {
            return on("trace:outcome");
        }
        return (key.equals("span.kind") ? on("kind") : Optional.<String>empty())
                // Some SDKs send keys such as trace.flags.
                .or(() ->
                        known.field(key)
                                .filter(_ -> key.startsWith(AttributeOrigin.TRACE.prefix()))
                                .flatMap(this::on))
                .or(() -> on(key))
                .or(() -> known.field(key).flatMap(this::inAnyScope))
                .or(() -> Optional.ofNullable(SHORT_NAMES.get(key)).flatMap(this::on));
    }

    /** In TraceQL, an attribute of a span hides that of its resource with the same key. */
    private Optional<String> inAnyScope(String fieldText) {
        if (!fieldText.startsWith(".") || operator.startsWith("!") || value.matches("nil|\\*")) {
            return on(fieldText);
        }
        return on("span" + fieldText)
                .flatMap(own ->
                        on("resource" + fieldText).map(or -> "(%s || %s)".formatted(own, or)));
    }

    /** The condition on an attribute of the span or its resource with this key. */
    Optional<String> unscoped() {
        return on(KnownAttributes.field(Scope.UNSCOPED, key));
    }

    private Optional<String> on(String fieldText) {
        return parseField(fieldText)
                .map(field -> comparison(fieldText, field))
                .filter(condition -> TraceQl.isValid(QueryFormatter.filter(List.of(condition))));
    }

    /**
     * Builds the TraceQL comparison. In an unquoted value, a star matches any text, and a number or
     * boolean also matches its string form, including in ranges.
     */
    private String comparison(String fieldText, Field field) {
        String literal = literal(field);
        String plain = fieldText + " " + operator + " " + literal;
        if (operator.matches("[<>]=?")
                && type(field) == StaticType.ATTRIBUTE
                && literal.equals(value)
                && NUMBER.matcher(value).matches()) {
            return "(%s || %s =~ %s)"
                    .formatted(
                            plain,
                            fieldText,
                            QueryFormatter.string(NumericRangeRegex.regex(operator, value)));
        }
        if (!operator.matches("!?=") || value.matches("(?s)[\"'`].*|nil")) {
            return plain;
        }
        boolean equal = operator.equals("=");
        if (value.equals("*")) {
            return fieldText + (equal ? " != nil" : " = nil");
        }
        if (value.contains("*")) {
            return fieldText
                    + (equal ? " =~ " : " !~ ")
                    + QueryFormatter.string(QueryFormatter.wildcardRegex(value));
        }
        return type(field) == StaticType.ATTRIBUTE && literal.equals(value)
                ? "(%s || %s %s %s)"
                        .formatted(plain, fieldText, operator, QueryFormatter.string(value))
                : plain;
    }

    private static StaticType type(Field field) {
        if (field instanceof IntrinsicField intrinsic) {
            return intrinsic.intrinsic().type();
        }
        return field.text().endsWith(".service.name") ? StaticType.STRING : StaticType.ATTRIBUTE;
    }

    private String literal(Field field) {
        boolean isString = QUOTED.matcher(value).matches();
        boolean isQuoted = isString || value.matches("(?s)'.*'");
        String bare = isQuoted ? value.substring(1, value.length() - 1) : value;
        StaticType type = type(field);
        if (type == StaticType.STATUS || type == StaticType.KIND) {
            String word = bare.matches("[A-Za-z]+") ? bare.toLowerCase(Locale.ROOT) : "";
            return SpellingSuggestions.nearest(word, type == StaticType.KIND ? KINDS : STATUSES)
                    .orElse(word);
        }
        if (type == StaticType.DURATION) {
            boolean isNumber = NUMBER.matcher(bare).matches() && Double.parseDouble(bare) != 0;
            return isNumber ? bare + "ms" : CONSTANT.matcher(bare).matches() ? bare : "";
        }
        if (isString && TraceQl.isValid("{ name = " + value + " }")) {
            return value;
        }
        boolean isText =
                isQuoted
                        || operator.endsWith("~")
                        || (type == StaticType.STRING && !value.equals("nil"))
                        || value.matches("0\\d+|\\d{20,}|\\d+e\\d{3,}");
        return !isText && CONSTANT.matcher(value).matches() ? value : QueryFormatter.string(bare);
    }
}
