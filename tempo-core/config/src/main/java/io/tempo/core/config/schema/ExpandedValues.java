package io.tempo.core.config.schema;

import java.util.List;
import java.util.function.Function;

/**
 * Interprets unquoted values that contain environment variables: as text where a key takes text,
 * whatever their characters, and as YAML where a key takes numbers, lists or blocks.
 */
public final class ExpandedValues {

    private ExpandedValues() {}

    /**
     * Interprets the values of a node.
     *
     * @param schema the node's schema; null for unknown keys
     * @throws ConfigException if a block of keys is expected and the value is not YAML
     */
    public static YamlNode decide(YamlNode node, SchemaNode schema) {
        return switch (schema) {
            case SchemaNode.Leaf leaf -> value(node, leaf.type(), leaf.constraint());
            case SchemaNode.Block block -> keys(node, block::child);
            case null ->
                    node instanceof YamlNode.Scalar s && s.expanded()
                            ? yamlOr(s, s)
                            : keys(node, key -> null);
        };
    }

    /** {@link #decide} for a document or another mapping. */
    public static YamlNode.Mapping decide(YamlNode.Mapping mapping, SchemaNode.Block schema) {
        return entries(mapping, schema::child);
    }

    /** Parses a value from the environment as YAML; returns any other node unchanged. */
    public static YamlNode yaml(YamlNode node) {
        return node instanceof YamlNode.Scalar s && s.expanded()
                ? YamlDocument.parseValue(s.position(), s.text())
                : node;
    }

    private static YamlNode keys(YamlNode node, Function<String, SchemaNode> schema) {
        return switch (yaml(node)) {
            case YamlNode.Mapping m -> entries(m, schema);
            case YamlNode.Sequence s ->
                    new YamlNode.Sequence(
                            s.position(), s.items().stream().map(i -> keys(i, schema)).toList());
            case YamlNode.Scalar s -> s;
        };
    }

    private static YamlNode.Mapping entries(
            YamlNode.Mapping mapping, Function<String, SchemaNode> schema) {
        List<YamlNode.Entry> entries =
                mapping.entries().stream()
                        .map(e -> with(e, decide(e.value(), schema.apply(e.key()))))
                        .toList();
        return new YamlNode.Mapping(mapping.position(), entries);
    }

    private static YamlNode value(YamlNode node, ValueType type, Constraint constraint) {
        return switch (node) {
            case YamlNode.Scalar s when s.expanded() -> scalar(s, type, constraint);
            case YamlNode.Scalar s -> s;
            case YamlNode.Sequence s ->
                    new YamlNode.Sequence(
                            s.position(),
                            s.items().stream().map(i -> value(i, item(type), constraint)).toList());
            case YamlNode.Mapping m ->
                    new YamlNode.Mapping(
                            m.position(),
                            m.entries().stream()
                                    .map(e -> with(e, value(e.value(), item(type), constraint)))
                                    .toList());
        };
    }

    private static YamlNode.Entry with(YamlNode.Entry entry, YamlNode value) {
        return new YamlNode.Entry(entry.position(), entry.key(), value);
    }

    private static YamlNode scalar(YamlNode.Scalar s, ValueType type, Constraint constraint) {
        boolean word = !constraint.oneOf().isEmpty();
        YamlNode.Scalar text =
                new YamlNode.Scalar(s.position(), word ? s.text().strip() : s.text(), false);
        return switch (type) {
            case STRING, SECRET, CSV, ANY, NAMED -> text;
            case SCALAR -> new YamlNode.Scalar(s.position(), s.text(), true);
            case HOSTS, URLS -> yamlOr(s, text) instanceof YamlNode.Sequence hosts ? hosts : text;
            case BOOL,
                    INT,
                    UINT,
                    FLOAT,
                    DURATION,
                    PROMDURATION,
                    BYTESIZE,
                    SIZE,
                    TIME,
                    STRINGS,
                    REGEXES,
                    INTS,
                    FLOATS,
                    STRMAP,
                    SECRETMAP,
                    BOOLMAP,
                    INTSMAP ->
                    yamlOr(s, new YamlNode.Scalar(s.position(), s.text(), true));
        };
    }

    private static YamlNode yamlOr(YamlNode.Scalar s, YamlNode otherwise) {
        try {
            return yaml(s);
        } catch (ConfigException noYaml) {
            return otherwise;
        }
    }

    /** The element type of a list or mapping type. */
    private static ValueType item(ValueType type) {
        return switch (type) {
            case INTS -> ValueType.INT;
            case FLOATS -> ValueType.FLOAT;
            case BOOLMAP -> ValueType.BOOL;
            case INTSMAP -> ValueType.INTS;
            default -> ValueType.STRING;
        };
    }
}
