package io.tempo.core.index.sample;

import com.google.common.collect.Lists;
import com.google.common.collect.Maps;
import com.google.common.collect.Sets;

import io.tempo.core.block.BlockReader;
import io.tempo.core.block.TraceCopies;
import io.tempo.core.census.Census;
import io.tempo.core.census.CensusPlan;
import io.tempo.core.census.Stratum.Kind;
import io.tempo.core.census.StratumMember;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.index.file.IndexPage;
import io.tempo.core.index.file.IndexPart;
import io.tempo.core.index.file.IndexWriter;
import io.tempo.core.index.file.StoredPage;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.parquet.ReadGate;
import io.tempo.core.search.TraceOrder;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;

/** Takes the census of one block, and copies its members. For one thread. */
final class SampleBuilder implements IndexPart.Builder {

    /** The copies have at most one span in so many, apart from the first trace of each error. */
    private static final int MAX_PART = 25;

    /** The same for these, so that thousands of errors do not displace the other traces. */
    private static final int MAX_ERRORS_PART = 10;

    /** The priority of the first trace of an error. */
    private static final double FIRST_OF_ERROR = -1;

    private static final int LEAST_SPANS = 2_000;
    private static final int LEAST_MEMBERS = 2;

    /** A larger part of a trace is listed, but read from the block. */
    private static final int MAX_TRACE_SPANS = 2_000;

    private static final int MAX_TRACE_BYTES = 4 << 20;

    /** Before compression. A query decompresses whole pages for a few traces. */
    private static final int PAGE_BYTES = 64 << 10;

    /** A span as columns and as OTLP takes about so many times its bytes in the block. */
    private static final int EXPANSION = 20;

    private final BlockReader block;
    private final long memoryBytes;
    private final Census census;
    private final Map<TraceId, Integer> spanCounts = new HashMap<>();
    private final List<IndexPage> pages = new ArrayList<>();
    private final Map<TraceId, StoredSample.Copy> copies = new HashMap<>();
    private long spans;

    SampleBuilder(BlockReader block, long memoryBytes) {
        this.block = block;
        this.memoryBytes = memoryBytes;
        this.census =
                new Census(
                        CensusPlan.ofPlace(
                                EnumSet.allOf(Kind.class),
                                block.meta().totalObjects(),
                                LEAST_MEMBERS));
    }

    @Override
    public void add(int rowGroup, TraceTable table) {
        census.add(table);
        spans += table.spanCount();
        Set<TraceId> members = priorities().keySet();
        spanCounts.keySet().retainAll(members);
        int[] first = table.traceSpanStart();
        for (int trace = 0; trace < table.traceCount(); trace++) {
            TraceId id = table.traceId(trace);
            if (members.contains(id)) {
                spanCounts.put(id, first[trace + 1] - first[trace]);
            }
        }
    }

    /**
     * The members, each with its place in the file: errors first, then by the rank within their
     * strata. So a query that wants a few of each stratum reads the beginning.
     */
    private Map<TraceId, Double> priorities() {
        Map<TraceId, Double> priorities = new HashMap<>();
        census.tallies()
                .forEach(
                        (stratum, tally) -> {
                            List<StratumMember> members = tally.members();
                            for (int rank = 0; rank < members.size(); rank++) {
                                double share = (double) rank / members.size();
                                priorities.merge(
                                        members.get(rank).trace(),
                                        stratum.kind() == Kind.ERROR
                                                ? FIRST_OF_ERROR + share
                                                : share,
                                        Math::min);
                            }
                        });
        return priorities;
    }

    private long copiedSpans(TraceId id) {
        int count = spanCounts.getOrDefault(id, 0);
        return count > MAX_TRACE_SPANS ? 0 : count;
    }

    /** Reduces the members until their copies fit; returns their {@link #priorities}. */
    private Map<TraceId, Double> fitMembers() {
        while (true) {
            Map<TraceId, Double> priorities = priorities();
            Set<TraceId> uniform = uniformMembers();
            long ofUniform = copiedSpans(uniform);
            long ofOthers =
                    copiedSpans(
                            Sets.difference(
                                    Maps.filterValues(priorities, place -> place != FIRST_OF_ERROR)
                                            .keySet(),
                                    uniform));
            if (ofUniform + ofOthers <= Math.max(LEAST_SPANS, spans / MAX_PART)) {
                return priorities;
            }
            census.halveMembers(ofUniform > ofOthers);
        }
    }

    private Set<TraceId> uniformMembers() {
        return Set.copyOf(Lists.transform(census.traces().members(), StratumMember::trace));
    }

    private long copiedSpans(Collection<TraceId> traces) {
        return traces.stream().mapToLong(this::copiedSpans).sum();
    }

    @Override
    public void write(IndexWriter out) throws IOException {
        Map<TraceId, Double> priorities = fitMembers();
        Set<TraceId> firsts =
                Sets.difference(
                        Maps.filterValues(priorities, place -> place == FIRST_OF_ERROR).keySet(),
                        uniformMembers());
        // Of the members that several blocks have of an error, a page takes the lowest lots.
        List<TraceId> order =
                priorities.keySet().stream()
                        .sorted(
                                Comparator.<TraceId, Double>comparing(priorities::get)
                                        .thenComparingDouble(TraceOrder::shareUpTo))
                        .toList();
        // Each batch reads the block once more; most blocks need only one.
        double batchSpans =
                (double) memoryBytes * spans / EXPANSION / Math.max(1, block.meta().size());
        List<TraceId> batch = new ArrayList<>();
        long roomForFirsts = Math.max(LEAST_SPANS, spans / MAX_ERRORS_PART);
        long batched = 0;
        for (TraceId id : order) {
            copies.put(id, StoredSample.Copy.IN_BLOCK);
            roomForFirsts -= firsts.contains(id) ? copiedSpans(id) : 0;
            if (copiedSpans(id) > 0 && (roomForFirsts >= 0 || !firsts.contains(id))) {
                batch.add(id);
                batched += copiedSpans(id);
            }
            if (batched > batchSpans) {
                copy(batch, out);
                batch.clear();
                batched = 0;
            }
        }
        copy(batch, out);
        out.pageBeyondLimit(SamplePart.DIRECTORY, StoredSample.encode(census, pages, copies));
    }

    private void copy(List<TraceId> traces, IndexWriter out) throws IOException {
        Map<TraceId, byte[]> encoded = TraceCopies.read(block, TraceIds.of(traces), ReadGate.OPEN);
        ByteArrayOutputStream page = new ByteArrayOutputStream();
        for (TraceId id : traces) {
            byte[] trace = encoded.remove(id);
            if (trace != null && trace.length <= MAX_TRACE_BYTES) {
                copies.put(id, new StoredSample.Copy(pages.size(), page.size(), trace.length));
                page.writeBytes(trace);
            }
            if (page.size() >= PAGE_BYTES) {
                endPage(page, out);
            }
        }
        endPage(page, out);
    }

    private void endPage(ByteArrayOutputStream page, IndexWriter out) throws IOException {
        if (page.size() > 0) {
            pages.add(out.appendBeyondLimit(StoredPage.of(page.toByteArray())));
            page.reset();
        }
    }
}
