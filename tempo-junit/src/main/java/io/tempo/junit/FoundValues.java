package io.tempo.junit;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Finds the values that a test's spans have in the field that a condition names, for failure
 * messages.
 */
final class FoundValues {

    private static final int MAX_TRACES = 50;
    private static final int MAX_VALUES = 5;

    /** A filter that begins with an attribute: its scope, and its key with or without quotes. */
    private static final Pattern ATTRIBUTE =
            Pattern.compile("\\{ (span|resource|event|)\\.(?:\"([^\"]+)\"|([^\\s=!<>~(){}&|]+))");

    private static final Pattern INTRINSIC =
            Pattern.compile("\\{ (?:span:)?(name|kind|statusMessage|status|duration)\\b");

    private final List<Span> spans = new ArrayList<>();

    /** Reads the newest of these traces. */
    FoundValues(TestScope scope, List<String> traceIds) {
        traceIds.stream().limit(MAX_TRACES).forEach(id -> spans.addAll(scope.trace(id).spans()));
    }

    /** "found 500", or "no key db.system.name, but db.system"; empty for other conditions. */
    Optional<String> of(String condition) {
        Matcher intrinsic = INTRINSIC.matcher(condition);
        if (intrinsic.lookingAt()) {
            return Optional.of(
                    found(spans.stream().map(span -> intrinsic(span, intrinsic.group(1)))));
        }
        Matcher attribute = ATTRIBUTE.matcher(condition);
        if (!attribute.lookingAt()) {
            return Optional.empty();
        }
        return missingKey(condition)
                .map(MissingKey::toString)
                .or(() ->
                        Optional.of(
                                found(
                                        attributes(attribute.group(1))
                                                .map(all -> all.get(key(attribute)))
                                                .filter(Objects::nonNull)
                                                .map(FoundValues::literal))));
    }

    /**
     * A key that no span has.
     *
     * @param similar keys that spans have, which begin it or begin with it
     */
    record MissingKey(String key, List<String> similar) {
        @Override
        public String toString() {
            return "no key "
                    + key
                    + (similar.isEmpty() ? "" : ", but " + String.join(", ", similar));
        }
    }

    Optional<MissingKey> missingKey(String condition) {
        Matcher attribute = ATTRIBUTE.matcher(condition);
        if (!attribute.lookingAt()) {
            return Optional.empty();
        }
        String key = key(attribute);
        List<String> keys =
                attributes(attribute.group(1))
                        .flatMap(all -> all.keySet().stream())
                        .distinct()
                        .toList();
        if (keys.contains(key)) {
            return Optional.empty();
        }
        return Optional.of(
                new MissingKey(
                        key,
                        keys.stream()
                                .filter(k -> key.startsWith(k + ".") || k.startsWith(key + "."))
                                .limit(MAX_VALUES)
                                .toList()));
    }

    private static String key(Matcher attribute) {
        return Objects.requireNonNullElse(attribute.group(2), attribute.group(3));
    }

    private Stream<Map<String, Object>> attributes(String scope) {
        return spans.stream()
                .flatMap(span ->
                        switch (scope) {
                            case "span" -> Stream.of(span.attributes());
                            case "resource" -> Stream.of(span.resource());
                            case "event" -> span.events().stream().map(Span.Event::attributes);
                            default -> Stream.of(span.attributes(), span.resource());
                        });
    }

    private static String intrinsic(Span span, String name) {
        return switch (name) {
            case "name" -> literal(span.name());
            case "kind" -> span.kind();
            case "status" -> span.status();
            case "statusMessage" -> literal(span.statusMessage());
            default -> span.duration().toMillis() + "ms";
        };
    }

    private static String literal(Object value) {
        return value instanceof String ? "\"" + value + "\"" : value.toString();
    }

    private static String found(Stream<String> values) {
        List<String> all = values.distinct().toList();
        int shown = Math.min(MAX_VALUES, all.size());
        return "found "
                + String.join(", ", all.subList(0, shown))
                + (shown < all.size() ? " and " + (all.size() - shown) + " more" : "");
    }
}
