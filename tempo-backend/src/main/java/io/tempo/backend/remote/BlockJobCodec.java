package io.tempo.backend.remote;

import com.google.protobuf.ByteString;
import com.google.protobuf.Timestamp;

import io.tempo.backend.job.BlockJob;
import io.tempo.backend.job.BlockJobResult;
import io.tempo.backend.job.ExpiredTraces;
import io.tempo.backend.job.FoundTraces;
import io.tempo.backend.job.JobKind;
import io.tempo.backend.job.JobTraceFilter;
import io.tempo.backend.job.RedactionSelector;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockMetaJson;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.tempopb.BlockRewrite;
import io.tempo.core.tempopb.CompactionDetail;
import io.tempo.core.tempopb.IndexFiles;
import io.tempo.core.tempopb.JobDetail;
import io.tempo.core.tempopb.JobStatus;
import io.tempo.core.tempopb.JobType;
import io.tempo.core.tempopb.NextJobResponse;
import io.tempo.core.tempopb.PartialSearch;
import io.tempo.core.tempopb.SelectedTraces;
import io.tempo.core.tempopb.UpdateJobStatusRequest;
import io.tempo.core.traceql.engine.QuerySemanticsRevision;

import java.io.IOException;
import java.time.Instant;
import java.time.LocalDate;
import java.time.format.DateTimeParseException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** Converts block jobs and their results to and from protobuf messages. */
final class BlockJobCodec {

    /** The protocol version; workers and schedulers must have the same. */
    static final int PROTOCOL = 2;

    private BlockJobCodec() {}

    // ---- jobs ----

    private static BlockRewrite.Builder withOthers(
            List<BlockMeta> others, BlockRewrite.Builder rewrite) {
        others.forEach(other -> rewrite.addOthers(json(other)));
        return rewrite;
    }

    static NextJobResponse encode(BlockJob job) {
        BlockRewrite.Builder rewrite = BlockRewrite.newBuilder().setOutput(job.output().toString());
        CompactionDetail.Builder ids = CompactionDetail.newBuilder();
        for (BlockMeta input : job.inputs()) {
            rewrite.addInputs(json(input));
            ids.addInput(input.blockId().toString());
        }
        switch (job.operation()) {
            case BlockJob.Merge _, BlockJob.IndexBlocks _ -> {}
            case BlockJob.IndexDay(LocalDate day) -> rewrite.setDay(day.toString());
            case BlockJob.Drop(JobTraceFilter traces, List<BlockMeta> others) ->
                    encode(traces, withOthers(others, rewrite));
            case BlockJob.DropDuplicates(List<BlockMeta> originals) ->
                    withOthers(originals, rewrite).setDropDuplicates(true);
            case BlockJob.Search(JobTraceFilter traces, List<BlockMeta> others) ->
                    encode(traces, withOthers(others, rewrite).setCountOnly(true).setSearch(true));
        }
        return NextJobResponse.newBuilder()
                .setJobId(job.id().toString())
                .setType(type(job.kind()))
                .setDetail(
                        JobDetail.newBuilder().setTenant(job.tenant().value()).setCompaction(ids))
                .setRewrite(rewrite)
                .build();
    }

    private static void encode(JobTraceFilter traces, BlockRewrite.Builder rewrite) {
        switch (traces) {
            case RedactionSelector selected -> rewrite.setSelected(encode(selected));
            case ExpiredTraces expired -> rewrite.setExpired(encode(expired));
            case FoundTraces found ->
                    rewrite.getFoundBuilder()
                            .addAllLists(found.lists().stream().map(UUID::toString).toList());
        }
    }

    private static SelectedTraces encode(RedactionSelector traces) {
        SelectedTraces.Builder message = SelectedTraces.newBuilder();
        for (TraceId id : traces.traceIds()) {
            message.addTraceIds(ByteString.copyFrom(id.toBytes()));
        }
        if (traces.query() != null) {
            message.setQuery(traces.query());
        }
        if (traces.from() != null) {
            message.setFrom(timestamp(traces.from()));
        }
        if (traces.to() != null) {
            message.setTo(timestamp(traces.to()));
        }
        return message.build();
    }

    private static io.tempo.core.tempopb.ExpiredTraces encode(ExpiredTraces traces) {
        var message =
                io.tempo.core.tempopb.ExpiredTraces.newBuilder()
                        .setOthers(traces.others())
                        .setQueryRevision(QuerySemanticsRevision.REVISION);
        for (ExpiredTraces.Rule rule : traces.rules()) {
            message.addRulesBuilder().setQuery(rule.query()).setExpired(rule.expired());
        }
        return message.build();
    }

    private static Timestamp timestamp(Instant time) {
        return Timestamp.newBuilder()
                .setSeconds(time.getEpochSecond())
                .setNanos(time.getNano())
                .build();
    }

    private static Instant instant(Timestamp time) {
        return Instant.ofEpochSecond(time.getSeconds(), time.getNanos());
    }

    private static BlockJob.Operation operation(BlockRewrite rewrite, String place)
            throws IOException {
        JobTraceFilter traces =
                switch (rewrite.getDropCase()) {
                    case DROP_NOT_SET -> null;
                    case SELECTED -> decode(rewrite.getSelected());
                    case EXPIRED -> decode(rewrite.getExpired());
                    case FOUND ->
                            new FoundTraces(
                                    rewrite.getFound().getListsList().stream()
                                            .map(UUID::fromString)
                                            .toList());
                };
        List<BlockMeta> others = metas(rewrite.getOthersList(), place);
        if (traces == null) {
            return others.isEmpty() && !rewrite.getDropDuplicates()
                    ? new BlockJob.Merge()
                    : new BlockJob.DropDuplicates(others);
        }
        return rewrite.getCountOnly()
                ? new BlockJob.Search(traces, others)
                : new BlockJob.Drop(traces, others);
    }

    static ByteString json(BlockMeta meta) {
        return ByteString.copyFrom(BlockMetaJson.write(meta));
    }

    static List<BlockMeta> metas(List<ByteString> encoded, String place) throws IOException {
        List<BlockMeta> metas = new ArrayList<>();
        for (ByteString meta : encoded) {
            metas.add(BlockMetaJson.read(meta.toByteArray(), place));
        }
        return metas;
    }

    private static RedactionSelector decode(SelectedTraces message) {
        List<TraceId> ids = new ArrayList<>();
        for (ByteString id : message.getTraceIdsList()) {
            ids.add(TraceId.fromBytes(id.toByteArray(), 0));
        }
        return new RedactionSelector(
                ids,
                message.getQuery().isEmpty() ? null : message.getQuery(),
                message.hasFrom() ? instant(message.getFrom()) : null,
                message.hasTo() ? instant(message.getTo()) : null);
    }

    private static ExpiredTraces decode(io.tempo.core.tempopb.ExpiredTraces message)
            throws IOException {
        ExpiredTraces traces =
                new ExpiredTraces(
                        message.getRulesList().stream()
                                .map(rule ->
                                        new ExpiredTraces.Rule(rule.getQuery(), rule.getExpired()))
                                .toList(),
                        message.getOthers());
        // An older scheduler has started no deletion delay for rules whose meaning has changed.
        requireSameMeaning(traces, message.getQueryRevision(), "backend-scheduler");
        return traces;
    }

    /**
     * Checks that the other end of a call would drop the same traces.
     *
     * @param revision its revision of TraceQL; 0 if it has sent none
     * @throws IOException if it is too old for that
     */
    static void requireSameMeaning(ExpiredTraces traces, int revision, String component)
            throws IOException {
        int known = Math.max(revision, QuerySemanticsRevision.OF_0_13);
        if (traces.rules().stream()
                .anyMatch(rule -> ExpiredTraces.hasChangedSince(known, rule.query()))) {
            throw new IOException(
                    "a rule of trace_retention matches other traces in the backend-scheduler's"
                            + " version than in the backend-worker's; upgrade the "
                            + component);
        }
    }

    /**
     * Decodes a job.
     *
     * @throws IOException if it is malformed or comes from Tempo's scheduler
     */
    static BlockJob decode(NextJobResponse job) throws IOException {
        if (!job.hasRewrite()) {
            throw new IOException(
                    "the job lists no blocks; check that backend_worker.backend_scheduler_addr"
                            + " names this project's scheduler, not Tempo's own");
        }
        String place = "a block of job " + job.getJobId();
        List<BlockMeta> inputs = metas(job.getRewrite().getInputsList(), place);
        try {
            return new BlockJob(
                    UUID.fromString(job.getJobId()),
                    kind(job.getType()),
                    new TenantId(job.getDetail().getTenant()),
                    inputs,
                    UUID.fromString(job.getRewrite().getOutput()),
                    job.getType() == JobType.JOB_TYPE_INDEX
                            ? indexOperation(job.getRewrite().getDay())
                            : operation(job.getRewrite(), place));
        } catch (IllegalArgumentException | DateTimeParseException e) {
            throw new IOException("job " + job.getJobId() + ": " + e.getMessage(), e);
        }
    }

    private static BlockJob.Operation indexOperation(String day) {
        return day.isEmpty()
                ? new BlockJob.IndexBlocks()
                : new BlockJob.IndexDay(LocalDate.parse(day));
    }

    private static JobType type(JobKind kind) {
        return switch (kind) {
            case COMPACTION -> JobType.JOB_TYPE_COMPACTION;
            case RETENTION -> JobType.JOB_TYPE_RETENTION;
            case REDACTION -> JobType.JOB_TYPE_REDACTION;
            case INDEX -> JobType.JOB_TYPE_INDEX;
        };
    }

    private static JobKind kind(JobType type) {
        return switch (type) {
            case JOB_TYPE_COMPACTION -> JobKind.COMPACTION;
            case JOB_TYPE_RETENTION -> JobKind.RETENTION;
            case JOB_TYPE_REDACTION -> JobKind.REDACTION;
            case JOB_TYPE_INDEX -> JobKind.INDEX;
            case JOB_TYPE_UNSPECIFIED, UNRECOGNIZED ->
                    throw new IllegalArgumentException("expected a kind of job, found " + type);
        };
    }

    // ---- results ----

    /** The heartbeat of a running job. */
    static UpdateJobStatusRequest running(UUID job) {
        return update(job, JobStatus.JOB_STATUS_RUNNING).build();
    }

    static UpdateJobStatusRequest encode(UUID job, BlockJobResult result) {
        return switch (result) {
            case BlockJobResult.Rewritten(BlockMeta block) -> {
                UpdateJobStatusRequest.Builder done = update(job, JobStatus.JOB_STATUS_SUCCEEDED);
                if (block != null) {
                    done.setBlock(json(block));
                    done.getCompactionBuilder().addOutput(block.blockId().toString());
                }
                yield done.build();
            }
            case BlockJobResult.Unchanged(long found) ->
                    update(job, JobStatus.JOB_STATUS_SUCCEEDED).setFound(found).build();
            case BlockJobResult.PartlySearched(long found, List<UUID> blocks, String reason) -> {
                UpdateJobStatusRequest.Builder partial =
                        update(job, JobStatus.JOB_STATUS_FAILED).setError(reason);
                partial.getPartialSearchBuilder()
                        .setFound(found)
                        .addAllUnreadable(blocks.stream().map(UUID::toString).toList());
                yield partial.build();
            }
            case BlockJobResult.Damaged(UUID input, String reason) ->
                    update(job, JobStatus.JOB_STATUS_FAILED)
                            .setDamagedInput(input.toString())
                            .setError(reason)
                            .build();
            case BlockJobResult.Oversized(List<UUID> inputs, String reason) -> {
                UpdateJobStatusRequest.Builder refused =
                        update(job, JobStatus.JOB_STATUS_FAILED).setError(reason);
                inputs.forEach(input -> refused.getCompactionBuilder().addInput(input.toString()));
                yield refused.build();
            }
            case BlockJobResult.Indexed(List<IndexEntry> files, String problem) ->
                    update(job, JobStatus.JOB_STATUS_SUCCEEDED)
                            .setIndexed(encode(files))
                            .setError(problem)
                            .build();
            case BlockJobResult.Failed(String reason) ->
                    update(job, JobStatus.JOB_STATUS_FAILED).setError(reason).build();
            case BlockJobResult.Returned _ ->
                    update(job, JobStatus.JOB_STATUS_FAILED).setReturned(true).build();
        };
    }

    private static IndexFiles encode(List<IndexEntry> files) {
        IndexFiles.Builder message = IndexFiles.newBuilder();
        for (IndexEntry file : files) {
            message.addFilesBuilder()
                    .setKey(file.key())
                    .setSize(file.size())
                    .addAllBlocks(file.blocks().stream().map(UUID::toString).toList());
        }
        return message.build();
    }

    private static IndexEntry decode(IndexFiles.File file) {
        List<UUID> blocks = file.getBlocksList().stream().map(UUID::fromString).toList();
        return new IndexEntry(file.getKey(), file.getSize(), blocks);
    }

    private static UpdateJobStatusRequest.Builder update(UUID job, JobStatus status) {
        return UpdateJobStatusRequest.newBuilder().setJobId(job.toString()).setStatus(status);
    }

    /**
     * Decodes the result of a finished job.
     *
     * @throws IOException or {@link IllegalArgumentException}, if it is malformed
     */
    static BlockJobResult decode(UpdateJobStatusRequest update) throws IOException {
        if (update.hasIndexed()) {
            return new BlockJobResult.Indexed(
                    update.getIndexed().getFilesList().stream().map(BlockJobCodec::decode).toList(),
                    update.getError());
        }
        if (update.hasPartialSearch()) {
            PartialSearch search = update.getPartialSearch();
            return new BlockJobResult.PartlySearched(
                    search.getFound(),
                    search.getUnreadableList().stream().map(UUID::fromString).toList(),
                    update.getError());
        }
        if (update.hasFound()) {
            return new BlockJobResult.Unchanged(update.getFound());
        }
        if (update.getStatus() == JobStatus.JOB_STATUS_SUCCEEDED) {
            return new BlockJobResult.Rewritten(
                    update.getBlock().isEmpty()
                            ? null
                            : BlockMetaJson.read(
                                    update.getBlock().toByteArray(),
                                    "the block of job " + update.getJobId()));
        }
        if (update.getReturned()) {
            return new BlockJobResult.Returned();
        }
        if (update.getCompaction().getInputCount() > 0) {
            return new BlockJobResult.Oversized(
                    update.getCompaction().getInputList().stream().map(UUID::fromString).toList(),
                    update.getError());
        }
        return update.getDamagedInput().isEmpty()
                ? new BlockJobResult.Failed(update.getError())
                : new BlockJobResult.Damaged(
                        UUID.fromString(update.getDamagedInput()), update.getError());
    }
}
