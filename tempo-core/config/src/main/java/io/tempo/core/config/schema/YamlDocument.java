package io.tempo.core.config.schema;

import org.snakeyaml.engine.v2.api.LoadSettings;
import org.snakeyaml.engine.v2.api.lowlevel.Compose;
import org.snakeyaml.engine.v2.common.FlowStyle;
import org.snakeyaml.engine.v2.common.ScalarStyle;
import org.snakeyaml.engine.v2.exceptions.Mark;
import org.snakeyaml.engine.v2.exceptions.MarkedYamlEngineException;
import org.snakeyaml.engine.v2.nodes.MappingNode;
import org.snakeyaml.engine.v2.nodes.Node;
import org.snakeyaml.engine.v2.nodes.NodeTuple;
import org.snakeyaml.engine.v2.nodes.ScalarNode;
import org.snakeyaml.engine.v2.nodes.SequenceNode;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Reads YAML text into {@link YamlNode}s. Aliases and {@code <<} merges are resolved; what they
 * expand to is bounded, so that a small document cannot become a large one.
 */
public final class YamlDocument {

    /** The length limit of a document, in characters. */
    public static final int MAX_CHARACTERS = 16 * 1024 * 1024;

    private static final int MAX_NODES = 1_000_000;
    private static final int MAX_DEPTH = 64;

    private final String source;

    /** The position that is reported for all nodes; null if they have positions of their own. */
    private final Position place;

    private final ExpandedText text;
    private final List<ConfigProblem> problems = new ArrayList<>();
    private int nodes;

    private YamlDocument(String source, Position place, ExpandedText text) {
        this.source = source;
        this.place = place;
        this.text = text;
    }

    /**
     * Reads one document whose root is a mapping.
     *
     * @param source the document's name in messages
     * @return an empty mapping for an empty document
     * @throws ConfigException if it is not YAML, not a mapping, too large, or repeats a key
     */
    public static YamlNode.Mapping parse(String source, String text) {
        return parse(source, ExpandedText.of(text));
    }

    /**
     * {@link #parse(String, String)} of a document with values of environment variables. Where they
     * stand without quotes, {@link ExpandedValues} has to decide what they are.
     */
    public static YamlNode.Mapping parse(String source, ExpandedText text) {
        YamlNode root = ExpandedValues.yaml(parseAny(source, text));
        return switch (root) {
            case YamlNode.Mapping m -> m;
            case YamlNode.Scalar s when s.isNull() -> new YamlNode.Mapping(s.position(), List.of());
            default ->
                    throw ConfigException.of(
                            root.position(),
                            "",
                            "expected keys and values, found " + YamlNode.describe(root));
        };
    }

    /**
     * Reads one document.
     *
     * @return an empty plain scalar for an empty document
     * @throws ConfigException if it is not YAML, too large, or repeats a key
     */
    public static YamlNode parseAny(String source, String text) {
        return parseAny(source, ExpandedText.of(text));
    }

    private static YamlNode parseAny(String source, ExpandedText text) {
        try {
            return new YamlDocument(source, null, text).read();
        } catch (ConfigException e) {
            ExpandedText withBlocks = text.withBlocks();
            if (withBlocks.marked().equals(text.marked())) {
                throw e;
            }
            return new YamlDocument(source, null, withBlocks).read();
        }
    }

    /**
     * Reads the value of an environment variable that stands for a block, a list or a number. Its
     * first line may count on the column in which the reference stands.
     *
     * @param place the position of the reference, which is reported for everything in the value
     * @throws ConfigException if it is not YAML
     */
    static YamlNode parseValue(Position place, String value) {
        ExpandedText indented =
                ExpandedText.of(" ".repeat(Math.max(0, place.column() - 1)) + value);
        try {
            return new YamlDocument(place.source(), place, indented).read();
        } catch (ConfigException e) {
            return new YamlDocument(place.source(), place, ExpandedText.of(value)).read();
        }
    }

    /** Whether a value is more than text or a number. */
    static boolean isBlock(String value) {
        try {
            return !(parseAny("", value) instanceof YamlNode.Scalar);
        } catch (ConfigException e) {
            return false;
        }
    }

    private YamlNode read() {
        Position start = place != null ? place : new Position(source, 1, 1);
        int length = text.marked().length();
        if (length > MAX_CHARACTERS) {
            throw ConfigException.of(
                    new Position(source, 0, 0),
                    "",
                    "the document has "
                            + length
                            + " characters; at most "
                            + MAX_CHARACTERS
                            + " are read");
        }
        Optional<Node> root;
        try {
            root = onlyDocument(new Compose(settings()).composeAllFromString(text.marked()));
        } catch (ConfigException e) {
            throw e;
        } catch (MarkedYamlEngineException e) {
            Position at = e.getProblemMark().map(this::position).orElse(start);
            throw ConfigException.of(at, "", "not valid YAML: " + describe(e));
        } catch (RuntimeException e) { // the library does not wrap all of its failures
            throw ConfigException.of(start, "", "not valid YAML: " + e.getMessage());
        } catch (StackOverflowError e) {
            throw ConfigException.of(start, "", "not valid YAML: nested too deeply");
        }
        if (root.isEmpty()) {
            return new YamlNode.Scalar(start, "", true);
        }
        YamlNode converted = convert(root.get(), 0);
        if (!problems.isEmpty()) {
            throw new ConfigException(problems);
        }
        return converted;
    }

    /** Templates leave empty documents before and after the one that counts. */
    private Optional<Node> onlyDocument(Iterable<Node> documents) {
        Node only = null;
        for (Node document : documents) {
            if (document instanceof ScalarNode s && s.isPlain() && s.getValue().isEmpty()) {
                continue;
            }
            if (only != null) {
                throw ConfigException.of(
                        position(document),
                        "",
                        "a second YAML document begins here, after ---; expected only one");
            }
            only = document;
        }
        return Optional.ofNullable(only);
    }

    /** The parser's message, or advice where a value begins with a character of YAML's syntax. */
    private String describe(MarkedYamlEngineException e) {
        for (Optional<Mark> mark : List.of(e.getContextMark(), e.getProblemMark())) {
            int first =
                    mark.flatMap(
                                    at ->
                                            text.marked()
                                                    .codePoints()
                                                    .skip(at.getIndex())
                                                    .boxed()
                                                    .findFirst())
                            .orElse(0);
            if (first == '*' || first == '@' || first == '%' || first == '`') {
                return "%1$s; a value or key that begins with %2$c needs quotes, as in '%2$c'"
                        .formatted(e.getProblem(), first);
            }
        }
        return e.getProblem();
    }

    private static LoadSettings settings() {
        return LoadSettings.builder()
                .setAllowDuplicateKeys(true) // reported here, all of them and with both lines
                .setCodePointLimit(MAX_CHARACTERS)
                .setMaxAliasesForCollections(1000)
                .build();
    }

    private YamlNode convert(Node node, int depth) {
        Position at = position(node);
        if (++nodes > MAX_NODES) {
            throw ConfigException.of(
                    at, "", "the document expands to more than " + MAX_NODES + " values");
        }
        if (depth > MAX_DEPTH) {
            throw ConfigException.of(at, "", "nested deeper than " + MAX_DEPTH + " levels");
        }
        return switch (node) {
            case ScalarNode s -> {
                boolean plain = s.getScalarStyle() == ScalarStyle.PLAIN;
                boolean expanded = plain && text.hasValues(s.getValue());
                yield new YamlNode.Scalar(at, text.fill(s.getValue()), plain, expanded);
            }
            case SequenceNode s -> {
                List<YamlNode> items = new ArrayList<>(s.getValue().size());
                for (Node item : s.getValue()) {
                    YamlNode converted = convert(item, depth + 1);
                    items.addAll(
                            s.getFlowStyle() == FlowStyle.FLOW
                                    ? items(converted)
                                    : List.of(converted));
                }
                yield new YamlNode.Sequence(
                        at, List.copyOf(items), s.getFlowStyle() == FlowStyle.FLOW);
            }
            case MappingNode m -> mapping(m, at, depth);
            default -> throw ConfigException.of(at, "", "an undefined YAML alias");
        };
    }

    /** Expands a list item. In {@code [${NAME}]}, one variable may supply several items. */
    private static List<YamlNode> items(YamlNode item) {
        if (item instanceof YamlNode.Scalar s && s.expanded() && s.text().indexOf(',') >= 0) {
            try {
                Position at = s.position();
                if (parseValue(at, "[" + s.text() + "]") instanceof YamlNode.Sequence several) {
                    return several.items();
                }
            } catch (ConfigException notSeveral) {
                return List.of(item);
            }
        }
        return List.of(item);
    }

    private YamlNode.Mapping mapping(MappingNode node, Position at, int depth) {
        Map<String, YamlNode.Entry> entries = new LinkedHashMap<>();
        Map<String, Position> seen = new HashMap<>();
        List<Node> merged = new ArrayList<>();
        for (NodeTuple tuple : node.getValue()) {
            Position keyAt = position(tuple.getKeyNode());
            if (!(tuple.getKeyNode() instanceof ScalarNode keyNode)) {
                problems.add(new ConfigProblem(keyAt, "", "a key must be plain text"));
                continue;
            }
            String key = text.fill(keyNode.getValue());
            if (key.equals("<<") && keyNode.getScalarStyle() == ScalarStyle.PLAIN) {
                merged.add(tuple.getValueNode());
                continue;
            }
            Position first = seen.putIfAbsent(key, keyAt);
            if (first != null) {
                problems.add(
                        new ConfigProblem(
                                keyAt, key, "duplicate key, first set in line " + first.line()));
                continue;
            }
            entries.put(
                    key, new YamlNode.Entry(keyAt, key, convert(tuple.getValueNode(), depth + 1)));
        }
        for (Node source : merged) {
            merge(source, entries, depth);
        }
        return new YamlNode.Mapping(at, List.copyOf(entries.values()));
    }

    /**
     * Applies a {@code <<} merge. Keys next to {@code <<} win over merged ones, and an earlier
     * source wins over a later one.
     */
    private void merge(Node from, Map<String, YamlNode.Entry> into, int depth) {
        switch (ExpandedValues.yaml(convert(from, depth + 1))) {
            case YamlNode.Mapping m ->
                    m.entries().forEach(entry -> into.putIfAbsent(entry.key(), entry));
            case YamlNode.Sequence s -> {
                for (YamlNode item : s.items()) {
                    if (item instanceof YamlNode.Mapping m) {
                        m.entries().forEach(entry -> into.putIfAbsent(entry.key(), entry));
                    } else {
                        problems.add(notMergeable(item));
                    }
                }
            }
            case YamlNode.Scalar s -> problems.add(notMergeable(s));
        }
    }

    private static ConfigProblem notMergeable(YamlNode node) {
        return new ConfigProblem(
                node.position(),
                "<<",
                "expected a mapping to merge, found " + YamlNode.describe(node));
    }

    private Position position(Node node) {
        return node.getStartMark().map(this::position).orElse(new Position(source, 0, 0));
    }

    private Position position(Mark mark) {
        return place != null
                ? place
                : new Position(source, mark.getLine() + 1, mark.getColumn() + 1);
    }
}
