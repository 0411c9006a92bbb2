package io.tempo.app.query;

import io.tempo.app.client.ApiRequest;
import io.tempo.app.client.TempoApiClient;
import io.tempo.app.client.TraceLookupResponse;
import io.tempo.app.terminal.Cells;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.Terminal;
import io.tempo.core.columns.SpanTable;
import io.tempo.core.model.TraceId;
import io.tempo.querier.api.diff.TraceOperations;
import io.tempo.querier.job.TraceColumns;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.PrintWriter;
import java.util.List;
import java.util.Objects;

/** {@code tempo query trace}. */
@Command(
        name = "trace",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = "Shows a trace as a tree of spans with their times.")
final class TraceCommand extends ClientCommand {

    @Parameters(paramLabel = "ID", description = "the trace's id: 1 to 32 hex digits; or last for the newest request")
    private String id;

    @Option(
            names = "--max-spans",
            defaultValue = "200",
            description =
                    "maximum number of spans shown, failed and long ones first (default:"
                            + " ${DEFAULT-VALUE}, and one of each repeated call)")
    private int maxSpans;

    @Option(
            names = "--query",
            description = "only the spans that match this TraceQL filter, with their ancestors")
    private String query;

    @Override
    void run(TempoApiClient api, boolean json, Terminal terminal, PrintWriter out)
            throws CommandFailedException {
        if (maxSpans < 1) {
            throw usageError("--max-spans takes a positive number: got " + maxSpans);
        }
        try {
            TraceArgumentResolver.check(id);
        } catch (IllegalArgumentException e) {
            throw usageError(Cells.clean(e.getMessage()));
        }
        id = TraceArgumentResolver.idOf(id, api, notices);
        ApiRequest request =
                new ApiRequest("api", "v2", "traces", id)
                        .with("q", CommandLineQuery.completed(query))
                        .with("keep_hierarchy", query == null ? null : "true");
        if (json) {
            print(api.get(request), terminal, out);
        } else {
            print(api.trace(request), terminal, out);
        }
    }

    /** What the command needs of a response in JSON, whose spans would take much memory as a tree. */
    record Summary(Trace trace, String message) {
        record Trace(List<Resource> resourceSpans) {}

        record Resource() {}
    }

    private void print(TempoApiClient.Answer answer, Terminal terminal, PrintWriter out) throws CommandFailedException {
        Summary summary = answer.as(Summary.class);
        printJson(answer.text(), terminal, out);
        out.flush();
        notices.report(TempoApiClient.withMessage(answer.announced(), Objects.requireNonNullElse(summary.message(), "")));
        if (summary.trace() == null || summary.trace().resourceSpans().isEmpty()) {
            throw TraceArgumentResolver.notFound(id, notices);
        }
    }

    private void print(TraceLookupResponse trace, Terminal terminal, PrintWriter out) throws CommandFailedException {
        if (trace.columns().spanCount > 0) {
            print(TraceArgumentResolver.table(id, trace, notices), terminal, out);
            out.flush();
        }
        notices.report(trace.caveats());
        if (trace.columns().spanCount == 0) {
            throw TraceArgumentResolver.notFound(id, notices);
        }
    }

    private void print(SpanTable table, Terminal terminal, PrintWriter out) {
        TraceOperations operations = TraceOperations.withoutAttributes(table);
        boolean folds = query == null && !has("--max-spans");
        new Waterfall(terminal, out)
                .withRepeats(operations, folds)
                .print(TraceId.fromHex(id), new TraceTree(TraceSpans.of(operations)), maxSpans);
        // A filter may have removed the cause.
        List<String> cause = query == null ? RootCauseText.of(TraceColumns.detailsOf(table)) : List.of();
        if (!cause.isEmpty()) {
            out.println();
            cause.forEach(out::println);
        }
    }
}
