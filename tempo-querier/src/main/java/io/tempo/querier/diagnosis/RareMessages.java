package io.tempo.querier.diagnosis;

import io.tempo.core.model.SpanOutcome;
import io.tempo.core.names.Masks;
import io.tempo.core.otlp.KeyValues;
import io.tempo.core.search.AnswerTooLargeException;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.core.traceql.metrics.SeriesLimitException;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.frontend.MetricsAnswer;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/**
 * Finds the status messages that a sample may lack because their operation often fails otherwise.
 * Flat tables count them without a scan, which they cannot do for exceptions. Not thread-safe.
 */
final class RareMessages {

    /** The most spans that {@link #condition} is meant to match. */
    private static final int MAX_SPANS = 500;

    /** A message that is expected in so many traces of a sample is missed with a chance of 0.1%. */
    private static final int EXPECTED_TRACES = 7;

    private static final int MAX_LENGTH = 200;
    private static final String FIELD = "statusMessage";

    private final StratifiedSample sample;
    private final List<String> conditions = new ArrayList<>();

    /** The strata in which a rare error can still be missed. */
    private final Set<Stratum> uncertain = new HashSet<>();

    private boolean hasCountedAll;
    private double spans;

    private record Message(Stratum stratum, String masked) {

        String condition() {
            return Stratum.condition(List.of(stratum)) + " && " + Masks.condition(FIELD, masked);
        }
    }

    RareMessages(TraceSource source, Selection selection, StratifiedSample sample)
            throws InterruptedException {
        this.sample = sample;
        Map<Message, Double> counts = new LinkedHashMap<>();
        for (Series series : count(source, selection)) {
            Stratum stratum = SpanCounts.stratum(series.labels());
            if (series.values()[0] > 0 && sample.weightOf(stratum) > 1) {
                String text = shortened(KeyValues.text(series.labels(), FIELD));
                counts.merge(
                        new Message(stratum, Masks.ofMessage(text)),
                        series.values()[0],
                        Double::sum);
            }
        }
        counts.keySet().stream()
                .sorted(Comparator.comparing(counts::get))
                .forEach(one -> consider(one, counts.get(one)));
    }

    private List<Series> count(TraceSource source, Selection selection)
            throws InterruptedException {
        String query =
                SpanCounts.query(
                        selection,
                        SpanOutcome.ANY_ERROR,
                        " by (" + SpanCounts.ERROR_FIELDS + ", " + FIELD + ")");
        long start = TimeUnit.SECONDS.toNanos(selection.startSeconds());
        long length = TimeUnit.SECONDS.toNanos(selection.seconds());
        try {
            MetricsAnswer answer =
                    source.metrics(
                            query,
                            new TimeAxis(start, start + length, length),
                            SpanCounts.MAX_SERIES);
            hasCountedAll = !answer.truncated() && answer.work().unreadable().isEmpty();
            return answer.series();
        } catch (SeriesLimitException | AnswerTooLargeException e) {
            return List.of();
        }
    }

    private static String shortened(String text) {
        return text.codePointCount(0, text.length()) <= MAX_LENGTH
                ? text
                : text.substring(0, text.offsetByCodePoints(0, MAX_LENGTH)) + "…";
    }

    private void consider(Message message, double count) {
        // Spans without a message can differ in their exception or code.
        if (!message.masked.isEmpty()
                && count >= EXPECTED_TRACES * sample.weightOf(message.stratum)) {
            return;
        }
        if (spans + count <= MAX_SPANS && conditions.size() < StratifiedSample.MAX_STRATA) {
            conditions.add(message.condition());
            spans += count;
        } else {
            uncertain.add(message.stratum);
        }
    }

    /** The TraceQL condition for the spans with rare messages; empty if there are none. */
    Optional<String> condition() {
        return conditions.isEmpty()
                ? Optional.empty()
                : Optional.of(
                        SpanOutcome.ANY_ERROR
                                + " && (("
                                + String.join(") || (", conditions)
                                + "))");
    }

    /** Names the first of some groups beside which a rare error can still be missed. */
    Optional<String> warning(List<ErrorGroup> groups) {
        return groups.stream()
                .map(ErrorGroup::stratum)
                .filter(one -> hasCountedAll ? uncertain.contains(one) : sample.weightOf(one) > 1)
                .findFirst()
                .map(
                        one ->
                                "Rare errors may be missing for operations that often fail, such as %s %s. Choose a shorter time to see all."
                                        .formatted(one.service(), one.name()));
    }
}
