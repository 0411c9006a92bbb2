package io.tempo.core.regex;

/**
 * An upper estimate of how many steps in a row a pattern can take without reading a character:
 * alternatives, optional parts, group marks and anchors. RE2/J's matcher recurses for each of them.
 */
final class EpsilonDepthEstimator {

    /** A part of a pattern; {@code steps} is at least the longest run that touches it. */
    private record Part(long steps, boolean mayBeEmpty) {}

    private static final Part CHARACTER = new Part(0, false);
    private static final Part ANCHOR = new Part(1, true);

    private final String pattern;
    private int at;

    private EpsilonDepthEstimator(String pattern) {
        this.pattern = pattern;
    }

    /** The pattern's nesting and size must have been checked. Its syntax may be wrong. */
    static long of(String pattern) {
        return new EpsilonDepthEstimator(pattern).alternatives().steps;
    }

    private Part alternatives() {
        Part all = sequence();
        long steps = all.steps;
        int count = 0;
        boolean mayBeEmpty = all.mayBeEmpty;
        for (; at < pattern.length() && pattern.charAt(at) == '|'; count++) {
            at++;
            Part one = sequence();
            steps = one.mayBeEmpty && mayBeEmpty ? steps + one.steps : Math.max(steps, one.steps);
            mayBeEmpty |= one.mayBeEmpty;
        }
        return new Part(steps + count, mayBeEmpty);
    }

    private Part sequence() {
        long longest = 0;
        long run = 0;
        boolean mayBeEmpty = true;
        while (at < pattern.length() && "|)".indexOf(pattern.charAt(at)) < 0) {
            Part part = repeated(atom());
            longest = Math.max(longest, run + part.steps);
            run = part.mayBeEmpty ? run + part.steps : part.steps;
            mayBeEmpty &= part.mayBeEmpty;
        }
        return new Part(longest, mayBeEmpty);
    }

    private Part atom() {
        int start = at++;
        switch (pattern.charAt(start)) {
            case '(' -> {
                if (pattern.startsWith("?", at)) {
                    // Flags or a name.
                    while (at < pattern.length() && ":>)".indexOf(pattern.charAt(at)) < 0) {
                        at++;
                    }
                    at += pattern.startsWith(")", at) ? 0 : 1;
                }
                Part inner = alternatives();
                at++;
                return new Part(inner.steps + 3, inner.mayBeEmpty);
            }
            case '[' -> at = Regexes.classEnd(pattern, start);
            case '\\' -> {
                at = Regexes.escapeEnd(pattern, start);
                if ("bBAz".indexOf(pattern.charAt(at - 1)) >= 0) {
                    return ANCHOR;
                }
            }
            case '^', '$' -> {
                return ANCHOR;
            }
            default -> {}
        }
        return CHARACTER;
    }

    private Part repeated(Part atom) {
        char operator = at < pattern.length() ? pattern.charAt(at) : ' ';
        int end = operator == '{' ? Regexes.indexNear(pattern, '}', at) : at;
        if (end < 0 || "?*+{".indexOf(operator) < 0) {
            return atom;
        }
        boolean optional = operator == '?' || operator == '*' || pattern.startsWith("{0", at);
        long times = atom.mayBeEmpty ? Regexes.repetitions(pattern, at + 1, end) : 1;
        at = pattern.startsWith("?", end + 1) ? end + 2 : end + 1;
        return new Part((atom.steps + 1) * times, atom.mayBeEmpty || optional);
    }
}
