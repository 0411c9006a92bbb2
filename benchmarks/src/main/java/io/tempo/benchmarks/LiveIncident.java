package io.tempo.benchmarks;

import com.fasterxml.jackson.databind.JsonNode;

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
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumSet;
import java.util.Iterator;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.function.DoubleSupplier;
import java.util.stream.Stream;

/** Measures an investigation of the last minutes while spans arrive at full rate. */
@Command(
        name = "live",
        description =
                "Sends a marketplace's spans in real time, asks about them meanwhile, and checks"
                        + " each answer. Exits with 1 if one is wrong or a request is refused.")
final class LiveIncident implements Callable<Integer> {

    /** Until then all pods have exported the spans of a moment. */
    static final int EXPORT_SECONDS = 10;

    private static final int QUARTER_SECONDS = 900;
    private static final int HOUR_SECONDS = 3600;
    private static final int REPORT_SECONDS = 300;

    @Parameters(paramLabel = "COMMAND", arity = "0..*", description = "the server's, after --")
    private List<String> command = List.of();

    @Option(
            names = "--running",
            arity = "2",
            paramLabel = "URL",
            description =
                    "instead of a command: the API and the OTLP/HTTP address of an empty"
                            + " installation")
    private List<URI> running = List.of();

    @Option(names = "--rate", description = "spans a second")
    private int rate = 55_000;

    @Option(
            names = "--minutes",
            split = ",",
            description =
                    "when to ask about the last 15 minutes and, after an hour, about that too")
    private List<Integer> minutes = List.of(15);

    @Option(names = "--folder", description = "keeps the bucket and the server's log")
    private Optional<Path> kept = Optional.empty();

    @Option(
            names = "--ask",
            split = ",",
            description =
                    "pages (of the web UI, in headless Chromium), questions (in TraceQL), or both")
    private Set<Asked> asked = EnumSet.allOf(Asked.class);

    @Option(names = "--requests", description = "prints each request of a page, with its times")
    private boolean showsRequests;

    @Mixin private MarketTroubles troubles = new MarketTroubles();

    private enum Asked {
        PAGES,
        QUESTIONS
    }

    /** The second of the run at which the next or the current incident begins. */
    private volatile long incidentStart = Long.MAX_VALUE;

    private volatile boolean sending = true;
    private int faults;
    private double reportedCpuSeconds;

    @Override
    public Integer call() throws IOException, InterruptedException, ExecutionException {
        if (command.isEmpty() == running.isEmpty()) {
            throw new IOException("expected either a server's command after --, or --running");
        }
        if (command.isEmpty()) {
            try (ServerApi api = new ServerApi(running.get(0), running.get(1))) {
                api.retryConnections();
                run(api, () -> Double.NaN);
            }
        } else {
            runServer();
        }
        return faults == 0 ? 0 : 1;
    }

    private void runServer() throws IOException, InterruptedException, ExecutionException {
        Path folder = kept.isPresent() ? kept.get() : Files.createTempDirectory("live");
        Path blocks = folder.resolve("bucket");
        try (SlowBucket bucket = new SlowBucket(blocks, Duration.ofMillis(20));
                ServerSetup setup =
                        ServerSetup.inBucket(
                                command,
                                folder.resolve("server"),
                                bucket,
                                IngestCost.SETTINGS,
                                false);
                MeasuredServer server = setup.start()) {
            run(setup.api(), server::cpuSeconds);
            System.out.printf("peak resident memory %d MiB%n", server.peakMegabytes());
            server.stop();
        }
        if (kept.isEmpty()) {
            ServerSetup.delete(folder);
        }
    }

    /** An incident begins so long before each investigation, and lasts until its end. */
    private long incidentSeconds() {
        return Math.min(QUARTER_SECONDS, minutes.getFirst() * 60L) / 3;
    }

    private void run(ServerApi api, DoubleSupplier cpuSeconds)
            throws IOException, InterruptedException, ExecutionException {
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
        MarketPages pages = new MarketPages(api, market, sender, first, cpuSeconds, showsRequests);
        warmUp(api, sender, truth, first);
        if (asked.contains(Asked.PAGES)) {
            pages.warmUp();
        }
        report("warm-up", sender, cpuSeconds);
        for (int minute : minutes) {
            long end = first + minute * 60L;
            incidentStart = minute * 60L - incidentSeconds();
            for (long left = (end - Instant.now().getEpochSecond()) / REPORT_SECONDS;
                    left >= 0;
                    left--) {
                sender.awaitSent(EXPORT_SECONDS + end - left * REPORT_SECONDS);
                report("until minute " + (minute - left * REPORT_SECONDS / 60), sender, cpuSeconds);
            }
            for (long seconds :
                    end - first < HOUR_SECONDS
                            ? List.of(QUARTER_SECONDS)
                            : List.of(QUARTER_SECONDS, HOUR_SECONDS)) {
                long start = Math.max(first, end - seconds);
                if (asked.contains(Asked.PAGES)) {
                    System.out.printf("pages for the last %d minutes:%n", (end - start) / 60);
                    faults += pages.measure(seconds);
                    report("during the pages", sender, cpuSeconds);
                }
                if (asked.contains(Asked.QUESTIONS)) {
                    sender.awaitSent(
                            end
                                    + EXPORT_SECONDS
                                    + (troubles.backlog ? Marketplace.BACKLOG_SECONDS : 0));
                    System.out.printf(
                            "questions about %d minutes, from %d to %d:%n",
                            (end - start) / 60, start, end);
                    investigate(api, new MarketQuestions(truth, start, end), cpuSeconds);
                    report("during the questions", sender, cpuSeconds);
                }
            }
        }
        sending = false;
        sent.get();
        report("last exports", sender, cpuSeconds);
        System.out.printf("%,d traces were sent%n", market.traces());
    }

    private void report(String period, FleetSender sender, DoubleSupplier cpuSeconds) {
        FleetSender.Sent sent = sender.takeSent();
        double cpu = cpuSeconds.getAsDouble();
        System.out.printf(
                "%s: %,d spans, %d refused requests, push p99 %d ms, %.0f CPU seconds%n",
                period, sent.spans(), sent.refusals(), sent.p99Millis(), cpu - reportedCpuSeconds);
        reportedCpuSeconds = cpu;
        faults += sent.refusals() > 0 ? 1 : 0;
    }

    /** Asks about a few seconds, which cover no block: the result cache keeps nothing of use. */
    private static void warmUp(ServerApi api, FleetSender sender, MarketTruth truth, long first)
            throws InterruptedException {
        long end = first + 3 * MarketQuestions.STEP;
        sender.awaitSent(EXPORT_SECONDS + end);
        for (MarketQuestions.Question question :
                new MarketQuestions(truth, end - MarketQuestions.STEP, end).all()) {
            ask(api, question);
        }
    }

    private void investigate(ServerApi api, MarketQuestions questions, DoubleSupplier cpuSeconds)
            throws InterruptedException {
        System.out.printf("%-32s      s    CPU%n", "");
        List<Double> times = new ArrayList<>();
        int right = 0;
        for (MarketQuestions.Question question : questions.all()) {
            double cpu = cpuSeconds.getAsDouble();
            Outcome outcome = ask(api, question);
            System.out.printf(
                    "%-32s %6.2f %6.2f  %s%n",
                    question.name(),
                    outcome.seconds,
                    cpuSeconds.getAsDouble() - cpu,
                    outcome.fault.orElse("right"));
            times.add(outcome.seconds);
            right += outcome.fault.isEmpty() ? 1 : 0;
        }
        Collections.sort(times);
        faults += times.size() - right;
        System.out.printf(
                "%d of %d answers right; median %.2f s, longest %.2f s%n",
                right, times.size(), times.get(times.size() / 2), times.getLast());
    }

    private record Outcome(double seconds, Optional<String> fault) {}

    private static Outcome ask(ServerApi api, MarketQuestions.Question question)
            throws InterruptedException {
        long began = System.nanoTime();
        try {
            JsonNode answer = api.query(DaysOfTraces.TENANT, question.uri());
            double seconds = (System.nanoTime() - began) / 1e9;
            question.check().accept(answer);
            return new Outcome(seconds, Optional.empty());
        } catch (IOException | MarketQuestions.WrongAnswerException e) {
            return new Outcome(
                    (System.nanoTime() - began) / 1e9, Optional.of(String.valueOf(e.getMessage())));
        }
    }
}
