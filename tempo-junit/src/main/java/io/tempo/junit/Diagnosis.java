package io.tempo.junit;

import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** Explains why a query found too few traces. */
final class Diagnosis {

    private Diagnosis() {}

    /** How many traces each condition matches, and the trace that meets most conditions. */
    static String of(TestScope scope, String query) {
        List<String> all = scope.search("{ }");
        if (all.isEmpty()) {
            return "No spans arrived during this test. Check that the exporter sends to this"
                    + " Tempo.";
        }
        StringBuilder text = new StringBuilder(traces(all.size()) + " arrived during this test.\n");
        Map<String, Integer> met = new HashMap<>();
        for (String condition : QueryText.conditions(query)) {
            List<String> ids = scope.search(condition);
            ids.forEach(id -> met.merge(id, 1, Integer::sum));
            String matched = ids.isEmpty() ? "NOTHING" : traces(ids.size());
            text.append("  %s matched %s\n".formatted(condition, matched));
        }
        String nearest = all.get(0);
        for (String id : all) {
            if (met.getOrDefault(id, 0) > met.getOrDefault(nearest, 0)) {
                nearest = id;
            }
        }
        return text + "Nearest " + scope.trace(nearest);
    }

    /** {@code 1 trace}, {@code 2 traces}. */
    static String traces(int count) {
        return count + (count == 1 ? " trace" : " traces");
    }
}
