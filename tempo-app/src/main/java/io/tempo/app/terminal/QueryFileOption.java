package io.tempo.app.terminal;

import io.tempo.core.files.FileFailure;

import picocli.CommandLine.IParameterPreprocessor;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Map;
import java.util.Stack;

/**
 * The option that reads a command's query from a file. It is needed on Windows, where Java turns an
 * argument's characters outside the code page into question marks.
 */
public final class QueryFileOption implements IParameterPreprocessor {

    private static final long MAX_BYTES = 16 << 20;

    @Option(
            names = "--query-file",
            paramLabel = "FILE",
            preprocessor = QueryFileOption.class,
            description = "read the query from a file in UTF-8 or UTF-16")
    @SuppressWarnings("unused") // the preprocessor takes the value
    private String file;

    @Override
    @SuppressWarnings("JdkObsolete") // picocli's interface
    public boolean preprocess(
            Stack<String> arguments,
            CommandSpec command,
            ArgSpec option,
            Map<String, Object> info) {
        if (arguments.isEmpty()) {
            return false;
        }
        String name = arguments.pop();
        String problem;
        try {
            Path path = Path.of(name);
            String query = Files.size(path) > MAX_BYTES ? "" : textOf(Files.readAllBytes(path));
            if (!query.isEmpty()) {
                // A query that excludes a word begins with a dash, and must not be parsed as an
                // option.
                arguments.push(query.startsWith("-") ? " " + query : query);
                return true;
            }
            problem = name + " is empty or larger than 16 MiB; expected a query";
        } catch (CharacterCodingException e) {
            problem = name + " is not in UTF-8; save it in that encoding";
        } catch (IOException | InvalidPathException e) {
            problem = FileFailure.describe(e);
        }
        throw new ParameterException(
                command.commandLine(), "--query-file: " + Cells.clean(problem));
    }

    /**
     * Decodes a file as UTF-8, or as UTF-16 if it has that byte order mark, as Windows PowerShell
     * writes it.
     */
    private static String textOf(byte[] bytes) throws CharacterCodingException {
        boolean isUtf16 = bytes.length > 0 && Byte.toUnsignedInt(bytes[0]) >= 0xfe;
        return (isUtf16 ? StandardCharsets.UTF_16 : StandardCharsets.UTF_8)
                .newDecoder()
                .decode(ByteBuffer.wrap(bytes))
                .toString()
                .replace("\uFEFF", "")
                .strip();
    }
}
