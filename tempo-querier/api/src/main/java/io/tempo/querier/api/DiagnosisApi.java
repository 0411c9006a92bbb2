package io.tempo.querier.api;

import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.HttpStatus;

import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.TraceQlException;
import io.tempo.querier.api.request.ApiException;
import io.tempo.querier.api.request.MetricsParameters;
import io.tempo.querier.api.request.Parameters;
import io.tempo.querier.api.request.SearchParameters;
import io.tempo.querier.api.response.JsonTrees;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.changes.AppRunFinder;
import io.tempo.querier.diagnosis.changes.AppRuns;
import io.tempo.querier.diagnosis.changes.AttributeComparisonPlan;
import io.tempo.querier.diagnosis.changes.ChangeAnalyzer;
import io.tempo.querier.diagnosis.changes.ChangeReport;
import io.tempo.querier.diagnosis.errors.ErrorImpact;
import io.tempo.querier.diagnosis.errors.ErrorReport;
import io.tempo.querier.diagnosis.errors.ErrorReportBuilder;
import io.tempo.querier.diagnosis.incident.IncidentFinder;
import io.tempo.querier.diagnosis.incident.IncidentId;
import io.tempo.querier.diagnosis.incident.IncidentReport;
import io.tempo.querier.diagnosis.map.ServiceMap;
import io.tempo.querier.diagnosis.map.ServiceMapBuilder;
import io.tempo.querier.diagnosis.requests.FactReadinessReport;
import io.tempo.querier.diagnosis.requests.RequestCounter;
import io.tempo.querier.diagnosis.requests.RequestReport;
import io.tempo.querier.diagnosis.requests.SamplingReport;
import io.tempo.querier.diagnosis.traces.DiagnosisSession;
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.frontend.context.Caller;
import io.tempo.querier.frontend.context.ExplainListener;
import io.tempo.querier.frontend.context.QueryContext;
import io.tempo.querier.frontend.context.QueryContext.Operation;

import java.time.Instant;
import java.util.EnumSet;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/**
 * Serves the routes of the diagnosis: {@code /api/requests}, {@code /api/incidents}, {@code
 * /api/errors}, {@code /api/changes}, {@code /api/sampling}, {@code /api/settled} and {@code
 * /api/map}.
 */
final class DiagnosisApi {

    private static final long SECOND = 1_000_000_000L;
    private static final int DEFAULT_STEPS = 60;
    private static final int MAX_STEPS = 1000;

    private final ApiContext api;

    private final Optional<ObjectNode> fields;

    DiagnosisApi(ApiContext api) {
        this(api, Optional.empty());
    }

    private DiagnosisApi(ApiContext api, Optional<ObjectNode> fields) {
        this.api = api;
        this.fields = fields;
    }

    /**
     * Returns this API for one HTTP request. It puts the fields that the parameters {@code explain}
     * and {@code maxTraces} add to the response into {@code more}.
     */
    DiagnosisApi addingTo(ObjectNode more) {
        return new DiagnosisApi(api, Optional.of(more));
    }

    /**
     * Converts a report to JSON. Its {@code warnings} begin with the data that the request has not
     * read.
     */
    static ObjectNode json(Record report, Caller caller) {
        ObjectNode json = JsonTrees.of(report);
        Set<String> warnings = new LinkedHashSet<>(caller.caveats().missing());
        if (!warnings.isEmpty()) {
            json.path("warnings").forEach(warning -> warnings.add(warning.asText()));
            warnings.forEach(json.putArray("warnings")::add);
        }
        return json;
    }

    FactReadinessReport settled(Parameters parameters, Caller caller)
            throws ApiException, InterruptedException {
        return answer(parameters, caller, DiagnosisFilter.of("", 0, 0), FactReadinessReport::of);
    }

    SamplingReport sampling(Parameters parameters, Caller caller)
            throws ApiException, InterruptedException {
        DiagnosisFilter filter = filterOf(parameters, caller);
        return answer(parameters, caller, filter, session -> SamplingReport.of(session, filter));
    }

    RequestReport requests(Parameters parameters, Caller caller)
            throws ApiException, InterruptedException {
        DiagnosisFilter filter = filterOf(parameters, caller);
        long step = stepSeconds(parameters, filter);
        return answer(
                parameters, caller, filter, session -> RequestCounter.count(session, filter, step));
    }

    IncidentReport incidents(Parameters parameters, Caller caller)
            throws ApiException, InterruptedException {
        DiagnosisFilter filter = filterOf(parameters, caller);
        Set<IncidentFinder.Detail> details = details(parameters);
        boolean isQuick = parameters.bool("quick", false);
        // Incidents have steps of their own, but a client should still learn of an invalid one.
        stepSeconds(parameters, filter);
        return answer(
                parameters,
                caller,
                filter,
                session ->
                        isQuick
                                ? IncidentFinder.findQuickly(session, filter, details)
                                : IncidentFinder.find(session, filter, details));
    }

    /** Returns a report with only the incident that has the requested ID. */
    IncidentReport incident(Parameters parameters, Caller caller)
            throws ApiException, InterruptedException {
        String text = parameters.text("id").orElse("");
        IncidentId id =
                IncidentId.parse(text)
                        .orElseThrow(() ->
                                ApiException.badRequest(
                                        "invalid id of an incident "
                                                + Parameters.quoted(text)
                                                + ": expected one such as"
                                                + " 20260314-090700-3fa9c1"));
        DiagnosisFilter filter =
                filterOf(Parameters.NONE.with("q", parameters.params().get("q")), caller);
        Set<IncidentFinder.Detail> details = details(parameters);
        if (parameters.bool("chart", false)) {
            details.add(IncidentFinder.Detail.CHART);
        }
        IncidentReport report =
                answer(
                        parameters,
                        caller,
                        filter,
                        session -> IncidentFinder.withId(session, filter.query(), id, details));
        if (report.incidents().isEmpty()) {
            throw new ApiException(
                    HttpStatus.NOT_FOUND,
                    "there is no incident "
                            + text
                            + ": use the tenant and the query that listed it. Its traces may also"
                            + " have expired");
        }
        return report;
    }

    private static Set<IncidentFinder.Detail> details(Parameters parameters) throws ApiException {
        Set<IncidentFinder.Detail> details = EnumSet.noneOf(IncidentFinder.Detail.class);
        if (parameters.bool("attributes", true)) {
            details.add(IncidentFinder.Detail.ATTRIBUTES);
        }
        if (parameters.bool("changes", false)) {
            details.add(IncidentFinder.Detail.CHANGES);
        }
        return details;
    }

    ErrorReport errors(Parameters parameters, Caller caller)
            throws ApiException, InterruptedException {
        DiagnosisFilter filter = filterOf(parameters, caller);
        long step = stepSeconds(parameters, filter);
        return answer(
                parameters,
                caller,
                filter,
                session -> ErrorReportBuilder.report(session, filter, step));
    }

    ErrorImpact impact(Parameters parameters, Caller caller)
            throws ApiException, InterruptedException {
        String group = parameters.text("group").orElse("");
        DiagnosisFilter filter = filterOf(parameters, caller);
        long step = stepSeconds(parameters, filter);
        return answer(
                        parameters,
                        caller,
                        filter,
                        session -> ErrorReportBuilder.impact(session, filter, step, group))
                .orElseThrow(() ->
                        new ApiException(
                                HttpStatus.NOT_FOUND,
                                "there is no group of errors "
                                        + Parameters.quoted(group)
                                        + " in these traces: use the query and the time"
                                        + " range that listed it"));
    }

    ChangeReport changes(Parameters parameters, Caller caller)
            throws ApiException, InterruptedException {
        DiagnosisFilter current = filterOf(parameters, caller);
        boolean withAttributes = parameters.bool("attributes", true);
        boolean withValues = parameters.bool("values", false);
        boolean isQuick = parameters.bool("quick", false);
        boolean ofRuns = parameters.bool("runs", false);
        boolean ofLastRuns = parameters.bool("lastRuns", false);
        for (String name : List.of("baselineQ", "baselineStart", "baselineEnd")) {
            if (ofLastRuns && parameters.text(name).isPresent()) {
                throw ApiException.badRequest("lastRuns selects the baseline: leave out " + name);
            }
        }
        DiagnosisFilter baseline = baseline(parameters, current, caller);
        return answer(
                parameters,
                caller,
                current,
                session -> {
                    ChangeAnalyzer changes;
                    if (ofLastRuns) {
                        changes = ChangeAnalyzer.betweenLastRuns(session, current, baseline);
                    } else if (ofRuns) {
                        changes = ChangeAnalyzer.betweenRuns(session, current, baseline);
                    } else {
                        changes = ChangeAnalyzer.between(session, current, baseline);
                    }
                    return isQuick
                            ? changes.quickReport()
                            : changes.report(withAttributes, withValues);
                });
    }

    AppRuns.Report runs(Parameters parameters, Caller caller)
            throws ApiException, InterruptedException {
        DiagnosisFilter filter = filterOf(parameters, caller);
        return answer(parameters, caller, filter, session -> AppRunFinder.in(session, filter));
    }

    AttributeComparisonPlan.Report changedAttributes(Parameters parameters, Caller caller)
            throws ApiException, InterruptedException {
        DiagnosisFilter current = filterOf(parameters, caller);
        DiagnosisFilter baseline = baseline(parameters, current, caller);
        if (parameters.bool("lastRuns", false)) {
            throw ApiException.badRequest(
                    "a plan needs fixed times: replace lastRuns by the times in the field runs of"
                            + " /api/changes");
        }
        AttributeComparisonPlan plan;
        try {
            plan = AttributeComparisonPlan.parse(parameters.text("plan").orElse(""));
        } catch (IllegalArgumentException _) {
            throw ApiException.badRequest(
                    "invalid plan: expected the attributePlan that /api/changes returns with"
                            + " quick=true");
        }
        return answer(
                parameters, caller, current, session -> plan.read(session, current, baseline));
    }

    ServiceMap map(Parameters parameters, Caller caller) throws ApiException, InterruptedException {
        boolean calls = parameters.bool("calls", true);
        boolean links = parameters.bool("links", true);
        DiagnosisFilter traces = mapFilterOf(parameters, caller);
        return answer(
                parameters,
                caller,
                traces,
                session -> {
                    ServiceMapBuilder map = new ServiceMapBuilder(session, traces);
                    if (calls) {
                        map.addCalls(session.now());
                    }
                    if (links) {
                        map.addLinks();
                    }
                    if (map.hasExactFailures()) {
                        fields.ifPresent(more -> more.put("exactFailures", true));
                    }
                    return map.build();
                });
    }

    /** Read and limited as a metrics query, but in whole seconds, as on the other UI pages. */
    private DiagnosisFilter mapFilterOf(Parameters parameters, Caller caller) throws ApiException {
        MetricsParameters parsed =
                api.metrics(parameters.with("q", parameters.text("q").orElse("{ }")), true, caller);
        return DiagnosisFilter.of(
                parsed.query(),
                parsed.axis().startNanos() / SECOND,
                parsed.axis().endNanos() / SECOND);
    }

    /** Computes a report from some traces. */
    @FunctionalInterface
    private interface Answering<T> {
        T answer(DiagnosisSession session) throws InterruptedException;
    }

    /** Computes a report within the timeout of a search. */
    private <T> T answer(
            Parameters parameters, Caller caller, DiagnosisFilter filter, Answering<T> answering)
            throws ApiException, InterruptedException {
        boolean shared = parameters.bool("shared", false);
        long maxTraces = parameters.number("maxTraces", Long.MAX_VALUE, 0);
        boolean explains = fields.isPresent() && parameters.bool(ExplainedResult.PARAMETER, false);
        Optional<ExplainReport> report =
                fields.filter(_ -> explains)
                        .map(_ ->
                                new ExplainReport(
                                        filter.nanos().min(), filter.nanos().max(), false));
        QueryContext context =
                api.query(
                        caller,
                        Operation.SEARCH,
                        filter.query(),
                        report.isPresent() ? report.get() : ExplainListener.NONE);
        Instant now = api.clock().instant();
        T answer =
                api.frontend()
                        .withSubqueries(
                                context,
                                queries -> {
                                    DiagnosisSession session =
                                            new DiagnosisSession(
                                                    queries, now, ReadBudget.DEFAULT, shared);
                                    session.limitTo(maxTraces == 0 ? Long.MAX_VALUE : maxTraces);
                                    T made = answering.answer(session);
                                    if (session.sampledShare() < 1) {
                                        fields.ifPresent(more ->
                                                more.put("sampledShare", session.sampledShare()));
                                    }
                                    return made;
                                });
        report.ifPresent(ended ->
                fields.orElseThrow()
                        .set(
                                ExplainedResult.PARAMETER,
                                ended.toJson(
                                        QueryOutline.of(TraceQl.parse(filter.query())),
                                        List.of())));
        return answer;
    }

    /** Query and time range are read and limited as those of a search. */
    private DiagnosisFilter filterOf(Parameters parameters, Caller caller) throws ApiException {
        SearchParameters parsed =
                api.search(parameters.timeRange().with("q", parameters.params().get("q")), caller);
        return DiagnosisFilter.of(
                parsed.query().orElse(""),
                parsed.window().startSeconds(),
                parsed.window().endSeconds());
    }

    /**
     * Returns the baseline of a comparison: by default the preceding time range, or the same range
     * if the baseline has its own query.
     */
    private DiagnosisFilter baseline(Parameters parameters, DiagnosisFilter current, Caller caller)
            throws ApiException {
        Optional<String> ownQuery = parameters.text("baselineQ");
        String query =
                ownQuery.isEmpty()
                        ? current.query()
                        : part("baselineQ", Parameters.NONE.with("q", ownQuery.get()), caller)
                                .query();
        String ownStart = parameters.text("baselineStart").orElse("");
        String ownEnd = parameters.text("baselineEnd").orElse("");
        if (!ownStart.isEmpty() || !ownEnd.isEmpty()) {
            Parameters times = Parameters.NONE.with("start", ownStart).with("end", ownEnd);
            DiagnosisFilter range = part("baselineStart or baselineEnd", times, caller);
            return new DiagnosisFilter(query, range.startSeconds(), range.endSeconds());
        }
        long start = current.startSeconds();
        long end = current.endSeconds();
        return ownQuery.isPresent()
                ? new DiagnosisFilter(query, start, end)
                : new DiagnosisFilter(
                        query, Math.max(0, 2 * start - end - 1), Math.max(0, start - 1));
    }

    /** Reads parameters of the baseline, whose errors must not look like those of {@code q}. */
    private DiagnosisFilter part(String names, Parameters parameters, Caller caller)
            throws ApiException {
        try {
            return filterOf(parameters, caller);
        } catch (ApiException | TraceQlException e) {
            throw ApiException.badRequest("invalid " + names + ": " + e.getMessage());
        }
    }

    private static long stepSeconds(Parameters parameters, DiagnosisFilter filter)
            throws ApiException {
        long range = Math.max(1, filter.endSeconds() - filter.startSeconds());
        boolean isNumber = parameters.text("step").orElse("").chars().allMatch(Character::isDigit);
        long step =
                isNumber
                        ? parameters.number("step", Integer.MAX_VALUE, 0)
                        : parameters.duration("step").orElseThrow().toSeconds();
        return step <= 0
                ? Math.ceilDiv(range, DEFAULT_STEPS)
                : Math.max(step, Math.ceilDiv(range, MAX_STEPS));
    }
}
