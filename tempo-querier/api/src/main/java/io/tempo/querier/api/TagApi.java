package io.tempo.querier.api;

import com.linecorp.armeria.common.HttpResponse;

import io.tempo.core.model.AttributeScope;
import io.tempo.core.search.Caveats;
import io.tempo.core.search.TagNames;
import io.tempo.core.search.TagValues;
import io.tempo.core.search.TypedValue;
import io.tempo.core.tempopb.MetadataMetrics;
import io.tempo.core.tempopb.SearchTagValuesResponse;
import io.tempo.core.tempopb.SearchTagValuesV2Response;
import io.tempo.core.tempopb.SearchTagsResponse;
import io.tempo.core.tempopb.SearchTagsV2Response;
import io.tempo.core.tempopb.SearchTagsV2Scope;
import io.tempo.core.traceql.AttributeOrigin;
import io.tempo.core.traceql.FieldExpression;
import io.tempo.core.traceql.TagQuery;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.TraceQlException;
import io.tempo.querier.api.request.ApiException;
import io.tempo.querier.api.request.Parameters;
import io.tempo.querier.api.request.SearchParameters;
import io.tempo.querier.api.request.TimeWindow;
import io.tempo.querier.api.response.LlmFormat;
import io.tempo.querier.frontend.PartialResultListener;
import io.tempo.querier.frontend.QueryFrontend.TagAnswer;
import io.tempo.querier.frontend.context.Caller;
import io.tempo.querier.frontend.context.QueryContext.Operation;
import io.tempo.querier.frontend.context.QueryWorkStats;
import io.tempo.querier.job.SpanFilter;
import io.tempo.querier.job.TagNamesTask;
import io.tempo.querier.job.TagValuesTask;

import java.util.EnumSet;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.function.Function;

/** Names and values of tags: {@code /api/search/tag…} and {@code /api/v2/search/tag…}. */
final class TagApi {

    /** The parameter that names the tag whose values are asked for. */
    static final String TAG = "tagName";

    private static final String INTRINSIC = "intrinsic";
    private static final String NONE = "none";

    private final ApiContext api;

    TagApi(ApiContext api) {
        this.api = api;
    }

    // ---- names ----

    /** Names, in one list. */
    SearchTagsResponse namesV1(
            Parameters parameters, Caller caller, PartialResultListener<SearchTagsResponse> partial)
            throws ApiException, InterruptedException {
        String scope = scope(parameters);
        int limit = limit(parameters);
        if (scope.equals(INTRINSIC)) {
            return namesV1(Map.of(), TagNames.INTRINSICS, limit).build();
        }
        Function<TagAnswer<TagNames>, SearchTagsResponse> message =
                found ->
                        namesV1(found.found().names(), List.of(), limit)
                                .setMetrics(metrics(found.work()))
                                .build();
        SearchTagsResponse names = names(parameters, caller, scope, SpanFilter.ALL, message, partial);
        if (limit > 0 && names.getTagNamesCount() == limit) {
            caller.report(Caveats.LIMIT_REACHED);
        }
        return names;
    }

    private static SearchTagsResponse.Builder namesV1(
            Map<AttributeScope, List<String>> found, List<String> more, int limit) {
        Set<String> names = new TreeSet<>(more);
        found.values().forEach(names::addAll);
        return SearchTagsResponse.newBuilder()
                .addAllTagNames(names.stream().limit(limit == 0 ? Long.MAX_VALUE : limit).toList())
                .setMetrics(MetadataMetrics.getDefaultInstance());
    }

    /** Names by scope. */
    SearchTagsV2Response namesV2(
            Parameters parameters, Caller caller, PartialResultListener<SearchTagsV2Response> partial)
            throws ApiException, InterruptedException {
        String scope = scope(parameters);
        if (scope.equals(INTRINSIC)) {
            return namesV2(Map.of(), true).build();
        }
        Function<TagAnswer<TagNames>, SearchTagsV2Response> message =
                found ->
                        namesV2(found.found().names(), scope.equals(NONE))
                                .setMetrics(metrics(found.work()))
                                .build();
        return names(parameters, caller, scope, filter(parameters, caller), message, partial);
    }

    private static SearchTagsV2Response.Builder namesV2(
            Map<AttributeScope, List<String>> found, boolean intrinsics) {
        SearchTagsV2Response.Builder response =
                SearchTagsV2Response.newBuilder().setMetrics(MetadataMetrics.getDefaultInstance());
        found.forEach(
                (scope, names) -> {
                    if (!names.isEmpty()) {
                        response.addScopes(
                                SearchTagsV2Scope.newBuilder()
                                        .setName(scope.name().toLowerCase(Locale.ROOT))
                                        .addAllTags(names));
                    }
                });
        if (intrinsics) {
            response.addScopes(
                    SearchTagsV2Scope.newBuilder()
                            .setName(INTRINSIC)
                            .addAllTags(TagNames.INTRINSICS));
        }
        return response;
    }

    private <M> M names(
            Parameters parameters,
            Caller caller,
            String scope,
            SpanFilter filter,
            Function<TagAnswer<TagNames>, M> message,
            PartialResultListener<M> partial)
            throws ApiException, InterruptedException {
        EnumSet<AttributeScope> scopes =
                scope.equals(NONE)
                        ? EnumSet.allOf(AttributeScope.class)
                        : EnumSet.of(AttributeScope.valueOf(scope.toUpperCase(Locale.ROOT)));
        TimeWindow window = window(parameters, caller);
        var task =
                new TagNamesTask(
                        scopes,
                        filter,
                        limit(parameters),
                        api.limits(caller).maxBytesPerTagValues(),
                        window.startNanos(),
                        window.endNanos(),
                        parameters.usesIndex());
        var query =
                api.query(caller, Operation.METADATA, "tag names " + scope + ' ' + filter.text());
        var answer = api.frontend().tagNames(query, task, partial.from(message));
        return message.apply(answer);
    }

    // ---- values ----

    HttpResponse valuesV2(ApiCall call) throws Exception {
        SearchTagValuesV2Response reply =
                valuesV2(call.parameters(), call.caller(), PartialResultListener.unwanted());
        return LlmFormat.isAskedFor(call.request().headers())
                ? LlmFormat.response(LlmFormat.tagValues(reply))
                : call.format().response(reply);
    }

    /** Values as text, of spans and resources together. */
    SearchTagValuesResponse valuesV1(
            Parameters parameters, Caller caller, PartialResultListener<SearchTagValuesResponse> partial)
            throws ApiException, InterruptedException {
        Function<TagAnswer<TagValues>, SearchTagValuesResponse> message =
                found ->
                        SearchTagValuesResponse.newBuilder()
                                .addAllTagValues(found.found().texts())
                                .setMetrics(metrics(found.work()))
                                .build();
        FieldExpression.Field field = TagValues.unscopedField(parameters.text(TAG).orElse(""));
        return values(parameters, caller, field, SpanFilter.ALL, message, partial);
    }

    /** Values with their types. */
    SearchTagValuesV2Response valuesV2(
            Parameters parameters, Caller caller, PartialResultListener<SearchTagValuesV2Response> partial)
            throws ApiException, InterruptedException {
        String tag = parameters.text(TAG).orElse("");
        FieldExpression.Field field;
        try {
            field = TraceQl.parseAttribute(tag);
        } catch (TraceQlException e) {
            throw ApiException.badRequest(
                    "invalid tag name " + Parameters.quoted(tag) + ": " + e.getMessage());
        }
        // The value of a trace may be on a span that the filter does not match, and in another fragment.
        SpanFilter filter = field.origin() == AttributeOrigin.TRACE ? SpanFilter.ALL : filter(parameters, caller);
        return values(parameters, caller, field, filter, TagApi::typed, partial);
    }

    private static SearchTagValuesV2Response typed(TagAnswer<TagValues> found) {
        SearchTagValuesV2Response.Builder response = SearchTagValuesV2Response.newBuilder();
        for (TypedValue value : found.found().sorted()) {
            response.addTagValues(value.toProto());
        }
        return response.setMetrics(metrics(found.work())).build();
    }

    private <M> M values(
            Parameters parameters,
            Caller caller,
            FieldExpression.Field field,
            SpanFilter filter,
            Function<TagAnswer<TagValues>, M> message,
            PartialResultListener<M> partial)
            throws ApiException, InterruptedException {
        int limit = valueLimit(parameters);
        TimeWindow window = window(parameters, caller);
        var task =
                new TagValuesTask(
                        field,
                        filter,
                        limit,
                        api.limits(caller).maxBytesPerTagValues(),
                        window.startNanos(),
                        window.endNanos(),
                        parameters.usesIndex());
        String text = "tag values " + field.text() + ' ' + filter.text();
        var query = api.query(caller, Operation.METADATA, text);
        var answer = api.frontend().tagValues(query, task, partial.from(message));
        return message.apply(answer);
    }

    // ---- what they share ----

    private TimeWindow window(Parameters parameters, Caller caller) throws ApiException {
        return TimeWindow.ofTags(
                parameters,
                api.config(),
                api.limits(caller).maxSearchDuration(),
                api.clock().instant());
    }

    private SpanFilter filter(Parameters parameters, Caller caller) throws ApiException {
        Optional<String> text = parameters.text("q");
        if (text.isEmpty()) {
            return SpanFilter.ALL;
        }
        SearchParameters.checkSize(text.get(), api.config());
        try {
            return SpanFilter.of(text.get(), api.limits(caller).maxConditionGroups());
        } catch (TagQuery.TooManyGroupsException e) {
            throw ApiException.badRequest(e.getMessage());
        }
    }

    /**
     * The scope asked for: {@code none} for all of them, {@code intrinsic}, or that of attributes.
     */
    private static String scope(Parameters parameters) throws ApiException {
        String scope = parameters.text("scope").orElse(NONE);
        return switch (scope) {
            case NONE, INTRINSIC, "resource", "span", "event", "link", "instrumentation" -> scope;
            default ->
                    throw ApiException.badRequest(
                            "invalid scope: "
                                    + Parameters.quoted(scope)
                                    + ", expected resource, span, event, link, instrumentation,"
                                    + " intrinsic or none");
        };
    }

    /** Of tag names; what cannot be read counts as none, as it does for editors that send it. */
    private static int limit(Parameters parameters) {
        try {
            return valueLimit(parameters);
        } catch (ApiException malformed) {
            return 0;
        }
    }

    private static int valueLimit(Parameters parameters) throws ApiException {
        return (int) Math.min(Integer.MAX_VALUE, parameters.number("limit", 0xFFFFFFFFL, 0));
    }

    private static MetadataMetrics metrics(QueryWorkStats work) {
        return MetadataMetrics.newBuilder()
                .setInspectedBytes(work.work().bytes())
                .setTotalJobs(work.jobs())
                .setCompletedJobs(work.completedJobs())
                .setTotalBlocks(work.blocks())
                .setTotalBlockBytes(work.blockBytes())
                .build();
    }
}
