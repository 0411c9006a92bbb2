package io.tempo.querier.api;

import static java.time.temporal.ChronoUnit.SECONDS;

import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.core.model.GoDuration;
import io.tempo.core.traceql.metrics.TimeAxis;
import io.tempo.querier.api.mcp.ResponseTruncator;
import io.tempo.querier.api.mcp.Tool;
import io.tempo.querier.api.request.ApiException;
import io.tempo.querier.api.request.MetricsParameters;
import io.tempo.querier.api.request.Parameters;
import io.tempo.querier.api.response.JsonTrees;
import io.tempo.querier.api.text.FreeTextTranslator;
import io.tempo.querier.frontend.context.Caller;

import java.time.Clock;
import java.util.List;
import java.util.Map;
import java.util.concurrent.TimeUnit;

/** The MCP tools that run TraceQL metrics queries. */
final class McpMetricsTools {

    /** The step of the default range. A longer one is extended to a multiple of it. */
    private static final long END_GRAIN_NANOS = TimeUnit.SECONDS.toNanos(15);

    private final MetricsApi api;
    private final FreeTextApi text;
    private final Clock clock;

    McpMetricsTools(MetricsApi api, FreeTextApi text, Clock clock) {
        this.api = api;
        this.text = text;
        this.clock = clock;
    }

    List<Tool<Caller>> tools() {
        List<Tool.Argument> arguments =
                McpTimeRange.arguments(
                        Tool.Argument.required(
                                "query",
                                "TraceQL with a metrics function, such as { status = error } |"
                                        + " rate()"),
                        McpResponseDetail.FULL.argument());
        return List.of(
                new Tool<>(
                        "traceql-metrics-instant",
                        "Computes one number for each series over the whole time range with a"
                                + " TraceQL metrics query.",
                        arguments,
                        (given, caller) -> run("metrics-instant", true, given, caller)),
                new Tool<>(
                        "traceql-metrics-range",
                        "Computes time series with a TraceQL metrics query.",
                        arguments,
                        (given, caller) -> run("metrics-range", false, given, caller)));
    }

    private Tool.Content run(
            String type, boolean instant, Map<String, String> arguments, Caller caller)
            throws ApiException, InterruptedException {
        McpTimeRange range = McpTimeRange.of(arguments, clock.instant());
        McpResponseDetail form = McpResponseDetail.FULL.unlessIn(arguments);
        String query = arguments.get("query");
        if (FreeTextTranslator.isQuery(query)) {
            McpSearchTool.parse(text.interpret(query, range.inSeconds(), caller));
        }
        Parameters parameters =
                Parameters.NONE
                        .with("q", query)
                        // Indexes know only whole seconds.
                        .with("start", instant ? range.start() : range.start().truncatedTo(SECONDS))
                        .with("end", range.end());
        MetricsParameters overall = api.parse(parameters, true, caller);
        ObjectNode response;
        if (instant) {
            response = ask(overall, caller);
        } else {
            MetricsParameters asked = within(overall.axis(), api.parse(parameters, false, caller));
            response =
                    form == McpResponseDetail.SHORT
                            ? inSteps(McpResponseDetail.STEPS, asked, caller)
                            : inFinestSteps(asked, caller);
        }
        response = form.apply(response);
        SeriesShortener.keepLargest(response, form.maxBytes());
        return form.limited(
                type,
                response,
                "Narrow the filter or the time range, group by fewer attributes, or add |"
                        + " topk(10).");
    }

    private ObjectNode ask(MetricsParameters query, Caller caller) throws InterruptedException {
        return JsonTrees.of(api.whole(query, caller));
    }

    /**
     * Fits a query's steps to the time range. The HTTP API adds a step before it, whose spans a
     * model would add to its sums. It also leaves out an unfinished step, which in a range of a
     * week would hide up to 40 minutes of an ongoing outage.
     */
    private static MetricsParameters within(TimeAxis range, MetricsParameters query) {
        long start = range.startNanos();
        long latest = range.endNanos();
        long end =
                Math.min(
                        latest,
                        Math.max(query.axis().endNanos(), latest - latest % END_GRAIN_NANOS));
        return withAxis(
                query, new TimeAxis(start, end > start ? end : latest, query.axis().stepNanos()));
    }

    private static MetricsParameters withAxis(MetricsParameters query, TimeAxis axis) {
        return new MetricsParameters(
                query.query(), axis, false, false, query.maxExemplars(), query.maxSeries());
    }

    /** Returns the response in the query's own steps if it fits, and otherwise in longer ones. */
    private ObjectNode inFinestSteps(MetricsParameters query, Caller caller)
            throws InterruptedException {
        int maxBytes = McpResponseDetail.FULL.maxBytes();
        ObjectNode response = ask(query, caller);
        noteShortSteps(response, query.axis());
        SeriesShortener.thinExemplars(response, maxBytes);
        int steps = SeriesShortener.fittingSteps(response, query.axis().intervals(), maxBytes);
        if (steps >= query.axis().intervals()
                || query.axis().intervals() <= McpResponseDetail.STEPS) {
            return response;
        }
        // Quantiles, averages and topk cannot be computed from the shorter steps.
        response = inSteps(Math.max(steps, McpResponseDetail.STEPS), query, caller);
        ResponseTruncator.addNotice(
                response, "the detail of steps of " + GoDuration.format(query.axis().stepNanos()));
        SeriesShortener.thinExemplars(response, maxBytes);
        return response;
    }

    /**
     * Runs a query in about this many steps. They cover the query's time range, so the first and
     * the last may be shorter.
     */
    private ObjectNode inSteps(int steps, MetricsParameters query, Caller caller)
            throws InterruptedException {
        TimeAxis fine = query.axis();
        // The range may cut a step in two.
        long step = Math.max(1, Math.ceilDiv(fine.intervals() - 1, steps)) * fine.stepNanos();
        TimeAxis axis = new TimeAxis(fine.startNanos(), fine.endNanos(), step);
        ObjectNode response = ask(withAxis(query, axis), caller);
        response.put("step", GoDuration.format(step));
        noteShortSteps(response, axis);
        return response;
    }

    private static void noteShortSteps(ObjectNode response, TimeAxis axis) {
        noteIfShort(response, "firstStep", axis, 0);
        noteIfShort(response, "lastStep", axis, axis.intervals() - 1);
    }

    private static void noteIfShort(ObjectNode response, String field, TimeAxis axis, int step) {
        long nanos = axis.edgeNanos(step) - axis.edgeNanos(step - 1);
        if (nanos < axis.stepNanos()) {
            response.put(
                    field,
                    "only "
                            + GoDuration.format(nanos)
                            + " long, so its counts and sums are lower; rates are comparable");
        }
    }
}
