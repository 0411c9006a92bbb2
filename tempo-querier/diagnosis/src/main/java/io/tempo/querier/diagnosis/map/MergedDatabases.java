package io.tempo.querier.diagnosis.map;

import static io.tempo.querier.diagnosis.map.ServiceMapFields.SERVICE;
import static io.tempo.querier.diagnosis.map.ServiceMapFields.TARGET;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.SetMultimap;

import io.tempo.core.calls.CallTarget;
import io.tempo.core.otlp.KeyValues;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.RestartedDatabases;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/** Gives each of the {@link RestartedDatabases} one node in the map. Not thread-safe. */
final class MergedDatabases {

    /** More names than this belong to tenants, and are not worth a query. */
    private static final int MAX_NAMES = 200;

    private final RestartedDatabases databases = new RestartedDatabases();

    /** By masked name and caller, the names that were called. */
    private final Map<String, SetMultimap<String, String>> families = new HashMap<>();

    /**
     * Finds out when the databases with a UUID were called, since the counts of a map have no
     * times. This reads spans, so a map of very many traces merges nothing.
     */
    void learn(List<CallGroup> groups, ServiceMapQueries source, DiagnosisFilter traces)
            throws InterruptedException {
        for (CallGroup group : groups) {
            String name = group.target().name();
            String masked = databases.masked(name);
            if (group.target().kind() == CallTarget.Kind.DATABASE && !masked.equals(name)) {
                families.computeIfAbsent(masked, _ -> HashMultimap.create())
                        .put(group.caller(), name);
            }
        }
        families.values().removeIf(family -> family.size() == family.keySet().size());
        int names = families.values().stream().mapToInt(SetMultimap::size).sum();
        if (names == 0 || names > MAX_NAMES) {
            return;
        }
        String calls = TARGET + " =~ `database:.*" + RestartedDatabases.UUID + ".*`";
        String count = " | count_over_time() by (" + SERVICE + ", " + TARGET + ")";
        for (Series series : source.measureOverTime(SpanQueries.where(traces, calls, count))) {
            String caller = KeyValues.text(series.labels(), SERVICE);
            String name = CallTarget.parse(KeyValues.text(series.labels(), TARGET)).name();
            IntStream.range(0, series.values().length)
                    .filter(step -> series.values()[step] > 0)
                    .forEach(step -> databases.add(caller, name, step, step));
        }
    }

    /** Returns the name of the node for a database that a service calls. */
    String nameOf(String caller, String name) {
        String merged = databases.merged(caller, name);
        SetMultimap<String, String> family = families.get(merged);
        if (family == null) {
            return name;
        }
        // Each service may embed a database of its own.
        Set<String> own = family.get(caller);
        return own.containsAll(family.values())
                        && family.size() == own.size() * family.keySet().size()
                ? merged
                : merged + " of " + caller;
    }
}
