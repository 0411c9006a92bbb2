package io.tempo.querier.remote;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;

import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.columns.Bounds;
import io.tempo.core.index.search.Stripes;
import io.tempo.core.jobs.FindTracesMessage;
import io.tempo.core.jobs.JobMessage;
import io.tempo.core.jobs.PartitionMessage;
import io.tempo.core.jobs.ReadOutlineMessage;
import io.tempo.core.jobs.ReadTraceMessage;
import io.tempo.core.jobs.ReadTracesMessage;
import io.tempo.core.jobs.SearchMessage;
import io.tempo.core.jobs.SeriesMessage;
import io.tempo.core.jobs.SplitMessage;
import io.tempo.core.jobs.StoredBlockMessage;
import io.tempo.core.jobs.StoredBlocksMessage;
import io.tempo.core.jobs.TagNamesMessage;
import io.tempo.core.jobs.TagValuesMessage;
import io.tempo.core.jobs.Window;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.metrics.MetricsRequest;
import io.tempo.core.traceql.metrics.PartialSeries;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.job.ExcludedStoredBlocks;
import io.tempo.querier.job.IndexTask;
import io.tempo.querier.job.Job;
import io.tempo.querier.job.JobScope;
import io.tempo.querier.job.PluginTask;
import io.tempo.querier.job.PositionCodec;
import io.tempo.querier.job.SearchTask;
import io.tempo.querier.job.SeriesTask;
import io.tempo.querier.job.SpanFilter;
import io.tempo.querier.job.TagNamesTask;
import io.tempo.querier.job.TagValuesTask;
import io.tempo.querier.job.Task;

import java.util.ArrayList;
import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;

/** Jobs as messages. */
final class JobCodec {

    private JobCodec() {}

    /**
     * A job as message.
     *
     * @throws IllegalArgumentException if the job looks at recent data that is in this process
     */
    static JobMessage encode(Job job) {
        JobMessage.Builder message = JobMessage.newBuilder().setTenant(job.tenant().value());
        switch (job.task()) {
            case SearchTask task -> message.setSearch(search(task));
            case SeriesTask task when task.plan().request().groupSlice() > 0 -> message.setLaterSeries(series(task));
            case SeriesTask task -> message.setSeries(series(task));
            case PluginTask<?> task -> CodecPlugin.INSTANCE.get().encode(task, message);
            case IndexTask<?> task -> message.setIndex(IndexJobCodec.encode(task, job.tenant()));
            case TagNamesTask task -> message.setNames(names(task));
            case TagValuesTask task -> message.setValues(values(task));
            case Task.OfParts<?> _ -> message.setFind(FindTracesMessage.getDefaultInstance());
            case Task.FindTraces task -> {
                FindTracesMessage.Builder find = FindTracesMessage.newBuilder();
                task.ids().forEach(id -> find.addIds(bytes(id)));
                message.setFind(find);
            }
            case Task.ReadTrace task ->
                    message.setRead(
                            ReadTraceMessage.newBuilder()
                                    .setId(bytes(task.id()))
                                    .setFilter(task.filter().text())
                                    .setBegin(task.begin().toByteString())
                                    .setMaxBytes(task.maxBytes()));
            case Task.ReadTraces task ->
                    message.setReadTraces(ReadTracesMessage.newBuilder().setIds(SplitTraceCodec.bytes(task.ids())).setMaxBytes(task.maxBytes()));
            case Task.ReadOutline task ->
                    message.setOutline(
                            ReadOutlineMessage.newBuilder()
                                    .setId(bytes(task.id()))
                                    .setFilter(task.filter().text())
                                    .setBegin(task.begin())
                                    .setMaxBytes(task.maxBytes()));
        }
        encode(job.scope(), message, message);
        if (SplitTraceCodec.isNeeded(job)) {
            SplitTraceCodec.encode(job, message);
        }
        return message.build();
    }

    /** Sets the scope of a message; its lists of dedicated columns are added to {@code job}. */
    static void encode(JobScope scope, JobMessage.Builder message, JobMessage.Builder job) {
        switch (scope) {
            case JobScope.Shares _ -> message.setBlocks(StoredBlocksMessage.getDefaultInstance());
            case JobScope.StoredBlock stored ->
                    message.setBlock(
                            StoredBlockMessage.newBuilder()
                                    .setMeta(BlockMetaCodec.encode(stored.meta(), message.getTenant(), job))
                                    .setFromRowGroup(stored.fromRowGroup())
                                    .setToRowGroup(stored.toRowGroup())
                                    .setFromStripe(stored.stripes().from())
                                    .setToStripe(stored.stripes().to()));
            case JobScope.Places places when places.recent().isEmpty() -> {
                StoredBlocksMessage.Builder blocks = StoredBlocksMessage.newBuilder();
                places.blocks()
                        .forEach(meta -> blocks.addMetas(BlockMetaCodec.encode(meta, message.getTenant(), job)));
                message.setBlocks(blocks);
            }
            case JobScope.Partitions recent -> message.setPartition(partitions(recent));
            case JobScope.Places _, JobScope.Live _, JobScope.LocalBlock _ ->
                    throw new IllegalArgumentException(
                            "a job on in-process recent data cannot be sent to another process");
        }
    }

    private static Window window(Task.OfTables<?> task) {
        return SplitTraceCodec.window(new Bounds(task.startNanos(), task.endNanos()));
    }

    private static SearchMessage search(SearchTask task) {
        SearchMessage.Builder search =
                SearchMessage.newBuilder()
                        .setWindow(window(task))
                        .setLimit(task.limits().traces())
                        .setSpansPerSpanSet(task.limits().spansPerSpanSet())
                        .setMaxBytes(task.limits().maxBytes())
                        .setSince(task.since()).setPositionsFrom(task.positionsFrom());
        task.after().map(PositionCodec::encode).ifPresent(search::setAfter);
        switch (task.question()) {
            case SearchTask.Question.TraceQlQuery query -> search.setQuery(query.text());
            case SearchTask.Question.Tags tags ->
                    search.putAllTags(tags.tags())
                            .setMinNanos(tags.minNanos())
                            .setMaxNanos(tags.maxNanos());
        }
        return search.build();
    }

    private static SeriesMessage series(SeriesTask task) {
        MetricsRequest request = task.plan().request();
        return SeriesMessage.newBuilder()
                .setQuery(task.query())
                .setStartNanos(request.axis().startNanos())
                .setEndNanos(request.axis().endNanos())
                .setStepNanos(request.axis().stepNanos())
                .setStepsFromStart(request.axis().stepsFromStart())
                .setInstant(request.instant())
                .setMaxExemplars(request.maxExemplars())
                .setMaxBytes(request.maxBytes())
                .setGroupHalvings(request.groupHalvings())
                .setGroupSlice(request.groupSlice())
                .setEncoding(PartialSeries.ENCODING).setWholeSides(task.wholeSides())
                .build();
    }

    private static TagNamesMessage names(TagNamesTask task) {
        TagNamesMessage.Builder names =
                TagNamesMessage.newBuilder()
                        .setWindow(window(task))
                        .setFilter(task.filter().text())
                        .setLimitPerScope(task.limitPerScope())
                        .setWithoutIndex(!task.usesIndex())
                        .setMaxBytes(task.maxBytes());
        task.scopes().forEach(scope -> names.addScopes(name(scope)));
        return names.build();
    }

    private static TagValuesMessage values(TagValuesTask task) {
        return TagValuesMessage.newBuilder()
                .setWindow(window(task))
                .setField(task.field().text())
                .setFilter(task.filter().text())
                .setLimit(task.limit())
                .setMaxBytes(task.maxBytes())
                .setUsesIndex(task.usesIndex())
                .build();
    }

    static String name(AttributeScope scope) {
        return scope.name().toLowerCase(Locale.ROOT);
    }

    /** The scope of a name that {@link #name} gave. */
    static AttributeScope scope(String name) {
        return AttributeScope.valueOf(name.toUpperCase(Locale.ROOT));
    }

    /**
     * The job that a message is.
     *
     * @throws IllegalArgumentException if it is none
     */
    static Job decode(JobMessage message) {
        SplitMessage split = message.getSplit();
        Task<?> task = SplitTraceCodec.task(split).orElseGet(() -> task(message));
        JobScope scope = split.getSharesCount() > 0 ? SplitTraceCodec.shares(message) : scope(message);
        TenantId tenant = new TenantId(message.getTenant());
        return switch (task) {
            case Task.OfTables<?> scan -> new Job.Scan(tenant, scan, scope, SplitTraceCodec.subset(split));
            case PluginTask.Scan<?> scan -> new Job.PluginScan(tenant, scan, expect(JobScope.Source.class, scope));
            case PluginTask.Join<?> join -> new Job.PluginJoin(tenant, join, expect(JobScope.Shares.class, scope));
            case IndexTask<?> index -> new Job.Index(tenant, index, expect(JobScope.Places.class, scope));
            case Task.FindSplit find -> new Job.FindSplit(tenant, find, expect(JobScope.Shares.class, scope));
            case Task.OfRecent<?> recent -> new Job.Recent(tenant, recent, expect(JobScope.Partitions.class, scope));
            case Task.OfTraces<?> lookup -> new Job.Lookup(tenant, lookup, expect(JobScope.Whole.class, scope));
        };
    }

    static <S extends JobScope> S expect(Class<S> kind, JobScope scope) {
        if (!kind.isInstance(scope)) {
            throw new IllegalArgumentException(
                    "its task does not fit its scope: expected " + kind.getSimpleName() + ", got " + scope.getClass().getSimpleName());
        }
        return kind.cast(scope);
    }

    private static Task<?> task(JobMessage message) {
        return switch (message.getTaskCase()) {
            case SEARCH -> search(message.getSearch());
            case SERIES -> series(message.getSeries());
            case LATER_SERIES -> series(message.getLaterSeries());
            case ROWS_QUERY, JOIN_QUERY -> CodecPlugin.INSTANCE.get().decodeTask(message);
            case INDEX -> IndexJobCodec.decode(message.getIndex(), new TenantId(message.getTenant()));
            case NAMES -> names(message.getNames());
            case VALUES -> values(message.getValues());
            case FIND ->
                    new Task.FindTraces(
                            message.getFind().getIdsList().stream().map(PositionCodec::id).toList());
            case READ ->
                    new Task.ReadTrace(
                            PositionCodec.id(message.getRead().getId()),
                            ofTrace(message.getRead().getFilter()),
                            span(message.getRead().getBegin()),
                            message.getRead().getMaxBytes());
            case READ_TRACES -> new Task.ReadTraces(SplitTraceCodec.ids(message.getReadTraces().getIds()), message.getReadTraces().getMaxBytes());
            case OUTLINE -> {
                ReadOutlineMessage outline = message.getOutline();
                yield new Task.ReadOutline(
                        PositionCodec.id(outline.getId()),
                        ofTrace(outline.getFilter()),
                        outline.getBegin(),
                        outline.getMaxBytes());
            }
            case TASK_NOT_SET ->
                    throw new IllegalArgumentException(
                            "its task is unknown; expected a sender of this or the previous release");
        };
    }

    static ByteString bytes(TraceId id) {
        return ByteString.copyFrom(id.toBytes());
    }

    static Span span(ByteString bytes) {
        try {
            return Span.parseFrom(bytes);
        } catch (InvalidProtocolBufferException e) {
            throw new IllegalArgumentException("invalid span position: " + e.getMessage(), e);
        }
    }

    private static SearchTask search(SearchMessage message) {
        return new SearchTask(
                message.getQuery().isEmpty()
                        ? new SearchTask.Question.Tags(
                                message.getTagsMap(), message.getMinNanos(), message.getMaxNanos())
                        : new SearchTask.Question.TraceQlQuery(message.getQuery()),
                new SearchTask.Limits(
                        message.getWindow().getStartNanos(),
                        message.getWindow().getEndNanos(),
                        message.getLimit(),
                        message.getSpansPerSpanSet(),
                        message.getMaxBytes()))
                .since(message.getSince()).withPositionsFrom(message.getPositionsFrom())
                .after(
                        message.hasAfter()
                                ? Optional.of(PositionCodec.decode(message.getAfter()))
                                : Optional.empty(),
                        0);
    }

    private static SeriesTask series(SeriesMessage message) {
        return new SeriesTask(
                message.getQuery(),
                new MetricsRequest(
                        new TimeAxis(
                                message.getStartNanos(),
                                message.getEndNanos(),
                                message.getStepNanos(),
                                message.getStepsFromStart()),
                        message.getInstant(),
                        message.getMaxExemplars(),
                        message.getMaxBytes(),
                        message.getGroupHalvings(), message.getGroupSlice()), message.getWholeSides());
    }

    private static TagNamesTask names(TagNamesMessage message) {
        Set<AttributeScope> scopes = EnumSet.noneOf(AttributeScope.class);
        message.getScopesList().forEach(name -> scopes.add(scope(name)));
        return new TagNamesTask(
                scopes,
                filter(message.getFilter()),
                message.getLimitPerScope(),
                message.getMaxBytes(),
                message.getWindow().getStartNanos(),
                message.getWindow().getEndNanos(),
                !message.getWithoutIndex());
    }

    private static TagValuesTask values(TagValuesMessage message) {
        return new TagValuesTask(
                TraceQl.parseAttribute(message.getField()),
                filter(message.getFilter()),
                message.getLimit(),
                message.getMaxBytes(),
                message.getWindow().getStartNanos(),
                message.getWindow().getEndNanos(),
                message.getUsesIndex());
    }

    private static SpanFilter ofTrace(String text) {
        return text.isEmpty() ? SpanFilter.ALL : SpanFilter.ofTrace(text);
    }

    /** The frontend has counted its conditions already. */
    private static SpanFilter filter(String text) {
        return text.isEmpty() ? SpanFilter.ALL : SpanFilter.of(text, Integer.MAX_VALUE);
    }

    static JobScope scope(JobMessage message) {
        return switch (message.getScopeCase()) {
            case BLOCK ->
                    new JobScope.StoredBlock(
                            BlockMetaCodec.decode(message.getBlock().getMeta(), message),
                            message.getBlock().getFromRowGroup(),
                            message.getBlock().getToRowGroup(),
                            stripes(message.getBlock()));
            case BLOCKS ->
                    new JobScope.Places(
                            List.of(),
                            message.getBlocks().getMetasList().stream()
                                    .map(meta -> BlockMetaCodec.decode(meta, message))
                                    .toList());
            case PARTITION -> partitions(message.getPartition());
            case SCOPE_NOT_SET -> throw new IllegalArgumentException("a job without a scope");
        };
    }

    private static Stripes stripes(StoredBlockMessage block) {
        return block.getToStripe() == 0
                ? Stripes.ALL
                : new Stripes(block.getFromStripe(), block.getToStripe());
    }

    private static PartitionMessage partitions(JobScope.Partitions scope) {
        List<Integer> numbers = scope.numbers();
        return PartitionMessage.newBuilder()
                .setPartition(numbers.getFirst())
                .addAllFurtherPartitions(numbers.subList(1, numbers.size()))
                .setStored(scope.stored().toBytes())
                .setStoredSinceNanos(scope.stored().sinceNanos())
                .setNaming(PartitionMessage.Naming.valueOf(scope.stored().naming().name()))
                .build();
    }

    private static JobScope.Partitions partitions(PartitionMessage message) {
        List<Integer> numbers = new ArrayList<>(message.getFurtherPartitionsList());
        numbers.addFirst(message.getPartition());
        return new JobScope.Partitions(
                numbers,
                ExcludedStoredBlocks.of(message.getStored())
                        .withNaming(ExcludedStoredBlocks.Naming.valueOf(message.getNaming().name()))
                        .since(message.getStoredSinceNanos(), block -> false));
    }
}
