package io.tempo.app.cluster;

import io.tempo.core.config.Target;

import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * All that the status is computed from.
 *
 * @param crashing those of the instances that run, but keep crashing
 * @param silentSeconds for each target that has ever reported, the time since its last report
 * @param isOverLimit whether reports are being dropped
 */
record ClusterView(
        List<ComponentDescription> components,
        List<InstanceStatus> instances,
        List<InstanceStatus> crashing,
        Map<Target, Long> silentSeconds,
        boolean isOverLimit) {

    List<InstanceStatus> where(Predicate<InstanceStatus> test) {
        return instances.stream().filter(test).toList();
    }

    List<InstanceStatus> running(Target target) {
        return where(one -> one.target() == target && one.runs());
    }

    /** Whether a component has reported, and now has no instance. */
    boolean isGone(Target target) {
        return silentSeconds.containsKey(target) && running(target).isEmpty();
    }

    /** The required components that have reported, and now have no instance. */
    List<ComponentDescription> gone() {
        return components.stream().filter(one -> one.isRequired() && isGone(one.target())).toList();
    }

    /** The required components of which nothing is known. */
    List<ComponentDescription> unknown() {
        return components.stream()
                .filter(one ->
                        one.isRequired()
                                && !silentSeconds.containsKey(one.target())
                                && running(one.target()).isEmpty())
                .toList();
    }
}
