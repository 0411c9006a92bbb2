package io.tempo.core.config.loader;

import com.fasterxml.jackson.databind.node.JsonNodeFactory;

import io.tempo.core.config.schema.ConfigException;
import io.tempo.core.config.schema.Position;
import io.tempo.core.config.schema.YamlNode;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;

/**
 * A YAML mapping that can be edited and written again. Scalars keep their spelling, so references
 * to the environment survive; comments and anchors do not. Paths are keys joined by dots. Not
 * thread-safe.
 */
final class YamlTree {

    private static final Position NOWHERE = new Position("", 0, 0);

    /** Values are trees, lists of such values, and {@link YamlNode.Scalar}s. */
    final Map<String, Object> entries = new LinkedHashMap<>();

    private final Map<String, Position> positions = new HashMap<>();

    /** A list in brackets, in which a reference to the environment may stand for several items. */
    private static final class FlowList extends ArrayList<Object> {
        private static final long serialVersionUID = 1L;
    }

    /**
     * @throws ConfigException if a key occurs twice
     */
    static YamlTree of(YamlNode.Mapping mapping) {
        YamlTree tree = new YamlTree();
        for (YamlNode.Entry entry : mapping.entries()) {
            if (tree.entries.put(entry.key(), value(entry.value())) != null) {
                throw ConfigException.of(
                        entry.position(),
                        entry.key(),
                        "has limits both in it and in the flat form; use only the nested form");
            }
            tree.positions.put(entry.key(), entry.position());
        }
        return tree;
    }

    /** Returns the position of one of this mapping's direct keys in the file. */
    Position position(String key) {
        return positions.getOrDefault(key, NOWHERE);
    }

    private static Object value(YamlNode node) {
        return switch (node) {
            case YamlNode.Mapping mapping -> of(mapping);
            case YamlNode.Sequence list -> {
                boolean keepsBrackets =
                        list.flow()
                                && list.items().stream().allMatch(YamlNode.Scalar.class::isInstance)
                                && list.items().stream()
                                        .anyMatch(item -> text(item).contains("${"));
                List<Object> items = keepsBrackets ? new FlowList() : new ArrayList<>();
                list.items().forEach(item -> items.add(value(item)));
                yield items;
            }
            case YamlNode.Scalar scalar -> scalar;
        };
    }

    /** A scalar without quotes. */
    static YamlNode.Scalar plain(String text) {
        return new YamlNode.Scalar(NOWHERE, text, true);
    }

    /** The text of a scalar; "" for anything else. */
    static String text(Object value) {
        return value instanceof YamlNode.Scalar scalar && !scalar.isNull() ? scalar.text() : "";
    }

    /** The value at a path; null if there is none. */
    Object get(String path) {
        int dot = path.indexOf('.');
        if (dot < 0) {
            return entries.get(path);
        }
        return entries.get(path.substring(0, dot)) instanceof YamlTree inner
                ? inner.get(path.substring(dot + 1))
                : null;
    }

    /** Sets a value, and creates the mappings above it. */
    void put(String path, Object value) {
        int dot = path.indexOf('.');
        if (dot < 0) {
            entries.put(path, value);
            return;
        }
        String key = path.substring(0, dot);
        YamlTree inner = entries.get(key) instanceof YamlTree known ? known : new YamlTree();
        entries.put(key, inner);
        inner.put(path.substring(dot + 1), value);
    }

    /** Removes a value and returns it; null if there is none. */
    Object remove(String path) {
        int dot = path.lastIndexOf('.');
        Object owner = dot < 0 ? this : get(path.substring(0, dot));
        return owner instanceof YamlTree tree ? tree.entries.remove(path.substring(dot + 1)) : null;
    }

    /** Returns the parsed document with the edits applied. Added nodes get the given position. */
    YamlNode.Mapping toNode(Position added) {
        List<YamlNode.Entry> nodes = new ArrayList<>();
        entries.forEach((key, value) -> {
            Position at =
                    value instanceof YamlNode.Scalar moved && moved.position().line() > 0
                            ? moved.position()
                            : added;
            at = positions.getOrDefault(key, at);
            nodes.add(new YamlNode.Entry(at, key, node(value, at)));
        });
        return new YamlNode.Mapping(added, List.copyOf(nodes));
    }

    private static YamlNode node(Object value, Position at) {
        return switch (value) {
            case YamlTree tree -> tree.toNode(at);
            case List<?> items ->
                    new YamlNode.Sequence(at, items.stream().map(item -> node(item, at)).toList());
            default -> (YamlNode) value;
        };
    }

    /** The document in block style. */
    @Override
    public String toString() {
        StringBuilder out = new StringBuilder();
        entries.forEach((key, value) ->
                out.append(key.matches("[A-Za-z_][\\w./-]*") ? key : quoted(key))
                        .append(':')
                        .append(afterKey(value)));
        return out.toString();
    }

    private static String afterKey(Object value) {
        String text = write(value);
        if (text.endsWith("\n")) {
            return "\n" + text.indent(2);
        }
        return text.isEmpty() ? "\n" : " " + text + "\n";
    }

    /** Formats a value as YAML: whole lines for a block, otherwise one value without a line end. */
    private static String write(Object value) {
        return switch (value) {
            case YamlNode.Scalar scalar ->
                    scalar.plain() && !scalar.text().contains("\n")
                            ? scalar.text()
                            : quoted(scalar.text());
            case List<?> items when items.isEmpty() -> "[]";
            case FlowList items ->
                    items.stream().map(YamlTree::write).collect(Collectors.joining(", ", "[", "]"));
            case List<?> items ->
                    items.stream()
                            .map(item -> "- " + write(item).indent(2).strip() + "\n")
                            .collect(Collectors.joining());
            default -> value.toString().isEmpty() ? "{}" : value.toString();
        };
    }

    /** Single quotes where possible: backslashes in values of the environment then stay text. */
    private static String quoted(String text) {
        return text.chars().anyMatch(Character::isISOControl)
                ? JsonNodeFactory.instance.textNode(text).toString()
                : "'" + text.replace("'", "''") + "'";
    }
}
