package io.tempo.metricsgen.remotewrite;

import io.tempo.core.files.FileFailure;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayDeque;
import java.util.Deque;
import java.util.List;
import java.util.Optional;
import java.util.function.BiConsumer;
import java.util.stream.Stream;

/**
 * The on-disk queue of requests for one tenant and receiver. It survives any exit of the process; a
 * power cut may lose the last few seconds. Thread-safe.
 */
final class DiskQueue {

    private static final Logger log = LoggerFactory.getLogger(DiskQueue.class);

    /** The reason for samples that were dropped to make room. */
    static final String FULL = "queue_full";

    private static final String DAMAGED = "queue_damaged";

    private final Path directory;
    private final QueueSpace space;
    private final BiConsumer<SampleCounts, String> dropped;

    /** The queue's files, oldest first. All but the last have pending requests. */
    private final Deque<QueueSegment> segments = new ArrayDeque<>();

    private long nextNumber;
    private volatile long oldestMillis = Long.MAX_VALUE;

    private DiskQueue(Path directory, QueueSpace space, BiConsumer<SampleCounts, String> dropped) {
        this.directory = directory;
        this.space = space;
        this.dropped = dropped;
    }

    /**
     * Opens a queue, including the files of an earlier process.
     *
     * @param directory used by this queue alone; created on demand
     * @param dropped notified of samples that are dropped unsent, and why; called with the queue's
     *     lock held
     * @throws IOException naming the file that cannot be read
     */
    static DiskQueue open(
            Path directory, QueueSpace space, BiConsumer<SampleCounts, String> dropped)
            throws IOException {
        DiskQueue queue = new DiskQueue(directory, space, dropped);
        long bytes = 0;
        for (Path file : files(directory)) {
            QueueSegment segment =
                    new QueueSegment(directory, QueueSegment.number(file).orElseThrow());
            if (!segment.recover()) {
                log.warn(
                        "Remote write queue file {} is damaged after offset {}; its remaining"
                                + " samples are lost",
                        file,
                        segment.end());
            }
            queue.nextNumber = segment.number() + 1;
            if (segment.waitingRequests() == 0) {
                segment.delete();
            } else {
                queue.segments.add(segment);
                bytes += segment.size();
            }
        }
        queue.updateOldest();
        space.join(queue, bytes);
        return queue;
    }

    /** Files of a queue, oldest first. */
    static List<Path> files(Path directory) throws IOException {
        if (!Files.isDirectory(directory)) {
            return List.of();
        }
        try (Stream<Path> files = Files.list(directory)) {
            return files.filter(file -> QueueSegment.number(file).isPresent()).sorted().toList();
        }
    }

    /**
     * Appends a request.
     *
     * @throws IOException if it cannot be stored; then the queue is as before
     */
    void add(RequestFormat format, long timeMillis, SampleCounts counts, byte[] body)
            throws IOException {
        int bytes = QueueSegment.recordBytes(body.length);
        if (!space.take(bytes)) {
            throw new IOException("a request of " + bytes + " bytes is larger than the queue");
        }
        synchronized (this) {
            QueueSegment last = segments.peekLast();
            try {
                if (last == null || last.size() + bytes > space.segmentBytes()) {
                    Files.createDirectories(directory);
                    last = new QueueSegment(directory, nextNumber++);
                    segments.add(last);
                }
                last.append(format, timeMillis, counts, body);
            } catch (IOException e) {
                space.release(bytes);
                removeIfDone(last);
                throw e;
            }
            updateOldest();
        }
    }

    /**
     * Takes the first requests that are pending, all with the same timestamp; none if there are
     * none. They stay in the queue, and are found there after a restart, until they are {@link
     * #done}.
     */
    synchronized List<QueuedRequest> take(int most) {
        for (QueueSegment segment : List.copyOf(segments)) {
            try {
                List<QueuedRequest> taken = segment.take(most);
                if (!taken.isEmpty()) {
                    return taken;
                }
            } catch (IOException e) {
                log.warn(
                        "Cannot read the remote write queue, dropping queued samples: {}",
                        FileFailure.describe(e));
                drop(segment, DAMAGED);
            }
        }
        return List.of();
    }

    /** Whether there may be requests to take. */
    synchronized boolean hasMore() {
        return segments.stream().anyMatch(QueueSegment::hasMore);
    }

    /** The body of a request; empty if it had to make room for others, or is damaged. */
    synchronized Optional<byte[]> body(QueuedRequest request) {
        Optional<QueueSegment> segment = segment(request);
        if (segment.isEmpty()) {
            return Optional.empty();
        }
        try {
            return Optional.of(segment.get().body(request));
        } catch (IOException e) {
            log.warn(
                    "Cannot read the remote write queue, dropping queued samples: {}",
                    FileFailure.describe(e));
            dropped.accept(request.counts(), DAMAGED);
            done(request);
            return Optional.empty();
        }
    }

    /** Removes a request from the queue. */
    synchronized void done(QueuedRequest request) {
        segment(request)
                .ifPresent(segment -> {
                    try {
                        segment.done(request);
                    } catch (IOException e) {
                        log.warn(
                                "Cannot update the remote write queue; samples may be sent"
                                        + " again after a restart: {}",
                                FileFailure.describe(e));
                    }
                    removeIfDone(segment);
                });
    }

    private Optional<QueueSegment> segment(QueuedRequest request) {
        return segments.stream()
                .filter(segment -> segment.number() == request.segment())
                .findFirst();
    }

    /** Drops the oldest file with its pending requests. */
    synchronized void dropOldest() {
        if (!segments.isEmpty()) {
            drop(segments.getFirst(), FULL);
        }
    }

    private void drop(QueueSegment segment, String reason) {
        dropped.accept(segment.waitingCounts(), reason);
        remove(segment);
    }

    private void removeIfDone(QueueSegment segment) {
        if (segment != null && segment.waitingRequests() == 0) {
            remove(segment);
        }
    }

    private void remove(QueueSegment segment) {
        segments.remove(segment);
        space.release(segment.size());
        updateOldest();
        try {
            segment.delete();
        } catch (IOException e) {
            log.warn("Cannot delete a file of the remote write queue: {}", FileFailure.describe(e));
        }
    }

    private void updateOldest() {
        oldestMillis = segments.isEmpty() ? Long.MAX_VALUE : segments.getFirst().firstMillis();
    }

    /**
     * The approximate timestamp of the oldest samples; {@link Long#MAX_VALUE} if there are none.
     */
    long oldestMillis() {
        return oldestMillis;
    }

    /** The number of pending requests. */
    synchronized int requests() {
        return segments.stream().mapToInt(QueueSegment::waitingRequests).sum();
    }

    /** The number of pending samples. */
    synchronized SampleCounts counts() {
        return segments.stream()
                .map(QueueSegment::waitingCounts)
                .reduce(SampleCounts.NONE, SampleCounts::plus);
    }
}
