package io.tempo.querier.diagnosis.map;

import io.tempo.core.traceql.Static;

/** The TraceQL fields by which the service map groups spans and selects them. */
final class ServiceMapFields {
    static final String SERVICE = "span:service";
    static final String CALLER = "span:parentService";
    static final String TARGET = "span:callTarget";
    static final String OUTCOME = "span:callOutcome";

    private ServiceMapFields() {}

    /** Returns the TraceQL condition that a field equals a string. */
    static String equal(String field, String text) {
        return field + " = " + new Static.StringValue(text).text();
    }
}
