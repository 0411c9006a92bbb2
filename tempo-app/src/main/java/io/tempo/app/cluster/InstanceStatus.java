package io.tempo.app.cluster;

import io.tempo.app.clusterpb.InstanceReport;
import io.tempo.app.clusterpb.Symptom;
import io.tempo.core.config.Target;

import java.util.Optional;
import java.util.OptionalLong;

/**
 * A process, as the receiver of reports sees it at one moment.
 *
 * @param report its last one; only its identity if it has sent none
 * @param silentSeconds since that report
 * @param lagRecords of a live-store that does not report
 */
public record InstanceStatus(
        Target target,
        State state,
        InstanceReport report,
        long silentSeconds,
        OptionalLong lagRecords) {

    /** What is known of an instance. */
    public enum State {
        REPORTING,
        /** It is connected or responds, but does not report. */
        PRESENT,
        /** It fell silent, and has not been replaced. */
        LOST,
        /** It shut down in order. */
        STOPPED
    }

    /** An instance that is known otherwise than by a report. */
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

    /** Empty unless it still reports. */
    Optional<Symptom> symptom(Symptom.Kind kind) {
        return report.getSymptomsList().stream()
                .filter(one -> state == State.REPORTING && one.getKind() == kind)
                .findAny();
    }

    /** For how long it has had a symptom; -1 if it does not. */
    long seconds(Symptom.Kind kind) {
        return symptom(kind).map(Symptom::getSeconds).orElse(-1L);
    }

    boolean has(Symptom.Kind kind) {
        return symptom(kind).isPresent();
    }
}
