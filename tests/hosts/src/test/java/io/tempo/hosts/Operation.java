package io.tempo.hosts;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.concurrent.CompletableFuture;

/** A push or a query that runs in the background, and how it ended. Thread-safe. */
record Operation(Instant began, CompletableFuture<Result> result) {

    private static final Duration SLOW = Duration.ofSeconds(5);

    /** What a user saw, with its character in a timeline. */
    enum Outcome {
        GOOD('.'),
        SLOW('s'),
        PARTIAL('p'),
        FAILED('F'),
        /** Spans are missing, and the response does not say so. */
        INCOMPLETE('I'),
        DOUBLED('D');

        final char symbol;

        Outcome(char symbol) {
            this.symbol = symbol;
        }
    }

    record Result(Outcome outcome, String detail) {}

    /** Ends an operation with another outcome than a good one. */
    static final class BadResult extends Exception {
        final Outcome outcome;

        BadResult(Outcome outcome, String detail) {
            super(detail);
            this.outcome = outcome;
        }
    }

    @FunctionalInterface
    interface Work {
        void run() throws BadResult, IOException, InterruptedException;
    }

    static Operation start(Work work) {
        Instant began = Instant.now();
        return new Operation(
                began,
                CompletableFuture.supplyAsync(() -> run(work, began), Thread::startVirtualThread));
    }

    private static Result run(Work work, Instant began) {
        try {
            work.run();
            Duration took = Duration.between(began, Instant.now());
            return new Result(
                    took.compareTo(SLOW) > 0 ? Outcome.SLOW : Outcome.GOOD,
                    "took " + took.toSeconds() + " s");
        } catch (BadResult e) {
            return new Result(e.outcome, e.getMessage());
        } catch (IOException | InterruptedException e) {
            return new Result(Outcome.FAILED, e.toString());
        }
    }

    /** Waits for the end. */
    Outcome outcome() {
        return result.join().outcome;
    }

    /** Waits for the end. A doubled span is a wrong result, but no interruption of service. */
    boolean isDegraded() {
        return outcome() != Outcome.GOOD && outcome() != Outcome.DOUBLED;
    }
}
