package io.tempo.app.blocks;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.core.json.JsonWriteFeature;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;

import io.tempo.app.terminal.Cells;
import io.tempo.app.terminal.CommandFailedException;
import io.tempo.app.terminal.CommandWarnings;
import io.tempo.app.terminal.DisplayOptions;
import io.tempo.app.terminal.Terminal;
import io.tempo.core.files.FileFailure;

import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

import java.io.IOException;
import java.io.PrintWriter;
import java.util.concurrent.Callable;

/** Base of the subcommands of {@code tempo blocks}: opens the store and reports failures. */
abstract class StorageCommand implements Callable<Integer> {

    @Spec private CommandSpec spec;
    @Mixin private StorageOptions storage;
    @Mixin private DisplayOptions display;

    /** Prints the command's warnings; set before {@link #run} is called. */
    CommandWarnings notices;

    /**
     * Runs the subcommand.
     *
     * @return the exit code
     * @throws IOException if the storage cannot be used
     * @throws CommandFailedException if a requested block does not exist
     */
    abstract int run(CommandStorage opened, Terminal terminal, PrintWriter out)
            throws IOException, CommandFailedException;

    @Override
    public final Integer call() throws CommandFailedException {
        Terminal terminal = display.terminal();
        PrintWriter out = spec.commandLine().getOut();
        notices = new CommandWarnings(spec.commandLine().getErr());
        try (CommandStorage opened = storage.open()) {
            return run(opened, terminal, out);
        } catch (IOException e) {
            throw new CommandFailedException(Cells.clean(FileFailure.describe(e)), e);
        } finally {
            out.flush();
        }
    }

    /** Creates the exception for an invalid command line. */
    final ParameterException usageError(String message) {
        return new ParameterException(spec.commandLine(), message);
    }

    /** Formats a result as JSON, escaped if the terminal supports only ASCII. */
    static String json(JsonNode answer, Terminal terminal) {
        JsonMapper mapper =
                JsonMapper.builder()
                        .configure(JsonWriteFeature.ESCAPE_NON_ASCII, !terminal.unicode())
                        .build();
        try {
            return mapper.writeValueAsString(answer);
        } catch (JsonProcessingException e) {
            throw new IllegalStateException(e);
        }
    }
}
