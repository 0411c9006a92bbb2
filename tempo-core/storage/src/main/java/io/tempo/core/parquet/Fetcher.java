package io.tempo.core.parquet;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;

/**
 * Reads ranges of a file, and keeps those that were read ahead until their chunk has been decoded,
 * or, if they are {@linkplain #hold held}, as long as this object lives. Thread-safe.
 */
final class Fetcher {

    /** Ranges are not joined beyond this. */
    private static final int MAX_JOINED = 1 << 25;

    /** A range that belongs to a chunk. */
    record Range(ChunkMeta chunk, long offset, int length) {
        long end() {
            return offset + length;
        }
    }

    /** Bytes of the file from {@code offset} on: {@code bytes[from .. from + length)}. */
    record Slice(long offset, byte[] bytes, int from, int length) {

        boolean contains(long start, long size) {
            return start >= offset && start + size <= offset + length;
        }

        /** A source over {@code [start, start + size)} of the file. */
        ByteSource source(long start, int size) {
            int at = from + (int) (start - offset);
            return new ByteSource(bytes, at, at + size);
        }

        /** Where in the file the next byte of a source over this is. */
        long offset(ByteSource in) {
            return offset + (in.at - from);
        }
    }

    private final RangeReader reader;
    private final ReadThrottle gate;
    private final List<Slice> held = new CopyOnWriteArrayList<>();
    private final LongAdder bytesRead = new LongAdder();
    private final ConcurrentHashMap<ChunkMeta, List<Slice>> ahead = new ConcurrentHashMap<>();

    /** The whole of a small remote file, which the cache may evict while it is being scanned. */
    private volatile ByteBuffer whole;

    /** The most bytes that were read from a local file at a time. */
    private final AtomicLong largestRead = new AtomicLong();

    Fetcher(RangeReader reader, ReadThrottle gate) {
        this.reader = reader;
        this.gate = gate;
    }

    RangeReader reader() {
        return reader;
    }

    long bytesRead() {
        return bytesRead.sum();
    }

    /** Counts bytes that were read otherwise. */
    void count(long bytes) {
        bytesRead.add(bytes);
    }

    /** Reads a range, or finds it among what was read ahead. */
    Slice fetch(ChunkMeta chunk, long offset, long length) throws IOException {
        Slice known = known(chunk, offset, length);
        if (known != null) {
            return known;
        }
        if (length > Integer.MAX_VALUE - 16) {
            throw chunk.damaged("%d bytes are too many to read at once".formatted(length));
        }
        return read(List.of(new Joined(offset, offset + length, List.of()))).getFirst();
    }

    /** Bytes with the range that were read before; null if there are none. */
    private Slice known(ChunkMeta chunk, long offset, long length) {
        for (Slice slice : ahead.getOrDefault(chunk, List.of())) {
            if (slice.contains(offset, length)) {
                return slice;
            }
        }
        for (Slice slice : held) {
            if (slice.contains(offset, length)) {
                return slice;
            }
        }
        return null;
    }

    /** Forgets what was read ahead for a chunk. */
    void release(ChunkMeta chunk) {
        ahead.remove(chunk);
    }

    /** Reads ranges ahead, neighbours together. */
    void readAhead(List<Range> wanted) throws IOException {
        List<Joined> joined = joined(missing(wanted));
        List<Slice> slices = read(joined);
        for (int i = 0; i < slices.size(); i++) {
            Slice all = slices.get(i);
            for (Range range : joined.get(i).ranges()) {
                int from = all.from() + (int) (range.offset() - all.offset());
                Slice slice = new Slice(range.offset(), all.bytes(), from, range.length());
                ahead.merge(range.chunk(), List.of(slice), Fetcher::concatenated);
            }
        }
    }

    /** Reads ranges ahead that may be decoded several times; what lies between them is kept too. */
    void hold(List<Range> wanted) throws IOException {
        held.addAll(read(joined(missing(wanted))));
    }

    private List<Range> missing(List<Range> wanted) {
        List<Range> ranges = new ArrayList<>(wanted.size());
        for (Range range : wanted) {
            if (range.length() > 0 && known(range.chunk(), range.offset(), range.length()) == null) {
                ranges.add(range);
            }
        }
        ranges.sort(Comparator.comparingLong(Range::offset));
        return ranges;
    }

    /** Ranges that are read in one. */
    private record Joined(long start, long end, List<Range> ranges) {}

    private List<Joined> joined(List<Range> ranges) {
        List<Joined> joined = new ArrayList<>();
        int first = 0;
        while (first < ranges.size()) {
            long start = ranges.get(first).offset();
            long end = ranges.get(first).end();
            int next = first + 1;
            while (next < ranges.size()
                    && ranges.get(next).offset() - end <= reader.bytesWorthARead()
                    && ranges.get(next).end() - start <= MAX_JOINED) {
                end = Math.max(end, ranges.get(next).end());
                next++;
            }
            joined.add(new Joined(start, end, ranges.subList(first, next)));
            first = next;
        }
        return joined;
    }

    /** Reads in one round, if the reader can; a slice for each. */
    private List<Slice> read(List<Joined> joined) throws IOException {
        long bytes = joined.stream().mapToLong(one -> one.end() - one.start()).sum();
        if (joined.isEmpty() || !reader.readsSideBySide()) {
            reserveLocal(bytes);
            List<Slice> slices = new ArrayList<>(joined.size());
            for (Joined neighbours : joined) {
                slices.add(read(neighbours));
            }
            return slices;
        }
        gate.beforeRead(bytes);
        try {
            return joined.size() == 1 ? List.of(read(joined.getFirst())) : readSideBySide(joined);
        } finally {
            gate.afterRead();
        }
    }

    /** A local read does not wait, but its pages stay in memory while their decoding does. */
    private void reserveLocal(long bytes) {
        long more = bytes - largestRead.getAndAccumulate(bytes, Math::max);
        if (more > 0 && !(reader instanceof WholeFileReader)) {
            gate.beforeDecode(more);
        }
    }

    private Slice read(Joined neighbours) throws IOException {
        long offset = neighbours.start();
        int length = (int) (neighbours.end() - offset);
        ByteBuffer bytes;
        if (reader instanceof WholeFileReader small && neighbours.end() <= small.size()) {
            whole = whole == null ? small.content(gate) : whole;
            bytes = whole.slice((int) offset, length);
        } else {
            bytes = reader.read(offset, length);
        }
        bytesRead.add(length);
        return new Slice(offset, bytes.array(), bytes.arrayOffset() + bytes.position(), length);
    }

    private List<Slice> readSideBySide(List<Joined> joined) throws IOException {
        List<Callable<Slice>> reads = new ArrayList<>(joined.size());
        for (Joined neighbours : joined) {
            reads.add(() -> read(neighbours));
        }
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            List<Slice> slices = new ArrayList<>(joined.size());
            for (Future<Slice> read : threads.invokeAll(reads)) {
                slices.add(read.get());
            }
            return slices;
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted");
        } catch (ExecutionException e) {
            switch (e.getCause()) {
                case IOException io -> throw io;
                case RuntimeException runtime -> throw runtime;
                case Throwable other -> throw new IOException(other);
            }
        }
    }

    private static List<Slice> concatenated(List<Slice> a, List<Slice> b) {
        List<Slice> both = new ArrayList<>(a);
        both.addAll(b);
        return both;
    }
}
