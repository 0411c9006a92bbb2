package io.tempo.lifecycle;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Predicate;

/** A tenant's retention. The first rule that matches a span of a trace decides. */
record Policy(Duration blocks, List<Rule> rules) {

    static final Duration LONGEST = Duration.ofDays(4);

    private static final List<Rule> RULES =
            List.of(
                    new Rule(
                            "{ name = \"GET /health\" }",
                            s -> s.name.equals("GET /health"),
                            hours(8)),
                    new Rule(
                            "{ span.email != nil }",
                            s -> s.attributes.containsKey("email"),
                            hours(6)),
                    new Rule("{ status = error }", s -> s.isError, LONGEST));

    record Rule(String query, Predicate<ModelSpan> matches, Duration retention) {}

    private static Duration hours(int hours) {
        return Duration.ofHours(hours);
    }

    static Policy random(Random random) {
        List<Rule> rules = new ArrayList<>(RULES);
        Collections.shuffle(rules, random);
        return new Policy(
                hours(24 * random.nextInt(1, 4)), List.copyOf(rules.subList(0, random.nextInt(4))));
    }

    /** This policy with one more rule, if there is one that it lacks. */
    Policy withAnotherRule() {
        List<Rule> more = new ArrayList<>(rules);
        RULES.stream().filter(rule -> !rules.contains(rule)).findFirst().ifPresent(more::add);
        return new Policy(blocks, List.copyOf(more));
    }

    /** This policy with another query in its rule for health checks; empty if it has none. */
    Optional<Policy> withAnotherQuery() {
        Rule health = RULES.getFirst();
        Rule items =
                new Rule(
                        "{ name = \"GET /item\" }",
                        s -> s.name.equals("GET /item"),
                        health.retention);
        List<Rule> changed =
                rules.stream().map(rule -> rule.equals(health) ? items : rule).toList();
        return Optional.of(new Policy(blocks, changed)).filter(_ -> rules.contains(health));
    }

    /** A policy whose rule matched no trace in version 0.13, since no span has the attribute. */
    static Policy withAChangedRule() {
        Rule health = RULES.getFirst();
        String query = "{ span.absent || name = \"GET /health\" }";
        return new Policy(LONGEST, List.of(new Rule(query, health.matches, health.retention)));
    }

    /** The retention of a trace with these spans. Log records do not count. */
    Duration retention(List<ModelSpan> spans) {
        return rules.stream()
                .filter(rule -> spans.stream().filter(s -> !s.isLogRecord).anyMatch(rule.matches))
                .map(Rule::retention)
                .findFirst()
                .orElse(blocks);
    }

    /** After this time a block expires as a whole. */
    Duration longest() {
        return rules.stream()
                .map(Rule::retention)
                .reduce(blocks, (a, b) -> a.compareTo(b) > 0 ? a : b);
    }

    /** The policy of an entry without {@code compaction}, if {@code "*"} has this one. */
    Policy inherited() {
        return new Policy(longest(), List.of());
    }

    /** The tenant's entry in the overrides file. */
    Map<String, Object> overrides() {
        List<Map<String, String>> traces =
                rules.stream()
                        .map(r -> Map.of("query", r.query, "retention", text(r.retention)))
                        .toList();
        return Map.of("block_retention", text(blocks), "trace_retention", traces);
    }

    private static String text(Duration time) {
        return time.toMinutes() + "m";
    }

    @Override
    public String toString() {
        return text(blocks) + " " + rules.stream().map(Rule::query).toList();
    }
}
