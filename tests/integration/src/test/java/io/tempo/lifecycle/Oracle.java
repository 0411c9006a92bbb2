package io.tempo.lifecycle;

import io.tempo.lifecycle.ModelSpan.State;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * All spans, and what {@code docs/retention.md} promises of each. A span that is neither {@link
 * #mustBeVisible} nor {@link #mustBeHidden} may be either.
 */
final class Oracle {

    static final Duration BULK_DELETE_DELAY = Duration.ofHours(24);

    /** A block's end can be before the arrival of its spans by the slack and a section's cycle. */
    private static final Duration EARLY = Duration.ofMinutes(10);

    /** A merged block ends up to a compaction window after a span, which a clock may lead too. */
    private static final Duration WINDOW = Duration.ofMinutes(80);

    /** A change takes several passes of periodic tasks, and a long tick runs only one. */
    private static final Duration PASSES = Model.LONG_TICK.multipliedBy(3);

    private final InstantSource clock;
    private final Map<String, List<ModelTrace>> traces = new TreeMap<>();
    private final Map<String, Policy> policies = new TreeMap<>();
    private Instant policiesSince;

    /** The last time at which a deletion delay may have begun, or retention was hindered. */
    private Instant disturbed;

    /** Whether a wrong policy or clock may hide any span until it is corrected. */
    boolean isMistaken;

    /** Spans that a lasting fault of the bucket may keep from being deleted. */
    Predicate<ModelSpan> undeletable = _ -> false;

    Oracle(InstantSource clock) {
        this.clock = clock;
        this.disturbed = clock.instant();
        this.policiesSince = clock.instant();
    }

    void add(ModelTrace trace) {
        traces.computeIfAbsent(trace.tenant, _ -> new ArrayList<>()).add(trace);
    }

    Set<String> tenants() {
        return traces.keySet();
    }

    List<ModelTrace> traces(String tenant) {
        return traces.getOrDefault(tenant, List.of());
    }

    List<ModelSpan> spans(String tenant) {
        return traces(tenant).stream().flatMap(trace -> trace.spans.stream()).toList();
    }

    Stream<ModelSpan> spans() {
        return tenants().stream().flatMap(tenant -> spans(tenant).stream());
    }

    // ---- policies ----

    Policy policy(String tenant) {
        return policies.get(tenant);
    }

    void setPolicy(String tenant, Policy policy) {
        traces.values().forEach(all -> all.forEach(this::noteExpiry));
        policies.put(tenant, policy);
        policiesSince = clock.instant();
        disturb();
    }

    void disturb() {
        disturbed = clock.instant();
    }

    /** When the current policy allows to drop a trace. */
    Instant earliestExpiry(ModelTrace trace) {
        Policy policy = policy(trace.tenant);
        List<ModelSpan> sent = trace.sentSpans();
        if (sent.isEmpty()) {
            return Instant.MAX;
        }
        // The fragments of a scattered trace, or the rest of a damaged one, match by themselves.
        Duration retention =
                trace.isScattered || sent.stream().anyMatch(span -> span.state == State.IN_DOUBT)
                        ? Collections.min(retentionsOfParts(policy, sent))
                        : policy.retention(sent);
        return Collections.min(sent.stream().map(span -> span.earliestArrival).toList())
                .plus(retention)
                .minus(EARLY);
    }

    private static List<Duration> retentionsOfParts(Policy policy, List<ModelSpan> spans) {
        return spans.stream().map(span -> policy.retention(List.of(span))).toList();
    }

    private void noteExpiry(ModelTrace trace) {
        if (trace.expirableSince.isEmpty() && earliestExpiry(trace).isBefore(clock.instant())) {
            trace.expirableSince =
                    Optional.of(Collections.max(List.of(earliestExpiry(trace), policiesSince)));
        }
    }

    /** The longest retention that a fragment with this span can have. */
    private Duration longestRetention(ModelSpan span) {
        Policy policy = policy(span.trace.tenant);
        return Collections.max(
                span.trace.sentSpans().stream()
                        .map(other -> policy.retention(List.of(span, other)))
                        .toList());
    }

    private boolean isOverdue(ModelSpan span, Duration retention, Duration delay) {
        if (span.state == State.UNSENT || span.state == State.QUEUED) {
            return false;
        }
        Instant expiry = span.latestArrival.plus(span.clockError).plus(WINDOW).plus(retention);
        return Collections.max(List.of(expiry, disturbed.plus(delay)))
                .plus(PASSES)
                .isBefore(clock.instant());
    }

    // ---- promises ----

    /** Whether it was acknowledged, and no redaction or policy has allowed to drop it. */
    boolean mustBeKept(ModelSpan span) {
        noteExpiry(span.trace);
        return span.state == State.STORED && span.trace.expirableSince.isEmpty();
    }

    boolean mustBeVisible(ModelSpan span) {
        return mustBeKept(span) && !isMistaken;
    }

    /** A block is hidden at once, but a rewrite without some traces waits for the delay. */
    boolean mustBeHidden(ModelSpan span) {
        return switch (span.state) {
            case UNSENT, HIDDEN, ERASED -> true;
            case QUEUED, STORED, IN_DOUBT ->
                    isOverdue(span, policy(span.trace.tenant).longest(), Duration.ZERO)
                            || isOverdue(span, longestRetention(span), BULK_DELETE_DELAY);
        };
    }

    /** Whether it must be in some object or file, because it has expired too recently. */
    boolean mustBeStored(ModelSpan span, Duration deletionDelay) {
        noteExpiry(span.trace);
        return span.state == State.STORED
                && span.trace
                        .expirableSince
                        .map(since -> since.plus(deletionDelay).isAfter(clock.instant()))
                        .orElse(true);
    }

    boolean mustBeErased(ModelSpan span) {
        if (span.state == State.UNSENT || span.state == State.ERASED) {
            return true;
        }
        return isOverdue(span, longestRetention(span).plus(PASSES), BULK_DELETE_DELAY.plus(PASSES))
                && !undeletable.test(span);
    }
}
