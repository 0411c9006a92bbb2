package io.tempo.core.index.flat;

import com.google.protobuf.CodedInputStream;

import io.tempo.core.index.file.DamagedIndexException;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.IndexPage;
import io.tempo.core.index.file.StoredPage;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.parquet.ReadThrottle;
import io.tempo.core.storage.Concurrently;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.Iterator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;

/**
 * Fetches and decodes the pages of one flat table for a query. Decoding throws {@link
 * UncheckedIOException} for a malformed page. Not thread-safe.
 */
final class FlatPages {

    /**
     * Pages up to this far apart share a request, since reading the gap is cheaper than another
     * request.
     */
    private static final int MAX_GAP_BYTES = 128 << 10;

    private static final int CONCURRENT_READS = 8;
    private static final int MAX_CACHED_BYTES = 8 << 10;

    private final IndexFile file;
    private final FlatDirectory directory;
    private final ReadThrottle gate;
    private final Map<IndexPage, StoredPage> fetched = new ConcurrentHashMap<>();
    private final Map<String, FlatDictionary> dictionaries = new HashMap<>();
    private final int[] scratch;
    private long[] traceSeconds;
    private long bytesRead;

    FlatPages(IndexFile file, FlatDirectory directory, ReadThrottle gate) {
        this.file = file;
        this.directory = directory;
        this.gate = gate;
        this.scratch = new int[directory.chunkRows().stream().reduce(0, Math::max)];
    }

    /** The given pages that are not loaded yet, grouped by request. */
    List<List<IndexPage>> reads(List<IndexPage> pages) {
        List<List<IndexPage>> reads = new ArrayList<>();
        for (IndexPage page :
                pages.stream()
                        .filter(one -> !fetched.containsKey(one))
                        .sorted(Comparator.comparingLong(IndexPage::offset))
                        .toList()) {
            if (reads.isEmpty()
                    || page.offset() - reads.getLast().getLast().end() > MAX_GAP_BYTES) {
                reads.add(new ArrayList<>());
            }
            reads.getLast().add(page);
        }
        return reads;
    }

    static long bytes(List<List<IndexPage>> reads) {
        return reads.stream()
                .mapToLong(read -> read.getLast().end() - read.getFirst().offset())
                .sum();
    }

    /** Loads the given dictionary pages from the index cache, where present. */
    void takeCached(List<IndexPage> dictionaryPages) {
        for (IndexPage page : dictionaryPages) {
            Optional.ofNullable(file.kept(page)).ifPresent(kept -> fetched.put(page, kept));
        }
    }

    /** Caches small dictionary pages, which saves later queries a round trip. */
    void cache(List<IndexPage> dictionaryPages) throws IOException {
        for (IndexPage page : dictionaryPages) {
            if (page.length() <= MAX_CACHED_BYTES) {
                file.keep(page, fetched.get(page));
            }
        }
    }

    /** Fetches the pages that are not loaded yet, with parallel requests. */
    void fetch(List<IndexPage> pages) throws IOException {
        List<List<IndexPage>> reads = reads(pages);
        long bytes = bytes(reads);
        bytesRead += bytes;
        gate.beforeRead(bytes);
        try {
            Concurrently.forEach(
                    reads,
                    CONCURRENT_READS,
                    read -> {
                        Iterator<StoredPage> stored =
                                file.fetch(FlatTablePart.directories(file), read).iterator();
                        read.forEach(page -> fetched.put(page, stored.next()));
                    });
        } finally {
            gate.afterRead();
        }
    }

    long bytesRead() {
        return bytesRead;
    }

    boolean covers(String name) {
        return directory.covers(name);
    }

    /** The stored attributes of a scope that some row of these chunks may have. */
    Set<String> keys(AttributeScope scope, Set<Integer> chunks) {
        return directory.columns().keySet().stream()
                .filter(directory::has)
                .filter(name ->
                        scope != AttributeScope.SPAN
                                || chunks.stream()
                                        .anyMatch(chunk ->
                                                directory.numbers(name, chunk).isPresent()))
                .flatMap(name -> FlatColumns.key(scope, name).stream())
                .collect(Collectors.toCollection(TreeSet::new));
    }

    int resources() {
        return directory.resources();
    }

    int rows(int chunk) {
        return directory.chunkRows().get(chunk);
    }

    FlatDictionary dictionary(String name) {
        return dictionaries.computeIfAbsent(
                name,
                _ ->
                        directory
                                .dictionary(name)
                                .map(page -> decode(name, page))
                                .orElse(FlatDictionary.ABSENT));
    }

    private FlatDictionary decode(String name, IndexPage page) {
        // Reserve memory for the page, the growing string buffer, and three numbers per code.
        gate.beforeDecode(8L * page.rawLength());
        try {
            return FlatDictionary.decode(fetched.get(page).content());
        } catch (IOException e) {
            throw malformed(name, e);
        }
    }

    /**
     * Returns each trace's start second. The start column stores {@link TraceStartSeconds} in place
     * of a dictionary.
     */
    long[] traceSeconds(int traces) {
        if (traceSeconds == null) {
            try {
                traceSeconds =
                        TraceStartSeconds.decode(
                                content(directory.dictionary(FlatColumns.START)), traces);
            } catch (IOException e) {
                throw malformed(FlatColumns.START, e);
            }
        }
        return traceSeconds;
    }

    private byte[] content(Optional<IndexPage> page) throws IOException {
        return (page.isPresent() ? fetched.get(page.get()) : StoredPage.EMPTY).content();
    }

    BytePlanes numbers(String name, int chunk) {
        try {
            return new BytePlanes(content(directory.numbers(name, chunk)), rows(chunk));
        } catch (IOException e) {
            throw malformed(name, e);
        }
    }

    /** Decodes a column's chunk into a shared buffer, which the next call overwrites. */
    int[] ints(String name, int chunk) {
        numbers(name, chunk).readAll(scratch);
        return scratch;
    }

    /**
     * Returns the row group's trace index for each row of a chunk, in the shared buffer of {@link
     * #ints}.
     */
    int[] traces(int chunk) {
        int[] traces = ints(FlatColumns.TRACE, chunk);
        for (int row = 0, trace = 0, rows = rows(chunk); row < rows; row++) {
            trace += CodedInputStream.decodeZigZag32(traces[row]);
            traces[row] = trace;
        }
        return traces;
    }

    private UncheckedIOException malformed(String name, IOException cause) {
        return new UncheckedIOException(
                new DamagedIndexException(
                        file.key(), "column " + name + ": " + cause.getMessage()));
    }
}
