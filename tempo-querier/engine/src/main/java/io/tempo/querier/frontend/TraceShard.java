package io.tempo.querier.frontend;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.columns.Bounds;
import io.tempo.core.config.QueryFrontendConfig;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.Scope;
import io.tempo.querier.job.SourceSlice;
import io.tempo.querier.job.Task;
import io.tempo.querier.sources.Sources;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

import com.google.common.collect.Lists;

/**
 * Sources that one job asks for traces.
 *
 * @param name as reports name them
 */
record TraceShard(TenantId tenant, Scope scope, String name) {

    private static final int DEFAULT_BLOCKS_PER_JOB = 30;

    /** Sources as jobs ask them: recent parts first, then blocks as listed. */
    static List<TraceShard> of(List<Sources> places, QueryFrontendConfig config) {
        int configured = config.traceById().blocksPerShard();
        int perJob = configured > 0 ? configured : DEFAULT_BLOCKS_PER_JOB;
        List<TraceShard> shards = new ArrayList<>();
        for (Sources sources : places) {
            TenantId tenant = sources.tenant();
            if (!sources.recent().isEmpty()) {
                Scope recent = new Scope.Places(sources.recent(), List.of());
                shards.add(new TraceShard(tenant, recent, "recent data"));
            }
            for (Scope.Partitions partitions : sources.partitions()) {
                shards.add(new TraceShard(tenant, partitions, partitions.name()));
            }
            for (List<BlockMeta> some : Lists.partition(sources.blocks(), perJob)) {
                Scope blocks = new Scope.Places(List.of(), some);
                shards.add(new TraceShard(tenant, blocks, Scope.Places.name(some)));
            }
        }
        return shards;
    }

    /** The sources that a job has asked. */
    static TraceShard of(PlannedJob planned) {
        return new TraceShard(planned.job().tenant(), planned.job().scope(), planned.source());
    }

    PlannedJob job(Task.OfTraces<?> task) {
        return PlannedJob.ofAnyTime(new Job(tenant, task, scope), name);
    }

    /** The task that looks for those of some traces that are in the hash range of a source. */
    Task.FindTraces find(List<TraceId> ids) {
        if (!(scope instanceof Scope.Places places) || !places.recent().isEmpty()) {
            return new Task.FindTraces(ids);
        }
        return new Task.FindTraces(
                ids.stream()
                        .filter(id -> places.blocks().stream().anyMatch(meta -> meta.hashRange().contains(id)))
                        .toList());
    }

    /** Those that are, or are going to be, a block. Partitions may have spans of any time. */
    Stream<SourceSlice> placesOf(UUID block) {
        if (!(scope instanceof Scope.Places places)) {
            Bounds anyTime = new Bounds(0, Long.MAX_VALUE);
            return Stream.of(new SourceSlice(tenant, scope, anyTime, TraceIds.NONE));
        }
        return Stream.concat(
                places.recent().stream()
                        .filter(part -> part.blockId().equals(block))
                        .map(part -> SourceSlice.of(tenant, part)),
                places.blocks().stream()
                        .filter(meta -> meta.blockId().equals(block))
                        .map(meta -> SourceSlice.of(tenant, meta)));
    }
}
