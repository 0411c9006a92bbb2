package io.tempo.querier.diagnosis.incident;

import com.google.common.collect.Sets;

import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.querier.diagnosis.incident.series.CallGraph;
import io.tempo.querier.diagnosis.incident.series.SeriesSet;
import io.tempo.querier.diagnosis.incident.series.StepGrid;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.HashSet;
import java.util.IdentityHashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A group of anomalies that have one cause, such as the errors of three services whose database is
 * down. Each fault becomes one incident. Not thread-safe.
 */
final class Fault {

    /**
     * If calls take much longer than the callee's spans, either side may be at fault. The callee
     * gets all of the lost time as blame, and the caller this slightly smaller share. So the caller
     * is named as the culprit only if its calls to other services are slow too.
     */
    private static final double CALLER_BLAME = 0.99;

    private static final Comparator<Anomaly> CAUSES_FIRST =
            Comparator.comparing(Anomaly::kind)
                    .thenComparing(anomaly -> anomaly.subject().isProbe())
                    .thenComparingDouble(anomaly -> -anomaly.harm());

    /**
     * Anomalies that do at least this share of the worst one's harm count as about equally bad. The
     * incident's id and its alert's labels come from the alphabetically first of them. So they stay
     * the same when, for example, another caller of a failed database takes the lead in errors.
     */
    private static final double LEADING_SHARE = 0.3;

    /** A slowdown that began longer before an outage is a state of its own. */
    private static final long MAX_LEAD_SECONDS = 6L * StepGrid.HOUR_SECONDS;

    private final CallGraph graph;

    /** The anomalies of all faults, and those that belong to none. */
    private final List<Anomaly> detected;

    /**
     * The anomalies of this fault. The first is the worst, and decides which others belong to the
     * fault.
     */
    private final List<Anomaly> anomalies = new ArrayList<>();

    /** The faults that were merged into this one, the leading one first; else only itself. */
    private List<Fault> phases = List.of(this);

    private Fault(CallGraph graph, List<Anomaly> detected, Anomaly first) {
        this.graph = graph;
        this.detected = detected;
        anomalies.add(first);
    }

    /** Merges the phases of one outage. The first gives the fault its kind and its title. */
    static Fault of(List<Fault> phases) {
        Fault first = phases.getFirst();
        if (phases.size() == 1) {
            return first;
        }
        Fault merged = first.alone(first.worst());
        phases.stream()
                .flatMap(one -> one.anomalies.stream())
                .skip(1)
                .forEach(merged.anomalies::add);
        merged.phases = List.copyOf(phases);
        return merged;
    }

    /** Returns the fault that an anomaly would be by itself. */
    Fault alone(Anomaly anomaly) {
        return new Fault(graph, detected, anomaly);
    }

    List<Fault> phases() {
        return phases;
    }

    /**
     * Groups the anomalies of a set of series by their common cause. Each group has at least one
     * anomaly that would be an incident by itself.
     */
    static List<Fault> among(ErrorPools.Pooled pools, SeriesSet series) {
        ErrorRates rates = new ErrorRates(series);
        List<Anomaly> anomalies = pools.anomalies();
        List<Fault> faults = new ArrayList<>();
        IdentityHashMap<Anomaly, Fault> faultOf = new IdentityHashMap<>();
        Set<Anomaly> onlyProbes = Sets.newIdentityHashSet();
        anomalies.stream().filter(one -> !affectsUsers(one, anomalies)).forEach(onlyProbes::add);
        // Begin with the anomalies that are harmful enough to be incidents by themselves, since
        // only these can start a new group. A minor anomaly can only join an existing group.
        Comparator<Anomaly> order =
                Comparator.comparing((Anomaly one) -> !one.isHarmful())
                        .thenComparing(onlyProbes::contains)
                        .thenComparing(CAUSES_FIRST);
        for (Anomaly anomaly : anomalies.stream().sorted(order).toList()) {
            Optional<Fault> known =
                    pools.poolOf(anomaly).map(faultOf::get).or(() -> explaining(anomaly, faults));
            if (known.isPresent()) {
                known.get().anomalies.add(anomaly);
                faultOf.put(anomaly, known.get());
            } else if (anomaly.isHarmful()) {
                faults.add(new Fault(series.graph(), anomalies, anomaly));
                faultOf.put(anomaly, faults.getLast());
            }
        }
        for (Fault fault : List.copyOf(faults)) {
            List<Fault> parts = fault.partsAmong(faults, rates);
            if (!parts.isEmpty()) {
                // The parts keep the sum's anomalies, which may make them more severe.
                parts.forEach(part -> part.anomalies.addAll(fault.anomalies));
                faults.remove(fault);
            }
        }
        return mergePhases(faults);
    }

    /**
     * Merges the faults that are phases of one outage of a dependency. For example, a database is
     * slow, then its calls time out, and then it refuses connections. These begin and end at
     * different times, and later still for a rare caller. The worst failures come first, and lead.
     */
    private static List<Fault> mergePhases(List<Fault> open) {
        List<Fault> merged = new ArrayList<>();
        while (!open.isEmpty()) {
            Fault first = open.removeFirst();
            List<Fault> phases = new ArrayList<>(List.of(first));
            CallGraph.Node down = first.suspect(first.worst().kind());
            boolean isDown = first.worst().kind() == Anomaly.Kind.FAILURES && first.isPhase(down);
            for (int i = 0; isDown && i < phases.size(); i++) {
                Anomaly known = phases.get(i).worst();
                Predicate<Fault> follows = one -> adjoin(known, one.worst()) && one.isPhase(down);
                open.stream().filter(follows).forEach(phases::add);
                open.removeAll(phases);
            }
            merged.add(of(phases));
        }
        return merged;
    }

    /** Errors that begin in a service's own code are not an outage: each has its own cause. */
    private boolean isPhase(CallGraph.Node down) {
        return suspect(worst().kind()).equals(down)
                && switch (cause(worst().kind())) {
                    case ErrorAnomaly own ->
                            !down.equals(CallGraph.service(own.subject().service()));
                    case DelayAnomaly delay -> !delay.hasMoreCalls();
                    case SilenceAnomaly silence -> !silence.isAnswering();
                };
    }

    private static boolean adjoin(Anomaly one, Anomaly other) {
        if (one instanceof SilenceAnomaly || other instanceof SilenceAnomaly) {
            return one instanceof ErrorAnomaly && one.coincidesWith(other);
        }
        long lead = Math.abs(one.period().startSecond() - other.period().startSecond());
        return one.subject().isProbe() == other.subject().isProbe()
                && (one.kind() == other.kind() ? isOneLevel(one, other) : lead < MAX_LEAD_SECONDS)
                && one.period().isNear(other.period(), ChangePointSearch.GAP_SECONDS);
    }

    private static Optional<Fault> explaining(Anomaly anomaly, List<Fault> faults) {
        // Related faults may all explain an error, which stays with the one that has it.
        return faults.stream()
                .filter(fault -> fault.explains(anomaly))
                .findFirst()
                .map(first ->
                        faults.stream()
                                .filter(fault -> fault.hasErrorOf(anomaly))
                                .findFirst()
                                .orElse(first));
    }

    /**
     * Returns the faults that stand for this one if it is only the sum of others, as when two
     * errors of a service overlap or follow each other; otherwise none. These are the parts with
     * the same culprit, or else the worst part.
     */
    private List<Fault> partsAmong(List<Fault> faults, ErrorRates rates) {
        List<Anomaly> sums = anomalies.stream().filter(Anomaly::isHarmful).toList();
        if (sums.stream()
                .anyMatch(one ->
                        one.kind() != Anomaly.Kind.FAILURES
                                || one.scope() == Anomaly.Scope.SINGLE)) {
            return List.of();
        }
        List<Fault> parts = new ArrayList<>();
        Set<String> errors = new HashSet<>();
        for (Fault other : faults) {
            if (other != this && other.worst().kind() == Anomaly.Kind.FAILURES) {
                Set<String> own = errorsWithin(worst(), other.anomalies);
                if (!own.isEmpty()) {
                    parts.add(other);
                    errors.addAll(own);
                }
            }
        }
        if (parts.isEmpty()
                || !sums.stream().allMatch(one -> rates.explain(errors::contains, one))) {
            return List.of();
        }
        CallGraph.Node culprit = suspect(Anomaly.Kind.FAILURES);
        List<Fault> alike =
                parts.stream()
                        .filter(part -> part.suspect(Anomaly.Kind.FAILURES).equals(culprit))
                        .toList();
        return alike.isEmpty() ? List.of(parts.getFirst()) : alike;
    }

    /**
     * Returns the IDs of the errors in the time of a sum that have a narrower anomaly, in whichever
     * fault.
     */
    Set<String> errorsWithin(Anomaly sum) {
        return errorsWithin(sum, detected);
    }

    private static Set<String> errorsWithin(Anomaly sum, List<Anomaly> anomalies) {
        return anomalies.stream()
                .filter(one -> one.subject().service().equals(sum.subject().service()))
                .filter(one -> one instanceof ErrorAnomaly && one.isHarmful() && one.overlaps(sum))
                .filter(one -> one.scope().compareTo(sum.scope()) < 0)
                .flatMap(one -> one.keys().stream())
                .filter(sum.buckets()::containsKey)
                .map(RouteSeriesKey::error)
                .collect(Collectors.toSet());
    }

    private boolean hasErrorOf(Anomaly next) {
        String error = next.subject().error();
        return !error.isEmpty()
                && anomalies.stream()
                        .anyMatch(known ->
                                known.isHarmful()
                                        && known.kind() == next.kind()
                                        && known.subject().error().equals(error)
                                        && known.coincidesWith(next));
    }

    /**
     * Returns false for an anomaly of health checks or scrapes, unless the requests of their
     * service's users stop, or mostly fail, at the same time.
     */
    boolean affectsUsers(Anomaly anomaly) {
        return affectsUsers(anomaly, detected);
    }

    private static boolean affectsUsers(Anomaly anomaly, List<Anomaly> all) {
        return !anomaly.subject().isProbe()
                || all.stream()
                        .filter(one -> !one.subject().isProbe() && one.overlaps(anomaly))
                        .filter(one ->
                                one.kind() == Anomaly.Kind.BLACKOUT
                                        || one.subject()
                                                .service()
                                                .equals(anomaly.subject().service()))
                        .filter(one ->
                                one.period().startSecond()
                                        >= anomaly.period().startSecond()
                                                - ChangePointSearch.GAP_SECONDS)
                        .anyMatch(one ->
                                one instanceof SilenceAnomaly
                                        || (one instanceof ErrorAnomaly errors
                                                && errors.fails()
                                                && errors.subject().route().isEmpty()
                                                && errors.inside().value() >= 0.5));
    }

    private boolean explains(Anomaly next) {
        Anomaly worst = worst();
        if (!worst.overlaps(next)) {
            return false;
        }
        // A consumer that is still silent must not end with another one that has just resumed.
        if (worst instanceof SilenceAnomaly silence
                && silence.stoppedWith(next)
                && worst.isOver()
                && !next.isOver()) {
            return false;
        }
        // No fault of the application explains why a service that answers sends no spans.
        if (next instanceof SilenceAnomaly unexported
                && unexported.isAnswering()
                && !(worst instanceof SilenceAnomaly)) {
            return false;
        }
        if (worst.kind() == Anomaly.Kind.BLACKOUT) {
            return next.kind() == Anomaly.Kind.SILENCE && worst.coincidesWith(next);
        }
        boolean isWithin = worst.period().contains(next.period());
        for (Anomaly known : anomalies) {
            if ((known.hasSubjectOf(next)
                            && (isWithin
                                    || known.coincidesWith(next)
                                    || next instanceof DelayAnomaly)
                            && isOneLevel(known, next))
                    || (known.isHarmful() && isPartOf(known, next) && isWithin)
                    || (known.isHarmful()
                            && haveOneCallee(known, next)
                            && isOneLevel(known, next))) {
                return true;
            }
        }
        // Some routes call a slow service only rarely, so the start and end of their anomalies are
        // vague. A partial overlap is then enough.
        int shared = Math.min(worst.to(), next.to()) - Math.max(worst.from(), next.from());
        boolean isSameDelay =
                worst instanceof DelayAnomaly
                        && next instanceof DelayAnomaly
                        && next.harm() < worst.harm()
                        && 3 * shared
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

    /**
     * Returns whether two anomalies begin less than an hour apart. Each anomaly is measured against
     * the hour before it. If the first had lasted for all of that hour, the second is a further
     * worsening, and so a separate fault.
     */
    static boolean isOneLevel(Anomaly known, Anomaly next) {
        return Math.abs(next.period().startSecond() - known.period().startSecond())
                < known.period().grid().usualSeconds();
    }

    /**
     * Returns whether {@code one} is included in {@code other}. This is so if both are about
     * failures of the same service, and {@code other} counts all its failures together, whatever
     * their error.
     */
    private static boolean isPartOf(Anomaly one, Anomaly other) {
        return one.kind() == Anomaly.Kind.FAILURES
                && other.kind() == one.kind()
                && one.subject().service().equals(other.subject().service())
                && other.subject().error().isEmpty();
    }

    /**
     * Returns whether both are failed calls from one service to the same callee. Each operation has
     * errors of its own, and a rare one shows later and ends earlier.
     */
    private boolean haveOneCallee(Anomaly one, Anomaly other) {
        CallGraph.Node callee = graph.suspectOf(one.subject());
        return one.kind() == Anomaly.Kind.FAILURES
                && other.kind() == one.kind()
                && one.subject().service().equals(other.subject().service())
                && !callee.equals(CallGraph.service(one.subject().service()))
                && callee.equals(graph.suspectOf(other.subject()));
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
            // A failure does not explain why requests to other routes are refused.
            Set<String> routes =
                    known.keys().stream().map(RouteSeriesKey::route).collect(Collectors.toSet());
            return next.keys().stream().map(RouteSeriesKey::route).anyMatch(routes::contains);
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

    /**
     * Returns the worst anomaly, and the others of its kind that begin and end with it and have at
     * least a tenth of its {@link Anomaly#harm}; for each phase.
     */
    Stream<Anomaly> main() {
        if (phases.size() > 1) {
            return phases.stream().flatMap(Fault::main);
        }
        return anomalies.stream()
                .filter(one ->
                        one.kind() == worst().kind()
                                && one.subject().isProbe() == worst().subject().isProbe()
                                && (one.equals(worst())
                                        || (worst().coincidesWith(one)
                                                && one.harm() >= worst().harm() / 10)));
    }

    /**
     * Returns the service or dependency that is most likely to blame for this fault's anomalies of
     * the given kind.
     */
    CallGraph.Node suspect(Anomaly.Kind kind) {
        Optional<Anomaly> repeating = moreCalls(kind);
        if (repeating.isPresent()) {
            return CallGraph.service(repeating.get().subject().service());
        }
        Map<CallGraph.Node, Double> blame = new LinkedHashMap<>();
        for (Anomaly anomaly : worstOfEachSubject(kind)) {
            CallGraph.Node suspect = graph.suspectOf(anomaly.subject());
            blame.merge(suspect, anomaly.harm(), Double::sum);
            if (anomaly.subject().kind() == RouteSeriesKey.Kind.NETWORK) {
                blame.merge(
                        CallGraph.service(anomaly.subject().service()),
                        CALLER_BLAME * anomaly.harm(),
                        Double::sum);
            }
        }
        CallGraph.Node most =
                Collections.max(blame.entrySet(), Map.Entry.comparingByValue()).getKey();
        // If a service fails together with one of its dependencies, blame the dependency.
        return !isError(kind)
                ? most
                : blame.keySet().stream()
                        .filter(node ->
                                !node.equals(most)
                                        && graph.leadsTo(most, node)
                                        && !graph.leadsTo(node, most))
                        .filter(node -> blame.get(node) >= blame.get(most) / 10)
                        .findFirst()
                        .orElse(most);
    }

    /**
     * Returns an anomaly in which requests call a dependency more often, and which explains at
     * least half as much added time as the worst anomaly, if there is one.
     */
    private Optional<Anomaly> moreCalls(Anomaly.Kind kind) {
        List<Anomaly> all = worstOfEachSubject(kind);
        return all.stream()
                .filter(one ->
                        one.subject().kind() == RouteSeriesKey.Kind.CALLS
                                && one.harm() >= all.getFirst().harm() / 2)
                .findFirst();
    }

    /**
     * Returns the anomaly of the given kind from which the incident gets its title. It is the worst
     * one that points to the {@linkplain #suspect blamed} service or dependency; that service's own
     * errors are preferred to those of its callers. If a dependency such as a database is blamed,
     * several callers may be hit about equally. The alphabetically first is then taken, so that the
     * choice is stable.
     */
    Anomaly cause(Anomaly.Kind kind) {
        List<Anomaly> leading = leading(kind);
        return suspect(kind).isService()
                ? leading.getFirst()
                : Collections.min(leading, Comparator.comparing(one -> one.subject().service()));
    }

    /**
     * Returns the id of the error that distinguishes this fault from other faults that blame the
     * same service or dependency.
     */
    String errorOf(Anomaly.Kind kind) {
        String service = cause(kind).subject().service();
        return leading(kind).stream()
                .map(Anomaly::subject)
                .filter(subject -> subject.service().equals(service))
                .map(RouteSeriesKey::error)
                .min(Comparator.naturalOrder())
                .orElseThrow();
    }

    /**
     * Returns the candidates for the {@link #cause} of this fault, the worst first. They are the
     * anomalies of the given kind that point to the {@linkplain #suspect blamed} service or
     * dependency, except those with less than {@link #LEADING_SHARE} of the worst one's harm.
     */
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
                Stream.of(isError(kind) ? isOwn.and(pointsTo) : pointsTo.or(isOwn), pointsTo)
                        .map(test -> all.stream().filter(test).toList())
                        .filter(some -> !some.isEmpty())
                        .findFirst()
                        .orElse(all);
        double least = Math.min(causes.getFirst().harm(), LEADING_SHARE * causes.getFirst().harm());
        return causes.stream().filter(one -> one.harm() >= least).toList();
    }

    /**
     * Returns the name that tells this stop in traffic from others of the same service. If several
     * consumers stop together, the name is that of the busiest, and stays with the one that is
     * silent for longest. So the incident keeps its id when the others resume.
     */
    String silenceName(SilenceAnomaly cause) {
        List<SilenceAnomaly> together =
                only(SilenceAnomaly.class, detected).filter(cause::stoppedWith).toList();
        boolean isOutlasted =
                cause.isOver()
                        && together.stream()
                                .filter(one -> one.isHarmful() && !anomalies.contains(one))
                                .anyMatch(one -> !one.isOver() || one.to() > cause.to());
        Function<Anomaly, String> name = one -> one.subject().kind() + one.subject().route();
        Comparator<SilenceAnomaly> byUsualRate =
                Comparator.comparingDouble(SilenceAnomaly::usualPerSecond);
        return isOutlasted
                ? "resumed " + name.apply(cause)
                : name.apply(Collections.max(together, byUsualRate.thenComparing(name)));
    }

    private static <T extends Anomaly> Stream<T> only(Class<T> type, List<Anomaly> anomalies) {
        return anomalies.stream().filter(type::isInstance).map(type::cast);
    }

    private boolean isError(Anomaly.Kind kind) {
        return only(ErrorAnomaly.class, anomalies).anyMatch(one -> one.kind() == kind);
    }

    /**
     * Returns the operation of the message consumer that has stopped, such as "mails process", for
     * the incident's title. Returns "" if other traffic of the same service has stopped too, or if
     * this fault is not a stop in traffic.
     */
    String silentConsumer() {
        RouteSeriesKey cause = cause(worst().kind()).subject();
        boolean isOnly =
                worst().kind() == Anomaly.Kind.SILENCE
                        && mainOf(cause.service())
                                .allMatch(one -> one.subject().route().equals(cause.route()));
        return isOnly ? cause.route() : "";
    }

    /**
     * Returns the stops in traffic of which the incident's title speaks: its cause and, if that is
     * a consumer, the other consumers of the service that stopped with it.
     */
    List<SilenceAnomaly> silences(SilenceAnomaly cause) {
        Predicate<Anomaly> isConsumer = one -> one.subject().kind() != RouteSeriesKey.Kind.REQUESTS;
        List<Anomaly> others = mainOf(cause.subject().service()).filter(isConsumer).toList();
        return isConsumer.test(cause)
                ? Stream.concat(Stream.of(cause), only(SilenceAnomaly.class, others))
                        .distinct()
                        .toList()
                : List.of(cause);
    }

    /** Returns a service's {@link #main} anomalies that are over, or go on, as the worst does. */
    private Stream<Anomaly> mainOf(String service) {
        return main().filter(one ->
                one.isOver() == worst().isOver() && one.subject().service().equals(service));
    }

    /**
     * Finds a route that a slowdown has hit much harder than the others, to be named among the
     * incident's consequences. Its requests must take at least twice as long as those of {@code
     * delay}, and its slowdown must begin or end at another time.
     */
    Optional<DelayAnomaly> slowerThan(DelayAnomaly delay) {
        return only(DelayAnomaly.class, anomalies)
                .filter(one -> one.hasSubjectOf(delay))
                .filter(one -> one.isHarmful() && !one.subject().route().isEmpty())
                .filter(one -> !one.coincidesWith(delay))
                .filter(one -> one.slow().meanMillis() >= 2 * delay.slow().meanMillis())
                .min(CAUSES_FIRST);
    }

    /**
     * Returns the anomaly that shows the same error or delay in the route that is hit worst. Its
     * numbers are more telling: 80% of the checkouts may fail, but only 2% of all requests. For
     * failures, the result may count all failures of that route. If no single route shows the
     * problem, the argument is returned.
     */
    <T extends Anomaly> T inOneRoute(T anomaly, Class<T> type) {
        return only(type, anomalies)
                .filter(one ->
                        (one.hasSubjectOf(anomaly)
                                        || isPartOf(anomaly, one)
                                        || isPooledIn(anomaly, one))
                                && one.subject().isProbe() == anomaly.subject().isProbe()
                                && !one.subject().route().isEmpty()
                                && (one.coincidesWith(anomaly) || isPooledIn(anomaly, one)))
                .min(CAUSES_FIRST)
                .orElse(anomaly);
    }

    private static boolean isPooledIn(Anomaly one, Anomaly pool) {
        return pool.scope() == Anomaly.Scope.POOL
                && pool.overlaps(one)
                && pool.keys().containsAll(one.keys());
    }

    /** Returns every service or dependency to which a harmful anomaly of this fault points. */
    Set<CallGraph.Node> suspects() {
        return anomalies.stream()
                .filter(Anomaly::isHarmful)
                .map(Anomaly::subject)
                .flatMap(key -> Stream.of(graph.suspectOf(key), CallGraph.service(key.service())))
                .collect(Collectors.toSet());
    }

    /**
     * Returns whether the worst anomaly of another fault, at any time, is a symptom of this one.
     */
    boolean isAlike(Fault other) {
        Anomaly next = other.worst();
        return main().anyMatch(own -> own.hasSubjectOf(next) || isPartOf(own, next));
    }

    /**
     * Returns one anomaly of the given kind for each distinct problem, such as one error or one
     * slow database, the worst first. A problem is usually detected both in single routes and in
     * all routes together. These anomalies count the same requests, so only the worst is kept.
     */
    List<Anomaly> worstOfEachSubject(Anomaly.Kind kind) {
        Map<RouteSeriesKey, Anomaly> worst = new LinkedHashMap<>();
        // Probes name the fault only if the requests of users do not show it.
        boolean hasUsers =
                anomalies.stream()
                        .anyMatch(one ->
                                one.kind() == kind && one.isHarmful() && !one.subject().isProbe());
        anomalies.stream()
                .filter(one -> one.kind() == kind && !(hasUsers && one.subject().isProbe()))
                .sorted(CAUSES_FIRST)
                .forEach(one -> worst.putIfAbsent(one.subject().ofAllRoutes(), one));
        List<Anomaly> named =
                worst.values().stream()
                        .filter(one -> !one.subject().error().isEmpty())
                        .filter(one -> one.scope() == Anomaly.Scope.SINGLE)
                        .toList();
        return named.isEmpty() ? List.copyOf(worst.values()) : named;
    }

    /**
     * Returns whether another fault, which was found among the traces of a filter, is the same as
     * this one.
     */
    boolean covers(Fault other) {
        return other.main()
                .anyMatch(one ->
                        anomalies.stream()
                                .anyMatch(own -> own.overlaps(one) && own.hasSubjectOf(one)));
    }
}
