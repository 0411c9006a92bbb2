package io.tempo.benchmarks;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.net.URLEncoder;

/**
 * A request over a time range.
 *
 * @param path with a {@code ?} and any parameters but the query and the time range
 * @param query TraceQL; empty if the request has none
 * @param results JSON pointer to the list that the answer consists of
 * @param findsSome whether that list must have elements, or must be empty
 */
record TimeRangeQuery(String name, String path, String query, String results, boolean findsSome) {

    /** The request's path and parameters, for a range in unix seconds. */
    String uri(long start, long end) {
        String uri = path + "start=" + start + "&end=" + end;
        return query.isEmpty() ? uri : uri + "&q=" + URLEncoder.encode(query, UTF_8);
    }
}
