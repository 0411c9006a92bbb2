package io.tempo.benchmarks;

/**
 * A server's use of the processors and of its bucket, since its start or in a period.
 *
 * @param seconds on the clock
 * @param bytes that were read
 */
record ResourceUsage(
        double seconds, double cpuSeconds, long writes, long reads, long listings, long bytes) {

    static ResourceUsage of(MeasuredServer server, SlowBucket bucket) {
        return of(server.cpuSeconds(), bucket);
    }

    static ResourceUsage of(double cpuSeconds, SlowBucket bucket) {
        return new ResourceUsage(
                System.nanoTime() / 1e9,
                cpuSeconds,
                bucket.writes(),
                bucket.reads(),
                bucket.listings(),
                bucket.bytes());
    }

    /** Returns only the elapsed time, for a server that runs elsewhere. */
    static ResourceUsage ofClock() {
        return new ResourceUsage(System.nanoTime() / 1e9, Double.NaN, 0, 0, 0, 0);
    }

    ResourceUsage since(ResourceUsage before) {
        return new ResourceUsage(
                seconds - before.seconds,
                cpuSeconds - before.cpuSeconds,
                writes - before.writes,
                reads - before.reads,
                listings - before.listings,
                bytes - before.bytes);
    }
}
