package io.tempo.junit;

import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds the filters and conditions in a query that Tempo has accepted, without parsing TraceQL. */
final class QueryFilters {

    private static final String STRING = "\"(?:[^\"\\\\]++|\\\\.)*+\"|`[^`]*+`";

    /** A string outside braces, or a filter with its content in group 1. */
    private static final Pattern FILTER =
            Pattern.compile(STRING + "|\\{((?:" + STRING + "|[^}\"`]++)*+)}");

    private static final Pattern TOKEN = Pattern.compile(STRING + "|[()]|&&|\\|\\|");

    private QueryFilters() {}

    /**
     * The parts of a query that are queries themselves, without repeats: each operand of {@code &&}
     * and {@code ||} within braces, followed by the whole filter.
     */
    static List<String> conditions(String query) {
        Set<String> conditions = new LinkedHashSet<>();
        Matcher filter = FILTER.matcher(query);
        while (filter.find()) {
            if (filter.group(1) != null && !filter.group(1).isBlank()) {
                operands(filter.group(1)).forEach(operand -> conditions.add(braces(operand)));
                conditions.add(braces(filter.group(1)));
            }
        }
        return List.copyOf(conditions);
    }

    /** Whether the query has an attribute with this key. */
    static boolean names(String query, String key) {
        return Pattern.compile("\\.\"?" + Pattern.quote(key) + "(?![\\w.])").matcher(query).find();
    }

    /** The query as if only the spans that meet a condition existed. */
    static String restrict(String query, String condition) {
        // A pipeline that begins with by() or an aggregate starts from all spans.
        String filtered = Character.isLetter(query.strip().charAt(0)) ? "{ } | " + query : query;
        return FILTER.matcher(filtered)
                .replaceAll(filter -> {
                    String content = filter.group(1);
                    if (content == null) {
                        return "$0";
                    }
                    String own = content.isBlank() ? "" : " && (" + content + ")";
                    return Matcher.quoteReplacement(braces(condition + own));
                });
    }

    /** Splits at the operators outside parentheses. */
    private static List<String> operands(String expression) {
        List<String> operands = new ArrayList<>();
        int start = 0;
        int depth = 0;
        Matcher token = TOKEN.matcher(expression);
        while (token.find()) {
            String text = token.group();
            if (text.equals("(") || text.equals(")")) {
                depth += text.equals("(") ? 1 : -1;
            } else if (depth == 0 && (text.equals("&&") || text.equals("||"))) {
                operands.add(expression.substring(start, token.start()));
                start = token.end();
            }
        }
        operands.add(expression.substring(start));
        return operands;
    }

    private static String braces(String expression) {
        return "{ " + expression.strip() + " }";
    }
}
