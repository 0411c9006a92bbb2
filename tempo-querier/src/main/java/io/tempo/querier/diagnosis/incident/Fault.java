package io.tempo.querier.diagnosis.incident;

import io.tempo.core.index.tracerows.SeriesKey;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.ToDoubleFunction;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** The periods that have one cause. Not thread-safe. */
final class Fault {

    /**
     * The time between two services is the fault of the callee, unless the caller is slow towards
     * others.
     */
    private static final double CALLER_BLAME = 0.99;

    private static final Comparator<Anomaly> CAUSES_FIRST =
            Comparator.comparing(Anomaly::kind).thenComparingDouble(anomaly -> -anomaly.harm());

    /**
     * Periods with this share of the greatest harm may take the lead at any time. An id and the
     * labels of an alert come from the first of them by name, and so stay the same.
     */
    private static final double LEADING_SHARE = 0.3;

    private final CallGraph graph;

    /** The first is the worst, and decides which others belong to the fault. */
    private final List<Anomaly> anomalies = new ArrayList<>();

    private Fault(CallGraph graph, Anomaly first) {
        this.graph = graph;
        anomalies.add(first);
    }

    /** The faults that did harm. */
    static List<Fault> among(List<Anomaly> anomalies, CallGraph graph) {
        List<Fault> faults = new ArrayList<>();
        // A fault begins with a harmful period, which all the others may then join.
        Comparator<Anomaly> order =
                Comparator.comparing((Anomaly one) -> !one.isHarmful()).thenComparing(CAUSES_FIRST);
        for (Anomaly anomaly : anomalies.stream().sorted(order).toList()) {
            Optional<Fault> known =
                    faults.stream().filter(fault -> fault.explains(anomaly)).findFirst();
            if (known.isPresent()) {
                known.get().anomalies.add(anomaly);
            } else if (anomaly.isHarmful()) {
                faults.add(new Fault(graph, anomaly));
            }
        }
        return faults;
    }

    private boolean explains(Anomaly next) {
        Anomaly worst = worst();
        if (!worst.overlaps(next)) {
            return false;
        }
        if (worst.kind() == Anomaly.Kind.BLACKOUT) {
            return next.kind() == Anomaly.Kind.SILENCE && worst.coincidesWith(next);
        }
        boolean isWithin =
                next.from() + next.slack() >= worst.from() - worst.slack() - 1
                        && (!worst.isOver()
                                || next.to() <= worst.to() + worst.slack() + next.slack() + 1);
        for (Anomaly known : anomalies) {
            if ((known.hasSubjectOf(next)
                            && (isWithin
                                    || known.coincidesWith(next)
                                    || next.kind() == Anomaly.Kind.DELAY)
                            && isOneLevel(known, next))
                    || (known.isHarmful() && isPartOf(known, next) && isWithin)) {
                return true;
            }
        }
        // The calls of one slow service are rare in some routes, whose periods thus have vague
        // edges.
        boolean isSameDelay =
                worst.kind() == Anomaly.Kind.DELAY
                        && next.kind() == worst.kind()
                        && next.harm() < worst.harm()
                        && 3
                                        * (Math.min(worst.to(), next.to())
                                                - Math.max(worst.from(), next.from()))
                                >= Math.min(worst.to() - worst.from(), next.to() - next.from())
                        && next.subject().kind() == worst.subject().kind()
                        && (graph.suspectOf(next.subject()).equals(suspect(Anomaly.Kind.DELAY))
                                || CallGraph.service(next.subject().service())
                                        .equals(suspect(Anomaly.Kind.DELAY)));
        return (isSameDelay && isOneLevel(worst, next))
                || (worst.coincidesWith(next)
                        && anomalies.stream()
                                .anyMatch(known -> known.isHarmful() && areRelated(known, next)));
    }

    /** A period that begins an hour into another is compared with that, and so is worse. */
    private static boolean isOneLevel(Anomaly known, Anomaly next) {
        return Math.abs(next.from() - known.from()) < TimeGrid.USUAL;
    }

    /** Whether both are failures of one service, and one of them counts all its failures. */
    private static boolean isPartOf(Anomaly one, Anomaly other) {
        return one.kind() == Anomaly.Kind.FAILURES
                && other.kind() == one.kind()
                && one.subject().service().equals(other.subject().service())
                && other.subject().error().isEmpty();
    }

    private boolean areRelated(Anomaly known, Anomaly next) {
        CallGraph.Node cause = graph.suspectOf(known.subject());
        CallGraph.Node other = graph.suspectOf(next.subject());
        if (next.kind() == Anomaly.Kind.SILENCE) {
            return graph.haveOneCaller(cause, other);
        }
        if (known.kind() == Anomaly.Kind.FAILURES
                && next.kind() == Anomaly.Kind.OTHER_ERRORS
                && cause.equals(other)) {
            // A failure does not explain why other requests are refused.
            Set<String> routes =
                    known.buckets().keySet().stream()
                            .map(SeriesKey::route)
                            .collect(Collectors.toSet());
            return next.buckets().keySet().stream()
                    .map(SeriesKey::route)
                    .anyMatch(routes::contains);
        }
        return known.subject().service().equals(next.subject().service())
                || graph.leadsTo(cause, other)
                || graph.leadsTo(other, cause);
    }

    Anomaly worst() {
        return anomalies.getFirst();
    }

    List<Anomaly> anomalies() {
        return anomalies;
    }

    /** Its larger periods of the worst one's kind that began and ended with that. */
    Stream<Anomaly> main() {
        return anomalies.stream()
                .filter(
                        one ->
                                one.kind() == worst().kind()
                                        && (one.equals(worst())
                                                || (worst().coincidesWith(one)
                                                        && one.harm() >= worst().harm() / 10)));
    }

    /** What is most likely at fault, among its periods of a kind. */
    CallGraph.Node suspect(Anomaly.Kind kind) {
        Optional<Anomaly> repeating = moreCalls(kind);
        if (repeating.isPresent()) {
            return CallGraph.service(repeating.get().subject().service());
        }
        Map<CallGraph.Node, Double> blame = new LinkedHashMap<>();
        for (Anomaly anomaly : worstOfEachSubject(kind)) {
            CallGraph.Node suspect = graph.suspectOf(anomaly.subject());
            blame.merge(suspect, anomaly.harm(), Double::sum);
            if (anomaly.subject().kind() == SeriesKey.Kind.NETWORK) {
                blame.merge(
                        CallGraph.service(anomaly.subject().service()),
                        CALLER_BLAME * anomaly.harm(),
                        Double::sum);
            }
        }
        CallGraph.Node most =
                Collections.max(blame.entrySet(), Map.Entry.comparingByValue()).getKey();
        // A service that fails together with a dependency of its own fails because of that.
        return !kind.isError()
                ? most
                : blame.keySet().stream()
                        .filter(
                                node ->
                                        !node.equals(most)
                                                && graph.leadsTo(most, node)
                                                && !graph.leadsTo(node, most))
                        .filter(node -> blame.get(node) >= blame.get(most) / 10)
                        .findFirst()
                        .orElse(most);
    }

    /** The period of more calls that explains most of the added time, if there is one. */
    private Optional<Anomaly> moreCalls(Anomaly.Kind kind) {
        List<Anomaly> all = worstOfEachSubject(kind);
        return all.stream()
                .filter(
                        one ->
                                one.subject().kind() == SeriesKey.Kind.CALLS
                                        && one.harm() >= all.getFirst().harm() / 2)
                .findFirst();
    }

    /**
     * The worst period of a kind that points to the suspect. Errors of the suspect's own come
     * first. Of the leading callers of a dependency, it is that of the first by name.
     */
    Anomaly cause(Anomaly.Kind kind) {
        List<Anomaly> leading = leading(kind);
        return suspect(kind).isService()
                ? leading.getFirst()
                : Collections.min(leading, Comparator.comparing(one -> one.subject().service()));
    }

    /** The error that tells this fault from others of its suspect. */
    String errorOf(Anomaly.Kind kind) {
        String service = cause(kind).subject().service();
        return leading(kind).stream()
                .map(Anomaly::subject)
                .filter(subject -> subject.service().equals(service))
                .map(SeriesKey::error)
                .min(Comparator.naturalOrder())
                .orElseThrow();
    }

    /** The periods of a kind that could be called its cause, the worst first. */
    private List<Anomaly> leading(Anomaly.Kind kind) {
        Optional<Anomaly> repeating = moreCalls(kind);
        if (repeating.isPresent()) {
            return List.of(repeating.get());
        }
        CallGraph.Node suspect = suspect(kind);
        Predicate<Anomaly> isOwn =
                one -> CallGraph.service(one.subject().service()).equals(suspect);
        Predicate<Anomaly> pointsTo = one -> graph.suspectOf(one.subject()).equals(suspect);
        List<Anomaly> all = worstOfEachSubject(kind);
        List<Anomaly> causes =
                Stream.of(kind.isError() ? isOwn.and(pointsTo) : pointsTo.or(isOwn), pointsTo)
                        .map(test -> all.stream().filter(test).toList())
                        .filter(some -> !some.isEmpty())
                        .findFirst()
                        .orElse(all);
        double least = Math.min(causes.getFirst().harm(), LEADING_SHARE * causes.getFirst().harm());
        return causes.stream().filter(one -> one.harm() >= least).toList();
    }

    /** The operation of a silent consumer; "" unless it is the only one of its service. */
    String silentConsumer() {
        SeriesKey cause = cause(worst().kind()).subject();
        boolean isOnly =
                worst().kind() == Anomaly.Kind.SILENCE
                        && main().map(Anomaly::subject)
                                .filter(subject -> subject.service().equals(cause.service()))
                                .allMatch(subject -> subject.route().equals(cause.route()));
        return isOnly ? cause.route() : "";
    }

    /** A route in which the delay of a period is at least twice as long, if there is one. */
    Optional<Anomaly> slowerThan(Anomaly delay) {
        ToDoubleFunction<Anomaly> millis = one -> one.inside().some().meanMillis();
        return anomalies.stream()
                .filter(one -> one.kind() == Anomaly.Kind.DELAY && one.hasSubjectOf(delay))
                .filter(one -> one.isHarmful() && !one.subject().route().isEmpty())
                .filter(one -> !one.coincidesWith(delay))
                .filter(one -> millis.applyAsDouble(one) >= 2 * millis.applyAsDouble(delay))
                .min(CAUSES_FIRST);
    }

    /**
     * The same subject in its worst route, whose figures are not diluted by the others. Of
     * failures, all count.
     */
    Anomaly inOneRoute(Anomaly anomaly) {
        return anomalies.stream()
                .filter(
                        one ->
                                (one.hasSubjectOf(anomaly) || isPartOf(anomaly, one))
                                        && !one.subject().route().isEmpty()
                                        && one.coincidesWith(anomaly))
                .min(CAUSES_FIRST)
                .orElse(anomaly);
    }

    CallGraph graph() {
        return graph;
    }

    /** The signals of one subject count the same requests. The worst comes first. */
    List<Anomaly> worstOfEachSubject(Anomaly.Kind kind) {
        Map<SeriesKey, Anomaly> worst = new LinkedHashMap<>();
        anomalies.stream()
                .filter(one -> one.kind() == kind)
                .sorted(CAUSES_FIRST)
                .forEach(one -> worst.putIfAbsent(one.subject().ofAllRoutes(), one));
        List<Anomaly> named =
                worst.values().stream().filter(one -> !one.subject().error().isEmpty()).toList();
        return named.isEmpty() ? List.copyOf(worst.values()) : named;
    }

    /** Whether another fault, which was found in fewer traces, is the same. */
    boolean covers(Fault other) {
        return other.main()
                .anyMatch(
                        one ->
                                anomalies.stream()
                                        .anyMatch(
                                                own -> own.overlaps(one) && own.hasSubjectOf(one)));
    }
}
