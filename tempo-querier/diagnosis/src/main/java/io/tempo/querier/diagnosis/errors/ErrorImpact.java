package io.tempo.querier.diagnosis.errors;

import io.tempo.querier.diagnosis.SampleSize;

import java.util.List;

/**
 * Describes who is affected by a group of errors, such as one tenant or one version.
 *
 * @param text a summary in one line
 * @param sample the sampled requests that have the error
 * @param others the sampled requests of the same root operations that do not have the error
 * @param fields the compared attributes, distinctive ones first
 * @param parts the groups that {@code group} adds up, if several were asked for; otherwise empty
 * @param stackTraces those with different frames in a sample of the traces, the most frequent first
 */
public record ErrorImpact(
        ErrorReport.Group group,
        String text,
        SampleSize sample,
        SampleSize others,
        List<Field> fields,
        List<ErrorReport.Group> parts,
        List<StackTrace> stackTraces,
        List<String> warnings) {

    /**
     * A stack trace, from the newest sampled trace that has its frames.
     *
     * @param traces the number of sampled traces with these frames
     */
    public record StackTrace(String text, String traceID, String spanID, int traces) {}

    /**
     * An attribute of the failed spans or of their ancestors.
     *
     * @param key the attribute's name in TraceQL
     * @param service "" for the tenants and users of an impact, which are those of all services
     * @param role tenant, user, version, pod or other
     * @param distinct the number of its distinct values among the requests with the error
     * @param distinctive whether the first value is significantly more frequent than among the
     *     requests without the error
     */
    public record Field(
            String key,
            String service,
            String role,
            int distinct,
            boolean distinctive,
            List<Value> values) {}

    /**
     * One value of an attribute, with its share of the requests that have the error and of the
     * other requests.
     *
     * @param literal the value in TraceQL syntax
     * @param othersShare null if none of the other requests has the attribute
     */
    public record Value(
            String value, String literal, long requests, double share, Double othersShare) {}
}
