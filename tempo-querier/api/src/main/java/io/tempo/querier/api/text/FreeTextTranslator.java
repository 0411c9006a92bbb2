package io.tempo.querier.api.text;

import static io.tempo.querier.api.text.FreeTextComparison.KEY_AND_OPERATOR;
import static io.tempo.querier.api.text.FreeTextComparison.STRING;

import io.tempo.core.traceql.SearchWords;
import io.tempo.core.traceql.TraceQl;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * Converts a text of words and {@code key=value} terms to TraceQL. A {@code key=value} term becomes
 * a condition if its key is the name of a field, or resembles such a name. So do {@link
 * ColonFilters}. Everything else is searched for as words anywhere in the trace, and so is a whole
 * SQL statement. {@link Negations} exclude whole traces.
 *
 * @param notes messages that tell the user where the query may differ from what they meant
 */
public record FreeTextTranslator(String query, List<String> notes) {

    /** Longer texts are not searched for comparisons, which bounds the cost of that. */
    static final int MAX_ANALYSED_LENGTH = 16 * 1024;

    private static final Pattern TERM =
            Pattern.compile(
                    KEY_AND_OPERATOR + "(" + STRING + "|'[^']*+'|\\S++)|" + STRING + "|\\S++");
    private static final Pattern HAS_COMPARISON = Pattern.compile("[=<>~]");
    private static final Pattern EXPRESSION =
            Pattern.compile("\\|\\||\\bwords\\(|^[!(]|\\s(?i:and|or)\\s++\\(");
    private static final Pattern STARTS_AS_QUERY = Pattern.compile("[(\\s]*+\\{");
    private static final Pattern STARTS_WITH_NOT =
            Pattern.compile("(?i)not\\s++(?!found|null)(?:" + STRING + "|\\S++)$");
    private static final String NOT_IS_A_WORD =
            "\"not\" is searched as a word. To leave out the traces that have a word, type -word.";

    /**
     * A logged record: JSON or a dictionary of Python; with an id in it, also an object of Node.js
     * or a map of Java, which otherwise is more likely a slip in TraceQL. The web UI has the same
     * rule in {@code typed.ts}.
     */
    private static final Pattern STARTS_AS_RECORD =
            Pattern.compile(
                    "(?is)\\{\\s*+((\"[^\"]*+\"|'[^']*+')\\s*+:|(?=.*[\\da-f]{16})(trace_?id=\\w"
                            + "|\\w[\\w.-]*+(:\\s(?!\\s*+\\w++\\s*+[=!<>])"
                            + "|=[^,\"'`&|(}]*+, ?[\\w.-]++=)))");

    private static final Pattern ALTERNATIVES = Pattern.compile("\\s++OR\\s++");
    private static final Pattern STATEMENT =
            Pattern.compile(
                    "(?is)(select\\s.*\\bfrom|insert\\s++into|update\\s++\\S++\\s++set"
                            + "|delete\\s++from|merge\\s++into|with\\s++\\w++\\s++as)\\b");

    private static final Pattern HEADING = Pattern.compile("(?:\\s*+#.*+\\R)++");

    /** The sign before a number, as in "order #810100", unless it is in a phrase. */
    private static final Pattern NUMBER_SIGN =
            Pattern.compile("(\"[^\"]*+\")|(?<!\\S)#(?=[\\p{L}_-]*+\\d)");

    /** Removes lines that begin with {@code #} from before a query or trace ids. */
    public static String withoutHeading(String text) {
        Matcher heading = HEADING.matcher(text);
        String rest = heading.lookingAt() ? text.substring(heading.end()) : "";
        return !rest.isBlank() && (isQuery(rest) || !TraceIdText.listIn(rest).isEmpty())
                ? rest
                : text;
    }

    /** Whether a text is meant as TraceQL, be it valid or not. */
    public static boolean isQuery(String text) {
        String stripped = text.strip();
        return STARTS_AS_QUERY.matcher(stripped).lookingAt()
                ? !STARTS_AS_RECORD.matcher(stripped).lookingAt()
                : TraceQl.isValid(text);
    }

    /** Whether {@link #of} needs the names of attributes for a text. */
    public static boolean needsAttributes(String text) {
        return hasComparisons(text) || (!isPasted(text.strip()) && ColonFilters.mayBeIn(text));
    }

    /** Signs and colons in statements, JSON and pasted lines are neither negations nor filters. */
    private static boolean isPasted(String text) {
        return text.length() > MAX_ANALYSED_LENGTH
                || isStatement(text)
                || text.startsWith("{")
                || text.contains("\n");
    }

    private static boolean hasComparisons(String text) {
        return text.length() <= MAX_ANALYSED_LENGTH
                && HAS_COMPARISON.matcher(text).find()
                && !isStatement(text);
    }

    static boolean isStatement(String text) {
        return STATEMENT.matcher(text.strip()).lookingAt();
    }

    /** Reads a text that is no {@linkplain #isQuery query}. The result is valid. */
    public static FreeTextTranslator of(String typed, KnownAttributes known) {
        if (isPasted(typed.strip())) {
            return queryFor(typed.strip(), known, QueryFormatter::withWordsAnywhere);
        }
        String text = ColonFilters.rewritten(QueryCorrection.straightened(typed.strip()), known);
        List<String> notes = new ArrayList<>();
        Negations negations =
                Negations.in(
                        text,
                        known,
                        term -> {
                            FreeTextTranslator negated =
                                    queryFor(term, known, QueryFormatter::filter);
                            notes.addAll(negated.notes);
                            return negated.query.substring(1, negated.query.length() - 1).strip();
                        });
        if (negations.conditions().isEmpty() || !TraceQl.isValid(negations.query())) {
            FreeTextTranslator whole = queryFor(text, known, QueryFormatter::withWordsAnywhere);
            return STARTS_WITH_NOT.matcher(text).lookingAt()
                    ? new FreeTextTranslator(whole.query, List.of(NOT_IS_A_WORD))
                    : whole;
        }
        FreeTextTranslator rest =
                queryFor(negations.rest(), known, QueryFormatter::withWordsAnywhere);
        notes.addAll(rest.notes);
        notes.add("Traces that have a span with " + negations.condition() + " are left out.");
        String filter = rest.query.equals("{ }") ? "" : " | " + rest.query;
        return new FreeTextTranslator(negations.query() + filter, List.copyOf(notes));
    }

    /** The query for a text without negations; {@code writer} joins its conditions. */
    private static FreeTextTranslator queryFor(
            String text, KnownAttributes known, Function<List<String>, String> writer) {
        if (EXPRESSION.matcher(text).find() && !isStatement(text)) {
            String braced = "{ " + text + " }";
            String corrected = QueryCorrection.of(braced, known).orElse(braced);
            if (TraceQl.isValid(corrected)) {
                return new FreeTextTranslator(corrected, List.of());
            }
        }
        List<String> conditions = new ArrayList<>();
        List<String> notes = new ArrayList<>();
        String words = hasComparisons(text) ? takeConditions(text, known, conditions, notes) : text;
        addWords(NUMBER_SIGN.matcher(words).replaceAll("$1"), conditions, notes);
        return new FreeTextTranslator(writer.apply(conditions), List.copyOf(notes));
    }

    /** Adds the comparisons that are conditions, and returns the rest of the text. */
    private static String takeConditions(
            String text, KnownAttributes known, List<String> conditions, List<String> notes) {
        List<String> words = new ArrayList<>();
        List<String> unknownKeys = new ArrayList<>();
        // The conditions before each OR; AND binds more tightly.
        List<String> alternatives = new ArrayList<>();
        int wordsAtLastCondition = 0;
        Matcher term = TERM.matcher(text);
        while (term.find()) {
            Optional<String> condition = Optional.empty();
            if (term.group(1) != null) {
                FreeTextComparison comparison = FreeTextComparison.of(term);
                condition = comparison.condition(known).or(() -> misspelled(comparison, known));
                if (condition.isEmpty()) {
                    unknownKeys.add(term.group());
                } else if (comparison.isPatternForNumbers()) {
                    notes.add(term.group() + " finds only texts. For numbers, use >= and <.");
                }
            }
            if (condition.isPresent()) {
                if (!conditions.isEmpty()
                        && words.size() == wordsAtLastCondition + 1
                        && words.getLast().matches("(?i)and|or")) {
                    String operator = words.removeLast();
                    if (operator.equalsIgnoreCase("or")) {
                        alternatives.add(String.join(" && ", conditions));
                        conditions.clear();
                    }
                }
                conditions.add(condition.get());
                wordsAtLastCondition = words.size();
            } else if (!term.group().equals("&&")) {
                words.add(term.group());
            }
        }
        if (!alternatives.isEmpty()) {
            alternatives.add(String.join(" && ", conditions));
            conditions.clear();
            conditions.add(
                    alternatives.stream()
                            .map(one -> one.contains(" && ") ? "(" + one + ")" : one)
                            .collect(Collectors.joining(" || ", "(", ")")));
        }
        if (!unknownKeys.isEmpty()) {
            notes.add(
                    "Searched as words, because no field fits: " + String.join(", ", unknownKeys));
        }
        return String.join(" ", words);
    }

    /**
     * Handles a comparison with a misspelled key. It stays a condition, so that {@link
     * QuerySuggester} can propose the known key.
     */
    private static Optional<String> misspelled(
            FreeTextComparison comparison, KnownAttributes known) {
        return known.similarTo(comparison.key()).isEmpty()
                ? Optional.empty()
                : comparison.unscoped();
    }

    private static void addWords(String text, List<String> conditions, List<String> notes) {
        List<String> words = SearchWords.split(text);
        List<String> alternatives = ALTERNATIVES.splitAsStream(text).toList();
        if (alternatives.size() > 1
                && alternatives.size() <= SearchWords.MAX_WORDS
                && alternatives.stream().allMatch(FreeTextTranslator::isOneTerm)) {
            conditions.add(
                    alternatives.stream()
                            .map(QueryFormatter::words)
                            .collect(Collectors.joining(" || ", "(", ")")));
        } else if (words.size() > SearchWords.MAX_WORDS) {
            notes.add(
                    "Of %d different words, only the %d longest are searched for."
                            .formatted(words.size(), SearchWords.MAX_WORDS));
            conditions.add(QueryFormatter.words(longest(words)));
        } else if (!words.isEmpty()) {
            // Line breaks between words mean nothing, and would make the query hard to read.
            boolean isOneLine = text.chars().noneMatch(Character::isISOControl);
            conditions.add(QueryFormatter.words(isOneLine ? text : SearchWords.join(words)));
        }
    }

    /** Whether a text is one word or phrase. In a message, OR stands between longer parts. */
    private static boolean isOneTerm(String text) {
        return SearchWords.split(text).size() == 1 && text.matches("\\S++|\"[^\"]*+\"");
    }

    private static String longest(List<String> words) {
        return SearchWords.join(
                words.stream()
                        .sorted(Comparator.comparingInt(String::length).reversed())
                        .limit(SearchWords.MAX_WORDS)
                        .toList());
    }
}
