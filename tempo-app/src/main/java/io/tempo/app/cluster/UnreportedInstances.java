package io.tempo.app.cluster;

import java.util.List;

/**
 * Finds the instances that do not report, such as those that lack the query-frontend's address.
 * Thread-safe.
 */
@FunctionalInterface
public interface UnreportedInstances {

    /**
     * Returns the instances that are not among the {@code known} ones; may block for a few seconds.
     */
    List<InstanceStatus> find(List<InstanceStatus> known);
}
