package io.tempo.querier;

import io.opentelemetry.proto.trace.v1.Span;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockReader;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.columns.TraceLayout;
import io.tempo.core.memory.MemoryCategory;
import io.tempo.core.model.TraceId;
import io.tempo.core.otlp.TraceCombiner;
import io.tempo.core.otlp.TraceEncoder;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.recent.LivePart;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.traceql.engine.SearchStats;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.SpanFilter;
import io.tempo.querier.job.SpanPage;
import io.tempo.querier.job.Task;
import io.tempo.querier.job.TraceLocation;
import io.tempo.querier.job.TraceOutline;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.stream.Stream;

/** The sources that one job asks for traces, one after the other. For one thread. */
final class TraceRun {

    private final long began = System.nanoTime();
    private final Task.OfTraces<?> task;
    private final JobResources job;
    private final DecodedTraces decoded;
    private final List<TraceLocation> places = new ArrayList<>();
    private final TraceCombiner spans;
    private final TraceOutline outline = new TraceOutline();
    private final ReadErrors unreadable = new ReadErrors();
    private boolean isFiltered;

    /** Where spans begin that were left out of a source's {@link SpanPage}. */
    private final List<Span> skipped = new ArrayList<>();

    /** A block that is known to have spans for this page or a later one. */
    private record Postponed(BlockStore store, BlockMeta meta, long firstStartNanos) {}

    private final List<Postponed> postponed = new ArrayList<>();

    /** Asks the sources of a job. */
    static JobResult of(
            Task.OfTraces<?> task,
            JobResources job,
            ScanScheduler scheduler,
            Consumer<TraceRun> visits) {
        TraceRun run = new TraceRun(task, job, scheduler.traces());
        visits.accept(run);
        run.visitPostponed();
        return run.result();
    }

    private TraceRun(Task.OfTraces<?> task, JobResources job, DecodedTraces decoded) {
        this.decoded = decoded;
        this.task = task;
        this.job = job;
        this.spans =
                switch (task) {
                    case Task.FindTraces _, Task.ReadOutline _ -> new TraceCombiner(0);
                    case Task.ReadTrace read -> new TraceCombiner(maxBytes(read), read.begin());
                };
    }

    private long maxBytes(Task.ReadTrace read) {
        long ofMessage = forSpans(job.maxAnswerBytes());
        return read.maxBytes() > 0 ? Math.min(read.maxBytes(), ofMessage) : ofMessage;
    }

    /** The position of the oldest span that is not in the answer. */
    private Optional<Span> next() {
        return Stream.concat(skipped.stream(), spans.end().stream())
                .min(TraceCombiner.OLDEST_FIRST);
    }

    /** A message has something around the spans, such as what could not be read. */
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
            case LivePart live -> look(live.blockId(), live::contains, live::find);
            case BlockPart block -> visit(block.store(), block.meta());
        }
    }

    void visit(BlockStore store, BlockMeta meta) {
        if (task instanceof Task.ReadTrace read && !read.begin().equals(TraceCombiner.BEGINNING)) {
            DecodedTraces.Starts starts = decoded.starts(meta, read.id()).orElse(null);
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

    private void read(BlockStore store, BlockMeta meta) {
        // The bloom filter alone says no for most blocks, and needs no footer.
        look(
                meta.blockId(),
                id -> store.mayContain(meta, id) && store.open(meta).contains(id),
                id -> store.mayContain(meta, id) ? spans(store.open(meta), id) : null);
    }

    private JobResult result() {
        Answer answer =
                switch (task) {
                    case Task.FindTraces find -> new Answer.Places(places);
                    case Task.ReadTrace read -> new Answer.Spans(spans.part(), next(), isFiltered);
                    case Task.ReadOutline read -> {
                        outline.arrange(Integer.MAX_VALUE);
                        yield outline.from(
                                read.begin(),
                                Math.min(read.maxBytes(), forSpans(job.maxAnswerBytes())));
                    }
                };
        return new JobResult(answer, unreadable.work(new SearchStats(), 0, began));
    }

    /** Asks a source about a trace. */
    @FunctionalInterface
    private interface Look<T> {
        T at(TraceId id) throws IOException;
    }

    /** Asks one source, whose {@code part} is null for a trace that it does not have. */
    private void look(UUID block, Look<Boolean> contains, Look<SpanColumns> part) {
        try {
            job.begin(MemoryCategory.LOOKUP, 0);
            switch (task) {
                case Task.FindTraces find -> {
                    for (TraceId id : find.ids()) {
                        if (contains.at(id)) {
                            places.add(new TraceLocation(id, block));
                        }
                    }
                }
                case Task.ReadTrace read ->
                        Optional.ofNullable(part.at(read.id())).ifPresent(own -> add(own, read));
                case Task.ReadOutline read ->
                        Optional.ofNullable(part.at(read.id())).ifPresent(own -> add(own, read));
            }
            job.hold(Answer.Spans.memoryBytes(spans.bytes()) + outline.memoryBytes());
        } catch (IOException | UncheckedIOException e) {
            unreadable.add(e);
        } finally {
            job.end();
        }
    }

    private void add(SpanColumns part, Task.ReadTrace read) {
        TraceLayout layout = TraceLayout.of(part);
        int[] wanted = read.filter().toRead(part, layout, job::isCancelled);
        isFiltered |= wanted.length < layout.spanCount;
        SpanPage page = SpanPage.of(part, wanted, read.begin(), next(), maxBytes(read));
        page.next().ifPresent(skipped::add);
        wanted = page.spans();
        if (wanted.length > 0) {
            spans.add(TraceEncoder.toTrace(part, wanted, 0, wanted.length));
        }
    }

    private void add(SpanColumns part, Task.ReadOutline read) {
        outline.add(part, read.filter().matches(part, job::isCancelled));
    }

    private SpanColumns spans(BlockReader reader, TraceId id) throws IOException {
        // An outline needs attributes only for a filter, which may ask for any.
        if (task instanceof Task.ReadOutline read && read.filter() == SpanFilter.ALL) {
            return reader.findBareTrace(id, job);
        }
        SpanColumns found = decoded.get(reader.meta(), id);
        if (found == null) {
            found = reader.findTrace(id, job);
            if (found != null && task instanceof Task.ReadTrace read && isPaged(read, found)) {
                decoded.put(reader.meta(), id, found);
            }
        }
        return found;
    }

    private boolean isPaged(Task.ReadTrace read, SpanColumns found) {
        return !read.begin().equals(TraceCombiner.BEGINNING)
                || SpanPage.exceeds(found, maxBytes(read));
    }
}
