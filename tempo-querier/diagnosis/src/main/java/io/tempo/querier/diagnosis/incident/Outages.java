package io.tempo.querier.diagnosis.incident;

import io.tempo.querier.diagnosis.incident.series.CallGraph;
import io.tempo.querier.diagnosis.incident.series.Period;
import io.tempo.querier.diagnosis.incident.series.TimeGrid;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Merges the faults that are phases of one outage of a dependency. For example, a database is slow,
 * then its calls time out, and then it refuses connections. These begin and end at different times,
 * and later still for a rare caller, so {@link Fault} does not group them.
 */
final class Outages {

    /**
     * A slowdown that began longer ago is a state of its own, and would hide the outage's start.
     */
    private static final long MAX_LEAD_SECONDS = 6L * TimeGrid.HOUR_SECONDS;

    private Outages() {}

    /** Takes the faults of one environment, those of failures first and the worst of them first. */
    static List<Fault> merge(List<Fault> faults) {
        List<Fault> merged = new ArrayList<>();
        List<Fault> open = new ArrayList<>(faults);
        while (!open.isEmpty()) {
            Fault first = open.removeFirst();
            List<Fault> phases = new ArrayList<>(List.of(first));
            Optional<CallGraph.Node> down =
                    calleeOf(first).filter(_ -> first.worst().kind() == Anomaly.Kind.FAILURES);
            for (int i = 0; down.isPresent() && i < phases.size(); i++) {
                Fault known = phases.get(i);
                List<Fault> next =
                        open.stream()
                                .filter(one -> adjoin(known, one) && isPhase(one, down.get()))
                                .toList();
                phases.addAll(next);
                open.removeAll(next);
            }
            merged.add(Fault.of(phases));
        }
        return merged;
    }

    /** Returns the dependency or service whose calls have a fault's errors, if that is blamed. */
    private static Optional<CallGraph.Node> calleeOf(Fault fault) {
        Anomaly.Kind kind = fault.worst().kind();
        return fault.worst() instanceof ErrorAnomaly
                ? Optional.of(fault.suspect(kind))
                        .filter(node ->
                                !node.equals(
                                        CallGraph.service(fault.cause(kind).subject().service())))
                : Optional.empty();
    }

    private static boolean isPhase(Fault fault, CallGraph.Node down) {
        return switch (fault.cause(fault.worst().kind())) {
            case ErrorAnomaly _ -> calleeOf(fault).equals(Optional.of(down));
            case DelayAnomaly delay ->
                    !delay.hasMoreCalls() && fault.suspect(Anomaly.Kind.DELAY).equals(down);
            case SilenceAnomaly silence ->
                    !silence.isAnswering()
                            && CallGraph.service(silence.subject().service()).equals(down);
        };
    }

    private static boolean adjoin(Fault known, Fault next) {
        Anomaly one = known.worst();
        Anomaly other = next.worst();
        if (one.subject().isProbe() != other.subject().isProbe()) {
            return false;
        }
        if (one instanceof SilenceAnomaly || other instanceof SilenceAnomaly) {
            return one instanceof ErrorAnomaly && one.coincidesWith(other);
        }
        Period a = one.period();
        Period b = other.period();
        return (one.kind() == other.kind()
                        ? Fault.isOneLevel(one, other)
                        : Math.abs(a.startSecond() - b.startSecond()) < MAX_LEAD_SECONDS)
                && known.main()
                        .anyMatch(own ->
                                next.main()
                                        .anyMatch(theirs ->
                                                own.period()
                                                        .isNear(
                                                                theirs.period(),
                                                                ChangePointSearch.GAP_SECONDS)));
    }
}
