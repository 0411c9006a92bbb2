package io.tempo.querier.frontend;

import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.config.QueryFrontendConfig;
import io.tempo.core.index.IndexStore;
import io.tempo.core.jobs.SpanPlace;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.otlp.TraceCombiner;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.storage.blocks.CompactedBlock;
import io.tempo.core.storage.blocks.TenantBlocks;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.Scope;
import io.tempo.querier.job.SpanFilter;
import io.tempo.querier.job.Task;
import io.tempo.querier.job.TraceOutline;
import io.tempo.querier.job.TracePlace;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.BiConsumer;
import java.util.function.Function;
import java.util.function.LongConsumer;

/** Finds the parts of traces wherever they lie, and puts them together. Thread-safe. */
public final class TraceLookup {

    private static final int DEFAULT_BLOCKS_PER_JOB = 30;

    /** Less is not worth a job. */
    private static final long MIN_ANSWER_BYTES = 256 << 10;

    private final JobQueue queue;
    private final QueryFrontendConfig config;
    private final Duration compactedBlocksReadable;
    private final Clock clock;

    TraceLookup(
            JobQueue queue,
            QueryFrontendConfig config,
            Duration compactedBlocksReadable,
            Clock clock) {
        this.queue = queue;
        this.config = config;
        this.compactedBlocksReadable = compactedBlocksReadable;
        this.clock = clock;
    }

    /**
     * The spans that match of a trace, from everywhere that the query names. A trace that may be
     * too large for one answer comes in pages, the oldest spans first. The first page holds memory
     * until the client has all, and the later ones use that, so that none is refused halfway.
     */
    TraceAnswer find(QuerySession session, TraceQuery query, SpanFilter filter)
            throws InterruptedException {
        long wholeBytes = maxWholeBytes(session.maxBytes());
        boolean isFirst = query.begin().equals(TraceCombiner.BEGINNING);
        boolean isPaged =
                query.maxBytes() == 0 || query.maxBytes() > (isFirst ? wholeBytes : wholeBytes / 2);
        long pageBytes = isPaged ? Math.max(1, wholeBytes / 2) : query.maxBytes();
        LongConsumer hold =
                bytes -> {
                    if (isFirst) {
                        session.hold(Answer.Spans.memoryBytes(Math.min(bytes, pageBytes)));
                    }
                };
        TraceCombiner spans = new TraceCombiner(pageBytes, query.begin());
        boolean isFiltered =
                read(session, query.withMaxBytes(pageBytes), filter, shards(session, query), spans, hold);
        Optional<TraceQuery> rest = Optional.empty();
        if (spans.partial() && isPaged && (query.maxBytes() == 0 || spans.bytes() < query.maxBytes())) {
            hold.accept(pageBytes);
            rest = spans.end().map(next -> query.from(next, spans.bytes()));
        }
        return new TraceAnswer(
                spans.result(),
                spans.partial() && rest.isEmpty(),
                isFiltered,
                session.work().unreadable(),
                session.work(),
                rest);
    }

    /** The encoded size of the largest trace that fits into an answer of so much memory. */
    static long maxWholeBytes(long memoryBytes) {
        return memoryBytes / Answer.Spans.memoryBytes(1);
    }

    /** Where the query says that the trace may be. */
    private List<TraceShard> shards(QuerySession session, TraceQuery query)
            throws InterruptedException {
        List<Places> places = new ArrayList<>();
        for (Sources sources : session.sources()) {
            List<BlockMeta> blocks = blocks(sources, query);
            if (query.usesIndex()) {
                blocks = session.selector().withTraces(blocks, List.of(query.id()));
            }
            places.add(
                    new Places(
                            sources,
                            sources.recent().stream().filter(part -> wanted(part, query)).toList(),
                            partitions(sources, query),
                            blocks));
        }
        return shards(places);
    }

    /**
     * The outline of a trace.
     *
     * @param isCut whether it had more spans than an outline may have
     * @param unreadable what is wrong with data that could not be asked
     */
    public record Outlined(TraceOutline outline, boolean isCut, List<String> unreadable) {}

    /** A place to go on reading an outline at. */
    private record OutlineRest(TraceShard shard, SpanPlace begin) {}

    /** The oldest spans that match of a trace, without their attributes. */
    Outlined outline(QuerySession session, TraceQuery query, SpanFilter filter, int maxSpans)
            throws InterruptedException {
        // It cannot be asked for in parts, so it may take more than other answers.
        long maxBytes = session.maxBytes() * 3 / 2;
        TraceOutline outline = new TraceOutline();
        boolean isCut = false;
        List<OutlineRest> rest =
                shards(session, query).stream()
                        .map(shard -> new OutlineRest(shard, SpanPlace.getDefaultInstance()))
                        .toList();
        while (!rest.isEmpty()) {
            long most = Math.max(MIN_ANSWER_BYTES, maxBytes / atATime(rest.size()));
            List<OutlineRest> further = new ArrayList<>();
            ask(
                    session,
                    rest,
                    OutlineRest::shard,
                    r -> new Task.ReadOutline(query.id(), filter, r.begin, most),
                    (shard, found) -> {
                        outline.add(found.spans());
                        found.next().ifPresent(next -> further.add(new OutlineRest(shard, next)));
                        session.hold(outline.memoryBytes(), maxBytes);
                    });
            isCut |= outline.arrange(maxSpans);
            rest =
                    further.stream()
                            .filter(r -> outline.count() < maxSpans || outline.reaches(r.begin))
                            .toList();
            isCut |= rest.size() < further.size();
        }
        return new Outlined(outline, isCut, session.work().unreadable());
    }

    /** Where to look of one tenant. */
    record Places(
            Sources sources,
            List<RecentPart> recent,
            List<Scope.Partitions> partitions,
            List<BlockMeta> blocks) {

        /** More than this many parts of one trace cannot be in them; a partition may have any. */
        long mostParts() {
            return recent.size() + blocks.size() + (partitions.isEmpty() ? 0L : Integer.MAX_VALUE);
        }
    }

    /** Places as jobs ask them: recent parts first, then blocks as listed. */
    private List<TraceShard> shards(List<Places> places) {
        int perJob =
                config.traceById().blocksPerShard() > 0
                        ? config.traceById().blocksPerShard()
                        : DEFAULT_BLOCKS_PER_JOB;
        List<TraceShard> shards = new ArrayList<>();
        for (Places p : places) {
            TenantId tenant = p.sources().tenant();
            if (!p.recent().isEmpty()) {
                Scope recent = new Scope.Places(p.recent(), List.of());
                shards.add(new TraceShard(tenant, recent, "recent data"));
            }
            for (Scope.Partitions partitions : p.partitions()) {
                shards.add(new TraceShard(tenant, partitions, partitions.name()));
            }
            for (int from = 0; from < p.blocks().size(); from += perJob) {
                List<BlockMeta> some =
                        p.blocks().subList(from, Math.min(p.blocks().size(), from + perJob));
                Scope blocks = new Scope.Places(List.of(), some);
                shards.add(new TraceShard(tenant, blocks, Scope.Places.name(some)));
            }
        }
        return shards;
    }

    /**
     * Places without the blocks whose needles have none of some traces, if asking them takes fewer
     * reads than the blocks' bloom filters: one for each trace and day.
     */
    List<Places> narrowed(QuerySession session, List<TraceId> ids, List<Places> places)
            throws InterruptedException {
        List<Places> narrowed = new ArrayList<>();
        for (Places p : places) {
            long days = p.blocks().stream().map(IndexStore::dayOf).distinct().count();
            List<BlockMeta> blocks =
                    days * ids.size() <= p.blocks().size() + 1
                            ? session.selector().withTraces(p.blocks(), ids)
                            : p.blocks();
            narrowed.add(new Places(p.sources(), p.recent(), p.partitions(), blocks));
        }
        return narrowed;
    }

    /** Whether the recent data of some places has spans of any of some traces. */
    boolean isRecent(QuerySession session, List<TraceId> ids, List<Places> places)
            throws InterruptedException {
        List<Places> recent =
                places.stream()
                        .map(p -> new Places(p.sources(), p.recent(), p.partitions(), List.of()))
                        .toList();
        Task.FindTraces task = new Task.FindTraces(ids);
        List<TracePlace> found = new ArrayList<>();
        ask(
                session,
                shards(recent),
                shard -> shard,
                shard -> task,
                (shard, answer) -> found.addAll(answer.places()));
        return !found.isEmpty();
    }

    /** The places of those traces that have spans in more than one. */
    Map<TraceId, List<TraceShard>> split(
            QuerySession session, List<TraceId> ids, List<Places> places)
            throws InterruptedException {
        Map<TraceId, List<TraceShard>> having = new LinkedHashMap<>();
        // Several parts that a live-store has may be going to be one block.
        Map<TraceId, Integer> parts = new HashMap<>();
        Task.FindTraces task = new Task.FindTraces(ids);
        ask(
                session,
                shards(places),
                shard -> shard,
                shard -> task,
                (shard, answer) -> {
                    Map<TraceId, Set<UUID>> blocks = new LinkedHashMap<>();
                    for (TracePlace place : answer.places()) {
                        parts.merge(place.id(), 1, Integer::sum);
                        blocks.computeIfAbsent(place.id(), id -> new HashSet<>())
                                .add(place.block());
                    }
                    blocks.forEach(
                            (id, some) ->
                                    having.computeIfAbsent(id, i -> new ArrayList<>())
                                            .add(shard.only(some)));
                });
        having.keySet().removeIf(id -> parts.get(id) < 2);
        return having;
    }

    /** A place to go on reading at. */
    private record Rest(TraceShard shard, Span begin) {}

    /**
     * Reads a trace, the oldest spans first, until it is whole or the combiner is full.
     *
     * @param query its id, its beginning, and the limit of the combiner
     * @param filter which of its spans are wanted; the others do not count
     * @param hold told how large it is by now; may refuse
     * @return whether the trace has spans that were not wanted
     */
    private boolean read(
            QuerySession session,
            TraceQuery query,
            SpanFilter filter,
            List<TraceShard> shards,
            TraceCombiner combiner,
            LongConsumer hold)
            throws InterruptedException {
        AtomicBoolean isFiltered = new AtomicBoolean();
        List<Rest> rest = shards.stream().map(s -> new Rest(s, query.begin())).toList();
        while (!rest.isEmpty()) {
            // A little more than fits fills the combiner at once: each job reads its whole part.
            long fitting = Math.min(query.maxBytes(), maxAnswerBytes(session, rest.size()));
            long most = Math.max(MIN_ANSWER_BYTES, fitting + fitting / 8);
            List<Rest> further = new ArrayList<>();
            ask(
                    session,
                    rest,
                    Rest::shard,
                    r -> new Task.ReadTrace(query.id(), filter, r.begin, most),
                    (shard, found) -> {
                        combiner.add(found.spans());
                        if (found.isFiltered()) {
                            isFiltered.set(true);
                        }
                        found.next().ifPresent(next -> further.add(new Rest(shard, next)));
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

    /**
     * Asks one job for each of some things, and takes the answers in their order: several of a job
     * that was split.
     */
    private <T, A extends Answer> void ask(
            QuerySession session,
            List<T> about,
            Function<T, TraceShard> shard,
            Function<T, Task.OfTraces<A>> task,
            BiConsumer<TraceShard, A> found)
            throws InterruptedException {
        if (about.isEmpty()) {
            return;
        }
        Task<A> first = task.apply(about.getFirst());
        int concurrent = config.traceById().concurrentShards();
        session.run(
                about.stream().map(each -> shard.apply(each).job(task.apply(each))).toList(),
                (done, result) -> found.accept(TraceShard.of(done), first.answerOf(result)),
                concurrent == 0 ? Integer.MAX_VALUE : concurrent,
                run -> {});
    }

    private static boolean wanted(RecentPart part, TraceQuery query) {
        return switch (query.where()) {
            case EVERYWHERE, RECENT_ONLY -> true;
            // A block on the local disk is a block, too.
            case BLOCKS_ONLY -> part instanceof BlockPart;
        };
    }

    /**
     * Where blocks are not asked, what is in them is wanted from live-stores that still have it.
     */
    private static List<Scope.Partitions> partitions(Sources sources, TraceQuery query) {
        return switch (query.where()) {
            case EVERYWHERE -> sources.partitions();
            case RECENT_ONLY ->
                    sources.partitions().stream().map(Scope.Partitions::withStoredSpans).toList();
            case BLOCKS_ONLY -> List.of();
        };
    }

    private List<BlockMeta> blocks(Sources sources, TraceQuery query) {
        if (query.where() == TraceQuery.Where.RECENT_ONLY) {
            return List.of();
        }
        Map<UUID, BlockMeta> byId = new LinkedHashMap<>();
        sources.blocks().forEach(meta -> byId.put(meta.blockId(), meta));
        Instant oldest = clock.instant().minus(compactedBlocksReadable);
        TenantBlocks listed = sources.listed();
        // A block whose successor is lost can have traces that were redacted since.
        List<CompactedBlock> compacted =
                sources.known().missing().isEmpty() ? listed.compacted() : List.of();
        for (CompactedBlock block : compacted) {
            UUID id = block.meta().blockId();
            if (block.compactedTime().isAfter(oldest) && !listed.isReplaced(id)) {
                byId.putIfAbsent(id, block.meta());
            }
        }
        byId.values().removeIf(meta -> !meta.overlaps(query.startNanos(), query.endNanos()));
        return List.copyOf(byId.values());
    }
}
