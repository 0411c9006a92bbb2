package io.tempo.lifecycle;

import static io.tempo.lifecycle.Mismatch.require;
import static io.tempo.lifecycle.Queries.series;

import io.tempo.lifecycle.ModelSpan.State;
import io.tempo.simulation.Client.Response;

import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;

/**
 * The spans of a tenant that a scan finds at one moment, checked against the oracle.
 *
 * <p>The oracle leaves some spans open, such as those that are about to expire. This list decides
 * them, so that the results of all other queries can be compared exactly.
 */
final class VisibleSpans {

    /** The tenant's spans and log records, visible or not. */
    final List<ModelSpan> all;

    private final Model model;
    private final Oracle oracle;
    private final Set<ModelSpan> visible = new HashSet<>();
    private final Set<ModelSpan> unknown = new HashSet<>();

    /** Whether all faults have ended and background work has caught up, so nothing is marked. */
    private final boolean isAtRest;

    private VisibleSpans(Model model, List<ModelSpan> all, boolean isAtRest) {
        this.model = model;
        this.oracle = model.oracle;
        this.all = all;
        this.isAtRest = isAtRest;
    }

    /** Lists the visible spans, and fails if one is lost, doubled or not hidden. */
    static VisibleSpans scan(Model model, Queries queries, String tenant, boolean isAtRest) {
        VisibleSpans spans = new VisibleSpans(model, model.oracle.spans(tenant), isAtRest);
        spans.list(queries);
        return spans;
    }

    /** Whether another scan finds other spans. */
    boolean haveChanged(Queries queries) {
        VisibleSpans again = new VisibleSpans(model, all, isAtRest);
        again.list(queries);
        return !again.visible.equals(visible);
    }

    private void list(Queries queries) {
        Map<String, Double> counts = new HashMap<>();
        List<Response> responses = new ArrayList<>();
        responses.add(
                queries.instant("{ } | count_over_time() by (span.value) with (index=false)", 1));
        if (all.stream().anyMatch(span -> span.isLogRecord)) {
            responses.add(
                    queries.instant(
                            "{ event.exception.type = \"NoAccount\" } | count_over_time()"
                                    + " by (event.exception.message) with (index=false)",
                            1));
        }
        responses.forEach(response -> counts.putAll(series(response)));
        // Metrics end at the current time, so later spans are looked up by their trace.
        Instant now = Instant.ofEpochSecond(queries.nowSecond);
        Map<ModelTrace, Response> lookups = new HashMap<>();
        for (ModelSpan span : all) {
            if (span.state != State.UNSENT && span.start.isAfter(now)) {
                // By default, a lookup omits a record whose span has not arrived.
                Response trace =
                        lookups.computeIfAbsent(
                                span.trace, t -> queries.lookUp(t, "log_records", "spans"));
                model.coverage.addIf(
                        span.isLogRecord && span.parent.state == State.UNSENT,
                        Mechanism.LOOKUP_OF_RECORD_WITHOUT_SPAN);
                boolean isOnlyPinned = model.pins.mayShow(span) && oracle.mustBeHidden(span);
                counts.put(
                        span.value, trace.body().contains(span.value) && !isOnlyPinned ? 1.0 : 0);
                // A lookup also reads the blocks that have just expired.
                if (!oracle.mustBeVisible(span)) {
                    unknown.add(span);
                }
            }
        }
        responses.addAll(lookups.values());
        Warnings warnings = warningsOf(responses);
        Predicate<ModelSpan> mayLack = warnings.explainAbsence(model);
        for (ModelSpan span : all) {
            double count = counts.getOrDefault(span.value, 0.0);
            counts.remove(span.value);
            int most = warnings.mostCopies(model, span);
            require(count <= most, "doubled", "%.0f of %s; %s", count, span, warnings);
            require(count == 0 || !oracle.mustBeHidden(span), "not hidden", "%s", span);
            if (count > 0) {
                found(span);
            } else if (span.state != State.UNSENT && mayLack.test(span)) {
                unknown.add(span);
            } else {
                require(!oracle.mustBeVisible(span), "lost", "%s; %s", span, warnings);
            }
        }
        require(counts.isEmpty(), "unknown spans", "%s", counts);
    }

    private void found(ModelSpan span) {
        visible.add(span);
        if (span.state == State.QUEUED) {
            span.state = State.STORED;
            span.latestArrival = model.now();
        }
    }

    /** The warnings of some responses, of which there must be none at rest. */
    Warnings warningsOf(List<Response> responses) {
        Warnings warnings = Warnings.of(responses);
        if (all.stream().anyMatch(span -> Warnings.unmarkedRepeats(model, span) > 0)) {
            // The oracle allows these copies anyway, and they stay until their blocks are merged.
            warnings = warnings.withoutRetries();
        }
        if (isAtRest && !warnings.isEmpty()) {
            throw new AssertionError("marked at rest: " + warnings);
        }
        model.coverage.addIf(!warnings.isEmpty(), Mechanism.PARTIAL_RESULTS);
        return warnings;
    }

    boolean contains(ModelSpan span) {
        return visible.contains(span);
    }

    /** As {@link #contains}, but false for a log record. */
    boolean containsSpan(ModelSpan span) {
        return visible.contains(span) && !span.isLogRecord;
    }

    /** Whether the scan could not tell if a span is visible. */
    boolean isUnknown(ModelSpan span) {
        return unknown.contains(span);
    }

    /** The matching spans of a range, which includes its end but not its start. */
    List<ModelSpan> between(long startSecond, long endSecond, Predicate<ModelSpan> filter) {
        Instant end = Instant.ofEpochSecond(endSecond);
        model.coverage.addIf(
                visible.stream().anyMatch(span -> span.start.equals(end)),
                Mechanism.SPAN_AT_END_OF_RANGE);
        return all.stream()
                .filter(span -> span.start.isAfter(Instant.ofEpochSecond(startSecond)))
                .filter(span -> !span.start.isAfter(end))
                .filter(this::containsSpan)
                .filter(filter)
                .toList();
    }

    /** The matching spans of a diagnosis route's range, which includes all of its last second. */
    List<ModelSpan> throughSecond(long startSecond, long lastSecond, Predicate<ModelSpan> filter) {
        return between(
                startSecond,
                lastSecond + 1,
                filter.and(span -> span.start.getEpochSecond() <= lastSecond));
    }

    /**
     * Whether a span of a range is dated before the range, because the sender's clock is ahead or
     * the server's behind. A query finds such a span only if its range also includes that date.
     */
    boolean hasEarlyArrival(long startSecond, long endSecond) {
        return between(startSecond, endSecond, _ -> true).stream()
                .map(oracle.wrongClocks::earliestDate)
                .anyMatch(arrival -> arrival.getEpochSecond() < startSecond);
    }
}
