package io.tempo.querier.api;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.querier.api.mcp.ResponseTruncator;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.stream.Stream;

/**
 * Shortens the JSON response of a metrics query so that each remaining series still covers the
 * whole time range. Sizes are those of {@link ResponseTruncator#sizeOf}.
 */
final class SeriesShortener {

    /** The size of a sample whose value has all digits, with the comma after it. */
    private static final int SAMPLE_BYTES = 68;

    /** Room for the fields that say how a response was shortened. */
    private static final int NOTICE_BYTES = 400;

    /** Exemplars get at most one part in this many of a response that is too large. */
    private static final int EXEMPLAR_PARTS = 10;

    private SeriesShortener() {}

    /**
     * Leaves a response that is too large only a few exemplars: first the newest of each series,
     * then the second newest, and so on.
     */
    static void thinExemplars(ObjectNode response, int maxBytes) {
        if (ResponseTruncator.sizeOf(response) <= maxBytes) {
            return;
        }
        record Ranked(ArrayNode list, JsonNode exemplar, int rank) {}
        List<Ranked> all = new ArrayList<>();
        for (JsonNode series : response.path("series")) {
            if (series.get("exemplars") instanceof ArrayNode list) {
                List<JsonNode> newestFirst =
                        list.valueStream()
                                .sorted(
                                        Comparator.comparingLong(
                                                one -> -one.path("timestampMs").asLong()))
                                .toList();
                for (int rank = 0; rank < newestFirst.size(); rank++) {
                    all.add(new Ranked(list, newestFirst.get(rank), rank));
                }
                list.removeAll();
            }
        }
        all.sort(Comparator.comparingInt(Ranked::rank));
        int room = maxBytes / EXEMPLAR_PARTS;
        int omitted = 0;
        for (Ranked one : all) {
            room -= ResponseTruncator.sizeOf(one.exemplar) + 1;
            if (room < 0) {
                omitted++;
            } else {
                one.list.insert(0, one.exemplar);
            }
        }
        if (omitted > 0) {
            ResponseTruncator.addNotice(response, omitted + " of " + all.size() + " exemplars");
        }
    }

    /**
     * Returns in how many steps all series of a response would fit, which may be 0.
     *
     * @param steps the steps of the response, which are returned if it fits
     */
    static int fittingSteps(ObjectNode response, int steps, int maxBytes) {
        long fixed = ResponseTruncator.sizeOf(response);
        if (fixed <= maxBytes) {
            return steps;
        }
        List<JsonNode> samples =
                response.path("series").valueStream().map(one -> one.path("samples")).toList();
        fixed += NOTICE_BYTES - samples.stream().mapToLong(ResponseTruncator::sizeOf).sum();
        for (int fewer = steps - 1; fewer > 0; fewer--) {
            // Aligning the steps can add two. A series has no sample where it has no value.
            int most = fewer + 2;
            long count = samples.stream().mapToLong(one -> Math.min(most, one.size())).sum();
            if (fixed + SAMPLE_BYTES * count <= maxBytes) {
                return fewer;
            }
        }
        return 0;
    }

    /**
     * Leaves out series until a response fits. Those with the largest values stay, and come first.
     * The response may be in the short form, or that of an instant query.
     */
    static void keepLargest(ObjectNode response, int maxBytes) {
        if (ResponseTruncator.sizeOf(response) <= maxBytes
                || !(response.get("series") instanceof ArrayNode series)) {
            return;
        }
        IdentityHashMap<JsonNode, Double> peaks = new IdentityHashMap<>();
        series.forEach(one -> peaks.put(one, peakOf(one)));
        List<JsonNode> largestFirst =
                series.valueStream()
                        .sorted(Comparator.comparingDouble(one -> -peaks.get(one)))
                        .toList();
        series.removeAll();
        int room = maxBytes - NOTICE_BYTES - ResponseTruncator.sizeOf(response);
        for (JsonNode one : largestFirst) {
            room -= ResponseTruncator.sizeOf(one) + 1;
            // A first series that is too large by itself is shortened by the general limit.
            if (room < 0 && !series.isEmpty()) {
                break;
            }
            series.add(one);
        }
        if (series.size() < largestFirst.size()) {
            ResponseTruncator.addNotice(
                    response,
                    "%d of %d series (those with the largest values were kept)"
                            .formatted(largestFirst.size() - series.size(), largestFirst.size()));
        }
    }

    /** The peak rather than the mean, so that a series with a short outage stays. */
    private static double peakOf(JsonNode series) {
        return Stream.of(
                        Stream.of(series.path("value")),
                        series.path("values").valueStream(),
                        series.path("samples").valueStream().map(sample -> sample.path("value")))
                .flatMap(values -> values)
                .mapToDouble(value -> Math.abs(value.asDouble()))
                .filter(value -> !Double.isNaN(value))
                .max()
                .orElse(0);
    }
}
