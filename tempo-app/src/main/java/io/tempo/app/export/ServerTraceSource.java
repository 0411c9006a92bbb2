package io.tempo.app.export;

import com.google.common.collect.Range;

import io.tempo.app.client.ApiRequest;
import io.tempo.app.client.TempoApiClient;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.CommandWarnings;
import io.tempo.app.terminal.TimeRange;
import io.tempo.core.model.TraceId;
import io.tempo.core.search.TraceOrder;
import io.tempo.core.traceql.Query;
import io.tempo.core.traceql.TraceQl;

import java.io.IOException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.SequencedSet;

/**
 * Exports the matching traces of a time range from a running server. It searches for them page by
 * page, and fetches them by their IDs.
 *
 * @param query the query, whose hints are removed since they may sample or limit a search
 * @param pageSize the limit of each search
 */
record ServerTraceSource(
        TempoApiClient api,
        Query query,
        Range<Instant> range,
        int pageSize,
        CommandWarnings notices)
        implements ExportSource {

    private static final int PAGE_SIZE = 1000;
    private static final String FIRST_PAGE = "first";

    /**
     * How many exported IDs are remembered. A trace that gets spans during the export can reappear
     * on a later page.
     */
    private static final int MAX_REMEMBERED_IDS = 100_000;

    ServerTraceSource(
            TempoApiClient api, Query query, Range<Instant> range, CommandWarnings notices) {
        this(api, query, range, PAGE_SIZE, notices);
    }

    @Override
    public void read(TraceOutput output) throws IOException, CommandFailedException {
        SequencedSet<TraceId> found = new LinkedHashSet<>();
        List<TraceId> waiting = new ArrayList<>();
        long fetched = 0;
        String page = FIRST_PAGE;
        int limit = pageSize;
        while (page != null) {
            SearchResponse response = search(wholeTraceQuery(), page, limit);
            for (SearchResponse.Trace trace : response.traces()) {
                if (trace.startsIn(range) && found.add(trace.id())) {
                    waiting.add(trace.id());
                }
            }
            if (response.nextPage() == null
                    && page.equals(FIRST_PAGE)
                    && response.traces().size() >= limit) {
                // Tempo has no pagination, so one search must return all traces.
                limit = Math.multiplyExact(limit, 2);
            } else {
                page = response.nextPage();
                while (found.size() > MAX_REMEMBERED_IDS) {
                    found.removeFirst();
                }
            }
            // The more IDs are sorted together, the less often the server reads each Parquet page.
            if (page == null || waiting.size() >= Math.min(fetched, MAX_REMEMBERED_IDS)) {
                new ServerTraceFetcher(api, waiting, notices).read(output);
                fetched += waiting.size();
                waiting.clear();
            }
        }
    }

    /**
     * Writes a uniform sample of the traces.
     *
     * @return the sample's share of all traces, from 0 to 1
     */
    double readSample(int traces, TraceOutput output) throws IOException, CommandFailedException {
        SequencedSet<TraceId> sample = new LinkedHashSet<>();
        String page = FIRST_PAGE;
        double reached = 0;
        while (page != null && sample.size() <= traces) {
            SearchResponse response =
                    search(wholeTraceQuery() + " with (order=\"random\")", page, pageSize);
            page = response.nextPage();
            for (SearchResponse.Trace trace : response.traces()) {
                // Tempo ignores the hint, and returns the traces that it finds first.
                if (TraceOrder.shareUpTo(trace.id()) < reached) {
                    throw new CommandFailedException(
                            "this server cannot draw a uniform sample: read its storage, with"
                                    + " --config.file or the --storage options");
                }
                reached = TraceOrder.shareUpTo(trace.id());
                if (trace.startsIn(range) && sample.size() <= traces) {
                    sample.add(trace.id());
                }
            }
        }
        // The first trace beyond the sample tells how much of all IDs the sample covers.
        double share = sample.size() > traces ? TraceOrder.shareUpTo(sample.removeLast()) : 1;
        new ServerTraceFetcher(api, sample, notices).read(output);
        return share;
    }

    /** The fields of a search response that an export needs. */
    record SearchResponse(List<Trace> traces, String nextPage) {
        record Trace(String traceID, long startTimeUnixNano) {
            TraceId id() {
                return TraceId.fromHex(traceID);
            }

            boolean startsIn(Range<Instant> range) {
                return range.contains(Instant.ofEpochSecond(0, startTimeUnixNano));
            }
        }
    }

    private SearchResponse search(String text, String page, int limit)
            throws CommandFailedException {
        TempoApiClient.Answer answer =
                api.get(
                        new ApiRequest("api", "search")
                                .with("q", text)
                                .with(TimeRange.holding(range))
                                .with("limit", limit)
                                .with("spss", 1)
                                .with("page", page));
        answer.announced().missing().forEach(notices::partial);
        return answer.as(SearchResponse.class);
    }

    /**
     * Returns the query in a form that is evaluated on whole traces. A plain span filter sees only
     * the fragments in the time range, and would miss a matching span that comes later. An
     * aggregate makes the server join the fragments.
     */
    private String wholeTraceQuery() {
        String text = query.body().text();
        return text.equals(TraceQl.parse("{ }").text()) ? "{ }" : text + " | count() > 0";
    }
}
