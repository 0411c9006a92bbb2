package io.tempo.core.names;

import com.google.common.base.Ascii;
import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Names a database query by its SQL: without comments and values, and with {@code …} for long lists
 * of columns, which would hide the table. Statements that differ only in the number of values in a
 * list have one name. For example, {@code SELECT * FROM orders WHERE id IN (1, 2, 3)} becomes
 * {@code SELECT * FROM orders WHERE id IN (?)}.
 */
public final class SqlStatementNamer {

    /**
     * The most characters of a statement that are scanned, in a single pass, to remove values and
     * find the table.
     */
    private static final int MAX_SCANNED = 64_000;

    /**
     * The most characters of a statement that are searched for lists of values and columns to
     * shorten.
     */
    private static final int MAX_READ = 8000;

    /** Lists of columns that are shorter than this stay in the name, such as {@code count(*)}. */
    private static final int SHORT_LIST = 24;

    /** A statement that only prepares the next one, as Entity Framework sends before writes. */
    private static final String SETTING =
            "(?:(?:set|use|declare"
                + " (?=[@?]))(?:(?!\\b(?:select|insert|update|delete|merge|exec|execute|call)\\b)[^;]){1,200}+|(?:begin|start)(?:"
                + " tran(?:saction)?+| work)?+ ?)?+;\\s*+";

    private static final Pattern SETTINGS =
            Pattern.compile("(?i)(?:" + SETTING + "(?=\\S)){1,20}+");

    /**
     * Matches the beginning of an SQL statement. Verbs that caches have too, such as "set", are
     * left out.
     */
    private static final Pattern BEGINNING =
            Pattern.compile(
                    "(?is)[\\s({]*+(?:(?:/\\*.*?\\*/|--[^\\n]*+|"
                            + SETTING
                            + ")\\s*+){0,10}+"
                            + "(?:select|insert|update|delete|merge|replace|upsert|with|call|exec"
                            + "|execute|create|alter|drop|truncate|explain|vacuum|analyze|grant"
                            + "|revoke|refresh\\s+materialized|lock\\s+tables?"
                            + "|copy\\s.{1,2000}?\\s(?:from|to))[\\s*(]");

    /** Matches a keyword that precedes the name of a table or a procedure. */
    private static final Pattern TARGET =
            Pattern.compile("(?i)\\b(?:from|into|update|table|call|exec|execute) ");

    /**
     * Matches a statement that ends with a name which its client has made up, often from a counter,
     * such as {@code SAVEPOINT sp_17}.
     */
    private static final Pattern HANDLE =
            Pattern.compile(
                    "(?i)^((?:release |rollback to )?savepoint|release|rollback"
                            + " to|deallocate|close|set \\w+ to) [^ ;]+;?$");

    private static final Pattern QUERY = Pattern.compile("(?i)\\(*+(?:select|with)\\b");

    /**
     * Matches SQL within a span's name. A verb alone is not enough, since names such as "update
     * user" and "DELETE /cart" begin with one too.
     */
    private static final Pattern IN_NAME =
            Pattern.compile(
                    "(?is)\\b(?:select\\s.{0,2000}?\\sfrom|insert\\s+into|update\\s+\\S+\\s+set|delete\\s+from)\\s");

    private static final Pattern VALUES = Pattern.compile("\\?(?:(?:::\\w++)?+ ?, ?\\?)++");

    /**
     * The pattern of a row of values without its closing parenthesis, which the last row of a
     * truncated statement lacks.
     */
    private static final String ROW = "\\((?:[^()]++|\\([^()]*+\\)?)*+";

    private static final Pattern ROWS =
            Pattern.compile("(" + ROW + "\\))(?: ?, ?(?:" + ROW + "\\)?|$))++");
    private static final Pattern SELECTED =
            Pattern.compile("(?i)(?<=\\bselect )(?:(?! from ).){" + SHORT_LIST + ",}+(?= from )");
    private static final Pattern INSERTED =
            Pattern.compile("(?i)(?<=\\()[^()]{" + SHORT_LIST + ",}+(?=\\) ?values)");

    /** PostgreSQL's $$text$$ and $tag$text$tag$, and Python's placeholder %(name)s. */
    private static final Pattern ENCLOSED =
            Pattern.compile("(?s)(\\$(?:[a-zA-Z_]\\w*+)?\\$).*?(?:\\1|$)|%\\(\\w++\\)s");

    private static final Pattern PLAIN_BACKSLASH = Pattern.compile("(?i)escape '\\\\'(?!')");

    /**
     * Caches the names of statements, because every block has the same thousands of them. The keys
     * are statements whose values have been removed.
     */
    private static final LoadingCache<String, String> NAMES =
            CacheBuilder.newBuilder()
                    .maximumWeight(4 << 20)
                    .weigher((String text, String name) -> 150 + text.length() + name.length())
                    .build(CacheLoader.from(SqlStatementNamer::nameOfTemplate));

    /**
     * A table of the ASCII word characters. A lookup is several times as fast as the test for any
     * Unicode letter or digit.
     */
    private static final boolean[] ASCII_WORD_PARTS = asciiWordParts();

    private SqlStatementNamer() {}

    /** The name of a statement that is SQL; "" if it has no word, as when a pool tests a server. */
    static String nameOf(String sql) {
        return NAMES.getUnchecked(
                withoutValues(sql.substring(0, Math.min(sql.length(), MAX_SCANNED))));
    }

    private static String nameOfTemplate(String withoutValues) {
        String text = withoutValues;
        Matcher settings = SETTINGS.matcher(text);
        text = settings.lookingAt() ? text.substring(settings.end()) : text;
        text = HANDLE.matcher(text).replaceFirst("$1 ?");
        return text.chars().anyMatch(Character::isLetter) ? shortened(text) : "";
    }

    /**
     * Whether a shortened SQL query ends before the name of its table, as it does if the attribute
     * was truncated within a long list of columns.
     */
    static boolean lacksTable(String name) {
        return name.endsWith("…")
                && name.indexOf(',') >= 0
                && QUERY.matcher(name).lookingAt()
                && !TARGET.matcher(outsideParentheses(name)).find();
    }

    private static CharSequence outsideParentheses(String text) {
        StringBuilder outside = new StringBuilder();
        int depth = 0;
        for (int at = 0; at < text.length(); at++) {
            char c = text.charAt(at);
            depth += c == '(' ? 1 : c == ')' ? -1 : 0;
            if (depth == 0) {
                outside.append(c);
            }
        }
        return outside;
    }

    /** Whether a statement is SQL by its first words. */
    static boolean isSql(String statement) {
        return BEGINNING.matcher(statement).lookingAt();
    }

    /** Whether a span's name contains an SQL statement. */
    public static boolean isIn(String name) {
        // A statement has at least three words and few other names do, so test that first.
        return name.indexOf(' ') != name.lastIndexOf(' ') && IN_NAME.matcher(name).find();
    }

    /** The SQL without its values and long lists. */
    static String masked(String sql) {
        return shortened(withoutValues(sql));
    }

    private static String shortened(String withoutValues) {
        String text = withoutWideList(withoutValues);
        text = VALUES.matcher(text.substring(0, Math.min(text.length(), MAX_READ))).replaceAll("?");
        text = ROWS.matcher(text).replaceAll("$1");
        text = SELECTED.matcher(text).replaceAll("…");
        return MessageNormalizer.ofWords(INSERTED.matcher(text).replaceAll("…"));
    }

    /**
     * Replaces the columns of a SELECT, subqueries included, by "…" if they would push its FROM
     * beyond {@link MessageNormalizer#MAX_LENGTH} characters.
     */
    private static String withoutWideList(String text) {
        String select = "select ";
        String from = " from ";
        if (text.length() < MessageNormalizer.MAX_LENGTH
                || !text.regionMatches(true, 0, select, 0, select.length())) {
            return text;
        }
        int depth = 0;
        for (int at = select.length(); at < text.length(); at++) {
            char c = text.charAt(at);
            depth += c == '(' ? 1 : c == ')' ? -1 : 0;
            if (depth == 0 && text.regionMatches(true, at, from, 0, from.length())) {
                return at < MessageNormalizer.MAX_LENGTH
                        ? text
                        : text.substring(0, select.length()) + "…" + text.substring(at);
            }
        }
        return text;
    }

    /** This runs for nearly every database span, so it allocates nothing for each word. */
    private static String withoutValues(String sql) {
        // No token gets longer.
        char[] out = new char[sql.length()];
        int size = 0;
        boolean escapes = hasEscapes(sql);
        boolean inList = false;
        int at = 0;
        while (at < sql.length()) {
            char c = sql.charAt(at);
            char last = size == 0 ? ' ' : out[size - 1];
            int end = isWordPart(c) ? at : afterSpace(sql, at);
            if (end > at) {
                if (last != ' ') {
                    out[size++] = ' ';
                }
            } else if (c == '\''
                    || (c == '"' && (inList || followsEquals(out, size)) && isLone(sql, at))) {
                end = afterQuoted(sql, at, escapes);
                out[size++] = '?';
            } else if ((c == '$' || c == '%') && (end = afterEnclosed(sql, at)) > at) {
                out[size++] = '?';
            } else if (isWordPart(c) || beginsValue(sql, at, last)) {
                end = afterWord(sql, at);
                if (isValue(sql, at, end)
                        || ((inList || followsEquals(out, size)) && isAbsence(sql, at, end))) {
                    out[size++] = '?';
                } else if (end > at + 1 || charAt(sql, end) != '\'') {
                    // A single letter before a quote belongs to the value, as in N'text'.
                    sql.getChars(at, end, out, size);
                    size += end - at;
                    inList = beginsList(sql, at, end) || (inList && charAt(sql, end) == '(');
                }
            } else {
                end = at + 1;
                out[size++] = c;
            }
            at = end;
        }
        return new String(out, 0, size).strip();
    }

    /** The character at a position; a space beyond the end. */
    private static char charAt(String sql, int at) {
        return at < sql.length() ? sql.charAt(at) : ' ';
    }

    /** The end of the white space or comment at a position; {@code at} if there is none. */
    private static int afterSpace(String sql, int at) {
        char c = sql.charAt(at);
        if (c == '/' && charAt(sql, at + 1) == '*') {
            return after(sql, "*/", at + 2);
        }
        if (c == '-' && charAt(sql, at + 1) == '-') {
            return after(sql, "\n", at);
        }
        return c == ' ' || Character.isWhitespace(c) ? at + 1 : at;
    }

    /** The end of the {@link #ENCLOSED} value at a position; {@code at} if there is none. */
    private static int afterEnclosed(String sql, int at) {
        Matcher enclosed = ENCLOSED.matcher(sql).region(at, sql.length());
        return enclosed.lookingAt() ? enclosed.end() : at;
    }

    private static int after(String sql, String closing, int from) {
        int at = sql.indexOf(closing, from);
        return at < 0 ? sql.length() : at + closing.length();
    }

    /**
     * Guesses whether a backslash escapes a quote in this statement, as in MySQL. In standard SQL a
     * backslash can be the last character of a string.
     */
    private static boolean hasEscapes(String sql) {
        if (!sql.contains("\\'")) {
            return true;
        }
        int quotes = 0;
        int escaped = 0;
        for (int at = sql.indexOf('\''); at >= 0; at = sql.indexOf('\'', at + 1)) {
            quotes++;
            escaped += sql.startsWith("\\", at - 1) ? 1 : 0;
        }
        return (quotes % 2 == 1 || escaped % 2 == 0) && !PLAIN_BACKSLASH.matcher(sql).find();
    }

    private static int afterQuoted(String sql, int opening, boolean escapes) {
        char quote = sql.charAt(opening);
        for (int at = opening + 1; at < sql.length(); at++) {
            char c = sql.charAt(at);
            if ((escapes && c == '\\')
                    || (c == quote && at + 1 < sql.length() && sql.charAt(at + 1) == quote)) {
                at++;
            } else if (c == quote) {
                return at + 1;
            }
        }
        return sql.length();
    }

    /**
     * Whether no dot follows a text in double quotes, so that it may be a value. MySQL has strings
     * in double quotes, while other databases have names in them, as in "t"."id".
     */
    private static boolean isLone(String sql, int opening) {
        return !sql.startsWith(".", afterQuoted(sql, opening, true));
    }

    private static boolean followsEquals(char[] out, int size) {
        int at = size - 1;
        return at > 0 && out[out[at] == ' ' ? at - 1 : at] == '=';
    }

    /**
     * Whether a negative number or a placeholder, such as $1, :1, @p1 and %s, begins at a position.
     */
    private static boolean beginsValue(String sql, int at, char last) {
        char next = charAt(sql, at + 1);
        return switch (sql.charAt(at)) {
            case '-' -> Character.isDigit(next) && " (,=<>".indexOf(last) >= 0;
            case '$', '@', '%' -> isWordPart(next);
            case ':' -> isWordPart(next) && " (,=<>".indexOf(last) >= 0;
            default -> false;
        };
    }

    private static int afterWord(String sql, int from) {
        for (int at = from + 1; at < sql.length(); at++) {
            char c = sql.charAt(at);
            if (!isWordPart(c) && !(c == '.' && Character.isDigit(charAt(sql, at + 1)))) {
                return at;
            }
        }
        return sql.length();
    }

    private static boolean isWordPart(char c) {
        return c <= Ascii.MAX ? ASCII_WORD_PARTS[c] : Character.isLetterOrDigit(c);
    }

    private static boolean[] asciiWordParts() {
        boolean[] parts = new boolean[Ascii.MAX + 1];
        for (char c = 0; c < parts.length; c++) {
            parts[c] = Character.isLetterOrDigit(c) || c == '_';
        }
        return parts;
    }

    private static boolean beginsList(String sql, int from, int to) {
        return is("values", sql, from, to) || is("in", sql, from, to);
    }

    private static boolean isAbsence(String sql, int from, int to) {
        return is("null", sql, from, to) || is("default", sql, from, to);
    }

    private static boolean isValue(String sql, int from, int to) {
        return !(Character.isLetter(sql.charAt(from)) || sql.charAt(from) == '_')
                || is("true", sql, from, to)
                || is("false", sql, from, to);
    }

    private static boolean is(String keyword, String sql, int from, int to) {
        // Comparing without regard to case is slow, and the first letter rules out most words.
        return to - from == keyword.length()
                && (Ascii.toLowerCase(sql.charAt(from)) == keyword.charAt(0)
                        || sql.charAt(from) > Ascii.MAX)
                && sql.regionMatches(true, from, keyword, 0, to - from);
    }
}
