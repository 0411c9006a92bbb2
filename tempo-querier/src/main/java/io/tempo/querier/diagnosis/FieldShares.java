package io.tempo.querier.diagnosis;

import com.google.common.base.Ascii;
import com.google.common.collect.LinkedHashMultiset;
import com.google.common.collect.Multiset;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.search.SpanMatch;
import io.tempo.core.search.SpanSetMatch;
import io.tempo.core.search.TraceMatch;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Counts in how many traces of a sample each value of an attribute occurs, by service. */
final class FieldShares {

    static final int SAMPLE_SIZE = 500;
    static final int SPANS_PER_TRACE = 50;

    private static final int MAX_VALUES = 5;
    private static final int MAX_VALUE_LENGTH = 200;

    /** A distinctive value is in at least so many requests, and more frequent by this share. */
    private static final int MIN_REQUESTS = 5;

    private static final double MIN_EXCESS = 0.2;

    private final Map<Place, Multiset<AnyValue>> values = new LinkedHashMap<>();
    private final Multiset<Place> traces = LinkedHashMultiset.create();

    private record Place(String service, String key) {}

    private FieldShares(Sample sample) {
        sample.traces().forEach(this::add);
    }

    /**
     * The fields of the requests that are hit; those without a role only if they are distinctive.
     */
    static List<ErrorImpact.Field> compare(
            List<ExamplePaths.Field> fields, Sample hit, Sample others) {
        FieldShares ofHit = new FieldShares(hit);
        FieldShares ofOthers = new FieldShares(others);
        double weight =
                WeightedTrace.in(hit).stream()
                        .mapToDouble(WeightedTrace::weight)
                        .average()
                        .orElse(1);
        List<ErrorImpact.Field> compared = new ArrayList<>();
        for (ExamplePaths.Field field : fields) {
            for (Place place : ofHit.values.keySet()) {
                if (place.key().equals(field.key())) {
                    ErrorImpact.Field one = ofHit.compare(field, place, ofOthers, weight);
                    if (one.distinctive() || field.role() != FieldRole.OTHER) {
                        compared.add(one);
                    }
                }
            }
        }
        return compared;
    }

    private void add(TraceMatch trace) {
        Set<Place> places = new HashSet<>();
        Set<Map.Entry<Place, AnyValue>> seen = new HashSet<>();
        for (SpanSetMatch set : trace.spanSets()) {
            for (SpanMatch span : set.spans()) {
                String service = ExamplePaths.textOf(span.attributes(), TraceTable.SERVICE_NAME);
                for (KeyValue attribute : span.attributes()) {
                    Place place = new Place(service, attribute.getKey());
                    AnyValue value = attribute.getValue();
                    if (!textOf(value).isEmpty() && seen.add(Map.entry(place, value))) {
                        values.computeIfAbsent(place, _ -> LinkedHashMultiset.create()).add(value);
                        places.add(place);
                    }
                }
            }
        }
        traces.addAll(places);
    }

    private ErrorImpact.Field compare(
            ExamplePaths.Field field, Place place, FieldShares others, double weight) {
        Multiset<AnyValue> counts = values.get(place);
        List<AnyValue> distinctive =
                counts.elementSet().stream()
                        .filter(value -> isDistinctive(place, value, others))
                        .toList();
        List<ErrorImpact.Value> shown =
                counts.elementSet().stream()
                        .sorted(
                                Comparator.<AnyValue, Boolean>comparing(distinctive::contains)
                                        .thenComparingInt(counts::count)
                                        .reversed())
                        .limit(MAX_VALUES)
                        .map(value -> describe(place, value, others, weight))
                        .toList();
        return new ErrorImpact.Field(
                field.text(),
                place.service(),
                field.role().word(),
                counts.elementSet().size(),
                !distinctive.isEmpty(),
                shown);
    }

    private boolean isDistinctive(Place place, AnyValue value, FieldShares others) {
        return count(place, value) >= MIN_REQUESTS
                && others.traces.contains(place)
                && share(place, value) - others.share(place, value) >= MIN_EXCESS
                && new RankTest()
                        .add(flags(place, value), others.flags(place, value))
                        .confirms(1, values.get(place).elementSet().size());
    }

    private ErrorImpact.Value describe(
            Place place, AnyValue value, FieldShares others, double weight) {
        String text = textOf(value);
        return new ErrorImpact.Value(
                Ascii.truncate(text, MAX_VALUE_LENGTH, "…"),
                value.hasStringValue() ? Masks.literal(text) : text,
                Math.round(count(place, value) * weight),
                Figures.rounded(share(place, value)),
                others.traces.contains(place) ? Figures.rounded(others.share(place, value)) : null);
    }

    private int count(Place place, AnyValue value) {
        return values.containsKey(place) ? values.get(place).count(value) : 0;
    }

    /** Of the traces that have the attribute. */
    private double share(Place place, AnyValue value) {
        return (double) count(place, value) / traces.count(place);
    }

    private double[] flags(Place place, AnyValue value) {
        return RankTest.flags(count(place, value), traces.count(place));
    }

    /** "" for values that do not name anybody, such as floats and arrays. */
    private static String textOf(AnyValue value) {
        if (value.hasIntValue()) {
            return Long.toString(value.getIntValue());
        }
        return value.hasBoolValue()
                ? Boolean.toString(value.getBoolValue())
                : value.getStringValue();
    }
}
