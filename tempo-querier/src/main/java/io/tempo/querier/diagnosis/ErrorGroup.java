package io.tempo.querier.diagnosis;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.summingDouble;

import io.tempo.core.cause.ErrorKey;
import io.tempo.core.cause.Outcome;
import io.tempo.core.census.Stratum;
import io.tempo.core.model.SpanOutcome;
import io.tempo.core.model.TraceId;
import io.tempo.core.names.Masks;
import io.tempo.core.names.Operations;
import io.tempo.core.names.Services;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.tempopb.TraceCause;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Set;
import java.util.function.Function;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;
import java.util.stream.LongStream;

/** The requests that have one error. Not thread-safe. */
final class ErrorGroup {

    private static final int MAX_MESSAGES = 5;
    private static final int MAX_ROOTS = 5;
    private static final int MAX_EXAMPLES = 3;
    private static final int MAX_WITHOUT_ROUTE = 100;

    private final ErrorKey key;
    private final Set<ErrorKey> members = new HashSet<>();
    private final Map<TraceId, Occurrence> byTrace = new LinkedHashMap<>();

    private UnaryOperator<String> services = Services::nameIn;

    /**
     * The error in one trace.
     *
     * @param drawn the stratum whose count it has a share of
     * @param isExact whether that share is no estimate, since all of the stratum are examined or
     *     alike
     */
    record Occurrence(
            WeightedTrace request, TraceCause error, Sample.Drawn drawn, boolean isExact) {

        TraceMatch trace() {
            return request.trace();
        }

        double weight() {
            return request.weight();
        }

        /** What this error did to the request. */
        Outcome outcome() {
            if (isCause()
                    || request.outcome() == Outcome.UNDECIDED
                    || request.outcome() == Outcome.BACKGROUND) {
                return request.outcome();
            }
            return error.getUncertain() ? Outcome.UNDECIDED : Outcome.HANDLED;
        }

        boolean isCause() {
            return trace().details().cause().filter(error::equals).isPresent();
        }

        long startMillis() {
            return Figures.unixMillis(error.getStartTimeUnixNano());
        }

        /** An error shows when its span ends, which for a long job is hours after its start. */
        long endMillis() {
            return Math.max(startMillis(), Figures.unixMillis(error.getEndTimeUnixNano()));
        }

        Operation root() {
            return request.name();
        }

        /** When the errors ended that it stands for, as far as that is known. */
        LongStream endsMillis() {
            return isExact && !drawn.isComplete()
                    ? LongStream.of(
                            endMillis(),
                            1000 * drawn.tally().firstSecond(),
                            1000 * drawn.tally().lastSecond())
                    : LongStream.of(endMillis());
        }
    }

    ErrorGroup(ErrorKey key) {
        this.key = key;
    }

    ErrorKey key() {
        return key;
    }

    /** Sets the function from the full names of services to those in reports. */
    void showServices(UnaryOperator<String> shown) {
        services = shown;
    }

    private boolean lacksRoute() {
        return key.equals(ErrorKey.WITHOUT_ROUTE);
    }

    /** A trace counts once, as failed if the error is its cause. */
    void add(ErrorKey member, Occurrence occurrence) {
        members.add(member);
        byTrace.merge(occurrence.trace().traceId(), occurrence, (a, b) -> b.isCause() ? b : a);
    }

    Collection<Occurrence> occurrences() {
        return byTrace.values();
    }

    boolean isIn(TraceMatch trace) {
        return trace.details().errors().stream().map(ErrorKey::of).anyMatch(members::contains);
    }

    long requests() {
        return Count.of(occurrences()).rounded();
    }

    long requests(Outcome outcome) {
        return Count.of(occurrences().stream().filter(one -> one.outcome() == outcome).toList())
                .rounded();
    }

    /** The TraceQL filter for its spans. */
    String filter() {
        if (lacksRoute()) {
            String any =
                    anyOf(
                            one ->
                                    Operations.condition(
                                            one.error().getServiceName(), one.error().getName()),
                            MAX_WITHOUT_ROUTE);
            return "{ " + SpanOutcome.REFUSED.condition() + " && kind = server && (" + any + ") }";
        }
        TraceCause error = occurrences().iterator().next().error();
        List<String> conditions =
                new ArrayList<>(List.of(Operations.condition(key.service(), key.operation())));
        if (!error.getFilter().matches("(?s)(status|span:outcome) .*")) {
            conditions.addFirst("status = error");
        }
        if (!error.getFilter().isEmpty()) {
            conditions.add(error.getFilter());
        }
        if (!key.message().isEmpty() && !key.message().equals(ErrorKey.OTHER_MESSAGES)) {
            conditions.add(Masks.condition(error.getMessageField(), key.message()));
        }
        return "{ " + String.join(" && ", conditions) + " }";
    }

    /** The TraceQL filter for all requests like those that have the error most often. */
    String requestFilter() {
        return "{ " + anyOf(one -> one.request().nameCondition(), MAX_ROOTS) + " }";
    }

    private String anyOf(Function<Occurrence, String> condition, int most) {
        return mostFrequent(condition).stream()
                .limit(most)
                .map(Map.Entry::getKey)
                .collect(Collectors.joining(") || (", "(", ")"));
    }

    /** Where it is counted. */
    Set<Stratum> strata() {
        return occurrences().stream().map(one -> one.drawn().stratum()).collect(Collectors.toSet());
    }

    /** Newest first. */
    List<Occurrence> newest() {
        return occurrences().stream()
                .sorted(Comparator.comparingLong(Occurrence::startMillis).reversed())
                .toList();
    }

    ErrorReport.Group describe(Selection selection, List<Long> counts, String trend) {
        List<Occurrence> newest = newest();
        List<ErrorReport.Message> messages =
                mostFrequent(occurrence -> occurrence.error().getMessage()).stream()
                        .map(e -> new ErrorReport.Message(e.getKey(), rounded(e.getValue())))
                        .toList();
        List<Map.Entry<String, Double>> peers = mostFrequent(one -> one.error().getPeer());
        String peer = peers.size() == 1 ? peers.getFirst().getKey() : key.peer();
        List<Map.Entry<String, Double>> owners = mostFrequent(one -> one.error().getServiceName());
        LongSummaryStatistics ends =
                newest.stream().flatMapToLong(Occurrence::endsMillis).summaryStatistics();
        long first = 1000 * selection.startSeconds();
        long last = 1000 * selection.endSeconds() + 999;
        return new ErrorReport.Group(
                key.id(),
                owners.size() == 1 ? services.apply(owners.getFirst().getKey()) : "",
                key.operation(),
                key.exceptionType(),
                key.code(),
                peer,
                title(messages, peer),
                mostFrequent(one -> one.error().getWaitingFor()).getFirst().getKey(),
                messages.stream().limit(MAX_MESSAGES).toList(),
                requests(),
                requests(Outcome.FAILED),
                requests(Outcome.REFUSED),
                requests(Outcome.HANDLED),
                requests(Outcome.UNDECIDED),
                requests(Outcome.CANCELLED),
                requests(Outcome.BACKGROUND),
                lacksRoute() || requests(Outcome.BACKGROUND) == requests(),
                Count.of(occurrences()).isEstimate(),
                occurrences().size(),
                trend,
                counts,
                Math.clamp(ends.getMin(), first, last),
                Math.clamp(ends.getMax(), first, last),
                selection.spans(filter()).query(),
                mostFrequent(Occurrence::root).stream().limit(MAX_ROOTS).map(this::root).toList(),
                newest.stream().limit(MAX_EXAMPLES).map(ErrorGroup::example).toList());
    }

    private String title(List<ErrorReport.Message> messages, String peer) {
        String first = messages.getFirst().text();
        if (messages.size() == 1 && !lacksRoute()) {
            return first;
        }
        if (!key.message().isEmpty()) {
            return key.message();
        }
        // Messages that are made from a code differ only in the address and the path.
        TraceCause error = occurrences().iterator().next().error();
        String message = error.getMessage();
        int host =
                error.getMessageField().isEmpty() && !peer.isEmpty()
                        ? message.indexOf(" " + error.getPeer())
                        : -1;
        return host < 0 ? first : message.substring(0, host + 1) + peer;
    }

    private <K> List<Map.Entry<K, Double>> mostFrequent(Function<Occurrence, K> value) {
        return occurrences().stream()
                .collect(groupingBy(value, LinkedHashMap::new, summingDouble(Occurrence::weight)))
                .entrySet()
                .stream()
                .sorted(Map.Entry.<K, Double>comparingByValue().reversed())
                .toList();
    }

    private ErrorReport.Root root(Map.Entry<Operation, Double> root) {
        return new ErrorReport.Root(
                services.apply(root.getKey().service()),
                root.getKey().name(),
                rounded(root.getValue()));
    }

    /** A part of its requests, which is an estimate unless it is all, or all were examined. */
    private long rounded(double part) {
        boolean isAll = Math.round(part) == Math.round(Count.of(occurrences()).value());
        return isAll
                ? requests()
                : Count.of(part, occurrences().stream().allMatch(one -> one.weight() == 1))
                        .rounded();
    }

    private static ErrorReport.Example example(Occurrence occurrence) {
        return new ErrorReport.Example(
                occurrence.trace().traceId().toHex(),
                occurrence.error().getSpanID(),
                occurrence.startMillis(),
                occurrence.error().getMessage());
    }
}
