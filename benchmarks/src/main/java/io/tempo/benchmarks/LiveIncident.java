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
import java.util.concurrent.FutureTask;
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
final class LiveIncident implements Callable<Integer> {

    /** Until then all pods have exported the spans of a moment. */
    static final int EXPORT_SECONDS = 10;

    /** Tempo's queries miss a trace that is still growing, for up to 30 seconds and a check. */
    static final int HELD_SECONDS = 35;

    /** A shorter time may have no block written in it. */
    private static final int MEASURED_SECONDS = 30;

    private static final int QUARTER_SECONDS = 900;
    private static final int HOUR_SECONDS = 3600;
    private static final int REPORT_SECONDS = 300;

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

    @Mixin private MarketTroubles troubles = new MarketTroubles();

    private enum Asked {
        PAGES,
        QUESTIONS,
        NOTHING
    }

    /** The second of the run at which the next or the current incident begins. */
    private volatile long incidentStart = Long.MAX_VALUE;

    private volatile boolean sending = true;
    private int faults;
    private Supplier<Usage> usage = Usage::ofClock;
    private LongSupplier peakMegabytes = () -> 0;

    /** Adds to the report of a period, given its name and its spans. */
    private ObjLongConsumer<String> details = (_, _) -> {};

    /** The usage and the acknowledged spans at the last report. */
    private Usage reported;

    private long spans;

    /** Of the first investigation. */
    private ServerFigures figures;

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
            try (ServerApi api = new ServerApi(running.get(0), running.get(1))) {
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
        String settings = IngestCost.SETTINGS;
        if (mergedBlocks > 0) {
            // This continues the section backend_scheduler, with which the settings end.
            settings +=
                    "  provider: {compaction: {max_input_blocks: %d}}\n".formatted(mergedBlocks);
        }
        try (ServerSetup setup = ServerSetup.inBucket(command, folder, bucket, settings, false);
                MeasuredServer server = setup.start()) {
            usage = () -> Usage.of(server, bucket);
            peakMegabytes = server::peakMegabytes;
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
                ServerApi api = cluster.api("query-frontend")) {
            Runtime.getRuntime().addShutdownHook(new Thread(cluster::close));
            cluster.start("127.0.0.1:" + bucket.port());
            usage = () -> Usage.of(cluster.totalCpuSeconds(), bucket);
            peakMegabytes = cluster::peakMegabytes;
            details = new ComponentCosts(cluster)::print;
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
            System.out.printf("settled with %.0f CPU seconds%n", cpu - reported.cpuSeconds());
            BucketFiles.printSizes(blocks, spans);
        }
        BucketFiles.printMerges(blocks);
        System.out.printf("peak resident memory %d MiB%n", peakMegabytes.getAsLong());
    }

    /** An incident begins so long before each investigation, and lasts until its end. */
    private long incidentSeconds() {
        return Math.min(QUARTER_SECONDS, minutes.getFirst() * 60L) / 3;
    }

    private void run(ServerApi api) throws IOException, InterruptedException, ExecutionException {
        long first =
                Math.ceilDiv(Instant.now().getEpochSecond(), MarketQuestions.STEP)
                        * MarketQuestions.STEP;
        incidentStart = minutes.getFirst() * 60L - incidentSeconds();
        Marketplace market =
                new Marketplace(first, rate, troubles, second -> second >= incidentStart);
        MarketTruth truth = market.truth(MarketFilter.NONE);
        Iterator<BusyFleet.Request> requests =
                Stream.concat(
                                Stream.generate(() -> market)
                                        .takeWhile(_ -> sending)
                                        .map(Marketplace::advance),
                                Stream.of(market).map(Marketplace::finish))
                        .flatMap(List::stream)
                        .iterator();
        FleetSender sender = new FleetSender(api);
        FutureTask<Void> sent =
                new FutureTask<>(
                        () -> {
                            sender.send(requests);
                            return null;
                        });
        Thread.ofPlatform().daemon().start(sent);
        reported = usage.get();
        MarketPages pages =
                new MarketPages(
                        api, market, sender, first, () -> usage.get().cpuSeconds(), showsRequests);
        MarketAsker asker = new MarketAsker(api, usage);
        long warm = first + 3 * MarketQuestions.STEP;
        sender.awaitSent(EXPORT_SECONDS + warm);
        if (!asked.contains(Asked.NOTHING)) {
            asker.warmUp(truth, warm);
        }
        if (asked.contains(Asked.PAGES)) {
            pages.warmUp();
        }
        report("warm-up", sender);
        for (int minute : minutes) {
            long end = first + minute * 60L;
            incidentStart = minute * 60L - incidentSeconds();
            ServerFigures ingest = measureIngest(sender, minute, end);
            if (figures == null && kept.isPresent()) {
                long start = Math.max(first, end - QUARTER_SECONDS);
                new SettledIncident.Run(first, rate, troubles, first + incidentStart, start, end)
                        .write(kept.get());
            }
            for (long seconds :
                    end - first < HOUR_SECONDS
                            ? List.of(QUARTER_SECONDS)
                            : List.of(QUARTER_SECONDS, HOUR_SECONDS)) {
                long start = Math.max(first, end - seconds);
                if (asked.contains(Asked.PAGES)) {
                    System.out.printf("pages for the last %d minutes:%n", (end - start) / 60);
                    faults += pages.measure(seconds);
                    report("during the pages", sender);
                }
                List<ServerFigures.Answer> answers = List.of();
                if (asked.contains(Asked.QUESTIONS)) {
                    long backlog = troubles.backlog ? Marketplace.BACKLOG_SECONDS : 0;
                    sender.awaitSent(end + EXPORT_SECONDS + backlog + HELD_SECONDS);
                    System.out.printf(
                            "questions about %d minutes, from %d to %d:%n",
                            (end - start) / 60, start, end);
                    answers = asker.investigate(new MarketQuestions(truth, start, end), () -> {});
                    faults += MarketAsker.faults(answers);
                    report("during the questions", sender);
                }
                if (figures == null) {
                    long peak = Math.max(ingest.peakMegabytes(), peakMegabytes.getAsLong());
                    figures =
                            new ServerFigures(
                                    ingest.rate(),
                                    ingest.cpuSeconds(),
                                    ingest.ingestMegabytes(),
                                    peak,
                                    answers,
                                    List.of());
                }
            }
        }
        sending = false;
        sent.get();
        report("last exports", sender);
        System.out.printf("%,d traces were sent%n", market.traces());
    }

    /** Waits until the spans up to a minute are acknowledged, and prints what they have cost. */
    private ServerFigures measureIngest(FleetSender sender, int minute, long end)
            throws InterruptedException {
        Usage before = reported;
        long spansBefore = spans;
        for (long left = Math.max(0, end - Instant.now().getEpochSecond()) / REPORT_SECONDS;
                left >= 0;
                left--) {
            sender.awaitSent(EXPORT_SECONDS + end - left * REPORT_SECONDS);
            report("until minute " + (minute - left * REPORT_SECONDS / 60), sender);
        }
        Usage used = reported.since(before);
        long peak = peakMegabytes.getAsLong();
        if (used.seconds() < MEASURED_SECONDS) {
            System.out.println(
                    "ingest alone: not measured, since earlier questions took until now");
            return new ServerFigures(0, 0, peak, peak, List.of(), List.of());
        }
        double millions = (spans - spansBefore) / 1e6;
        ServerFigures ingest =
                new ServerFigures(
                        Math.round(millions * 1e6 / used.seconds()),
                        used.cpuSeconds() / millions,
                        peak,
                        peak,
                        List.of(),
                        List.of());
        if (!command.isEmpty()) {
            System.out.printf(
                    "ingest alone, for %.0f s: %,d spans a second, peak resident memory %d MiB%n"
                            + "a million spans: %.1f CPU seconds; in the bucket %.0f writes, %.0f"
                            + " listings, %.0f reads of %.0f MB%n",
                    used.seconds(),
                    ingest.rate(),
                    ingest.peakMegabytes(),
                    ingest.cpuSeconds(),
                    used.writes() / millions,
                    used.listings() / millions,
                    used.reads() / millions,
                    used.bytes() / 1e6 / millions);
        }
        return ingest;
    }

    private void report(String period, FleetSender sender) {
        FleetSender.Sent sent = sender.takeSent();
        Usage now = usage.get();
        Usage used = now.since(reported);
        reported = now;
        spans += sent.spans();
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
