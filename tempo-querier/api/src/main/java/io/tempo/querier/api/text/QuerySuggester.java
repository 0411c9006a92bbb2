package io.tempo.querier.api.text;

import io.tempo.core.traceql.AttributeOrigin;
import io.tempo.core.traceql.FieldExpression;
import io.tempo.core.traceql.FieldExpression.Attribute;
import io.tempo.core.traceql.FieldExpression.BinaryOperation;
import io.tempo.core.traceql.FieldExpression.Exists;
import io.tempo.core.traceql.FieldExpression.Field;
import io.tempo.core.traceql.FieldExpression.Literal;
import io.tempo.core.traceql.FieldExpression.Words;
import io.tempo.core.traceql.Operator;
import io.tempo.core.traceql.Pipeline;
import io.tempo.core.traceql.Query;
import io.tempo.core.traceql.SearchWords;
import io.tempo.core.traceql.SpansetExpression.SpansetFilter;
import io.tempo.core.traceql.Stage;
import io.tempo.core.traceql.Static;
import io.tempo.core.traceql.TraceQl;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Proposes other queries when the user's query finds nothing. It splits the query's first filter
 * into conditions at each {@code &&}. Each proposal changes one of these conditions.
 */
public final class QuerySuggester {

    /** How an alternative differs. The most useful kinds come first. */
    public enum Kind {
        /** A known attribute in place of an unknown one. */
        KNOWN_ATTRIBUTE,
        /** A value of another type, or a part of a value. */
        SIMILAR_VALUE,
        /** The conditions may hold for different spans. */
        SAME_TRACE,
        /** A condition or a word is left out. */
        WITHOUT
    }

    /**
     * A suggested query.
     *
     * @param leftOut the condition or word, for {@link Kind#WITHOUT}; otherwise ""
     */
    public record Alternative(Kind kind, String query, String leftOut) {

        /** The proposal as a sentence. */
        public String text() {
            return switch (kind) {
                case KNOWN_ATTRIBUTE, SIMILAR_VALUE -> "Did you mean " + query + "?";
                case SAME_TRACE -> "Some traces have these in different spans: " + query;
                case WITHOUT -> "Some match without " + leftOut + ": " + query;
            };
        }
    }

    /** With more conditions or words, leaving out a single one rarely helps. */
    private static final int MAX_PARTS = 8;

    private static final Pattern NUMBER = Pattern.compile("-?\\d{1,19}(\\.\\d{1,19})?");
    private static final Pattern SQL_LITERAL = Pattern.compile("'[^']*+'|\\b\\d[\\d.]*+\\b");

    private final KnownAttributes known;
    private final List<FieldExpression> conditions = new ArrayList<>();
    private final List<String> notes = new ArrayList<>();
    private final List<Alternative> all = new ArrayList<>();

    /** The stages after the first filter. */
    private String rest = "";

    /** Joins conditions in the form that the query has. */
    private Function<List<String>, String> writer = QueryFormatter::filter;

    /**
     * Finds the alternatives of a valid query; there are none unless it begins with a filter, or
     * with {@link Negations}.
     */
    public QuerySuggester(Query query, KnownAttributes known) {
        this.known = known;
        if (query.body() instanceof Pipeline typed) {
            Negations.conditionIn(typed.stages().getFirst())
                    .ifPresent(excluded -> withExcludedWords(excluded, typed.stages()));
        }
        if (known.isEmpty() || !(query.body() instanceof Pipeline pipeline)) {
            return;
        }
        List<Stage> stages = pipeline.stages();
        Optional<Words> anywhere = QueryFormatter.wordsOfTraces(stages.getFirst());
        int end = anywhere.isPresent() ? 2 : 1;
        if (stages.size() < end || !(stages.get(end - 1) instanceof SpansetFilter filter)) {
            return;
        }
        rest =
                query.text()
                        .substring(
                                new Pipeline(stages.subList(0, end), pipeline.at())
                                        .text()
                                        .length());
        flatten(filter.expression());
        if (anywhere.isPresent()) {
            conditions.add(anywhere.get());
            writer = QueryFormatter::withWordsAnywhere;
        }
        if (conditions.size() > MAX_PARTS) {
            return;
        }
        conditions.forEach(this::knownAttributes);
        conditions.forEach(this::similarValues);
        if (conditions.size() > 1) {
            String filters =
                    conditions.stream()
                            .map(one ->
                                    QueryFormatter.filter(List.of(QueryFormatter.condition(one))))
                            .collect(Collectors.joining(" && "));
            add(new Alternative(Kind.SAME_TRACE, filters + rest, ""));
            for (FieldExpression condition : conditions) {
                replace(condition, "", Kind.WITHOUT, QueryFormatter.condition(condition));
            }
        }
        conditions.forEach(this::fewerWords);
    }

    /** One sentence for each attribute of the query that no span has. */
    public List<String> notes() {
        return List.copyOf(notes);
    }

    /** The alternatives, in the order of their kinds. All are valid; any may find nothing. */
    public List<Alternative> all() {
        return List.copyOf(all);
    }

    /**
     * The dash or NOT before a word may have been part of a pasted message: "unknown option -x".
     */
    private void withExcludedWords(FieldExpression excluded, List<Stage> stages) {
        List<String> wanted = new ArrayList<>();
        for (Stage stage : stages.subList(1, stages.size())) {
            Optional<? extends FieldExpression> condition =
                    stage instanceof SpansetFilter others
                            ? Optional.of(others.expression())
                            : QueryFormatter.wordsOfTraces(stage);
            if (condition.isEmpty()) {
                return;
            }
            wanted.add(QueryFormatter.condition(condition.get()));
        }
        List<String> words = wordsIn(excluded).toList();
        if (!words.isEmpty()) {
            wanted.addAll(words);
            add(new Alternative(Kind.SIMILAR_VALUE, QueryFormatter.withWordsAnywhere(wanted), ""));
        }
    }

    private static Stream<String> wordsIn(FieldExpression excluded) {
        return switch (excluded) {
            case Words words -> Stream.of(QueryFormatter.condition(words));
            case BinaryOperation or when or.operator() == Operator.OR ->
                    Stream.concat(wordsIn(or.left()), wordsIn(or.right()));
            default -> Stream.empty();
        };
    }

    private void flatten(FieldExpression expression) {
        if (expression instanceof BinaryOperation and && and.operator() == Operator.AND) {
            flatten(and.left());
            flatten(and.right());
        } else {
            conditions.add(expression);
        }
    }

    private void knownAttributes(FieldExpression condition) {
        FieldExpression left =
                switch (firstComparison(condition)) {
                    case BinaryOperation comparison when comparison.right() instanceof Literal ->
                            comparison.left();
                    case Exists exists -> exists.operand();
                    default -> condition;
                };
        if (!(left instanceof Attribute attribute)
                || attribute.origin() != AttributeOrigin.OWN
                || known.has(attribute)) {
            return;
        }
        String field = attribute.text();
        notes.add(
                "No span of this time has the attribute %s."
                        .formatted(field.startsWith(".") ? attribute.name() : field));
        String text = QueryFormatter.condition(condition);
        for (String similar : known.similarTo(attribute.name())) {
            String renamed =
                    text.replaceAll(
                            "(?<=^|\\(|\\|\\| )" + Pattern.quote(field + " "),
                            Matcher.quoteReplacement(similar + " "));
            if (!renamed.equals(text)) {
                replace(condition, renamed, Kind.KNOWN_ATTRIBUTE);
            }
        }
    }

    /** A typed number is compared twice with its field: as a number, or else as a text. */
    private static FieldExpression firstComparison(FieldExpression condition) {
        return condition
                                instanceof
                                BinaryOperation(
                                        var operator,
                                        BinaryOperation first,
                                        BinaryOperation second,
                                        _)
                        && operator == Operator.OR
                        && first.left().text().equals(second.left().text())
                ? first
                : condition;
    }

    private void similarValues(FieldExpression condition) {
        if (condition instanceof Words words
                && FreeTextTranslator.isStatement(words.words().source())) {
            // Instrumentation usually replaces the values of a statement by placeholders.
            String statement = SQL_LITERAL.matcher(words.words().source()).replaceAll("");
            if (!statement.equals(words.words().source())) {
                replace(condition, QueryFormatter.words(statement.strip()), Kind.SIMILAR_VALUE);
            }
        } else if (firstComparison(condition)
                instanceof BinaryOperation(var operator, Field field, Literal value, _)) {
            similarComparison(field, operator, value)
                    .ifPresent(similar -> replace(condition, similar, Kind.SIMILAR_VALUE));
        }
    }

    private Optional<String> similarComparison(Field field, Operator operator, Literal literal) {
        boolean isString = literal.value() instanceof Static.StringValue;
        String value =
                literal.value() instanceof Static.StringValue(String text) ? text : literal.text();
        if (field instanceof Attribute attribute && !known.has(attribute)) {
            // The condition may really be a parameter in a URL.
            return operator == Operator.EQUAL
                    ? Optional.of(QueryFormatter.words(attribute.name() + "=" + value))
                    : Optional.empty();
        }
        if (field instanceof Attribute && !operator.isRegex() && NUMBER.matcher(value).matches()) {
            String otherType = isString ? value : QueryFormatter.string(value);
            return Optional.of(field.text() + " " + operator.symbol() + " " + otherType);
        }
        String pattern = null;
        if (isString
                && operator == Operator.REGEX
                && !value.matches("(\\(\\?i\\))?\\.\\*.*\\.\\*")) {
            pattern = ".*" + (value.contains("|") ? "(" + value + ")" : value) + ".*";
        } else if (isString && operator == Operator.EQUAL && !value.isEmpty()) {
            pattern = "(?i).*" + QueryFormatter.wildcardRegex(value) + ".*";
        }
        return Optional.ofNullable(pattern)
                .map(p -> field.text() + " =~ " + QueryFormatter.string(p));
    }

    private void fewerWords(FieldExpression condition) {
        if (condition instanceof Words search
                && search.words().count() > 1
                && search.words().count() <= MAX_PARTS
                && !FreeTextTranslator.isStatement(search.words().source())) {
            List<String> words = SearchWords.split(search.words().source());
            for (String word : words) {
                List<String> others = words.stream().filter(other -> !other.equals(word)).toList();
                replace(
                        condition,
                        QueryFormatter.words(SearchWords.join(others)),
                        Kind.WITHOUT,
                        word);
            }
        }
    }

    private void replace(FieldExpression old, String replacement, Kind kind) {
        replace(old, replacement, kind, "");
    }

    private void replace(FieldExpression old, String replacement, Kind kind, String leftOut) {
        List<String> changed =
                conditions.stream()
                        .map(one -> one.equals(old) ? replacement : QueryFormatter.condition(one))
                        .filter(one -> !one.isEmpty())
                        .toList();
        add(new Alternative(kind, writer.apply(changed) + rest, leftOut));
    }

    private void add(Alternative alternative) {
        if (TraceQl.isValid(alternative.query()) && !all.contains(alternative)) {
            all.add(alternative);
        }
    }
}
