package io.tempo.benchmarks;

import com.fasterxml.jackson.databind.ObjectMapper;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/**
 * The figures of one server that {@link ComparisonChart} compares, as a JSON file has them.
 *
 * @param rate the spans a second that it took
 * @param cpuSeconds for a million spans
 * @param ingestMegabytes peak resident memory before the measured queries, in MiB
 * @param peakMegabytes the same with these queries
 */
record ServerResults(
        long rate,
        double cpuSeconds,
        long ingestMegabytes,
        long peakMegabytes,
        List<Answer> underIngest,
        List<Answer> settled) {

    /** How an answer compares with what was sent. */
    enum Verdict {
        RIGHT,
        /** A quantile that is within a factor of two. */
        APPROXIMATE,
        WRONG,
        /** The server has refused the query as invalid. */
        UNSUPPORTED,
        FAILED
    }

    /** How a question was answered; {@code bytes} were read from the bucket. */
    record Answer(String question, Verdict verdict, double seconds, long reads, long bytes) {

        /** Whether its time can be compared. */
        boolean counts() {
            return verdict == Verdict.RIGHT || verdict == Verdict.APPROXIMATE;
        }
    }

    /** Without any figures if there is no such file. */
    static ServerResults readOrEmpty(Path file) throws IOException {
        return Files.exists(file)
                ? read(file)
                : new ServerResults(0, 0, 0, 0, List.of(), List.of());
    }

    static ServerResults read(Path file) throws IOException {
        return new ObjectMapper().readValue(file.toFile(), ServerResults.class);
    }

    ServerResults withSettled(List<Answer> answers) {
        return new ServerResults(
                rate, cpuSeconds, ingestMegabytes, peakMegabytes, underIngest, answers);
    }

    void write(Path file) throws IOException {
        new ObjectMapper().writerWithDefaultPrettyPrinter().writeValue(file.toFile(), this);
    }
}
