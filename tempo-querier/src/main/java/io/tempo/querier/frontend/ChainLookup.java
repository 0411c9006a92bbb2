package io.tempo.querier.frontend;

import io.tempo.core.model.TraceIds;
import io.tempo.core.split.Place;
import io.tempo.core.split.TraceChains;
import io.tempo.querier.job.PlaceShare;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.Scope;
import io.tempo.querier.job.Task;

import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;

/** Follows {@link TraceChains} from the known parts of a query's traces into further places. */
final class ChainLookup {

    private ChainLookup() {}

    /**
     * The further parts, by place.
     *
     * @param parts those whose neighbours may not all have been searched
     * @param searched the {@linkplain PlaceShare#key keys} of the places that were
     */
    static List<PlaceShare> follow(
            QuerySession session,
            List<PlaceShare> parts,
            Stream<PlaceShare> places,
            Set<Object> searched)
            throws InterruptedException {
        List<PlaceShare> found = new ArrayList<>();
        if (parts.isEmpty()) {
            return found;
        }
        TraceChains<PlaceShare> chains =
                new TraceChains<>(
                        places.filter(place -> !searched.contains(place.key())).toList(),
                        PlaceShare::times,
                        Place::areNeighbours);
        parts.forEach(part -> chains.add(part.with(TraceIds.NONE), part.traces()));
        for (var lookups = chains.next(); !lookups.isEmpty(); lookups = chains.next()) {
            List<PlannedJob> jobs = new ArrayList<>();
            for (PlaceShare place : lookups.keySet()) {
                List<PlaceShare> asked = List.of(place.with(lookups.get(place)));
                jobs.add(JoinPlanner.jobOn(Task.FindSplit.PARTS, asked, place.times()));
            }
            session.runInOrder(
                    jobs,
                    (job, result) -> {
                        PlaceShare asked = ((Scope.Shares) job.job().scope()).shares().getFirst();
                        List<TraceIds> traces = Task.FindSplit.PARTS.answerOf(result).byPlace();
                        chains.add(asked.with(TraceIds.NONE), TraceIds.union(traces));
                    });
        }
        chains.parts().forEach((place, traces) -> found.add(place.with(traces)));
        found.removeIf(part -> searched.contains(part.key()));
        return found;
    }
}
