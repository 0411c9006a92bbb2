package io.tempo.core.config.schema;

import com.fasterxml.jackson.databind.node.TextNode;
import com.google.common.base.Joiner;

import io.tempo.core.model.GoDuration;
import io.tempo.core.model.PrometheusDuration;

import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** Writes values as YAML. Secrets are masked. */
public final class Rendering {

    /** The user and password of a URL. Some services take their key as the user. */
    private static final Pattern URL_USER = Pattern.compile("^(\\s*\\w+://)[^/]*@");

    /** Text that needs no quotes, also for readers of YAML 1.1. */
    private static final Pattern PLAIN = Pattern.compile("(?!(?i:true|false|yes|no|on|off|y|n|null)$)[A-Za-z/][\\w/.:+%$^,-]*(?<!:)");

    /** The control characters that JSON allows in a string, and YAML does not. */
    private static final Pattern UNPRINTABLE = Pattern.compile("[\\x7f-\\x9f]");

    private Rendering() {}

    /** The whole section. */
    public static String yaml(Section section) {
        StringBuilder out = new StringBuilder();
        section(out, section, 0);
        return out.toString();
    }

    /** The section as the value of a key, one level in. */
    public static void named(StringBuilder out, String key, Section section) {
        key(out, key, 1).append(":\n");
        section(out, section, 2);
    }

    /** Only what is not as in {@code defaults}; "{}" if nothing is. */
    public static String difference(Section section, Section defaults) {
        StringBuilder out = new StringBuilder();
        difference(out, section, defaults, 0);
        return out.isEmpty() ? "{}\n" : out.toString();
    }

    /** A key's default in one line; "" for nothing. */
    public static String defaultOf(SchemaNode.Leaf leaf) {
        return switch (leaf.defaultValue()) {
            case null -> "";
            case List<?> items -> Joiner.on(",").join(items);
            case Map<?, ?> entries -> "";
            case String text -> text;
            default -> scalar(leaf.type(), leaf.defaultValue());
        };
    }

    private static void section(StringBuilder out, Section section, int indent) {
        for (SchemaNode child : section.schema().children().values()) {
            entry(out, child, section.get(child.name()), indent);
        }
    }

    private static void difference(
            StringBuilder out, Section section, Section defaults, int indent) {
        for (SchemaNode child : section.schema().children().values()) {
            Object value = section.get(child.name());
            Object usual = defaults.get(child.name());
            if (value instanceof Section inner && usual instanceof Section innerUsual) {
                StringBuilder nested = new StringBuilder();
                difference(nested, inner, innerUsual, indent + 1);
                if (!nested.isEmpty()) {
                    key(out, child.name(), indent).append(":\n").append(nested);
                }
            } else if (!same(value, usual)) {
                entry(out, child, value, indent);
            }
        }
    }

    /** Whether two values of the same key are equal. */
    public static boolean same(Object a, Object b) {
        if (a instanceof Section x && b instanceof Section y) {
            return x.schema().children().keySet().stream().allMatch(k -> same(x.get(k), y.get(k)));
        }
        if (a instanceof List<?> x && b instanceof List<?> y && x.size() == y.size()) {
            for (int i = 0; i < x.size(); i++) {
                if (!same(x.get(i), y.get(i))) {
                    return false;
                }
            }
            return true;
        }
        return java.util.Objects.equals(a, b);
    }

    private static void entry(StringBuilder out, SchemaNode node, Object value, int indent) {
        switch (node) {
            case SchemaNode.Leaf leaf -> {
                if (value != null) {
                    key(out, leaf.name(), indent).append(':');
                    leaf(out, leaf.type(), value, indent);
                }
            }
            case SchemaNode.Block block -> {
                if (value instanceof Section inner) {
                    key(out, block.name(), indent).append(":\n");
                    section(out, inner, indent + 1);
                } else if (value instanceof List<?> items) {
                    key(out, block.name(), indent).append(':');
                    out.append(items.isEmpty() ? " []\n" : "\n");
                    for (Object item : items) {
                        StringBuilder nested = new StringBuilder();
                        section(nested, (Section) item, indent + 2);
                        if (nested.isEmpty()) {
                            nested.append("    ".repeat(indent + 2)).append("{}\n");
                        }
                        nested.setCharAt(indent * 4 + 4, '-');
                        out.append(nested);
                    }
                }
            }
        }
    }

    private static StringBuilder key(StringBuilder out, String key, int indent) {
        return out.append("    ".repeat(indent)).append(quoted(key));
    }

    private static void leaf(StringBuilder out, ValueType type, Object value, int indent) {
        switch (value) {
            case List<?> items when type == ValueType.CSV -> {
                out.append(' ').append(quoted(Joiner.on(",").join(items))).append('\n');
            }
            case List<?> items -> {
                out.append(items.isEmpty() ? " []\n" : "\n");
                for (Object item : items) {
                    out.append("    ".repeat(indent + 1)).append('-');
                    leaf(out, type, item == null ? "" : item, indent + 1);
                }
            }
            case Map<?, ?> entries -> {
                out.append(entries.isEmpty() ? " {}\n" : "\n");
                entries.forEach(
                        (k, v) -> {
                            key(out, (String) k, indent + 1).append(':');
                            leaf(out, type, v == null ? "" : v, indent + 1);
                        });
            }
            default -> out.append(' ').append(scalar(type, value)).append('\n');
        }
    }

    private static String scalar(ValueType type, Object value) {
        return switch (value) {
            case Duration d when type == ValueType.PROMDURATION -> PrometheusDuration.format(d);
            case Duration d -> GoDuration.format(d);
            case Long n when type == ValueType.BYTESIZE -> DataSize.formatBinary(n);
            case Double d when type == ValueType.SCALAR -> Double.toString(d);
            case Double d -> decimal(d);
            case String s
                    when (type == ValueType.SECRET || type == ValueType.SECRETMAP || type == ValueType.URLS)
                            && !s.isEmpty() ->
                    Secret.MASK;
            // Keys that are not supported may hold credentials, such as azuread and kerberos.
            case String s when type == ValueType.ANY && !s.isEmpty() -> Secret.MASK;
            case String s -> quoted(URL_USER.matcher(s).replaceFirst("$1" + Secret.MASK + "@"));
            default -> value.toString();
        };
    }

    private static String decimal(double d) {
        return d == Math.rint(d) && Math.abs(d) < 1e15
                ? Long.toString((long) d)
                : Double.toString(d);
    }

    /** Text, in quotes where YAML would otherwise take it for something else. */
    private static String quoted(String text) {
        return PLAIN.matcher(text).matches()
                ? text
                : UNPRINTABLE
                        .matcher(TextNode.valueOf(text).toString())
                        .replaceAll(one -> "\\\\x%02x".formatted((int) one.group().charAt(0)));
    }
}
