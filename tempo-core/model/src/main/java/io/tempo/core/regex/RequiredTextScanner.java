package io.tempo.core.regex;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Finds the {@link RequiredText} of a pattern in one pass. Not thread-safe. */
final class RequiredTextScanner {

    private static final RequiredText NOTHING = new RequiredText.All(List.of());
    private static final Pattern FLAGS = Pattern.compile("\\(\\?[ims]+\\)");
    private static final Pattern REPETITION = Pattern.compile("(?:[*+?]|\\{\\d+(?:,\\d*)?})\\??");

    /**
     * The longest literal, which bounds the cost of a search where text nearly matches everywhere.
     */
    private static final int MAX_LITERAL = 32;

    private final String pattern;
    private boolean ignoresCase;
    private boolean isUnderstood = true;
    private int at;

    RequiredTextScanner(String pattern) {
        this.pattern = pattern;
    }

    RequiredText pattern() {
        ignoresCase = take(FLAGS).contains("i");
        RequiredText required = alternatives();
        return isUnderstood && at == pattern.length() ? required : NOTHING;
    }

    private String take(Pattern syntax) {
        Matcher matcher = syntax.matcher(pattern).region(at, pattern.length());
        if (!matcher.lookingAt()) {
            return "";
        }
        at = matcher.end();
        return matcher.group();
    }

    private RequiredText alternatives() {
        List<RequiredText> branches = new ArrayList<>(List.of(sequence()));
        while (pattern.startsWith("|", at)) {
            at++;
            branches.add(sequence());
        }
        return branches.size() == 1 ? branches.getFirst() : new RequiredText.Any(branches);
    }

    private RequiredText sequence() {
        List<RequiredText> parts = new ArrayList<>();
        StringBuilder literal = new StringBuilder();
        while (isUnderstood && at < pattern.length() && "|)".indexOf(pattern.charAt(at)) < 0) {
            RequiredText group = pattern.charAt(at) == '(' ? group() : null;
            int character = group == null ? character() : -1;
            String repetition = take(REPETITION);
            boolean isRequired = repetition.isEmpty() || repetition.startsWith("+");
            if (isRequired && character >= 0 && literal.length() < MAX_LITERAL) {
                literal.appendCodePoint(character);
            } else if (isRequired && group != null) {
                parts.add(group);
            }
            if (character < 0 || !repetition.isEmpty()) {
                end(literal, parts);
            }
        }
        end(literal, parts);
        return new RequiredText.All(parts);
    }

    private void end(StringBuilder literal, List<RequiredText> parts) {
        if (!literal.isEmpty()) {
            parts.add(new RequiredText.Literal(literal.toString(), ignoresCase));
            literal.setLength(0);
        }
    }

    private RequiredText group() {
        at += pattern.startsWith("(?:", at) ? 3 : 1;
        RequiredText inside = alternatives();
        at++;
        return inside;
    }

    /** Reads an atom other than a group: its code point if it stands for that alone, or -1. */
    private int character() {
        int c = pattern.codePointAt(at);
        if (c == '[') {
            at = Regexes.classEnd(pattern, at);
            return -1;
        }
        at += Character.charCount(c);
        if (c == '\\' && at < pattern.length()) {
            char escaped = pattern.charAt(at++);
            boolean isPunctuation = escaped < 0x7F && !Character.isLetterOrDigit(escaped);
            isUnderstood &= isPunctuation || "dDwWsSbBAznrt".indexOf(escaped) >= 0;
            return isPunctuation ? escaped : -1;
        }
        // A question mark here begins flags or the name of a group.
        isUnderstood &= "*+?{".indexOf(c) < 0;
        // U+FFFD also matches bytes that are not UTF-8.
        boolean isPlain = c < 0x80 || !(ignoresCase || (c >= 0xD800 && c <= 0xFFFD));
        return isPlain && ".^$".indexOf(c) < 0 ? c : -1;
    }
}
