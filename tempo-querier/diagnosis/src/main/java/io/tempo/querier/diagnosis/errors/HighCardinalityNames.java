package io.tempo.querier.diagnosis.errors;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.google.common.primitives.Ints;

import io.tempo.core.cause.ErrorKey;
import io.tempo.core.tempopb.TraceCall;
import io.tempo.core.tempopb.TraceCause;
import io.tempo.querier.diagnosis.Operation;
import io.tempo.querier.diagnosis.SampleSize;
import io.tempo.querier.diagnosis.WeightedTrace;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.UnaryOperator;

/**
 * Warns about services whose span names contain a variable part, such as an id, that the naming
 * rules fail to mask. The errors of such spans cannot be grouped, and their changes cannot be
 * found.
 */
public final class HighCardinalityNames {

    private static final int MIN_NAMES = 20;
    private static final int MAX_WARNINGS = 3;

    /**
     * A service gets a warning only if its number of {@linkplain #RARE rare} span names is at least
     * this share of its number of traces. A large service has many rare operations too, but not as
     * many as this.
     */
    private static final double MIN_SHARE = 0.25;

    /**
     * A name counts as rare if it occurs in at most this many traces, too few for any comparison.
     */
    private static final int RARE = 2;

    private static final int SMALL_SAMPLE = 400;

    private HighCardinalityNames() {}

    /**
     * Returns warnings about services with too many span names, based on the operations in which
     * errors began and on the root operations of their requests.
     */
    static List<String> ofErrors(List<ErrorGroup> groups, UnaryOperator<String> shown) {
        Map<String, Multiset<String>> names = new TreeMap<>();
        Multiset<String> requests = HashMultiset.create();
        for (ErrorGroup group : groups) {
            if (group.key().equals(ErrorKey.WITHOUT_ROUTE)) {
                continue;
            }
            Map<Operation, Double> own = new HashMap<>();
            group.roots().forEach(root -> own.put(root.getKey(), root.getValue()));
            own.put(group.operations().getFirst(), group.tally().requests().value());
            double each = (double) group.tally().traces() / group.tally().requests().value();
            own.forEach((one, count) ->
                    names.computeIfAbsent(one.service(), _ -> HashMultiset.create())
                            .add(one.name(), (int) Math.round(each * count)));
            own.keySet().stream()
                    .map(Operation::service)
                    .distinct()
                    .forEach(service ->
                            requests.add(service, Ints.saturatedCast(group.tally().traces())));
        }
        return warnings(names, requests, shown);
    }

    /**
     * Returns warnings about services with too many span names, based on the call trees of sampled
     * traces.
     */
    public static List<String> ofTrees(
            Collection<WeightedTrace> traces, UnaryOperator<String> shown) {
        // In a small sample, most SQL statements of a large service occur only once, which would
        // cause false warnings.
        if (traces.size() < SMALL_SAMPLE && SampleSize.of(traces).sampled()) {
            return List.of();
        }
        Multiset<Operation> operations = HashMultiset.create();
        Multiset<String> requests = HashMultiset.create();
        for (WeightedTrace one : traces) {
            if (one.details().cause().filter(TraceCause::getLacksRoute).isPresent()) {
                continue;
            }
            Set<String> services = new HashSet<>();
            Set<Operation> own = new HashSet<>();
            for (TraceCall call : one.calls()) {
                Operation operation = Operation.of(call);
                services.add(operation.service());
                if (own.add(operation)) {
                    operations.add(operation);
                }
            }
            requests.addAll(services);
        }
        Map<String, Multiset<String>> names = new TreeMap<>();
        operations.forEachEntry((operation, count) ->
                names.computeIfAbsent(operation.service(), _ -> HashMultiset.create())
                        .add(operation.name(), count));
        return warnings(names, requests, shown);
    }

    private static List<String> warnings(
            Map<String, Multiset<String>> names,
            Multiset<String> requests,
            UnaryOperator<String> shown) {
        List<String> warnings = new ArrayList<>();
        for (String service : names.keySet()) {
            List<String> rare = rare(names.get(service));
            if (rare.size() >= Math.max(MIN_NAMES, MIN_SHARE * requests.count(service))) {
                warnings.add(text(shown.apply(service), rare));
            }
        }
        return warnings.stream().limit(MAX_WARNINGS).toList();
    }

    private static List<String> rare(Multiset<String> names) {
        return names.elementSet().stream()
                .filter(name -> names.count(name) <= RARE)
                .sorted()
                .toList();
    }

    private static String text(String service, List<String> rare) {
        return ("%s has too many different span names: %d occur only once or twice, such as \"%s\"."
                        + " Their errors are not grouped, and their changes are not found. Move the"
                        + " part that varies into an attribute.")
                .formatted(service, rare.size(), rare.get(rare.size() / 2));
    }
}
