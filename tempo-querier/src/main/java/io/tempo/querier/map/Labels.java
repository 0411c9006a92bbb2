package io.tempo.querier.map;

import io.opentelemetry.proto.common.v1.KeyValue;
import io.tempo.core.traceql.Static;

import java.util.List;

/** The fields by which the map groups spans, in answers and in conditions. */
final class Labels {
    static final String SERVICE = "resource.service.name";
    static final String CALLER = "parent." + SERVICE;
    static final String TARGET = "span:callTarget";
    static final String OUTCOME = "span:callOutcome";

    private Labels() {}

    /** The text of a label or an attribute; "" if there is none. */
    static String text(List<KeyValue> labels, String key) {
        return labels.stream()
                .filter(label -> label.getKey().equals(key))
                .map(label -> label.getValue().getStringValue())
                .findFirst()
                .orElse("");
    }

    /** The TraceQL condition that a field has a text. */
    static String equal(String field, String text) {
        return field + " = " + new Static.StringValue(text).text();
    }
}
