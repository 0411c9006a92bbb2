package io.tempo.querier.diagnosis.errors;

import com.google.common.base.Ascii;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.names.MessageNormalizer;
import io.tempo.core.otlp.KeyValues;
import io.tempo.core.search.SpanMatch;
import io.tempo.core.search.SpanSetMatch;
import io.tempo.querier.diagnosis.WeightedTrace;
import io.tempo.querier.diagnosis.statistics.RankSumStatistic;
import io.tempo.querier.facts.ReportNumbers;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Compares attribute values between a sample of affected traces and a sample of other traces. For
 * each service and attribute, it counts the traces in which each value occurs. For example, it
 * finds that 95% of the failed requests have version 2.1, but only 10% of the others.
 */
public final class AttributeFrequencies {

    private static final int MAX_VALUES = 5;
    private static final int MAX_VALUE_LENGTH = 200;

    /**
     * A value is reported as typical of the affected traces only if at least this many have it, and
     * its share exceeds that among the other traces by {@link #MIN_EXCESS}.
     */
    private static final int MIN_REQUESTS = 5;

    private static final double MIN_EXCESS = 0.2;

    private static final Tally NONE = new Tally();

    private final Map<Place, Map<Value, Tally>> values = new LinkedHashMap<>();
    private final Map<Place, Tally> traces = new HashMap<>();

    /** The keys whose values are counted across all services. */
    private final Set<String> ofRequests;

    /**
     * A number of sampled traces, with the sum of their weights and the sum of their squared
     * weights.
     */
    private static final class Tally {
        private int traces;
        private double requests;
        private double squares;
        private int lastTrace = -1;

        /** Counts a trace once, however many of its spans in a row are added. */
        void add(int trace, double weight) {
            if (trace != lastTrace) {
                lastTrace = trace;
                traces++;
                requests += weight;
                squares += weight * weight;
            }
        }

        /** Returns the size of an unweighted sample with the same precision (Kish, 1965). */
        double effectiveSize() {
            return requests * requests / squares;
        }
    }

    private record Place(String service, String key) {}

    /**
     * An attribute's value as text. A protobuf message is several times as slow to hash and
     * compare.
     */
    private record Value(String text, AnyValue.ValueCase type) {}

    private AttributeFrequencies(List<WeightedTrace> sample, Set<String> ofRequests) {
        this.ofRequests = ofRequests;
        for (int trace = 0; trace < sample.size(); trace++) {
            add(trace, sample.get(trace));
        }
    }

    /**
     * Compares the attributes of the affected traces with those of the others. An attribute that
     * names no tenant, user, version or pod is returned only if one of its values is significantly
     * more frequent in the affected traces. Tenants and users are counted across services, since
     * each caller knows only its own.
     */
    static List<ErrorImpact.Field> compare(
            List<ExamplePaths.Field> fields, List<WeightedTrace> hit, List<WeightedTrace> others) {
        Set<String> users =
                fields.stream()
                        .filter(one ->
                                one.role() == AttributeRole.TENANT
                                        || one.role() == AttributeRole.USER)
                        .map(ExamplePaths.Field::key)
                        .collect(Collectors.toSet());
        return compare(
                fields,
                new AttributeFrequencies(hit, users),
                new AttributeFrequencies(others, users));
    }

    private static List<ErrorImpact.Field> compare(
            List<ExamplePaths.Field> fields,
            AttributeFrequencies ofHit,
            AttributeFrequencies ofOthers) {
        List<ErrorImpact.Field> compared = new ArrayList<>();
        for (ExamplePaths.Field field : fields) {
            for (Place place : ofHit.values.keySet()) {
                if (place.key().equals(field.key())) {
                    ErrorImpact.Field one = ofHit.compare(field, place, ofOthers);
                    if (one.distinctive() || field.role() != AttributeRole.OTHER) {
                        compared.add(one);
                    }
                }
            }
        }
        return compared;
    }

    /**
     * Returns the attributes with a value that is significantly more frequent in {@code hit} than
     * in {@code others}, the largest difference first.
     */
    public static Stream<ErrorImpact.Field> distinctive(
            List<ExamplePaths.Field> fields, List<WeightedTrace> hit, List<WeightedTrace> others) {
        return compare(
                        fields,
                        new AttributeFrequencies(hit, Set.of()),
                        new AttributeFrequencies(others, Set.of()))
                .stream()
                .filter(ErrorImpact.Field::distinctive)
                .sorted(
                        Comparator.comparingDouble(field ->
                                field.values().getFirst().othersShare()
                                        - field.values().getFirst().share()));
    }

    private void add(int trace, WeightedTrace request) {
        for (SpanSetMatch set : request.trace().spanSets()) {
            for (SpanMatch span : set.spans()) {
                String service = KeyValues.text(span.attributes(), TraceTable.SERVICE_NAME);
                for (KeyValue attribute : span.attributes()) {
                    Value value =
                            new Value(
                                    nameOf(attribute.getValue()),
                                    attribute.getValue().getValueCase());
                    if (!value.text.isEmpty()) {
                        String key = attribute.getKey();
                        Place place = new Place(ofRequests.contains(key) ? "" : service, key);
                        values.computeIfAbsent(place, _ -> new LinkedHashMap<>())
                                .computeIfAbsent(value, _ -> new Tally())
                                .add(trace, request.weight());
                        traces.computeIfAbsent(place, _ -> new Tally())
                                .add(trace, request.weight());
                    }
                }
            }
        }
    }

    private ErrorImpact.Field compare(
            ExamplePaths.Field field, Place place, AttributeFrequencies others) {
        Map<Value, Tally> counts = values.get(place);
        List<Value> distinctive =
                counts.keySet().stream()
                        .filter(value -> isDistinctive(place, value, others))
                        .toList();
        List<ErrorImpact.Value> shown =
                counts.keySet().stream()
                        .sorted(
                                Comparator.<Value, Boolean>comparing(distinctive::contains)
                                        .thenComparingDouble(value -> counts.get(value).requests)
                                        .reversed())
                        .limit(
                                ofRequests.contains(place.key())
                                        ? ImpactSearch.MAX_LISTED
                                        : MAX_VALUES)
                        .map(value -> describe(place, value, others))
                        .toList();
        return new ErrorImpact.Field(
                field.text(),
                place.service(),
                field.role().word(),
                counts.size(),
                !distinctive.isEmpty(),
                shown);
    }

    private boolean isDistinctive(Place place, Value value, AttributeFrequencies others) {
        return count(place, value).traces >= MIN_REQUESTS
                && others.traces.containsKey(place)
                && share(place, value) - others.share(place, value) >= MIN_EXCESS
                && new RankSumStatistic()
                        .addShares(
                                traces.get(place).effectiveSize(),
                                share(place, value),
                                others.traces.get(place).effectiveSize(),
                                others.share(place, value))
                        .confirms(1, values.get(place).size());
    }

    private ErrorImpact.Value describe(Place place, Value value, AttributeFrequencies others) {
        String text = value.text;
        return new ErrorImpact.Value(
                Ascii.truncate(text, MAX_VALUE_LENGTH, "…"),
                value.type == AnyValue.ValueCase.STRING_VALUE
                        ? MessageNormalizer.literal(text)
                        : text,
                Math.round(count(place, value).requests),
                ReportNumbers.rounded(share(place, value)),
                others.traces.containsKey(place)
                        ? ReportNumbers.rounded(others.share(place, value))
                        : null);
    }

    private Tally count(Place place, Value value) {
        return values.getOrDefault(place, Map.of()).getOrDefault(value, NONE);
    }

    /** Returns the share of a value among the traces that have the attribute. */
    private double share(Place place, Value value) {
        return count(place, value).requests / traces.get(place).requests;
    }

    /**
     * Returns a value as text; "" for floats and arrays, which do not identify a tenant, user or
     * version.
     */
    private static String nameOf(AnyValue value) {
        return value.hasDoubleValue() || value.hasArrayValue() ? "" : textOf(value);
    }

    /**
     * Returns an attribute value as responses show it. The elements of an array are in brackets.
     */
    public static String textOf(AnyValue value) {
        return switch (value.getValueCase()) {
            case INT_VALUE -> Long.toString(value.getIntValue());
            case DOUBLE_VALUE -> Double.toString(value.getDoubleValue());
            case BOOL_VALUE -> Boolean.toString(value.getBoolValue());
            case ARRAY_VALUE ->
                    value.getArrayValue().getValuesList().stream()
                            .map(AttributeFrequencies::textOf)
                            .collect(Collectors.joining(", ", "[", "]"));
            default -> value.getStringValue();
        };
    }
}
