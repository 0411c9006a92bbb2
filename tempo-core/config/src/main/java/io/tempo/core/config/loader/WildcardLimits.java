package io.tempo.core.config.loader;

import io.tempo.core.config.OverrideLimits;
import io.tempo.core.config.schema.Section;

import java.time.Duration;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Stream;

/**
 * The values that a tenant's entry takes from the entry {@code "*"}, after {@link InheritedLimits}
 * has filled in the defaults. A tenant that gets an entry of its own, say for a higher rate, must
 * not lose data or its cost attribution. So a key of {@code compaction} that the entry leaves out
 * gets whichever value keeps more. Nothing that deletes, cuts, throttles or forwards is inherited.
 */
final class WildcardLimits {

    private static final String RETENTION = "block_retention";
    private static final String RULES = "trace_retention";
    private static final String MAX_BYTES = "max_bytes";
    private static final String DISABLED = "compaction_disabled";

    /** Stands for "forever", since a tenant's {@code block_retention} of 0 means the worker's. */
    private static final Duration CENTURY = Duration.ofDays(100 * 365);

    private final Section wildcard;
    private final OverrideLimits.Compaction ofWildcard;
    private final Duration workerRetention;

    WildcardLimits(Section wildcard, LoadedConfig main) {
        this.wildcard = wildcard;
        this.ofWildcard = OverrideLimits.of(wildcard).compaction();
        this.workerRetention = main.config().backendWorker().compaction().blockRetention();
    }

    /** Whether an entry's {@code block_retention}, or the one it would have, is the worker's. */
    boolean mayUseWorkerRetention(Section entry) {
        Section compaction = entry.section("compaction");
        return !compaction.isWritten(RETENTION)
                && (compaction.duration(RETENTION).isZero()
                        || ofWildcard.blockRetention().isZero());
    }

    /** Changes the keys that an entry leaves out. */
    void applyTo(Section entry) {
        Section costs = entry.section("cost_attribution");
        for (String key : costs.schema().children().keySet()) {
            inherit(costs, key, wildcard.section("cost_attribution").get(key));
        }
        OverrideLimits.Compaction own = OverrideLimits.of(entry).compaction();
        Section compaction = entry.section("compaction");
        if (ofWildcard.compactionDisabled()) {
            inherit(compaction, DISABLED, true);
        }
        if (own.maxBytes() != 0
                && (ofWildcard.maxBytes() == 0 || ofWildcard.maxBytes() > own.maxBytes())) {
            inherit(compaction, MAX_BYTES, ofWildcard.maxBytes());
        }
        // With the same rules, only the traces that match none can differ.
        boolean hasOtherRules =
                wildcard.section("compaction").isWritten(RULES)
                        && !ofWildcard.traceRetention().equals(own.traceRetention());
        Duration longest =
                hasOtherRules ? longestRetention() : ofBlocks(ofWildcard.blockRetention());
        if (longest.compareTo(ofBlocks(own.blockRetention())) > 0) {
            boolean isWorkers = longest.equals(ofBlocks(Duration.ZERO));
            inherit(compaction, RETENTION, isWorkers ? Duration.ZERO : longest);
        }
        if (hasOtherRules) {
            // The defaults' rules did not apply under "*", so they must not drop traces earlier.
            Duration blocks = ofBlocks(compaction.duration(RETENTION));
            Duration least = blocks.compareTo(longest) < 0 ? blocks : longest;
            List<Section> rules = atLeast(least, compaction.sections(RULES));
            // With the worker's retention, a rule would also drop traces from the spared blocks.
            boolean isWorkers = compaction.duration(RETENTION).isZero();
            inherit(compaction, RULES, isWorkers ? rules : withLongerRules(blocks, rules));
        }
    }

    /**
     * Adds the rules of {@code "*"} that keep traces longer than an entry's blocks. The first
     * matching rule decides, so the longest come first.
     */
    private List<Section> withLongerRules(Duration blocks, List<Section> rules) {
        List<Section> longer =
                wildcard.section("compaction").sections(RULES).stream()
                        .filter(rule -> retentionOf(rule).compareTo(blocks) > 0)
                        .toList();
        return longer.isEmpty()
                ? rules
                : Stream.concat(rules.stream(), longer.stream())
                        .sorted(Comparator.comparing(WildcardLimits::retentionOf).reversed())
                        .toList();
    }

    private static Duration retentionOf(Section rule) {
        return finite(rule.duration("retention"));
    }

    private static void inherit(Section block, String key, Object value) {
        if (!block.isWritten(key)) {
            block.set(key, value);
        }
    }

    private Duration longestRetention() {
        return ofWildcard.traceRetention().stream()
                .map(rule -> finite(rule.retention()))
                .reduce(ofBlocks(ofWildcard.blockRetention()), WildcardLimits::longer);
    }

    /** Copies of rules, none of which has a shorter retention than {@code least}. */
    private static List<Section> atLeast(Duration least, List<Section> rules) {
        List<Section> copies = rules.stream().map(Section::copy).toList();
        for (Section rule : copies) {
            if (retentionOf(rule).compareTo(least) < 0) {
                rule.set("retention", least);
            }
        }
        return copies;
    }

    /** The effective value of a tenant's {@code block_retention}. */
    private Duration ofBlocks(Duration retention) {
        return finite(retention.isZero() ? workerRetention : retention);
    }

    private static Duration finite(Duration retention) {
        return retention.isZero() ? CENTURY : retention;
    }

    private static Duration longer(Duration a, Duration b) {
        return a.compareTo(b) > 0 ? a : b;
    }
}
