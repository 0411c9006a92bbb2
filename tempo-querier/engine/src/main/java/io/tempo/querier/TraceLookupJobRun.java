package io.tempo.querier;

import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockReader;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.memory.MemoryCategory;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.otlp.TraceCombiner;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.recent.LivePart;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.traceql.engine.SearchStats;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.SpanFilter;
import io.tempo.querier.job.Task;
import io.tempo.querier.job.TraceLocation;
import io.tempo.querier.job.TraceOutline;
import io.tempo.querier.job.TracePaginator;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** Runs one job that looks up traces by ID, in one source after the other. Not thread-safe. */
final class TraceLookupJobRun {

    private final long began = System.nanoTime();
    private final Task.OfTraces<?> task;
    private final JobResources job;
    private final DecodedTraceCache decoded;
    private final List<TraceLocation> places = new ArrayList<>();
    private final TraceCombiner spans;
    private final TraceBatch batch;
    private final TraceOutline outline = new TraceOutline();
    private final ReadErrors unreadable = new ReadErrors();
    private boolean isFiltered;

    /** Where spans begin that were left out of a source's {@linkplain TracePaginator page}. */
    private final List<Span> skipped = new ArrayList<>();

    /** A block that is known to have spans for this page or a later one. */
    private record Postponed(BlockStore store, BlockMeta meta, long firstStartNanos) {}

    private final List<Postponed> postponed = new ArrayList<>();

    /** Asks the sources of a job. */
    static JobResult of(
            Task.OfTraces<?> task,
            JobResources job,
            ScanScheduler scheduler,
            Consumer<TraceLookupJobRun> visits) {
        TraceLookupJobRun run = new TraceLookupJobRun(task, job, scheduler.traces());
        visits.accept(run);
        run.visitPostponed();
        return run.result();
    }

    private TraceLookupJobRun(Task.OfTraces<?> task, JobResources job, DecodedTraceCache decoded) {
        this.decoded = decoded;
        this.task = task;
        this.job = job;
        this.spans =
                switch (task) {
                    case Task.FindTraces _, Task.ReadOutline _, Task.ReadTraces _ ->
                            new TraceCombiner(0);
                    case Task.ReadTrace read -> new TraceCombiner(maxBytes(read), read.begin());
                };
        this.batch =
                task instanceof Task.ReadTraces read
                        ? new TraceBatch(
                                read.ids(),
                                Math.min(read.maxBytes(), forSpans(job.maxAnswerBytes())))
                        : new TraceBatch(TraceIds.NONE, 0);
    }

    private long maxBytes(Task.ReadTrace read) {
        long ofMessage = forSpans(job.maxAnswerBytes());
        return read.maxBytes() > 0 ? Math.min(read.maxBytes(), ofMessage) : ofMessage;
    }

    /**
     * Returns the size of a page. It leaves room for resources and scopes, so the combiner seldom
     * has to cut a page again.
     */
    private long pageBytes(Task.ReadTrace read) {
        return maxBytes(read) - maxBytes(read) / 16;
    }

    /** The position of the oldest span that is not in the answer. */
    private Optional<Span> next() {
        return Stream.concat(skipped.stream(), spans.end().stream())
                .min(TraceCombiner.OLDEST_FIRST);
    }

    /**
     * Returns the bytes of a message that are left for spans, after its other fields such as read
     * errors.
     */
    private static long forSpans(long messageBytes) {
        return messageBytes - messageBytes / 8;
    }

    /** Asks blocks in parallel; returns those that still have to be visited. */
    List<BlockMeta> lookUp(BlockStore store, List<BlockMeta> blocks) {
        List<TraceId> ids =
                switch (task) {
                    case Task.FindTraces find -> find.ids();
                    case Task.ReadTrace read -> List.of(read.id());
                    case Task.ReadOutline read -> List.of(read.id());
                    case Task.ReadTraces read -> read.ids().stream().toList();
                };
        BlockLookups.Found found = new BlockLookups(store).find(blocks, ids, job);
        if (task instanceof Task.FindTraces) {
            places.addAll(found.sources());
            return found.unknown();
        }
        return blocks.stream().filter(found::mayHaveAny).toList();
    }

    void visit(RecentPart part) {
        switch (part.readable()) {
            case LivePart live -> read(live);
            case BlockPart block -> visit(block.store(), block.meta());
        }
    }

    void visit(BlockStore store, BlockMeta meta) {
        if (task instanceof Task.ReadTrace read && !read.begin().equals(TraceCombiner.BEGINNING)) {
            DecodedTraceCache.Starts starts = decoded.starts(meta, read.id()).orElse(null);
            if (starts != null) {
                if (Long.compareUnsigned(starts.last(), read.begin().getStartTimeUnixNano()) < 0) {
                    decoded.release(meta, read.id());
                } else {
                    postponed.add(new Postponed(store, meta, starts.first()));
                }
                return;
            }
        }
        read(store, meta);
    }

    /** Oldest first, until the answer is full. */
    private void visitPostponed() {
        postponed.sort(Comparator.comparing(Postponed::firstStartNanos, Long::compareUnsigned));
        for (Postponed block : postponed) {
            long end = next().map(Span::getStartTimeUnixNano).orElse(-1L);
            if (Long.compareUnsigned(block.firstStartNanos, end) <= 0) {
                read(block.store, block.meta);
            }
        }
    }

    private void read(LivePart live) {
        read(() -> {
            switch (task) {
                case Task.FindTraces find -> locate(find, live.blockId(), live::contains);
                case Task.ReadTraces _ -> batch.read(live);
                case Task.ReadOutline read -> add(live.find(read.id()), read);
                case Task.ReadTrace read -> add(pages(live.find(read.id()), read), read);
            }
        });
    }

    /** The bloom filter alone says no for most blocks, and needs no footer. */
    private void read(BlockStore store, BlockMeta meta) {
        read(() -> {
            switch (task) {
                case Task.FindTraces find ->
                        locate(
                                find,
                                meta.blockId(),
                                id -> store.mayContain(meta, id) && store.open(meta).contains(id));
                case Task.ReadTraces _ -> batch.read(store, meta, job);
                case Task.ReadOutline read ->
                        add(
                                store.mayContain(meta, read.id())
                                        ? spans(store.open(meta), read)
                                        : null,
                                read);
                case Task.ReadTrace read ->
                        add(
                                store.mayContain(meta, read.id())
                                        ? pages(store.open(meta), read)
                                        : null,
                                read);
            }
        });
    }

    private JobResult result() {
        Answer answer =
                switch (task) {
                    case Task.FindTraces find -> new Answer.Places(places);
                    case Task.ReadTrace read -> new Answer.Spans(spans.part(), next(), isFiltered);
                    case Task.ReadTraces _ -> batch.answer();
                    case Task.ReadOutline read -> {
                        outline.arrange(Integer.MAX_VALUE);
                        yield outline.from(
                                read.begin(),
                                Math.min(read.maxBytes(), forSpans(job.maxAnswerBytes())));
                    }
                };
        return new JobResult(answer, unreadable.work(new SearchStats(), 0, began));
    }

    /** Reads one source. */
    @FunctionalInterface
    private interface SourceRead {
        void run() throws IOException;
    }

    /** Tells whether a source has a trace. */
    @FunctionalInterface
    private interface Contains {
        boolean test(TraceId id) throws IOException;
    }

    private void read(SourceRead source) {
        try {
            job.begin(MemoryCategory.LOOKUP, 0);
            source.run();
            job.hold(
                    Answer.Spans.memoryBytes(spans.bytes() + batch.bytes())
                            + outline.memoryBytes());
        } catch (IOException | UncheckedIOException e) {
            unreadable.add(e);
        } finally {
            job.end();
        }
    }

    private void locate(Task.FindTraces find, UUID block, Contains contains) throws IOException {
        for (TraceId id : find.ids()) {
            if (contains.test(id)) {
                places.add(new TraceLocation(id, block));
            }
        }
    }

    /** Here and below, a fragment is null if its source does not have the trace. */
    private void add(TracePaginator fragment, Task.ReadTrace read) {
        if (fragment != null) {
            isFiltered |= fragment.isFiltered();
            TracePaginator.Page page = fragment.from(read.begin(), next(), pageBytes(read));
            page.next().ifPresent(skipped::add);
            spans.add(page.spans());
        }
    }

    private void add(SpanColumns fragment, Task.ReadOutline read) {
        if (fragment != null) {
            outline.add(fragment, read.filter().matches(fragment, job::isCancelled));
        }
    }

    private SpanColumns spans(BlockReader reader, Task.ReadOutline read) throws IOException {
        // An outline needs attributes only for a filter, which may ask for any.
        if (read.filter() == SpanFilter.ALL) {
            return reader.findBareTrace(read.id(), job);
        }
        TracePaginator cached = decoded.get(reader.meta(), read.id());
        return cached != null ? cached.columns() : reader.findTrace(read.id(), job);
    }

    private TracePaginator pages(BlockReader reader, Task.ReadTrace read) throws IOException {
        TracePaginator cached = decoded.get(reader.meta(), read.id());
        if (cached != null && cached.filter().text().equals(read.filter().text())) {
            return cached;
        }
        TracePaginator pages =
                pages(cached != null ? cached.columns() : reader.findTrace(read.id(), job), read);
        if (pages != null
                && (!read.begin().equals(TraceCombiner.BEGINNING)
                        || pages.bytes() > pageBytes(read))) {
            decoded.put(reader.meta(), read.id(), pages);
        }
        return pages;
    }

    private TracePaginator pages(SpanColumns fragment, Task.ReadTrace read) {
        return fragment == null
                ? null
                : new TracePaginator(fragment, read.filter(), job::isCancelled);
    }
}
