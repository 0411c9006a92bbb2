package io.tempo.core.regex;

import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;

import java.util.ArrayDeque;
import java.util.Deque;
import java.util.Optional;
import java.util.regex.Matcher;

/**
 * Compiles regular expressions of users: RE2 syntax, dot matches line ends.
 *
 * <p>RE2/J compiles recursively and writes repetitions out: a short pattern can ask for gigabytes.
 * So a pattern is weighed before it is compiled.
 */
public final class Regexes {

    private static final int MAX_NESTING = 200;
    private static final long MAX_SIZE = 100_000;

    /** RE2/J takes time quadratic in the length of some patterns. */
    private static final int MAX_LENGTH = 16 * 1024;

    /** The matcher recurses for each, and overflows a stack of 1 MiB at about 6,000. */
    private static final int MAX_EMPTY_STEPS = 4_000;

    /** RE2/J refuses more by itself. */
    private static final int MAX_REPETITIONS = 1000;

    /** A list of values may have this many characters, which is more than a query has by default. */
    private static final int MAX_LIST_LENGTH = 1 << 20;

    /** What a list of values may be enclosed in: anchors and one group. */
    private static final java.util.regex.Pattern LIST =
            java.util.regex.Pattern.compile("(?s)(\\^?(?:\\((?:\\?:)?)?)(.*?)((?<!\\\\)\\)?\\$?)");

    /** The alternatives of a long list are compiled in groups of this many characters. */
    private static final int GROUP_LENGTH = 2048;

    private Regexes() {}

    /**
     * Compiles a pattern. {@link Pattern#matches} then wants the whole text to match, as TraceQL's
     * {@code =~} does.
     *
     * @throws IllegalArgumentException saying what is wrong with it
     */
    public static Pattern compile(String pattern) {
        Optional<String> list = pattern.length() > MAX_LENGTH ? grouped(pattern) : Optional.empty();
        if (list.isEmpty()) {
            weigh(pattern);
            if (EpsilonDepthEstimator.of(pattern) > MAX_EMPTY_STEPS) {
                list = grouped(pattern);
                if (list.isEmpty()) {
                    throw new IllegalArgumentException(
                            "regular expression too large: at most "
                                    + MAX_EMPTY_STEPS
                                    + " alternatives and optional parts in a row, unless it only"
                                    + " lists values, as in a|b|c");
                }
            }
        }
        try {
            return Pattern.compile(list.orElse(pattern), Pattern.DOTALL);
        } catch (PatternSyntaxException e) {
            // RE2/J writes the flag before the pattern.
            String message = e.getMessage().replace("`(?s)" + pattern, "`" + pattern);
            throw new IllegalArgumentException(message, e);
        }
    }

    /** Whether a whole text in UTF-8 matches. It passes {@link io.tempo.core.tasks.CancellationPoint}s. */
    public static boolean matches(Pattern pattern, byte[] text, int offset, int length) {
        return InterruptibleText.matches(pattern, text, offset, length);
    }

    /**
     * Puts the alternatives of a list of values, such as Grafana writes for "All", into groups.
     * RE2/J does not merge capturing groups, so its time and its recursion stay small.
     *
     * @return empty if the pattern has other syntax than dots and escaped characters
     */
    private static Optional<String> grouped(String pattern) {
        Matcher parts = LIST.matcher(pattern);
        if (pattern.length() > MAX_LIST_LENGTH || !parts.matches()) {
            return Optional.empty();
        }
        String values = parts.group(2);
        StringBuilder list = new StringBuilder(parts.group(1)).append("(?:(");
        int group = 0;
        for (int at = 0; at < values.length(); at++) {
            char c = values.charAt(at);
            if ("()[]{}*+?^$".indexOf(c) >= 0
                    || at - group > MAX_LENGTH
                    || values.startsWith("\\Q", at)) {
                return Optional.empty();
            } else if (c == '|' && at - group > GROUP_LENGTH) {
                list.append(")|(");
                group = at;
            } else if (c == '\\' && at + 1 < values.length()) {
                if ("bBAz".indexOf(values.charAt(at + 1)) >= 0) {
                    return Optional.empty();
                }
                list.append(c).append(values.charAt(++at));
            } else {
                list.append(c);
            }
        }
        return Optional.of(list.append("))").append(parts.group(3)).toString());
    }

    /** Estimates the size of the compiled pattern; mistakes in the syntax are left to RE2/J. */
    private static void weigh(String pattern) {
        if (pattern.length() > MAX_LENGTH) {
            throw new IllegalArgumentException(
                    "regular expression too long: at most "
                            + MAX_LENGTH
                            + " characters, unless it only lists values, as in a|b|c");
        }
        Deque<Long> outer = new ArrayDeque<>();
        long size = 0;
        long last = 0;
        int pos = 0;
        while (pos < pattern.length()) {
            char c = pattern.charAt(pos);
            switch (c) {
                case '(' -> {
                    outer.push(size);
                    if (outer.size() > MAX_NESTING) {
                        throw new IllegalArgumentException(
                                "regular expression nested too deeply: at most "
                                        + MAX_NESTING
                                        + " groups");
                    }
                    size = 0;
                    last = 0;
                    pos++;
                }
                case ')' -> {
                    last = size + 2;
                    size = last + (outer.isEmpty() ? 0 : outer.pop());
                    pos++;
                }
                case '{' -> {
                    int end = indexNear(pattern, '}', pos);
                    long times = end < 0 ? 1 : repetitions(pattern, pos + 1, end);
                    size += last * (times - 1);
                    last *= times;
                    pos++;
                }
                case '[' -> {
                    last = 1;
                    size++;
                    pos = classEnd(pattern, pos);
                }
                case '\\' -> {
                    int end = escapeEnd(pattern, pos);
                    last = (long) end - pos;
                    size += last;
                    pos = end;
                }
                default -> {
                    last = 1;
                    size++;
                    pos++;
                }
            }
            if (size > MAX_SIZE) {
                throw new IllegalArgumentException(
                        "regular expression too large: at most "
                                + MAX_SIZE
                                + " characters with its repetitions written out");
            }
        }
    }

    /** Behind an escaped character, or behind a run of literal text: {@code \\Q...\\E}. */
    static int escapeEnd(String pattern, int start) {
        if (!pattern.startsWith("\\Q", start)) {
            return Math.min(start + 2, pattern.length());
        }
        int end = pattern.indexOf("\\E", start);
        return end < 0 ? pattern.length() : end + 2;
    }

    /** The larger number of {@code n} or {@code n,m}; 1 if it is not a repetition. */
    static long repetitions(String pattern, int start, int end) {
        long max = 0;
        long number = 0;
        for (int i = start; i < end; i++) {
            char c = pattern.charAt(i);
            if (c >= '0' && c <= '9') {
                number = number * 10 + (c - '0');
            } else if (c == ',') {
                max = number;
                number = 0;
            } else {
                return 1;
            }
        }
        return Math.clamp(Math.max(max, number), 1, MAX_REPETITIONS);
    }

    /**
     * Where a character comes next; -1 if that is further than a repetition or class name is long.
     */
    static int indexNear(String pattern, char c, int start) {
        return pattern.indexOf(c, start, Math.min(pattern.length(), start + 16));
    }

    /** The position behind the character class that begins at {@code start}. */
    static int classEnd(String pattern, int start) {
        int pos = start + 1;
        if (pos < pattern.length() && pattern.charAt(pos) == '^') {
            pos++;
        }
        // A bracket right at the start stands for itself.
        for (boolean first = true; pos < pattern.length(); first = false) {
            char c = pattern.charAt(pos);
            if (c == ']' && !first) {
                return pos + 1;
            }
            int named = pattern.startsWith("[:", pos) ? indexNear(pattern, ']', pos) : -1;
            if (named > 0 && pattern.charAt(named - 1) == ':') {
                pos = named + 1;
            } else {
                pos += c == '\\' ? 2 : 1;
            }
        }
        return pattern.length();
    }
}
