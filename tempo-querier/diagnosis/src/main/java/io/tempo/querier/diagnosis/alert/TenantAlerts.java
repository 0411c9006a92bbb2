package io.tempo.querier.diagnosis.alert;

import com.google.common.collect.Comparators;
import com.google.common.collect.Maps;

import io.tempo.core.model.TenantId;
import io.tempo.querier.diagnosis.incident.FaultState;
import io.tempo.querier.diagnosis.incident.FaultState.Phase;
import io.tempo.querier.diagnosis.incident.IncidentFinder;
import io.tempo.querier.diagnosis.incident.IncidentKind;
import io.tempo.querier.diagnosis.incident.Severity;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * Turns the faults of one tenant into alerts, and remembers the alerts from one search for
 * incidents to the next. So an alert keeps firing when such a search fails. It also keeps firing
 * when another service is blamed for its fault, when the fault becomes more severe, or when
 * requests stop. After a restart, the alerts are read back from Alertmanager. Thread-safe.
 */
final class TenantAlerts {

    /**
     * An alert outlasts its fault by this long, like Prometheus' {@code keep_firing_for}. That is
     * the longest gap before a recurrence, and the time to detect one.
     */
    static final Duration HOLD = IncidentFinder.RECURRENCE.plusMinutes(2);

    /** Alertmanager's manual asks clients to repeat a resolved alert for this long. */
    static final Duration END_REPEATED = Duration.ofMinutes(5);

    /** The time range of a search. It has every fault whose alert must still be sent. */
    static final Duration RANGE = HOLD.plus(END_REPEATED).plusMinutes(3);

    /** How long an alert stays active unless it is renewed, such as while the sender restarts. */
    static final Duration LIFETIME = Duration.ofMinutes(15);

    /** How long an alert is still renewed while searches fail. */
    static final Duration RENEWED_UNSEEN = Duration.ofHours(1);

    /** How long a resolved alert is kept for an Alertmanager that is unreachable. */
    static final Duration END_KEPT = Duration.ofHours(6);

    /** Of the faults with the same labels, an alert shows the greatest. */
    private static final Comparator<FaultState> MOST_CURRENT =
            Comparator.comparing(FaultState::phase, Comparator.reverseOrder())
                    .thenComparing(FaultState::end)
                    .thenComparing(FaultState::id);

    private final TenantId tenant;
    private final Severity minSeverity;
    private final Map<Alert.Labels, Tracked> alerts = new LinkedHashMap<>();

    /** The starts of the alerts from before a restart, until a search has shown their fault. */
    private final Map<Alert.Labels, Instant> inherited = new HashMap<>();

    private boolean hasPolled;

    /**
     * An alert that fires, or was resolved in the last hours.
     *
     * @param seen when a search last found the fault
     * @param until when the alert ends unless a search finds otherwise
     */
    private record Tracked(FaultState fault, Instant startsAt, Instant seen, Instant until) {}

    /**
     * Creates the alerts of a tenant.
     *
     * @param firing the starts of all tenants' alerts that fire in Alertmanager already
     */
    TenantAlerts(TenantId tenant, Severity minSeverity, Map<Alert.Labels, Instant> firing) {
        this.tenant = tenant;
        this.minSeverity = minSeverity;
        inherited.putAll(
                Maps.filterKeys(
                        firing,
                        one ->
                                one.tenant().equals(tenant)
                                        && one.severity().isAtLeast(minSeverity)));
    }

    /**
     * Updates the alerts from a search, and returns whether one has begun to fire. A failed search
     * is not passed, and so changes nothing.
     */
    synchronized boolean update(IncidentPollResult poll, Instant now) {
        inherited
                .entrySet()
                .removeIf(
                        one -> adopt(one.getKey(), one.getValue(), poll, now) || poll.isComplete());
        Map<Alert.Labels, FaultState> found = new HashMap<>();
        for (FaultState fault : poll.faults()) {
            if (counts(fault, poll, now)) {
                found.merge(
                        Alert.Labels.of(tenant, fault),
                        fault,
                        (a, b) -> Comparators.max(a, b, MOST_CURRENT));
            }
        }
        for (Alert.Labels labels : List.copyOf(alerts.keySet())) {
            if (isFiring(labels, now) && !found.containsKey(labels)) {
                follow(labels, poll, found, now);
            }
        }
        boolean hasNew = false;
        for (var one : found.entrySet()) {
            boolean wasFiring = isFiring(one.getKey(), now);
            track(one.getKey(), one.getValue(), now);
            hasNew |= !wasFiring && isFiring(one.getKey(), now);
        }
        hasPolled |= poll.isComplete();
        return hasNew;
    }

    /**
     * Continues an alert from before a restart if its fault is found, and returns whether it is.
     * Otherwise the alert is left to expire, since another installation may have sent it.
     */
    private boolean adopt(
            Alert.Labels labels, Instant startsAt, IncidentPollResult poll, Instant now) {
        Optional<FaultState> fault = successor(labels, startsAt, poll);
        fault.ifPresent(one -> alerts.put(labels, new Tracked(one, startsAt, now, now.plus(HOLD))));
        return fault.isPresent();
    }

    private boolean counts(FaultState fault, IncidentPollResult poll, Instant now) {
        Alert.Labels labels = Alert.Labels.of(tenant, fault);
        boolean isKnown =
                isFiring(labels, now) && !fault.end().isBefore(alerts.get(labels).startsAt);
        boolean isFirst = !hasPolled && poll.isComplete();
        return fault.severity().isAtLeast(minSeverity)
                && switch (fault.phase()) {
                    // Spans that could not be read look like a service that has stopped sending,
                    // and like a recovery.
                    case ONGOING ->
                            isKnown
                                    || poll.isComplete()
                                    || fault.kind() != IncidentKind.FEWER_CALLS;
                    case RECOVERED -> poll.isComplete();
                    // These start no alert, but one may have fired before a restart that
                    // Alertmanager did not list. Old slowdowns are rated in long steps, too roughly
                    // to page for them again.
                    case WITHOUT_TRAFFIC ->
                            isKnown || (isFirst && fault.severity() == Severity.CRITICAL);
                    case BASELINE -> isKnown || isFirst;
                };
    }

    /**
     * Continues an alert whose labels no fault has any more, if a fault has taken it over: a delay
     * may turn into time-outs, or errors may be traced to a database. That fault gets an alert of
     * its own only if it is more severe.
     */
    private void follow(
            Alert.Labels labels,
            IncidentPollResult poll,
            Map<Alert.Labels, FaultState> found,
            Instant now) {
        Tracked known = alerts.get(labels);
        Optional<FaultState> successor = successor(labels, known.startsAt, poll);
        if (successor.isPresent()) {
            Alert.Labels own = Alert.Labels.of(tenant, successor.get());
            if (own.severity() == labels.severity() && !isFiring(own, now)) {
                found.remove(own);
            }
            track(labels, successor.get(), now);
        } else if (poll.isComplete()) {
            Instant until = Comparators.min(known.until, known.seen.plus(HOLD));
            alerts.put(labels, new Tracked(known.fault, known.startsAt, known.seen, until));
        }
    }

    /** Returns the fault that an alert stands for now. */
    private static Optional<FaultState> successor(
            Alert.Labels labels, Instant startsAt, IncidentPollResult poll) {
        return poll.faults().stream()
                .filter(one -> one.environment().equals(labels.environment()))
                .filter(one ->
                        one.culprit().equals(labels.culprit())
                                || one.suspects().contains(labels.culprit()))
                .filter(one ->
                        one.severity().isAtLeast(labels.severity()) || one.kind() == labels.kind())
                .filter(one -> !one.end().isBefore(startsAt))
                .filter(one -> poll.isComplete() || one.phase() == Phase.ONGOING)
                .max(MOST_CURRENT);
    }

    private void track(Alert.Labels labels, FaultState fault, Instant now) {
        Instant until =
                switch (fault.phase()) {
                    case ONGOING, WITHOUT_TRAFFIC -> now.plus(RENEWED_UNSEEN);
                    case RECOVERED -> fault.end().plus(HOLD);
                    case BASELINE -> now;
                };
        Instant startsAt = isFiring(labels, now) ? alerts.get(labels).startsAt : fault.since();
        alerts.put(labels, new Tracked(fault, startsAt, now, until));
    }

    private boolean isFiring(Alert.Labels labels, Instant now) {
        return alerts.containsKey(labels) && alerts.get(labels).until.isAfter(now);
    }

    /**
     * Returns the alerts to send to one Alertmanager.
     *
     * @param delivered when it last accepted all that was due
     */
    synchronized List<Alert> due(Instant now, Instant delivered) {
        alerts.values().removeIf(one -> now.isAfter(one.until.plus(END_KEPT)));
        List<Alert> due = new ArrayList<>();
        alerts.forEach((labels, one) -> {
            if (delivered.isBefore(one.until.plus(END_REPEATED))) {
                Phase phase = one.fault.phase();
                boolean isLost =
                        (phase == Phase.ONGOING || phase == Phase.WITHOUT_TRAFFIC)
                                && now.isAfter(one.seen.plus(END_REPEATED));
                Instant endsAt = Comparators.min(one.until, now.plus(LIFETIME));
                due.add(new Alert(labels, one.fault, isLost, one.startsAt, endsAt));
            }
        });
        return due;
    }

    synchronized long firing(Instant now) {
        return alerts.keySet().stream().filter(labels -> isFiring(labels, now)).count();
    }

    synchronized boolean isEmpty() {
        return alerts.isEmpty();
    }
}
