package io.tempo.app.cluster;

import static io.tempo.app.cluster.InstanceDescriptions.detail;
import static io.tempo.app.cluster.InstanceDescriptions.longest;
import static io.tempo.app.cluster.InstanceDescriptions.names;
import static io.tempo.app.cluster.InstanceDescriptions.targets;

import io.tempo.app.cluster.InstanceStatus.State;
import io.tempo.app.clusterpb.Symptom.Kind;
import io.tempo.core.config.Target;

import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Turns a {@link ClusterView} into problems, as a pure function. Causes come before their
 * consequences, and a symptom that an earlier problem explains is left out: while Kafka is down,
 * unready distributors, refused spans and lag are not listed.
 */
final class ProblemDetector {

    private static final long MISSING_SECONDS = 60;
    private static final long UNREADY_SECONDS = 30;
    private static final long STARTING_SECONDS = 30 * 60;

    /** Problems of these kinds in these components make queries fail. */
    private static final Set<String> OUTAGE_KINDS =
            Set.of(
                    "kafka",
                    "bucket",
                    "missing",
                    "lost",
                    "crashing",
                    "unready",
                    "disagreement",
                    "lag");

    private static final Set<String> READ_PATH =
            Set.of("kafka", "storage", "all", "query-frontend", "querier", "live-store");

    /** Maps a component to the component without which it is unready. */
    private static final Map<Target, Target> DEPENDENCY_OF =
            Map.of(
                    Target.QUERY_FRONTEND,
                    Target.QUERIER,
                    Target.BACKEND_WORKER,
                    Target.BACKEND_SCHEDULER);

    private final ClusterView view;
    private final List<ClusterProblem> recent;
    private final DependencyOutages outages;
    private final List<ClusterProblem> found = new ArrayList<>();

    private ProblemDetector(ClusterView view, List<ClusterProblem> recent) {
        this.view = view;
        this.recent = recent;
        this.outages = new DependencyOutages(view);
    }

    /**
     * Returns the problems, causes first. {@code now} is used only in their texts.
     *
     * @param recent earlier problems, which explain the failures of the last minute
     */
    static List<ClusterProblem> of(ClusterView view, List<ClusterProblem> recent, Instant now) {
        ProblemDetector problems = new ProblemDetector(view, recent);
        problems.outages.kafkaProblem(now).ifPresent(problems.found::add);
        problems.outages.bucketProblem().ifPresent(problems.found::add);
        view.gone().forEach(problems::addMissing);
        problems.addLost();
        problems.addCrashing();
        problems.addStandby();
        view.components().forEach(problems::addUnready);
        problems.found.addAll(ConfigMismatchDetector.of(view));
        SymptomRule.ALL.forEach(problems::add);
        return problems.found;
    }

    private void addMissing(ComponentDescription component) {
        Target target = component.target();
        long seconds = view.silentSeconds().get(target);
        boolean isAwaited =
                view.instances().stream()
                        .anyMatch(
                                one -> isUnready(one) && DEPENDENCY_OF.get(one.target()) == target);
        if (seconds >= MISSING_SECONDS || isAwaited) {
            found.add(
                    new ClusterProblem(
                            "missing",
                            List.of(target.text()),
                            "No %s has reported for %s."
                                    .formatted(component.noun(), ClusterProblem.time(seconds)),
                            component.loss(),
                            "Start a "
                                    + component.noun()
                                    + ". If one runs, check its version and its connection to the"
                                    + " query-frontends."));
        }
    }

    /**
     * Adds one problem for all lost instances, since a lost machine or zone takes several with it.
     */
    private void addLost() {
        List<InstanceStatus> lost =
                view.where(one -> one.state() == State.LOST && !isBlamed(one.target()));
        if (lost.isEmpty()) {
            return;
        }
        String losses =
                lost.stream()
                        .map(InstanceStatus::target)
                        .distinct()
                        .filter(view::isGone)
                        .map(target -> ComponentDescription.of(target).loss())
                        .collect(Collectors.joining(" "));
        long seconds = lost.stream().mapToLong(InstanceStatus::silentSeconds).min().orElseThrow();
        found.add(
                new ClusterProblem(
                        "lost",
                        targets(lost),
                        "Lost %s: silent for %s."
                                .formatted(names(lost), ClusterProblem.time(seconds)),
                        losses.isEmpty() ? partialLoss(lost) : losses,
                        "Check the process, its machine and the network, and restart or replace"
                                + " it."));
    }

    private static String partialLoss(List<InstanceStatus> some) {
        return some.stream()
                        .anyMatch(one ->
                                one.target() == Target.ALL || one.target() == Target.LIVE_STORE)
                ? "Results can lack recent spans until another instance has taken over."
                : "The other instances have more load.";
    }

    private void addCrashing() {
        List<InstanceStatus> some = view.crashing();
        if (!some.isEmpty()) {
            found.add(
                    new ClusterProblem(
                            "crashing",
                            targets(some),
                            "Repeated crashes of " + names(some) + ".",
                            "The work there stops with each crash, so requests can fail or lack"
                                    + " spans.",
                            "See the log of its previous run, and check its memory limit."));
        }
    }

    /**
     * Adds the problem that no scheduler has the lease. Workers are then unready through no fault
     * of their own.
     */
    private void addStandby() {
        List<InstanceStatus> schedulers = view.running(Target.BACKEND_SCHEDULER);
        if (!schedulers.isEmpty()
                && !outages.ofBucket()
                && schedulers.stream()
                        .allMatch(one -> one.has(Kind.STANDBY) && !one.has(Kind.UNREADY))
                && view.running(Target.BACKEND_WORKER).stream().anyMatch(this::isUnready)) {
            found.add(
                    new ClusterProblem(
                            "unready",
                            targets(schedulers),
                            "No backend-scheduler is active: %s must wait until the lease of the previous one expires."
                                    .formatted(names(schedulers)),
                            ComponentDescription.of(Target.BACKEND_SCHEDULER).loss(),
                            "This ends about a minute after a crash. Otherwise, see"
                                    + " /status/backendscheduler."));
        }
    }

    private boolean isUnready(InstanceStatus one) {
        long seconds = one.seconds(Kind.UNREADY);
        if (!one.report().getStarting()) {
            return seconds >= UNREADY_SECONDS;
        }
        // For a live-store that reads its partitions, the lag decides instead.
        boolean mayTakeLong =
                (one.target() == Target.LIVE_STORE && one.report().hasLagSeconds())
                        || view.running(one.target()).stream()
                                .anyMatch(other -> !other.has(Kind.UNREADY));
        return seconds >= (mayTakeLong ? STARTING_SECONDS : MISSING_SECONDS);
    }

    private void addUnready(ComponentDescription component) {
        List<InstanceStatus> running = view.running(component.target());
        List<InstanceStatus> unready =
                running.stream()
                        .filter(one -> isUnready(one) && !isExplained(one, Kind.UNREADY))
                        .toList();
        if (!unready.isEmpty()) {
            found.add(
                    new ClusterProblem(
                            "unready",
                            targets(unready),
                            "Not ready for %s: %s (%s)."
                                    .formatted(
                                            longest(unready, Kind.UNREADY),
                                            names(unready),
                                            detail(unready.getFirst(), Kind.UNREADY)),
                            unready.size() == running.size()
                                    ? component.loss()
                                    : partialLoss(unready),
                            "See that instance's /ready and its log."));
        }
    }

    private void add(SymptomRule rule) {
        List<InstanceStatus> some =
                view.where(one -> rule.matches(one) && !isExplained(one, rule.kind()));
        if (!some.isEmpty()) {
            found.add(rule.problemOf(some));
        }
    }

    /** Returns whether an earlier problem, or the instance's startup, explains a symptom. */
    private boolean isExplained(InstanceStatus one, Kind kind) {
        boolean kafka = outages.ofKafka();
        boolean bucket = outages.ofBucket();
        boolean isCutOff = (kafka && one.has(Kind.KAFKA)) || (bucket && one.has(Kind.BUCKET));
        boolean isOut = isCutOff || isUnready(one) || one.report().getStarting();
        boolean waits =
                DEPENDENCY_OF.containsKey(one.target())
                        && isBlamed(DEPENDENCY_OF.get(one.target()));
        return switch (kind) {
            case UNREADY -> isCutOff || waits || (bucket && one.target() == Target.BACKEND_WORKER);
            case FAILING_TASK -> isOut || bucket || waits;
            case FAILING_QUERIES ->
                    Stream.concat(found.stream(), recent.stream())
                            .anyMatch(ProblemDetector::failsQueries);
            case REFUSED_SPANS, MEMORY -> isOut;
            case LAG -> isCutOff || isUnready(one) || kafka;
            case UNSTORED_SPANS -> isOut || kafka || bucket || isBlamed(Target.BLOCK_BUILDER);
            case DISK -> isOut || one.has(Kind.FAILING_TASK);
            default -> false;
        };
    }

    private static boolean failsQueries(ClusterProblem problem) {
        return OUTAGE_KINDS.contains(problem.kind())
                && !Collections.disjoint(problem.components(), READ_PATH);
    }

    private boolean isBlamed(Target target) {
        return found.stream().anyMatch(problem -> problem.components().contains(target.text()));
    }
}
