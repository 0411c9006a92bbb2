package io.tempo.core.config;

import io.tempo.core.config.schema.Secret;

import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Remote write's {@code http_headers}, in Prometheus' form. Immutable.
 *
 * @param usable the entries that can be sent
 * @param problems why each other entry is left out, without its values
 */
public record ExtraHeaders(List<Header> usable, List<String> problems) {

    /** Headers that remote write sets itself. */
    private static final Set<String> OF_PROTOCOL =
            Set.of(
                    "connection",
                    "content-encoding",
                    "content-length",
                    "content-type",
                    "host",
                    "transfer-encoding",
                    "user-agent",
                    "x-prometheus-remote-write-version");

    /** Headers that would change how the client talks to the next hop. */
    private static final Set<String> OF_CONNECTION =
            Set.of("expect", "keep-alive", "proxy-authorization", "te", "trailer", "upgrade");

    private static final Set<String> SOURCES = Set.of("values", "secrets", "files");
    private static final Pattern NAME = Pattern.compile("[\\w!#$%&'*+.^`|~-]+");
    private static final Pattern VALUE = Pattern.compile("[\\t -~]*");

    /**
     * A header, which is sent once for each value and file.
     *
     * @param values the items of {@code values}, followed by those of {@code secrets}
     * @param files each has one value
     */
    public record Header(String name, List<Secret> values, List<String> files) {}

    /**
     * Reads the key's value, whatever its shape.
     *
     * @param written nested maps, lists and strings
     */
    public static ExtraHeaders of(Object written) {
        if (!(written instanceof Map<?, ?> entries)) {
            return new ExtraHeaders(
                    List.of(),
                    List.of("is not sent: expected a block such as X-Key: {values: [a]}"));
        }
        List<Header> usable = new ArrayList<>();
        List<String> problems = new ArrayList<>();
        entries.forEach((name, entry) -> {
            try {
                usable.add(header((String) name, entry));
            } catch (IllegalArgumentException e) {
                problems.add(
                        "has the entry '%s', which is not sent: %s"
                                .formatted(name, e.getMessage()));
            }
        });
        return new ExtraHeaders(List.copyOf(usable), List.copyOf(problems));
    }

    /** Whether remote write sets a header itself, so that no configuration may. */
    public static boolean belongsToProtocol(String name) {
        return OF_PROTOCOL.contains(name.toLowerCase(Locale.ROOT));
    }

    /** Whether a text can be sent as a header's value. */
    public static boolean isValue(String text) {
        return VALUE.matcher(text).matches();
    }

    private static Header header(String name, Object entry) {
        if (!NAME.matcher(name).matches()) {
            throw new IllegalArgumentException("it is not the name of an HTTP header");
        }
        if (belongsToProtocol(name) || OF_CONNECTION.contains(name.toLowerCase(Locale.ROOT))) {
            throw new IllegalArgumentException("the header belongs to the protocol");
        }
        if (!(entry instanceof Map<?, ?> sources) || !SOURCES.containsAll(sources.keySet())) {
            throw new IllegalArgumentException("expected a block with values, secrets or files");
        }
        List<String> values = new ArrayList<>(texts(sources, "values"));
        values.addAll(texts(sources, "secrets"));
        values.replaceAll(String::strip);
        List<String> files = texts(sources, "files");
        if (values.isEmpty() && files.isEmpty()) {
            throw new IllegalArgumentException("it has no values, secrets or files");
        }
        if (!values.stream().allMatch(ExtraHeaders::isValue)) {
            throw new IllegalArgumentException("expected values of printable ASCII characters");
        }
        return new Header(name, values.stream().map(Secret::new).toList(), files);
    }

    private static List<String> texts(Map<?, ?> sources, String key) {
        return switch (sources.get(key)) {
            case null -> List.of();
            case List<?> items when items.stream().allMatch(String.class::isInstance) ->
                    items.stream().map(String.class::cast).toList();
            default -> throw new IllegalArgumentException("expected a list of strings in " + key);
        };
    }
}
