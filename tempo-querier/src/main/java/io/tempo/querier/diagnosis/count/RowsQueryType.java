package io.tempo.querier.diagnosis.count;

import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.tracerows.HashIndex;

import java.io.IOException;
import java.util.List;

/**
 * Describes how one class of {@link RowsQuery} is sent between processes.
 *
 * @param wireName the name by which other processes know the query. A query gets a new name when
 *     its bytes or those of its result change, so that a process of another version refuses it. The
 *     results of all queries have the same format
 */
record RowsQueryType(String wireName, Class<? extends RowsQuery> type, Reader reader) {

    /** Reads the fields that {@link RowsQuery#write} wrote. */
    @FunctionalInterface
    interface Reader {
        RowsQuery read(PageInput in) throws IOException;
    }

    static final List<RowsQueryType> ALL =
            List.of(
                    new RowsQueryType(
                            "FindSpansWithoutRows.2",
                            FindSpansWithoutRows.class,
                            _ -> new FindSpansWithoutRows()),
                    new RowsQueryType(
                            "ListOrphans.2",
                            ListOrphans.class,
                            in -> new ListOrphans(TraceRange.read(in), in.readByte() == 1)),
                    new RowsQueryType(
                            "ReadFragments.2",
                            ReadFragments.class,
                            in ->
                                    new ReadFragments(
                                            TraceRange.read(in),
                                            KeyBloomFilter.read(in),
                                            KeyBloomFilter.read(in),
                                            KeyBloomFilter.read(in))),
                    new RowsQueryType(
                            "SumStoredCounts.2",
                            SumStoredCounts.class,
                            in -> new SumStoredCounts(RowsResult.readCountTable(in).plan())),
                    new RowsQueryType(
                            "CountRoutes.2",
                            CountRoutes.class,
                            in ->
                                    new CountRoutes(
                                            SelectedTraces.read(in),
                                            in.readVarint(Integer.MAX_VALUE))),
                    new RowsQueryType(
                            "ListSlowRequests.2", ListSlowRequests.class, ListSlowRequests::read),
                    new RowsQueryType("CountTraces.3", CountTraces.class, CountTraces::read),
                    new RowsQueryType("CountSpans.3", CountSpans.class, CountSpans::read),
                    new RowsQueryType(
                            "SampleCallTrees.2",
                            SampleCallTrees.class,
                            in ->
                                    new SampleCallTrees(
                                            SelectedTraces.read(in),
                                            SamplingRates.read(in),
                                            HashIndex.read(in))),
                    new RowsQueryType(
                            "ListMatchingTraces.2",
                            ListMatchingTraces.class,
                            ListMatchingTraces::read),
                    new RowsQueryType(
                            "FindSpanIds.2",
                            FindSpanIds.class,
                            in ->
                                    new FindSpanIds(
                                            TraceRange.read(in),
                                            HashIndex.read(in),
                                            HashIndex.read(in))));

    static RowsQueryType of(RowsQuery query) {
        return ALL.stream().filter(one -> one.type.isInstance(query)).findFirst().orElseThrow();
    }

    static RowsQueryType named(String name) throws IOException {
        for (RowsQueryType one : ALL) {
            if (one.wireName.equals(name)) {
                return one;
            }
        }
        throw new IOException(
                "unknown query over rows "
                        + name
                        + ": expected one that this version knows. Upgrade all"
                        + " components to the same version");
    }
}
