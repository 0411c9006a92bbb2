package io.tempo.core.config.loader;

import io.tempo.core.config.OverrideLimits;
import io.tempo.core.config.schema.Section;

import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Predicate;

/**
 * The keys that a tenant's entry takes from {@code overrides.defaults}. An entry that only sets a
 * rate limit must not change how long data is kept, and one that only sets a retention must not end
 * the tenant's ingest, its metrics or its cost attribution.
 *
 * <p>In Tempo 2 an entry inherits no key of {@code compaction}, and has the compactor's retention.
 * With a file of Tempo 2 the longer retention applies, so that no block is deleted which Tempo 2
 * kept.
 */
final class InheritedLimits {

    private static final String RETENTION = "block_retention";
    private static final int NAMED_TENANTS = 5;

    private static final List<String> KEYS =
            List.of(
                    "compaction",
                    "cost_attribution",
                    "metrics_generator",
                    "pins",
                    "ingestion.creation_grace_period",
                    "ingestion.rate_limit_bytes",
                    "ingestion.burst_size_bytes",
                    "ingestion.retry_info_enabled");

    private final Section defaultLimits;

    /** The retention that an entry inherits; zero stands for the compactor's. */
    private final Duration retention;

    /** The keys that have another value than in Tempo 2, with the entries that inherit them. */
    private final Map<String, List<String>> differing = new LinkedHashMap<>();

    InheritedLimits(LoadedConfig main) {
        defaultLimits = main.effective().defaultLimits();
        OverrideLimits.Compaction defaults = main.config().overrides().defaults().compaction();
        Optional<Duration> compactorRetention = main.compactorRetention();
        Duration own = defaults.blockRetention();
        // The compactor's zero means forever.
        boolean compactorKeepsAsLong =
                compactorRetention
                        .filter(time -> time.isZero() || time.compareTo(own) >= 0)
                        .isPresent();
        this.retention = compactorKeepsAsLong ? Duration.ZERO : own;
        if (compactorRetention.isPresent()) {
            watch(RETENTION, !retention.isZero());
            watch("compaction_window", !defaults.compactionWindow().isZero());
            watch("compaction_disabled", defaults.compactionDisabled());
            watch("max_bytes", defaults.maxBytes() != 0);
            watch("trace_retention", !defaults.traceRetention().isEmpty());
        }
    }

    private void watch(String key, boolean isSet) {
        if (isSet) {
            differing.put(key, new ArrayList<>());
        }
    }

    /** Sets the values that an entry's own keys then replace. */
    void copyTo(Section entry) {
        KEYS.forEach(key -> copy(key, entry));
        entry.section("compaction").set(RETENTION, retention);
    }

    /** Copies single values, since a copied block would have them as written in the entry. */
    private void copy(String path, Section entry) {
        Object value = defaultLimits.at(path);
        if (value instanceof Section block) {
            block.schema().children().keySet().forEach(key -> copy(path + "." + key, entry));
        } else {
            entry.setAt(path, value);
        }
    }

    /** Records which keys of {@code compaction} an entry leaves out. */
    void note(String tenant, Predicate<String> isStated) {
        differing.forEach((key, tenants) -> {
            if (!isStated.test(key)) {
                tenants.add(tenant);
            }
        });
    }

    /** Returns one warning for each inherited key that Tempo 2 would not inherit. */
    List<String> warnings() {
        return differing.entrySet().stream()
                .filter(key -> !key.getValue().isEmpty())
                .map(key ->
                        "compaction.%s is inherited from overrides.defaults, which Tempo 2 did not do, by the entries of %s"
                                .formatted(key.getKey(), names(key.getValue())))
                .toList();
    }

    private static String names(List<String> tenants) {
        int more = tenants.size() - NAMED_TENANTS;
        return more > 0
                ? String.join(", ", tenants.subList(0, NAMED_TENANTS)) + " and " + more + " more"
                : String.join(", ", tenants);
    }
}
