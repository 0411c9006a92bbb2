package io.tempo.querier.diagnosis.alert;

import com.google.common.collect.Comparators;

import io.tempo.core.model.TenantId;
import io.tempo.querier.diagnosis.alert.Poll.Observation;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;

/**
 * Tracks the alerts of one tenant, and decides which of them fire, end, or are left to expire.
 * Thread-safe.
 */
final class TenantAlerts {

    /**
     * The longest time range that is searched for incidents. A longer range is counted in longer
     * time steps, and so would give different incidents.
     */
    static final Duration LONGEST_RANGE = Duration.ofHours(6);

    /**
     * The shortest time range that is searched for incidents. It can be short, since a search also
     * finds ongoing incidents that began before its range.
     */
    static final Duration SHORTEST_RANGE = Duration.ofMinutes(5);

    /**
     * How long a sent alert stays active unless it is renewed. This is long enough to survive a few
     * lost requests, or a restart of the sender.
     */
    static final Duration LIFETIME = Duration.ofMinutes(5);

    /**
     * How long an alert is still renewed while the searches for incidents fail. Without renewal it
     * would expire, and Alertmanager would report the incident as resolved.
     */
    static final Duration RENEWED_UNSEEN = Duration.ofHours(1);

    /**
     * An alert is sent only until this long after a search last found its incident, and then not
     * until {@link #RENEWED_AFTER}. Another server may have resolved it meanwhile, and sending it
     * would make it fire again.
     */
    private static final Duration FRESH_FOR = Duration.ofSeconds(45);

    /**
     * An alert whose incident no search has found for this long is sent again, to renew it. The
     * pause since {@link #FRESH_FOR} is too short for the alert to expire.
     */
    private static final Duration RENEWED_AFTER = Duration.ofSeconds(150);

    /**
     * How long the message that resolves an alert is kept for retries while Alertmanager is
     * unreachable.
     */
    static final Duration END_KEPT = Duration.ofHours(6);

    private final TenantId tenant;

    /** The firing alerts, by the cause in their incident's id. */
    private final Map<String, Firing> firing = new LinkedHashMap<>();

    /** The resolved alerts that Alertmanager has not accepted yet. */
    private final Map<Alert.Labels, Alert> ends = new LinkedHashMap<>();

    /**
     * An alert whose incident has not been seen to end.
     *
     * @param since a search must begin by this time, so that it still sees the healthy time before
     *     the incident
     * @param seen when a poll last found the incident ongoing
     * @param lost whether a complete poll found neither the ongoing incident nor its end
     * @param delivered whether Alertmanager has accepted the alert since {@code seen}
     */
    private record Firing(
            Alert.Labels labels,
            Observation latest,
            Instant since,
            Instant seen,
            boolean lost,
            boolean delivered) {

        Firing asLost() {
            return new Firing(labels, latest, since, seen, true, delivered);
        }

        Firing asDelivered() {
            return new Firing(labels, latest, since, seen, lost, true);
        }

        boolean isDue(Instant now) {
            boolean isNews = !delivered && now.isBefore(seen.plus(FRESH_FOR));
            return !lost && (isNews || now.isAfter(seen.plus(RENEWED_AFTER)));
        }

        boolean isForgotten(Instant now) {
            return now.isAfter(seen.plus(lost ? LIFETIME : RENEWED_UNSEEN));
        }
    }

    TenantAlerts(TenantId tenant) {
        this.tenant = tenant;
    }

    /**
     * Returns where the next search for incidents should begin: at the start of the oldest firing
     * alert, but between {@link #SHORTEST_RANGE} and {@link #LONGEST_RANGE} ago.
     */
    synchronized Instant rangeStart(Instant now) {
        Instant start = now.minus(SHORTEST_RANGE);
        for (Firing one : firing.values()) {
            start = Comparators.min(start, one.since());
        }
        return Comparators.max(start, now.minus(LONGEST_RANGE));
    }

    /**
     * Updates the alerts from the result of a search for incidents. It is not called for a failed
     * search, which thus changes nothing.
     */
    synchronized void update(Poll poll, Instant now) {
        Set<String> ongoing = new HashSet<>();
        for (Observation one : poll.incidents()) {
            // Spans that could not be read look like a service that has stopped sending, so an
            // incomplete search starts no alert of that kind.
            boolean doubtful =
                    one.isSilence() && !poll.isComplete() && !firing.containsKey(one.cause());
            if (one.ongoing() && !doubtful && ongoing.add(one.cause())) {
                fire(one, now);
            }
        }
        if (poll.isComplete()) {
            for (Firing one : List.copyOf(firing.values())) {
                if (!ongoing.contains(one.labels().cause())) {
                    endOrLose(one, poll);
                }
            }
        }
    }

    private void fire(Observation incident, Instant now) {
        Firing known = firing.get(incident.cause());
        // Keep the labels of a known alert. Its service may change, as when several services call
        // one database, and that must not notify anyone again.
        Alert.Labels labels = known == null ? Alert.Labels.of(tenant, incident) : known.labels();
        Instant since =
                known == null ? incident.start() : Comparators.min(known.since(), incident.start());
        // The next search normally reaches back to the incident's start. But if requests have
        // failed for as far back as was searched, that start is only the edge of the search.
        // Reaching back to it would make each search longer than the last.
        firing.put(
                incident.cause(),
                new Firing(
                        labels, incident, incident.isFailing() ? now : since, now, false, false));
        ends.remove(labels);
    }

    private void endOrLose(Firing alert, Poll poll) {
        String cause = alert.labels().cause();
        Optional<Observation> ended =
                poll.incidents().stream()
                        .filter(one -> one.cause().equals(cause))
                        .filter(one -> one.end().isAfter(alert.latest().start()))
                        .max(Comparator.comparing(Observation::end));
        // Trust the end only if the searched range includes the incident's start. Otherwise the
        // fault may merely have lasted so long that it looks normal.
        if (ended.isPresent() && !poll.from().isAfter(alert.since())) {
            Observation end = ended.get();
            firing.remove(cause);
            ends.put(alert.labels(), new Alert(alert.labels(), end, end.start(), end.end()));
        } else {
            firing.put(cause, alert.asLost());
        }
    }

    /**
     * Returns the alerts to send now, and forgets those whose incident has long ended or has not
     * been seen for long.
     */
    synchronized List<Alert> due(Instant now) {
        firing.values().removeIf(one -> one.isForgotten(now));
        ends.values().removeIf(end -> now.isAfter(end.endsAt().plus(END_KEPT)));
        List<Alert> due = new ArrayList<>(ends.values());
        for (Firing one : firing.values()) {
            if (one.isDue(now)) {
                due.add(
                        new Alert(
                                one.labels(),
                                one.latest(),
                                one.latest().start(),
                                now.plus(LIFETIME)));
            }
        }
        return due;
    }

    /** Records that Alertmanager has accepted an alert, so that it is not sent again at once. */
    synchronized void accepted(Alert alert) {
        ends.remove(alert.labels(), alert);
        Firing current = firing.get(alert.labels().cause());
        if (current != null && current.latest().equals(alert.latest())) {
            firing.put(alert.labels().cause(), current.asDelivered());
        }
    }

    synchronized boolean isEmpty() {
        return firing.isEmpty() && ends.isEmpty();
    }
}
