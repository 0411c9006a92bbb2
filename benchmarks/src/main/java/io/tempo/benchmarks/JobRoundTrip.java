package io.tempo.benchmarks;

import com.linecorp.armeria.server.Server;
import com.linecorp.armeria.server.ServerBuilder;
import com.sun.management.OperatingSystemMXBean;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.auth.InternalToken;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.config.Config;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.index.IndexStore;
import io.tempo.core.ingest.kafka.PartitionOwnership;
import io.tempo.core.memory.MemoryPool;
import io.tempo.core.server.Gate;
import io.tempo.core.storage.blocks.BlockList;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.querier.Querier;
import io.tempo.querier.api.QueryApi;
import io.tempo.querier.api.QueryLimits;
import io.tempo.querier.frontend.FrontendMetrics;
import io.tempo.querier.frontend.JobQueue;
import io.tempo.querier.frontend.LocalWorkers;
import io.tempo.querier.frontend.QueryFrontend;
import io.tempo.querier.frontend.RecentSource;
import io.tempo.querier.frontend.ResultCache;
import io.tempo.querier.job.Answer;
import io.tempo.querier.job.JobResult;
import io.tempo.querier.job.JobRunner;
import io.tempo.querier.job.JobWork;
import io.tempo.querier.job.Task;
import io.tempo.querier.job.TraceOutline;
import io.tempo.querier.remote.FrontendPullers;
import io.tempo.querier.remote.JobServer;

import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;

/**
 * What it costs that queriers are somewhere else: the same questions, one after the other over
 * HTTP, to a query-frontend with queriers in its process, and to one whose queriers pull jobs over
 * gRPC on the same machine. All is one process, client included; the answers must be equal.
 *
 * <p>{@code java -cp benchmarks.jar io.tempo.benchmarks.JobRoundTrip DIRECTORY QUERIES [QUERIERS]}:
 * a directory that {@link StoredBlocks} made; one of many small blocks shows the cost of jobs best.
 */
final class JobRoundTrip {

    private static final QueryLimits NO_LIMITS =
            new QueryLimits(Duration.ZERO, Duration.ZERO, 0, 0, 10, false);

    private static final int MAX_MESSAGE_BYTES = 16 << 20;
    private static final int PARTITIONS = 4;

    /** Empty partitions of the span log: what is measured is how their jobs travel. */
    private static final JobRunner NOTHING_RECENT =
            (job, control) ->
                    new JobResult(
                            switch (job.task()) {
                                case Task.OfParts<?> task -> Answer.Ids.NONE;
                                case Task.OfTables<?> task -> task.begin(control).answer();
                                case Task.FindTraces task -> new Answer.Places(List.of());
                                case Task.ReadTrace task ->
                                        new Answer.Spans(
                                                TracesData.getDefaultInstance(),
                                                Optional.empty(),
                                                false);
                                case Task.ReadOutline task ->
                                        new Answer.Outline(new TraceOutline(), Optional.empty());
                            },
                            JobWork.NONE);

    private final OperatingSystemMXBean system =
            (OperatingSystemMXBean) ManagementFactory.getOperatingSystemMXBean();
    private final HttpClient client = HttpClient.newHttpClient();
    private final Map<String, String> questions = new LinkedHashMap<>();
    private final int queries;

    private JobRoundTrip(List<BlockMeta> metas, int queries) {
        this.queries = queries;
        long start = metas.stream().mapToLong(m -> m.startTime().getEpochSecond()).min().orElse(0);
        long end = metas.stream().mapToLong(m -> m.endTime().getEpochSecond()).max().orElse(0) + 1;
        String window = "&start=" + start + "&end=" + end;
        questions.put("trace that does not exist", "/api/v2/traces/0123456789abcdef0123456789abcdef");
        questions.put("search, few hits", search("{ name = \"nothing\" }", window));
        questions.put("search, newest", search("{ }", window));
        questions.put(
                "values of a tag", "/api/v2/search/tag/resource.service.name/values?" + window);
        questions.put(
                "rate by service",
                "/api/metrics/query_range?step=60&q="
                        + encoded("{ } | rate() by (resource.service.name)")
                        + window);
    }

    private static String search(String query, String window) {
        return "/api/search?limit=20&q=" + encoded(query) + window;
    }

    private static String encoded(String text) {
        return URLEncoder.encode(text, StandardCharsets.UTF_8);
    }

    public static void main(String[] args) throws Exception {
        if (args.length < 2 || args.length > 3) {
            System.err.println("expected two or three arguments: DIRECTORY QUERIES [QUERIERS]");
            System.exit(2);
        }
        int queriers = args.length > 2 ? Integer.parseInt(args[2]) : 1;
        try (BlockStore store = StoredBlocks.open(Path.of(args[0]), new ReadCount())) {
            List<BlockMeta> metas = StoredBlocks.metas(store);
            JobRoundTrip run = new JobRoundTrip(metas, Integer.parseInt(args[1]));
            Map<String, String> here = run.inProcess(store, metas);
            Map<String, String> there = run.remote(store, metas, queriers);
            if (!here.equals(there)) {
                throw new IllegalStateException("answers differ");
            }
        }
        System.exit(0); // the client's threads would stay a while
    }

    private Map<String, String> inProcess(BlockStore store, List<BlockMeta> metas)
            throws Exception {
        System.out.println("queriers in the process");
        JobQueue queue = queue();
        Server server = serve(queue, store, metas);
        LocalWorkers workers =
                new LocalWorkers(
                        queue,
                        new Querier(store, NOTHING_RECENT),
                        Runtime.getRuntime().availableProcessors());
        Map<String, String> answers = ask(server);
        queue.close();
        workers.close();
        server.stop().join();
        return answers;
    }

    private Map<String, String> remote(BlockStore store, List<BlockMeta> metas, int queriers)
            throws Exception {
        System.out.printf("queriers over gRPC: %d%n", queriers);
        JobQueue queue = queue();
        Server server = serve(queue, store, metas);
        List<FrontendPullers> pullers = new ArrayList<>();
        Config config =
                ConfigLoader.fromYaml(
                        "querier: {frontend_worker: {frontend_address: \"127.0.0.1:%d\"}}"
                                .formatted(server.activeLocalPort()));
        for (int i = 0; i < queriers; i++) {
            pullers.add(
                    FrontendPullers.open(
                            InternalToken.NONE,
                            config.querier(),
                            0,
                            0,
                            Duration.ofSeconds(1),
                            new Querier(store, NOTHING_RECENT)));
        }
        while (pullers.stream().anyMatch(p -> p.unreadyReason().isPresent())) {
            Thread.sleep(10);
        }
        Map<String, String> answers = ask(server);
        for (FrontendPullers puller : pullers) {
            puller.close();
        }
        queue.close();
        server.stop().join();
        return answers;
    }

    private static JobQueue queue() {
        return new JobQueue(100, new FrontendMetrics(new SimpleMeterRegistry()));
    }

    private static Server serve(JobQueue queue, BlockStore store, List<BlockMeta> metas) {
        Config config = ConfigLoader.fromYaml("{}");
        BlockList blocks = new BlockList(Clock.systemUTC());
        metas.forEach(meta -> blocks.add(StoredBlocks.TENANT, meta));
        QueryFrontend frontend =
                new QueryFrontend(
                        new RecentSource.Partitions(
                                () -> new PartitionOwnership(Collections.nCopies(PARTITIONS, List.of()))),
                        blocks,
                        new IndexStore(store, 1 << 24),
                        ResultCache.of(blocks, 0),
                        queue,
                        config.queryFrontend(),
                        Duration.ofMinutes(10),
                        new MemoryPool(1L << 31, 1L << 30, new SimpleMeterRegistry()).queries(),
                        new FrontendMetrics(new SimpleMeterRegistry()),
                        Clock.systemUTC());
        QueryApi api =
                new QueryApi(
                        frontend,
                        config.queryFrontend(),
                        tenant -> NO_LIMITS,
                        Clock.systemUTC());
        ServerBuilder server =
                Server.builder().http(0).gracefulShutdownTimeout(Duration.ZERO, Duration.ZERO);
        server.decorator(Gate.open(false));
        api.register(server, "");
        JobServer.register(server, queue, MAX_MESSAGE_BYTES);
        Server started = server.build();
        started.start().join();
        return started;
    }

    /** Asks all, first some times for nothing; gives the answers. */
    private Map<String, String> ask(Server server) throws IOException, InterruptedException {
        Map<String, String> answers = new LinkedHashMap<>();
        System.out.printf(
                "%-24s %10s %10s %10s %12s%n",
                "", "queries/s", "median ms", "99% ms", "CPU ms each");
        for (var question : questions.entrySet()) {
            HttpRequest request =
                    HttpRequest.newBuilder(
                                    URI.create(
                                            "http://127.0.0.1:"
                                                    + server.activeLocalPort()
                                                    + question.getValue()))
                            .build();
            for (int i = 0; i < queries; i++) {
                answers.put(question.getKey(), withoutWork(answer(request)));
            }
            long[] nanos = new long[queries];
            long cpu = system.getProcessCpuTime();
            long began = System.nanoTime();
            for (int i = 0; i < queries; i++) {
                long asked = System.nanoTime();
                answer(request);
                nanos[i] = System.nanoTime() - asked;
            }
            long took = System.nanoTime() - began;
            cpu = system.getProcessCpuTime() - cpu;
            Arrays.sort(nanos);
            System.out.printf(
                    "%-24s %10.0f %10.2f %10.2f %12.2f%n",
                    question.getKey(),
                    queries / (took / 1e9),
                    nanos[queries / 2] / 1e6,
                    nanos[queries * 99 / 100] / 1e6,
                    cpu / 1e6 / queries);
        }
        return answers;
    }

    /** How much a search looks at before it has enough is a matter of luck. */
    private static String withoutWork(String answer) {
        return answer.replaceFirst("\"metrics\":\\{.*", "");
    }

    private String answer(HttpRequest request) throws IOException, InterruptedException {
        HttpResponse<String> response = client.send(request, HttpResponse.BodyHandlers.ofString());
        if (response.statusCode() != 200) {
            throw new IllegalStateException(request.uri() + ": " + response.body());
        }
        return response.body();
    }
}
