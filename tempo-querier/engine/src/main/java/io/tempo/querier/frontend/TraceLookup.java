package io.tempo.querier.frontend;

import static java.util.stream.Collectors.groupingBy;

import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.files.FileFailure;
import io.tempo.core.jobs.SpanPlace;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.otlp.OtlpColumnAppender;
import io.tempo.core.otlp.TraceCombiner;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.storage.blocks.CompactedBlock;
import io.tempo.core.storage.blocks.TenantBlocks;
import io.tempo.core.storage.pins.Pin;
import io.tempo.core.storage.pins.PinStore;
import io.tempo.querier.frontend.queue.JobQueue;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.PlannedJob;
import io.tempo.querier.job.PositionCodec;
import io.tempo.querier.job.SpanFilter;
import io.tempo.querier.job.Task;
import io.tempo.querier.job.TraceOutline;
import io.tempo.querier.job.TracePaginator;
import io.tempo.querier.sources.TenantSources;

import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.LongConsumer;

/** Finds the fragments of traces wherever they lie, and puts them together. Thread-safe. */
public final class TraceLookup {

    /** The smallest result size that is worth a job. */
    private static final long MIN_ANSWER_BYTES = 256 << 10;

    private final JobQueue queue;
    private final PinStore pins;
    private final Duration compactedBlocksReadable;
    private final Clock clock;

    TraceLookup(JobQueue queue, PinStore pins, Duration compactedBlocksReadable, Clock clock) {
        this.queue = queue;
        this.pins = pins;
        this.compactedBlocksReadable = compactedBlocksReadable;
        this.clock = clock;
    }

    /**
     * The spans that match of a trace, from everywhere that the query names. A trace that may be
     * too large for one answer comes in pages, the oldest spans first. The first page holds memory
     * until the client has all, and the later ones use that, so that none is refused halfway.
     */
    TraceAnswer find(QuerySession session, TraceByIdQuery query, SpanFilter filter)
            throws InterruptedException {
        long wholeBytes = maxWholeBytes(session.maxBytes());
        boolean isFirst = query.begin().equals(TraceCombiner.BEGINNING);
        boolean isPaged =
                query.maxBytes() == 0 || query.maxBytes() > (isFirst ? wholeBytes : wholeBytes / 2);
        // Only memory limits the log records, so that they never cost a span.
        long pageBytes = Math.max(1, isFirst && !isPaged ? wholeBytes : wholeBytes / 2);
        LongConsumer hold =
                bytes -> {
                    if (isFirst) {
                        session.hold(Answer.Spans.memoryBytes(Math.min(bytes, pageBytes)));
                    }
                };
        TraceCombiner spans = new TraceCombiner(pageBytes, query.maxBytes(), query.begin());
        long expectedBytes = isPaged ? pageBytes : query.maxBytes();
        boolean isFiltered = read(session, query, expectedBytes, filter, spans, hold);
        Optional<TraceByIdQuery> rest = Optional.empty();
        if (spans.partial()
                && isPaged
                && (query.maxBytes() == 0 || spans.spanBytes() < query.maxBytes())) {
            hold.accept(pageBytes);
            rest = spans.end().map(next -> query.from(next, spans.spanBytes()));
        }
        return new TraceAnswer(
                spans.result(),
                spans.partial() && rest.isEmpty(),
                isFiltered,
                session.work(),
                rest);
    }

    /** Returns a whole trace as it is stored; empty if it does not fit into one result. */
    Optional<TracesData> copy(QuerySession session, TraceByIdQuery query)
            throws InterruptedException {
        long wholeBytes = maxWholeBytes(session.maxBytes());
        TraceCombiner spans = new TraceCombiner(wholeBytes);
        LongConsumer hold =
                bytes -> session.hold(Answer.Spans.memoryBytes(Math.min(bytes, wholeBytes)));
        read(session, query, wholeBytes, SpanFilter.ALL, spans, hold);
        return spans.partial() ? Optional.empty() : Optional.of(spans.copy());
    }

    /**
     * Several whole traces from all stored time, by ascending id. Unknown ids are left out.
     *
     * @param maxTraceBytes the encoded size that one trace may have; 0 for no limit
     * @return empty if a trace is larger than that, or if all do not fit into one answer
     */
    Optional<List<TracesData>> findAll(QuerySession session, TraceIds ids, long maxTraceBytes)
            throws InterruptedException {
        long wholeBytes = maxWholeBytes(session.maxBytes());
        SortedMap<TraceId, TraceCombiner> traces = new TreeMap<>();
        AtomicLong bytes = new AtomicLong();
        Consumer<TracesData> add =
                fragments -> {
                    if (bytes.addAndGet(fragments.getSerializedSize()) <= wholeBytes) {
                        session.hold(Answer.Spans.memoryBytes(bytes.get()));
                        fragments.getResourceSpansList().stream()
                                .collect(
                                        groupingBy(resource ->
                                                PositionCodec.id(
                                                        resource.getScopeSpans(0)
                                                                .getSpans(0)
                                                                .getTraceId())))
                                .forEach((id, resources) ->
                                        traces.computeIfAbsent(
                                                        id,
                                                        _ ->
                                                                new TraceCombiner(
                                                                        0,
                                                                        maxTraceBytes,
                                                                        TraceCombiner.BEGINNING))
                                                .add(
                                                        TracesData.newBuilder()
                                                                .addAllResourceSpans(resources)
                                                                .build()));
                    }
                };
        TraceByIdQuery everywhere =
                new TraceByIdQuery(
                        ids.get(0),
                        TraceByIdQuery.Where.WITH_PINS,
                        Long.MIN_VALUE,
                        Long.MAX_VALUE,
                        0);
        for (int i = 0; i < ids.size() && bytes.get() <= wholeBytes; i++) {
            readPins(
                    session,
                    everywhere.where(),
                    ids.get(i),
                    pinned ->
                            session.hold(
                                    Answer.Spans.memoryBytes(
                                            Math.min(wholeBytes, bytes.get() + pinned))),
                    columns ->
                            add.accept(
                                    new TracePaginator(columns, SpanFilter.ALL, () -> false)
                                            .all()));
        }
        List<TraceLookupShard> shards = shards(session, everywhere, ids.stream().toList());
        long jobBytes = Math.max(MIN_ANSWER_BYTES, maxAnswerBytes(session, shards.size()));
        Task.ReadTraces task = new Task.ReadTraces(ids, jobBytes);
        session.runInOrder(
                shards.stream().map(shard -> shard.job(task)).toList(),
                (_, result) -> {
                    Answer.Spans found = task.answerOf(result);
                    found.next().ifPresent(_ -> bytes.set(wholeBytes + 1));
                    add.accept(found.spans());
                });
        return bytes.get() > wholeBytes || traces.values().stream().anyMatch(TraceCombiner::partial)
                ? Optional.empty()
                : Optional.of(traces.values().stream().map(TraceCombiner::result).toList());
    }

    /**
     * Reads the pins of a trace, one at a time, and notes those that cannot be read. They come as
     * columns, since each page reads them whole, and objects would take many times the memory.
     *
     * @param hold told the size of each before it is read; may refuse
     */
    private void readPins(
            QuerySession session,
            TraceByIdQuery.Where where,
            TraceId id,
            LongConsumer hold,
            Consumer<SpanColumns> each) {
        if (where != TraceByIdQuery.Where.WITH_PINS) {
            return;
        }
        for (TenantId tenant : session.query().tenants()) {
            List<Pin> found = List.of();
            try {
                found = pins.find(tenant, id);
            } catch (IOException e) {
                session.lacks("the trace's pins cannot be listed: " + FileFailure.describe(e));
            }
            for (Pin pin : found) {
                session.query().check();
                hold.accept(pin.bytes());
                try {
                    Optional<byte[]> otlp = pins.otlp(pin);
                    if (otlp.isPresent()) {
                        each.accept(OtlpColumnAppender.columnsOf(otlp.get()));
                    }
                } catch (IOException e) {
                    session.lacks("a pin cannot be read: " + FileFailure.describe(e));
                }
            }
        }
    }

    /** The encoded size of the largest trace that fits into an answer of so much memory. */
    static long maxWholeBytes(long memoryBytes) {
        return memoryBytes / Answer.Spans.memoryBytes(1);
    }

    /** Returns the groups of sources in which the query allows the trace to be. */
    private List<TraceLookupShard> shards(QuerySession session, TraceByIdQuery query)
            throws InterruptedException {
        return shards(session, query, List.of(query.id()));
    }

    /** Returns the groups of sources for other traces than the query's own. */
    private List<TraceLookupShard> shards(
            QuerySession session, TraceByIdQuery query, List<TraceId> ids)
            throws InterruptedException {
        List<TenantSources> places = new ArrayList<>();
        for (TenantSources all : session.sources()) {
            places.add(
                    switch (query.where()) {
                        case WITH_PINS, EVERYWHERE ->
                                all.withBlocks(blocks(session, all, query, ids));
                        case RECENT_ONLY -> all.onlyRecent(all.recent());
                        case BLOCKS_ONLY ->
                                all.only(
                                        localBlocks(all),
                                        List.of(),
                                        blocks(session, all, query, ids));
                    });
        }
        return TraceLookupShard.of(places, session.config());
    }

    /**
     * The outline of a trace.
     *
     * @param isCut whether it had more spans than an outline may have
     */
    public record Outlined(TraceOutline outline, boolean isCut) {}

    /** A source, and the position in the trace at which to continue reading it. */
    private record Rest<P>(TraceLookupShard shard, P begin) {}

    private static <P> List<PlannedJob> jobs(
            List<Rest<P>> rest, Function<P, Task.OfTraces<?>> taskFrom) {
        return rest.stream().map(r -> r.shard.job(taskFrom.apply(r.begin))).toList();
    }

    /** The oldest spans that match of a trace, without their attributes. */
    Outlined outline(QuerySession session, TraceByIdQuery query, SpanFilter filter, int maxSpans)
            throws InterruptedException {
        // The result cannot be requested in pages, so it may take more memory than other results.
        long maxBytes = session.maxBytes() * 3 / 2;
        TraceOutline outline = new TraceOutline();
        readPins(
                session,
                query.where(),
                query.id(),
                bytes ->
                        session.hold(Math.min(Answer.Spans.memoryBytes(bytes), session.maxBytes())),
                columns -> outline.add(columns, filter.matches(columns, () -> false)));
        boolean isCut = outline.count() > 0 && outline.arrange(maxSpans);
        List<Rest<SpanPlace>> rest =
                shards(session, query).stream()
                        .map(shard -> new Rest<>(shard, SpanPlace.getDefaultInstance()))
                        .toList();
        while (!rest.isEmpty()) {
            long most = Math.max(MIN_ANSWER_BYTES, maxBytes / atATime(rest.size()));
            List<Rest<SpanPlace>> further = new ArrayList<>();
            session.runInOrder(
                    jobs(rest, begin -> new Task.ReadOutline(query.id(), filter, begin, most)),
                    (job, result) -> {
                        Answer.Outline found = (Answer.Outline) result.answer();
                        outline.add(found.spans());
                        TraceLookupShard shard = TraceLookupShard.of(job);
                        found.next().ifPresent(next -> further.add(new Rest<>(shard, next)));
                        session.hold(outline.memoryBytes(), maxBytes);
                    });
            isCut |= outline.arrange(maxSpans);
            rest =
                    further.stream()
                            .filter(r -> outline.count() < maxSpans || outline.reaches(r.begin))
                            .toList();
            isCut |= rest.size() < further.size();
        }
        return new Outlined(outline, isCut);
    }

    /**
     * Reads a trace, the oldest spans first, until it is whole or the combiner is full.
     *
     * @param maxBytes what fills the combiner, unless the trace has log records
     * @param filter which of its spans are wanted; the others do not count
     * @param hold told how large it is by now; may refuse
     * @return whether the trace has spans that were not wanted
     */
    private boolean read(
            QuerySession session,
            TraceByIdQuery query,
            long maxBytes,
            SpanFilter filter,
            TraceCombiner combiner,
            LongConsumer hold)
            throws InterruptedException {
        AtomicBoolean isFiltered = new AtomicBoolean();
        readPins(
                session,
                query.where(),
                query.id(),
                hold,
                columns -> {
                    TracePaginator pages = new TracePaginator(columns, filter, () -> false);
                    isFiltered.compareAndSet(false, pages.isFiltered());
                    Optional<Span> next = Optional.of(query.begin());
                    while (next.isPresent() && combiner.takesFrom(next.get())) {
                        TracePaginator.Page page =
                                pages.from(
                                        next.get(),
                                        combiner.end(),
                                        Math.max(MIN_ANSWER_BYTES, maxBytes));
                        combiner.add(page.spans());
                        next = page.next();
                    }
                    hold.accept(combiner.bytes());
                });
        List<Rest<Span>> rest =
                shards(session, query).stream().map(s -> new Rest<>(s, query.begin())).toList();
        while (!rest.isEmpty()) {
            // A little more than fits fills the combiner at once: each job reads its whole
            // fragment.
            long fitting = Math.min(maxBytes, maxAnswerBytes(session, rest.size()));
            long most = Math.max(MIN_ANSWER_BYTES, fitting + fitting / 8);
            List<Rest<Span>> further = new ArrayList<>();
            session.runInOrder(
                    jobs(rest, begin -> new Task.ReadTrace(query.id(), filter, begin, most)),
                    (job, result) -> {
                        Answer.Spans found = (Answer.Spans) result.answer();
                        combiner.add(found.spans());
                        if (found.isFiltered()) {
                            isFiltered.set(true);
                        }
                        TraceLookupShard shard = TraceLookupShard.of(job);
                        found.next().ifPresent(next -> further.add(new Rest<>(shard, next)));
                        hold.accept(combiner.bytes());
                    });
            rest = further.stream().filter(r -> combiner.takesFrom(r.begin)).toList();
        }
        return isFiltered.get();
    }

    /** The answers that may come at a time take together no more memory than the trace may. */
    private long maxAnswerBytes(QuerySession session, int jobs) {
        return maxWholeBytes(session.maxBytes()) / atATime(jobs);
    }

    private int atATime(int jobs) {
        return Math.max(1, Math.min(jobs, queue.slots()));
    }

    /** Returns the recent parts that are local blocks, which also count as blocks. */
    private static List<RecentPart> localBlocks(TenantSources sources) {
        return sources.recent().stream().filter(BlockPart.class::isInstance).toList();
    }

    /** The stored blocks that may have the trace, also those that were compacted lately. */
    private List<BlockMeta> blocks(
            QuerySession session, TenantSources sources, TraceByIdQuery query, List<TraceId> ids)
            throws InterruptedException {
        Map<UUID, BlockMeta> byId = new LinkedHashMap<>();
        sources.blocks().forEach(meta -> byId.put(meta.blockId(), meta));
        Instant oldest = clock.instant().minus(compactedBlocksReadable);
        Instant newest = clock.instant().plus(compactedBlocksReadable);
        TenantBlocks listed = sources.listed();
        // A block whose successor is lost can have traces that were redacted since.
        List<CompactedBlock> compacted =
                sources.known().missing().isEmpty() ? listed.compacted() : List.of();
        for (CompactedBlock block : compacted) {
            UUID id = block.meta().blockId();
            // A clock that is behind the scheduler's must not bring back a redacted block.
            if (block.compactedTime().isAfter(oldest)
                    && block.compactedTime().isBefore(newest)
                    && !sources.known().longCompacted().contains(id)
                    && !listed.isReplaced(id)) {
                byId.putIfAbsent(id, block.meta());
            }
        }
        byId.values().removeIf(meta -> !meta.overlaps(query.startNanos(), query.endNanos()));
        if (query.usesIndex()) {
            byId.values().removeIf(meta -> ids.stream().noneMatch(meta.hashRange()::contains));
        }
        List<BlockMeta> blocks = List.copyOf(byId.values());
        return query.usesIndex() ? session.selector().withTraces(blocks, ids) : blocks;
    }
}
