package io.tempo.core.index.sample;

import io.tempo.core.census.Census;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.file.IndexPage;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.index.file.StoredPage;
import io.tempo.core.index.file.Weighed;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.otlp.OtlpColumnAppender;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The census of a block, and where its index has the copies of the members. Immutable; thread-safe.
 */
public final class StoredSample implements Weighed {

    /** A bucket sends about this much in the time that one more read takes. */
    private static final int BYTES_WORTH_A_READ = 512 << 10;

    private static final int COPY_BYTES = 48;

    private final Census census;
    private final List<IndexPage> pages;
    private final TraceIds members;
    private final List<Copy> copies;

    /** The OTLP of a trace, within the content of a page. */
    record Copy(int page, int offset, int length) {
        static final Copy IN_BLOCK = new Copy(0, 0, 0);
    }

    /** Copies that are still compressed. */
    @FunctionalInterface
    public interface Fetched {
        /** Their spans; throws if the index is damaged. */
        SpanColumns decode() throws IOException;
    }

    private StoredSample(
            Census census, List<IndexPage> pages, TraceIds members, List<Copy> copies) {
        this.census = census;
        this.pages = pages;
        this.members = members;
        this.copies = copies;
    }

    static byte[] encode(Census census, List<IndexPage> pages, Map<TraceId, Copy> copies) {
        PageOutput out = new PageOutput();
        out.writeBytes(census.toBytes());
        out.writeVarint(pages.size());
        pages.forEach(page -> page.write(out, 0));
        TraceIds members = TraceIds.of(copies.keySet());
        out.writeBytes(members.toBytes());
        members.stream()
                .map(copies::get)
                .forEach(
                        copy -> {
                            out.writeVarint(copy.page);
                            out.writeVarint(copy.offset);
                            out.writeVarint(copy.length);
                        });
        return out.toByteArray();
    }

    static StoredSample decode(PageInput in, long fileBytes) throws IOException {
        Census census = Census.fromBytes(in.readSlice());
        List<IndexPage> pages = new ArrayList<>();
        for (int left = in.readCount(); left > 0; left--) {
            pages.add(IndexPage.read(in, 0, fileBytes));
        }
        TraceIds members;
        try {
            members = TraceIds.fromBytes(in.readSlice());
        } catch (IllegalArgumentException e) {
            throw new IOException(e.getMessage(), e);
        }
        List<Copy> copies = new ArrayList<>();
        while (copies.size() < members.size()) {
            int page = in.readVarint(Math.max(0, pages.size() - 1));
            int pageBytes = pages.isEmpty() ? 0 : pages.get(page).rawLength();
            int offset = in.readVarint(pageBytes);
            copies.add(new Copy(page, offset, in.readVarint(pageBytes - offset)));
        }
        return new StoredSample(census, pages, members, copies);
    }

    /** Of all times, in steps of a second. It must not be changed. */
    public Census census() {
        return census;
    }

    /** The members of all strata. */
    public TraceIds members() {
        return members;
    }

    /** Whether {@link #fetch} has a trace. Very large members are only in the block. */
    public boolean hasCopy(TraceId trace) {
        return members.contains(trace) && copyOf(trace).length > 0;
    }

    private Copy copyOf(TraceId trace) {
        return copies.get(members.indexOf(trace));
    }

    /** The bytes of some copies as OTLP. */
    public long bytes(TraceIds traces) {
        return traces.stream().mapToLong(trace -> copyOf(trace).length).sum();
    }

    /**
     * Fetches some copies, with one request if they lie close together.
     *
     * @param traces each {@link #hasCopy}
     * @throws IOException if the index is missing or damaged
     */
    public Fetched fetch(IndexFile index, TraceIds traces) throws IOException {
        NavigableMap<Integer, List<Copy>> byPage =
                traces.stream()
                        .map(this::copyOf)
                        .collect(
                                Collectors.groupingBy(
                                        Copy::page, TreeMap::new, Collectors.toList()));
        List<StoredPage> fetched = new ArrayList<>();
        List<List<Copy>> wanted = new ArrayList<>();
        while (!byPage.isEmpty()) {
            List<IndexPage> run = new ArrayList<>();
            do {
                run.add(pages.get(byPage.firstKey()));
                wanted.add(byPage.pollFirstEntry().getValue());
            } while (!byPage.isEmpty()
                    && pages.get(byPage.firstKey()).offset() - run.getLast().end()
                            <= BYTES_WORTH_A_READ);
            fetched.addAll(index.fetch(SamplePart.DIRECTORY, run));
        }
        return () -> decode(index, fetched, wanted);
    }

    private static SpanColumns decode(
            IndexFile index, List<StoredPage> pages, List<List<Copy>> copies) throws IOException {
        try {
            ByteArrayOutputStream traces =
                    new ByteArrayOutputStream(
                            copies.stream().flatMap(List::stream).mapToInt(Copy::length).sum());
            for (int i = 0; i < pages.size(); i++) {
                byte[] content = pages.get(i).content();
                copies.get(i).forEach(copy -> traces.write(content, copy.offset, copy.length));
            }
            return OtlpColumnAppender.columnsOf(traces.toByteArray());
        } catch (IOException e) {
            throw index.damaged(SamplePart.DIRECTORY, 0, e.getMessage());
        }
    }

    @Override
    public long memoryBytes() {
        return census.memoryBytes() + (long) COPY_BYTES * (copies.size() + pages.size());
    }
}
