package io.tempo.querier.facts;

import com.google.common.collect.Comparators;

import io.tempo.core.jobs.RowsMessages;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Counts the requests for each value of a field, where a value is a short list of strings. Only the
 * most frequent values are kept, since a message may differ in every request. Not thread-safe.
 */
public final class ValueCounts {
    /**
     * When there are more than twice this many values, only this many of the most frequent are
     * kept.
     */
    private static final int KEPT = 100;

    private static final int VALUE_BYTES = 160;

    private static final Comparator<Map.Entry<List<String>, Double>> MOST_FIRST =
            Map.Entry.<List<String>, Double>comparingByValue()
                    .reversed()
                    .thenComparing(
                            Map.Entry::getKey,
                            Comparators.lexicographical(Comparator.<String>naturalOrder()));

    private Map<List<String>, Double> counts = new HashMap<>(2);
    private boolean isComplete = true;
    private long textBytes;

    void add(List<String> value, double requests) {
        int before = counts.size();
        counts.merge(value, requests, Double::sum);
        if (counts.size() > before) {
            textBytes += length(value);
        }
        if (counts.size() > 2 * KEPT) {
            keep(KEPT);
        }
    }

    /** Drops all but the {@code count} most frequent values. */
    void keep(int count) {
        if (counts.size() > count) {
            List<Map.Entry<List<String>, Double>> kept = mostFirst().subList(0, count);
            counts = HashMap.newHashMap(count);
            textBytes = 0;
            kept.forEach(value -> add(value.getKey(), value.getValue()));
            isComplete = false;
        }
    }

    void markIncomplete() {
        isComplete = false;
    }

    private static long length(List<String> value) {
        long length = 0;
        for (String text : value) {
            length += text.length();
        }
        return length;
    }

    void add(ValueCounts other, double weight) {
        other.counts.forEach((value, requests) -> add(value, weight * requests));
        isComplete &= other.isComplete;
    }

    void scale(double factor) {
        counts.replaceAll((_, requests) -> factor * requests);
    }

    /**
     * Returns the values with their request counts, the most frequent first. Ties are sorted by
     * value.
     */
    public List<Map.Entry<List<String>, Double>> mostFirst() {
        List<Map.Entry<List<String>, Double>> sorted = new ArrayList<>(counts.size());
        counts.forEach((value, requests) -> sorted.add(Map.entry(value, requests)));
        sorted.sort(MOST_FIRST);
        return sorted;
    }

    /** Returns whether no value was dropped. Otherwise the counts are lower bounds. */
    public boolean isComplete() {
        return isComplete;
    }

    /** Returns the total number of requests over the values that were kept. */
    public double total() {
        return counts.values().stream().mapToDouble(Double::doubleValue).sum();
    }

    long memoryBytes() {
        return (long) VALUE_BYTES * counts.size() + textBytes;
    }

    RowsMessages.Values toMessage() {
        RowsMessages.Values.Builder message =
                RowsMessages.Values.newBuilder().setIsComplete(isComplete);
        counts.forEach((value, requests) ->
                message.addValuesBuilder().addAllTexts(value).setRequests(requests));
        return message.build();
    }

    static ValueCounts of(RowsMessages.Values message) {
        ValueCounts counts = new ValueCounts();
        counts.isComplete = message.getIsComplete();
        message.getValuesList()
                .forEach(value ->
                        counts.add(List.copyOf(value.getTextsList()), value.getRequests()));
        return counts;
    }
}
