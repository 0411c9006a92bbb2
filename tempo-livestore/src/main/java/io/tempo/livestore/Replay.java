package io.tempo.livestore;

import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.otlp.OtlpException;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.storage.DurableFiles;
import io.tempo.livestore.wal.WalDamage;
import io.tempo.livestore.wal.WalFileName;
import io.tempo.livestore.wal.WalReader;
import io.tempo.livestore.wal.WalRecord;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;
import java.util.stream.IntStream;

/**
 * Reads the log that an earlier process left. First all files are looked through for traces that
 * were carried over, then each can be made a segment again.
 *
 * <p>What is damaged is reported and skipped. A file in which something was lost, beyond what a
 * killed process leaves at the end, is kept under another name when it is done with.
 */
final class Replay {

    private static final Logger LOG = LoggerFactory.getLogger(Replay.class);

    private final LiveStoreMetrics metrics;
    private final FinishedLogCleaner finished;
    private final RequestFingerprintFiles requestFiles;
    private final boolean hasPossibleDuplicates;
    private final List<LogFile> files = new ArrayList<>();

    /** Traces that other segments have taken over, by the segment that they were in. */
    private final Map<UUID, Set<TraceId>> carriedOut = new HashMap<>();

    /**
     * A file of the log.
     *
     * @param carriedFrom segments that it has traces of
     * @param lossy whether something in its middle is damaged
     */
    record LogFile(
            Path path, WalFileName name, Instant created, Set<UUID> carriedFrom, boolean lossy) {

        UUID blockId() {
            return name.blockId();
        }

        TenantId tenant() {
            return name.tenant();
        }
    }

    private Replay(LiveStoreMetrics metrics, FinishedLogCleaner finished, RequestFingerprintFiles requestFiles, boolean hasPossibleDuplicates) {
        this.hasPossibleDuplicates = hasPossibleDuplicates;
        this.requestFiles = requestFiles;
        this.metrics = metrics;
        this.finished = finished;
    }

    /**
     * Looks through the files of a directory.
     *
     * @param finished deletes them when the segments are blocks
     * @param hasPossibleDuplicates true for a replica, whose retries others may have taken while it was down
     */
    static Replay open(Path directory, LiveStoreMetrics metrics, FinishedLogCleaner finished, RequestFingerprintFiles requestFiles, boolean hasPossibleDuplicates)
            throws IOException {
        Replay replay = new Replay(metrics, finished, requestFiles, hasPossibleDuplicates);
        try (DirectoryStream<Path> entries = Files.newDirectoryStream(directory)) {
            for (Path path : entries) {
                if (Files.isRegularFile(path)) {
                    replay.lookAt(path);
                }
            }
        }
        replay.files.sort(Comparator.comparing(LogFile::created).thenComparing(LogFile::path));
        return replay;
    }

    private void lookAt(Path path) throws IOException {
        WalFileName name = WalFileName.parse(path.getFileName().toString()).orElse(null);
        if (name == null) {
            return;
        }
        if (Files.size(path) == 0) {
            Files.delete(path);
            return;
        }
        Set<UUID> carriedFrom = new HashSet<>();
        boolean lossy = false;
        Instant created;
        try (WalReader reader = new WalReader(path, name)) {
            created = reader.created();
            // All bodies are read, so that damage is known before anything is decided.
            for (WalRecord r = reader.next(t -> true); r != null; r = reader.next(t -> true)) {
                if (SegmentRecord.parse(r.type(), r.details())
                        instanceof SegmentRecord.Carried carried) {
                    noteCarried(path, r, carried);
                    carriedFrom.add(carried.from());
                }
            }
            for (WalDamage damage : reader.damages()) {
                LOG.error("Damaged write-ahead log {}", damage);
                metrics.walDamages.increment();
                metrics.walDamagedBytes.increment(damage.length());
                lossy |= !damage.atEnd();
            }
        }
        files.add(new LogFile(path, name, created, carriedFrom, lossy));
    }

    private void noteCarried(Path path, WalRecord record, SegmentRecord.Carried carried) {
        SpanBatch batch = scan(path, record);
        if (batch == null) {
            return;
        }
        Set<TraceId> traces = carriedOut.computeIfAbsent(carried.from(), id -> new HashSet<>());
        for (int s = 0; s < batch.spanCount(); s++) {
            traces.add(batch.traceId(s));
        }
    }

    /** The files with something in them, oldest first. */
    List<LogFile> files() {
        return List.copyOf(files);
    }

    /**
     * Makes a segment of some traces of a file; it may turn out to be empty.
     *
     * @param maxBytes reading ends early once the segment takes more memory than this
     */
    Segment read(LogFile file, Predicate<TraceId> wanted, long maxBytes) throws IOException {
        Segment segment =
                new Segment(
                        file.blockId(),
                        file.created(),
                        LocalSegmentLog.replayed(file.blockId(), file.path(), finished, requestFiles));
        segment.hasPossibleDuplicates = hasPossibleDuplicates;
        segment.carriedFrom.addAll(file.carriedFrom());
        Set<TraceId> elsewhere = carriedOut.getOrDefault(file.blockId(), Set.of());
        try (WalReader reader = new WalReader(file.path(), file.name())) {
            for (WalRecord r = reader.next(t -> true); r != null && segment.memoryBytes() <= maxBytes; r = reader.next(t -> true)) {
                append(file.path(), segment, r, id -> wanted.test(id) && !elsewhere.contains(id));
            }
        }
        return segment;
    }

    private void append(Path path, Segment segment, WalRecord record, Predicate<TraceId> wanted) {
        SegmentRecord parsed = SegmentRecord.parse(record.type(), record.details());
        if (parsed == null) {
            LOG.error(
                    "Write-ahead log {}: skipping a record of unknown type at offset {}",
                    path,
                    record.offset());
            metrics.walDamages.increment();
            return;
        }
        SpanBatch batch = scan(path, record);
        if (batch == null) {
            return;
        }
        append(segment, parsed, batch, wanted);
        if (parsed instanceof SegmentRecord.Pushed pushed) {
            SegmentRecord.part(pushed, record.body())
                    .ifPresent(part -> segment.log.inColumns(() -> part, pushed.arrivalMillis()));
        }
    }

    /** Reports the requests in a file, whose spans {@link #read} is going to bring back. */
    static void readRequests(LogFile file, RequestFingerprintFiles.Listener listener) throws IOException {
        try (WalReader reader = new WalReader(file.path(), file.name())) {
            for (WalRecord r = reader.next(t -> true); r != null; r = reader.next(t -> true)) {
                if (SegmentRecord.parse(r.type(), r.details()) instanceof SegmentRecord.Pushed pushed) {
                    SegmentRecord.part(pushed, r.body())
                            .ifPresent(part -> listener.stored(file.tenant(), part, pushed.arrivalMillis()));
                }
            }
        }
    }

    /**
     * Appends the spans of a record to a segment.
     *
     * @param wanted the spans of other traces are left out
     */
    static void append(
            Segment segment, SegmentRecord parsed, SpanBatch batch, Predicate<TraceId> wanted) {
        switch (parsed) {
            case SegmentRecord.Pushed p -> {
                int[] spans = kept(batch, p.refusedSpans(), wanted);
                segment.append(
                        batch,
                        spans,
                        p.maxAttributeBytes(),
                        p.arrivalMillis(),
                        p.arrivalMillis());
            }
            case SegmentRecord.Carried c -> {
                int[] spans = kept(batch, new int[0], wanted);
                segment.append(
                        batch,
                        spans,
                        0,
                        c.firstArrivalMillis(),
                        c.lastArrivalMillis());
            }
        }
    }

    private static int[] kept(SpanBatch batch, int[] refused, Predicate<TraceId> wanted) {
        return IntStream.range(0, batch.spanCount())
                .filter(span -> Arrays.binarySearch(refused, span) < 0)
                .filter(span -> wanted.test(batch.traceId(span)))
                .toArray();
    }

    /** Null if the body is no request, which is then reported. */
    private SpanBatch scan(Path path, WalRecord record) {
        try {
            return OtlpScanner.scan(record.body());
        } catch (OtlpException e) {
            LOG.error(
                    "Write-ahead log {}: skipping the record at offset {}: {}",
                    path,
                    record.offset(),
                    e.getMessage());
            metrics.walDamages.increment();
            return null;
        }
    }

    /** Gets a file that has lost something out of the way of being deleted. */
    static void keepDamaged(LogFile file) throws IOException {
        Path kept = file.path().resolveSibling(file.path().getFileName() + ".damaged");
        Files.deleteIfExists(kept);
        DurableFiles.linkOrCopy(file.path(), kept);
        LOG.warn("Keeping the damaged write-ahead log as {}", kept);
    }
}
