package io.tempo.querier.diagnosis.map;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.querier.diagnosis.Selection;
import io.tempo.querier.diagnosis.population.DiagnosisSession;
import io.tempo.querier.diagnosis.population.Population;
import io.tempo.querier.frontend.MetricsAnswer;

import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** The queries of one map. Calls block, and fail as those of the frontend do. For one thread. */
final class MapSource {

    /** Enough to tell when an {@link Outage} began. */
    private static final int STEPS = 60;

    private final DiagnosisSession session;
    private final Selection traces;
    private final Set<String> warnings = new LinkedHashSet<>();
    private Population population;

    MapSource(DiagnosisSession session, Selection traces) {
        this.session = session;
        this.traces = traces;
    }

    /** The traces of the map. */
    Population population() throws InterruptedException {
        if (population == null) {
            population = Population.of(session, traces, Math.ceilDiv(traces.seconds(), STEPS));
        }
        return population;
    }

    /** The calls of the map's traces from a second on. */
    List<CallGroup> callsSince(long second) throws InterruptedException {
        return CallGroup.of(population().during(second, traces.endSeconds()).calls());
    }

    /** Calls that are usual in all traces of a time. */
    List<CallGroup> usualCalls(Selection time) throws InterruptedException {
        return CallGroup.of(Population.sketchOf(session, time).calls());
    }

    /** Runs a metrics query on stored spans, with one value for its whole range, and no join. */
    List<Series> measure(Selection query) throws InterruptedException {
        MetricsAnswer answer =
                session.metrics(query.query() + " with (join=false)", query.instant());
        warnings.addAll(answer.warnings());
        return answer.series();
    }

    /** The newest traces of a search, each with one of its matching spans. */
    List<TraceMatch> search(Selection query, int limit) throws InterruptedException {
        return session.search(query, limit);
    }

    /**
     * Some traces of the map in which a service has spans that meet a condition, each with one of
     * these. In a large range they come from its rows, since a search would join all split traces.
     *
     * @param stages follow the filter, each after a {@code |}
     */
    List<TraceMatch> examples(
            Selection time, String service, String condition, String stages, int limit)
            throws InterruptedException {
        if (time.isEverything() || population().isSmall()) {
            return search(SpanQueries.where(time, condition, stages), limit);
        }
        return population()
                .searchAmongThoseOf(
                        service, SpanQueries.where(time.everything(), condition, stages), 4 * limit)
                .stream()
                .sorted(Comparator.comparingLong(TraceMatch::startNanos).reversed())
                .limit(limit)
                .toList();
    }

    /** A trace in the time range of a selection; of a large one, its oldest spans. */
    TracesData trace(TraceId id, Selection range) throws InterruptedException {
        return session.trace(id, range);
    }

    void warn(String text) {
        warnings.add(text);
    }

    /** What was incomplete in the answers so far. */
    List<String> warnings() throws InterruptedException {
        return Stream.concat(
                        warnings.stream(),
                        (population == null ? session.unreadable() : population.warnings())
                                .stream())
                .distinct()
                .toList();
    }
}
