package io.tempo.lifecycle;

import static com.google.common.collect.Comparators.max;
import static com.google.common.collect.Comparators.min;

import io.tempo.lifecycle.ModelSpan.State;

import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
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
    static final Duration WINDOW = Duration.ofMinutes(80);

    /**
     * Retention or its job changes the bucket, the scheduler lists it, and others read its index.
     */
    private static final int PASSES_TO_HIDE = 3;

    /** Then the files and the indexes with their values are deleted. */
    private static final int PASSES_TO_ERASE = 5;

    final WrongClocks wrongClocks = new WrongClocks();
    final Passes passes;

    private final InstantSource clock;
    private final Duration deletionDelay;
    private final Map<String, List<ModelTrace>> traces = new TreeMap<>();
    private final Map<String, Policy> policies = new TreeMap<>();
    private Instant policiesSince;

    /** Until this time, something may have kept retention from working. */
    private Instant hindered;

    /** By tenant, the last time at which the day of {@code bulk_delete_delay} may have begun. */
    private final Map<String, Instant> delayed = new HashMap<>();

    /** Whether a wrong policy may hide any span until it is corrected. */
    boolean isMistaken;

    /** Until this time, a scheduler's clock may be so far ahead that all blocks are marked. */
    private Optional<Instant> allExpiredUntil = Optional.empty();

    /** By tenant, how far a scheduler's clock is ahead, if the deletion may not be delayed. */
    private final Map<String, Duration> schedulerLeads = new HashMap<>();

    /** The folder of the block that the bucket fails to delete; empty if there is none. */
    String undeletable = "";

    Oracle(InstantSource clock, Duration retentionInterval, Duration deletionDelay) {
        this.clock = clock;
        this.deletionDelay = deletionDelay;
        this.passes = new Passes(clock.instant(), retentionInterval);
        this.hindered = clock.instant();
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

    // ---- policies and faults ----

    Policy policy(String tenant) {
        return policies.get(tenant);
    }

    void setPolicy(String tenant, Policy policy) {
        spans().forEach(this::noteExpiry);
        policies.put(tenant, policy);
        policiesSince = clock.instant();
        hinderUntil(clock.instant());
        delayed.merge(tenant, clock.instant(), (a, b) -> max(a, b));
    }

    /** Notes that a fault may keep retention from working until then. */
    void hinderUntil(Instant time) {
        hindered = max(hindered, time);
    }

    /** As {@link #hinderUntil}, for a fault that looks like an outage or a jump of the clock. */
    void delayDeletionFrom(Instant time) {
        hinderUntil(time);
        policies.keySet().forEach(tenant -> delayed.merge(tenant, time, (a, b) -> max(a, b)));
    }

    /**
     * Call it before old blocks are added. If they are the tenant's first, the scheduler takes the
     * tenant's policy for a change from the default, and delays the deletion of what it expires.
     */
    void addsOldBlocks(String tenant) {
        if (!hasLiveBlock(tenant)) {
            delayed.merge(tenant, clock.instant().plus(Model.LONG_TICK), (a, b) -> max(a, b));
        }
    }

    /** Notes that a scheduler's clock is wrong until that time at most. */
    void schedulerClockIsWrong(Duration error, Instant until) {
        delayDeletionFrom(until);
        boolean expiresAll = error.compareTo(Policy.LONGEST) > 0;
        if (expiresAll) {
            allExpiredUntil = Optional.of(max(allExpiredUntil.orElse(until), until));
        }
        // A delay begins only if the jump expires much of a tenant's data at once.
        for (String tenant : policies.keySet()) {
            if (error.isPositive() && (!expiresAll || !hasLiveBlock(tenant))) {
                schedulerLeads.merge(tenant, error, (a, b) -> max(a, b));
            }
        }
    }

    private boolean hasLiveBlock(String tenant) {
        Instant stored = clock.instant().minus(EARLY);
        return spans(tenant).stream()
                .anyMatch(span -> mustBeKept(span) && span.latestArrival.isBefore(stored));
    }

    private Duration schedulerLead(ModelSpan span) {
        return schedulerLeads.getOrDefault(span.trace.tenant, Duration.ZERO);
    }

    void clocksAreRight() {
        spans().forEach(this::noteExpiry);
        schedulerLeads.clear();
        wrongClocks.endAll(clock.instant());
    }

    /** Whether a mistake, or its correction that queries have not seen yet, may hide any span. */
    boolean mayHideAll() {
        return isMistaken || allExpiredUntil.filter(time -> !passes.haveRun(2, time)).isPresent();
    }

    // ---- expiry ----

    /** When the current policy allows to drop a span that was sent. */
    Instant earliestExpiry(ModelSpan span) {
        Policy policy = policy(span.trace.tenant);
        List<ModelSpan> sent = span.trace.sentSpans();
        Instant asPart = expiry(span, shortestRetention(span));
        if (span.trace.isScattered
                || wrongClocks.mayHaveSeparated(span.trace)
                || sent.stream().anyMatch(s -> s.state != State.STORED)) {
            return asPart;
        }
        // The rest of a trace that has lost a fragment is matched by itself.
        Duration whole = policy.retention(sent);
        Instant firstLoss =
                Collections.min(
                        sent.stream()
                                .map(s ->
                                        min(expiry(s, whole), s.expirableSince.orElse(Instant.MAX)))
                                .toList());
        return min(expiry(span, whole), max(firstLoss, asPart));
    }

    private Instant expiry(ModelSpan span, Duration retention) {
        return wrongClocks.earliestDate(span).plus(retention).minus(EARLY);
    }

    /** The retentions that a fragment with this span can have. */
    private List<Duration> retentions(ModelSpan span) {
        Policy policy = policy(span.trace.tenant);
        return span.trace.sentSpans().stream()
                .map(other -> policy.retention(List.of(span, other)))
                .toList();
    }

    private Duration shortestRetention(ModelSpan span) {
        return Collections.min(retentions(span));
    }

    private void noteExpiry(ModelSpan span) {
        if (span.state == State.UNSENT || span.expirableSince.isPresent()) {
            return;
        }
        Instant expiry = earliestExpiry(span).minus(schedulerLead(span));
        if (expiry.isBefore(clock.instant())) {
            span.expirableSince = Optional.of(max(expiry, policiesSince));
        }
    }

    /** Whether a policy has allowed to drop a span that was sent. */
    boolean mayHaveExpired(ModelSpan span) {
        noteExpiry(span);
        return span.expirableSince.isPresent();
    }

    /** Whether the current policy keeps a span until a time, whatever earlier ones allowed. */
    boolean isKeptUntil(ModelSpan span, Instant time) {
        return expiry(span, shortestRetention(span)).minus(schedulerLead(span)).isAfter(time);
    }

    /** Whether a {@code block_retention} of this length must have hidden a span by now. */
    boolean isOlderThan(ModelSpan span, Duration retention) {
        return passes.haveRunWithRetention(PASSES_TO_HIDE, latestExpiry(span, retention));
    }

    private Instant latestExpiry(ModelSpan span, Duration retention) {
        return max(wrongClocks.latestDate(span).plus(WINDOW).plus(retention), hindered);
    }

    /** A rewrite without some traces cannot be undone, so it waits for a delay, as deletions do. */
    private Instant latestRemoval(ModelSpan span) {
        return max(
                latestExpiry(span, Collections.max(retentions(span))),
                delayed.get(span.trace.tenant).plus(BULK_DELETE_DELAY));
    }

    // ---- promises ----

    /** Whether it was acknowledged, and no redaction or policy has allowed to drop it. */
    boolean mustBeKept(ModelSpan span) {
        return span.state == State.STORED && !mayHaveExpired(span);
    }

    boolean mustBeVisible(ModelSpan span) {
        return mustBeKept(span) && !mayHideAll();
    }

    boolean mustBeHidden(ModelSpan span) {
        return switch (span.state) {
            case UNSENT, HIDDEN, ERASED -> true;
            case QUEUED -> false;
            case STORED, IN_DOUBT ->
                    isOlderThan(span, policy(span.trace.tenant).longest())
                            || passes.haveRunWithRetention(PASSES_TO_HIDE, latestRemoval(span));
        };
    }

    /** Whether it must be in some object or file, because it has expired too recently. */
    boolean mustBeStored(ModelSpan span) {
        return span.state == State.STORED
                && (!mayHaveExpired(span)
                        || span.expirableSince
                                .orElseThrow()
                                .plus(deletionDelay)
                                .isAfter(clock.instant()));
    }

    /** Whether a fault may have left the files of an unfinished block, which stay for a day. */
    boolean mayHaveUnfinishedBlocks() {
        return !passes.haveRunWithRetention(PASSES_TO_HIDE, hindered.plus(Duration.ofDays(1)));
    }

    boolean mustBeErased(ModelSpan span) {
        return switch (span.state) {
            case UNSENT, ERASED -> true;
            case QUEUED -> false;
            case STORED, IN_DOUBT, HIDDEN ->
                    passes.haveRunWithRetention(
                            PASSES_TO_ERASE, latestRemoval(span).plus(deletionDelay));
        };
    }
}
