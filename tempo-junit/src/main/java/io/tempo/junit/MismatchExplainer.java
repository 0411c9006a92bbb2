package io.tempo.junit;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/** Explains why a query found too few traces. */
final class MismatchExplainer {

    private static final String NO_SPANS =
            "No spans arrived during this test. Check that the exporter sends to this Tempo.";

    private MismatchExplainer() {}

    /** How many traces each condition matches, and the trace that meets most conditions. */
    static String of(TestScope scope, String query) {
        List<String> all = scope.search("{ }");
        long late = scope.lateTraces(query);
        String leftOut =
                late == 0
                        ? ""
                        : "Left out: %s that began before this test.\n"
                                .formatted(traces((int) late));
        if (all.isEmpty()) {
            return leftOut + (late == 0 ? NO_SPANS : "No span of this test arrived.");
        }
        FoundValues values = new FoundValues(scope, all);
        StringBuilder text =
                new StringBuilder(leftOut + traces(all.size()) + " arrived during this test.\n");
        Map<String, Integer> met = new HashMap<>();
        for (String condition : QueryFilters.conditions(query)) {
            List<String> ids = scope.search(condition);
            ids.forEach(id -> met.merge(id, 1, Integer::sum));
            String matched = ids.isEmpty() ? "NOTHING" : traces(ids.size());
            if (ids.isEmpty() && QueryFilters.conditions(condition).size() == 1) {
                matched += values.of(condition).map(found -> ": " + found).orElse("");
            }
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

    /**
     * Checks that a query which found nothing could have found something.
     *
     * @return warnings: that no span arrived, or that none has a key of the query
     * @throws AssertionError if spans have such a key in another spelling
     */
    static List<String> checkAbsence(TestScope scope, String query) {
        List<String> all = scope.search("{ }");
        if (all.isEmpty()) {
            return List.of(NO_SPANS);
        }
        FoundValues values = new FoundValues(scope, all);
        List<String> warnings = new ArrayList<>();
        for (String condition : QueryFilters.conditions(query)) {
            if (QueryFilters.conditions(condition).size() > 1) {
                continue;
            }
            Optional<FoundValues.MissingKey> missing = values.missingKey(condition);
            // A query may well name both spellings.
            if (missing.isPresent()
                    && !missing.get().similar().isEmpty()
                    && missing.get().similar().stream()
                            .noneMatch(key -> QueryFilters.names(query, key))) {
                throw new AssertionError(
                        "This assertion cannot fail: the spans of this test have %s\n  %s"
                                .formatted(missing.get(), query));
            }
            missing.ifPresent(key -> warnings.add("The spans of this test have " + key));
        }
        return List.copyOf(warnings);
    }

    /** {@code 1 trace}, {@code 2 traces}. */
    static String traces(int count) {
        return count + (count == 1 ? " trace" : " traces");
    }
}
