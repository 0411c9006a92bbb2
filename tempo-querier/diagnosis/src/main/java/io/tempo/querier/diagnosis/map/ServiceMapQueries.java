package io.tempo.querier.diagnosis.map;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.traces.DiagnosisSession;
import io.tempo.querier.diagnosis.traces.FilteredTraces;
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.frontend.MetricsAnswer;

import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.stream.Stream;

/**
 * Runs the queries for one service map, and collects their warnings. Methods block until their
 * queries end, and throw the exceptions that {@code QueryFrontend} lists. Not thread-safe.
 */
final class ServiceMapQueries {

    /**
     * The queried time range is divided into this many steps, which is enough to tell when an
     * {@link Outage} began.
     */
    private static final int STEPS = 60;

    private static final int FINE_STEPS = 2000;

    private final DiagnosisSession session;
    private final DiagnosisFilter traces;
    private final Set<String> warnings = new LinkedHashSet<>();
    private FilteredTraces filteredTraces;

    /** The traces in which {@link #examples} searches, which is always in the same time range. */
    private FilteredTraces searched;

    ServiceMapQueries(DiagnosisSession session, DiagnosisFilter traces) {
        this.session = session;
        this.traces = traces;
    }

    /** Returns the traces that the map covers. */
    FilteredTraces filteredTraces() throws InterruptedException {
        if (filteredTraces == null) {
            filteredTraces =
                    FilteredTraces.forCalls(session, traces, Math.ceilDiv(traces.seconds(), STEPS));
        }
        return filteredTraces;
    }

    /** Returns the calls in the map's traces from the given Unix second on, without its limit. */
    List<CallGroup> callsSince(long second) throws InterruptedException {
        FilteredTraces since = filteredTraces().during(second, traces.endSeconds()).unlimited();
        return session.releasing(() -> CallGroup.of(since.calls()));
    }

    /**
     * Returns the calls in a small sample of all traces of a time range, which shows who usually
     * calls whom.
     */
    List<CallGroup> usualCalls(DiagnosisFilter time) throws InterruptedException {
        return session.releasing(
                () -> CallGroup.of(FilteredTraces.sketchOf(session, time).calls()));
    }

    /**
     * Runs a metrics query that gives one value for its whole range, without combining the spans
     * that a trace has in different blocks.
     */
    List<Series> measure(DiagnosisFilter query) throws InterruptedException {
        String hints =
                session.isLong(traces) ? "join=false, " + session.scanLimitHint() : "join=false";
        if (filteredTraces != null) {
            hints = filteredTraces.metricsHints(hints);
        }
        MetricsAnswer answer =
                session.metrics(query.query() + " with (" + hints + ")", query.instant());
        warnings.addAll(session.warnings(answer.caveats()));
        return answer.series();
    }

    /**
     * Runs a metrics query in steps that are short enough to tell two runs of an application apart.
     * Returns no series if the map has too many traces to scan them.
     */
    List<Series> measureOverTime(DiagnosisFilter query) throws InterruptedException {
        TimeAxis whole = query.instant();
        long step = TimeUnit.SECONDS.toNanos(Math.ceilDiv(query.seconds(), FINE_STEPS));
        TimeAxis axis = new TimeAxis(whole.startNanos(), whole.endNanos(), step, true);
        Optional<MetricsAnswer> result =
                filteredTraces().scanIfCheap(() -> session.metrics(query.query(), axis));
        result.ifPresent(answer -> warnings.addAll(session.warnings(answer.caveats())));
        return result.map(MetricsAnswer::series).orElse(List.of());
    }

    /** Returns the newest traces that match a search, each with one of its matching spans. */
    List<TraceMatch> search(DiagnosisFilter query, int limit) throws InterruptedException {
        return session.search(query, limit);
    }

    /**
     * Returns up to {@code limit} of the map's traces in which a service has a span that meets a
     * condition, each with one such span. This is normally a search for the newest ones. With a
     * filter in a large time range, such a search would be too slow, so only a sample of the
     * service's traces is searched.
     *
     * @param stages pipeline stages to append to the filter, each beginning with {@code |}
     */
    List<TraceMatch> examples(
            DiagnosisFilter time, String service, String condition, String stages, int limit)
            throws InterruptedException {
        DiagnosisFilter query = SpanQueries.where(time, condition, stages);
        Optional<List<TraceMatch>> newest =
                time.isEverything()
                        ? Optional.of(search(query, limit))
                        : filteredTraces().scanIfCheap(() -> search(query, limit));
        if (newest.isPresent()) {
            return newest.get();
        }
        if (searched == null) {
            searched = filteredTraces().forExamples(time);
        }
        return searched
                .searchAmongThoseOf(
                        service, SpanQueries.where(time.everything(), condition, stages), 4 * limit)
                .stream()
                .sorted(Comparator.comparingLong(TraceMatch::startNanos).reversed())
                .limit(limit)
                .toList();
    }

    /**
     * Reads a trace by its id within the time range of a filter. If the trace is too large, only
     * its oldest spans are returned.
     */
    TracesData trace(TraceId id, DiagnosisFilter range) throws InterruptedException {
        return session.trace(id, range);
    }

    /** Returns whether the map may start further searches. */
    boolean hasJobsLeft() throws InterruptedException {
        return session.queries().jobs() <= ReadBudget.MAP_JOBS || !session.isLong(traces);
    }

    /** Says what the map leaves out. */
    void warn(String text) {
        warnings.add(session.limited(text));
    }

    /** Says why figures are not exact. */
    void warnOfEstimate(String text) {
        warnings.add(session.estimated(text));
    }

    /** Returns the warnings about incomplete results from the queries so far. */
    List<String> warnings() throws InterruptedException {
        return Stream.concat(
                        warnings.stream(),
                        filteredTraces == null
                                ? Stream.empty()
                                : filteredTraces.warnings().stream())
                .distinct()
                .toList();
    }
}
