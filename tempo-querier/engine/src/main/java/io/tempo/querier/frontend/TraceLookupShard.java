package io.tempo.querier.frontend;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.columns.Bounds;
import io.tempo.core.config.QueryFrontendConfig;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.SourceSlice;
import io.tempo.querier.job.Task;
import io.tempo.querier.sources.TenantSources;

import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

import com.google.common.collect.Lists;

/**
 * A group of sources in which one job looks up traces.
 *
 * @param name the group's name in reports
 */
record TraceLookupShard(TenantId tenant, JobScope.Whole scope, String name) {

    private static final int DEFAULT_BLOCKS_PER_JOB = 30;

    /** Sources as jobs ask them: recent parts first, then blocks as listed. */
    static List<TraceLookupShard> of(List<TenantSources> places, QueryFrontendConfig config) {
        int configured = config.traceById().blocksPerShard();
        int perJob = configured > 0 ? configured : DEFAULT_BLOCKS_PER_JOB;
        List<TraceLookupShard> shards = new ArrayList<>();
        for (TenantSources sources : places) {
            TenantId tenant = sources.tenant();
            if (!sources.recent().isEmpty()) {
                JobScope.Places recent = new JobScope.Places(sources.recent(), List.of());
                shards.add(new TraceLookupShard(tenant, recent, "recent data"));
            }
            for (JobScope.Partitions partitions : sources.partitions()) {
                shards.add(new TraceLookupShard(tenant, partitions, partitions.name()));
            }
            for (List<BlockMeta> some : Lists.partition(sources.blocks(), perJob)) {
                JobScope.Places blocks = new JobScope.Places(List.of(), some);
                shards.add(new TraceLookupShard(tenant, blocks, JobScope.Places.name(some)));
            }
        }
        return shards;
    }

    /** The sources that a job has asked. */
    static TraceLookupShard of(PlannedJob planned) {
        Job.Lookup job = (Job.Lookup) planned.job();
        return new TraceLookupShard(job.tenant(), job.scope(), planned.source());
    }

    PlannedJob job(Task.OfTraces<?> task) {
        return PlannedJob.ofAnyTime(new Job.Lookup(tenant, task, scope), name);
    }

    /** The task that looks for those of some traces that are in the hash range of a source. */
    Task.FindTraces find(List<TraceId> ids) {
        if (!(scope instanceof JobScope.Places places) || !places.recent().isEmpty()) {
            return new Task.FindTraces(ids);
        }
        return new Task.FindTraces(
                ids.stream()
                        .filter(id -> places.blocks().stream().anyMatch(meta -> meta.hashRange().contains(id)))
                        .toList());
    }

    /**
     * Returns the sources that are, or will become, a given block. Partitions may have spans of any
     * time.
     */
    Stream<SourceSlice> placesOf(UUID block) {
        return switch (scope) {
            case JobScope.Partitions partitions ->
                    Stream.of(new SourceSlice(tenant, partitions, new Bounds(0, Long.MAX_VALUE), TraceIds.NONE));
            case JobScope.Places places ->
                    Stream.concat(
                            places.recent().stream()
                                    .filter(part -> part.blockId().equals(block))
                                    .map(part -> SourceSlice.of(tenant, part)),
                            places.blocks().stream()
                                    .filter(meta -> meta.blockId().equals(block))
                                    .map(meta -> SourceSlice.of(tenant, meta)));
        };
    }
}
