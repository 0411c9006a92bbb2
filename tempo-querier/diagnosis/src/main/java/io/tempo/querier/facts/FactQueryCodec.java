package io.tempo.querier.facts;

import com.google.protobuf.ByteString;

import io.tempo.core.columns.HashIndex;
import io.tempo.core.counts.CountKey;
import io.tempo.core.counts.CountSpec;
import io.tempo.core.facts.RouteSeries;
import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.jobs.RowsMessages;
import io.tempo.querier.facts.scan.KeyBloomFilter;
import io.tempo.querier.facts.scan.ReadWindow;
import io.tempo.querier.facts.scan.SelectedTraces;

import java.io.IOException;
import java.util.EnumSet;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/** Converts a {@link FactQuery} to and from the messages of {@code rows.proto}. */
public final class FactQueryCodec {

    private FactQueryCodec() {}

    /** Returns the message of a query. */
    public static RowsMessages.Query encode(FactQuery query) {
        RowsMessages.Query.Builder message = RowsMessages.Query.newBuilder();
        switch (query) {
            case FindSpansWithoutFacts _ ->
                    message.setFindSpansWithoutRows(
                            RowsMessages.FindSpansWithoutRowsQuery.getDefaultInstance());
            case ListOrphans list -> message.setListOrphans(message(list));
            case ReadFragments read -> message.setReadFragments(message(read));
            case SumStoredCounts sum ->
                    message.getSumStoredCountsBuilder().setPlan(message(sum.spec()));
            case CountRoutes count ->
                    message.getCountRoutesBuilder()
                            .setSelection(message(count.selectedTraces()))
                            .setStepSeconds(count.stepSeconds());
            case ListSlowRequests list -> message.setListSlowRequests(message(list));
            case CountTraces count -> message.setCountTraces(message(count));
            case CountSpans count -> message.setCountSpans(message(count));
            case SampleCallTrees sample ->
                    message.getSampleCallTreesBuilder()
                            .setSelection(message(sample.selectedTraces()))
                            .addAllRates(message(sample.rates().byStratum()))
                            .addAllSplit(message(sample.split()));
            case ListMatchingTraces list -> message.setListMatchingTraces(message(list));
            case FindSpanIds find ->
                    message.getFindSpanIdsBuilder()
                            .setExtent(message(find.window()))
                            .addAllTraces(message(find.traces()))
                            .addAllSpans(message(find.spans()));
        }
        return message.build();
    }

    /**
     * Returns the query of a message.
     *
     * @throws IOException if it is invalid, or a query of a later release
     */
    public static FactQuery decode(RowsMessages.Query message) throws IOException {
        return switch (message.getQueryCase()) {
            case FIND_SPANS_WITHOUT_ROWS -> new FindSpansWithoutFacts();
            case LIST_ORPHANS -> query(message.getListOrphans());
            case READ_FRAGMENTS -> query(message.getReadFragments());
            case SUM_STORED_COUNTS ->
                    new SumStoredCounts(spec(message.getSumStoredCounts().getPlan()));
            case COUNT_ROUTES ->
                    new CountRoutes(
                            selectedTraces(message.getCountRoutes().getSelection()),
                            message.getCountRoutes().getStepSeconds());
            case LIST_SLOW_REQUESTS -> query(message.getListSlowRequests());
            case COUNT_TRACES -> query(message.getCountTraces());
            case COUNT_SPANS -> query(message.getCountSpans());
            case SAMPLE_CALL_TREES ->
                    new SampleCallTrees(
                            selectedTraces(message.getSampleCallTrees().getSelection()),
                            rates(message.getSampleCallTrees().getRatesList()),
                            keys(message.getSampleCallTrees().getSplitList()));
            case LIST_MATCHING_TRACES -> query(message.getListMatchingTraces());
            case FIND_SPAN_IDS ->
                    new FindSpanIds(
                            window(message.getFindSpanIds().getExtent()),
                            keys(message.getFindSpanIds().getTracesList()),
                            keys(message.getFindSpanIds().getSpansList()));
            case QUERY_NOT_SET ->
                    throw new IOException(
                            "unsupported diagnosis query; upgrade this querier or live-store");
        };
    }

    static RowsMessages.ListOrphansQuery message(ListOrphans list) {
        return RowsMessages.ListOrphansQuery.newBuilder()
                .setExtent(message(list.window()))
                .setWithRoots(list.withRoots())
                .build();
    }

    static RowsMessages.ReadFragmentsQuery message(ReadFragments read) {
        return RowsMessages.ReadFragmentsQuery.newBuilder()
                .setExtent(message(read.window()))
                .setSplit(read.split().toMessage())
                .setWithErrors(read.withErrors().toMessage())
                .setParents(read.parents().toMessage())
                .build();
    }

    private static RowsMessages.ListSlowRequestsQuery message(ListSlowRequests list) {
        var message =
                RowsMessages.ListSlowRequestsQuery.newBuilder()
                        .setSelection(message(list.selectedTraces()));
        list.slowBuckets()
                .forEach((series, bucket) -> {
                    PageOutput key = new PageOutput();
                    series.write(key);
                    message.addSlowBucketsBuilder()
                            .setSeries(ByteString.copyFrom(key.toByteArray()))
                            .setBucket(bucket);
                });
        return message.build();
    }

    private static RowsMessages.CountTracesQuery message(CountTraces count) {
        return RowsMessages.CountTracesQuery.newBuilder()
                .setSelection(message(count.selectedTraces()))
                .setPlan(message(count.spec()))
                .addAllTests(count.tests())
                .setWithIds(count.withIds())
                .setWithErrorDetails(count.withErrorDetails())
                .build();
    }

    static RowsMessages.CountSpansQuery message(CountSpans count) {
        RowsMessages.CountSpansQuery.Builder message = RowsMessages.CountSpansQuery.newBuilder();
        if (!count.withSharedIds().isEmpty()) {
            message.setWithSharedIds(count.withSharedIds().toMessage());
        }
        return message.setSelection(message(count.selectedTraces()))
                .setPlan(message(count.spec()))
                .setWithCalls(count.withCalls())
                .setShortcutValue(count.shortcut().ordinal())
                .setParents(count.parents().toMessage())
                .build();
    }

    private static RowsMessages.ListMatchingTracesQuery message(ListMatchingTraces list) {
        return RowsMessages.ListMatchingTracesQuery.newBuilder()
                .setSelection(message(list.selectedTraces()))
                .setTest(RowsMessages.ListMatchingTracesQuery.Test.valueOf(list.test().name()))
                .addAllWanted(message(list.wanted()))
                .addAllExcluded(message(list.excluded()))
                .setLimit(list.limit())
                .build();
    }

    private static RowsMessages.Extent message(ReadWindow window) {
        return RowsMessages.Extent.newBuilder()
                .setStartSecond(window.startSecond())
                .setEndSecond(window.endSecond())
                .setReachSeconds(window.marginSeconds())
                .setShare(window.share())
                .setOnlyErrors(window.onlyErrors())
                .setSkipsSuccesses(window.skipsSuccesses())
                .build();
    }

    static RowsMessages.Selection message(SelectedTraces selectedTraces) {
        return RowsMessages.Selection.newBuilder()
                .setExtent(message(selectedTraces.window()))
                .setFilter(selectedTraces.filter())
                .setSplit(selectedTraces.split().toMessage())
                .addAllSelected(message(selectedTraces.selected()))
                .setSplitWeight(selectedTraces.splitWeight())
                .build();
    }

    /** Returns the message of a spec. */
    public static RowsMessages.Plan message(CountSpec spec) {
        return RowsMessages.Plan.newBuilder()
                .setStartSecond(spec.startSecond())
                .setEndSecond(spec.endSecond())
                .setStepSeconds(spec.stepSeconds())
                .addAllKinds(spec.kinds().stream().map(CountKey.Kind::ordinal).toList())
                .build();
    }

    static List<RowsMessages.OfStratum> message(Map<Long, Double> byStratum) {
        return byStratum.entrySet().stream()
                .map(one ->
                        RowsMessages.OfStratum.newBuilder()
                                .setStratum(one.getKey())
                                .setValue(one.getValue())
                                .build())
                .toList();
    }

    static List<Long> message(HashIndex keys) {
        return IntStream.range(0, keys.size()).mapToObj(keys::hash).toList();
    }

    static ListOrphans query(RowsMessages.ListOrphansQuery message) {
        return new ListOrphans(window(message.getExtent()), message.getWithRoots());
    }

    static ReadFragments query(RowsMessages.ReadFragmentsQuery message) {
        return new ReadFragments(
                window(message.getExtent()),
                KeyBloomFilter.of(message.getSplit()),
                KeyBloomFilter.of(message.getWithErrors()),
                KeyBloomFilter.of(message.getParents()));
    }

    private static ListSlowRequests query(RowsMessages.ListSlowRequestsQuery message)
            throws IOException {
        Map<RouteSeriesKey, Integer> buckets = new HashMap<>();
        for (var slow : message.getSlowBucketsList()) {
            buckets.put(
                    RouteSeriesKey.read(new PageInput(slow.getSeries().asReadOnlyByteBuffer())),
                    index(slow.getBucket(), RouteSeries.BUCKETS + 1, "duration bucket"));
        }
        return new ListSlowRequests(selectedTraces(message.getSelection()), buckets);
    }

    private static CountTraces query(RowsMessages.CountTracesQuery message) throws IOException {
        return new CountTraces(
                selectedTraces(message.getSelection()),
                spec(message.getPlan()),
                List.copyOf(message.getTestsList()),
                message.getWithIds(),
                message.getWithErrorDetails());
    }

    static CountSpans query(RowsMessages.CountSpansQuery message) throws IOException {
        return new CountSpans(
                selectedTraces(message.getSelection()),
                spec(message.getPlan()),
                message.getWithCalls(),
                KeyBloomFilter.of(message.getParents()),
                KeyBloomFilter.of(message.getWithSharedIds()),
                switch (message.getShortcut()) {
                    case ROLLUPS -> CountSpans.Shortcut.ROLLUPS;
                    case ONLY_BOUNDARY_SPANS -> CountSpans.Shortcut.ONLY_BOUNDARY_SPANS;
                    case ONLY_ROLLUP -> CountSpans.Shortcut.ONLY_ROLLUP;
                    case NONE, UNRECOGNIZED -> CountSpans.Shortcut.NONE;
                });
    }

    private static ListMatchingTraces query(RowsMessages.ListMatchingTracesQuery message)
            throws IOException {
        if (message.getTest() == RowsMessages.ListMatchingTracesQuery.Test.UNRECOGNIZED) {
            throw new IOException(
                    "unsupported trace condition "
                            + message.getTestValue()
                            + "; upgrade this querier or live-store");
        }
        return new ListMatchingTraces(
                selectedTraces(message.getSelection()),
                ListMatchingTraces.Test.valueOf(message.getTest().name()),
                keys(message.getWantedList()),
                keys(message.getExcludedList()),
                message.getLimit());
    }

    private static ReadWindow window(RowsMessages.Extent message) {
        return new ReadWindow(
                message.getStartSecond(),
                message.getEndSecond(),
                message.getReachSeconds(),
                message.getShare(),
                contentOf(message));
    }

    private static ReadWindow.Content contentOf(RowsMessages.Extent message) {
        if (message.getOnlyErrors()) {
            return ReadWindow.Content.FRAGMENTS_WITH_ERRORS;
        }
        return message.getSkipsSuccesses()
                ? ReadWindow.Content.TRACES_WITH_ERRORS
                : ReadWindow.Content.ALL;
    }

    static SelectedTraces selectedTraces(RowsMessages.Selection message) {
        return new SelectedTraces(
                window(message.getExtent()),
                message.getFilter(),
                KeyBloomFilter.of(message.getSplit()),
                keys(message.getSelectedList()),
                message.getSplitWeight());
    }

    /**
     * Returns the spec of a message.
     *
     * @throws IOException if it is invalid
     */
    public static CountSpec spec(RowsMessages.Plan message) throws IOException {
        CountKey.Kind[] known = CountKey.Kind.values();
        Set<CountKey.Kind> kinds = EnumSet.noneOf(CountKey.Kind.class);
        for (int kind : message.getKindsList()) {
            kinds.add(known[index(kind, known.length, "kind of count")]);
        }
        try {
            return new CountSpec(
                    message.getStartSecond(),
                    message.getEndSecond(),
                    message.getStepSeconds(),
                    kinds);
        } catch (IllegalArgumentException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    static SamplingRates rates(List<RowsMessages.OfStratum> message) {
        Map<Long, Double> rates = new HashMap<>();
        message.forEach(one -> rates.put(one.getStratum(), one.getValue()));
        return new SamplingRates(rates);
    }

    static HashIndex keys(List<Long> message) {
        HashIndex keys = new HashIndex(message.size());
        message.forEach(keys::add);
        return keys;
    }

    /** Returns a received number, which must be from 0 to before {@code count}. */
    static int index(int value, int count, String what) throws IOException {
        if (value < 0 || value >= count) {
            throw new IOException("expected a %s below %d, got %d".formatted(what, count, value));
        }
        return value;
    }
}
