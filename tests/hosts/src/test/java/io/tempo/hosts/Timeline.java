package io.tempo.hosts;

import static java.util.stream.Collectors.joining;

import com.google.common.base.Ascii;

import io.tempo.hosts.Operation.Outcome;

import java.time.Duration;
import java.time.Instant;
import java.util.List;

/**
 * The pushes or the queries that began in a period, one for each second. Its methods wait for them.
 */
record Timeline(Instant start, List<Operation> operations) {

    private static final int MAX_DETAILS = 12;
    private static final int MAX_DETAIL_CHARS = 300;

    static Timeline of(List<Operation> all, Instant start, Instant end) {
        return new Timeline(
                start,
                all.stream()
                        .filter(one -> !one.began().isBefore(start) && one.began().isBefore(end))
                        .toList());
    }

    long degradedSeconds() {
        return operations.stream().filter(Operation::isDegraded).count();
    }

    /** The seconds from the start until the last degraded operation began. */
    long secondsUntilNormal() {
        return operations.stream()
                .filter(Operation::isDegraded)
                .mapToLong(one -> Duration.between(start, one.began()).toSeconds() + 1)
                .max()
                .orElse(0);
    }

    long count(Outcome outcome) {
        return operations.stream().filter(one -> one.outcome() == outcome).count();
    }

    /** A summary, and if anything was wrong, a character for each operation and some details. */
    @Override
    public String toString() {
        List<String> details =
                operations.stream()
                        .filter(one -> one.outcome() != Outcome.GOOD)
                        .map(one -> one.outcome().symbol + ": " + one.result().join().detail())
                        .map(detail -> Ascii.truncate(detail, MAX_DETAIL_CHARS, "…"))
                        .distinct()
                        .limit(MAX_DETAILS)
                        .toList();
        if (details.isEmpty()) {
            return "normal";
        }
        StringBuilder text =
                new StringBuilder(
                        "%d s degraded, normal after %d s\n    %s"
                                .formatted(
                                        degradedSeconds(),
                                        secondsUntilNormal(),
                                        operations.stream()
                                                .map(one -> String.valueOf(one.outcome().symbol))
                                                .collect(joining())));
        details.forEach(detail -> text.append("\n    ").append(detail));
        return text.toString();
    }
}
