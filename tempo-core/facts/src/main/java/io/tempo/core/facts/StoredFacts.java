package io.tempo.core.facts;

import io.tempo.core.index.file.Cacheable;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.IndexPage;
import io.tempo.core.index.file.IndexWriter;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.index.file.StoredPage;
import io.tempo.core.parquet.ReadThrottle;
import io.tempo.core.storage.Concurrently;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.ArrayList;
import java.util.BitSet;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;

/**
 * The facts of the traces and spans of one row group, read from a block's index. The {@link
 * TraceFacts} are held in memory, and the {@link SpanFacts} are read on demand. Immutable.
 */
public final class StoredFacts implements RowGroupFacts {
    /**
     * Reads from object storage are merged across gaps up to this size. Transferring that much
     * takes about as long as one more request.
     */
    private static final int BYTES_WORTH_A_READ = 512 << 10;

    /**
     * Reads from a local file are merged across gaps up to this size, which cost no more than a
     * separate read.
     */
    private static final int BYTES_WORTH_A_LOCAL_READ = 16 << 10;

    private static final int PAGE_BYTES = 40;

    private final Head head;
    private final IndexFile index;
    private final boolean isRemote;

    /**
     * The first thing that is read of a row group's facts: its {@link TraceFacts}, and where its
     * chunks of {@link SpanFacts} lie in the index file. Immutable.
     */
    public static final class Head implements Cacheable {
        private final TraceFacts traces;
        private final int[] chunkStarts;
        private final Map<SpanFacts.Page, List<IndexPage>> pages;

        private Head(
                TraceFacts traces, int[] chunkStarts, Map<SpanFacts.Page, List<IndexPage>> pages) {
            this.traces = traces;
            this.chunkStarts = chunkStarts;
            this.pages = pages;
        }

        static Head read(PageInput in, long fileBytes) throws IOException {
            TraceFacts traces = TraceFacts.read(in);
            int[] starts = new int[in.readCount() + 1];
            for (int chunk = 1; chunk < starts.length; chunk++) {
                starts[chunk] =
                        starts[chunk - 1] + in.readVarint(traces.size() - starts[chunk - 1]);
            }
            if (starts[starts.length - 1] != traces.size()) {
                throw new IOException("the chunks of spans do not cover all traces");
            }
            Map<SpanFacts.Page, List<IndexPage>> pages = new EnumMap<>(SpanFacts.Page.class);
            long end = 0;
            for (SpanFacts.Page kind : SpanFacts.Page.values()) {
                List<IndexPage> own = new ArrayList<>();
                while (own.size() < starts.length - 1) {
                    own.add(IndexPage.read(in, end, fileBytes));
                    end = own.getLast().end();
                }
                pages.put(kind, own);
            }
            return new Head(traces, starts, pages);
        }

        @Override
        public long memoryBytes() {
            return traces.memoryBytes() + (long) PAGE_BYTES * pages.size() * chunkStarts.length;
        }
    }

    /**
     * Creates an instance that reads the facts of spans on demand from {@code index}, at the
     * positions that {@code head} lists. {@code isRemote} tells whether the index is in object
     * storage.
     */
    public StoredFacts(Head head, IndexFile index, boolean isRemote) {
        this.head = head;
        this.index = index;
        this.isRemote = isRemote;
    }

    /**
     * Writes the {@link SpanFacts} to the index, so that the same columns of all chunks lie next to
     * each other. Returns the serialized {@link Head}, which lists their positions.
     */
    static byte[] write(TableFacts rows, IndexWriter out) throws IOException {
        PageOutput head = new PageOutput();
        rows.traces().write(head);
        head.writeVarint(rows.chunks().size());
        for (int chunk = 0; chunk < rows.chunks().size(); chunk++) {
            head.writeVarint((long) rows.chunkStarts()[chunk + 1] - rows.chunkStarts()[chunk]);
        }
        long end = 0;
        PageOutput content = new PageOutput();
        for (SpanFacts.Page kind : SpanFacts.Page.values()) {
            for (SpanFacts chunk : rows.chunks()) {
                content.clear();
                chunk.page(kind).write(content);
                byte[] bytes = content.toByteArray();
                IndexPage page =
                        out.appendBeyondLimit(
                                kind == SpanFacts.Page.IDS
                                        ? StoredPage.raw(bytes)
                                        : StoredPage.of(bytes));
                page.write(head, end);
                end = page.end();
            }
        }
        return head.toByteArray();
    }

    @Override
    public TraceFacts traces() {
        return head.traces;
    }

    @Override
    public int[] chunkStarts() {
        return head.chunkStarts;
    }

    @Override
    public void read(
            BitSet chunks, Set<SpanFacts.Page> pages, ReadThrottle gate, ChunkVisitor visitor)
            throws IOException {
        Map<IndexPage, StoredPage> fetched =
                fetch(
                        pages.stream()
                                .sorted()
                                .flatMap(
                                        kind -> chunks.stream().mapToObj(head.pages.get(kind)::get))
                                .toList(),
                        gate);
        for (int chunk = chunks.nextSetBit(0); chunk >= 0; chunk = chunks.nextSetBit(chunk + 1)) {
            Map<SpanFacts.Page, PackedColumns> decoded = new EnumMap<>(SpanFacts.Page.class);
            for (SpanFacts.Page kind : pages) {
                decoded.put(
                        kind, decode(fetched.get(head.pages.get(kind).get(chunk)), kind, chunk));
            }
            gate.beforeDecode(0);
            visitor.visit(chunk, SpanFacts.of(decoded::get));
        }
    }

    private PackedColumns decode(StoredPage page, SpanFacts.Page kind, int chunk)
            throws IOException {
        try {
            return PackedColumns.read(new PageInput(ByteBuffer.wrap(page.content())), kind.columns);
        } catch (IOException e) {
            throw index.damaged(FactsPart.ROWS, chunk, e.getMessage());
        }
    }

    /**
     * Fetches pages, which must be in file order, and merges nearby ones into one read. Pages from
     * object storage are kept in the index cache.
     */
    private Map<IndexPage, StoredPage> fetch(List<IndexPage> pages, ReadThrottle gate)
            throws IOException {
        Map<IndexPage, StoredPage> fetched = new ConcurrentHashMap<>();
        List<List<IndexPage>> runs = new ArrayList<>();
        int gap = isRemote ? BYTES_WORTH_A_READ : BYTES_WORTH_A_LOCAL_READ;
        for (IndexPage page : pages) {
            StoredPage kept = isRemote ? index.kept(page) : null;
            if (kept != null) {
                fetched.put(page, kept);
            } else if (!runs.isEmpty() && page.offset() - runs.getLast().getLast().end() <= gap) {
                runs.getLast().add(page);
            } else {
                runs.add(new ArrayList<>(List.of(page)));
            }
        }
        if (runs.isEmpty()) {
            return fetched;
        }
        gate.beforeRead(
                runs.stream()
                        .mapToLong(run -> run.getLast().end() - run.getFirst().offset())
                        .sum());
        try {
            if (isRemote) {
                Concurrently.forEach(
                        runs, SpanFacts.Page.values().length, run -> fetch(run, fetched));
            } else {
                for (List<IndexPage> run : runs) {
                    fetch(run, fetched);
                }
            }
        } finally {
            gate.afterRead();
        }
        return fetched;
    }

    private void fetch(List<IndexPage> run, Map<IndexPage, StoredPage> fetched) throws IOException {
        List<StoredPage> read = index.fetch(FactsPart.ROWS, run);
        for (int i = 0; i < run.size(); i++) {
            fetched.put(run.get(i), read.get(i));
            if (isRemote) {
                index.keep(run.get(i), read.get(i));
            }
        }
    }

    @Override
    public long memoryBytes() {
        return head.memoryBytes();
    }
}
