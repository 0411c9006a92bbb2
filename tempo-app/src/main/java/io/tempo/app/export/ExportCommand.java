package io.tempo.app.export;

import io.tempo.app.blocks.Storage;
import io.tempo.app.blocks.StorageOptions;
import io.tempo.app.client.ConnectionOptions;
import io.tempo.app.client.TempoApi;
import io.tempo.app.terminal.Cells;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.Quantity;
import io.tempo.app.terminal.TimeOptions;
import io.tempo.app.terminal.TimeRange;
import io.tempo.core.files.FileFailure;
import io.tempo.core.model.TenantId;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

import java.io.BufferedOutputStream;
import java.io.FileDescriptor;
import java.io.FileOutputStream;
import java.io.IOException;
import java.io.OutputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.List;
import java.util.Locale;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;

/** {@code tempo export}. */
@Command(
        name = "export",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Writes the traces that match a TraceQL query to a file that other programs read.",
            "They come from a running server or, if --config.file or a --storage option is given,"
                    + " from the blocks of object storage."
        })
public final class ExportCommand implements Callable<Integer> {

    private static final int BUFFER_BYTES = 1 << 16;

    @Spec private CommandSpec spec;

    @Parameters(
            arity = "0..1",
            defaultValue = "{ }",
            paramLabel = "QUERY",
            description = "TraceQL, such as '{ status = error }' (default: all traces)")
    private String query;

    @Option(
            names = "--format",
            paramLabel = "FORMAT",
            description = {
                "otlp-json: one request per line, for collectors and OTLP receivers",
                "parquet: a table with a row for each span, for DuckDB and others",
                "(default: parquet for a FILE that ends in .parquet, otherwise otlp-json)"
            })
    private String format;

    @Option(
            names = {"-o", "--output"},
            paramLabel = "FILE",
            description = "where to write; parquet needs a file (default: standard output)")
    private Path file;

    @Mixin private TimeOptions times;
    @Mixin private ConnectionOptions connection;
    @Mixin private StorageOptions storage;

    /** Whether blocks were left out; scripts learn of it by the exit code. */
    private volatile boolean isIncomplete;

    @Override
    public Integer call() throws CommandFailedException {
        boolean parquet =
                switch (format) {
                    case null ->
                            file != null
                                    && file.toString()
                                            .toLowerCase(Locale.ROOT)
                                            .endsWith(".parquet");
                    case "otlp-json" -> false;
                    case "parquet" -> true;
                    default ->
                            throw wrong(
                                    "--format takes otlp-json or parquet: got "
                                            + Cells.clean(format));
                };
        if (parquet && file == null) {
            throw wrong("--format parquet needs a file: add --output spans.parquet");
        }
        TimeRange range = times.range();
        try {
            if (storage.isGiven()) {
                try (Storage opened = storage.open()) {
                    write(
                            new StoredTraces(opened, tenant(opened), query, range, this::skip),
                            parquet);
                }
            } else {
                try (TempoApi api = connection.open()) {
                    write(new ServerTraces(api, query, range, this::warn), parquet);
                }
            }
        } catch (IOException e) {
            if (file == null && "Broken pipe".equals(e.getMessage())) {
                return 0; // the reader, such as head, has seen enough
            }
            throw new CommandFailedException(Cells.clean(FileFailure.describe(e)), e);
        }
        return isIncomplete ? 1 : 0;
    }

    /** The tenant that was named, or the only one. */
    private TenantId tenant(Storage opened) throws IOException, CommandFailedException {
        TenantId named;
        try {
            named = connection.tenant() == null ? null : new TenantId(connection.tenant());
        } catch (IllegalArgumentException e) {
            throw wrong("--tenant: " + Cells.clean(e.getMessage()));
        }
        List<TenantId> tenants = opened.blocks().tenants();
        if (named == null ? tenants.size() == 1 : tenants.contains(named)) {
            return named == null ? tenants.getFirst() : named;
        }
        if (tenants.isEmpty()) {
            throw new CommandFailedException(opened.empty());
        }
        String known = tenants.stream().map(TenantId::value).collect(Collectors.joining(", "));
        throw new CommandFailedException(
                named == null
                        ? "choose a tenant with --tenant: " + known
                        : "tenant " + named + " has no blocks; the tenants are: " + known);
    }

    private void write(ExportSource source, boolean parquet)
            throws IOException, CommandFailedException {
        if (file == null) {
            // System.out would use the terminal's character set, and hide a closed pipe.
            OutputStream out =
                    new BufferedOutputStream(
                            new FileOutputStream(FileDescriptor.out), BUFFER_BYTES);
            CountedOutput output = write(source, out, parquet);
            spec.commandLine().getErr().println(summary(output));
            return;
        }
        Path target = file.toAbsolutePath();
        // Renamed when it is complete, so a partial file is never mistaken for the result.
        Path unfinished = target.resolveSibling(target.getFileName() + ".part");
        try {
            CountedOutput output;
            try (OutputStream out =
                    new BufferedOutputStream(Files.newOutputStream(unfinished), BUFFER_BYTES)) {
                output = write(source, out, parquet);
            }
            String replaced = Files.exists(target) ? ", which was replaced" : "";
            Files.move(unfinished, target, StandardCopyOption.REPLACE_EXISTING);
            spec.commandLine()
                    .getOut()
                    .println(
                            "%s, %s in %s%s"
                                    .formatted(
                                            summary(output),
                                            Quantity.bytes(Files.size(target)),
                                            Cells.clean(file.toString()),
                                            replaced));
        } finally {
            Files.deleteIfExists(unfinished);
        }
    }

    private static CountedOutput write(ExportSource source, OutputStream out, boolean parquet)
            throws IOException, CommandFailedException {
        try (CountedOutput output =
                new CountedOutput(parquet ? new SpanTableFile(out) : new OtlpJsonLines(out))) {
            source.read(output);
            output.finish();
            return output;
        }
    }

    private static String summary(CountedOutput output) {
        return Quantity.count(output.traces(), "trace")
                + ", "
                + Quantity.count(output.spans(), "span");
    }

    private void skip(String message) {
        isIncomplete = true;
        warn(message);
    }

    private void warn(String message) {
        spec.commandLine().getErr().println("warning: " + Cells.clean(message));
    }

    private ParameterException wrong(String message) {
        return new ParameterException(spec.commandLine(), message);
    }
}
