package io.tempo.querier.diagnosis.changes;

import static io.tempo.querier.diagnosis.changes.CallNode.Side.BASELINE;
import static io.tempo.querier.diagnosis.changes.CallNode.Side.CURRENT;

import com.google.common.collect.LinkedListMultimap;
import com.google.common.collect.ListMultimap;
import com.google.common.collect.Lists;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.tempo.core.names.MessageNormalizer;
import io.tempo.core.names.OperationNamer;
import io.tempo.core.otlp.KeyValues;
import io.tempo.core.search.Caveats;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.querier.diagnosis.Operation;
import io.tempo.querier.diagnosis.changes.AttributeComparisonPlan.Counted;
import io.tempo.querier.diagnosis.changes.AttributeComparisonPlan.Group;
import io.tempo.querier.diagnosis.errors.AttributeFrequencies;
import io.tempo.querier.diagnosis.traces.AttributeSampler;
import io.tempo.querier.diagnosis.traces.FilteredTraces;
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.frontend.Subqueries.Located;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * How often each value of each attribute occurs in the spans of one operation, in uniform samples
 * of the current traces and of the baseline.
 *
 * @param query TraceQL that finds the operation's spans
 */
public record OperationValues(
        String service, String operation, String query, List<Field> current, List<Field> baseline) {

    /**
     * Limits the values for each attribute. Any value beyond the 50 most frequent has a share of at
     * most 2%.
     */
    private static final int MAX_VALUES = 50;

    private static final String META_TYPE = "__meta_type";

    /**
     * The names that TraceQL's {@code compare()} gives its two sets of spans. One query uses them
     * to count two operations at once.
     */
    private static final List<String> GROUPS = List.of("selection", "baseline");

    /**
     * An attribute or intrinsic field, under the name that {@code compare()} gives it.
     *
     * @param spans the number of spans that have the field
     * @param values its most frequent values
     */
    public record Field(String key, long spans, List<Value> values) {}

    /**
     * One value of a field, and the number of spans that have it.
     *
     * @param literal the value in TraceQL syntax; null for arrays and other values that TraceQL
     *     cannot compare
     */
    public record Value(String value, String literal, long spans) {}

    /**
     * Chooses the operations to count: the {@code leading} ones, and the spans above them through
     * which requests enter the service and the trace, since these carry the request's parameters.
     * If none of these occurs in both samples, it takes the busiest roots instead.
     */
    static List<Group> groupsOf(
            CallTree tree, List<CallNode> leading, UnaryOperator<String> services) {
        List<CallNode> calls = callsAround(leading);
        if (calls.isEmpty()) {
            calls = callsAround(tree.nodes().stream().filter(CallNode::isRoot).toList());
        }
        ListMultimap<Operation, Counted> byEntry = LinkedListMultimap.create();
        for (CallNode call : calls) {
            Operation operation = call.operation();
            byEntry.put(
                    entryOf(call).operation(),
                    new Counted(operation, services.apply(operation.service())));
        }
        return byEntry.keySet().stream()
                .map(entry -> new Group(entry, List.copyOf(byEntry.get(entry))))
                .toList();
    }

    /** Counts the attribute values of some operations, and adds to {@code warnings}. */
    static List<OperationValues> of(
            List<Group> groups,
            FilteredTraces ofCurrent,
            FilteredTraces ofBaseline,
            List<String> warnings)
            throws InterruptedException {
        List<OperationValues> counted = new ArrayList<>();
        for (Group group : groups) {
            List<Located> current = sampleOf(ofCurrent, group.entry(), null);
            List<Located> baseline = sampleOf(ofBaseline, group.entry(), ofCurrent);
            for (List<Counted> named : Lists.partition(group.operations(), GROUPS.size())) {
                List<Operation> pair = Lists.transform(named, Counted::operation);
                List<Series> now = compare(ofCurrent, current, pair, warnings);
                List<Series> before = compare(ofBaseline, baseline, pair, warnings);
                for (int i = 0; i < pair.size(); i++) {
                    counted.add(
                            new OperationValues(
                                    named.get(i).shownService(),
                                    pair.get(i).name(),
                                    filterOf(List.of(pair.get(i))),
                                    fieldsIn(now, GROUPS.get(i)),
                                    fieldsIn(before, GROUPS.get(i))));
                }
            }
        }
        return counted;
    }

    /**
     * Returns the given nodes, the nodes through which requests enter their services, and their
     * roots, as far as they occur in both samples. Each operation appears once, up to {@link
     * ReadBudget#OPERATIONS_WITH_VALUES}.
     */
    private static List<CallNode> callsAround(List<CallNode> leading) {
        Map<List<String>, CallNode> calls = new LinkedHashMap<>();
        for (CallNode first : leading) {
            for (CallNode call : List.of(first, entryOf(first), first.root())) {
                if (!call.allVisits(CURRENT).isEmpty() && !call.allVisits(BASELINE).isEmpty()) {
                    calls.putIfAbsent(
                            List.of(call.operation().service(), call.operation().name()), call);
                }
            }
        }
        return calls.values().stream().limit(ReadBudget.OPERATIONS_WITH_VALUES).toList();
    }

    private static CallNode entryOf(CallNode call) {
        return call.isRoot()
                        || !call.parent().operation().service().equals(call.operation().service())
                ? call
                : entryOf(call.parent());
    }

    /**
     * Returns a uniform sample of the traces that have a span of the operation {@code entry}.
     *
     * @param other the traces that are to be left out; null for none
     */
    private static List<Located> sampleOf(
            FilteredTraces side, Operation entry, FilteredTraces other)
            throws InterruptedException {
        int limit =
                AttributeSampler.isLarge(side)
                        ? ReadBudget.VALUE_TRACES_OF_LARGE_RANGE
                        : ReadBudget.VALUE_TRACES;
        AttributeSampler.Picked traces =
                AttributeSampler.ofSpans(side).withAny(List.of(entry), limit);
        boolean overlaps = other != null && other.filter().overlaps(side.filter());
        return (overlaps ? traces.without(other) : traces).traces();
    }

    private static List<Series> compare(
            FilteredTraces side, List<Located> traces, List<Operation> pair, List<String> warnings)
            throws InterruptedException {
        if (traces.isEmpty()) {
            return List.of();
        }
        String query =
                "%s | compare(%s, %d)"
                        .formatted(filterOf(pair), filterOf(pair.subList(0, 1)), MAX_VALUES);
        var answer = side.session().metrics(query, side.filter().instant(), traces);
        Caveats all = answer.caveats();
        // A shortened value ends in an ellipsis, and the user has not written this query.
        List<String> limits =
                all.limited().stream()
                        .filter(text -> !text.startsWith("compare() shortened"))
                        .toList();
        warnings.addAll(
                side.session().warnings(new Caveats(all.partial(), limits, all.estimated())));
        return answer.series();
    }

    private static String filterOf(List<Operation> operations) {
        return operations.stream()
                .map(one -> OperationNamer.condition(one.service(), one.name()))
                .map(condition -> operations.size() > 1 ? "(" + condition + ")" : condition)
                .collect(Collectors.joining(" || ", "{ ", " }"));
    }

    private static List<Field> fieldsIn(List<Series> series, String group) {
        Map<String, Long> totals = new TreeMap<>();
        Map<String, List<Value>> values = new HashMap<>();
        for (Series one : series) {
            String type = KeyValues.text(one.labels(), META_TYPE);
            long spans = Math.round(one.values()[0]);
            for (KeyValue label : one.labels()) {
                if (label.getKey().equals(META_TYPE) || spans == 0) {
                    continue;
                }
                if (type.equals(group)) {
                    values.computeIfAbsent(label.getKey(), _ -> new ArrayList<>())
                            .add(valueOf(label, spans));
                } else if (type.equals(group + "_total")) {
                    totals.put(label.getKey(), spans);
                }
            }
        }
        return totals.keySet().stream()
                .map(key -> new Field(key, totals.get(key), values.getOrDefault(key, List.of())))
                .toList();
    }

    private static Value valueOf(KeyValue label, long spans) {
        AnyValue value = label.getValue();
        String text = AttributeFrequencies.textOf(value);
        boolean isKeyword = label.getKey().matches("(span:)?(kind|status)");
        return new Value(
                text,
                switch (value.getValueCase()) {
                    case STRING_VALUE -> isKeyword ? text : MessageNormalizer.literal(text);
                    case INT_VALUE, DOUBLE_VALUE, BOOL_VALUE -> text;
                    default -> null;
                },
                spans);
    }
}
