package io.tempo.querier.diagnosis.errors;

import com.google.common.primitives.Ints;

import io.tempo.core.cause.ErrorKey;
import io.tempo.core.cause.TraceOutcome;
import io.tempo.core.counts.CountKey;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.names.OperationNamer;
import io.tempo.core.names.ServiceNamer;
import io.tempo.core.tempopb.TraceCause;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.Operation;
import io.tempo.querier.facts.ErrorTally;
import io.tempo.querier.facts.EstimatedCount;

import java.util.ArrayList;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * One line of the error report. It counts and describes the requests that have the same error. Not
 * thread-safe.
 */
final class ErrorGroup {
    private static final int MAX_MESSAGES = 5;
    private static final int MAX_EXAMPLES = 3;
    private static final int MAX_WITHOUT_ROUTE = 100;

    /** The filter of more groups would not fit into a URL, so it selects their services' errors. */
    private static final int MAX_FILTERED_PARTS = 10;

    private final ErrorKey key;
    private final Set<ErrorKey> members = new HashSet<>();
    private ErrorTally tally;
    private boolean isShared = true;
    private boolean isUnsure;
    private List<ErrorGroup> parts = List.of();

    /** Caches {@link #roots}, which a report asks of each of thousands of groups several times. */
    private List<Map.Entry<Operation, Double>> roots;

    /**
     * Creates a group that has one error, {@code member}, with its counts. {@code tally} is never
     * modified.
     */
    ErrorGroup(ErrorKey key, ErrorKey member, ErrorTally tally) {
        this.key = key;
        this.tally = tally;
        members.add(member);
    }

    /** Adds up groups, under the key of the first. */
    static ErrorGroup sumOf(List<ErrorGroup> parts) {
        ErrorGroup first = parts.getFirst();
        if (parts.size() == 1) {
            return first;
        }
        ErrorGroup sum = new ErrorGroup(first.key, first.key, new ErrorTally(first.tally.fields()));
        parts.forEach(sum::add);
        sum.parts = parts;
        // A request has one cause, but counts once for each of its other errors.
        sum.isUnsure =
                parts.stream().anyMatch(ErrorGroup::isDoubted)
                        || sum.requests(TraceOutcome.HANDLED) + sum.requests(TraceOutcome.UNDECIDED)
                                > 0;
        return sum;
    }

    /** Returns the groups of a {@link #sumOf sum}; otherwise none. */
    List<ErrorGroup> parts() {
        return parts;
    }

    ErrorKey key() {
        return key;
    }

    /**
     * Returns the error keys in this group. There are several if the group collects the rare
     * messages of an error.
     */
    Set<ErrorKey> members() {
        return members;
    }

    ErrorTally tally() {
        return tally;
    }

    /**
     * Adds the errors of another group, and returns this group. The two groups must have no request
     * in common.
     */
    ErrorGroup add(ErrorGroup other) {
        if (isShared) {
            ErrorTally own = new ErrorTally(tally.fields());
            own.add(tally);
            tally = own;
            isShared = false;
        }
        tally.add(other.tally);
        roots = null;
        members.addAll(other.members);
        return this;
    }

    /** Marks the request counts of this group as estimates. */
    void doubt() {
        isUnsure = true;
    }

    boolean isDoubted() {
        return isUnsure;
    }

    /** Returns whether this group collects the rare errors of many operations. */
    boolean isFolded() {
        return key.operation().equals(CountKey.OTHER_OPERATIONS);
    }

    private boolean lacksRoute() {
        return key.equals(ErrorKey.WITHOUT_ROUTE);
    }

    long requests() {
        return tally.requests().rounded();
    }

    long requests(TraceOutcome outcome) {
        return tally.requests(outcome).rounded();
    }

    /**
     * Returns whether the group is noise: none of its traces is a request, as with a worker's
     * polls, or it collects the requests that matched no route.
     */
    boolean isNoise() {
        return lacksRoute() || requests(TraceOutcome.BACKGROUND) == requests();
    }

    /** Returns the operations in which the error began, the most frequent first. */
    List<Operation> operations() {
        return mostFrequent(ErrorTally.Field.SPAN, ErrorGroup::operationOf).stream()
                .map(Map.Entry::getKey)
                .toList();
    }

    /**
     * Returns the root operations of the affected requests with their counts, the most frequent
     * first.
     */
    List<Map.Entry<Operation, Double>> roots() {
        if (roots == null) {
            roots = mostFrequent(ErrorTally.Field.ROOT, ErrorGroup::operationOf);
        }
        return roots;
    }

    private static Operation operationOf(List<String> value) {
        return new Operation(value.get(0), value.get(1));
    }

    /**
     * Returns whether {@link #roots} is complete, which it is not if there were too many different
     * root operations.
     */
    boolean knowsAllRoots() {
        return tally.values(ErrorTally.Field.ROOT).isComplete();
    }

    /** Returns a TraceQL filter that finds the spans with this error. */
    String filter() {
        if (parts.size() > MAX_FILTERED_PARTS) {
            String any =
                    anyOf(
                            ErrorTally.Field.SPAN,
                            span -> ServiceNamer.condition(span.getFirst()),
                            MAX_FILTERED_PARTS);
            return "{ " + SpanOutcome.ANY_ERROR + " && (" + any + ") }";
        }
        if (!parts.isEmpty()) {
            return parts.stream()
                    .map(ErrorGroup::filter)
                    .collect(Collectors.joining(" || ", "(", ")"));
        }
        if (lacksRoute()) {
            String any =
                    anyOf(
                            ErrorTally.Field.SPAN,
                            span -> OperationNamer.condition(span.get(0), span.get(1)),
                            MAX_WITHOUT_ROUTE);
            return "{ " + SpanOutcome.REFUSED.condition() + " && kind = server && (" + any + ") }";
        }
        if (isFolded()) {
            String service =
                    key.service().isEmpty() ? "" : " && " + ServiceNamer.condition(key.service());
            return "{ " + SpanOutcome.ANY_ERROR + service + " }";
        }
        TraceCause error = tally.fields();
        List<String> conditions =
                new ArrayList<>(List.of(OperationNamer.condition(key.service(), key.operation())));
        if (!error.getFilter().matches("(?s)(status|span:outcome) .*")) {
            conditions.addFirst("status = error");
        }
        if (!error.getFilter().isEmpty()) {
            conditions.add(error.getFilter());
        }
        String message =
                key.message().isEmpty() || key.message().equals(ErrorKey.OTHER_MESSAGES)
                        ? ""
                        : " && "
                                + ErrorKey.messageCondition(error.getMessageField(), key.message());
        String spans = String.join(" && ", conditions);
        // The operator &>> keeps both the span and its logged exception, so the filter can be
        // applied to its own result.
        return error.getLoggedFilter().isEmpty()
                ? "{ " + spans + message + " }"
                : "({ " + spans + " } &>> { " + error.getLoggedFilter() + message + " })";
    }

    private String anyOf(
            ErrorTally.Field field, Function<List<String>, String> condition, int most) {
        return mostFrequent(field, condition).stream()
                .limit(most)
                .map(Map.Entry::getKey)
                .collect(Collectors.joining(") || (", "(", ")"));
    }

    /**
     * Returns this group in the form of the API response.
     *
     * @param services maps the full name of a service to the name that is shown
     */
    ErrorReport.Group describe(
            DiagnosisFilter filter,
            UnaryOperator<String> services,
            List<Long> counts,
            String trend,
            int maxRoots) {
        List<ErrorReport.Message> messages =
                mostFrequent(ErrorTally.Field.MESSAGE, List::getFirst).stream()
                        .map(e -> new ErrorReport.Message(e.getKey(), rounded(e.getValue())))
                        .toList();
        var peers = mostFrequent(ErrorTally.Field.SPAN, span -> span.get(2));
        String peer = peers.size() == 1 ? peers.getFirst().getKey() : key.peer();
        var owners = mostFrequent(ErrorTally.Field.SPAN, List::getFirst);
        long first = 1000 * filter.startSeconds();
        long last = 1000 * filter.endSeconds() + 999;
        return new ErrorReport.Group(
                key.id(),
                owners.size() == 1 ? services.apply(owners.getFirst().getKey()) : "",
                key.operation(),
                key.exceptionType(),
                key.code(),
                peer,
                title(messages, peer),
                mostFrequent(ErrorTally.Field.SPAN, List::getLast).getFirst().getKey(),
                messages.stream().limit(MAX_MESSAGES).toList(),
                requests(),
                requests(TraceOutcome.FAILED),
                requests(TraceOutcome.REFUSED),
                requests(TraceOutcome.HANDLED),
                requests(TraceOutcome.UNDECIDED),
                requests(TraceOutcome.CANCELLED),
                requests(TraceOutcome.BACKGROUND),
                isNoise(),
                isUnsure,
                examinedTraces(),
                trend,
                counts,
                Math.clamp(tally.firstEndMillis(), first, last),
                Math.clamp(tally.lastEndMillis(), first, last),
                filter.spans(filter()).query(),
                roots().stream()
                        .limit(maxRoots)
                        .map(root -> describe(root.getKey(), root.getValue(), services))
                        .toList(),
                Math.max(0, roots().size() - maxRoots),
                tally.values(ErrorTally.Field.ROOT).mostFirst().stream()
                        .filter(root -> root.getKey().size() == 2)
                        .limit(maxRoots)
                        .map(root ->
                                describe(operationOf(root.getKey()), root.getValue(), services))
                        .toList(),
                tally.examples().stream().limit(MAX_EXAMPLES).map(ErrorGroup::example).toList());
    }

    private ErrorReport.Root describe(
            Operation root, double requests, UnaryOperator<String> services) {
        return new ErrorReport.Root(services.apply(root.service()), root.name(), rounded(requests));
    }

    /** Returns this group, which must have one member, as route series know its error. */
    CountedError counted() {
        TraceCause fields = tally.fields();
        // The tally of folded errors has the fields of any one of them.
        boolean isLogged = fields.hasWithoutLog() && !key.message().equals(ErrorKey.OTHER_MESSAGES);
        ErrorKey alone = isLogged ? ErrorKey.ofSpanAlone(fields) : key;
        return new CountedError(
                alone,
                alone.id(),
                (isLogged ? fields.getWithoutLog() : fields).getMessage(),
                !fields.getWaitingFor().isEmpty(),
                requests());
    }

    /**
     * Returns from how many traces the counts of messages and root operations come. This is less
     * than the group's number of traces if rare values were dropped.
     */
    private int examinedTraces() {
        double counted =
                Math.min(
                        tally.values(ErrorTally.Field.MESSAGE).total(),
                        tally.values(ErrorTally.Field.ROOT).total());
        return Ints.saturatedCast(
                Math.round((double) tally.traces() * counted / tally.requests().value()));
    }

    private String title(List<ErrorReport.Message> messages, String peer) {
        String first = messages.getFirst().text();
        if (messages.size() == 1 && !lacksRoute()) {
            return first;
        }
        if (!key.message().isEmpty()) {
            return key.message();
        }
        // Messages that were generated from a status code differ only in their address and path.
        // End the title with the peer instead.
        if (tally.fields().getMessageField().isEmpty() && !peer.isEmpty()) {
            for (var own : mostFrequent(ErrorTally.Field.SPAN, span -> span.get(2))) {
                int host = first.indexOf(" " + own.getKey());
                if (host >= 0) {
                    return first.substring(0, host + 1) + peer;
                }
            }
        }
        return first;
    }

    private <K> List<Map.Entry<K, Double>> mostFrequent(
            ErrorTally.Field field, Function<List<String>, K> part) {
        Map<K, Double> counts = new LinkedHashMap<>();
        tally.values(field)
                .mostFirst()
                .forEach(value ->
                        counts.merge(part.apply(value.getKey()), value.getValue(), Double::sum));
        return counts.entrySet().stream()
                .sorted(Map.Entry.<K, Double>comparingByValue().reversed())
                .toList();
    }

    /**
     * Rounds a count of some of the group's requests, such as those with one message, so that it
     * looks no more precise than their total.
     */
    private long rounded(double part) {
        EstimatedCount all = tally.requests();
        return new EstimatedCount(part, all.estimated() * part / all.value()).rounded();
    }

    private static ErrorReport.Example example(ErrorTally.Example error) {
        return new ErrorReport.Example(
                error.trace().toHex(),
                HexFormat.of().toHexDigits(error.spanId()),
                error.startMillis(),
                error.message());
    }
}
