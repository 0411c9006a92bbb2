package io.tempo.core.config.schema;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * A document whose environment references are resolved. A placeholder (a mark) replaces each value
 * until the YAML is parsed, so that the characters of a value are never parsed as YAML where the
 * document expects text.
 *
 * @param marked the document
 * @param values the values of the references, by the numbers of their placeholders
 */
public record ExpandedText(String marked, ValuePlaceholders marks, List<String> values) {

    private static final Pattern REFERENCE =
            Pattern.compile("\\$\\{(?:[^{}\\n]++|\\{[^{}\\n]*+})*+}");

    /** A document without references. */
    public static ExpandedText of(String text) {
        return new ExpandedText(text, ValuePlaceholders.notIn(text, List.of()), List.of());
    }

    /** Creates a document in which environment references stay as literal text. */
    public static ExpandedText keepingReferences(String text) {
        ValuePlaceholders marks = ValuePlaceholders.notIn(text, List.of());
        List<String> values = new ArrayList<>();
        String marked =
                REFERENCE
                        .matcher(text)
                        .replaceAll(reference -> {
                            values.add(reference.group());
                            return marks.mark(values.size() - 1, reference.group().length());
                        });
        return new ExpandedText(marked, marks, values);
    }

    /** Whether a part of the document has values in it. */
    boolean hasValues(String part) {
        return marks.isIn(part);
    }

    /** Replaces the placeholders in a part of the document by their values. */
    public String fill(String part) {
        return marks.fill(part, values);
    }

    /**
     * The document with those values inlined that stand alone on a line and are YAML blocks or list
     * items.
     */
    ExpandedText withBlocks() {
        if (values.isEmpty()) {
            return this;
        }
        Pattern alone =
                Pattern.compile(
                        "(?m)^([ \\t]*)("
                                + marks.open()
                                + ".."
                                + marks.pad()
                                + "*)(?=[ \\t\\r]*$)");
        String text =
                alone.matcher(marked)
                        .replaceAll(line -> {
                            String value = line.group(1) + fill(line.group(2));
                            boolean block = YamlDocument.isBlock(value);
                            return Matcher.quoteReplacement(block ? value : line.group());
                        });
        return new ExpandedText(text, marks, values);
    }
}
