package io.tempo.integration.api;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.google.common.collect.Maps;
import com.google.common.io.MoreFiles;
import com.google.common.io.RecursiveDeleteOption;

import io.tempo.app.process.StartException;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FullSuite;
import io.tempo.integration.BlockMerges;
import io.tempo.integration.TempoClient;
import io.tempo.integration.TestTempo;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.ShrinkingMode;

import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Each figure of each UI page is true, wherever the fragments of the traces are: in memory, in new
 * blocks and in merged ones. With so few traces, none is an estimate.
 */
class TruePagesProperties {

    private static final int REQUESTS = 6_000;
    private static final int QUESTIONS = 12;

    private final long firstSecond = Instant.now().getEpochSecond() - 2 * KnownTraffic.SECONDS;

    @Property(tries = 1, shrinking = ShrinkingMode.OFF)
    @FullSuite
    void eachFigureIsTrue(@ForAll long seed) throws Exception {
        Path folder = Files.createTempDirectory("pages");
        try {
            check(new Random(seed), folder);
        } finally {
            MoreFiles.deleteRecursively(folder, RecursiveDeleteOption.ALLOW_INSECURE);
        }
    }

    private void check(Random random, Path folder) throws Exception {
        KnownTraffic traffic = new KnownTraffic(random, firstSecond, REQUESTS);
        try (TestTempo tempo = start(folder, "200ms")) {
            for (int wave = 0; wave < KnownTraffic.WAVES - 1; wave++) {
                tempo.send(TempoClient.OTLP, traffic.wave(wave));
                awaitIndexes(folder, wave + 1);
            }
        }
        try (TestTempo tempo = start(folder, "1h");
                TempoClient client = tempo.client()) {
            client.awaitReady();
            tempo.send(TempoClient.OTLP, traffic.wave(KnownTraffic.WAVES - 1));
            ask(client, traffic, random);
        }
        try (TestTempo tempo = start(folder, "200ms");
                TempoClient client = tempo.client();
                BlockMerges merges =
                        new BlockMerges(new LocalObjectStore(folder.resolve("blocks")))) {
            client.awaitReady();
            awaitIndexes(folder, KnownTraffic.WAVES);
            ask(client, traffic, random);
            do {
                merges.whileAsking(() -> ask(client, traffic, random));
            } while (merges.merged() < KnownTraffic.WAVES);
        }
    }

    private static TestTempo start(Path folder, String blockDuration) throws StartException {
        return TestTempo.startOn(
                """
                backend: local
                    blocklist_poll: 1s
                    local: {path: %s/blocks}
                """
                        .formatted(folder),
                """
                live_store:
                  wal: {path: %s/live}
                  max_block_duration: %s
                  max_trace_idle: 100ms
                  flush_check_period: 100ms
                  complete_block_timeout: 1s
                  block_reclaim_grace: 1s
                overrides:
                  defaults: {compaction: {compaction_disabled: true}}
                """
                        .formatted(folder, blockDuration));
    }

    private static void awaitIndexes(Path folder, int count) {
        Eventually.value(
                count + " blocks have an index",
                () -> {
                    try (LocalObjectStore objects =
                            new LocalObjectStore(folder.resolve("blocks"))) {
                        return objects.list("single-tenant/").stream()
                                .filter(object ->
                                        object.key().endsWith("/spans.idx")
                                                || object.key().endsWith("/meta.json"))
                                .count();
                    }
                },
                files -> files >= 2L * count);
    }

    private void ask(TempoClient client, KnownTraffic traffic, Random random) throws Exception {
        for (int question = 0; question < QUESTIONS; question++) {
            KnownTraffic.Filter filter = traffic.anyFilter();
            long start = firstSecond + random.nextInt(KnownTraffic.SECONDS - 10);
            long end = start + 5 + random.nextInt(KnownTraffic.SECONDS);
            String parameters =
                    "?start=%d&end=%d&q=%s".formatted(start, end, TestTempo.encode(filter.query()));
            List<KnownTraffic.Request> requests = traffic.select(filter, start, end);

            checkRequests(client, parameters, requests);
            checkErrors(client, parameters, requests);
            checkMap(client, parameters, requests);
            JsonNode side = client.json("/api/changes" + parameters).path("current");
            assertThat(side.path("storedTraces").asLong())
                    .as(parameters)
                    .isEqualTo(requests.size());
        }
    }

    private static void checkRequests(
            TempoClient client, String parameters, List<KnownTraffic.Request> requests)
            throws Exception {
        JsonNode answer = client.json("/api/requests" + parameters);
        Map<String, Long> totals = KnownTraffic.totals(requests);
        assertThat(Maps.toMap(totals.keySet(), name -> answer.path(name).asLong()))
                .as(parameters)
                .isEqualTo(totals);
        assertThat(answer.path("estimated")).as(parameters).isEmpty();
        assertThat(sum(answer.path("cells"), "requests"))
                .as(parameters)
                .isEqualTo(totals.get("requests"));
        assertThat(sum(answer.path("cells"), "failed"))
                .as(parameters)
                .isEqualTo(totals.get("failedRequests"));
    }

    private static void checkErrors(
            TempoClient client, String parameters, List<KnownTraffic.Request> requests)
            throws Exception {
        JsonNode groups = client.json("/api/errors" + parameters).path("groups");
        assertThat(figures(groups, "requests", "service", "operation", "message"))
                .as(parameters)
                .isEqualTo(KnownTraffic.errors(requests));
        if (!groups.isEmpty()) {
            JsonNode impact =
                    client.json("/api/errors/" + groups.at("/0/id").asText() + parameters);
            assertThat(impact.path("text").asText())
                    .as(parameters)
                    .startsWith(groups.at("/0/requests") + " request");
        }
    }

    private static void checkMap(
            TempoClient client, String parameters, List<KnownTraffic.Request> requests)
            throws Exception {
        JsonNode edges = client.json("/api/map" + parameters).path("edges");
        assertThat(figures(edges, "calls", "from", "to"))
                .as(parameters)
                .isEqualTo(KnownTraffic.calls(requests));
    }

    /** The total and the failures of each row, by the fields that name it. */
    private static Map<String, Long> figures(JsonNode rows, String total, String... names) {
        Map<String, Long> figures = new TreeMap<>();
        for (JsonNode row : rows) {
            String name =
                    Arrays.stream(names)
                            .map(field -> row.path(field).asText())
                            .collect(Collectors.joining(" "));
            assertThat(row.path("estimated").asBoolean()).as(name).isFalse();
            figures.put(name, row.path(total).asLong());
            figures.put(name + " failed", row.path("failed").asLong());
        }
        return figures;
    }

    private static long sum(JsonNode rows, String field) {
        return rows.valueStream().mapToLong(row -> row.path(field).asLong()).sum();
    }
}
