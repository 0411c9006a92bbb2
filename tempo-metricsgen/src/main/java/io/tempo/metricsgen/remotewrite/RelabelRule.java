package io.tempo.metricsgen.remotewrite;

import com.google.re2j.Matcher;
import com.google.re2j.Pattern;
import com.google.re2j.PatternSyntaxException;

import io.tempo.core.config.RemoteWriteConfig;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * A rule that changes the labels of series, or leaves series out: an item of {@code
 * write_relabel_configs}. Immutable.
 *
 * @see <a
 *     href="https://prometheus.io/docs/prometheus/latest/configuration/configuration/#relabel_config">Prometheus'
 *     rules</a>
 */
final class RelabelRule {

    private enum Action {
        REPLACE,
        KEEP,
        DROP,
        KEEPEQUAL,
        DROPEQUAL,
        HASHMOD,
        LABELMAP,
        LABELDROP,
        LABELKEEP,
        LOWERCASE,
        UPPERCASE;

        boolean hasTarget() {
            return switch (this) {
                case REPLACE, KEEPEQUAL, DROPEQUAL, HASHMOD, LOWERCASE, UPPERCASE -> true;
                case KEEP, DROP, LABELMAP, LABELDROP, LABELKEEP -> false;
            };
        }
    }

    private static final Pattern REFERENCE = Pattern.compile("\\$(?:\\$|(\\w+)|\\{(\\w+)})");
    private static final Pattern LABEL_NAME = Pattern.compile("[a-zA-Z_]\\w*");

    private final Action action;
    private final List<String> sources;
    private final String separator;
    private final String target;
    private final Pattern regex;
    private final long modulus;
    private final String replacement;

    private RelabelRule(Action action, RemoteWriteConfig.Relabel config, Pattern regex) {
        this.action = action;
        this.regex = regex;
        sources = config.sourceLabels();
        separator = config.separator();
        target = config.targetLabel();
        modulus = config.modulus();
        replacement = config.replacement();
    }

    /**
     * Reads a rule.
     *
     * @param key the rule's configuration key, for errors
     * @throws IOException naming the key that is missing or wrong
     */
    static RelabelRule of(String key, RemoteWriteConfig.Relabel config) throws IOException {
        Action action;
        try {
            action = Action.valueOf(config.action().toUpperCase(Locale.ROOT));
        } catch (IllegalArgumentException e) {
            throw new IOException(
                    "%s.action: expected replace, keep, drop or another of Prometheus' actions, found '%s'"
                            .formatted(key, config.action()),
                    e);
        }
        if (action.hasTarget() && config.targetLabel().isEmpty()) {
            throw new IOException(key + ".target_label: " + config.action() + " needs it");
        }
        if (action == Action.HASHMOD && config.modulus() == 0) {
            throw new IOException(key + ".modulus: is required for hashmod");
        }
        try {
            return new RelabelRule(action, config, Pattern.compile(config.regex()));
        } catch (PatternSyntaxException e) {
            throw new IOException(key + ".regex: " + e.getMessage(), e);
        }
    }

    /**
     * Applies the rule.
     *
     * @param labels a series' labels, including {@code __name__}; modified in place
     * @return false if the series is left out
     */
    boolean apply(SortedMap<String, String> labels) {
        String source =
                sources.stream()
                        .map(name -> labels.getOrDefault(name, ""))
                        .collect(Collectors.joining(separator));
        switch (action) {
            case REPLACE -> replace(labels, source);
            case KEEP -> {
                return regex.matches(source);
            }
            case DROP -> {
                return !regex.matches(source);
            }
            case KEEPEQUAL -> {
                return source.equals(labels.getOrDefault(target, ""));
            }
            case DROPEQUAL -> {
                return !source.equals(labels.getOrDefault(target, ""));
            }
            case HASHMOD ->
                    labels.put(
                            target, Long.toString(Long.remainderUnsigned(hash(source), modulus)));
            case LABELMAP -> map(labels);
            case LABELDROP -> labels.keySet().removeIf(regex::matches);
            case LABELKEEP -> labels.keySet().removeIf(name -> !regex.matches(name));
            case LOWERCASE -> set(labels, target, source.toLowerCase(Locale.ROOT));
            case UPPERCASE -> set(labels, target, source.toUpperCase(Locale.ROOT));
        }
        return true;
    }

    private void replace(SortedMap<String, String> labels, String source) {
        Matcher match = regex.matcher(source);
        if (match.matches()) {
            String name = expand(target, match);
            if (LABEL_NAME.matches(name)) {
                set(labels, name, expand(replacement, match));
            }
        }
    }

    private void map(SortedMap<String, String> labels) {
        for (Map.Entry<String, String> label : new TreeMap<>(labels).entrySet()) {
            Matcher match = regex.matcher(label.getKey());
            if (match.matches()) {
                set(labels, expand(replacement, match), label.getValue());
            }
        }
    }

    private static void set(SortedMap<String, String> labels, String name, String value) {
        if (value.isEmpty()) {
            labels.remove(name);
        } else {
            labels.put(name, value);
        }
    }

    /** Replaces {@code $1}, {@code ${1}} and {@code ${name}} as Go does. */
    private String expand(String template, Matcher match) {
        if (template.indexOf('$') < 0) {
            return template;
        }
        StringBuilder text = new StringBuilder();
        Matcher reference = REFERENCE.matcher(template);
        int end = 0;
        while (reference.find()) {
            text.append(template, end, reference.start());
            end = reference.end();
            String group = reference.group(1) == null ? reference.group(2) : reference.group(1);
            text.append(group == null ? "$" : group(match, group));
        }
        return text.append(template, end, template.length()).toString();
    }

    /** The text that a group matched; "" if there is no such group. */
    private String group(Matcher match, String name) {
        Integer number = regex.namedGroups().get(name);
        if (number == null && name.matches("\\d{1,4}")) {
            number = Integer.valueOf(name);
        }
        String value = number == null || number > match.groupCount() ? null : match.group(number);
        return value == null ? "" : value;
    }

    /** The last 8 bytes of the MD5 hash, as Prometheus takes them. */
    private static long hash(String text) {
        try {
            byte[] hash =
                    MessageDigest.getInstance("MD5").digest(text.getBytes(StandardCharsets.UTF_8));
            return ByteBuffer.wrap(hash).getLong(8);
        } catch (NoSuchAlgorithmException e) {
            throw new IllegalStateException(e);
        }
    }
}
