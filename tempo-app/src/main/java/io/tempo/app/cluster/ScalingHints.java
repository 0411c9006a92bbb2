package io.tempo.app.cluster;

import static io.tempo.app.cluster.InstanceDescriptions.detail;
import static io.tempo.app.cluster.InstanceDescriptions.label;

import io.tempo.app.clusterpb.Symptom.Kind;
import io.tempo.core.config.Target;

import java.util.EnumMap;
import java.util.Map;

/** Says which components need more instances, as a pure function of a {@link ClusterView}. */
final class ScalingHints {

    private ScalingHints() {}

    /**
     * Returns a scaling hint for each target that needs one. More instances do not help against an
     * outage.
     */
    static Map<Target, String> of(ClusterView view) {
        DependencyOutages outages = new DependencyOutages(view);
        Map<Target, String> hints = new EnumMap<>(Target.class);
        if (outages.ofKafka() || outages.ofBucket()) {
            return hints;
        }
        for (InstanceStatus one : view.where(instance -> !instance.report().getStarting())) {
            Map<Kind, Target> scaled =
                    new EnumMap<>(
                            Map.of(
                                    Kind.AT_CAPACITY,
                                    one.target(),
                                    Kind.QUEUED_JOBS,
                                    Target.QUERIER,
                                    Kind.COMPACTION_BACKLOG,
                                    Target.BACKEND_WORKER));
            scaled.forEach((kind, target) -> {
                if (one.seconds(kind) >= 60 && !view.running(target).isEmpty()) {
                    String more = target == Target.ALL ? "CPU or replicas" : target.text() + "s";
                    hints.putIfAbsent(
                            target,
                            "Add %s: %s reports that %s."
                                    .formatted(more, label(one), detail(one, kind)));
                }
            });
        }
        return hints;
    }
}
