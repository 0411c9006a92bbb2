package io.tempo.app.cluster;

import io.tempo.app.clusterpb.InstanceReport;
import io.tempo.app.clusterpb.Symptom;
import io.tempo.core.config.Target;

import java.util.Optional;
import java.util.OptionalLong;

/**
 * The status of one process, as the receiver of status reports sees it.
 *
 * @param report the instance's last report; only its identity if it has sent none
 * @param silentSeconds the time since that report
 * @param lagRecords the consumer lag of a live-store that does not report
 */
public record InstanceStatus(
        Target target,
        State state,
        InstanceReport report,
        long silentSeconds,
        OptionalLong lagRecords) {

    /** Whether an instance is reporting, and if not, why. */
    public enum State {
        REPORTING,
        /** The instance is connected or responds to probes, but does not report. */
        PRESENT,
        /** The instance has stopped reporting, and has not been replaced. */
        LOST,
        /** The instance has shut down gracefully. */
        STOPPED
    }

    /** Creates the status of an instance that was found by a probe instead of a report. */
    static InstanceStatus present(
            Target target, String name, String zone, OptionalLong lagRecords) {
        return new InstanceStatus(
                target,
                State.PRESENT,
                InstanceReport.newBuilder().setInstance(name).setZone(zone).build(),
                0,
                lagRecords);
    }

    String name() {
        return report.getInstance();
    }

    boolean runs() {
        return state == State.REPORTING || state == State.PRESENT;
    }

    /** Returns the instance's symptom of a kind; empty if it has none or no longer reports. */
    Optional<Symptom> symptom(Symptom.Kind kind) {
        return report.getSymptomsList().stream()
                .filter(one -> state == State.REPORTING && one.getKind() == kind)
                .findAny();
    }

    /** Returns how long the instance has had a symptom; -1 if it does not have it. */
    long seconds(Symptom.Kind kind) {
        return symptom(kind).map(Symptom::getSeconds).orElse(-1L);
    }

    boolean has(Symptom.Kind kind) {
        return symptom(kind).isPresent();
    }
}
