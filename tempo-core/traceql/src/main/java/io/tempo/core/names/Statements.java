package io.tempo.core.names;

import com.google.common.cache.CacheBuilder;
import com.google.common.cache.CacheLoader;
import com.google.common.cache.LoadingCache;

import java.util.regex.Pattern;

/**
 * Names a query by its SQL: without comments and values, and with {@code …} for the lists of
 * columns, which would hide the table. Statements that differ only in the number of values in a
 * list have one name.
 */
public final class Statements {

    private static final int MAX_READ = 8000;

    /** Lists of columns up to this length stay, such as {@code count(*)}. */
    private static final int SHORT_LIST = 24;

    private static final Pattern BEGINNING =
            Pattern.compile(
                    "(?is)[\\s(]*+(?:(?:/\\*.*?\\*/|--[^\\n"
                        + "]*+)\\s*+){0,5}"
                        + "(?:select|insert|update|delete|merge|replace|upsert|with|call|exec|execute)\\s");

    /** More than a verb, which also begins names such as "update user" and "DELETE /cart". */
    private static final Pattern IN_NAME =
            Pattern.compile(
                    "(?is)\\b(?:select\\s.{0,2000}?\\sfrom|insert\\s+into|update\\s+\\S+\\s+set|delete\\s+from)\\s");

    private static final Pattern VALUES = Pattern.compile("\\?(?:(?:::\\w++)?+ ?, ?\\?)++");
    private static final Pattern ROWS = Pattern.compile("(\\([^()]*+\\))(?: ?, ?\\([^()]*+\\))++");
    private static final Pattern SELECTED =
            Pattern.compile("(?i)(?<=\\bselect )(?:(?! from ).){" + SHORT_LIST + ",}+(?= from )");
    private static final Pattern INSERTED =
            Pattern.compile("(?i)(?<=\\()[^()]{" + SHORT_LIST + ",}+(?=\\) ?values)");

    /** Every block has the same thousands of statements. The keys have no values. */
    private static final LoadingCache<String, String> NAMES =
            CacheBuilder.newBuilder()
                    .maximumWeight(4 << 20)
                    .weigher((String text, String name) -> 150 + text.length() + name.length())
                    .build(CacheLoader.from(Statements::shortened));

    private Statements() {}

    /** The name of a statement; "" if it is not SQL. */
    static String nameOf(String statement) {
        String text = statement.substring(0, Math.min(statement.length(), MAX_READ));
        return isSql(text) ? NAMES.getUnchecked(withoutValues(text)) : "";
    }

    static boolean isSql(String statement) {
        return BEGINNING.matcher(statement).lookingAt();
    }

    /** Whether a name has a statement in it. */
    public static boolean isIn(String name) {
        // Few other names have three words.
        return name.indexOf(' ') != name.lastIndexOf(' ') && IN_NAME.matcher(name).find();
    }

    /** The text without values and long lists. */
    static String masked(String sql) {
        return shortened(withoutValues(sql));
    }

    private static String shortened(String withoutValues) {
        String text = VALUES.matcher(withoutValues).replaceAll("?");
        text = ROWS.matcher(text).replaceAll("$1");
        text = SELECTED.matcher(text).replaceAll("…");
        return Masks.ofWords(INSERTED.matcher(text).replaceAll("…"));
    }

    private static String withoutValues(String sql) {
        StringBuilder out = new StringBuilder();
        int at = 0;
        while (at < sql.length()) {
            char c = sql.charAt(at);
            char last = out.isEmpty() ? ' ' : out.charAt(out.length() - 1);
            int end = at + 1;
            if (Character.isWhitespace(c) || sql.startsWith("/*", at) || sql.startsWith("--", at)) {
                end = c == '/' ? after(sql, "*/", at + 2) : c == '-' ? after(sql, "\n", at) : end;
                out.append(last == ' ' ? "" : " ");
            } else if (c == '\'' || (c == '"' && followsComparison(out) && isLone(sql, at))) {
                end = afterQuoted(sql, at);
                out.append('?');
            } else if (isWordPart(c) || beginsValue(sql, at, last)) {
                while (end < sql.length() && continuesWord(sql, end)) {
                    end++;
                }
                String word = sql.substring(at, end);
                out.append(isValue(word) ? "?" : word);
            } else {
                out.append(c);
            }
            at = end;
        }
        return out.toString().strip();
    }

    private static int after(String sql, String closing, int from) {
        int at = sql.indexOf(closing, from);
        return at < 0 ? sql.length() : at + closing.length();
    }

    private static int afterQuoted(String sql, int opening) {
        char quote = sql.charAt(opening);
        for (int at = opening + 1; at < sql.length(); at++) {
            char c = sql.charAt(at);
            if (c == '\\' || (c == quote && at + 1 < sql.length() && sql.charAt(at + 1) == quote)) {
                at++;
            } else if (c == quote) {
                return at + 1;
            }
        }
        return sql.length();
    }

    /** MySQL has texts in double quotes, and others have names in them, as in "t"."id". */
    private static boolean isLone(String sql, int opening) {
        return !sql.startsWith(".", afterQuoted(sql, opening));
    }

    private static boolean followsComparison(StringBuilder out) {
        int at = out.length() - 1;
        return at > 0 && out.charAt(out.charAt(at) == ' ' ? at - 1 : at) == '=';
    }

    /** A negative number, or a placeholder such as $1, :1, @p1 and %s. */
    private static boolean beginsValue(String sql, int at, char last) {
        char next = at + 1 < sql.length() ? sql.charAt(at + 1) : ' ';
        return switch (sql.charAt(at)) {
            case '-' -> Character.isDigit(next) && " (,=<>".indexOf(last) >= 0;
            case '$', '@', '%' -> isWordPart(next);
            case ':' -> isWordPart(next) && " (,=<>".indexOf(last) >= 0;
            default -> false;
        };
    }

    private static boolean continuesWord(String sql, int at) {
        return isWordPart(sql.charAt(at))
                || (sql.charAt(at) == '.'
                        && at + 1 < sql.length()
                        && Character.isDigit(sql.charAt(at + 1)));
    }

    private static boolean isWordPart(char c) {
        return Character.isLetterOrDigit(c) || c == '_';
    }

    private static boolean isValue(String word) {
        return !(Character.isLetter(word.charAt(0)) || word.charAt(0) == '_')
                || word.equalsIgnoreCase("true")
                || word.equalsIgnoreCase("false");
    }
}
