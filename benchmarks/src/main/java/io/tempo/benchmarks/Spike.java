package io.tempo.benchmarks;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.stream.IntStream;

/** Measures how ingest and short queries fare while many people investigate. */
@Command(
        name = "spike",
        description =
                "Sends spans and opens a trace each second: first without other load, then while"
                        + " clients send random queries of the investigation.")
final class Spike implements Callable<Integer> {

    private static final Duration PATIENCE = Duration.ofSeconds(30);
    private static final Duration EXPORT_INTERVAL = Duration.ofMillis(1500);

    @Mixin private BusyHoursOptions options;

    @Option(names = "--rate", description = "spans per second")
    private int rate = 5_000;

    @Option(names = "--clients", description = "clients that query during the spike")
    private int clients = 12;

    @Option(names = "--seconds", description = "seconds of each phase: warm-up, calm and spike")
    private int seconds = 40;

    @Option(names = "--own", description = "also send the queries that Tempo lacks")
    private boolean own;

    @Override
    public Integer call() throws Exception {
        options.measure(
                (data, _, api, _) -> {
                    new Phase(data, api).run("warm-up", 0);
                    new Phase(data, api).run("calm", 0);
                    new Phase(data, api).run("spike", clients);
                });
        return 0;
    }

    private final class Phase {
        private final BusyHours data;
        private final ServerApi api;
        private final Instant end = Instant.now().plusSeconds(seconds);

        Phase(BusyHours data, ServerApi api) {
            this.data = data;
            this.api = api;
        }

        void run(String name, int askers) throws InterruptedException, ExecutionException {
            try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
                Future<Double> traces =
                        threads.submit(() -> openTraces(new Random(name.hashCode())));
                List<Future<List<Integer>>> asked =
                        IntStream.range(0, askers)
                                .mapToObj(seed -> threads.submit(() -> ask(new Random(seed))))
                                .toList();
                FleetSender.Sent sent =
                        FleetSender.send(api, rate, Duration.ofSeconds(seconds), EXPORT_INTERVAL);
                Map<String, Integer> outcomes = new TreeMap<>();
                for (Future<List<Integer>> client : asked) {
                    client.get()
                            .forEach(
                                    status ->
                                            outcomes.merge(
                                                    status == 0 ? "too late" : status.toString(),
                                                    1,
                                                    Integer::sum));
                }
                System.out.printf(
                        "%-8s push p99 %d ms, %d refused; trace by id %.2f s; queries %s%n",
                        name, sent.p99Millis(), sent.refusals(), traces.get(), outcomes);
            }
        }

        /** Returns the median time in seconds. */
        private double openTraces(Random random) throws IOException, InterruptedException {
            List<Long> nanos = new ArrayList<>();
            do {
                long began = System.nanoTime();
                api.trace(
                        DaysOfTraces.TENANT,
                        data.traceIds().get(random.nextInt(data.traceIds().size())));
                nanos.add(System.nanoTime() - began);
                Thread.sleep(Duration.ofSeconds(1).minusNanos(nanos.getLast()));
            } while (Instant.now().isBefore(end));
            Collections.sort(nanos);
            return nanos.get(nanos.size() / 2) / 1e9;
        }

        /** Asks about one hour or about all until now, a second apart; returns the statuses. */
        private List<Integer> ask(Random random) throws IOException, InterruptedException {
            List<Integer> statuses = new ArrayList<>();
            while (Instant.now().isBefore(end)) {
                long from =
                        random.nextLong(
                                data.startSeconds(), data.endSeconds() - BusyHours.HOUR_SECONDS);
                long to =
                        random.nextBoolean()
                                ? from + BusyHours.HOUR_SECONDS
                                : Instant.now().getEpochSecond();
                List<BucketQuestion> questions =
                        own
                                ? Investigation.all(data, to - from)
                                : Investigation.common(data, to - from);
                BucketQuestion question = questions.get(random.nextInt(questions.size()));
                statuses.add(
                        api.status(
                                DaysOfTraces.TENANT,
                                Investigation.uri(question, from, to),
                                PATIENCE));
                Thread.sleep(Duration.ofSeconds(1));
            }
            return statuses;
        }
    }
}
