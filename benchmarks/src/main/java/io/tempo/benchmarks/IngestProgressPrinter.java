package io.tempo.benchmarks;

import java.time.Instant;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;

/** Prints what a server has received and used in consecutive periods of a run. Not thread-safe. */
final class IngestProgressPrinter {

    /** The length of a period. The JIT compiler takes much of the first one's CPU time. */
    static final int PERIOD_SECONDS = 300;

    private final FleetSender sender;
    private final Supplier<ResourceUsage> usage;
    private final ObjLongConsumer<String> details;
    private Total total;
    private int faults;

    /** The server's usage, and the acknowledged spans and their OTLP bytes. */
    record Total(ResourceUsage used, long spans, long bytes) {

        Total since(Total before) {
            return new Total(used.since(before.used), spans - before.spans, bytes - before.bytes);
        }

        long spansPerSecond() {
            return Math.round((double) spans / used.seconds());
        }

        double cpuSecondsPerMillion() {
            return used.cpuSeconds() * 1e6 / (double) spans;
        }

        /** Prints the rates and the costs, with the peak of resident memory in MiB. */
        void print(long peakMegabytes) {
            double millions = (double) spans / 1e6;
            System.out.printf(
                    "ingest alone, for %.0f s: %,d spans/s, %.1f MB/s, peak resident memory %d"
                        + " MiB%na million spans: %.1f CPU seconds; in the bucket %.0f writes, %.0f"
                        + " listings, %.0f reads of %.0f MB%n",
                    used.seconds(),
                    spansPerSecond(),
                    (double) bytes / 1e6 / used.seconds(),
                    peakMegabytes,
                    cpuSecondsPerMillion(),
                    used.writes() / millions,
                    used.listings() / millions,
                    used.reads() / millions,
                    used.bytes() / 1e6 / millions);
        }
    }

    /**
     * Begins the first period.
     *
     * @param details adds to the report of a period, given its name and its spans
     */
    IngestProgressPrinter(
            FleetSender sender, Supplier<ResourceUsage> usage, ObjLongConsumer<String> details) {
        this.sender = sender;
        this.usage = usage;
        this.details = details;
        total = new Total(usage.get(), 0, 0);
    }

    /** Returns the total at the last report. */
    Total total() {
        return total;
    }

    /** Returns the number of periods in which a request was refused or given up. */
    int faults() {
        return faults;
    }

    /**
     * Reports each period until the spans up to {@code end} are acknowledged, and returns their
     * sum. The sum leaves out the periods that begin in the first five minutes, except the last
     * one.
     *
     * @param first the Unix second at which the run began
     * @param lagSeconds by how much the sender's requests follow their spans
     */
    Total reportUntil(long first, long end, int lagSeconds) throws InterruptedException {
        Total before = total;
        for (long left = Math.max(0, end - Instant.now().getEpochSecond() - 1) / PERIOD_SECONDS;
                left >= 0;
                left--) {
            long until = end - left * PERIOD_SECONDS;
            sender.awaitSent(until + lagSeconds);
            report("until minute " + (until - first) / 60);
            if (left > 0 && until - first < 2 * PERIOD_SECONDS) {
                before = total;
            }
        }
        return total.since(before);
    }

    /** Ends a period and prints it. */
    void report(String period) {
        FleetSender.Sent sent = sender.takeSent();
        ResourceUsage now = usage.get();
        ResourceUsage used = now.since(total.used);
        total = new Total(now, total.spans + sent.spans(), total.bytes + sent.bytes());
        System.out.printf(
                "%s: %,d spans in %.0f s, %d refused requests, push p99 %d ms, %.0f CPU seconds%n",
                period,
                sent.spans(),
                used.seconds(),
                sent.refusals(),
                sent.p99Millis(),
                used.cpuSeconds());
        if (!sent.failures().isEmpty()) {
            System.out.printf(
                    "%d requests were given up, the first after %s%n",
                    sent.failures().size(), sent.failures().getFirst());
        }
        details.accept(period, sent.spans());
        faults += sent.refusals() > 0 || !sent.failures().isEmpty() ? 1 : 0;
    }
}
