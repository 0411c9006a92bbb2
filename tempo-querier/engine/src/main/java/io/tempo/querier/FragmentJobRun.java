package io.tempo.querier;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.columns.Bounds;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.memory.MemoryCategory;
import io.tempo.core.model.HashRange;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.otlp.TraceEncoder;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.split.FragmentSource;
import io.tempo.core.split.JoinedTable;
import io.tempo.core.split.SplitTraceFinder;
import io.tempo.core.traceql.engine.SearchStats;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.Task;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CancellationException;

/**
 * Runs one job that either finds split traces, or returns a live-store's fragments of such traces.
 * Not thread-safe.
 */
final class FragmentJobRun {
    /** The limits of one answer with recent spans; the bytes are encoded ones. */
    private static final int MAX_SPANS = 50_000;

    private static final long MAX_BYTES = 8 << 20;

    /** Reserved for the ids of a source that are in memory at a time: of two row groups. */
    private static final long SOURCE_BYTES = 512 << 10;

    private static final int MAX_RESERVED_SOURCES = 96;

    private final long began = System.nanoTime();
    private final JobResources job;
    private final ReadErrors unreadable;

    FragmentJobRun(JobResources job, ReadErrors unreadable) {
        this.job = job;
        this.unreadable = unreadable;
    }

    JobResult findSplit(Task.FindSplit task, List<FragmentSource> sources) {
        long maxFragments = Math.min(task.maxParts(), answerBytes() / TraceId.BYTES);
        return result(new Answer.Ids(split(sources, task.targets(), task.range(), maxFragments)));
    }

    /** Tells which of some traces each source has; both lists have the same order. */
    JobResult findFragments(List<FragmentSource> sources, List<TraceIds> traces) {
        job.begin(MemoryCategory.LOOKUP, SOURCE_BYTES);
        List<TraceIds> found = new ArrayList<>();
        for (int i = 0; i < sources.size(); i++) {
            try {
                found.add(sources.get(i).among(traces.get(i)));
            } catch (IOException | UncheckedIOException e) {
                unreadable.add(e);
                found.add(TraceIds.NONE);
            }
        }
        return result(new Answer.Ids(found));
    }

    /** The split traces of each source; see {@link SplitTraceFinder#find}. */
    List<TraceIds> split(
            List<FragmentSource> sources, int targets, HashRange range, long maxFragments) {
        try {
            job.begin(
                    MemoryCategory.SCAN,
                    SOURCE_BYTES * Math.min(sources.size(), MAX_RESERVED_SOURCES));
            SplitTraceFinder.Found found =
                    SplitTraceFinder.find(
                            sources, targets, range, maxFragments, job, job::isCancelled);
            found.failures().forEach(unreadable::add);
            if (found.isCut()) {
                unreadable.add(Task.FindSplit.tooMany(maxFragments));
            }
            return found.bySource();
        } catch (IOException interrupted) {
            throw new CancellationException(interrupted.getMessage());
        } finally {
            job.end();
        }
    }

    JobResult ofRecent(TenantId tenant, Task.OfRecent<?> task, List<RecentPart> parts) {
        job.begin(MemoryCategory.LOOKUP, 0);
        return result(
                switch (task) {
                    case Task.ListRecent list ->
                            new Answer.Ids(
                                    list.idsIn().map(range -> ids(parts, range)).stream().toList(),
                                    parts.stream()
                                            .map(FragmentSource::of)
                                            .map(FragmentSource::times)
                                            .reduce(Bounds::union),
                                    list.withRanges() ? ranges(tenant, parts) : List.of());
                    case Task.ReadRecent read -> spans(parts, read.ids());
                });
    }

    private List<HashRange> ranges(TenantId tenant, List<RecentPart> parts) {
        List<HashRange> ranges = new ArrayList<>();
        for (RecentPart part : parts) {
            if (part instanceof BlockPart block) {
                ranges.add(block.meta().hashRange());
                continue;
            }
            try {
                HashRange.Builder range = new HashRange.Builder(tenant.value());
                TraceIds ids = FragmentSource.of(part).ids(0);
                ids.stream().forEach(id -> range.add(id.high(), id.low()));
                if (!ids.isEmpty()) {
                    ranges.add(range.build());
                }
            } catch (IOException | UncheckedIOException e) {
                unreadable.add(e);
                ranges.add(HashRange.ALL);
            }
        }
        return ranges;
    }

    private TraceIds ids(List<RecentPart> parts, HashRange range) {
        List<TraceIds> runs = new ArrayList<>();
        long bytes = 0;
        for (RecentPart part : parts) {
            if (part instanceof BlockPart block && !block.meta().hashRange().overlaps(range)) {
                continue;
            }
            FragmentSource source = FragmentSource.of(part);
            try {
                for (int run = 0; run < source.runs(); run++) {
                    runs.add(range.select(source.ids(run)));
                    bytes += runs.getLast().memoryBytes();
                    // The runs, their union, and the message.
                    job.hold(3 * bytes);
                }
            } catch (IOException | UncheckedIOException e) {
                unreadable.add(e);
            }
        }
        TraceIds all = TraceIds.union(runs);
        int fitting = (int) Math.min(all.size(), answerBytes() / TraceId.BYTES);
        if (fitting == all.size()) {
            return all;
        }
        unreadable.add(
                "only %d ids of recent traces fit in a message between components; the fragments of the other traces were evaluated separately"
                        .formatted(fitting));
        return all.slice(0, fitting);
    }

    private Answer.Spans spans(List<RecentPart> parts, TraceIds ids) {
        TracesData.Builder all = TracesData.newBuilder();
        long spans = 0;
        long bytes = 0;
        for (RecentPart shown : parts.reversed()) {
            RecentPart part = shown.readable();
            try {
                List<TraceTable> tables = FragmentSource.of(part).fragments(ids, job).orElse(null);
                spans +=
                        tables == null
                                ? MAX_SPANS + 1
                                : tables.stream().mapToLong(TraceTable::spanCount).sum();
                if (spans > MAX_SPANS) {
                    return Answer.Spans.TOO_MANY;
                }
                for (SpanTable table : inMemory(part, tables)) {
                    TracesData some =
                            TraceEncoder.toTrace(
                                    table.columns(), table.layout().spans, 0, table.spanCount());
                    bytes += some.getSerializedSize();
                    if (bytes > Math.min(MAX_BYTES, answerBytes())) {
                        return Answer.Spans.TOO_MANY;
                    }
                    all.mergeFrom(some);
                    job.hold(Answer.Spans.memoryBytes(bytes));
                }
            } catch (IOException | UncheckedIOException e) {
                unreadable.add(e);
            } finally {
                job.end();
            }
        }
        return new Answer.Spans(all.build(), Optional.empty(), false);
    }

    private List<SpanTable> inMemory(RecentPart part, List<TraceTable> tables) throws IOException {
        List<SpanTable> whole = new ArrayList<>();
        for (TraceTable table : tables) {
            if (table instanceof SpanTable copy) {
                whole.add(copy);
            } else {
                ((BlockPart) part)
                        .reader()
                        .findTraces(JoinedTable.idsOf(table), job)
                        .forEach(columns -> whole.add(new SpanTable(columns)));
            }
        }
        return whole;
    }

    /** Wraps an answer together with the read errors of this job. */
    private long answerBytes() {
        return job.maxAnswerBytes() - job.maxAnswerBytes() / 8;
    }

    private JobResult result(Answer answer) {
        return new JobResult(answer, unreadable.work(new SearchStats(), 0, began));
    }
}
