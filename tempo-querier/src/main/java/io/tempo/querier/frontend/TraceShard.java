package io.tempo.querier.frontend;

import io.tempo.core.columns.Bounds;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceIds;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.PlaceShare;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.Scope;
import io.tempo.querier.job.Task;

import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Places that one job asks for traces.
 *
 * @param name as reports name them
 */
record TraceShard(TenantId tenant, Scope scope, String name) {

    /** The places that a job has asked. */
    static TraceShard of(PlannedJob planned) {
        return new TraceShard(planned.job().tenant(), planned.job().scope(), planned.place());
    }

    PlannedJob job(Task.OfTraces<?> task) {
        return PlannedJob.ofAnyTime(new Job(tenant, task, scope), name);
    }

    /** Those that are, or are going to be, some blocks; a partition knows itself which it has. */
    TraceShard only(Set<UUID> blocks) {
        if (!(scope instanceof Scope.Places places)) {
            return this;
        }
        return new TraceShard(
                tenant,
                new Scope.Places(
                        places.recent().stream()
                                .filter(part -> blocks.contains(part.blockId()))
                                .toList(),
                        places.blocks().stream()
                                .filter(meta -> blocks.contains(meta.blockId()))
                                .toList()),
                name);
    }

    /** Each of the places. Partitions may have spans of any time. */
    Stream<PlaceShare> places() {
        if (!(scope instanceof Scope.Places places)) {
            Bounds anyTime = new Bounds(0, Long.MAX_VALUE);
            return Stream.of(new PlaceShare(tenant, scope, anyTime, TraceIds.NONE));
        }
        return Stream.concat(
                places.recent().stream().map(part -> PlaceShare.of(tenant, part)),
                places.blocks().stream().map(block -> PlaceShare.of(tenant, block)));
    }
}
