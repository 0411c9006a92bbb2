package io.tempo.querier.remote;

import io.tempo.core.index.IndexEntry;
import io.tempo.core.index.search.IndexSearch;
import io.tempo.core.jobs.IndexMessage;
import io.tempo.core.jobs.JobMessage;
import io.tempo.core.model.TenantId;
import io.tempo.querier.job.IndexQuery;
import io.tempo.querier.job.IndexTask;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.JobWorkStats;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.job.Task;

import java.util.List;
import java.util.UUID;
import java.util.stream.IntStream;

/** Converts the tasks of index jobs to and from protobuf. */
final class IndexJobCodec {

    private IndexJobCodec() {}

    static IndexMessage encode(IndexTask<?> task, TenantId tenant) {
        IndexMessage.Builder message = IndexMessage.newBuilder();
        for (IndexEntry file : task.files()) {
            IndexMessage.File.Builder entry =
                    message.addFilesBuilder().setKey(file.key()).setSize(file.size());
            for (UUID block : file.blocks()) {
                entry.addBlocks(block.getMostSignificantBits());
                entry.addBlocks(block.getLeastSignificantBits());
            }
        }
        return (switch (task) {
                    case IndexTask.Select select -> encode(select.query(), tenant, message);
                    case IndexTask.OfPlugin<?> other ->
                            CodecPlugin.INSTANCE.get().encode(other, message);
                })
                .build();
    }

    private static IndexMessage.Builder encode(
            IndexQuery query, TenantId tenant, IndexMessage.Builder message) {
        return switch (query) {
            case IndexQuery.Match match ->
                    message.setMatch(
                            IndexMessage.Match.newBuilder()
                                    .setStartNanos(match.window().startNanos())
                                    .setEndNanos(match.window().endNanos())
                                    .setOfSpanStarts(
                                            match.window().overlap()
                                                    == IndexSearch.Overlap.SPAN_STARTS)
                                    .setCondition(IndexPredicateCodec.encode(match.predicate()))
                                    .setFindsStripes(match.findsStripes())
                                    .setFindsDurations(match.findsDurations()));
            case IndexQuery.Rollups rollups ->
                    message.setRollups(
                            IndexMessage.Rollups.newBuilder()
                                    .setTask(JobCodec.encode(jobWith(rollups.task(), tenant)))
                                    .setAcceptsAnyExemplars(rollups.acceptsAnyExemplars()));
            case IndexQuery.Tags tags ->
                    message.setTags(JobCodec.encode(jobWith(tags.task(), tenant)));
            case IndexQuery.OtherTags others ->
                    message.setOtherTags(
                            IndexMessage.OtherTags.newBuilder()
                                    .setTask(JobCodec.encode(jobWith(others.task(), tenant)))
                                    .setKnown(
                                            AnswerCodec.encode(
                                                    new JobResult(
                                                            others.known(), JobWorkStats.NONE))));
        };
    }

    /** Wraps the task of a scan, so that the codecs of jobs and results can carry it. */
    static Job jobWith(Task.OfTables<?> task, TenantId tenant) {
        return new Job.Scan(tenant, task, new JobScope.Places(List.of(), List.of()));
    }

    /**
     * Decodes a task.
     *
     * @throws IllegalArgumentException if it is malformed, or names a file of another tenant
     */
    static IndexTask<?> decode(IndexMessage message, TenantId tenant) {
        List<IndexEntry> files =
                message.getFilesList().stream().map(file -> decode(file, tenant)).toList();
        return switch (message.getQueryCase()) {
            case MATCH -> new IndexTask.Select(decode(message.getMatch()), files);
            case ROLLUPS -> new IndexTask.Select(decode(message.getRollups()), files);
            case TAGS -> new IndexTask.Select(new IndexQuery.Tags(scan(message.getTags())), files);
            case OTHER_TAGS -> new IndexTask.Select(decode(message.getOtherTags(), tenant), files);
            case COUNTS, ROUTES, TIMES, ERRORS ->
                    CodecPlugin.INSTANCE.get().decodeTask(message, files);
            case QUERY_NOT_SET ->
                    throw new IllegalArgumentException(
                            "unsupported index query; upgrade this querier");
        };
    }

    private static IndexEntry decode(IndexMessage.File file, TenantId tenant) {
        List<UUID> blocks =
                IntStream.range(0, file.getBlocksCount() / 2)
                        .mapToObj(i -> new UUID(file.getBlocks(2 * i), file.getBlocks(2 * i + 1)))
                        .toList();
        IndexEntry entry = new IndexEntry(file.getKey(), file.getSize(), blocks);
        if (blocks.isEmpty() || !entry.tenant().equals(tenant)) {
            throw new IllegalArgumentException(
                    "expected an index file with blocks of tenant %s, got %s"
                            .formatted(tenant, file.getKey()));
        }
        return entry;
    }

    private static IndexQuery decode(IndexMessage.Match match) {
        IndexSearch.Overlap overlap =
                match.getOfSpanStarts()
                        ? IndexSearch.Overlap.SPAN_STARTS
                        : IndexSearch.Overlap.TRACES;
        return new IndexQuery.Match(
                new IndexSearch.Window(match.getStartNanos(), match.getEndNanos(), overlap),
                IndexPredicateCodec.decode(match.getCondition()),
                match.getFindsStripes(),
                match.getFindsDurations());
    }

    private static IndexQuery decode(IndexMessage.Rollups rollups) {
        if (!(scan(rollups.getTask()) instanceof SeriesTask task)) {
            throw new IllegalArgumentException("expected a metrics query for the rollups");
        }
        return new IndexQuery.Rollups(task, rollups.getAcceptsAnyExemplars());
    }

    private static IndexQuery decode(IndexMessage.OtherTags others, TenantId tenant) {
        Task.OfTables<?> task = scan(others.getTask());
        return new IndexQuery.OtherTags(
                task, AnswerCodec.decode(others.getKnown(), jobWith(task, tenant)).answer());
    }

    private static Task.OfTables<?> scan(JobMessage message) {
        if (!(JobCodec.decode(message).task() instanceof Task.OfTables<?> task)) {
            throw new IllegalArgumentException("expected the task of a scan in an index job");
        }
        return task;
    }
}
