package io.tempo.app.export;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.google.common.collect.Range;

import io.tempo.app.blocks.CommandStorage;
import io.tempo.app.blocks.StorageOptions;
import io.tempo.app.client.ConnectionOptions;
import io.tempo.app.client.TempoApiClient;
import io.tempo.app.terminal.Cells;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.CommandWarnings;
import io.tempo.app.terminal.DisplayOptions;
import io.tempo.app.terminal.Quantity;
import io.tempo.app.terminal.Table;
import io.tempo.app.terminal.Terminal;
import io.tempo.app.terminal.TimeOptions;
import io.tempo.core.files.FileFailure;
import io.tempo.core.json.Json;
import io.tempo.core.traceql.TraceQl;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

import java.io.IOException;
import java.io.PrintWriter;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.function.Function;
import java.util.stream.Stream;

/** The command {@code tempo analyse}, which shows what takes the bytes in a sample of traces. */
@Command(
        name = "analyse",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Shows which services, span names and attributes take the bytes.",
            "It reads a uniform sample of the traces that start in the time range: from a running"
                + " server or, if --config.file or a --storage option is given, from the blocks of"
                + " object storage."
        })
public final class AnalyseCommand implements Callable<Integer> {

    @Spec private CommandSpec spec;

    @Option(
            names = "--traces",
            defaultValue = "5000",
            paramLabel = "N",
            description = "the size of the sample (default: ${DEFAULT-VALUE})")
    private int traces;

    @Option(
            names = "--rows",
            defaultValue = "20",
            paramLabel = "N",
            description = "the rows of each table (default: ${DEFAULT-VALUE})")
    private int rows;

    @Option(names = "--json", description = "print JSON, with all rows")
    private boolean json;

    @Mixin private TimeOptions times;

    @Mixin private ConnectionOptions connection;

    @Mixin private StorageOptions storage;

    @Mixin private DisplayOptions display;

    @Override
    public Integer call() throws CommandFailedException, JsonProcessingException {
        if (traces < 1 || rows < 1) {
            throw new ParameterException(
                    spec.commandLine(),
                    "%s takes a positive number: got %d"
                            .formatted(
                                    traces < 1 ? "--traces" : "--rows",
                                    traces < 1 ? traces : rows));
        }
        Terminal terminal = display.terminal();
        CommandWarnings notices = new CommandWarnings(spec.commandLine().getErr());
        TraceSizeAnalyser analyser = new TraceSizeAnalyser();
        TraceSizeAnalysis analysis = analyser.analysis(readSample(analyser, notices));
        PrintWriter out = spec.commandLine().getOut();
        if (json) {
            out.println(
                    Json.MAPPER
                            .writer()
                            .with(JsonWriteFeature.ESCAPE_NON_ASCII)
                            .writeValueAsString(analysis));
        } else if (analysis.sample().traces() == 0) {
            out.println("no trace starts in this time range");
        } else {
            print(analysis, terminal, out);
        }
        out.flush();
        return notices.exitCode();
    }

    private double readSample(TraceOutput output, CommandWarnings notices)
            throws CommandFailedException {
        Range<Instant> range = times.instants();
        try {
            if (storage.isGiven()) {
                try (CommandStorage opened = storage.open()) {
                    return StorageTraceSource.of(
                                    opened,
                                    CommandStorage.tenant(connection.tenant(), spec),
                                    notices)
                            .readSample(traces, range, output);
                }
            }
            try (TempoApiClient api = connection.open()) {
                return new ServerTraceSource(api, TraceQl.parse("{ }"), range, notices)
                        .readSample(traces, output);
            }
        } catch (IOException e) {
            throw new CommandFailedException(Cells.clean(FileFailure.describe(e)), e);
        }
    }

    private void print(TraceSizeAnalysis analysis, Terminal terminal, PrintWriter out) {
        TraceSizeAnalysis.Sample sample = analysis.sample();
        String size = Quantity.count(sample.traces(), "trace");
        out.printf(
                "%s: %s, %s as uncompressed OTLP%n",
                sample.share() == 1
                        ? "all " + size
                        : "a sample of "
                                + size
                                + " of about "
                                + Math.round(sample.traces() / sample.share()),
                Quantity.count(sample.spans(), "span"),
                Quantity.bytes(sample.bytes()));
        print(
                analysis.services(),
                table(List.of("SPANS", "KEYS", "NAMES", "NO PARENT"), "SERVICE"),
                one ->
                        List.of(
                                percent(one.share()),
                                Quantity.bytes(one.bytes()),
                                one.spans(),
                                one.keys(),
                                one.names(),
                                percent(one.orphanShare()),
                                one.service()),
                terminal,
                out);
        print(
                analysis.spanNames(),
                table(List.of("SPANS"), "SERVICE", "SPAN NAME"),
                one ->
                        List.of(
                                percent(one.share()),
                                Quantity.bytes(one.bytes()),
                                one.spans(),
                                one.service(),
                                one.name()),
                terminal,
                out);
        print(
                analysis.attributes(),
                table(List.of("COUNT"), "ATTRIBUTE"),
                one ->
                        List.of(
                                percent(one.share()),
                                Quantity.bytes(one.bytes()),
                                one.count(),
                                one.key()),
                terminal,
                out);
    }

    /**
     * Creates a table with columns for the share and the bytes, then further numbers, then texts.
     */
    private static Table table(List<String> numbers, String... texts) {
        return new Table(
                Stream.concat(
                                Stream.concat(Stream.of("SHARE", "BYTES"), numbers.stream())
                                        .map(heading -> new Table.Column(heading, true, 0)),
                                Stream.of(texts)
                                        .map(heading -> new Table.Column(heading, false, 16)))
                        .toArray(Table.Column[]::new));
    }

    private <T> void print(
            List<T> all,
            Table table,
            Function<T, List<?>> cells,
            Terminal terminal,
            PrintWriter out) {
        all.stream()
                .limit(rows)
                .forEach(one ->
                        table.add(
                                cells.apply(one).stream()
                                        .map(cell -> Cells.clean(cell.toString()))
                                        .toArray(String[]::new)));
        out.println();
        table.print(terminal, out);
        if (all.size() > rows) {
            out.println("and " + (all.size() - rows) + " more, which --rows or --json lists");
        }
    }

    private static String percent(double share) {
        return share > 0 && share < 0.001 ? "<0.1%" : "%.1f%%".formatted(100 * share);
    }
}
