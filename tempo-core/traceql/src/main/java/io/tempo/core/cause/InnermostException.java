package io.tempo.core.cause;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The innermost exception of a stack trace, in the formats of Java, .NET, Node.js, Python and PHP.
 * It stands in for an exception that only wraps it, and would otherwise put unrelated failures into
 * one group.
 *
 * @param message the first line of its message; "" if it has none
 */
record InnermostException(String type, String message) {

    /** The TraceQL field in which a root cause is found. */
    static final String FIELD = "event.exception.stacktrace";

    /** Types that say nothing about what went wrong. */
    private static final Pattern WRAPPER_TYPE =
            Pattern.compile(
                    "(?:^|[.\\\\$])(?:(?:Base)?ExceptionGroup|(?:Runtime|Aggregate|Execution"
                        + "|Completion|Retry|InvocationTarget|TargetInvocation|DbUpdate"
                        + "|UndeclaredThrowable|TypeInitialization|ExceptionInInitializer"
                        + "|(?:Nested)?Servlet|Unchecked(?:IO|Execution))?+(?:Exception|Error))$");

    private static final Pattern WRAPPER_MESSAGE =
            Pattern.compile(
                    "(?i)(?:inner|sub|nested)[ -]?exception|one or more errors|^fetch failed$");

    private static final Pattern HEADING =
            Pattern.compile(
                    "([\\p{L}_][\\w.$\\\\+`]{0,200}+)(?: [(\\[]\\w{1,40}[)\\]])?(?:: (.*))?");

    private static final Pattern CAUSED_BY = Pattern.compile("(?:[Cc]aused by| *+\\[cause]): ");
    private static final Pattern INNER = Pattern.compile(" ---> (?:\\(Inner Exception #\\d+\\) )?");
    private static final Pattern MEMBER = Pattern.compile(" *+\\+-\\+-++ 1 -");
    private static final Pattern BORDER = Pattern.compile(" *+\\+--");
    private static final Pattern MARGIN = Pattern.compile("^ *+\\| ?");
    private static final String PYTHON_CAUSE = "The above exception was the direct cause";

    /** Whether an exception is likely to be a mere wrapper, if it has a cause. */
    static boolean mayBeWrapper(String type, String message) {
        return message.isEmpty()
                || WRAPPER_TYPE.matcher(type).find()
                || WRAPPER_MESSAGE.matcher(message).find();
    }

    /**
     * Finds the innermost exception of a stack trace; empty if it has no cause. In a group of
     * exceptions, the first one counts.
     */
    static Optional<InnermostException> in(String stackTrace) {
        List<String> lines = stackTrace.lines().toList();
        return ofPython(lines)
                .or(() -> lastCause(lines))
                .or(() -> ofDotNet(lines))
                .map(heading -> HEADING.matcher(heading.strip()))
                .filter(Matcher::matches)
                .map(found -> new InnermostException(found.group(1), messageOf(found)));
    }

    private static String messageOf(Matcher heading) {
        return heading.group(2) == null ? "" : heading.group(2);
    }

    private static Optional<String> lastCause(List<String> lines) {
        for (String line : lines.reversed()) {
            Matcher cause = CAUSED_BY.matcher(line);
            if (cause.lookingAt()) {
                return Optional.of(line.substring(cause.end()));
            }
        }
        return Optional.empty();
    }

    /** .NET prints all messages before the first frame, the outermost first. */
    private static Optional<String> ofDotNet(List<String> lines) {
        String heading = null;
        for (String line : lines) {
            if (line.startsWith("   at ") || line.startsWith("   --- End")) {
                break;
            }
            for (Matcher inner = INNER.matcher(line); inner.find(); ) {
                heading = line.substring(inner.end());
            }
        }
        return Optional.ofNullable(heading);
    }

    /** Python prints a cause before its consequence, and a group before its members. */
    private static Optional<String> ofPython(List<String> lines) {
        List<String> part = new ArrayList<>();
        boolean isMember = false;
        for (String line : lines) {
            String text = MARGIN.matcher(line).replaceFirst("");
            if (MEMBER.matcher(line).lookingAt()) {
                isMember = true;
                part.clear();
            } else if (text.startsWith(PYTHON_CAUSE)
                    || (isMember && BORDER.matcher(line).lookingAt())) {
                return pythonHeading(part);
            } else {
                part.add(text);
            }
        }
        return isMember ? pythonHeading(part) : Optional.empty();
    }

    private static Optional<String> pythonHeading(List<String> lines) {
        return lines.stream().filter(line -> HEADING.matcher(line).matches()).findFirst();
    }
}
