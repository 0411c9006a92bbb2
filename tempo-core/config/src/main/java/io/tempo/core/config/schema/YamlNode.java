package io.tempo.core.config.schema;

import java.util.List;

/** A document as it was written, each part with its place. Anchors and merges are resolved. */
public sealed interface YamlNode {

    Position position();

    /**
     * @param text without quotes and escapes
     * @param plain whether it was written without quotes, so that it may be more than text
     * @param expanded whether it is plain and has values of environment variables in it, whose
     *     meaning depends on the key: see {@link ExpandedValues}
     */
    record Scalar(Position position, String text, boolean plain, boolean expanded)
            implements YamlNode {

        public Scalar(Position position, String text, boolean plain) {
            this(position, text, plain, false);
        }

        /** Whether nothing was written, or {@code null} or {@code ~}. */
        public boolean isNull() {
            return plain
                    && switch (text) {
                        case "", "~", "null", "Null", "NULL" -> true;
                        default -> false;
                    };
        }
    }

    /**
     * @param flow whether it was written in brackets, where a variable may stand for several items
     */
    record Sequence(Position position, List<YamlNode> items, boolean flow) implements YamlNode {

        public Sequence(Position position, List<YamlNode> items) {
            this(position, items, false);
        }
    }

    /**
     * @param entries in the order of the document, each key once
     */
    record Mapping(Position position, List<Entry> entries) implements YamlNode {

        public YamlNode get(String key) {
            for (Entry entry : entries) {
                if (entry.key().equals(key)) {
                    return entry.value();
                }
            }
            return null;
        }
    }

    record Entry(Position position, String key, YamlNode value) {}

    /** How the node is called in a message. */
    static String describe(YamlNode node) {
        return switch (node) {
            case Scalar s when s.isNull() -> "nothing";
            case Scalar s when s.plain() -> "'" + shortened(s.text()) + "'";
            case Scalar s -> "the text \"" + shortened(s.text()) + "\"";
            case Sequence s -> "a list";
            case Mapping m -> "a mapping";
        };
    }

    private static String shortened(String text) {
        String line = text.replaceAll("\\s+", " ");
        return line.length() <= 60 ? line : line.substring(0, 60) + "…";
    }
}
