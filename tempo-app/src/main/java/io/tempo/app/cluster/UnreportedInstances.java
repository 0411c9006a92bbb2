package io.tempo.app.cluster;

import java.util.List;

/**
 * Finds the instances that do not report, such as those that lack the query-frontend's address.
 * Thread-safe.
 */
@FunctionalInterface
public interface UnreportedInstances {

    /** Returns those beyond the ones that are known from reports; may block for a few seconds. */
    List<InstanceStatus> find(List<InstanceStatus> known);
}
