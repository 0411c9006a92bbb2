package io.tempo.backend.scheduler.retention;

import io.tempo.backend.scheduler.state.CompactionPolicy;
import io.tempo.backend.scheduler.state.RetentionPolicy;
import io.tempo.core.config.OverrideLimits.TraceRetention;
import io.tempo.core.model.GoDuration;

import java.util.ArrayList;
import java.util.List;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Writes a tenant's retention settings as the text that the scheduler's state records, and compares
 * two such texts. The format must not change: a different text counts as a changed policy.
 */
final class RetentionPolicyText {

    private static final String DISABLED = "compaction_disabled";
    private static final Pattern RULE =
            Pattern.compile(", trace_retention (\\S+) for query #(\\p{XDigit}{8})");
    private static final Pattern POLICY =
            Pattern.compile(
                    "block_retention (?<blocks>[^\\s,]+)(?<spares> \\(default\\))?"
                            + "(?:, trace_retention \\S+ for query #\\p{XDigit}{8})*+"
                            + "(?:, max_bytes (?<own>\\d+))?"
                            + "(?:, max_bytes of all tenants (?<shared>\\d+))?");

    /** Stands for the traces that no query matches. */
    private static final String OTHER_TRACES = "";

    /**
     * The retention of the traces that a query is the first to match.
     *
     * @param query the query's hash, since its text may contain personal data
     * @param nanos zero for forever
     */
    private record Rule(String query, long nanos) {}

    private RetentionPolicyText() {}

    /** Describes a policy; {@code sharedMaxBytes} is the limit for all tenants, or 0. */
    static String describe(CompactionPolicy policy, long sharedMaxBytes) {
        if (policy.disabled()) {
            return DISABLED;
        }
        RetentionPolicy retention = policy.retention();
        StringBuilder text = new StringBuilder("block_retention ");
        text.append(GoDuration.format(retention.blocks()));
        text.append(retention.sparesEarlierBlocks() ? " (default)" : "");
        for (TraceRetention rule : retention.traces()) {
            text.append(
                    ", trace_retention %s for query #%08x"
                            .formatted(
                                    GoDuration.format(rule.retention()), rule.query().hashCode()));
        }
        if (retention.maxBytes() > 0) {
            text.append(", max_bytes ").append(retention.maxBytes());
        }
        if (sharedMaxBytes > 0) {
            text.append(", max_bytes of all tenants ").append(sharedMaxBytes);
        }
        return text.toString();
    }

    /**
     * Whether some trace may expire earlier under one described policy than under another. Any two
     * queries may match the same trace, and a text that cannot be parsed counts as a shortening.
     */
    static boolean shortens(String before, String after) {
        if (after.equals(before) || after.equals(DISABLED)) {
            return false;
        }
        Matcher from = POLICY.matcher(before);
        Matcher to = POLICY.matcher(after);
        try {
            return !from.matches()
                    || !to.matches()
                    || isLower(bytes(to, "own"), bytes(from, "own"))
                    || isLower(bytes(to, "shared"), bytes(from, "shared"))
                    || shortens(rules(from, false), rules(to, false))
                    || shortens(rules(from, true), rules(to, true));
        } catch (IllegalArgumentException unparsable) {
            return true;
        }
    }

    private static boolean shortens(List<Rule> before, List<Rule> after) {
        for (int i = 0; i < before.size(); i++) {
            for (int j = 0; j < after.size(); j++) {
                // The first match decides, so a trace cannot skip a query that it matches.
                boolean mayShareTraces =
                        !hasQuery(before.subList(0, i), after.get(j))
                                && !hasQuery(after.subList(0, j), before.get(i));
                if (mayShareTraces && isLower(after.get(j).nanos(), before.get(i).nanos())) {
                    return true;
                }
            }
        }
        return false;
    }

    private static boolean hasQuery(List<Rule> rules, Rule rule) {
        return rules.stream().anyMatch(other -> other.query().equals(rule.query()));
    }

    /** Compares two limits, of which zero means none. */
    private static boolean isLower(long limit, long other) {
        return limit != 0 && (other == 0 || limit < other);
    }

    private static long bytes(Matcher policy, String group) {
        return policy.group(group) == null ? 0 : Long.parseLong(policy.group(group));
    }

    /** The rules of a policy, either for ordinary blocks or for those that the default spares. */
    private static List<Rule> rules(Matcher policy, boolean ofEarlierBlocks) {
        List<Rule> rules = new ArrayList<>();
        RULE.matcher(policy.group())
                .results()
                .forEach(r -> rules.add(new Rule(r.group(2), GoDuration.parseNanos(r.group(1)))));
        boolean isSpared = ofEarlierBlocks && policy.group("spares") != null;
        rules.add(
                new Rule(
                        OTHER_TRACES,
                        isSpared ? 0 : GoDuration.parseNanos(policy.group("blocks"))));
        return rules;
    }
}
