package io.tempo.core.ingest.kafka;

import io.tempo.core.config.IngestConfig;

/**
 * The names of the consumer groups of the span log: all components derive them here, so that those
 * who commit and those who look for what was committed mean the same group. Components with a
 * configuration in common are never in one group, whatever {@code ingest.kafka.consumer_group} is:
 * it is the name of the block-builders' group, and the beginning of the names of all others.
 */
public final class ConsumerGroups {

    private static final String BLOCK_BUILDERS = "block-builder";

    private static final String METRICS_GENERATORS = "metrics-generator";

    /** Groups of live-stores are known by this in their names. */
    private static final String LIVE_STORES = "live-store";

    /** In the reference the number of the partition takes its place. */
    private static final String PARTITION = "<partition>";

    private ConsumerGroups() {}

    /**
     * The group whose committed offsets say what is in blocks: {@code block-builder}, or the
     * configured name.
     *
     * @throws IllegalArgumentException if the configured name cannot be one
     */
    public static String blockBuilders(IngestConfig.Kafka kafka) {
        return isConfigured(kafka) ? kafka.consumerGroup() : BLOCK_BUILDERS;
    }

    /**
     * The group of a live-store, in which are all of its zone: its instance id without the number
     * at the end, or else before the domain. Where a name is configured, that and a hyphen are in front of it.
     *
     * @throws IllegalArgumentException if the configured name cannot be one
     */
    public static String liveStores(IngestConfig.Kafka kafka, String instance) {
        String zone = zone(instance);
        String group = zone.contains(LIVE_STORES) ? zone : LIVE_STORES + "-" + zone;
        return isConfigured(kafka) ? kafka.consumerGroup() + "-" + group : group;
    }

    /** Whether a live-store's id has a number, without which it shares its partitions with no other. */
    public static boolean isNumbered(String instance) {
        return !zone(instance).equals(instance);
    }

    private static String zone(String instance) {
        String zone = instance.replaceFirst("-[0-9]+$", "");
        return zone.equals(instance) ? instance.replaceFirst("^([^.]*)-[0-9]+\\.", "$1.") : zone;
    }

    /**
     * The group of all metrics-generators: {@code metrics-generator}. Where a name is configured,
     * that and a hyphen are in front of it.
     *
     * @throws IllegalArgumentException if the configured name cannot be one
     */
    public static String metricsGenerators(IngestConfig.Kafka kafka) {
        return isConfigured(kafka)
                ? kafka.consumerGroup() + "-" + METRICS_GENERATORS
                : METRICS_GENERATORS;
    }

    /** The group in which distributors count each other, named like that of the generators. */
    static String distributors(IngestConfig.Kafka kafka) {
        return isConfigured(kafka) ? kafka.consumerGroup() + "-distributor" : "distributor";
    }

    /** Whether a group may be one of live-stores with this configuration. */
    public static boolean isLiveStores(IngestConfig.Kafka kafka, String group) {
        String prefix = isConfigured(kafka) ? kafka.consumerGroup() + "-" : "";
        return group.startsWith(prefix) && group.indexOf(LIVE_STORES, prefix.length()) >= 0;
    }

    private static boolean isConfigured(IngestConfig.Kafka kafka) {
        String name = kafka.consumerGroup();
        if (name.contains(PARTITION)) {
            throw new IllegalArgumentException(
                    "ingest.kafka.consumer_group '%s' must not contain %s: one group is used for all partitions"
                            .formatted(name, PARTITION));
        }
        return !name.isEmpty();
    }
}
