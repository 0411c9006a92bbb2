package io.tempo.app.cluster;

import io.tempo.core.config.Target;

import java.util.List;
import java.util.Map;
import java.util.function.Predicate;

/**
 * A snapshot of all instances, from which the cluster status is computed.
 *
 * @param crashing the instances that are running, but keep crashing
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

    /** Returns whether a component has reported before, but now has no instance. */
    boolean isGone(Target target) {
        return silentSeconds.containsKey(target) && running(target).isEmpty();
    }

    /** The required components that have reported, and now have no instance. */
    List<ComponentDescription> gone() {
        return components.stream().filter(one -> one.isRequired() && isGone(one.target())).toList();
    }

    /** Returns the required components that have never been seen. */
    List<ComponentDescription> unknown() {
        return components.stream()
                .filter(one ->
                        one.isRequired()
                                && !silentSeconds.containsKey(one.target())
                                && running(one.target()).isEmpty())
                .toList();
    }
}
