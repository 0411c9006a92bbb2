package io.tempo.querier.diagnosis.incident;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Maps;
import com.google.common.collect.Multimaps;
import com.google.common.collect.Multiset;

import io.tempo.core.cause.ErrorKey;
import io.tempo.core.counts.CountKey;
import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.Operation;
import io.tempo.querier.diagnosis.errors.CountedError;
import io.tempo.querier.diagnosis.incident.series.StepGrid;
import io.tempo.querier.diagnosis.incident.series.TimeSeries;

import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Collectors;

/**
 * Finds the errors of whole traces that belong to one incident's anomalies. Anomalies are detected
 * in single blocks, where an error can have another key than in whole traces, and some of them add
 * up many errors. Other incidents may claim the same errors; {@link ErrorAssignment} decides. Not
 * thread-safe.
 */
final class ErrorClaims {

    /**
     * An incident of errors is dropped as a false alarm unless at least this share of its errors is
     * confirmed in whole traces. Detection looks at each block by itself, and there an error can
     * seem to begin in a span that only passed it on from a span in another block.
     */
    static final double CONFIRMED_SHARE = 0.2;

    /** Why an error belongs to an incident, the weakest reason first. */
    enum Claim {
        /** It is unusual and in none of the incident's anomalies, but goes with their errors. */
        RELATED,
        /** The incident has an increase in failures that its other errors do not explain. */
        UNEXPLAINED,
        /** It is unusual, and has the text of an error with an anomaly. */
        ALIKE,
        /** It is one of the many errors of a pool. */
        POOLED,
        /** It has an anomaly that would be no incident by itself. */
        MINOR_ANOMALY,
        ANOMALY;

        private boolean isFromSum() {
            return this == RELATED || this == UNEXPLAINED || this == POOLED;
        }
    }

    private final DetectedIncident incident;
    private final DiagnosisFilter time;
    private final ErrorRates rates;
    private final Map<String, CountedError> byId = new HashMap<>();
    private final Map<String, List<CountedError>> byService;
    private final Map<String, Double> surpluses = new HashMap<>();
    private final Map<List<String>, List<CountedError>> renamed = new HashMap<>();

    /** Takes the errors that were counted in the traces of {@code time}. */
    ErrorClaims(DetectedIncident incident, List<CountedError> errors, DiagnosisFilter time) {
        this.incident = incident;
        this.time = time;
        rates = new ErrorRates(incident.series());
        errors.forEach(error -> byId.put(error.id(), error));
        byService = Multimaps.asMap(Multimaps.index(errors, error -> error.key().service()));
    }

    /** Returns the strongest claim on each error that belongs to the incident, by its ID. */
    Map<String, Claim> all() {
        Map<String, Claim> claims = new HashMap<>();
        List<Anomaly> sums = new ArrayList<>();
        Map<CountedError, Anomaly> named = new HashMap<>();
        for (Anomaly anomaly : confirmedAnomalies()) {
            if (anomaly.scope() != Anomaly.Scope.SINGLE) {
                sums.add(anomaly);
                continue;
            }
            for (CountedError error : errorsOf(anomaly)) {
                add(claims, error, anomaly.isHarmful() ? Claim.ANOMALY : Claim.MINOR_ANOMALY);
                named.putIfAbsent(error, anomaly);
            }
        }
        named.forEach((error, anomaly) -> addAlike(claims, error, anomaly));
        sums.stream()
                .filter(sum -> sum.scope() == Anomaly.Scope.POOL)
                .forEach(pool -> addVariants(claims, pool));
        sums.forEach(sum -> addUnexplained(claims, sum));
        sums.forEach(sum -> addOtherOperations(claims, sum));
        named.forEach((error, anomaly) -> addBrokenCalls(claims, error, anomaly));
        return claims;
    }

    /**
     * Returns whether some claimed errors may not be the incident's: they have no anomaly of their
     * own, and their operation has other rare messages, usual ones or those of {@code rivals}.
     */
    boolean areUncertain(Map<String, Claim> claims, List<DetectedIncident> rivals) {
        Set<Operation> shared =
                rivals.stream()
                        .flatMap(rival -> rival.fault().anomalies().stream())
                        .filter(one -> one.scope() == Anomaly.Scope.POOL)
                        .flatMap(pool -> pool.keys().stream())
                        .map(key -> new Operation(key.service(), key.operation()))
                        .collect(Collectors.toSet());
        // Only a service's earliest sum has none of the fault's own errors before it.
        Map<String, Anomaly> earliest = new HashMap<>();
        for (Anomaly sum : confirmedAnomalies()) {
            if (sum.scope() != Anomaly.Scope.SINGLE) {
                earliest.merge(
                        sum.subject().service(), sum, (a, b) -> a.from() <= b.from() ? a : b);
            }
        }
        Set<Operation> seen = new HashSet<>();
        for (String id : Maps.filterValues(claims, Claim::isFromSum).keySet()) {
            ErrorKey key = byId.get(id).key();
            Operation operation = new Operation(key.service(), key.operation());
            Anomaly sum = earliest.get(key.service());
            if (sum != null
                    && seen.add(operation)
                    && (shared.contains(operation) || rates.hadRareErrors(key.operation(), sum))) {
                return true;
            }
        }
        return false;
    }

    /** Returns the IDs of all errors that the incident's anomalies count. */
    Set<String> evidence() {
        return confirmedAnomalies().stream()
                .flatMap(anomaly -> errorsOf(anomaly).stream())
                .map(CountedError::id)
                .collect(Collectors.toSet());
    }

    private List<Anomaly> confirmedAnomalies() {
        return incident.fault().anomalies().stream()
                .filter(anomaly -> anomaly.kind() == incident.kind() && isConfirmed(anomaly))
                .toList();
    }

    private static void add(Map<String, Claim> claims, CountedError error, Claim claim) {
        claims.merge(error.id(), claim, (a, b) -> a.compareTo(b) >= 0 ? a : b);
    }

    /** Adds the same error in rarer operations, and time-outs with or without the callee's span. */
    private void addAlike(Map<String, Claim> claims, CountedError known, Anomaly anomaly) {
        for (CountedError error : errorsIn(known.key().service())) {
            if (!claims.containsKey(error.id())
                    && areAlike(known, error)
                    && !rates.isUsual(error.id(), anomaly)) {
                add(claims, error, Claim.ALIKE);
            }
        }
    }

    private static boolean areAlike(CountedError one, CountedError other) {
        ErrorKey a = one.key();
        ErrorKey b = other.key();
        return a.exceptionType().equals(b.exceptionType())
                && a.code().equals(b.code())
                && a.peer().equals(b.peer())
                && (one.message().equals(other.message())
                        || (a.operation().equals(b.operation())
                                && IncidentText.isTimeout(one)
                                && IncidentText.isTimeout(other)));
    }

    /** Adds the errors of a pool of which several differ only in their message. */
    private void addVariants(Map<String, Claim> claims, Anomaly pool) {
        Multimaps.index(errorsOf(pool), error -> error.key().withOtherMessages())
                .asMap()
                .values()
                .stream()
                .filter(variants -> variants.size() >= ErrorPools.LEAST_ERRORS)
                .flatMap(Collection::stream)
                .forEach(error -> add(claims, error, Claim.POOLED));
    }

    /** Adds the other errors of a sum if the known ones do not explain its increase. */
    private void addUnexplained(Map<String, Claim> claims, Anomaly sum) {
        Set<String> known = incident.fault().errorsWithin(sum);
        Predicate<String> isKnown = error -> known.contains(error) || claims.containsKey(error);
        if (!rates.explain(isKnown, sum)) {
            errorsOf(sum).stream()
                    .filter(error -> !isKnown.test(error.id()))
                    .forEach(error -> add(claims, error, Claim.UNEXPLAINED));
        }
    }

    /**
     * Adds the unusual errors of operations that share several of a sum's messages. A fault with
     * many messages may stand out in only some of its routes.
     */
    private void addOtherOperations(Map<String, Claim> claims, Anomaly sum) {
        List<CountedError> errors = errorsIn(sum.subject().service());
        Set<String> messages =
                errors.stream()
                        .filter(error -> claims.containsKey(error.id()))
                        .map(CountedError::message)
                        .collect(Collectors.toSet());
        if (messages.size() < ErrorPools.LEAST_ERRORS) {
            return;
        }
        List<CountedError> unusual =
                errors.stream()
                        .filter(error -> !claims.containsKey(error.id()))
                        .filter(error -> !rates.isUsual(error.id(), sum))
                        .toList();
        Multiset<ErrorKey> shared = HashMultiset.create();
        unusual.stream()
                .filter(error -> messages.contains(error.message()))
                .forEach(error -> shared.add(error.key().withOtherMessages()));
        for (CountedError error : unusual) {
            if (shared.count(error.key().withOtherMessages()) >= ErrorPools.LEAST_ERRORS) {
                add(claims, error, Claim.RELATED);
            }
        }
    }

    /**
     * Adds the rarer unusual errors in calls of the same dependency, also those of a caller that is
     * too rare for an anomaly. They must be alike, unless the dependency refuses connections: the
     * calls that are under way when it stops or starts fail with other messages.
     */
    private void addBrokenCalls(Map<String, Claim> claims, CountedError known, Anomaly anomaly) {
        String dependency = anomaly.subject().peer();
        for (CountedError error : dependency.isEmpty() ? List.<CountedError>of() : byId.values()) {
            if (error.key().peer().equals(dependency)
                    && !claims.containsKey(error.id())
                    && error.requests() < known.requests()
                    && (IncidentText.isRefusal(known)
                            || areAlike(known, error)
                            || (IncidentText.isTimeout(known) && IncidentText.isTimeout(error)))
                    && !rates.isUsual(error.key().service(), error.id(), anomaly)) {
                add(claims, error, Claim.RELATED);
            }
        }
    }

    /**
     * Returns whether whole traces have the error of an anomaly. If none has the error's ID, the
     * errors that stand for it must make up {@link #CONFIRMED_SHARE} of it, so that a rare
     * unrelated error confirms nothing. With a filter, one request is enough, since the series may
     * count traces that the filter leaves out.
     */
    boolean isConfirmed(Anomaly anomaly) {
        if (byId.containsKey(anomaly.subject().error())) {
            return true;
        }
        long confirmed = errorsOf(anomaly).stream().mapToLong(CountedError::requests).sum();
        return confirmed > 0
                && (!time.isEverything()
                        || confirmed
                                >= CONFIRMED_SHARE * inTime(incident.series().sum(anomaly.keys())));
    }

    /** Returns the errors that an anomaly's series count, under their keys in whole traces. */
    List<CountedError> errorsOf(Anomaly anomaly) {
        Set<RouteSeriesKey> keys = anomaly.keys();
        List<CountedError> errors = new ArrayList<>();
        for (RouteSeriesKey key : keys) {
            if (byId.containsKey(key.error())) {
                errors.add(byId.get(key.error()));
            }
        }
        // Joining a trace can change the key of its error: a time-out gets the span that it waited
        // for, or a call the message of its caller. The requests then move from one ID to another.
        Map<String, Double> missing = new HashMap<>();
        for (RouteSeriesKey key :
                keys.stream()
                        .map(one -> one.ofAllRoutes().as(RouteSeriesKey.Kind.FAILURES))
                        .distinct()
                        .toList()) {
            missing.merge(key.operation(), -surplusOf(key.service(), key.error()), Double::sum);
        }
        missing.forEach((operation, requests) -> {
            if (requests > 0) {
                renamedIn(anomaly.subject().service(), operation).stream()
                        .filter(error -> isMovedBy(error, requests))
                        .forEach(errors::add);
            }
        });
        return errors.stream().distinct().toList();
    }

    private boolean isMovedBy(CountedError error, double missing) {
        return 2 * missing >= surplusOf(error.key().service(), error.id());
    }

    /**
     * Returns the errors of an operation that the series mostly count under other IDs. Where there
     * are too many operations, either side may have lost their names.
     */
    private List<CountedError> renamedIn(String service, String operation) {
        Predicate<String> matches =
                other ->
                        other.equals(operation)
                                || operation.isEmpty()
                                || other.equals(CountKey.OTHER_OPERATIONS);
        return renamed.computeIfAbsent(
                List.of(service, operation),
                _ ->
                        errorsIn(service).stream()
                                .filter(error -> matches.test(error.key().operation()))
                                .filter(error ->
                                        2 * surplusOf(service, error.id())
                                                > (double) error.requests())
                                .toList());
    }

    /** Returns how many more requests have an error in whole traces than in the series. */
    private double surplusOf(String service, String error) {
        return surpluses.computeIfAbsent(
                service + " " + error,
                _ ->
                        (double) (byId.containsKey(error) ? byId.get(error).requests() : 0)
                                - inTime(rates.of(service, error)));
    }

    /**
     * Returns how many requests the series count as failed by an anomaly's errors, in any route.
     */
    double failuresInSeries(Anomaly anomaly) {
        Set<String> errors =
                anomaly.keys().stream().map(RouteSeriesKey::error).collect(Collectors.toSet());
        Predicate<RouteSeriesKey> isOwn =
                key -> key.kind() == RouteSeriesKey.Kind.FAILURES && errors.contains(key.error());
        List<RouteSeriesKey> keys = incident.series().keysOf(anomaly.subject().service(), isOwn);
        return inTime(incident.series().sum(keys));
    }

    private double inTime(TimeSeries errors) {
        StepGrid grid = incident.series().grid();
        return errors.between(grid.stepOf(time.startSeconds()), grid.stepOf(time.endSeconds()) + 1)
                .requests();
    }

    private List<CountedError> errorsIn(String service) {
        return byService.getOrDefault(service, List.of());
    }
}
