package io.tempo.querier.diagnosis.changes;

import com.google.common.collect.HashMultimap;
import com.google.common.collect.Iterables;
import com.google.common.collect.Maps;
import com.google.common.collect.SetMultimap;
import com.google.common.collect.Sets;

import io.tempo.core.names.SqlStatementNamer;
import io.tempo.core.tempopb.TraceCall;
import io.tempo.querier.diagnosis.WeightedTrace;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Pairs SQL statements that a release has rewritten. A database call is named by its statement, so
 * a rewritten statement would look like one call that vanished and another that is new. If an
 * operation lost exactly one statement and gained exactly one with the same verb, or the same verb
 * and table, the two are compared as one.
 */
final class RewrittenSql {

    private static final Pattern VERB = Pattern.compile("(\\S+)()");
    private static final Pattern VERB_AND_TABLE =
            Pattern.compile("(?is)(\\S+)(?:.*?\\s(?:from|into))?\\s([^\\s(]+)");

    private static final Pattern SQL_VERB =
            Pattern.compile("(?i)(select|insert|update|delete|merge)\\b()");

    private final Map<Query, String> successors = new HashMap<>();

    private record Query(String service, String statement) {}

    /** A statement, with the name of the span that runs it and the database that it goes to. */
    private record Use(Query query, String parent, String peer) {}

    private record Place(String service, String parent, String peer, String kind) {}

    RewrittenSql(
            Collection<WeightedTrace> current,
            Collection<WeightedTrace> baseline,
            Function<TraceCall, String> peerOf) {
        Map<String, Boolean> areSql = new HashMap<>();
        Predicate<String> isSql = name -> areSql.computeIfAbsent(name, SqlStatementNamer::isIn);
        Set<Use> now = usesIn(current, isSql, peerOf);
        Set<Use> before = usesIn(baseline, isSql, peerOf);
        for (Pattern likeness : List.of(VERB, VERB_AND_TABLE)) {
            Map<String, String> kinds = new HashMap<>();
            UnaryOperator<String> kindOf =
                    statement -> kinds.computeIfAbsent(statement, _ -> kindOf(statement, likeness));
            pair(byPlace(now, kindOf), byPlace(before, kindOf));
        }
    }

    private void pair(SetMultimap<Place, Query> now, SetMultimap<Place, Query> before) {
        Set<Query> remaining = new HashSet<>(now.values());
        for (Place place : Sets.intersection(before.keySet(), now.keySet())) {
            Set<Query> lost = Sets.difference(before.get(place), remaining);
            Set<Query> gained = Sets.difference(now.get(place), before.get(place));
            if (lost.size() == 1 && gained.size() == 1) {
                successors.put(
                        Iterables.getOnlyElement(lost),
                        Iterables.getOnlyElement(gained).statement());
            }
        }
    }

    /** Returns a call under the name that its statement has in the current traces. */
    TraceCall asNow(TraceCall call) {
        String successor =
                successors.isEmpty()
                        ? null
                        : successors.get(new Query(call.getServiceName(), call.getName()));
        return successor == null ? call : call.toBuilder().setName(successor).build();
    }

    /** Returns a name, and the statements that have replaced it. */
    Set<String> withSuccessors(String name) {
        Set<String> names = Sets.newHashSet(name);
        names.addAll(Maps.filterKeys(successors, query -> query.statement().equals(name)).values());
        return names;
    }

    /**
     * Returns the differences which only say that a query took the place of another, and is not far
     * slower. These are the queries that could not be paired in the tree: those of another table,
     * and the spans with which an ORM wraps its statements.
     */
    static List<Difference> replacements(List<Difference> found) {
        List<Difference> paired = new ArrayList<>();
        for (Difference added : found) {
            if (added.kind() == Difference.Kind.MORE_CALLS && added.before() == 0) {
                found.stream()
                        .filter(lost -> replaces(added, lost) && !paired.contains(lost))
                        .findFirst()
                        .ifPresent(lost -> Collections.addAll(paired, added, lost));
            }
        }
        return paired;
    }

    private static boolean replaces(Difference added, Difference lost) {
        CallNode node = added.nodes().getFirst();
        String verb = kindOf(added.operation().name(), SQL_VERB);
        return lost.kind() == Difference.Kind.FEWER_CALLS
                && lost.after() == 0
                && Math.abs(lost.before() - added.after()) < 0.5
                && lost.nodes().stream().anyMatch(other -> other.parent() == node.parent())
                && lost.operation().peer().equals(added.operation().peer())
                && !verb.isEmpty()
                && verb.equals(kindOf(lost.operation().name(), SQL_VERB))
                && !DurationChange.isFarSlower(node, added.deltaMillis(), -lost.deltaMillis());
    }

    private static Set<Use> usesIn(
            Collection<WeightedTrace> requests,
            Predicate<String> isSql,
            Function<TraceCall, String> peerOf) {
        Set<Use> uses = new HashSet<>();
        for (WeightedTrace request : requests) {
            List<TraceCall> calls = request.calls();
            for (TraceCall call : calls) {
                if (call.getParent() > 0 && isSql.test(call.getName())) {
                    uses.add(
                            new Use(
                                    new Query(call.getServiceName(), call.getName()),
                                    calls.get(call.getParent() - 1).getName(),
                                    peerOf.apply(call)));
                }
            }
        }
        return uses;
    }

    private static SetMultimap<Place, Query> byPlace(Set<Use> uses, UnaryOperator<String> kindOf) {
        SetMultimap<Place, Query> queries = HashMultimap.create(uses.size(), 1);
        for (Use use : uses) {
            String kind = kindOf.apply(use.query().statement());
            if (!kind.isEmpty()) {
                queries.put(
                        new Place(use.query().service(), use.parent(), use.peer(), kind),
                        use.query());
            }
        }
        return queries;
    }

    private static String kindOf(String name, Pattern likeness) {
        Matcher parts = likeness.matcher(name);
        return parts.lookingAt()
                ? (parts.group(1) + " " + parts.group(2)).toUpperCase(Locale.ROOT)
                : "";
    }
}
