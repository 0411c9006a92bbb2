package io.tempo.app.cluster;

import io.tempo.app.clusterpb.Symptom.Kind;

import java.util.List;
import java.util.stream.Collectors;

/** Describes instances and their symptoms, for problems and hints. */
final class InstanceTexts {

    private static final int MAX_NAMES = 3;

    private InstanceTexts() {}

    static String detail(Instance one, Kind kind) {
        return one.symptom(kind).orElseThrow().getDetail().replaceFirst("\\.$", "");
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
