package io.tempo.querier.facts;

import com.google.protobuf.ByteString;
import com.google.protobuf.UnsafeByteOperations;

import io.tempo.core.counts.CountTable;
import io.tempo.core.facts.PackedColumns;
import io.tempo.core.facts.RouteSeries;
import io.tempo.core.facts.SpanFacts;
import io.tempo.core.facts.TraceFacts;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.jobs.RowsMessages;

import java.io.IOException;
import java.util.function.Consumer;

/**
 * Converts a {@link FactResult} to and from the messages of {@code rows.proto}. Each query has a
 * result message of its own, so a change to one leaves the others compatible.
 */
public final class FactResultCodec {

    private static final int MAX_COLUMNS = 64;

    private final FactResult empty = new FactResult.Builder().build();
    private CountTable counts = empty.countTable();
    private ErrorCounts errors = empty.errors();
    private CallCounts calls = empty.calls();
    private StratumSizes strata = empty.strata();
    private RouteSeries routes = empty.routes();
    private TraceFacts fragments = empty.fragments();
    private SpanFacts spans = empty.spans();
    private PackedColumns list = empty.list();

    private FactResultCodec() {}

    /** Returns the message with the fields that a query has filled. */
    public static RowsMessages.Result encode(FactQuery query, FactResult facts) {
        RowsMessages.Result.Builder message = RowsMessages.Result.newBuilder();
        switch (query) {
            case FindSpansWithoutFacts _ ->
                    message.getFindSpansWithoutRowsBuilder().setBatches(listOf(facts));
            case ListOrphans _ -> message.getListOrphansBuilder().setOrphans(listOf(facts));
            case ReadFragments _ ->
                    message.getReadFragmentsBuilder()
                            .setFragments(packed(facts.fragments()::write));
            case SumStoredCounts _ ->
                    message.getSumStoredCountsBuilder().setCounts(packed(facts.countTable()));
            case CountRoutes _ ->
                    message.getCountRoutesBuilder().setRoutes(packed(facts.routes()::write));
            case ListSlowRequests _ ->
                    message.getListSlowRequestsBuilder()
                            .setTraces(packed(facts.fragments()::write))
                            .setRequests(listOf(facts));
            case CountTraces _ ->
                    message.getCountTracesBuilder()
                            .setCounts(packed(facts.countTable()))
                            .setErrors(facts.errors().toMessage())
                            .setStrata(facts.strata().toMessage())
                            .setTestedFragments(listOf(facts));
            case CountSpans _ ->
                    message.getCountSpansBuilder()
                            .setCounts(packed(facts.countTable()))
                            .setCalls(facts.calls().toMessage())
                            .setFragments(packed(facts.fragments()::write));
            case SampleCallTrees _ ->
                    message.getSampleCallTreesBuilder()
                            .setTraces(packed(facts.fragments()::write))
                            .setSpans(packed(facts.spans()::write))
                            .setIds(listOf(facts));
            case ListMatchingTraces _ ->
                    message.getListMatchingTracesBuilder().setTraces(listOf(facts));
            case FindSpanIds _ -> message.getFindSpanIdsBuilder().setSpans(listOf(facts));
        }
        return message.build();
    }

    /**
     * Returns the result of a message.
     *
     * @throws IOException if it is invalid
     */
    public static FactResult decode(RowsMessages.Result message) throws IOException {
        return new FactResultCodec().read(message);
    }

    private FactResult read(RowsMessages.Result message) throws IOException {
        switch (message.getResultCase()) {
            case FIND_SPANS_WITHOUT_ROWS ->
                    list = table(message.getFindSpansWithoutRows().getBatches());
            case LIST_ORPHANS -> list = table(message.getListOrphans().getOrphans());
            case READ_FRAGMENTS -> fragments = traces(message.getReadFragments().getFragments());
            case SUM_STORED_COUNTS -> counts = counts(message.getSumStoredCounts().getCounts());
            case COUNT_ROUTES ->
                    routes = RouteSeries.read(input(message.getCountRoutes().getRoutes()));
            case LIST_SLOW_REQUESTS -> {
                fragments = traces(message.getListSlowRequests().getTraces());
                list = table(message.getListSlowRequests().getRequests());
            }
            case COUNT_TRACES -> {
                counts = counts(message.getCountTraces().getCounts());
                errors = ErrorCounts.of(message.getCountTraces().getErrors());
                strata = StratumSizes.of(message.getCountTraces().getStrata());
                list = table(message.getCountTraces().getTestedFragments());
            }
            case COUNT_SPANS -> {
                counts = counts(message.getCountSpans().getCounts());
                calls = CallCounts.of(message.getCountSpans().getCalls());
                fragments = traces(message.getCountSpans().getFragments());
            }
            case SAMPLE_CALL_TREES -> {
                fragments = traces(message.getSampleCallTrees().getTraces());
                spans = SpanFacts.read(input(message.getSampleCallTrees().getSpans()));
                list = table(message.getSampleCallTrees().getIds());
            }
            case LIST_MATCHING_TRACES -> list = table(message.getListMatchingTraces().getTraces());
            case FIND_SPAN_IDS -> list = table(message.getFindSpanIds().getSpans());
            case RESULT_NOT_SET ->
                    throw new IOException(
                            "unsupported result of a diagnosis job; upgrade this process");
        }
        return new FactResult(counts, errors, calls, strata, routes, fragments, spans, list);
    }

    private static RowsMessages.Table listOf(FactResult facts) {
        return RowsMessages.Table.newBuilder()
                .setColumns(FactResult.LIST_COLUMNS)
                .setCells(packed(facts.list()::write))
                .build();
    }

    private static PackedColumns table(RowsMessages.Table message) throws IOException {
        int columns = message.getColumns();
        if (columns < FactResult.LIST_COLUMNS || columns > MAX_COLUMNS) {
            throw new IOException(
                    "expected a table of %d to %d columns, got %d"
                            .formatted(FactResult.LIST_COLUMNS, MAX_COLUMNS, columns));
        }
        return PackedColumns.read(input(message.getCells()), columns);
    }

    static ByteString packed(Consumer<PageOutput> writer) {
        PageOutput out = new PageOutput();
        writer.accept(out);
        return UnsafeByteOperations.unsafeWrap(out.toByteArray());
    }

    static ByteString packed(CountTable counts) {
        return UnsafeByteOperations.unsafeWrap(counts.toBytes());
    }

    static CountTable counts(ByteString packed) throws IOException {
        return CountTable.fromBytes(packed.asReadOnlyByteBuffer());
    }

    static TraceFacts traces(ByteString packed) throws IOException {
        return TraceFacts.read(input(packed));
    }

    private static PageInput input(ByteString packed) {
        return new PageInput(packed.asReadOnlyByteBuffer());
    }
}
