package io.tempo.querier.diagnosis.incident;

import com.google.common.collect.Maps;

import io.tempo.core.counts.CountKey;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.errors.CountedError;
import io.tempo.querier.diagnosis.errors.ErrorReport;
import io.tempo.querier.diagnosis.errors.ErrorReportBuilder;
import io.tempo.querier.diagnosis.incident.ErrorClaims.Claim;
import io.tempo.querier.diagnosis.traces.FilteredTraces;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Decides which errors count in an incident. At any time, an error of one environment counts in at
 * most one incident: the one with the strongest {@linkplain ErrorClaims claim} on it. Each incident
 * is described by itself, and comes to the same decision as its rivals. Not thread-safe.
 */
final class ErrorAssignment {

    /**
     * Decides between equal claims; the first wins. An incident that begins later is the worsening
     * of the other, and would otherwise be left with no request at all.
     */
    private static final Comparator<DetectedIncident> PRECEDENCE =
            Comparator.comparing(DetectedIncident::kind)
                    .thenComparing(one -> one.fault().worst().subject().isProbe())
                    .thenComparingLong(one -> -one.start())
                    .thenComparingDouble(one -> -one.fault().worst().harm())
                    .thenComparing(one -> one.fault().worst().subject().text());

    /** The errors that a rival takes from the second {@code start} to before {@code end}. */
    private record Loss(long start, long end, Set<String> errors) {}

    private final RatedIncident rated;
    private final FilteredTraces traces;
    private final ErrorReportBuilder groups;
    private final List<CountedError> errors;
    private final ErrorClaims claims;
    private final Map<String, Claim> claimed;

    /**
     * Takes the {@code groups} of {@code traces}, which must be those in the time of the incident.
     */
    ErrorAssignment(RatedIncident rated, FilteredTraces traces, ErrorReportBuilder groups) {
        this.rated = rated;
        this.traces = traces;
        this.groups = groups;
        errors = groups.errors();
        claims = new ErrorClaims(rated.detected(), errors, traces.filter());
        claimed = claims.all();
    }

    ErrorClaims claims() {
        return claims;
    }

    /** See {@link ErrorClaims#areUncertain}. */
    boolean isUncertain() {
        return claims.areUncertain(claimed, rated.rivals());
    }

    String queryOf(List<String> groupIds) {
        return groups.queryOf(groupIds);
    }

    /** Returns the groups that the incident claims, even if they count in a rival. */
    List<ErrorReport.Group> claimedGroups() {
        return groups.groupsOf(claimed::containsKey);
    }

    /** Returns the groups that show that the fault is real, whichever incident they belong to. */
    List<ErrorReport.Group> evidence() {
        Set<String> ids = claims.evidence();
        return groups.groupsOf(id -> ids.contains(id) || claimed.containsKey(id));
    }

    /** Returns those of the {@link #claimedGroups} that show one anomaly, the worst first. */
    List<ErrorReport.Group> groupsOf(Anomaly anomaly) {
        Set<String> ids =
                claims.errorsOf(anomaly).stream().map(CountedError::id).collect(Collectors.toSet());
        return groups.groupsOf(id -> ids.contains(id) && claimed.containsKey(id));
    }

    /**
     * Returns the groups that count in the incident. If a rival takes some errors for a part of the
     * time, the parts are counted separately, and a group is returned once for each.
     */
    List<ErrorReport.Group> ownGroups() throws InterruptedException {
        DiagnosisFilter time = traces.filter();
        long end = time.endSeconds() + 1;
        List<Loss> losses = new ArrayList<>();
        NavigableSet<Long> bounds = new TreeSet<>(List.of(time.startSeconds(), end));
        for (DetectedIncident rival : rated.rivals()) {
            Loss loss =
                    new Loss(
                            Math.clamp(rival.start(), time.startSeconds(), end),
                            rival.isOngoing()
                                    ? end
                                    : Math.clamp(rival.end(), time.startSeconds(), end),
                            lostTo(rival));
            if (!loss.errors.isEmpty()) {
                losses.add(loss);
                bounds.addAll(List.of(loss.start, loss.end));
            }
        }
        List<ErrorReport.Group> own = new ArrayList<>();
        for (long start : bounds.headSet(end)) {
            Set<String> ids = new HashSet<>(claimed.keySet());
            losses.stream()
                    .filter(loss -> loss.start <= start && start < loss.end)
                    .forEach(loss -> ids.removeAll(loss.errors));
            if (!ids.isEmpty()) {
                own.addAll(groupsBetween(start, bounds.higher(start) - 1).groupsOf(ids::contains));
            }
        }
        return own;
    }

    private ErrorReportBuilder groupsBetween(long start, long end) throws InterruptedException {
        return start == traces.filter().startSeconds() && end == traces.filter().endSeconds()
                ? groups
                : ErrorReportBuilder.of(traces.during(start, end, CountKey.Kind.ERROR));
    }

    private Set<String> lostTo(DetectedIncident rival) {
        boolean winsTies = PRECEDENCE.compare(rival, rated.detected()) < 0;
        return Maps.filterEntries(
                        new ErrorClaims(rival, errors, traces.filter()).all(),
                        theirs -> {
                            Claim own = claimed.get(theirs.getKey());
                            return own != null
                                    && (theirs.getValue() == own
                                            ? winsTies
                                            : theirs.getValue().compareTo(own) > 0);
                        })
                .keySet();
    }
}
