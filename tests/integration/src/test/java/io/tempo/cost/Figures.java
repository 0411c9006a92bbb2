package io.tempo.cost;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Budgets or measured costs. In a file, each row is a line: {@code ROW | name=1 other=2}. */
final class Figures {

    private static final Pattern LINE = Pattern.compile("(\\S.*?) +\\|((?: \\w+=\\d+)+)");

    /** Constant, so that a new row changes no other line. */
    private static final int ROW_WIDTH = 66;

    record Key(String row, String name) {
        @Override
        public String toString() {
            return row + ": " + name;
        }
    }

    private final Map<Key, Long> values = new LinkedHashMap<>();

    void put(String row, String name, long value) {
        values.put(new Key(row, name), value);
    }

    /** In the order of the file; changes are written through. */
    Map<Key, Long> values() {
        return values;
    }

    static Figures read(Path file) throws IOException {
        Figures figures = new Figures();
        for (String line : Files.readAllLines(file)) {
            if (line.isBlank() || line.startsWith("#")) {
                continue;
            }
            Matcher parts = LINE.matcher(line);
            if (!parts.matches()) {
                throw new IOException(
                        "%s: expected \"ROW | name=number ...\", found \"%s\""
                                .formatted(file, line));
            }
            for (String figure : parts.group(2).strip().split(" ", -1)) {
                String[] pair = figure.split("=", 2);
                figures.put(parts.group(1), pair[0], Long.parseLong(pair[1]));
            }
        }
        return figures;
    }

    void write(Path file, String header) throws IOException {
        Map<String, String> rows = new LinkedHashMap<>();
        values.forEach(
                (key, value) -> rows.merge(key.row, " " + key.name + "=" + value, String::concat));
        List<String> lines = new ArrayList<>(header.lines().toList());
        rows.forEach((row, figures) ->
                lines.add(row + " ".repeat(Math.max(1, ROW_WIDTH - row.length())) + "|" + figures));
        Files.writeString(file, String.join("\n", lines) + "\n");
    }
}
