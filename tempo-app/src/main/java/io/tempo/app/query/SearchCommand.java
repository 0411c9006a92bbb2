package io.tempo.app.query;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.app.client.ApiRequest;
import io.tempo.app.client.TempoApiClient;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.QueryFileOption;
import io.tempo.app.terminal.Terminal;
import io.tempo.app.terminal.TimeOptions;
import io.tempo.core.cause.DetailsHint;
import io.tempo.core.search.Caveats;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.PrintWriter;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/** {@code tempo query search}. */
@Command(
        name = "search",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = "Finds the traces that match a TraceQL query, the newest first.")
final class SearchCommand extends ApiCommand {

    private static final Pattern SELECT = Pattern.compile("\\|\\s*select\\s*\\(");

    @Parameters(
            paramLabel = "QUERY", arity = "0..1",
            description =
                    "TraceQL, such as '{ status = error && duration > 1s }'; or words, key=value or"
                            + " a line with a trace id (default: all traces)")
    private String query = "{ }";

    @Mixin QueryFileOption queryFile;

    @Mixin private TimeOptions times;

    @Option(
            names = "--limit",
            defaultValue = "20",
            description = "maximum number of traces (default: ${DEFAULT-VALUE})")
    private int limit;

    @Option(
            names = "--spss",
            paramLabel = "SPANS",
            description = "also show up to this many matched spans per span set")
    private Integer spansPerSpanSet;

    @Option(
            names = "--page",
            paramLabel = "TOKEN",
            description = "continue a search, with the page token that it printed")
    private String page = "first";

    @Option(
            names = {"-f", "--follow"},
            description = "print matching traces as they arrive, until interrupted")
    private boolean follow;

    private CommandLineQuery.Interpretation meant;

    @Override
    void run(TempoApiClient api, boolean json, Terminal terminal, PrintWriter out)
            throws CommandFailedException {
        if (CommandLineQuery.isMetrics(query)) {
            throw usageError("this is a metrics query: run it with 'tempo query metrics'");
        }
        if (limit < 1) {
            throw usageError("--limit takes a positive number: got " + limit);
        }
        if (spansPerSpanSet != null && spansPerSpanSet < 1) {
            throw usageError("--spss takes a positive number: got " + spansPerSpanSet);
        }
        for (String option : List.of("--start", "--end", "--page", "--spss", "--limit")) {
            if (follow && has(option)) {
                throw usageError("--follow prints a line for each new trace, and takes no " + option);
            }
        }
        meant = interpret(query, times.range());
        if (follow) {
            new SearchFollower(api, meant.query(), notices)
                    .run(
                            limit,
                            trace -> {
                                if (json) {
                                    printJson(trace.toString(), terminal, out);
                                } else {
                                    SearchText.printOne(trace, terminal, out);
                                }
                            },
                            out::checkError);
        } else {
            super.run(api, json, terminal, out);
        }
    }

    @Override
    ApiRequest request() {
        return new ApiRequest("api", "search")
                .with("q", DetailsHint.addedTo(meant.query()))
                .with(meant.range())
                .with("limit", limit)
                .with("spss", spansPerSpanSet)
                .with("page", page);
    }

    @Override
    Optional<String> more(JsonNode answer, Caveats caveats) {
        String advice = "more traces may match: raise --limit";
        if (answer.has("nextPage")) {
            return Optional.of(advice + ", or add --page " + answer.get("nextPage").asText());
        }
        // Tempo has no pages.
        return page.equals("first") && answer.path("traces").size() >= limit
                ? Optional.of(advice)
                : Optional.empty();
    }

    @Override
    void conclude(JsonNode answer, boolean json, TempoApiClient api) {
        boolean isEmpty = answer.path("traces").isEmpty() && !answer.has("nextPage");
        if (isEmpty && page.equals("first") && !json && !notices.isPartial()) {
            CommandLineQuery.suggestions(meant.query(), meant.range(), api).forEach(notices::note);
        }
    }

    /** IDs and times take most of 100 columns, which would leave too few for a route. */
    @Override
    int defaultWidth() {
        return 140;
    }

    @Override
    void show(JsonNode answer, Terminal terminal, PrintWriter out) {
        // Selected attributes are on the spans.
        boolean spans = spansPerSpanSet != null || SELECT.matcher(meant.query()).find();
        SearchText.print(answer, spans, terminal, out);
    }
}
