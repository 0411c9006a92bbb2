package io.tempo.app.cluster;

import io.tempo.app.cluster.Instance.State;
import io.tempo.app.clusterpb.Symptom.Kind;
import io.tempo.core.config.Target;

import java.time.Instant;
import java.time.ZoneOffset;
import java.time.format.DateTimeFormatter;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;

/**
 * Turns a {@link ClusterView} into problems, as a pure function. Causes come before their
 * consequences, and a symptom that an earlier problem explains is left out: while Kafka is down,
 * unready distributors, refused spans and lag are not listed.
 */
final class Problems {

    private static final long MISSING_SECONDS = 60;
    private static final long UNREADY_SECONDS = 30;
    private static final long STARTING_SECONDS = 30 * 60;
    private static final int MAX_NAMES = 3;
    private static final DateTimeFormatter TIME =
            DateTimeFormatter.ofPattern("HH:mm:ss 'UTC'", Locale.ROOT).withZone(ZoneOffset.UTC);

    /** A symptom that is a problem of its own after some seconds; the cause takes the instances. */
    private record Rule(Kind kind, long seconds, String cause, String effect, String nextStep) {}

    private static final List<Rule> RULES =
            List.of(
                    new Rule(
                            Kind.LOST_SPANS,
                            0,
                            "Lost spans were found by %s",
                            "Some acknowledged spans will never be in results.",
                            "See that instance's log. If Kafka deleted them, raise the topic's"
                                    + " retention."),
                    new Rule(
                            Kind.PENDING_DELETION,
                            0,
                            "Retention is about to delete many blocks, on %s",
                            "Their traces are hidden, and will be gone for good.",
                            "If the change of the retention or the clock is a mistake, undo it now"
                                    + " (docs/retention.md)."),
                    new Rule(
                            Kind.FAILING_TASK,
                            0,
                            "Background work fails on %s",
                            "New spans may not be stored or found if this lasts.",
                            "See that instance's log; the work is retried."),
                    new Rule(
                            Kind.REFUSED_SPANS,
                            15,
                            "Spans were refused or discarded in the last minute by %s",
                            "Traces are incomplete, unless their senders can retry.",
                            "Raise the limit, or correct the sender."),
                    new Rule(
                            Kind.LAG,
                            60,
                            "Reading from Kafka lags on %s",
                            "New spans reach results or blocks late.",
                            "Check that the partitions have leaders, then add instances or CPU."),
                    new Rule(
                            Kind.UNSTORED_SPANS,
                            300,
                            "Spans wait for a block-builder on %s",
                            "They are lost when Kafka deletes them.",
                            "Check on /partition-ring that each partition has a block-builder."),
                    new Rule(
                            Kind.MEMORY,
                            600,
                            "Recent spans fill the memory of %s",
                            "Ingest slows down when it is full.",
                            "Add memory or instances."),
                    new Rule(
                            Kind.DISK,
                            900,
                            "The disk of %s is nearly full",
                            "When it is full, spans are refused or the oldest are deleted.",
                            "Enlarge it, or lower backend_worker.compaction.max_bytes."));

    private final ClusterView view;
    private final List<Instance> withoutKafka;
    private final List<Instance> withoutBucket;
    private final List<Problem> found = new ArrayList<>();

    private Problems(ClusterView view) {
        this.view = view;
        this.withoutBucket = view.where(this::lacksBucket);
        this.withoutKafka = view.where(Problems::lacksKafka);
    }

    /** The problems, causes first. The wall clock's time only appears in a text. */
    static List<Problem> of(ClusterView view, Instant now) {
        Problems problems = new Problems(view);
        problems.addKafka(now);
        problems.addBucket();
        view.components().forEach(problems::addMissing);
        problems.addLost();
        problems.addCrashing();
        view.components().forEach(problems::addUnready);
        RULES.forEach(problems::add);
        return problems.found;
    }

    /** Why the verdict cannot be <i>healthy</i> even without problems. */
    static Optional<String> unknown(ClusterView view) {
        if (view.isOverLimit()) {
            return Optional.of(
                    "Over "
                            + ReceivedReports.MAX_INSTANCES
                            + " instances report, and the others are left out.");
        }
        if (view.unknown().isEmpty()) {
            return Optional.empty();
        }
        return Optional.of(
                "No report has arrived since this query-frontend started from: "
                        + view.unknown().stream()
                                .map(Component::noun)
                                .collect(Collectors.joining(", "))
                        + ". They are down, run version 0.11, or lack"
                        + " querier.frontend_worker.frontend_address with its token and TLS"
                        + " settings.");
    }

    /** What to scale, by target. More instances do not help against an outage. */
    static Map<Target, String> hints(ClusterView view) {
        Problems problems = new Problems(view);
        Map<Target, String> hints = new EnumMap<>(Target.class);
        if (!problems.withoutKafka.isEmpty() || !problems.withoutBucket.isEmpty()) {
            return hints;
        }
        for (Instance one : view.where(instance -> !instance.report().getStarting())) {
            Map<Kind, Target> scaled =
                    new EnumMap<>(
                            Map.of(
                                    Kind.AT_CAPACITY,
                                    one.target(),
                                    Kind.QUEUED_JOBS,
                                    Target.QUERIER,
                                    Kind.COMPACTION_BACKLOG,
                                    Target.BACKEND_WORKER));
            scaled.forEach(
                    (kind, target) -> {
                        if (one.seconds(kind) >= 60 && !view.running(target).isEmpty()) {
                            String more =
                                    target == Target.ALL ? "CPU or replicas" : target.text() + "s";
                            hints.putIfAbsent(
                                    target,
                                    "Add %s: %s reports that %s."
                                            .formatted(more, label(one), detail(one, kind)));
                        }
                    });
        }
        return hints;
    }

    private static boolean lacksKafka(Instance one) {
        // The gauge is also 0 until a new process has connected, and while a block-builder's
        // reading thread fails on the bucket.
        return one.seconds(Kind.KAFKA)
                        >= (one.report().getUptimeSeconds() < 60 ? UNREADY_SECONDS : 5)
                && !(one.target() == Target.BLOCK_BUILDER && one.has(Kind.BUCKET));
    }

    /** An idle querier does not notice that an outage has ended, so the others speak for it. */
    private boolean lacksBucket(Instance one) {
        long failed = one.report().getSecondsSinceBucketFailure();
        return one.has(Kind.BUCKET)
                && (failed < UNREADY_SECONDS
                        || one.has(Kind.UNREADY)
                        || view.instances().stream()
                                .noneMatch(
                                        other ->
                                                other.report().hasSecondsSinceBucketResponse()
                                                        && other.report()
                                                                                .getSecondsSinceBucketResponse()
                                                                        + other.silentSeconds()
                                                                < failed));
    }

    private void addKafka(Instant now) {
        if (withoutKafka.isEmpty()) {
            return;
        }
        boolean refuses = withoutKafka.stream().anyMatch(one -> one.target() == Target.DISTRIBUTOR);
        long lag = resultLagSeconds();
        boolean isStale = lag > SelfCheck.INTERVAL.toSeconds();
        String end = TIME.format(now.minusSeconds(lag));
        String effect;
        if (isStale) {
            effect =
                    (refuses ? "Spans are refused, and results end at " : "Results end at ")
                            + end
                            + ".";
        } else {
            effect =
                    refuses
                            ? "Spans that are sent there are refused."
                            : "Work there waits. If the brokers are down, spans are refused too.";
        }
        found.add(
                new Problem(
                        "kafka",
                        List.of("kafka"),
                        "Kafka has not responded%s for %s."
                                .formatted(
                                        refuses && isStale ? "" : " to " + names(withoutKafka),
                                        longest(withoutKafka, Kind.KAFKA)),
                        effect,
                        "Check the brokers, the network and the login. The log of "
                                + label(withoutKafka.getFirst())
                                + " has the error."));
    }

    /** Queriers use the zone that is least behind. */
    private long resultLagSeconds() {
        Map<String, Long> byZone = new HashMap<>();
        for (Instance one : view.running(Target.LIVE_STORE)) {
            long lag = (long) one.report().getLagSeconds();
            byZone.merge(
                    one.report().getZone(), lag == 0 ? 0 : lag + one.silentSeconds(), Math::max);
        }
        return byZone.values().stream().min(Long::compare).orElse(0L);
    }

    private void addBucket() {
        if (!withoutBucket.isEmpty()) {
            found.add(
                    new Problem(
                            "bucket",
                            List.of("storage"),
                            "Requests to the bucket fail on " + names(withoutBucket) + ".",
                            "Results can lack older traces, and new blocks and compaction wait.",
                            "Check the bucket, the network and the credentials. The log of "
                                    + label(withoutBucket.getFirst())
                                    + " has the error."));
        }
    }

    /** The component without which another one is unready. */
    private static Optional<Target> needs(Target target) {
        return Optional.ofNullable(
                Map.of(
                                Target.QUERY_FRONTEND,
                                Target.QUERIER,
                                Target.BACKEND_WORKER,
                                Target.BACKEND_SCHEDULER)
                        .get(target));
    }

    private void addMissing(Component component) {
        Target target = component.target();
        if (!component.isRequired() || !view.isGone(target)) {
            return;
        }
        long seconds = view.silentSeconds().get(target);
        boolean isAwaited =
                view.instances().stream()
                        .anyMatch(
                                one ->
                                        isUnready(one)
                                                && needs(one.target()).equals(Optional.of(target)));
        if (seconds >= MISSING_SECONDS || isAwaited) {
            found.add(
                    new Problem(
                            "missing",
                            List.of(target.text()),
                            "No %s has reported for %s."
                                    .formatted(component.noun(), Problem.time(seconds)),
                            component.loss(),
                            "Start a "
                                    + component.noun()
                                    + ". If one runs, check its version and its connection to the"
                                    + " query-frontends."));
        }
    }

    /** One problem for all, since a lost machine or zone takes several. */
    private void addLost() {
        List<Instance> lost =
                view.where(one -> one.state() == State.LOST && !isBlamed(one.target()));
        if (lost.isEmpty()) {
            return;
        }
        String losses =
                lost.stream()
                        .map(Instance::target)
                        .distinct()
                        .filter(view::isGone)
                        .map(target -> Component.of(target).loss())
                        .collect(Collectors.joining(" "));
        long seconds = lost.stream().mapToLong(Instance::silentSeconds).min().orElseThrow();
        found.add(
                new Problem(
                        "lost",
                        targets(lost),
                        "Lost %s: silent for %s.".formatted(names(lost), Problem.time(seconds)),
                        losses.isEmpty() ? partialLoss(lost) : losses,
                        "Check the process, its machine and the network, and restart or replace"
                                + " it."));
    }

    private static String partialLoss(List<Instance> some) {
        return some.stream()
                        .anyMatch(
                                one ->
                                        one.target() == Target.ALL
                                                || one.target() == Target.LIVE_STORE)
                ? "Results can lack recent spans until another instance has taken over."
                : "The other instances have more load.";
    }

    private void addCrashing() {
        List<Instance> some = view.crashing();
        if (!some.isEmpty()) {
            found.add(
                    new Problem(
                            "crashing",
                            targets(some),
                            "Repeated crashes of " + names(some) + ".",
                            "The work there stops with each crash, so requests can fail or lack"
                                    + " spans.",
                            "See the log of its previous run, and check its memory limit."));
        }
    }

    private boolean isUnready(Instance one) {
        long seconds = one.seconds(Kind.UNREADY);
        if (!one.report().getStarting()) {
            return seconds >= UNREADY_SECONDS;
        }
        // A live-store that reads its partitions is judged by its lag.
        boolean mayTakeLong =
                (one.target() == Target.LIVE_STORE && one.report().hasLagSeconds())
                        || view.running(one.target()).stream()
                                .anyMatch(other -> !other.has(Kind.UNREADY));
        return seconds >= (mayTakeLong ? STARTING_SECONDS : MISSING_SECONDS);
    }

    private void addUnready(Component component) {
        List<Instance> running = view.running(component.target());
        List<Instance> unready =
                running.stream()
                        .filter(one -> isUnready(one) && !isExplained(one, Kind.UNREADY))
                        .toList();
        if (!unready.isEmpty()) {
            found.add(
                    new Problem(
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

    private void add(Rule rule) {
        List<Instance> some =
                view.where(
                        one ->
                                one.seconds(rule.kind) >= rule.seconds
                                        && !isExplained(one, rule.kind));
        if (!some.isEmpty()) {
            found.add(
                    new Problem(
                            rule.kind.name().toLowerCase(Locale.ROOT),
                            targets(some),
                            rule.cause.formatted(names(some))
                                    + ": "
                                    + detail(some.getFirst(), rule.kind)
                                    + ".",
                            rule.effect,
                            rule.nextStep));
        }
    }

    /** Whether a symptom follows from a problem that was found already, or from a start. */
    private boolean isExplained(Instance one, Kind kind) {
        boolean kafka = !withoutKafka.isEmpty();
        boolean bucket = !withoutBucket.isEmpty();
        boolean isCutOff = (kafka && one.has(Kind.KAFKA)) || (bucket && one.has(Kind.BUCKET));
        boolean isOut = isCutOff || isUnready(one) || one.report().getStarting();
        return switch (kind) {
            case UNREADY ->
                    isCutOff
                            || needs(one.target()).filter(this::isBlamed).isPresent()
                            || (bucket && one.target() == Target.BACKEND_WORKER);
            case FAILING_TASK -> isOut || bucket;
            case REFUSED_SPANS, MEMORY -> isOut;
            case LAG -> isCutOff || isUnready(one) || kafka;
            case UNSTORED_SPANS -> isOut || kafka || bucket || isBlamed(Target.BLOCK_BUILDER);
            case DISK -> isOut || one.has(Kind.FAILING_TASK);
            default -> false;
        };
    }

    private boolean isBlamed(Target target) {
        return found.stream().anyMatch(problem -> problem.components().contains(target.text()));
    }

    private static String detail(Instance one, Kind kind) {
        return one.symptom(kind).orElseThrow().getDetail().replaceFirst("\\.$", "");
    }

    private static String longest(List<Instance> some, Kind kind) {
        return Problem.time(some.stream().mapToLong(one -> one.seconds(kind)).max().orElseThrow());
    }

    private static List<String> targets(List<Instance> some) {
        return some.stream().map(one -> one.target().text()).distinct().toList();
    }

    private static String names(List<Instance> some) {
        String first =
                some.stream()
                        .limit(MAX_NAMES)
                        .map(Problems::label)
                        .collect(Collectors.joining(", "));
        return some.size() > MAX_NAMES
                ? first + " and " + (some.size() - MAX_NAMES) + " more"
                : first;
    }

    private static String label(Instance one) {
        String noun = Component.of(one.target()).noun();
        return one.name().contains(noun) ? one.name() : noun + " " + one.name();
    }
}
