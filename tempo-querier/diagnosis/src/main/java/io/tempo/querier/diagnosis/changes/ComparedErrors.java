package io.tempo.querier.diagnosis.changes;

import static io.tempo.querier.diagnosis.changes.CallNode.Side.BASELINE;
import static io.tempo.querier.diagnosis.changes.CallNode.Side.CURRENT;

import com.google.common.collect.HashBasedTable;
import com.google.common.collect.ImmutableTable;
import com.google.common.collect.Table;

import io.tempo.core.cause.ErrorKey;
import io.tempo.core.names.MessageNormalizer;
import io.tempo.core.tempopb.TraceCause;
import io.tempo.querier.diagnosis.Operation;
import io.tempo.querier.diagnosis.statistics.ErrorFrequencies;
import io.tempo.querier.diagnosis.traces.FilteredTraces;
import io.tempo.querier.facts.ErrorCounts;
import io.tempo.querier.facts.EstimatedCount;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;

/** Compares each error group by itself between the sides, from the counts of all their traces. */
final class ComparedErrors {
    private final Table<Operation, ErrorKey, EstimatedCount> now;
    private final Table<Operation, ErrorKey, EstimatedCount> before;

    /** Null if the baseline's counts include those of the current traces, and so are no use. */
    private final ErrorCounts baseline;

    /** The fraction of the requests with errors that was read, on the side where it is smaller. */
    private final double storedShare;

    ComparedErrors(FilteredTraces current, FilteredTraces baseline) throws InterruptedException {
        boolean includesCurrent =
                baseline.filter().isEverything() && baseline.filter().overlaps(current.filter());
        this.baseline = includesCurrent ? null : baseline.errors();
        now = byOperation(current.errors());
        before = includesCurrent ? ImmutableTable.of() : byOperation(baseline.errors());
        storedShare =
                includesCurrent ? 1 : Math.min(storedShareOf(current), storedShareOf(baseline));
    }

    private static Table<Operation, ErrorKey, EstimatedCount> byOperation(ErrorCounts errors) {
        Table<Operation, ErrorKey, EstimatedCount> table = HashBasedTable.create();
        errors.tallies()
                .forEach((key, tally) ->
                        table.row(new Operation(key.error().service(), key.error().operation()))
                                .merge(key.error(), tally.requests(), EstimatedCount::plus));
        return table;
    }

    private static double storedShareOf(FilteredTraces traces) throws InterruptedException {
        double requests = traces.errors().requests(_ -> true).value();
        return requests == 0 ? 1 : Math.min(1, (double) traces.errors().traces() / requests);
    }

    /** Returns the errors that begin in an operation in the current traces. */
    Set<ErrorKey> in(Operation operation) {
        return now.row(new Operation(operation.service(), operation.name())).keySet();
    }

    /**
     * Returns the errors of an operation that are new or growing. There are none unless the
     * operation has several, since {@link ErrorShares} then judges the only one.
     */
    Map<ErrorKey, ErrorFrequencies> increasedIn(OperationNodes nodes) {
        Operation operation =
                new Operation(
                        nodes.first().operation().service(), nodes.first().operation().name());
        Set<ErrorKey> errors = in(operation);
        Map<ErrorKey, ErrorFrequencies> increased = new HashMap<>();
        if (errors.size() > 1 && baseline != null) {
            double requests = requests(nodes, CURRENT);
            double baselineRequests = requests(nodes, BASELINE);
            for (ErrorKey error : errors) {
                ErrorFrequencies counts =
                        new ErrorFrequencies(
                                now.get(operation, error).value(),
                                requests,
                                before.row(operation)
                                        .getOrDefault(error, EstimatedCount.NONE)
                                        .value(),
                                baselineRequests,
                                storedShare);
                if (counts.trend().isIncrease() && !baseline.isFolded(error)) {
                    increased.put(error, counts);
                }
            }
        }
        return increased;
    }

    private static double requests(OperationNodes nodes, CallNode.Side side) {
        return nodes.nodes().stream().mapToDouble(node -> node.totalRequests(side)).sum();
    }

    /** Returns whether one of some errors of their operation began in sampled calls. */
    static boolean beganIn(NodeCalls calls, Set<ErrorKey> errors) {
        if (!calls.isOrigin()) {
            return false;
        }
        TraceCause error = calls.error();
        String message = MessageNormalizer.ofMessage(error.getMessage());
        return errors.stream()
                .filter(key -> key.exceptionType().equals(error.getExceptionType()))
                .anyMatch(key ->
                        key.message().isEmpty()
                                ? error.getMessage().contains(key.code())
                                : key.message().equals(message));
    }
}
