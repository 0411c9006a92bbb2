package io.tempo.querier.plan;

import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Optional;

/**
 * Says how much of its data a query reads. It determines how results are scaled, whether they are
 * marked as estimates, and which warning the response has. Immutable.
 */
public interface Coverage {

    /** Returns the name of this coverage in the output of {@code explain}. */
    String label();

    /** Returns what the response says about the data that was not read; empty if nothing. */
    default Optional<String> warning() {
        return Optional.empty();
    }

    /** Everything that can change the result is read. */
    enum Complete implements Coverage {
        ALL;

        @Override
        public String label() {
            return "complete";
        }
    }

    /** A search reads back to a Unix time in nanoseconds; its next page continues there. */
    record Newest(long floorNanos) implements Coverage {
        @Override
        public String label() {
            return "newest blocks";
        }

        @Override
        public Optional<String> warning() {
            Instant time = Instant.ofEpochSecond(0, floorNanos).truncatedTo(ChronoUnit.SECONDS);
            return Optional.of("traces before " + time + " were not searched");
        }
    }

    /** Some sources are read, and their results are not scaled. */
    record Subset(Optional<String> warning) implements Coverage {
        @Override
        public String label() {
            return "subset";
        }
    }

    /**
     * Every source is read, but its job may count only some of the spans or traces. A hint asks for
     * that, or {@code compare()} has drawn a sample.
     */
    record SampledSpans() implements Coverage {
        @Override
        public String label() {
            return "sample of spans";
        }
    }
}
