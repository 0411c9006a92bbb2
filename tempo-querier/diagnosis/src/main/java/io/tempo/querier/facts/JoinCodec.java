package io.tempo.querier.facts;

import io.tempo.core.jobs.RowsMessages;
import io.tempo.querier.facts.scan.KeyBloomFilter;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/** Converts a {@link JoinQuery} and its result to and from the messages of {@code rows.proto}. */
public final class JoinCodec {

    private JoinCodec() {}

    /** Returns the message of a query. */
    public static RowsMessages.JoinQuery encode(JoinQuery<?> query) {
        RowsMessages.JoinQuery.Builder message = RowsMessages.JoinQuery.newBuilder();
        switch (query) {
            case FindSplitTraces find ->
                    message.getFindSplitTracesBuilder()
                            .setOfSources(FactQueryCodec.message(find.ofSources()))
                            .setMaxRows(find.maxRows());
            case CountSplitTraces count ->
                    message.getCountSplitTracesBuilder()
                            .setOfSources(FactQueryCodec.message(count.ofSources()))
                            .setSelection(FactQueryCodec.message(count.selectedTraces()))
                            .addAllSkipped(FactQueryCodec.message(count.skipped()))
                            .setPlan(FactQueryCodec.message(count.spec()))
                            .setWithErrorDetails(count.withErrorDetails());
            case SelectSplitTraces select -> message.setSelectSplitTraces(message(select));
            case CountCalls count ->
                    message.getCountCallsBuilder()
                            .setOfSources(FactQueryCodec.message(count.ofSources()));
        }
        return message.build();
    }

    private static RowsMessages.SelectSplitTracesQuery message(SelectSplitTraces select) {
        var message =
                RowsMessages.SelectSplitTracesQuery.newBuilder()
                        .setOfSources(FactQueryCodec.message(select.ofSources()))
                        .setSelection(FactQueryCodec.message(select.selectedTraces()))
                        .addAllSkipped(FactQueryCodec.message(select.skipped()))
                        .setLimit(select.limit());
        switch (select.wanted()) {
            case SelectSplitTraces.Unsure _ ->
                    message.setUnsure(
                            RowsMessages.SelectSplitTracesQuery.Unsure.getDefaultInstance());
            case SelectSplitTraces.WithKeys wanted ->
                    message.getWithKeysBuilder().addAllKeys(FactQueryCodec.message(wanted.keys()));
            case SelectSplitTraces.WithErrors wanted ->
                    message.getWithErrorsBuilder()
                            .addAllErrors(FactQueryCodec.message(wanted.errors()))
                            .addAllExcluded(FactQueryCodec.message(wanted.excluded()));
            case SelectSplitTraces.Sampled wanted ->
                    message.getSampledBuilder()
                            .addAllRates(FactQueryCodec.message(wanted.rates().byStratum()))
                            .setPlan(FactQueryCodec.message(wanted.spec()))
                            .setHaveRandomIds(wanted.haveRandomIds());
        }
        return message.build();
    }

    /**
     * Returns the query of a message.
     *
     * @throws IOException if it is invalid, or a query of a later release
     */
    public static JoinQuery<?> decode(RowsMessages.JoinQuery message) throws IOException {
        return switch (message.getQueryCase()) {
            case FIND_SPLIT_TRACES ->
                    new FindSplitTraces(
                            FactQueryCodec.query(message.getFindSplitTraces().getOfSources()),
                            message.getFindSplitTraces().getMaxRows());
            case COUNT_SPLIT_TRACES -> {
                var count = message.getCountSplitTraces();
                yield new CountSplitTraces(
                        FactQueryCodec.query(count.getOfSources()),
                        FactQueryCodec.selectedTraces(count.getSelection()),
                        FactQueryCodec.keys(count.getSkippedList()),
                        FactQueryCodec.spec(count.getPlan()),
                        count.getWithErrorDetails());
            }
            case SELECT_SPLIT_TRACES -> {
                var select = message.getSelectSplitTraces();
                yield new SelectSplitTraces(
                        FactQueryCodec.query(select.getOfSources()),
                        FactQueryCodec.selectedTraces(select.getSelection()),
                        FactQueryCodec.keys(select.getSkippedList()),
                        wanted(select),
                        select.getLimit());
            }
            case COUNT_CALLS ->
                    new CountCalls(FactQueryCodec.query(message.getCountCalls().getOfSources()));
            case QUERY_NOT_SET ->
                    throw new IOException("unsupported join query; upgrade this querier");
        };
    }

    private static SelectSplitTraces.Wanted wanted(RowsMessages.SelectSplitTracesQuery message)
            throws IOException {
        return switch (message.getWantedCase()) {
            case UNSURE -> new SelectSplitTraces.Unsure();
            case WITH_KEYS ->
                    new SelectSplitTraces.WithKeys(
                            FactQueryCodec.keys(message.getWithKeys().getKeysList()));
            case WITH_ERRORS ->
                    new SelectSplitTraces.WithErrors(
                            FactQueryCodec.keys(message.getWithErrors().getErrorsList()),
                            FactQueryCodec.keys(message.getWithErrors().getExcludedList()));
            case SAMPLED ->
                    new SelectSplitTraces.Sampled(
                            FactQueryCodec.rates(message.getSampled().getRatesList()),
                            FactQueryCodec.spec(message.getSampled().getPlan()),
                            message.getSampled().getHaveRandomIds());
            case WANTED_NOT_SET ->
                    throw new IOException(
                            "unsupported trace selection in a join query; upgrade this querier");
        };
    }

    /** Returns the message of a result. */
    public static RowsMessages.JoinResult encode(JoinResult result) {
        RowsMessages.JoinResult.Builder message = RowsMessages.JoinResult.newBuilder();
        switch (result) {
            case FindSplitTraces.Result found -> {
                var fields = message.getFindSplitTracesBuilder().setRows(found.rows());
                found.orphans().map(JoinCodec::message).ifPresent(fields::setOrphans);
            }
            case TraceCounts counts -> message.setCountSplitTraces(counts.toMessage());
            case SelectSplitTraces.Result selected -> {
                var fields = message.getSelectSplitTracesBuilder().setIsCut(selected.isCut());
                for (SelectSplitTraces.Fragments fragments : selected.bySource()) {
                    fields.addBySourceBuilder()
                            .setSource(fragments.source())
                            .setRows(FactResultCodec.packed(fragments.facts()::write));
                }
            }
            case CountCalls.Result counts ->
                    message.getCountCallsBuilder()
                            .setSpans(FactResultCodec.packed(counts.spans()))
                            .setCalls(counts.calls().toMessage());
        }
        return message.build();
    }

    private static RowsMessages.Orphans message(OrphanSpans orphans) {
        return RowsMessages.Orphans.newBuilder()
                .setTraces(orphans.traces().toMessage())
                .setWithErrors(orphans.withErrors().toMessage())
                .setParents(orphans.parents().toMessage())
                .setCount(orphans.count())
                .setWithRandomIds(orphans.withRandomIds())
                .setRepeats(orphans.repeats())
                .build();
    }

    /**
     * Returns the result of a message.
     *
     * @throws IOException if it is invalid
     */
    public static JoinResult decode(RowsMessages.JoinResult message) throws IOException {
        return switch (message.getResultCase()) {
            case FIND_SPLIT_TRACES -> {
                var found = message.getFindSplitTraces();
                yield new FindSplitTraces.Result(
                        found.getRows(),
                        found.hasOrphans()
                                ? Optional.of(orphans(found.getOrphans()))
                                : Optional.empty());
            }
            case COUNT_SPLIT_TRACES -> TraceCounts.of(message.getCountSplitTraces());
            case SELECT_SPLIT_TRACES -> {
                List<SelectSplitTraces.Fragments> bySource = new ArrayList<>();
                for (var one : message.getSelectSplitTraces().getBySourceList()) {
                    bySource.add(
                            new SelectSplitTraces.Fragments(
                                    one.getSource(), FactResultCodec.traces(one.getRows())));
                }
                yield new SelectSplitTraces.Result(
                        bySource, message.getSelectSplitTraces().getIsCut());
            }
            case COUNT_CALLS ->
                    new CountCalls.Result(
                            FactResultCodec.counts(message.getCountCalls().getSpans()),
                            CallCounts.of(message.getCountCalls().getCalls()));
            case RESULT_NOT_SET ->
                    throw new IOException("unsupported join result; upgrade this query-frontend");
        };
    }

    private static OrphanSpans orphans(RowsMessages.Orphans message) {
        return new OrphanSpans(
                KeyBloomFilter.of(message.getTraces()),
                KeyBloomFilter.of(message.getWithErrors()),
                KeyBloomFilter.of(message.getParents()),
                message.getCount(),
                message.getWithRandomIds(),
                message.getRepeats());
    }
}
