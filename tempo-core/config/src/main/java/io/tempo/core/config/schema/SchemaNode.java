package io.tempo.core.config.schema;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;

/** A key as {@code schema.conf} declares it. */
public sealed interface SchemaNode {

    String name();

    Mark mark();

    /** Whether a key does something here. */
    enum Mark {
        HONOURED('+'),
        UNSUPPORTED('-'),
        SILENT('.');

        private final char sign;

        Mark(char sign) {
            this.sign = sign;
        }

        static Mark of(char sign) {
            for (Mark mark : values()) {
                if (mark.sign == sign) {
                    return mark;
                }
            }
            throw new IllegalArgumentException("no mark: " + sign);
        }

        /** Of a key within something so marked: what is said of a block holds for all in it. */
        public Mark within(Mark outer) {
            return outer == HONOURED ? this : outer;
        }
    }

    /**
     * A key that holds a value.
     *
     * @param defaultValue in the Java form of the type; null is unset
     */
    record Leaf(
            String name,
            Mark mark,
            ValueType type,
            Object defaultValue,
            Constraint constraint,
            boolean required)
            implements SchemaNode {

        /** What the key holds where nothing, not even a default, says otherwise. */
        Object zero() {
            if (defaultValue == null) {
                return null;
            }
            return switch (type) {
                case BOOL -> false;
                case INT, UINT, BYTESIZE, SIZE -> 0L;
                case FLOAT -> 0.0;
                case STRING, SECRET -> "";
                case DURATION, PROMDURATION -> java.time.Duration.ZERO;
                case TIME, SCALAR, ANY, NAMED -> null;
                case CSV, HOSTS, URLS, STRINGS, REGEXES, INTS, FLOATS -> List.of();
                case STRMAP, SECRETMAP, BOOLMAP, INTSMAP -> Map.of();
            };
        }

        public boolean isDefault(Object value) {
            return Objects.equals(value, defaultValue);
        }
    }

    /** How often a block may be there. */
    enum Shape {
        /** Always. */
        ONE,
        /** If something is written in it. */
        OPTIONAL,
        /** If named, with nothing after the name as well. */
        SWITCH,
        /** As {@link #SWITCH}, and any number of times more as {@code key/name}. */
        NAMEABLE,
        /** Any number of times. */
        LIST
    }

    /**
     * A key that holds keys.
     *
     * @param defaultItems of a list
     */
    record Block(
            String name,
            Mark mark,
            Shape shape,
            Map<String, SchemaNode> children,
            List<YamlNode.Mapping> defaultItems)
            implements SchemaNode {

        /** The child that a written key stands for, {@code otlp/browsers} too; null if none. */
        public SchemaNode child(String key) {
            int slash = key.indexOf('/');
            if (slash > 0
                    && slash + 1 < key.length()
                    && children.get(key.substring(0, slash)) instanceof Block type
                    && type.shape == Shape.NAMEABLE) {
                return new Block(key, type.mark, Shape.SWITCH, type.children, type.defaultItems);
            }
            return children.get(key);
        }

        /** This block with one more child. */
        Block with(SchemaNode child) {
            Map<String, SchemaNode> more = new LinkedHashMap<>(children);
            more.put(child.name(), child);
            return new Block(name, mark, shape, more, defaultItems);
        }

        @Override
        public String toString() {
            return name; // the children are the rest of the tree
        }
    }
}
