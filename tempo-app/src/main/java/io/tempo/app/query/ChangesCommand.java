package io.tempo.app.query;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.app.client.ApiRequest;
import io.tempo.app.client.TempoApiClient;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.Terminal;
import io.tempo.app.terminal.TimeExpression;
import io.tempo.app.terminal.TimeRange;
import io.tempo.querier.diagnosis.changes.ChangeReport;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

import java.io.PrintWriter;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;

/** The command {@code tempo query changes}, which compares traces with a baseline. */
@Command(
        name = "changes",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Shows which operations got slower, fail more, or are called more or less often.",
            "Without a baseline, it compares the last two runs of a service that was restarted in"
                    + " the time range, or else the range with the time before."
        })
final class ChangesCommand extends FilteredTracesCommand {

    @Option(
            names = "--baseline",
            paramLabel = "QUERY",
            description =
                    "compare with this query's traces in the same range; '{ }' for all others")
    private String baseline;

    @Option(
            names = "--baseline-start",
            paramLabel = "TIME",
            converter = TimeExpression.Converter.class,
            description = "the start of the baseline's time range")
    private TimeExpression baselineStart;

    @Option(
            names = "--baseline-end",
            paramLabel = "TIME",
            converter = TimeExpression.Converter.class,
            description = "its end (default: --start)")
    private TimeExpression baselineEnd;

    @Option(names = "--tree", description = "also show the call tree of both sides")
    private boolean tree;

    @Option(
            names = "--fail-on",
            split = ",",
            paramLabel = "KIND",
            description =
                    "exit with 5 if a finding is of one of these kinds: slower, errors, calls; and"
                            + " with 3 or 4 if the data cannot rule that out")
    private List<RegressionGate.Kind> failOn = new ArrayList<>();

    @Option(
            names = "--threshold",
            paramLabel = "PERCENT",
            description =
                    "with --fail-on: only if the time, the error rate or the calls have grown by"
                            + " more than this (default: 0)")
    private double thresholdPercent;

    @Override
    void run(TempoApiClient api, boolean json, Terminal terminal, PrintWriter out)
            throws CommandFailedException {
        if (has("--threshold") && failOn.isEmpty()) {
            throw usageError("--threshold needs --fail-on");
        }
        if (!Double.isFinite(thresholdPercent) || thresholdPercent < 0) {
            throw usageError(
                    "--threshold takes a percentage of 0 or more, such as 50: got "
                            + thresholdPercent);
        }
        super.run(api, json, terminal, out);
    }

    @Override
    ApiRequest request() {
        TimeRange range = times.range();
        ApiRequest request =
                selecting(range, "api", "changes")
                        .with("baselineQ", interpret(baseline, range).query());
        if (baselineStart == null) {
            if (baselineEnd != null) {
                throw usageError("--baseline-end needs --baseline-start");
            }
            return baseline == null ? request.with("lastRuns", "true") : request;
        }
        Instant now = Instant.now();
        long start = baselineStart.at(now).getEpochSecond();
        long end =
                baselineEnd == null ? range.startSeconds() : baselineEnd.at(now).getEpochSecond();
        if (start >= end) {
            throw usageError(
                    "--baseline-start must be before "
                            + (baselineEnd == null ? "--start" : "--baseline-end"));
        }
        return request.with("baselineStart", start).with("baselineEnd", end);
    }

    @Override
    void show(JsonNode answer, Terminal terminal, PrintWriter out) throws CommandFailedException {
        ChangesText.print(response().as(ChangeReport.class), tree, terminal, out);
    }

    @Override
    void conclude(JsonNode answer, boolean json, TempoApiClient api) throws CommandFailedException {
        if (!failOn.isEmpty()) {
            new RegressionGate(Set.copyOf(failOn), thresholdPercent)
                    .check(response().as(ChangeReport.class), response().announced());
            notices.note("the gate passes");
        }
    }
}
