package io.tempo.metricsgen.remotewrite;

import io.tempo.metricsgen.series.Labels;
import io.tempo.metricsgen.series.SymbolTable;

import java.util.List;
import java.util.TreeMap;

/** Applies a remote write receiver's relabelling rules to the labels of series. Not thread-safe. */
final class RelabelledSeries {

    private final List<RelabelRule> rules;
    private SymbolTable texts = new SymbolTable();

    RelabelledSeries(List<RelabelRule> rules) {
        this.rules = rules;
    }

    /** Clears the labels returned so far. */
    void begin() {
        texts = new SymbolTable();
    }

    /** New labels; null if the series is left out. */
    Labels of(Labels labels) {
        TreeMap<String, String> byName = new TreeMap<>();
        for (int i = 0; i < labels.size(); i++) {
            byName.put(labels.texts().text(labels.name(i)), labels.texts().text(labels.value(i)));
        }
        for (RelabelRule rule : rules) {
            if (!rule.apply(byName)) {
                return null;
            }
        }
        if (byName.isEmpty()) {
            return null;
        }
        int[] pairs = new int[2 * byName.size()];
        int at = 0;
        for (var label : byName.entrySet()) {
            pairs[at++] = texts.intern(label.getKey());
            pairs[at++] = texts.intern(label.getValue());
        }
        return new Labels(texts, pairs);
    }
}
