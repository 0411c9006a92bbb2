package io.tempo.benchmarks;

/**
 * What a server has used of the processors and of its bucket, since its start or in a period.
 *
 * @param seconds on the clock
 * @param bytes that were read
 */
record Usage(
        double seconds, double cpuSeconds, long writes, long reads, long listings, long bytes) {

    static Usage of(MeasuredServer server, SlowBucket bucket) {
        return of(server.cpuSeconds(), bucket);
    }

    static Usage of(double cpuSeconds, SlowBucket bucket) {
        return new Usage(
                System.nanoTime() / 1e9,
                cpuSeconds,
                bucket.writes(),
                bucket.reads(),
                bucket.listings(),
                bucket.bytes());
    }

    /** Of a server that runs elsewhere, only the time is known. */
    static Usage ofClock() {
        return new Usage(System.nanoTime() / 1e9, Double.NaN, 0, 0, 0, 0);
    }

    Usage since(Usage before) {
        return new Usage(
                seconds - before.seconds,
                cpuSeconds - before.cpuSeconds,
                writes - before.writes,
                reads - before.reads,
                listings - before.listings,
                bytes - before.bytes);
    }
}
