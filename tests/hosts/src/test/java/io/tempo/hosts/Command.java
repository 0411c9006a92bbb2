package io.tempo.hosts;

import static java.nio.charset.StandardCharsets.UTF_8;

import java.io.IOException;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.util.List;

/**
 * A program that has run to its end.
 *
 * @param output its standard output and standard error
 */
record Command(List<String> words, int status, String output) {

    static Command run(List<String> words, String input) {
        try {
            Process process = new ProcessBuilder(words).redirectErrorStream(true).start();
            try (OutputStream in = process.getOutputStream()) {
                in.write(input.getBytes(UTF_8));
            }
            String output = new String(process.getInputStream().readAllBytes(), UTF_8);
            return new Command(words, process.onExit().join().exitValue(), output);
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Returns the output, or fails with it if the exit status is not 0. */
    String checked() {
        if (status != 0) {
            throw new AssertionError("%s exited with %d: %s".formatted(words, status, output));
        }
        return output;
    }
}
