package io.tempo.querier.diagnosis.map;

import io.tempo.core.traceql.Static;

/** The fields by which the map groups spans, in answers and in conditions. */
final class MapFields {
    static final String SERVICE = "span:service";
    static final String CALLER = "span:parentService";
    static final String TARGET = "span:callTarget";
    static final String OUTCOME = "span:callOutcome";

    private MapFields() {}

    /** The TraceQL condition that a field has a text. */
    static String equal(String field, String text) {
        return field + " = " + new Static.StringValue(text).text();
    }
}
