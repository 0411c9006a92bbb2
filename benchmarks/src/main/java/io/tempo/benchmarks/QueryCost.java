package io.tempo.benchmarks;

import java.io.IOException;
import java.time.Duration;

/** The cost of one query for a server and its bucket. */
record QueryCost(int results, double seconds, double cpuSeconds, long reads, long bytes) {

    static final String COLUMNS = "      s     CPU  reads      MB";

    private static final Duration QUIET = Duration.ofMillis(500);

    /** Asks a server, and returns the number of results. */
    @FunctionalInterface
    interface Asking {
        int ask() throws IOException, InterruptedException;
    }

    static QueryCost measure(MeasuredServer server, SlowBucket bucket, Asking query)
            throws IOException, InterruptedException {
        awaitQuiet(bucket);
        double cpu = server.cpuSeconds();
        long reads = bucket.reads();
        long bytes = bucket.bytes();
        long began = System.nanoTime();
        int results = query.ask();
        double seconds = (System.nanoTime() - began) / 1e9;
        double cpuSeconds = server.cpuSeconds() - cpu;
        // Reads that the answer did not wait for count too.
        awaitQuiet(bucket);
        return new QueryCost(
                results, seconds, cpuSeconds, bucket.reads() - reads, bucket.bytes() - bytes);
    }

    /** Waits until the bucket has not been read for half a second. */
    static void awaitQuiet(SlowBucket bucket) throws InterruptedException {
        long before;
        do {
            before = bucket.reads();
            Thread.sleep(QUIET);
        } while (bucket.reads() != before);
    }

    String row() {
        return "%7.2f %7.2f %6d %7.1f".formatted(seconds, cpuSeconds, reads, bytes / 1e6);
    }
}
