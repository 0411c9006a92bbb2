package io.tempo.metricsgen.processor;

import com.google.re2j.Pattern;

import io.tempo.core.config.FilterPolicyConfig;
import io.tempo.core.config.FilterPolicyConfig.AttributeMatch;
import io.tempo.core.model.SeededHash;
import io.tempo.core.model.ValueType;
import io.tempo.core.otlp.AttributeKeys;
import io.tempo.core.otlp.AttributePositions;
import io.tempo.core.otlp.AttributeValue;
import io.tempo.core.otlp.SpanFieldReader;
import io.tempo.core.regex.Regexes;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.Optional;

/**
 * Selects the spans that a processor counts. A span that matches any {@code exclude} is rejected.
 * Otherwise it is accepted if it matches any {@code include_any}, or all {@code include}; if there
 * is an {@code include_any}, an empty list of {@code include} accepts nothing.
 */
final class FilterPolicies {

    private static final String RESOURCE = "resource.";
    private static final String SPAN = "span.";

    private final List<Condition[]> include = new ArrayList<>();
    private final List<Condition[]> includeAny = new ArrayList<>();
    private final List<Condition[]> exclude = new ArrayList<>();

    /** A predicate on spans. */
    private interface Condition {
        boolean holds(SpanFieldReader span);
    }

    /** A predicate on strings. */
    private interface TextTest {
        boolean test(byte[] bytes, int offset, int length);
    }

    /**
     * @throws IllegalArgumentException if a policy is invalid
     */
    FilterPolicies(List<FilterPolicyConfig> policies, AttributeKeys keys) {
        for (FilterPolicyConfig policy : policies) {
            add(policy.include(), include, keys);
            add(policy.includeAny(), includeAny, keys);
            add(policy.exclude(), exclude, keys);
        }
    }

    /**
     * The attributes that the policies read.
     *
     * @throws IllegalArgumentException if a policy is invalid
     */
    static List<String> attributes(List<FilterPolicyConfig> policies) {
        List<String> names = new ArrayList<>();
        for (FilterPolicyConfig policy : policies) {
            if (policy.include().or(policy::includeAny).or(policy::exclude).isEmpty()) {
                throw new IllegalArgumentException(
                        "a filter policy needs one of include, include_any and exclude");
            }
            for (Optional<FilterPolicyConfig.Match> match :
                    List.of(policy.include(), policy.includeAny(), policy.exclude())) {
                match.ifPresent(
                        m -> m.attributes().forEach(a -> attribute(a.key()).ifPresent(names::add)));
            }
        }
        return names;
    }

    /** The attribute that a key names; empty for an intrinsic. */
    private static Optional<String> attribute(String key) {
        for (String scope : new String[] {RESOURCE, SPAN}) {
            if (key.startsWith(scope) && key.length() > scope.length()) {
                return Optional.of(unquote(key.substring(scope.length())));
            }
        }
        if (!List.of("kind", "name", "status").contains(key)) {
            throw new IllegalArgumentException(
                    "the key of a filter policy is '"
                            + key
                            + "', expected resource.x, span.x, kind, name or status");
        }
        return Optional.empty();
    }

    private static String unquote(String name) {
        boolean quoted = name.length() > 2 && name.startsWith("\"") && name.endsWith("\"");
        return quoted ? name.substring(1, name.length() - 1) : name;
    }

    private static void add(
            Optional<FilterPolicyConfig.Match> match, List<Condition[]> to, AttributeKeys keys) {
        match.ifPresent(m -> {
            boolean regex = m.matchType().equals("regex");
            to.add(
                    m.attributes().stream()
                            .map(a -> condition(a, regex, keys))
                            .toArray(Condition[]::new));
        });
    }

    private static Condition condition(AttributeMatch match, boolean regex, AttributeKeys keys) {
        return switch (match.key()) {
            case "kind" -> {
                boolean[] wanted = constants(match, regex, SpanFieldReader.KINDS);
                yield span -> span.kind < wanted.length && span.kind >= 0 && wanted[span.kind];
            }
            case "status" -> {
                boolean[] wanted = constants(match, regex, SpanFieldReader.STATUS_CODES);
                yield span ->
                        span.statusCode < wanted.length
                                && span.statusCode >= 0
                                && wanted[span.statusCode];
            }
            case "name" -> {
                TextTest test = text(match, regex);
                yield span -> test.test(span.bytes, span.nameOffset, span.nameLength);
            }
            default -> {
                int key = keys.number(attribute(match.key()).orElseThrow());
                ValueTest test = value(match, regex);
                yield match.key().startsWith(RESOURCE)
                        ? span -> test.holds(span.resourceAttributes, key)
                        : span -> test.holds(span.attributes, key);
            }
        };
    }

    /** The valid constants of an intrinsic. */
    private static boolean[] constants(AttributeMatch match, boolean regex, List<String> names) {
        boolean[] wanted = new boolean[names.size()];
        String value = String.valueOf(match.value());
        if (regex) {
            Pattern pattern = pattern(match);
            for (int i = 0; i < wanted.length; i++) {
                wanted[i] = pattern.matcher(names.get(i)).find();
            }
        } else if (names.contains(value)) {
            wanted[names.indexOf(value)] = true;
        } else {
            throw new IllegalArgumentException(
                    "a filter policy has '%s' as %s, expected one of %s"
                            .formatted(value, match.key(), String.join(", ", names)));
        }
        return wanted;
    }

    private static Pattern pattern(AttributeMatch match) {
        try {
            return Regexes.compile(String.valueOf(match.value()));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(
                    "the pattern of a filter policy for " + match.key() + ": " + e.getMessage(), e);
        }
    }

    private static TextTest text(AttributeMatch match, boolean regex) {
        if (regex) {
            return new PatternTest(pattern(match));
        }
        byte[] wanted = String.valueOf(match.value()).getBytes(StandardCharsets.UTF_8);
        return (bytes, offset, length) ->
                length == wanted.length
                        && Arrays.equals(bytes, offset, offset + length, wanted, 0, length);
    }

    private static ValueTest value(AttributeMatch match, boolean regex) {
        if (regex || match.value() instanceof String) {
            return new ValueTest(ValueType.STRING, 0, text(match, regex));
        }
        return switch (match.value()) {
            case Boolean b -> new ValueTest(ValueType.BOOL, b ? 1 : 0, null);
            case Double d -> new ValueTest(ValueType.DOUBLE, Double.doubleToRawLongBits(d), null);
            case Number n -> new ValueTest(ValueType.INT, n.longValue(), null);
            case null, default ->
                    throw new IllegalArgumentException(
                            "a filter policy has no text, number or boolean for " + match.key());
        };
    }

    /**
     * Whether an attribute has a value.
     *
     * @param text of a string
     */
    private record ValueTest(byte type, long number, TextTest text) {

        boolean holds(AttributePositions attributes, int key) {
            if (!attributes.has(key)) {
                return false;
            }
            AttributeValue value = attributes.get(key);
            if (value.type() != type) {
                return false;
            }
            return type == ValueType.STRING
                    ? text.test(value.bytes(), value.offset(), value.length())
                    : value.number() == number;
        }
    }

    /** Whether a pattern is found in a text. Results are cached for repeated texts. */
    private static final class PatternTest implements TextTest {

        private static final int REMEMBERED = 1024;
        private static final int LONGEST = 1024;

        private final Pattern pattern;
        private final byte[][] texts = new byte[REMEMBERED][];
        private final boolean[] found = new boolean[REMEMBERED];

        PatternTest(Pattern pattern) {
            this.pattern = pattern;
        }

        @Override
        public boolean test(byte[] bytes, int offset, int length) {
            if (length > LONGEST) {
                return find(bytes, offset, length);
            }
            int place = SeededHash.of(bytes, offset, length) & REMEMBERED - 1;
            byte[] known = texts[place];
            if (known == null
                    || !Arrays.equals(known, 0, known.length, bytes, offset, offset + length)) {
                texts[place] = Arrays.copyOfRange(bytes, offset, offset + length);
                found[place] = find(bytes, offset, length);
            }
            return found[place];
        }

        private boolean find(byte[] bytes, int offset, int length) {
            return pattern.matcher(new String(bytes, offset, length, StandardCharsets.UTF_8))
                    .find();
        }
    }

    /** Whether the policies accept a span. */
    boolean pass(SpanFieldReader span) {
        if (anyMatches(exclude, span)) {
            return false;
        }
        if (anyMatches(includeAny, span)) {
            return true;
        }
        for (Condition[] conditions : include) {
            if (!allHold(conditions, span)) {
                return false;
            }
        }
        return !include.isEmpty() || includeAny.isEmpty();
    }

    private static boolean anyMatches(List<Condition[]> matches, SpanFieldReader span) {
        for (Condition[] conditions : matches) {
            if (allHold(conditions, span)) {
                return true;
            }
        }
        return false;
    }

    private static boolean allHold(Condition[] conditions, SpanFieldReader span) {
        for (Condition condition : conditions) {
            if (!condition.holds(span)) {
                return false;
            }
        }
        return true;
    }
}
