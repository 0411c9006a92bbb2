package io.tempo.core.config.schema;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * The values of a block, in the schema's order: a {@link ValueType}'s Java form for a value, a
 * {@code Section} for a block (null for an optional one that is not there), a list of them for a
 * list. Filled by one thread, then only read.
 */
public final class Section {

    /** Grows by the keys of the form {@code key/name} that are written. */
    private SchemaNode.Block schema;

    private final Map<String, Object> values = new LinkedHashMap<>();
    private final Set<String> written = new HashSet<>();

    private Section(SchemaNode.Block schema) {
        this.schema = schema;
    }

    /** Every key with its default. */
    public static Section defaults(SchemaNode.Block schema) {
        return filled(schema, true);
    }

    /** Every key with nothing: 0, false, "", no items. */
    public static Section zero(SchemaNode.Block schema) {
        return filled(schema, false);
    }

    private static Section filled(SchemaNode.Block schema, boolean defaults) {
        Section section = new Section(schema);
        for (SchemaNode child : schema.children().values()) {
            section.values.put(
                    child.name(),
                    switch (child) {
                        case SchemaNode.Leaf leaf -> defaults ? leaf.defaultValue() : leaf.zero();
                        case SchemaNode.Block block ->
                                switch (block.shape()) {
                                    case ONE -> filled(block, defaults);
                                    case OPTIONAL, SWITCH, NAMEABLE -> null;
                                    case LIST -> defaults ? items(block) : List.of();
                                };
                    });
        }
        return section;
    }

    private static List<Section> items(SchemaNode.Block block) {
        List<Section> items = new ArrayList<>();
        for (YamlNode.Mapping item : block.defaultItems()) {
            Section section = defaults(block);
            Decoder decoder = new Decoder();
            decoder.decode(item, section, block.name());
            if (!decoder.problems().isEmpty()) {
                throw new IllegalStateException(decoder.problems().toString());
            }
            items.add(section);
        }
        return List.copyOf(items);
    }

    /** A copy whose keys, also those of inner blocks, can be set without changing this section. */
    public Section copy() {
        Section copy = new Section(schema);
        values.forEach(
                (key, value) -> copy.values.put(key, value instanceof Section s ? s.copy() : value));
        copy.written.addAll(written);
        return copy;
    }

    public SchemaNode.Block schema() {
        return schema;
    }

    public Object get(String key) {
        if (!values.containsKey(key) && schema.child(key) == null) {
            throw new IllegalStateException("no key " + key + " in block " + schema.name());
        }
        return values.get(key);
    }

    public Section section(String key) {
        return (Section) get(key);
    }

    @SuppressWarnings("unchecked")
    public List<Section> sections(String key) {
        return (List<Section>) get(key);
    }

    /** Whether a document or a flag said what the key holds. */
    public boolean isWritten(String key) {
        return written.contains(key);
    }

    public void set(String key, Object value) {
        get(key);
        if (!values.containsKey(key)) {
            schema = schema.with(schema.child(key));
        }
        values.put(key, value);
    }

    public void write(String key, Object value) {
        set(key, value);
        written.add(key);
    }

    /** The value at a path of keys joined by dots, or null where an optional block is not there. */
    public Object at(String path) {
        Object value = this;
        for (String key : path.split("\\.")) {
            if (value == null) {
                return null;
            }
            value = ((Section) value).get(key);
        }
        return value;
    }

    public boolean isWrittenAt(String path) {
        int dot = path.lastIndexOf('.');
        Section owner = dot < 0 ? this : (Section) at(path.substring(0, dot));
        return owner != null && owner.isWritten(path.substring(dot + 1));
    }

    public void setAt(String path, Object value) {
        int dot = path.lastIndexOf('.');
        Section owner = dot < 0 ? this : (Section) at(path.substring(0, dot));
        owner.set(path.substring(dot + 1), value);
    }

    public boolean bool(String key) {
        return (Boolean) present(key);
    }

    public long number(String key) {
        return (Long) present(key);
    }

    public String text(String key) {
        return (String) present(key);
    }

    public Duration duration(String key) {
        return (Duration) present(key);
    }

    @SuppressWarnings("unchecked")
    public List<Double> decimals(String key) {
        return (List<Double>) present(key);
    }

    @SuppressWarnings("unchecked")
    public Map<String, Boolean> boolMap(String key) {
        return (Map<String, Boolean>) present(key);
    }

    public Optional<Boolean> optionalBool(String key) {
        return Optional.ofNullable((Boolean) get(key));
    }

    public Optional<Section> optional(String key) {
        return Optional.ofNullable(section(key));
    }

    private Object present(String key) {
        Object value = get(key);
        if (value == null) {
            throw new IllegalStateException("key " + key + " of " + schema.name() + " is unset");
        }
        return value;
    }
}
