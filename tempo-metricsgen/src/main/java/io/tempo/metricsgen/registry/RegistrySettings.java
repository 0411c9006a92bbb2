package io.tempo.metricsgen.registry;

import java.util.Map;

/**
 * Settings for all series of a tenant.
 *
 * @param commonLabels labels of every series; they replace a series' own labels of the same name
 * @param staleMillis a series that is not updated for this long ends
 * @param maxNameBytes longer label names are cut; 0 for no limit
 * @param maxValueBytes longer label values are cut; 0 for no limit
 * @param multitenant whether other tenants may need the same memory budget
 */
public record RegistrySettings(
        Map<String, String> commonLabels,
        long staleMillis,
        int maxNameBytes,
        int maxValueBytes,
        boolean multitenant) {

    public RegistrySettings {
        commonLabels = Map.copyOf(commonLabels);
    }
}
