package io.tempo.backend.scheduler.redaction;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toSet;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.backend.job.RedactionSelector;
import io.tempo.backend.redaction.Redaction;
import io.tempo.backend.redaction.RedactionSelectorStore;
import io.tempo.core.files.FileFailure;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.otlp.TraceCombiner;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.pins.Pin;
import io.tempo.core.storage.pins.PinStore;
import io.tempo.core.traceql.engine.TraceQlEvaluationException;

import java.io.IOException;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Finds and removes the pins that one redaction covers. It lists the store itself, since a polled
 * list may lack new pins. It includes uncommitted pins, since their writers may be about to commit
 * them. Not thread-safe.
 */
final class RedactedPins {

    private final PinStore pins;
    private final RedactionSelectorStore selectors;
    private final TenantId tenant;
    private final RedactionSelector traces;

    /** Whether the pins of a trace match, so that a retry reads only those that have failed. */
    private final Map<List<Pin>, Boolean> verdicts = new HashMap<>();

    /**
     * The result of a search.
     *
     * @param unreadable a message for each trace whose pins could not be searched
     */
    record Found(List<TraceId> traces, List<String> unreadable) {}

    RedactedPins(BlockStore store, TenantId tenant, RedactionSelector traces) {
        this.pins = store.pins();
        this.selectors = new RedactionSelectorStore(store.objects());
        this.tenant = tenant;
        this.traces = traces;
    }

    /** Finds the pinned traces that the redaction selects, each with the spans of all its pins. */
    Found search(Redaction redaction) throws IOException {
        Found found = new Found(new ArrayList<>(), new ArrayList<>());
        Set<TraceId> named = Set.copyOf(traces.traceIds());
        for (List<Pin> ofTrace :
                pins.list(tenant).stream().collect(groupingBy(Pin::trace)).values()) {
            TraceId trace = ofTrace.getFirst().trace();
            try {
                if ((traces.query() != null || named.contains(trace))
                        && (!traces.needsSearch() || matches(redaction, ofTrace))) {
                    found.traces.add(trace);
                }
            } catch (IOException | TraceQlEvaluationException e) {
                found.unreadable.add(
                        "the pin of trace %s cannot be searched; repair it, or unpin the trace: %s"
                                .formatted(trace.toHex(), FileFailure.describe(e)));
            }
        }
        return found;
    }

    private boolean matches(Redaction redaction, List<Pin> ofTrace) throws IOException {
        if (!verdicts.containsKey(ofTrace)) {
            TraceCombiner combiner = new TraceCombiner(0);
            for (Pin pin : ofTrace) {
                combiner.add(TracesData.parseFrom(pins.otlp(pin).orElse(new byte[0])));
            }
            verdicts.put(ofTrace, redaction.withoutLaterTraces(traces).selects(combiner.copy()));
        }
        return verdicts.get(ofTrace);
    }

    /**
     * Deletes pins of the traces that the redaction names, or has found in blocks or in pins.
     *
     * @param keepsCommitted whether to keep the committed pins, with their other versions
     * @return the number of traces that had such pins
     */
    int delete(Redaction redaction, boolean keepsCommitted) throws IOException {
        List<Pin> all = new ArrayList<>(pins.list(tenant));
        if (keepsCommitted) {
            Set<String> kept =
                    all.stream().filter(Pin::isCommitted).map(Pin::lineage).collect(toSet());
            all.removeIf(pin -> kept.contains(pin.lineage()));
        }
        Set<TraceId> chosen =
                selectors.chosen(redaction, traces, all.stream().map(Pin::trace).collect(toSet()));
        for (Pin pin : all) {
            if (chosen.contains(pin.trace())) {
                pins.delete(pin);
            }
        }
        return chosen.size();
    }
}
