package io.tempo.benchmarks;

import com.fasterxml.jackson.databind.ObjectMapper;

import io.tempo.core.otlp.OtlpException;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.stream.IntStream;

/** Measures queries over days of traces in a bucket that answers late. Linux only. */
@Command(
        name = "two-weeks",
        description = {
            "Writes days of traces, serves them as an S3 bucket with latency, and sends each query"
                    + " twice to a server with Tempo's API, in a new process. Prints seconds, the"
                    + " server's CPU seconds, and the reads and bytes of the bucket.",
            "The data is kept in the folder and used again, with any indexes that a server added."
        })
final class BucketBenchmark implements Callable<Integer> {

    /** Blocks are neither merged nor deleted, so that every server gets the same. */
    static final String SETTINGS =
            """
            query_frontend:
              query_end_cutoff: 0s
              search:
                max_duration: 0s
              metrics:
                max_duration: 0s
            backend_scheduler:
              local_work_path: work
              provider:
                compaction:
                  compaction:
                    max_compaction_objects: 1
            backend_worker:
              compaction:
                block_retention: 87600h
            """;

    @Mixin private ServerOptions options;

    @Option(names = "--spans", description = "number of spans to generate")
    private long spans = 20_000_000;

    @Option(names = "--blocks", description = "number of blocks to generate")
    private int blocks = 130;

    @Option(names = "--days", description = "days that generated data covers")
    private int days = 13;

    @Option(names = "--delay", description = "latency of the bucket in milliseconds")
    private int delayMillis = 20;

    @Option(names = "--settle", description = "first let a server work until it is idle")
    private boolean settle;

    @Option(
            names = "--warm-up",
            description = "warm-up rounds of queries on another tenant's blocks")
    private int warmUpRounds;

    @Option(names = "--one-process", description = "send all queries to the same process")
    private boolean oneProcess;

    @Option(names = "--scan", description = "query with index=false: no indexes, no result cache")
    private boolean scan;

    @Option(names = "--only", split = ",", description = "numbers of the queries to send")
    private List<Integer> only = List.of();

    @Override
    public Integer call() throws IOException, InterruptedException, OtlpException {
        DaysOfTraces data = data();
        if (options.command.isEmpty()) {
            return 0;
        }
        try (SlowBucket bucket =
                        new SlowBucket(
                                options.folder.resolve("bucket"), Duration.ofMillis(delayMillis));
                ServerSetup setup =
                        ServerSetup.inBucket(
                                options.command,
                                options.folder.resolve("server"),
                                bucket,
                                SETTINGS)) {
            if (settle) {
                BucketFiles.forgetSchedulers(options.folder.resolve("bucket"));
                try (MeasuredServer server = setup.start()) {
                    server.awaitIdle();
                    System.out.printf("settled with %.1f CPU seconds%n", server.stop());
                }
            }
            new Measurement(data, bucket, setup).run();
        }
        return 0;
    }

    private DaysOfTraces data() throws IOException, OtlpException {
        ObjectMapper json = new ObjectMapper();
        Path description = options.folder.resolve("data.json");
        if (!Files.exists(description)) {
            DaysOfTraces data = DaysOfTraces.untilNow(days, blocks, spans);
            System.out.printf(
                    "wrote %.0f MB%n", data.write(options.folder.resolve("bucket")) / 1e6);
            json.writeValue(description.toFile(), data);
        }
        DaysOfTraces data = json.readValue(description.toFile(), DaysOfTraces.class);
        System.out.printf(
                "%,d spans of %d days in %d blocks%n", data.spans(), data.days(), data.blocks());
        return data;
    }

    /** One run through the questions. */
    private final class Measurement {

        private final DaysOfTraces data;
        private final SlowBucket bucket;
        private final ServerSetup setup;
        private final List<BucketQuestion> questions;

        Measurement(DaysOfTraces data, SlowBucket bucket, ServerSetup setup) throws IOException {
            this.data = data;
            this.bucket = bucket;
            this.setup = setup;
            this.questions = BucketQuestion.all(data.soughtSpan());
        }

        void run() throws IOException, InterruptedException {
            List<Integer> numbers =
                    IntStream.rangeClosed(1, questions.size())
                            .boxed()
                            .filter(number -> only.isEmpty() || only.contains(number))
                            .toList();
            String columns = QueryCost.COLUMNS;
            System.out.printf("%-37s results | first%s | again%s%n", "", columns, columns);
            if (oneProcess) {
                inNewProcess(numbers);
            } else {
                for (int number : numbers) {
                    inNewProcess(List.of(number));
                }
            }
        }

        private void inNewProcess(List<Integer> numbers) throws IOException, InterruptedException {
            try (MeasuredServer server = setup.start()) {
                for (int round = 0; round < warmUpRounds; round++) {
                    for (int number : numbers) {
                        // Odd rounds scan: a cached answer would warm nothing up.
                        boolean usesIndex = !scan && round % 2 == 0;
                        questions
                                .get(number - 1)
                                .ask(
                                        setup.api(),
                                        DaysOfTraces.WARM_UP_TENANT,
                                        data.startSeconds(),
                                        data.endSeconds(),
                                        usesIndex);
                    }
                }
                for (int number : numbers) {
                    BucketQuestion question = questions.get(number - 1);
                    QueryCost first = measure(question, server);
                    QueryCost again = measure(question, server);
                    System.out.printf(
                            "%2d %-34s %7d |      %s |      %s%n",
                            number, question.name(), first.results(), first.row(), again.row());
                }
                server.kill();
            }
        }

        private QueryCost measure(BucketQuestion question, MeasuredServer server)
                throws IOException, InterruptedException {
            return QueryCost.measure(
                    server,
                    bucket,
                    () ->
                            question.ask(
                                    setup.api(),
                                    DaysOfTraces.TENANT,
                                    data.startSeconds(),
                                    data.endSeconds(),
                                    !scan));
        }
    }
}
