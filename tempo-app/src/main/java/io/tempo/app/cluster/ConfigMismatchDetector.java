package io.tempo.app.cluster;

import static io.tempo.app.cluster.InstanceDescriptions.names;
import static io.tempo.app.cluster.InstanceDescriptions.targets;

import com.google.common.collect.Comparators;

import io.tempo.app.clusterpb.Setting;
import io.tempo.app.clusterpb.Setting.Subject;
import io.tempo.core.config.Target;
import io.tempo.core.model.GoDuration;

import java.time.Duration;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/** Finds instances whose {@link SharedSettings} differ, as a pure function. */
final class ConfigMismatchDetector {

    /**
     * The rule by which one setting is compared across instances.
     *
     * @param seconds how long two values may coexist, as during a rolling restart
     */
    private record Rule(Subject subject, long seconds, String effect) {}

    private static final String OTHER_TOPIC =
            "Acknowledged spans can be missing from results and from blocks.";
    private static final String OTHER_BLOCKS =
            "They use different blocks, so results lack stored spans, or compaction fails.";
    private static final String OTHER_SECTIONS = "Counts over recent data can be too high.";

    private static final List<Rule> RULES =
            List.of(
                    new Rule(Subject.TOPIC, 60, OTHER_TOPIC),
                    // Distributors notice a recreated topic up to a minute late.
                    new Rule(
                            Subject.TOPIC_ID,
                            80,
                            OTHER_TOPIC + " Two Kafka clusters have a topic of this name."),
                    new Rule(Subject.BUCKET, 60, OTHER_BLOCKS),
                    new Rule(Subject.PREFIX, 60, OTHER_BLOCKS),
                    new Rule(Subject.CYCLE, 600, OTHER_SECTIONS),
                    new Rule(Subject.SECTION_BYTES, 600, OTHER_SECTIONS),
                    new Rule(Subject.POLL, 600, "Recent spans can be missing from results."),
                    new Rule(
                            Subject.HEARTBEAT_TIMEOUT,
                            600,
                            "A replica that runs can be taken for missing."));

    /** The instances that share one value of a setting, and how long they have used it. */
    private record Group(Setting setting, List<InstanceStatus> instances, long seconds) {
        Group plus(Group other) {
            List<InstanceStatus> both =
                    Stream.concat(instances.stream(), other.instances.stream()).toList();
            return new Group(setting, both, Math.max(seconds, other.seconds));
        }

        /** Describes the group's value, omitting the key if it equals {@code namedKey}. */
        String describe(String namedKey) {
            String key = setting.getKey().equals(namedKey) ? "" : setting.getKey() + " is ";
            return "%s\"%s\" on %s".formatted(key, setting.getValue(), names(instances));
        }
    }

    private ConfigMismatchDetector() {}

    /**
     * Returns one problem for each mismatched setting. It blames the smaller group, or both if they
     * are equal in size.
     */
    static List<ClusterProblem> of(ClusterView view) {
        List<ClusterProblem> problems = new ArrayList<>();
        for (Rule rule : RULES) {
            List<Group> groups = groups(view, rule);
            if (groups.size() > 1 && !isExpectedMismatch(view, rule, groups)) {
                Group odd = groups.getLast();
                List<InstanceStatus> smallest =
                        groups.stream()
                                .filter(group -> group.instances.size() == odd.instances.size())
                                .flatMap(group -> group.instances.stream())
                                .toList();
                problems.add(
                        new ClusterProblem(
                                "disagreement",
                                targets(smallest),
                                odd.describe("")
                                        + ", but "
                                        + groups.getFirst().describe(odd.setting.getKey())
                                        + ".",
                                rule.effect,
                                "Give them the same value, and restart those that change."));
            }
        }
        return problems;
    }

    /** Groups instances by the values that have been in use long enough, the most common first. */
    private static List<Group> groups(ClusterView view, Rule rule) {
        Map<String, Group> byValue = new LinkedHashMap<>();
        for (InstanceStatus one : view.where(InstanceStatus::runs)) {
            for (Setting setting : one.report().getSettingsList()) {
                if (setting.getSubject() == rule.subject) {
                    long seconds =
                            one.report().getUptimeSeconds() - setting.getChangedAtUptimeSeconds();
                    byValue.merge(
                            setting.getValue(),
                            new Group(setting, List.of(one), seconds),
                            Group::plus);
                }
            }
        }
        return byValue.values().stream()
                .filter(group -> group.seconds() >= rule.seconds)
                .sorted(
                        Comparator.comparingInt((Group group) -> group.instances.size())
                                .thenComparingLong(Group::seconds)
                                .reversed())
                .toList();
    }

    private static boolean isExpectedMismatch(ClusterView view, Rule rule, List<Group> groups) {
        return switch (rule.subject) {
            case POLL -> isShortestOnFrontends(groups);
            // If the topic's names differ too, report only that.
            case TOPIC_ID -> groups(view, RULES.getFirst()).size() > 1;
            default -> false;
        };
    }

    private static boolean isShortestOnFrontends(List<Group> groups) {
        Duration longestOfFrontends = Duration.ZERO;
        Duration shortestOfOthers = ChronoUnit.FOREVER.getDuration();
        for (Group group : groups) {
            Duration poll = GoDuration.parse(group.setting.getValue());
            for (InstanceStatus one : group.instances) {
                if (one.target() == Target.QUERY_FRONTEND) {
                    longestOfFrontends = Comparators.max(longestOfFrontends, poll);
                } else {
                    shortestOfOthers = Comparators.min(shortestOfOthers, poll);
                }
            }
        }
        return longestOfFrontends.compareTo(shortestOfOthers) <= 0;
    }
}
