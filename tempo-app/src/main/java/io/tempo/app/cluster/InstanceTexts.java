package io.tempo.app.cluster;

import io.tempo.app.clusterpb.Symptom.Kind;

import java.util.List;
import java.util.Locale;
import java.util.Set;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/** Describes instances and their symptoms, for problems and hints. */
final class InstanceTexts {

    private static final int MAX_NAMES = 3;

    /** A Java exception as libraries quote it. The group is its name without the suffix. */
    private static final Pattern EXCEPTION =
            Pattern.compile(
                    "\\b(?:[a-z]\\w*\\.){2,}(?:\\w+\\$)*([A-Z]\\w*?)(?:Exception|Error)\\b(: )?");

    /** These say nothing that their messages do not. */
    private static final Set<String> WRAPPERS =
            Set.of("IO", "UncheckedIO", "Runtime", "Execution", "Completion", "Kafka");

    private InstanceTexts() {}

    /** A symptom's detail as part of a sentence, with words in place of the names of exceptions. */
    static String detail(Instance one, Kind kind) {
        String detail = one.symptom(kind).orElseThrow().getDetail().replaceFirst("\\.$", "");
        return EXCEPTION.matcher(detail).replaceAll(InstanceTexts::words);
    }

    private static String words(MatchResult exception) {
        String name = exception.group(1);
        String words = name.replaceAll("(?<=.)(?=[A-Z][a-z])", " ").toLowerCase(Locale.ROOT);
        if (exception.group(2) == null) {
            return words + " error";
        }
        return WRAPPERS.contains(name) ? "" : words + ": ";
    }

    static String longest(List<Instance> some, Kind kind) {
        return Problem.time(some.stream().mapToLong(one -> one.seconds(kind)).max().orElseThrow());
    }

    static List<String> targets(List<Instance> some) {
        return some.stream().map(one -> one.target().text()).distinct().toList();
    }

    static String names(List<Instance> some) {
        String first =
                some.stream()
                        .limit(MAX_NAMES)
                        .map(InstanceTexts::label)
                        .collect(Collectors.joining(", "));
        return some.size() > MAX_NAMES
                ? first + " and " + (some.size() - MAX_NAMES) + " more"
                : first;
    }

    static String label(Instance one) {
        String noun = Component.of(one.target()).noun();
        return one.name().contains(noun) ? one.name() : noun + " " + one.name();
    }
}
