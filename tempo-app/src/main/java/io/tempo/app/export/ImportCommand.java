package io.tempo.app.export;

import io.tempo.app.client.ConnectionOptions;
import io.tempo.app.client.TempoApiClient;
import io.tempo.app.terminal.Cells;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.CommandWarnings;
import io.tempo.app.terminal.ExitCodes;
import io.tempo.app.terminal.Quantity;
import io.tempo.core.files.FileFailure;
import io.tempo.core.server.RequestException;
import io.tempo.distributor.format.OtlpAssembler;
import io.tempo.distributor.format.TraceFileReader;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;
import picocli.CommandLine.Spec;

import java.io.IOException;
import java.io.InputStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.Callable;

/** The command {@code tempo import}, which sends files of saved traces to a server. */
@Command(
        name = "import",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Sends saved traces to a server: files of OTLP, Grafana, Jaeger or Zipkin.",
            "Formats are recognised by content, also with gzip or zstd. The exit code is 1 if a"
                    + " file cannot be read or a span is refused."
        })
public final class ImportCommand implements Callable<Integer> {

    @Spec private CommandSpec spec;

    @Parameters(arity = "1..*", paramLabel = "FILE", description = "a file; - for standard input")
    private List<Path> files;

    @Option(
            names = "--endpoint",
            paramLabel = "URL",
            description = "the OTLP/HTTP receiver (default: port 4318 at the host of --url)")
    private String endpoint;

    @Mixin private ConnectionOptions connection;

    private CommandWarnings notices;

    @Override
    public Integer call() throws CommandFailedException {
        notices = new CommandWarnings(spec.commandLine().getErr());
        boolean complete = true;
        try (TempoApiClient receiver = connection.openReceiver(endpoint)) {
            receiver.header("x-tempo-warnings", "true");
            for (Path file : files) {
                SpanUpload upload =
                        new SpanUpload(receiver, text -> notices.warn(file + ": " + text));
                complete &= importFile(file, upload);
            }
        }
        return complete ? ExitCodes.SUCCESS : ExitCodes.FAILURE;
    }

    /**
     * Returns whether all spans of the file were stored.
     *
     * @throws CommandFailedException if the server fails; later files would then fail too
     */
    private boolean importFile(Path file, SpanUpload upload) throws CommandFailedException {
        String name = Cells.clean(file.toString());
        boolean readable = true;
        try {
            try (InputStream in = name.equals("-") ? System.in : Files.newInputStream(file)) {
                TraceFileReader.read(in, Long.MAX_VALUE, OtlpAssembler.Memory.UNLIMITED, upload)
                        .forEach(warning -> notices.warn(name + ": " + warning));
            } catch (RequestException e) {
                readable = false;
                notices.note(name + ": " + e.getMessage());
            } catch (SpanUpload.ServerFailure e) {
                throw e;
            } catch (IOException e) {
                readable = false;
                String reason = FileFailure.describe(e);
                notices.note(reason.contains(name) ? reason : name + ": " + reason);
            }
            upload.flush();
        } catch (SpanUpload.ServerFailure e) {
            throw new CommandFailedException(
                    "%s: %s (after %s)"
                            .formatted(
                                    name, e.getMessage(), Quantity.count(upload.stored(), "span")),
                    e);
        }
        report(name, upload, readable);
        return readable && upload.refused() == 0;
    }

    private void report(String name, SpanUpload upload, boolean readable) {
        if (upload.refused() > 0) {
            notices.note(
                    "%s: %s not stored: %s"
                            .formatted(
                                    name,
                                    Quantity.count(upload.refused(), "span"),
                                    upload.reason()));
        }
        if (upload.stored() > 0) {
            spec.commandLine()
                    .getOut()
                    .printf(
                            "%s: %s imported%s; the first trace is %s%n",
                            name,
                            Quantity.count(upload.stored(), "span"),
                            readable ? "" : " before that error",
                            upload.firstTrace());
        }
    }
}
