package io.tempo.querier.diagnosis.errors;

import io.tempo.querier.diagnosis.SampleSize;

import java.util.List;

/**
 * Who is hit by a group of errors.
 *
 * @param text the answer in one line
 * @param sample the requests with the error
 * @param others requests of the same root operations without it
 * @param fields distinctive ones first
 */
public record ErrorImpact(
        ErrorReport.Group group,
        String text,
        SampleSize sample,
        SampleSize others,
        List<Field> fields,
        List<String> warnings) {

    /**
     * An attribute of the failed spans or of those above them.
     *
     * @param key its name in TraceQL
     * @param role tenant, user, version, pod or other
     * @param distinct the number of its values among the requests with the error
     * @param distinctive whether the first value is more frequent than among the others, beyond
     *     chance
     */
    public record Field(
            String key,
            String service,
            String role,
            int distinct,
            boolean distinctive,
            List<Value> values) {}

    /**
     * A value of a field.
     *
     * @param literal the value in TraceQL
     * @param othersShare null if none of the other requests has the field
     */
    public record Value(
            String value, String literal, long requests, double share, Double othersShare) {}
}
