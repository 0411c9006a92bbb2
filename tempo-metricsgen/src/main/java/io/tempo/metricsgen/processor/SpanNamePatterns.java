package io.tempo.metricsgen.processor;

import io.tempo.metricsgen.registry.SeriesRegistry;
import io.tempo.metricsgen.series.SymbolTable;

import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Gives one name to spans whose names differ only in a variable part: {@code GET /orders/17}
 * becomes {@code GET /orders/<_>}. A part is variable if it looks like an ID, or if more than
 * {@link #MAX_VALUES} other values have occurred in its position.
 *
 * <p>Cost per span: an array lookup, unless the name is new.
 */
final class SpanNamePatterns {

    /** The placeholder for a variable part. */
    static final String VARIES = "<_>";

    /**
     * The number of distinct values after which a part of otherwise equal names counts as variable.
     */
    static final int MAX_VALUES = 100;

    /** The limit on names that patterns are learned from. */
    private static final int MAX_NAMES = 10_000;

    /** A part is an id if it has this many digits, or only digits. */
    private static final int DIGITS_OF_IDS = 3;

    /** The fewest parts of a name in which a variable part can be identified. */
    private static final int FEWEST_PARTS = 3;

    /**
     * In names with more parts, only IDs count as variable, since the cost of learning grows with
     * the square of the parts.
     */
    private static final int MOST_PARTS = 64;

    /** Heap bytes of a learned text, without its characters. */
    private static final int ENTRY_BYTES = 80;

    private static final String SEPARATORS = " /?&=,;()[]{}\"'";

    private final SeriesRegistry registry;
    private final SymbolTable texts;
    private long reservedBytes;
    private int generation;

    /** The pattern of a name, by its text; 0 if it is not known. */
    private int[] patterns = new int[64];

    /** Names that were learned from. */
    private final Set<String> names = new HashSet<>();

    /** The number of names that differ in only one part, keyed by their common parts. */
    private final Map<String, Integer> alike = new HashMap<>();

    SpanNamePatterns(SeriesRegistry registry) {
        this.registry = registry;
        this.texts = registry.texts();
    }

    /** Releases the memory of what was learned. */
    void close() {
        registry.release(reservedBytes);
    }

    /** Text of the pattern of a name. */
    int of(int name) {
        if (texts.generation() != generation) {
            generation = texts.generation();
            patterns = new int[64];
        }
        if (name < patterns.length && patterns[name] != 0) {
            return patterns[name];
        }
        byte[] text = pattern(texts.text(name)).getBytes(StandardCharsets.UTF_8);
        int pattern = registry.value(text, 0, text.length);
        if (name >= patterns.length) {
            patterns = Arrays.copyOf(patterns, Math.max(name + 1, texts.size() * 2));
        }
        patterns[name] = pattern;
        return pattern;
    }

    private String pattern(String name) {
        List<String> parts = split(name);
        for (int p = 0; p < parts.size(); p += 2) {
            if (looksLikeId(parts.get(p))) {
                parts.set(p, VARIES);
            }
        }
        if (parts.size() < 2 * FEWEST_PARTS - 1 || parts.size() > 2 * MOST_PARTS) {
            return String.join("", parts);
        }
        boolean isNew = learn(String.join("", parts), (parts.size() + 1) / 2);
        for (int p = 0; p < parts.size(); p += 2) {
            String part = parts.set(p, VARIES);
            if (part.isEmpty() || !varies(String.join("", parts), isNew)) {
                parts.set(p, part);
            }
        }
        return String.join("", parts);
    }

    /** Whether a name is new, and there is memory for it and its variants in {@link #alike}. */
    private boolean learn(String name, int parts) {
        long bytes = (parts + 1L) * (ENTRY_BYTES + name.length());
        if (names.size() >= MAX_NAMES
                || names.contains(name)
                || bytes > registry.reservable(true)
                || !registry.tryReserve(bytes)) {
            return false;
        }
        reservedBytes += bytes;
        return names.add(name);
    }

    private boolean varies(String common, boolean isNew) {
        int values = isNew ? alike.merge(common, 1, Integer::sum) : alike.getOrDefault(common, 0);
        if (values == MAX_VALUES + 1 && isNew) {
            patterns = new int[64]; // names that were seen before have this pattern, too
        }
        return values > MAX_VALUES;
    }

    /** Splits a name into alternating parts and separators. */
    private static List<String> split(String name) {
        List<String> parts = new ArrayList<>();
        int from = 0;
        boolean separator = false;
        for (int i = 0; i < name.length(); i++) {
            if ((SEPARATORS.indexOf(name.charAt(i)) >= 0) != separator) {
                parts.add(name.substring(from, i));
                from = i;
                separator = !separator;
            }
        }
        parts.add(name.substring(from));
        return parts;
    }

    private static boolean looksLikeId(String part) {
        int digits = 0;
        for (int i = 0; i < part.length(); i++) {
            digits += part.charAt(i) >= '0' && part.charAt(i) <= '9' ? 1 : 0;
        }
        return digits >= DIGITS_OF_IDS || (digits > 0 && digits == part.length());
    }
}
