package io.tempo.querier.diagnosis.alert;

import com.google.common.collect.Comparators;
import com.google.common.collect.Range;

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

/** Decides which alerts of a tenant fire, end or are left to expire. Thread-safe. */
final class TenantAlerts {

    /** A longer range has coarser steps, and so other incidents. */
    static final Duration LONGEST_RANGE = Duration.ofHours(6);

    /** The finder also sees an ongoing incident that began before its range. */
    static final Duration SHORTEST_RANGE = Duration.ofMinutes(5);

    /** An alert outlives a few lost requests, or a restart of its sender. */
    static final Duration LIFETIME = Duration.ofMinutes(5);

    /** Alertmanager reports an expiry as an end, so alerts are renewed while looks fail. */
    static final Duration RENEWED_UNSEEN = Duration.ofHours(1);

    /**
     * An alert is not sent while its sighting is between these ages. Another sender may have seen
     * its end meanwhile, and it would fire again. It does not expire in this time.
     */
    static final Range<Duration> STALE =
            Range.closed(Duration.ofSeconds(45), Duration.ofSeconds(150));

    /** An end waits so long for Alertmanager to come back. */
    static final Duration END_KEPT = Duration.ofHours(6);

    private final TenantId tenant;

    /** By cause. */
    private final Map<String, Firing> firing = new LinkedHashMap<>();

    /** The ends that Alertmanager has not accepted yet. */
    private final Map<Alert.Labels, Alert> ends = new LinkedHashMap<>();

    /**
     * An alert whose end has not been seen.
     *
     * @param since a range must begin here to show the level before the incident
     * @param seen when it was last found ongoing
     * @param lost whether a complete look has found neither it nor its end
     */
    private record Firing(
            Alert.Labels labels, Observation latest, Instant since, Instant seen, boolean lost) {

        boolean isForgotten(Instant now) {
            return now.isAfter(seen.plus(lost ? LIFETIME : RENEWED_UNSEEN));
        }
    }

    TenantAlerts(TenantId tenant) {
        this.tenant = tenant;
    }

    /** Where the range of the next look begins. */
    synchronized Instant rangeStart(Instant now) {
        Instant start = now.minus(SHORTEST_RANGE);
        for (Firing one : firing.values()) {
            start = Comparators.min(start, one.since());
        }
        return Comparators.max(start, now.minus(LONGEST_RANGE));
    }

    /** Takes in the result of a look. A look that failed has none, and changes nothing. */
    synchronized void update(Poll poll, Instant now) {
        Set<String> ongoing = new HashSet<>();
        for (Observation one : poll.incidents()) {
            // Spans that could not be read look like a silence.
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
        // The service may change, as when several call one database. That must not page again.
        Alert.Labels labels = known == null ? Alert.Labels.of(tenant, incident) : known.labels();
        Instant since =
                known == null ? incident.start() : Comparators.min(known.since(), incident.start());
        // What has always failed has no level before it, and its start moves with the range.
        firing.put(
                incident.cause(),
                new Firing(labels, incident, incident.isFailing() ? now : since, now, false));
        ends.remove(labels);
    }

    private void endOrLose(Firing alert, Poll poll) {
        String cause = alert.labels().cause();
        Optional<Observation> ended =
                poll.incidents().stream()
                        .filter(one -> one.cause().equals(cause))
                        .filter(one -> one.end().isAfter(alert.latest().start()))
                        .max(Comparator.comparing(Observation::end));
        // In a range that begins later, the incident may only have become the usual level.
        if (ended.isPresent() && !poll.from().isAfter(alert.since())) {
            Observation end = ended.get();
            firing.remove(cause);
            ends.put(alert.labels(), new Alert(alert.labels(), end, end.start(), end.end()));
        } else {
            firing.put(
                    cause,
                    new Firing(alert.labels(), alert.latest(), alert.since(), alert.seen(), true));
        }
    }

    /** The alerts to send now. Those that have waited too long are dropped. */
    synchronized List<Alert> due(Instant now) {
        firing.values().removeIf(one -> one.isForgotten(now));
        ends.values().removeIf(end -> now.isAfter(end.endsAt().plus(END_KEPT)));
        List<Alert> due = new ArrayList<>(ends.values());
        for (Firing one : firing.values()) {
            if (!one.lost() && !STALE.contains(Duration.between(one.seen(), now))) {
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

    /** Notes that Alertmanager has accepted an alert, so that an end is not sent again. */
    synchronized void accepted(Alert alert) {
        ends.remove(alert.labels(), alert);
    }

    synchronized boolean isEmpty() {
        return firing.isEmpty() && ends.isEmpty();
    }
}
