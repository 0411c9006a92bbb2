package io.tempo.querier.api;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.MediaType;

import io.tempo.core.model.TraceId;
import io.tempo.core.tempopb.SearchResponse;
import io.tempo.core.tempopb.SearchTagsV2Response;
import io.tempo.core.tempopb.SearchTagsV2Scope;
import io.tempo.core.traceql.Query;
import io.tempo.core.traceql.Scope;
import io.tempo.core.traceql.TraceQl;
import io.tempo.querier.api.request.ApiException;
import io.tempo.querier.api.request.Parameters;
import io.tempo.querier.api.request.SearchParameters;
import io.tempo.querier.api.text.FreeTextTranslator;
import io.tempo.querier.api.text.KnownAttributes;
import io.tempo.querier.api.text.QueryCorrection;
import io.tempo.querier.api.text.QuerySuggester;
import io.tempo.querier.api.text.QuerySuggester.Alternative;
import io.tempo.querier.api.text.TraceIdText;
import io.tempo.querier.frontend.PartialResultListener;
import io.tempo.querier.frontend.context.Caller;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.TimeUnit;
import java.util.stream.LongStream;

/**
 * Serves {@code /api/query/interpret}, which turns free text into TraceQL, and {@code
 * /api/query/suggest}, which proposes other queries if a query finds nothing. The web UI, the
 * command line and MCP all use these routes.
 */
final class FreeTextApi {

    /** No further alternative is tried after this time: each is a search. */
    private static final Duration SUGGESTION_TIME = Duration.ofSeconds(5);

    /**
     * The most trace IDs taken from a list. Each costs a lookup, and a query may chain about 200
     * operators.
     */
    private static final int MAX_LISTED_IDS = 100;

    private static final String SCAN_LIMIT = "scan_traces=3000000";

    private static final String PARTIAL_NOTE =
            "Similar queries were tried on only a part of the time range.";

    private final SearchApi search;
    private final TagApi tags;
    private final TraceApi traces;
    private final ApiContext api;

    /**
     * The TraceQL query that a free text was translated to.
     *
     * @param query the text itself if it is meant as TraceQL, and then perhaps invalid
     * @param correction a valid query that was probably meant by that
     * @param traceId in hex, if the text names a trace
     * @param traceStartSeconds the unix times of the traces that it names, as far as they exist
     */
    record Interpretation(
            String query,
            List<String> notes,
            Optional<String> correction,
            Optional<String> traceId,
            LongSummaryStatistics traceStartSeconds) {

        static Interpretation of(String query, List<String> notes, Optional<String> correction) {
            return new Interpretation(
                    query, notes, correction, Optional.empty(), new LongSummaryStatistics());
        }
    }

    /** Why a query may have found nothing, and other queries. */
    record Suggestions(List<String> notes, List<Alternative> alternatives) {}

    FreeTextApi(SearchApi search, TagApi tags, TraceApi traces, ApiContext api) {
        this.search = search;
        this.tags = tags;
        this.traces = traces;
        this.api = api;
    }

    HttpResponse interpret(ApiCall call) throws ApiException, InterruptedException {
        Parameters parameters = call.parameters();
        Interpretation meant =
                interpret(parameters.text("text").orElse(""), parameters, call.caller());
        ObjectNode json = JsonNodeFactory.instance.objectNode().put("query", meant.query());
        meant.notes().forEach(json.putArray("notes")::add);
        meant.correction().ifPresent(query -> json.put("correction", query));
        meant.traceId().ifPresent(id -> json.put("traceID", id));
        LongSummaryStatistics starts = meant.traceStartSeconds();
        if (starts.getCount() > 0) {
            json.put("traceStart", starts.getMin()).put("traceEnd", starts.getMax() + 1);
        }
        return HttpResponse.of(MediaType.JSON, json.toString());
    }

    HttpResponse suggest(ApiCall call) throws ApiException, InterruptedException {
        Parameters parameters = call.parameters();
        Suggestions found = suggest(parameters.text("q").orElse("{ }"), parameters, call.caller());
        ObjectNode json = JsonNodeFactory.instance.objectNode();
        found.notes().forEach(json.putArray("notes")::add);
        ArrayNode suggestions = json.putArray("suggestions");
        for (Alternative alternative : found.alternatives()) {
            suggestions
                    .addObject()
                    .put("kind", alternative.kind().name().toLowerCase(Locale.ROOT))
                    .put("query", alternative.query())
                    .put("leftOut", alternative.leftOut())
                    .put("text", alternative.text());
        }
        return HttpResponse.of(MediaType.JSON, json.toString());
    }

    /**
     * Interprets a text.
     *
     * @param range has the time range, as for a search
     */
    Interpretation interpret(String pasted, Parameters range, Caller caller)
            throws ApiException, InterruptedException {
        SearchParameters.checkSize(pasted, api.config());
        String text = FreeTextTranslator.withoutHeading(pasted);
        if (FreeTextTranslator.isQuery(text)) {
            KnownAttributes known = known(QueryCorrection.needsAttributes(text), range, caller);
            return Interpretation.of(text, List.of(), QueryCorrection.of(text, known));
        }
        Optional<Interpretation> listed = ofTraceIds(TraceIdText.listIn(text), caller);
        if (listed.isPresent()) {
            return listed.get();
        }
        for (TraceIdText id : TraceIdText.in(text)) {
            OptionalLong startNanos = traces.startOf(id.id(), caller);
            if (startNanos.isPresent() || id.isCertain()) {
                return ofTraceId(id, startNanos, range, caller);
            }
        }
        FreeTextTranslator typed =
                FreeTextTranslator.of(
                        text, known(FreeTextTranslator.needsAttributes(text), range, caller));
        return Interpretation.of(typed.query(), typed.notes(), Optional.empty());
    }

    /**
     * Interprets a text as trace IDs; empty if none of these traces exists, since they may then be
     * hashes to search for.
     */
    private Optional<Interpretation> ofTraceIds(List<TraceId> ids, Caller caller)
            throws ApiException, InterruptedException {
        if (ids.size() > MAX_LISTED_IDS) {
            throw ApiException.badRequest(
                    "a search takes at most %d trace ids, got %d; 'tempo export' takes any number"
                            .formatted(MAX_LISTED_IDS, ids.size()));
        }
        LongStream.Builder starts = LongStream.builder();
        List<String> missing = new ArrayList<>();
        for (TraceId id : ids) {
            traces.startOf(id, caller).ifPresentOrElse(starts, () -> missing.add(id.toHex()));
        }
        if (missing.size() == ids.size()) {
            return Optional.empty();
        }
        return Optional.of(
                new Interpretation(
                        TraceIdText.queryFor(ids),
                        missing.isEmpty()
                                ? List.of()
                                : List.of("There is no trace " + String.join(", ", missing) + "."),
                        Optional.empty(),
                        Optional.empty(),
                        secondsOf(starts.build())));
    }

    private static LongSummaryStatistics secondsOf(LongStream nanos) {
        return nanos.map(TimeUnit.NANOSECONDS::toSeconds)
                .filter(seconds -> seconds > 0)
                .summaryStatistics();
    }

    private Interpretation ofTraceId(
            TraceIdText id, OptionalLong startNanos, Parameters range, Caller caller)
            throws ApiException, InterruptedException {
        Optional<String> ofHalf = id.lowerHalfQuery();
        if (startNanos.isEmpty() && ofHalf.isPresent() && finds(ofHalf.get(), range, caller)) {
            return Interpretation.of(ofHalf.get(), List.of(), Optional.empty());
        }
        if (startNanos.isEmpty() && finds(id.wordQuery(), range, caller)) {
            String note = "There is no trace " + id.digits() + ", but some spans mention it.";
            return Interpretation.of(id.wordQuery(), List.of(note), Optional.empty());
        }
        return new Interpretation(
                TraceIdText.queryFor(List.of(id.id())),
                List.of(),
                Optional.empty(),
                Optional.of(id.id().toHex()),
                secondsOf(startNanos.stream()));
    }

    /**
     * Tries the alternatives of a query, and returns those that find something. A known attribute
     * in place of an unknown one is proposed in any case.
     */
    Suggestions suggest(String text, Parameters range, Caller caller)
            throws ApiException, InterruptedException {
        SearchParameters.checkSize(text, api.config());
        Query query = TraceQl.parseAndValidate(text);
        Instant deadline = api.clock().instant().plus(SUGGESTION_TIME);
        SearchTagsV2Response names = names(range, caller);
        QuerySuggester alternatives = new QuerySuggester(query, known(names));
        List<String> notes = new ArrayList<>();
        // An attribute that is not listed may be in the data that was not read.
        if (names.getMetrics().getCompletedJobs() == names.getMetrics().getTotalJobs()) {
            notes.addAll(alternatives.notes());
        }
        List<Alternative> found = new ArrayList<>();
        for (Alternative alternative : alternatives.all()) {
            if (api.clock().instant().isAfter(deadline)) {
                notes.add("There was no time to try all similar queries.");
                break;
            }
            SearchResponse reply = first(withScanLimit(alternative.query()), range, caller);
            if (reply.getTracesCount() > 0) {
                found.add(alternative);
            } else if (reply.getMetrics().getCompletedJobs() < reply.getMetrics().getTotalJobs()
                    && !notes.contains(PARTIAL_NOTE)) {
                notes.add(PARTIAL_NOTE);
            }
        }
        if (found.stream().noneMatch(FreeTextApi::hasKnownAttribute)) {
            alternatives.all().stream()
                    .filter(FreeTextApi::hasKnownAttribute)
                    .findFirst()
                    .ifPresent(found::addFirst);
        }
        return new Suggestions(notes, found);
    }

    /**
     * Adds a scan limit to a query, since an alternative that finds nothing would otherwise scan
     * the whole time range.
     */
    private static String withScanLimit(String query) {
        return TraceQl.parse(query).hints().list().isEmpty()
                ? query + " with (" + SCAN_LIMIT + ')'
                : query.substring(0, query.lastIndexOf(')')) + ", " + SCAN_LIMIT + ')';
    }

    private static boolean hasKnownAttribute(Alternative alternative) {
        return alternative.kind() == QuerySuggester.Kind.KNOWN_ATTRIBUTE;
    }

    private boolean finds(String query, Parameters range, Caller caller)
            throws ApiException, InterruptedException {
        return first(query, range, caller).getTracesCount() > 0;
    }

    private SearchResponse first(String query, Parameters range, Caller caller)
            throws ApiException, InterruptedException {
        Parameters first = range.timeRange().with("q", query).with("limit", 1);
        return search.search(first, caller.auxiliary(), PartialResultListener.unwanted());
    }

    private KnownAttributes known(boolean areNeeded, Parameters range, Caller caller)
            throws ApiException, InterruptedException {
        return areNeeded ? known(names(range, caller)) : KnownAttributes.NONE;
    }

    private SearchTagsV2Response names(Parameters range, Caller caller)
            throws ApiException, InterruptedException {
        return tags.namesV2(
                range.timeRange(), caller.auxiliary(), PartialResultListener.unwanted());
    }

    private static KnownAttributes known(SearchTagsV2Response all) {
        Map<Scope, List<String>> keys = new EnumMap<>(Scope.class);
        for (SearchTagsV2Scope names : all.getScopesList()) {
            for (Scope scope : Scope.values()) {
                if (scope.word().equals(names.getName())) {
                    keys.put(scope, names.getTagsList());
                }
            }
        }
        return new KnownAttributes(keys);
    }
}
