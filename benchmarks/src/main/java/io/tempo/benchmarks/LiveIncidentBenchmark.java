package io.tempo.benchmarks;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.function.LongSupplier;
import java.util.function.ObjLongConsumer;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Measures an investigation of the last minutes while spans arrive at full rate. */
@Command(
        name = "live",
        description =
                "Sends a marketplace's spans in real time, queries them meanwhile, and checks each"
                        + " result. Exits with 1 if one is wrong or a request is refused.")
final class LiveIncidentBenchmark implements Callable<Integer> {

    /** Until then all pods have exported the spans of a moment. */
    static final int EXPORT_SECONDS = 10;

    /** Tempo's queries miss a trace that is still growing, for up to 30 seconds and a check. */
    static final int HELD_SECONDS = 35;

    /** A shorter time may have no block written in it. */
    private static final int MEASURED_SECONDS = 30;

    private static final int QUARTER_SECONDS = 900;
    private static final int HOUR_SECONDS = 3600;

    @Parameters(
            paramLabel = "COMMAND",
            arity = "0..*",
            description = "the server's command, after --")
    private List<String> command = List.of();

    @Option(
            names = "--running",
            arity = "2",
            paramLabel = "URL",
            description =
                    "instead of a command: the API and the OTLP/HTTP address of an empty"
                            + " installation")
    private List<URI> running = List.of();

    @Option(names = "--rate", description = "spans per second")
    private int rate = 55_000;

    @Option(
            names = "--minutes",
            split = ",",
            description = "when to query the last 15 minutes and, after an hour, the last hour too")
    private List<Integer> minutes = List.of(15);

    @Option(
            names = "--until",
            paramLabel = "MINUTE",
            description =
                    "keeps sending after the queries, so that a second server is queried under the"
                            + " same load")
    private int lastMinute;

    @Option(names = "--folder", description = "folder that keeps the bucket and the server's log")
    private Optional<Path> kept = Optional.empty();

    @Option(
            names = "--settle",
            paramLabel = "SECONDS",
            description =
                    "at the end, waits until no block or index has been written for so long, and"
                            + " prints the bytes per span")
    private int quietSeconds;

    @Option(
            names = "--save",
            paramLabel = "FILE",
            description = "file for the figures that chart draws")
    private Optional<Path> saved = Optional.empty();

    @Option(
            names = "--ask",
            split = ",",
            description =
                    "pages (of the web UI, in headless Chromium), questions (in TraceQL), both, or"
                            + " nothing")
    private Set<Asked> asked = EnumSet.of(Asked.PAGES, Asked.QUESTIONS);

    @Option(names = "--requests", description = "prints each request of a page, with its times")
    private boolean showsRequests;

    @Option(
            names = "--components",
            description =
                    "runs the command once for each component, with a Kafka broker, and prints the"
                            + " cost of each")
    private boolean components;

    @Option(
            names = "--merge-every",
            paramLabel = "BLOCKS",
            description =
                    "sets max_input_blocks of one process, so that it compacts within a short run")
    private int mergedBlocks;

    @Mixin private ClusterOptions clusterOptions = new ClusterOptions();

    @Mixin private MarketplaceFaultOptions troubles = new MarketplaceFaultOptions();

    private enum Asked {
        PAGES,
        QUESTIONS,
        NOTHING
    }

    /** The second of the run at which the next or the current incident begins. */
    private volatile long incidentStart = Long.MAX_VALUE;

    private volatile boolean sending = true;
    private int faults;
    private Supplier<ResourceUsage> usage = ResourceUsage::ofClock;
    private LongSupplier peakMegabytes = () -> 0;

    /** Adds to the report of a period, given its name and its spans. */
    private ObjLongConsumer<String> details = (_, _) -> {};

    private IngestProgressPrinter periods;

    /** The results of the first investigation. */
    private ServerResults figures;

    @Override
    public Integer call() throws IOException, InterruptedException, ExecutionException {
        if (command.isEmpty() == running.isEmpty()) {
            throw new IOException("expected either a server's command after --, or --running");
        }
        if (command.isEmpty()
                && (components || quietSeconds > 0 || saved.isPresent() || kept.isPresent())) {
            throw new IOException(
                    "--components, --folder, --settle and --save need a server's command");
        }
        if (kept.isPresent() && Files.exists(kept.get().resolve("bucket"))) {
            throw new IOException(
                    kept.get() + " has the bucket of an earlier run; expected a new folder");
        }
        if (command.isEmpty()) {
            try (BenchmarkApiClient api = new BenchmarkApiClient(running.get(0), running.get(1))) {
                api.retryConnections();
                run(api);
            }
        } else {
            runInBucket();
        }
        return faults == 0 ? 0 : 1;
    }

    private void runInBucket() throws IOException, InterruptedException, ExecutionException {
        Path folder = kept.isPresent() ? kept.get() : Files.createTempDirectory("live");
        Path blocks = folder.resolve("bucket");
        try (SlowBucket bucket = new SlowBucket(blocks, Duration.ofMillis(20))) {
            if (components) {
                runComponents(folder.resolve("components"), bucket, blocks);
            } else {
                runServer(folder.resolve("server"), bucket, blocks);
            }
        }
        if (kept.isEmpty()) {
            ServerSetup.delete(folder);
        }
    }

    private void runServer(Path folder, SlowBucket bucket, Path blocks)
            throws IOException, InterruptedException, ExecutionException {
        String settings = IngestBenchmark.SETTINGS;
        if (mergedBlocks > 0) {
            // This continues the section backend_scheduler, with which the settings end.
            settings +=
                    "  provider: {compaction: {max_input_blocks: %d}}\n".formatted(mergedBlocks);
        }
        try (ServerSetup setup = ServerSetup.inBucket(command, folder, bucket, settings, false);
                MeasuredServer server = setup.start()) {
            usage = () -> ResourceUsage.of(server, bucket);
            peakMegabytes = server::peakMegabytes;
            details = (_, _) -> System.out.println("  " + BucketFiles.blockCounts(blocks));
            run(setup.api());
            finish(blocks);
            if (kept.isPresent()) {
                server.stop();
            } else {
                server.kill();
            }
        }
    }

    private void runComponents(Path folder, SlowBucket bucket, Path blocks)
            throws IOException, InterruptedException, ExecutionException {
        try (LocalCluster cluster = new LocalCluster(command, folder, clusterOptions, false);
                BenchmarkApiClient api = cluster.api("query-frontend")) {
            Runtime.getRuntime().addShutdownHook(new Thread(cluster::close));
            cluster.start("127.0.0.1:" + bucket.port());
            usage = () -> ResourceUsage.of(cluster.totalCpuSeconds(), bucket);
            peakMegabytes = cluster::peakMegabytes;
            details = new ComponentCostPrinter(cluster)::print;
            details.accept("start", 0);
            run(api);
            cluster.checkRunning();
            finish(blocks);
        }
    }

    /** Saves the figures, and waits for the last merges, as the options say. */
    private void finish(Path blocks) throws IOException, InterruptedException {
        if (saved.isPresent()) {
            figures.write(saved.get());
        }
        if (quietSeconds > 0) {
            double cpu =
                    BucketFiles.awaitQuiet(() -> usage.get().cpuSeconds(), blocks, quietSeconds);
            System.out.printf(
                    "settled with %.0f CPU seconds%n", cpu - periods.total().used().cpuSeconds());
            BucketFiles.printSizes(blocks, periods.total().spans());
        }
        System.out.println(BucketFiles.blockCounts(blocks));
        System.out.printf("peak resident memory %d MiB%n", peakMegabytes.getAsLong());
    }

    /** An incident begins so long before each investigation, and lasts until its end. */
    private long incidentSeconds() {
        return Math.min(QUARTER_SECONDS, minutes.getFirst() * 60L) / 3;
    }

    private void run(BenchmarkApiClient api)
            throws IOException, InterruptedException, ExecutionException {
        long first =
                Math.ceilDiv(Instant.now().getEpochSecond(), MarketplaceQueries.STEP)
                        * MarketplaceQueries.STEP;
        incidentStart = minutes.getFirst() * 60L - incidentSeconds();
        MarketplaceTraffic market =
                new MarketplaceTraffic(first, rate, troubles, second -> second >= incidentStart);
        MarketplaceGroundTruth truth = market.truth(MarketplaceFilter.NONE);
        Iterator<FleetTraffic.Request> requests =
                Stream.concat(
                                Stream.generate(() -> market)
                                        .takeWhile(_ -> sending)
                                        .map(MarketplaceTraffic::advance),
                                Stream.of(market).map(MarketplaceTraffic::finish))
                        .flatMap(List::stream)
                        .iterator();
        FleetSender sender = new FleetSender(api);
        Future<?> sent = sender.start(requests);
        periods = new IngestProgressPrinter(sender, usage, details);
        MarketplacePageTimer pages =
                new MarketplacePageTimer(
                        api, market, sender, first, () -> usage.get().cpuSeconds(), showsRequests);
        MarketplaceQueryRunner asker = new MarketplaceQueryRunner(api, usage);
        long warm = first + 3 * MarketplaceQueries.STEP;
        sender.awaitSent(EXPORT_SECONDS + warm);
        if (!asked.contains(Asked.NOTHING)) {
            asker.warmUp(truth, warm);
        }
        if (asked.contains(Asked.PAGES)) {
            pages.warmUp();
        }
        periods.report("warm-up");
        for (int minute : minutes) {
            long end = first + minute * 60L;
            incidentStart = minute * 60L - incidentSeconds();
            ServerResults ingest = measureIngest(first, end);
            if (figures == null && kept.isPresent()) {
                long start = Math.max(first, end - QUARTER_SECONDS);
                new StoredIncidentBenchmark.Run(
                                first, rate, troubles, first + incidentStart, start, end)
                        .write(kept.get());
            }
            // The hour is the UI's default, so it comes first and gains from no earlier visit.
            for (long seconds :
                    end - first < HOUR_SECONDS
                            ? List.of(QUARTER_SECONDS)
                            : List.of(HOUR_SECONDS, QUARTER_SECONDS)) {
                long start = Math.max(first, end - seconds);
                if (asked.contains(Asked.PAGES)) {
                    System.out.printf("pages for the last %d minutes:%n", (end - start) / 60);
                    faults += pages.measure(seconds);
                    periods.report("during the pages");
                }
                List<ServerResults.Answer> answers = List.of();
                if (asked.contains(Asked.QUESTIONS)) {
                    long backlog = troubles.backlog ? MarketplaceTraffic.BACKLOG_SECONDS : 0;
                    sender.awaitSent(end + EXPORT_SECONDS + backlog + HELD_SECONDS);
                    System.out.printf(
                            "questions about %d minutes, from %d to %d:%n",
                            (end - start) / 60, start, end);
                    answers =
                            asker.investigate(new MarketplaceQueries(truth, start, end), () -> {});
                    faults += MarketplaceQueryRunner.faults(answers);
                    periods.report("during the questions");
                }
                if (figures == null) {
                    long peak = Math.max(ingest.peakMegabytes(), peakMegabytes.getAsLong());
                    figures =
                            new ServerResults(
                                    ingest.rate(),
                                    ingest.cpuSeconds(),
                                    ingest.ingestMegabytes(),
                                    peak,
                                    answers,
                                    List.of());
                }
            }
        }
        sender.awaitSent(first + lastMinute * 60L);
        sending = false;
        sent.get();
        periods.report("last exports");
        System.out.printf("%,d traces were sent%n", market.traces());
        faults += periods.faults();
    }

    /** Waits until the spans up to a second are acknowledged, and prints what they have cost. */
    private ServerResults measureIngest(long first, long end) throws InterruptedException {
        IngestProgressPrinter.Total ingest = periods.reportUntil(first, end, EXPORT_SECONDS);
        long peak = peakMegabytes.getAsLong();
        if (ingest.used().seconds() < MEASURED_SECONDS) {
            System.out.println(
                    "ingest alone: not measured, since earlier questions took until now");
            return new ServerResults(0, 0, peak, peak, List.of(), List.of());
        }
        if (!command.isEmpty()) {
            ingest.print(peak);
        }
        return new ServerResults(
                ingest.spansPerSecond(),
                ingest.cpuSecondsPerMillion(),
                peak,
                peak,
                List.of(),
                List.of());
    }
}
