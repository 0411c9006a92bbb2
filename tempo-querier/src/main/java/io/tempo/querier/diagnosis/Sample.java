package io.tempo.querier.diagnosis;

import static java.util.stream.Collectors.toSet;

import com.google.common.collect.Lists;

import io.tempo.core.cause.DetailsHint;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.AnswerTooLargeException;
import io.tempo.core.search.TraceMatch;
import io.tempo.querier.frontend.SampleAnswer;
import io.tempo.querier.frontend.SampleAnswer.Drawn;
import io.tempo.querier.frontend.SampleExtent;

import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;

/**
 * All traces of a selection, or a uniform sample if there are too many. A sample is the traces
 * whose ids hash lowest. So the first key that is left out tells how many traces there are
 * (Bar-Yossef et al., "Counting distinct elements in a data stream", 2002), and two samples agree
 * on the traces that both selections have.
 *
 * @param keyLimit all keys are below it
 * @param dataShare see {@link SampleAnswer}
 * @param warnings what could not be read
 */
record Sample(List<Drawn> drawn, double keyLimit, double dataShare, List<String> warnings) {

    private static final int SMALLEST = 50;

    /**
     * What to draw.
     *
     * @param spans the most spans of each span set
     * @param details empty for none, which spares the search from joining split traces
     */
    record Request(
            Selection selection,
            Optional<DetailsHint> details,
            int size,
            int spans,
            SampleExtent extent) {

        /** From as much of the data as is needed. */
        Request(Selection selection, DetailsHint details, int size, int spans) {
            this(selection, Optional.of(details), size, spans, new SampleExtent(0, 1, 0));
        }

        Request from(SampleExtent other) {
            return new Request(selection, details, size, spans, other);
        }

        Request of(Selection other) {
            return new Request(other, details, size, spans, extent);
        }

        /** One more trace tells how many there are. */
        private TraceSource.Search search() {
            return new TraceSource.Search(
                    selection.withHints(
                            "order=\"random\""
                                    + details.map(hint -> ", " + hint.text()).orElse("")),
                    size + 1,
                    spans);
        }
    }

    /** The sample is smaller than requested if its traces do not fit in memory. */
    static Sample draw(TraceSource source, Request request) throws InterruptedException {
        int size = request.size();
        SampleAnswer answer;
        try {
            answer = source.sample(request.search(), request.extent());
        } catch (AnswerTooLargeException e) {
            if (size <= SMALLEST) {
                throw e;
            }
            return draw(
                    source,
                    new Request(
                            request.selection(),
                            request.details(),
                            size / 4,
                            request.spans(),
                            request.extent()));
        }
        List<Drawn> drawn = answer.traces();
        return new Sample(
                drawn.subList(0, Math.min(size, drawn.size())),
                drawn.size() > size ? drawn.get(size).key() : 1,
                answer.dataShare(),
                answer.unreadable());
    }

    List<TraceMatch> traces() {
        return Lists.transform(drawn, Drawn::trace);
    }

    /** The probability of a matching trace to be in the sample. */
    double share() {
        return keyLimit * dataShare;
    }

    /** How many traces each one of the sample stands for. */
    double weight() {
        return 1 / share();
    }

    SampleSize size() {
        return new SampleSize(drawn.size(), Math.round(drawn.size() * weight()), share() < 1);
    }

    /** Tells the traces that are not in this sample. */
    Predicate<TraceMatch> lacks() {
        Set<TraceId> ids = traces().stream().map(TraceMatch::traceId).collect(toSet());
        return trace -> !ids.contains(trace.traceId());
    }

    Sample where(Predicate<TraceMatch> wanted) {
        return new Sample(
                drawn.stream().filter(one -> wanted.test(one.trace())).toList(),
                keyLimit,
                dataShare,
                warnings);
    }

    /**
     * The sample without the traces of another selection. If they have traces in common, it shrinks
     * to the keys for which the other's sample tells which these are.
     *
     * @param other drawn from at least the same share of the data
     */
    Sample without(Sample other) {
        Sample rest = where(other.lacks());
        if (rest.drawn.size() == drawn.size() || other.keyLimit >= keyLimit) {
            return rest;
        }
        return new Sample(
                rest.drawn.stream().filter(one -> one.key() < other.keyLimit).toList(),
                other.keyLimit,
                dataShare,
                warnings);
    }
}
