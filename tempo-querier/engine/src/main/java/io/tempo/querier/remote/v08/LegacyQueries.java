package io.tempo.querier.remote.v08;

import com.google.protobuf.ByteString;

import io.tempo.core.counts.CountTable;
import io.tempo.core.index.facts.SeriesKey;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.jobs.RowsMessages;
import io.tempo.querier.facts.FactQueryCodec;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;

/** Converts the message of a query to and from its bytes in version 0.8. */
final class LegacyQueries {

    private final PageOutput out = new PageOutput();

    private LegacyQueries() {}

    static byte[] write(RowsMessages.Query query) {
        LegacyQueries writer = new LegacyQueries();
        writer.writeQuery(query);
        return writer.out.toByteArray();
    }

    private void writeQuery(RowsMessages.Query query) {
        switch (query.getQueryCase()) {
            case FIND_SPANS_WITHOUT_ROWS -> out.writeText("FindSpansWithoutRows.2");
            case LIST_ORPHANS -> {
                out.writeText("ListOrphans.2");
                writeExtent(query.getListOrphans().getExtent());
                writeFlag(query.getListOrphans().getWithRoots());
            }
            case READ_FRAGMENTS -> {
                out.writeText("ReadFragments.2");
                writeExtent(query.getReadFragments().getExtent());
                writeLongs(query.getReadFragments().getSplit().getWordsList());
                writeLongs(query.getReadFragments().getWithErrors().getWordsList());
                writeLongs(query.getReadFragments().getParents().getWordsList());
            }
            case SUM_STORED_COUNTS -> {
                out.writeText("SumStoredCounts.2");
                writePlan(query.getSumStoredCounts().getPlan());
            }
            case COUNT_ROUTES -> {
                out.writeText("CountRoutes.2");
                writeSelection(query.getCountRoutes().getSelection());
                out.writeVarint(query.getCountRoutes().getStepSeconds());
            }
            case LIST_SLOW_REQUESTS -> writeSlowRequests(query.getListSlowRequests());
            case COUNT_TRACES -> writeCountTraces(query.getCountTraces());
            case COUNT_SPANS -> writeCountSpans(query.getCountSpans());
            case SAMPLE_CALL_TREES -> {
                out.writeText("SampleCallTrees.2");
                writeSelection(query.getSampleCallTrees().getSelection());
                writeStrata(query.getSampleCallTrees().getRatesList(), out);
                writeLongs(query.getSampleCallTrees().getSplitList());
            }
            case LIST_MATCHING_TRACES -> writeMatchingTraces(query.getListMatchingTraces());
            case FIND_SPAN_IDS -> {
                out.writeText("FindSpanIds.2");
                writeExtent(query.getFindSpanIds().getExtent());
                writeLongs(query.getFindSpanIds().getTracesList());
                writeLongs(query.getFindSpanIds().getSpansList());
            }
            case QUERY_NOT_SET -> throw new IllegalArgumentException("a message without a query");
        }
    }

    private void writeSlowRequests(RowsMessages.ListSlowRequestsQuery query) {
        out.writeText("ListSlowRequests.2");
        writeSelection(query.getSelection());
        out.writeVarint(query.getSlowBucketsCount());
        for (var slow : query.getSlowBucketsList()) {
            out.writeRaw(slow.getSeries().toByteArray());
            out.writeVarint(slow.getBucket());
        }
    }

    private void writeCountTraces(RowsMessages.CountTracesQuery query) {
        out.writeText("CountTraces.3");
        writeSelection(query.getSelection());
        writePlan(query.getPlan());
        out.writeVarint(query.getTestsCount());
        query.getTestsList().forEach(out::writeText);
        writeFlag(query.getWithIds());
        writeFlag(query.getWithErrorDetails());
    }

    private void writeCountSpans(RowsMessages.CountSpansQuery query) {
        out.writeText("CountSpans.2");
        writeSelection(query.getSelection());
        writePlan(query.getPlan());
        writeFlag(query.getWithCalls());
        writeLongs(query.getParents().getWordsList());
    }

    private void writeMatchingTraces(RowsMessages.ListMatchingTracesQuery query) {
        out.writeText("ListMatchingTraces.2");
        writeSelection(query.getSelection());
        out.writeVarint(query.getTestValue());
        writeLongs(query.getWantedList());
        writeLongs(query.getExcludedList());
        out.writeVarint(query.getLimit());
    }

    private void writeSelection(RowsMessages.Selection selection) {
        writeExtent(selection.getExtent());
        out.writeText(selection.getFilter());
        writeLongs(selection.getSplit().getWordsList());
        writeLongs(selection.getSelectedList());
        out.writeDouble(selection.getSplitWeight());
    }

    private void writeExtent(RowsMessages.Extent extent) {
        out.writeVarint(extent.getStartSecond());
        out.writeVarint(extent.getEndSecond());
        out.writeVarint(extent.getReachSeconds());
        out.writeDouble(extent.getShare());
        writeFlag(extent.getOnlyErrors());
    }

    private void writePlan(RowsMessages.Plan plan) {
        try {
            out.writeBytes(new CountTable(FactQueryCodec.plan(plan)).toBytes());
        } catch (IOException e) {
            throw new IllegalArgumentException(e.getMessage(), e);
        }
    }

    private void writeFlag(boolean flag) {
        out.writeByte(flag ? 1 : 0);
    }

    private void writeLongs(List<Long> values) {
        out.writeVarint(values.size());
        values.forEach(out::writeLong);
    }

    static void writeStrata(List<RowsMessages.OfStratum> strata, PageOutput out) {
        out.writeVarint(strata.size());
        for (RowsMessages.OfStratum one : strata) {
            out.writeZigzag(one.getStratum());
            out.writeDouble(one.getValue());
        }
    }

    static RowsMessages.Query read(PageInput in) throws IOException {
        RowsMessages.Query.Builder query = RowsMessages.Query.newBuilder();
        String name = in.readText();
        switch (name) {
            case "FindSpansWithoutRows.2" ->
                    query.setFindSpansWithoutRows(
                            RowsMessages.FindSpansWithoutRowsQuery.getDefaultInstance());
            case "ListOrphans.2" ->
                    query.getListOrphansBuilder()
                            .setExtent(extent(in))
                            .setWithRoots(in.readByte() == 1);
            case "ReadFragments.2" ->
                    query.getReadFragmentsBuilder()
                            .setExtent(extent(in))
                            .setSplit(filter(in))
                            .setWithErrors(filter(in))
                            .setParents(filter(in));
            case "SumStoredCounts.2" -> query.getSumStoredCountsBuilder().setPlan(plan(in));
            case "CountRoutes.2" ->
                    query.getCountRoutesBuilder()
                            .setSelection(selection(in))
                            .setStepSeconds(in.readVarint(Integer.MAX_VALUE));
            case "ListSlowRequests.2" -> query.setListSlowRequests(slowRequests(in));
            case "CountTraces.3" ->
                    query.getCountTracesBuilder()
                            .setSelection(selection(in))
                            .setPlan(plan(in))
                            .addAllTests(texts(in))
                            .setWithIds(in.readByte() == 1)
                            .setWithErrorDetails(in.readByte() == 1);
            case "CountSpans.2" ->
                    query.getCountSpansBuilder()
                            .setSelection(selection(in))
                            .setPlan(plan(in))
                            .setWithCalls(in.readByte() == 1)
                            .setParents(filter(in));
            case "SampleCallTrees.2" ->
                    query.getSampleCallTreesBuilder()
                            .setSelection(selection(in))
                            .addAllRates(strata(in))
                            .addAllSplit(longs(in));
            case "ListMatchingTraces.2" ->
                    query.getListMatchingTracesBuilder()
                            .setSelection(selection(in))
                            .setTestValue(in.readVarint(Integer.MAX_VALUE))
                            .addAllWanted(longs(in))
                            .addAllExcluded(longs(in))
                            .setLimit(in.readVarint(Integer.MAX_VALUE));
            case "FindSpanIds.2" ->
                    query.getFindSpanIdsBuilder()
                            .setExtent(extent(in))
                            .addAllTraces(longs(in))
                            .addAllSpans(longs(in));
            default ->
                    throw new IOException(
                            "unknown query on rows "
                                    + name
                                    + ": expected a sender of version 0.8 or later");
        }
        return query.build();
    }

    private static RowsMessages.ListSlowRequestsQuery slowRequests(PageInput in)
            throws IOException {
        var query = RowsMessages.ListSlowRequestsQuery.newBuilder().setSelection(selection(in));
        for (int left = in.readCount(); left > 0; left--) {
            PageOutput key = new PageOutput();
            SeriesKey.read(in).write(key);
            query.addSlowBucketsBuilder()
                    .setSeries(ByteString.copyFrom(key.toByteArray()))
                    .setBucket(in.readVarint(Integer.MAX_VALUE));
        }
        return query.build();
    }

    private static RowsMessages.Selection selection(PageInput in) throws IOException {
        return RowsMessages.Selection.newBuilder()
                .setExtent(extent(in))
                .setFilter(in.readText())
                .setSplit(filter(in))
                .addAllSelected(longs(in))
                .setSplitWeight(in.readDouble())
                .build();
    }

    private static RowsMessages.Extent extent(PageInput in) throws IOException {
        return RowsMessages.Extent.newBuilder()
                .setStartSecond(in.readVarint())
                .setEndSecond(in.readVarint())
                .setReachSeconds(in.readVarint())
                .setShare(in.readDouble())
                .setOnlyErrors(in.readByte() == 1)
                .build();
    }

    private static RowsMessages.Plan plan(PageInput in) throws IOException {
        return FactQueryCodec.message(CountTable.fromBytes(in.readSlice()).plan());
    }

    private static RowsMessages.BloomFilter filter(PageInput in) throws IOException {
        return RowsMessages.BloomFilter.newBuilder().addAllWords(longs(in)).build();
    }

    private static List<Long> longs(PageInput in) throws IOException {
        List<Long> values = new ArrayList<>();
        for (int left = in.readCount(); left > 0; left--) {
            values.add(in.readLong());
        }
        return values;
    }

    static List<String> texts(PageInput in) throws IOException {
        List<String> texts = new ArrayList<>();
        for (int left = in.readCount(); left > 0; left--) {
            texts.add(in.readText());
        }
        return texts;
    }

    static List<RowsMessages.OfStratum> strata(PageInput in) throws IOException {
        List<RowsMessages.OfStratum> strata = new ArrayList<>();
        for (int left = in.readCount(); left > 0; left--) {
            strata.add(
                    RowsMessages.OfStratum.newBuilder()
                            .setStratum(in.readZigzag())
                            .setValue(in.readDouble())
                            .build());
        }
        return strata;
    }
}
