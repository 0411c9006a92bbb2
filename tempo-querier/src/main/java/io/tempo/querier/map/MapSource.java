package io.tempo.querier.map;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.census.Stratum.Kind;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.traceql.metrics.Series;
import io.tempo.querier.diagnosis.Population;
import io.tempo.querier.diagnosis.Sample;
import io.tempo.querier.diagnosis.Selection;
import io.tempo.querier.diagnosis.TraceSource;
import io.tempo.querier.frontend.MetricsAnswer;

import java.util.Comparator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;

/** The queries of one map. Calls block, and fail as those of the frontend do. For one thread. */
final class MapSource {

    /** Enough to tell when an {@link Outage} began. */
    private static final int STEPS = 60;

    private final TraceSource source;
    private final Selection traces;
    private final Set<String> warnings = new LinkedHashSet<>();
    private Population population;

    MapSource(TraceSource source, Selection traces) {
        this.source = source;
        this.traces = traces;
    }

    /** The traces of the map, with the strata of calls that lack an end. */
    Population population() throws InterruptedException {
        if (population == null) {
            long step = Math.ceilDiv(traces.seconds(), STEPS);
            population =
                    Population.of(source, traces, step, Kind.ENTRY, Kind.ORPHAN, Kind.UNANSWERED);
        }
        return population;
    }

    /**
     * Runs a metrics query, with one value for its whole range. It joins split traces only if the
     * map's own traces were scanned, and only within their time.
     */
    List<Series> measure(Selection query) throws InterruptedException {
        boolean joins =
                population != null
                        && population.isScanned()
                        && query.startSeconds() >= traces.startSeconds();
        boolean isWeighted = population != null && population.isWeighted();
        MetricsAnswer answer =
                source.metrics(
                        query.query()
                                + " with (extrapolate=%b, join=%b)".formatted(isWeighted, joins),
                        query.instant());
        warnings.addAll(answer.warnings());
        return answer.series();
    }

    /** The newest traces of a search, each with one of its matching spans. */
    List<TraceMatch> search(Selection query, int limit) throws InterruptedException {
        return source.search(query, limit);
    }

    /**
     * Likewise for some spans of the map's own traces. If the map is made of a sample, they come
     * from that, since a search would join all split traces.
     */
    List<TraceMatch> examples(Selection spans, int limit) throws InterruptedException {
        if (population == null || (population.isCounted() && !population.isRare())) {
            return search(spans, limit);
        }
        Sample.Request request = new Sample.Request(spans, Optional.empty(), 1);
        return population.draw(SampledCalls.sizesOf(population), request).found().values().stream()
                .sorted(Comparator.comparingLong(TraceMatch::startNanos).reversed())
                .limit(limit)
                .toList();
    }

    /** A trace in the time range of a selection; of a large one, its oldest spans. */
    TracesData trace(TraceId id, Selection range) throws InterruptedException {
        return source.trace(id, range);
    }

    /** A source for all traces of the same time, which joins none and counts stored spans. */
    MapSource ofAllTraces() {
        return new MapSource(source, traces.everything());
    }

    void warn(String text) {
        warnings.add(text);
    }

    /** What was incomplete in the answers so far. */
    List<String> warnings() {
        return Stream.concat(
                        warnings.stream(),
                        (population == null ? source.unreadable() : population.warnings()).stream())
                .toList();
    }
}
