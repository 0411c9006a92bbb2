package io.tempo.querier.api.request;

import io.tempo.core.config.QueryFrontendConfig;
import io.tempo.core.search.Logfmt;
import io.tempo.querier.frontend.SearchPage;

import java.time.Duration;
import java.time.Instant;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalLong;

/**
 * What {@code /api/search} is asked.
 *
 * @param query TraceQL; empty if the search is by tags, or by nothing at all
 * @param tags tags that must be there
 * @param minDuration of the trace
 * @param maxDuration of the trace
 * @param limit traces
 * @param spansPerSpanSet spans shown of each span set
 * @param cursor of an earlier answer, after which traces are to have arrived; 0 to get the first;
 *     empty if none is wanted
 * @param page empty if the client does not ask for pages
 */
public record SearchParameters(
        Optional<String> query,
        Map<String, String> tags,
        Optional<Duration> minDuration,
        Optional<Duration> maxDuration,
        int limit,
        int spansPerSpanSet,
        OptionalLong cursor,
        TimeWindow window,
        Optional<PageToken> page) {

    public static final String CURSOR = "cursor";

    private static final int DEFAULT_SPANS_PER_SPAN_SET = 3;

    /**
     * Reads and checks the parameters.
     *
     * @param maxDuration the longest time range of the tenant; zero for any
     */
    public static SearchParameters parse(
            Parameters parameters, QueryFrontendConfig config, Duration maxDuration, Instant now)
            throws ApiException {
        QueryFrontendConfig.Search search = config.search();
        Optional<String> query = parameters.text("q");
        Optional<String> tagText = parameters.text("tags");
        if (query.isPresent() && tagText.isPresent()) {
            throw ApiException.badRequest(
                    "q and tags cannot be used together: give one of them");
        }
        if (query.isPresent()) {
            checkSize(query.get(), config);
        }
        Optional<Duration> min = Optional.empty();
        Optional<Duration> max = Optional.empty();
        if (query.isEmpty()) {
            min = parameters.duration("minDuration");
            max = parameters.duration("maxDuration");
            if (min.isPresent() && max.isPresent() && min.get().compareTo(max.get()) > 0) {
                throw ApiException.badRequest(
                        "invalid maxDuration: it is shorter than minDuration");
            }
        }
        OptionalLong cursor =
                parameters.text(CURSOR).isEmpty()
                        ? OptionalLong.empty()
                        : OptionalLong.of(parameters.number(CURSOR, Long.MAX_VALUE, 0));
        Optional<String> pageText = parameters.text(PageToken.PARAMETER);
        if (pageText.isPresent() && cursor.isPresent()) {
            throw ApiException.badRequest(
                    "page and cursor cannot be used together: give one of them");
        }
        Map<String, String> tags = tags(tagText);
        int question = Objects.hash(query.orElse(""), tags, min, max);
        SearchPage page = SearchPage.FIRST;
        TimeWindow window;
        if (pageText.isPresent() && !pageText.get().equals(PageToken.FIRST)) {
            PageToken token = PageToken.parse(pageText.get(), question);
            page = token.page();
            window =
                    TimeWindow.checked(
                            token.window().startSeconds(),
                            token.window().endSeconds(),
                            config,
                            maxDuration);
        } else if (cursor.orElse(0) > 0 && !TimeWindow.isGiven(parameters)) {
            // What has just arrived may be of any time.
            window = TimeWindow.ALL;
        } else {
            window = TimeWindow.parse(parameters, config, maxDuration, now);
        }
        return new SearchParameters(
                query,
                tags,
                min,
                max,
                limit(parameters, search),
                spansPerSpanSet(parameters, search),
                cursor,
                window,
                pageText.isPresent()
                        ? Optional.of(new PageToken(question, window, page))
                        : Optional.empty());
    }

    private static Map<String, String> tags(Optional<String> text) throws ApiException {
        try {
            return text.isPresent() ? Logfmt.parse(text.get()) : Map.of();
        } catch (IllegalArgumentException e) {
            throw ApiException.badRequest("invalid tags: " + e.getMessage());
        }
    }

    /** Refuses a query text that is longer than the limit. */
    public static void checkSize(String query, QueryFrontendConfig config) throws ApiException {
        int most = config.maxQueryExpressionSizeBytes();
        if (most > 0 && query.length() > most) {
            throw ApiException.badRequest(
                    "the TraceQL query is "
                            + query.length()
                            + " bytes long: at most "
                            + most
                            + " are accepted (max_query_expression_size_bytes)");
        }
    }

    private static int limit(Parameters parameters, QueryFrontendConfig.Search search)
            throws ApiException {
        long limit = parameters.number("limit", 0xFFFFFFFFL, search.defaultResultLimit());
        if (limit == 0) {
            throw ApiException.badRequest("invalid limit: expected at least 1, got 0");
        }
        if (search.maxResultLimit() > 0 && limit > search.maxResultLimit()) {
            throw ApiException.badRequest(
                    "invalid limit: at most "
                            + search.maxResultLimit()
                            + " results are given (search.max_result_limit), got "
                            + limit);
        }
        return (int) Math.min(limit, Integer.MAX_VALUE);
    }

    private static int spansPerSpanSet(Parameters parameters, QueryFrontendConfig.Search search)
            throws ApiException {
        long spans = parameters.number("spss", 0xFFFFFFFFL, search.defaultSpansPerSpanSet());
        if (search.maxSpansPerSpanSet() > 0 && spans > search.maxSpansPerSpanSet()) {
            throw ApiException.badRequest(
                    "invalid spss: at most "
                            + search.maxSpansPerSpanSet()
                            + " spans of a trace are given (search.max_spans_per_span_set), got "
                            + spans);
        }
        return spans == 0 ? DEFAULT_SPANS_PER_SPAN_SET : (int) Math.min(spans, Integer.MAX_VALUE);
    }
}
