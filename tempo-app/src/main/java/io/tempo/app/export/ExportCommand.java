package io.tempo.app.export;

import com.google.common.collect.Lists;
import com.google.common.collect.Range;

import io.tempo.app.blocks.CommandStorage;
import io.tempo.app.blocks.StorageOptions;
import io.tempo.app.client.ConnectionOptions;
import io.tempo.app.client.TempoApiClient;
import io.tempo.app.query.CommandLineQuery;
import io.tempo.app.query.TraceArgumentResolver;
import io.tempo.app.terminal.Cells;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.CommandWarnings;
import io.tempo.app.terminal.ExitCodes;
import io.tempo.app.terminal.Quantity;
import io.tempo.app.terminal.QueryFileOption;
import io.tempo.app.terminal.StandardOutput;
import io.tempo.app.terminal.TimeOptions;
import io.tempo.app.terminal.TimeRange;
import io.tempo.core.files.FileFailure;
import io.tempo.core.model.TraceId;
import io.tempo.core.traceql.Query;
import io.tempo.core.traceql.TraceQl;
import io.tempo.core.traceql.TraceQlException;
import io.tempo.querier.api.LastTraceSelector;
import io.tempo.querier.api.text.FreeTextTranslator;
import io.tempo.querier.api.text.KnownAttributes;
import io.tempo.querier.api.text.TraceIdText;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.zip.GZIPOutputStream;

/** The command {@code tempo export}, which writes traces to a file. */
@Command(
        name = "export",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Writes the traces that match a query and start in the time range, or have the given"
                    + " IDs, to a file.",
            "They come from a running server or, if --config.file or a --storage option is given,"
                    + " from the blocks of object storage.",
            "An incomplete export goes to FILE.partial, and its exit code is 1."
        })
public final class ExportCommand implements Callable<Integer> {

    private static final int BUFFER_BYTES = 1 << 16;

    @Spec private CommandSpec spec;

    @Parameters(
            paramLabel = "QUERY | ID",
            description = {
                "TraceQL, such as '{ status = error }', words or key=value (default: all traces)",
                "or trace IDs, which are looked up in all stored time; last for the newest request"
            })
    private List<String> selection = new ArrayList<>();

    @Mixin QueryFileOption queryFile;

    @Option(
            names = "--format",
            paramLabel = "FORMAT",
            description = {
                "otlp-json: one request per line, for collectors and OTLP receivers",
                "parquet: a table with a row for each span, for DuckDB and others",
                "csv: the same with a column for each attribute, for spreadsheets",
                "(default: by a FILE that ends in .parquet or .csv, otherwise otlp-json)"
            })
    private String format;

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FILE",
            description = {
                "where to write; parquet needs a file (default: standard output)",
                "a FILE that ends in .gz is compressed with gzip"
            })
    private Path file;

    @Mixin private TimeOptions times;
    @Mixin private ConnectionOptions connection;
    @Mixin private StorageOptions storage;

    private CommandWarnings notices;

    /** The traces that were asked for by ID; none if there is a query. */
    private final Set<TraceId> ids = new LinkedHashSet<>();

    @Override
    public Integer call() throws CommandFailedException {
        notices = new CommandWarnings(spec.commandLine().getErr());
        Format chosen = format();
        Range<Instant> range = times.instants();
        Optional<String> text = queryText();
        try {
            if (storage.isGiven()) {
                try (CommandStorage opened = storage.open()) {
                    return write(storageSource(opened, text, range), chosen);
                }
            }
            try (TempoApiClient api = connection.open()) {
                return write(serverSource(api, text, range), chosen);
            }
        } catch (IOException e) {
            if (StandardOutput.isClosedPipe(e)) {
                return exitCode(); // the reader, such as head, has seen enough
            }
            throw new CommandFailedException(Cells.clean(FileFailure.describe(e)), e);
        }
    }

    private enum Format {
        OTLP_JSON,
        PARQUET,
        CSV
    }

    private Format format() {
        Format chosen =
                switch (format) {
                    case null ->
                            fileNameEndsWith("parquet(\\.gz)?")
                                    ? Format.PARQUET
                                    : fileNameEndsWith("csv(\\.gz)?")
                                            ? Format.CSV
                                            : Format.OTLP_JSON;
                    case "otlp-json" -> Format.OTLP_JSON;
                    case "parquet" -> Format.PARQUET;
                    case "csv" -> Format.CSV;
                    default ->
                            throw usageError(
                                    "--format takes otlp-json, parquet or csv: got "
                                            + Cells.clean(format));
                };
        if (chosen == Format.PARQUET && file == null) {
            throw usageError("--format parquet needs a file: add --output spans.parquet");
        }
        return chosen;
    }

    private boolean fileNameEndsWith(String extension) {
        return file != null && file.toString().matches("(?is).*\\." + extension);
    }

    /** Returns the TraceQL query; empty if the arguments are trace IDs. */
    private Optional<String> queryText() {
        if (selection.size() == 1) {
            String text = FreeTextTranslator.withoutHeading(selection.getFirst());
            List<TraceId> listed = TraceIdText.listIn(text);
            selection = listed.isEmpty() ? List.of(text) : Lists.transform(listed, TraceId::toHex);
        }
        for (String argument : selection) {
            if (!argument.matches("\\p{XDigit}{1,32}")
                    && !argument.equals(LastTraceSelector.NAME)) {
                if (selection.size() > 1 || argument.isBlank()) {
                    throw usageError(
                            "expected one query, in quotes, or trace IDs of up to 32 hex digits:"
                                    + " got '"
                                    + Cells.clean(argument)
                                    + "'");
                }
                if (CommandLineQuery.isMetrics(argument)) {
                    throw usageError("this is a metrics query: run it with 'tempo query metrics'");
                }
                return Optional.of(argument);
            }
        }
        return selection.isEmpty() ? Optional.of("{ }") : Optional.empty();
    }

    private ExportSource serverSource(
            TempoApiClient api, Optional<String> text, Range<Instant> range)
            throws CommandFailedException {
        if (text.isEmpty()) {
            for (String argument : selection) {
                ids.add(TraceId.fromHex(TraceArgumentResolver.idOf(argument, api, notices)));
            }
        } else {
            CommandLineQuery.Interpretation meant =
                    CommandLineQuery.interpreted(text.get(), TimeRange.holding(range), api);
            meant.notes().forEach(notices::note);
            if (meant.traceId().isEmpty()) {
                return new ServerTraceSource(api, parse(meant.query()), range, notices);
            }
            ids.add(TraceId.fromHex(meant.traceId().get()));
        }
        return new ServerTraceFetcher(api, ids, notices);
    }

    private ExportSource storageSource(
            CommandStorage opened, Optional<String> text, Range<Instant> range)
            throws IOException, CommandFailedException {
        if (selection.contains(LastTraceSelector.NAME)) {
            throw usageError("'last' needs a server, since storage lacks the newest traces");
        }
        StorageTraceSource stored =
                StorageTraceSource.of(
                        opened, CommandStorage.tenant(connection.tenant(), spec), notices);
        if (text.isEmpty()) {
            selection.forEach(id -> ids.add(TraceId.fromHex(id)));
            return stored.withIds(ids);
        }
        String query = CommandLineQuery.completed(text.get());
        if (!FreeTextTranslator.isQuery(query)) {
            TraceIdText.in(query).stream()
                    .filter(TraceIdText::isCertain)
                    .findFirst()
                    .ifPresent(id -> ids.add(id.id()));
            if (!ids.isEmpty()) {
                return stored.withIds(ids);
            }
            FreeTextTranslator typed =
                    FreeTextTranslator.of(
                            query,
                            FreeTextTranslator.needsAttributes(query)
                                    ? stored.attributes(range)
                                    : KnownAttributes.NONE);
            query = typed.query();
            notices.note("query: " + query);
            typed.notes().forEach(notices::note);
        }
        return stored.matching(parse(query), range);
    }

    private static Query parse(String query) throws CommandFailedException {
        try {
            return TraceQl.parseAndValidate(query);
        } catch (TraceQlException e) {
            throw new CommandFailedException("invalid query: " + Cells.clean(e.getMessage()), e);
        }
    }

    /** Writes the export, prints a summary, and returns the exit code. */
    private int write(ExportSource source, Format chosen)
            throws IOException, CommandFailedException {
        try (OutputFile destination = new OutputFile(file)) {
            CountingTraceOutput written = write(source, chosen, destination);
            String summary =
                    Quantity.count(written.traces(), "trace")
                            + ", "
                            + Quantity.count(written.spans(), "span");
            if (destination.isStream()) {
                notices.note(
                        notices.isPartial() ? "the export is incomplete: " + summary : summary);
                return exitCode();
            }
            boolean replaces = destination.hasOldContent();
            // The old file may be the last copy of traces that have expired.
            if (written.traces() == 0
                    && (notices.isPartial() || (replaces && !destination.isUnchanged()))) {
                throw new CommandFailedException(
                        "no trace was found, so %s was not written"
                                .formatted(Cells.clean(file.toString())));
            }
            if (notices.isPartial()) {
                throw new CommandFailedException(
                        Cells.clean(
                                "the export is incomplete, so %s was not written: %s in %s"
                                        .formatted(file, summary, destination.keepAsPartial())));
            }
            destination.complete();
            spec.commandLine()
                    .getOut()
                    .printf(
                            "%s, %s in %s%s%n",
                            summary,
                            Quantity.bytes(Files.size(file)),
                            Cells.clean(file.toString()),
                            replaces ? ", which was replaced" : "");
            return ExitCodes.SUCCESS;
        }
    }

    private CountingTraceOutput write(ExportSource source, Format chosen, OutputFile destination)
            throws IOException, CommandFailedException {
        try (OutputStream plain = destination.open();
                OutputStream out =
                        new BufferedOutputStream(
                                fileNameEndsWith("gz")
                                        ? new GZIPOutputStream(plain, BUFFER_BYTES)
                                        : plain,
                                BUFFER_BYTES);
                CountingTraceOutput output =
                        new CountingTraceOutput(
                                switch (chosen) {
                                    case OTLP_JSON -> new OtlpJsonLines(out);
                                    case PARQUET -> new SpanParquetFile(out);
                                    case CSV -> new SpanCsvFile(out, notices);
                                },
                                ids,
                                notices)) {
            source.read(output);
            output.finish();
            return output;
        }
    }

    private int exitCode() {
        return notices.isPartial() ? ExitCodes.FAILURE : ExitCodes.SUCCESS;
    }

    private ParameterException usageError(String message) {
        return new ParameterException(spec.commandLine(), message);
    }
}
