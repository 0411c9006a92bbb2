package io.tempo.querier.diagnosis;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.Iterables;
import com.google.common.collect.SetMultimap;
import com.google.common.collect.Sets;

import io.tempo.core.names.Statements;
import io.tempo.core.tempopb.TraceCall;

import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;

/**
 * A query is named by its statement, which a release may rewrite. Where an operation has lost one
 * statement and gained one with the same verb, the two are compared as one query.
 */
final class RewrittenQueries {

    private final Map<Query, String> successors = new HashMap<>();
    private final Map<String, String> verbs = new HashMap<>();

    private record Query(String service, String statement) {}

    private record Place(String service, String parent, String peer, String verb) {}

    RewrittenQueries(Collection<WeightedTrace> current, Collection<WeightedTrace> baseline) {
        SetMultimap<Place, Query> now = queriesOf(current);
        SetMultimap<Place, Query> before = queriesOf(baseline);
        Set<Query> remaining = Set.copyOf(now.values());
        for (Place place : before.keySet()) {
            Set<Query> lost = Sets.difference(before.get(place), remaining);
            Set<Query> gained = Sets.difference(now.get(place), before.get(place));
            if (lost.size() == 1 && gained.size() == 1) {
                successors.put(
                        Iterables.getOnlyElement(lost),
                        Iterables.getOnlyElement(gained).statement());
            }
        }
    }

    /** The call under the name that it has on the current side. */
    TraceCall asNow(TraceCall call) {
        String successor = successors.get(new Query(call.getServiceName(), call.getName()));
        return successor == null ? call : call.toBuilder().setName(successor).build();
    }

    private SetMultimap<Place, Query> queriesOf(Collection<WeightedTrace> requests) {
        SetMultimap<Place, Query> queries = HashMultimap.create();
        for (WeightedTrace request : requests) {
            List<TraceCall> calls = request.trace().details().calls();
            for (TraceCall call : calls) {
                String verb = verbs.computeIfAbsent(call.getName(), RewrittenQueries::verbOf);
                if (!verb.isEmpty() && call.getParent() > 0) {
                    String parent = calls.get(call.getParent() - 1).getName();
                    queries.put(
                            new Place(call.getServiceName(), parent, call.getPeer(), verb),
                            new Query(call.getServiceName(), call.getName()));
                }
            }
        }
        return queries;
    }

    private static String verbOf(String name) {
        return Statements.isIn(name) ? name.split(" ", 2)[0].toUpperCase(Locale.ROOT) : "";
    }
}
