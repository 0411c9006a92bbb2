package io.tempo.app.cluster;

import io.tempo.app.clusterpb.Symptom.Kind;

import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Describes instances and their symptoms, for problems and hints. */
final class InstanceDescriptions {

    private static final int MAX_NAMES = 3;

    /**
     * Matches a Java exception's name in a library's message. The group is the name without its
     * suffix.
     */
    private static final Pattern EXCEPTION =
            Pattern.compile(
                    "\\b(?:[a-z]\\w*\\.){2,}(?:\\w+\\$)*([A-Z]\\w*?)(?:Exception|Error)\\b(: )?");

    /** Wrapper exceptions, whose names add nothing to their messages. */
    private static final Set<String> WRAPPERS =
            Set.of("IO", "UncheckedIO", "Runtime", "Execution", "Completion", "Kafka");

    private InstanceDescriptions() {}

    /** A symptom's detail as part of a sentence, with words in place of the names of exceptions. */
    static String detail(InstanceStatus one, Kind kind) {
        String detail = one.symptom(kind).orElseThrow().getDetail().replaceFirst("\\.$", "");
        return EXCEPTION.matcher(detail).replaceAll(InstanceDescriptions::words);
    }

    private static String words(MatchResult exception) {
        String name = exception.group(1);
        String words = name.replaceAll("(?<=.)(?=[A-Z][a-z])", " ").toLowerCase(Locale.ROOT);
        if (exception.group(2) == null) {
            return words + " error";
        }
        return WRAPPERS.contains(name) ? "" : words + ": ";
    }

    static String longest(List<InstanceStatus> some, Kind kind) {
        return ClusterProblem.time(
                some.stream().mapToLong(one -> one.seconds(kind)).max().orElseThrow());
    }

    static List<String> targets(List<InstanceStatus> some) {
        return some.stream().map(one -> one.target().text()).distinct().toList();
    }

    static String names(List<InstanceStatus> some) {
        String first =
                some.stream()
                        .limit(MAX_NAMES)
                        .map(InstanceDescriptions::label)
                        .collect(Collectors.joining(", "));
        return some.size() > MAX_NAMES
                ? first + " and " + (some.size() - MAX_NAMES) + " more"
                : first;
    }

    static String label(InstanceStatus one) {
        String noun = ComponentDescription.of(one.target()).noun();
        return one.name().contains(noun) ? one.name() : noun + " " + one.name();
    }
}
