package io.tempo.core.config.loader;

import io.tempo.core.config.schema.ConfigProblem;
import io.tempo.core.config.schema.Position;
import io.tempo.core.config.schema.Section;

import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** What single keys of a tenant's limits cannot tell: lists whose items must fit each other. */
final class LimitChecks {

    private final Map<String, Position> positions;
    private final List<ConfigProblem> problems;
    private final QueryValidator queries;

    LimitChecks(Map<String, Position> positions, List<ConfigProblem> problems, QueryValidator queries) {
        this.queries = queries;
        this.positions = positions;
        this.problems = problems;
    }

    void limits(Section limits, String path) {
        dedicatedColumns(
                limits.section("storage").sections("parquet_dedicated_columns"),
                path + ".storage.parquet_dedicated_columns");
        
        List<Section> traces = limits.section("compaction").sections("trace_retention");
        for (int i = 0; i < traces.size(); i++) {
            String at = path + ".compaction.trace_retention[" + i + "].query";
            queries.problemOf(traces.get(i).text("query"), QueryValidator.Use.DELETION)
                    .ifPresent(message -> problem(at, message));
        }
        labels(
                (Map<?, ?>) limits.at("cost_attribution.dimensions"),
                path + ".cost_attribution.dimensions");
    }

    void dedicatedColumns(List<Section> columns, String path) {
        Set<String> names = new HashSet<>();
        for (int i = 0; i < columns.size(); i++) {
            String scope = (String) columns.get(i).get("scope");
            String name = (String) columns.get(i).get("name");
            String itemPath = path + "[" + i + "]";
            if (name.isEmpty()) {
                problem(itemPath, "name is empty");
            } else if (!names.add(scope + "." + name)) {
                problem(itemPath, scope + " attribute " + name + " is listed twice");
            }
        }
    }

    

    private void labels(Map<?, ?> dimensions, String path) {
        Set<Object> labels = new HashSet<>();
        dimensions.forEach(
                (attribute, label) -> {
                    if (label == null || label.equals("")) {
                        return; // named after the attribute
                    }
                    if (!isLabel((String) label)) {
                        problem(path, "'" + label + "' is not a label: letters, digits and _");
                    } else if (!labels.add(label)) {
                        problem(path, "label " + label + " is used twice");
                    }
                });
    }

    static boolean isLabel(String text) {
        for (int i = 0; i < text.length(); i++) {
            char c = text.charAt(i);
            boolean letter = c >= 'a' && c <= 'z' || c >= 'A' && c <= 'Z' || c == '_';
            if (!letter && (i == 0 || c < '0' || c > '9')) {
                return false;
            }
        }
        return !text.isEmpty();
    }

    private void problem(String path, String message) {
        problems.add(new ConfigProblem(positions.get(path), path, message));
    }
}
