package io.tempo.core.config.schema;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Lays what was written over a {@link Section}, strictly, and collects all that is wrong with it.
 */
public final class Decoder {

    private static final Map<String, String> MISSPELLED =
            Map.of("storage.trace.s3.force_path_style", "write forcepathstyle");

    /** Tempo's newest keys. Its manual does not give their block yet, so any may have them. */
    private static final Set<String> NEWER_KEYS = Set.of("blocklist_polling", "read_lookback_period");

    /** Smaller numbers without a unit were not meant as bytes or nanoseconds. */
    private static final long LEAST_BARE_BYTES = 1 << 20;

    private static final Duration LEAST_BARE_RETENTION = Duration.ofMinutes(1);
    private static final Duration LEAST_BARE_DURATION = Duration.ofMillis(1);

    private final List<ConfigProblem> problems = new ArrayList<>();
    private final List<ConfigProblem> warnings = new ArrayList<>();
    private final Map<String, Position> positions = new HashMap<>();

    /** What is wrong, in the order of the document. */
    public List<ConfigProblem> problems() {
        return problems;
    }

    /** Values that are valid but probably mistakes, in the order of the document. */
    public List<ConfigProblem> warnings() {
        return warnings;
    }

    /** Where each written key is, by its path. */
    public Map<String, Position> positions() {
        return positions;
    }

    /**
     * @param path of the section, "" for the root
     */
    public void decode(YamlNode.Mapping written, Section into, String path) {
        for (YamlNode.Entry entry : written.entries()) {
            String keyPath = path.isEmpty() ? entry.key() : path + "." + entry.key();
            SchemaNode child = into.schema().child(entry.key());
            if (child == null && NEWER_KEYS.contains(entry.key())) {
                warnings.add(new ConfigProblem(entry.position(), keyPath, ConfigProblem.NO_EFFECT));
                continue;
            }
            switch (child) {
                case null ->
                        problems.add(
                                unknownKey(entry.position(), entry.key(), into.schema(), keyPath));
                case SchemaNode.Leaf leaf -> leaf(entry, leaf, into, keyPath);
                case SchemaNode.Block block -> block(entry, block, into, keyPath);
            }
        }
    }

    /** Reads one value as the leaf's, or notes what is wrong with it. */
    public void leaf(YamlNode.Entry entry, SchemaNode.Leaf leaf, Section into, String path) {
        positions.put(path, entry.position());
        boolean isNull = entry.value() instanceof YamlNode.Scalar s && s.isNull();
        if (isNull && leaf.type() != ValueType.NAMED) {
            return; // keeps the default
        }
        Object value;
        try {
            value = Values.read(leaf.type(), entry.value());
        } catch (Values.MismatchException e) {
            problems.add(new ConfigProblem(e.position(), path, e.getMessage()));
            return;
        }
        String violation = leaf.constraint().violation(value);
        if (violation != null) {
            String advice = RetiredKeys.adviceOnValue(path, value).map(text -> ". " + text).orElse("");
            problems.add(new ConfigProblem(entry.value().position(), path, violation + advice));
            return;
        }
        if (entry.value() instanceof YamlNode.Scalar number && number.text().matches("[0-9_]+")) {
            checkMissingUnit(leaf, number, value, path);
        }
        into.write(leaf.name(), value);
    }

    /** A forgotten unit is an error where it would delete data, and a warning elsewhere. */
    private void checkMissingUnit(
            SchemaNode.Leaf leaf, YamlNode.Scalar number, Object value, String path) {
        String advice = "%1$s has no unit and means %1$s %2$s; add a unit, such as %1$s%3$s";
        if (leaf.type() == ValueType.SIZE
                && value instanceof Long bytes
                && bytes > 0
                && bytes < LEAST_BARE_BYTES) {
            String message = advice.formatted(number.text(), "bytes", "GiB");
            problems.add(new ConfigProblem(number.position(), path, message));
        } else if (value instanceof Duration time && time.isPositive()) {
            boolean deletes = leaf.name().endsWith("block_retention");
            if (time.compareTo(deletes ? LEAST_BARE_RETENTION : LEAST_BARE_DURATION) < 0) {
                String message = advice.formatted(number.text(), "nanoseconds", deletes ? "h" : "s");
                (deletes ? problems : warnings)
                        .add(new ConfigProblem(number.position(), path, message));
            }
        }
    }

    private void block(YamlNode.Entry entry, SchemaNode.Block block, Section into, String path) {
        positions.put(path, entry.position());
        boolean isNull = entry.value() instanceof YamlNode.Scalar s && s.isNull();
        switch (block.shape()) {
            case ONE -> {
                if (!isNull) {
                    inner(entry.value(), into.section(block.name()), path);
                }
            }
            case OPTIONAL, SWITCH, NAMEABLE -> {
                if (isNull && block.shape() == SchemaNode.Shape.OPTIONAL) {
                    return;
                }
                Section section = into.section(block.name());
                if (section == null) {
                    section = Section.defaults(block);
                }
                if (isNull || inner(entry.value(), section, path)) {
                    into.write(block.name(), section);
                }
            }
            case LIST -> {
                if (!isNull) {
                    list(entry, block, into, path);
                }
            }
        }
    }

    private void list(YamlNode.Entry entry, SchemaNode.Block block, Section into, String path) {
        if (!(entry.value() instanceof YamlNode.Sequence sequence)) {
            problems.add(
                    new ConfigProblem(
                            entry.value().position(),
                            path,
                            "expected a list of blocks, found "
                                    + YamlNode.describe(entry.value())));
            return;
        }
        List<Section> items = new ArrayList<>();
        for (int i = 0; i < sequence.items().size(); i++) {
            YamlNode item = sequence.items().get(i);
            Section section = Section.defaults(block);
            positions.put(path + "[" + i + "]", item.position());
            if (inner(item, section, path + "[" + i + "]")) {
                items.add(section);
            }
        }
        into.write(block.name(), List.copyOf(items));
    }

    private boolean inner(YamlNode value, Section section, String path) {
        if (!(value instanceof YamlNode.Mapping mapping)) {
            problems.add(
                    new ConfigProblem(
                            value.position(),
                            path,
                            "expected a block of keys, found " + YamlNode.describe(value)));
            return false;
        }
        decode(mapping, section, path);
        for (SchemaNode child : section.schema().children().values()) {
            if (child instanceof SchemaNode.Leaf leaf
                    && leaf.required()
                    && mapping.get(leaf.name()) == null) {
                problems.add(
                        new ConfigProblem(value.position(), path, leaf.name() + " is missing"));
            }
        }
        return true;
    }

    /** The problem of a key that a block does not have, with advice where there is some. */
    public static ConfigProblem unknownKey(
            Position position, String key, SchemaNode.Block schema, String path) {
        StringBuilder message = new StringBuilder("unknown key");
        String advice =
                RetiredKeys.renamedTo(path)
                        .map(renamed -> "it is now " + renamed)
                        .or(() -> RetiredKeys.whyRemoved(path))
                        .map(reason -> reason + ". " + RetiredKeys.MIGRATE)
                        .orElse(MISSPELLED.get(path));
        if (advice != null) {
            message.append("; ").append(advice);
        } else {
            String near = SpellingSuggestions.nearest(key, schema.children().keySet()).orElse(null);
            String below = near == null ? below(key, schema) : null;
            if (below != null) {
                message.append("; it belongs below ").append(below);
            } else if (near != null) {
                message.append("; did you mean ").append(near).append('?');
            } else if (schema.children().size() <= 12) {
                message.append("; known here: ")
                        .append(
                                schema.children().keySet().stream()
                                        .collect(Collectors.joining(", ")));
            }
        }
        return new ConfigProblem(position, path, message.toString());
    }

    /** The blocks one level down that have such a key; null if there are none. */
    private static String below(String key, SchemaNode.Block schema) {
        List<String> blocks = new ArrayList<>();
        for (SchemaNode child : schema.children().values()) {
            if (child instanceof SchemaNode.Block block && block.children().containsKey(key)) {
                blocks.add(block.name());
            }
        }
        return blocks.isEmpty() ? null : String.join(" or ", blocks);
    }
}
