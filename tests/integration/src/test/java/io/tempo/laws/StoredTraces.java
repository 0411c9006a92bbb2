package io.tempo.laws;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Maps;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.simulation.Client;
import io.tempo.simulation.Client.Response;
import io.tempo.simulation.Deployment;
import io.tempo.simulation.Deployment.Mode;
import io.tempo.simulation.Simulation;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.function.BooleanSupplier;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A simulated deployment whose tenants have the same traces, each stored in another way. */
final class StoredTraces implements AutoCloseable {

    /** Has whole traces in the live-store's memory. */
    static final String MEMORY = "memory";

    /** Has small blocks, which share traces with each other and often with memory. */
    static final String SMALL = "small";

    /** Likewise, but its blocks have indexes. */
    static final String INDEXED = "indexed";

    static final List<String> TENANTS = List.of(MEMORY, SMALL, INDEXED);

    /** A whole hour after all spans, since rollups have sums only for whole hours. */
    static final Instant END = Instant.parse("2024-01-05T12:00:00Z");

    static final Instant START = END.minus(Duration.ofHours(2));

    private static final String INDEX = "spans.idx";
    private static final int INDEXED_BYTES = 100_000;
    private static final int PIECES = 3;
    private static final int MAX_TICKS = 100;
    private static final Pattern TRACE_COUNT = Pattern.compile("\"totalObjects\": ?(\\d+)");

    private final Choices choose;
    private final Simulation simulation;
    private final Deployment deployment;

    /** The tenant whose last spans stay in memory. */
    private final String partlyInMemory;

    StoredTraces(Mode mode, long seed, Choices choose) throws IOException {
        this.choose = choose;
        partlyInMemory = seed % 2 == 0 ? INDEXED : SMALL;
        simulation = new Simulation(seed, END, Map.of("indexedBlockBytes", INDEXED_BYTES));
        Map<String, Object> settings =
                Map.of(
                        "storage.trace.block.version",
                        choose.of("vParquet4", "vParquet5"),
                        "storage.trace.block.bloom_filter_shard_size_bytes",
                        1024,
                        "storage.trace.blocklist_poll",
                        "15s",
                        "live_store.complete_block_timeout",
                        choose.of("1m", "20m"));
        // Compaction would join the split traces.
        Object unmerged =
                Map.of(
                        "compaction",
                        Map.of("compaction_disabled", true),
                        "ingestion",
                        Map.of("rate_limit_bytes", 10_000_000, "burst_size_bytes", 10_000_000));
        deployment =
                new Deployment(
                        simulation, mode, settings, Map.of(SMALL, unmerged, INDEXED, unmerged));
    }

    /** Sends the spans to all tenants, and lets time pass until they are where they belong. */
    void store(List<ResourceSpans> spans) {
        deployment.awaitReady(choose.random());
        // Workers would index even small blocks within minutes.
        simulation.storeFaults().fail((_, key) -> key.startsWith(SMALL) && key.endsWith(INDEX));
        List<List<ResourceSpans>> pieces = cut(spans);
        long fragments = 0;
        for (int i = 0; i < PIECES; i++) {
            List<ResourceSpans> piece = pieces.get(i);
            long before = fragments;
            fragments += piece.stream().map(StoredTraces::traceId).distinct().count();
            Map<String, Long> expected = new HashMap<>(Map.of(SMALL, before, INDEXED, before));
            for (String tenant : List.of(SMALL, INDEXED)) {
                if (i < PIECES - 1 || !tenant.equals(partlyInMemory)) {
                    push(tenant, piece);
                    expected.put(tenant, fragments);
                }
            }
            runUntil(
                    "blocks",
                    () -> expected.equals(Maps.asMap(expected.keySet(), this::fragments)));
        }
        runUntil(
                "indexes",
                () -> files(INDEXED, INDEX).count() == files(INDEXED, "meta.json").count());
        // The query-frontend learns of the last blocks and indexes.
        tick();
        tick();
        push(partlyInMemory, pieces.getLast());
        push(MEMORY, spans);
        deployment.awaitReady(choose.random());
        simulation.storeFaults().heal();
    }

    /** Sends a request for a time range that covers all traces. */
    Response get(String tenant, String path, Object... parameters) {
        List<Object> all = new ArrayList<>(List.of(parameters));
        all.addAll(List.of("start", START.getEpochSecond(), "end", END.getEpochSecond()));
        return deployment.queryApi().asTenant(tenant).get(path, all.toArray());
    }

    /** About half of the traces are split. */
    private List<List<ResourceSpans>> cut(List<ResourceSpans> spans) {
        List<List<ResourceSpans>> pieces =
                Stream.<List<ResourceSpans>>generate(ArrayList::new).limit(PIECES).toList();
        Map<ByteString, Integer> homes = new HashMap<>();
        for (ResourceSpans span : spans) {
            int home = homes.computeIfAbsent(traceId(span), _ -> choose.below(PIECES));
            pieces.get(choose.oneIn(3) ? choose.below(PIECES) : home).add(span);
        }
        return pieces;
    }

    private static ByteString traceId(ResourceSpans span) {
        return span.getScopeSpans(0).getSpans(0).getTraceId();
    }

    /** Makes blocks so large that live-stores index them too, in a field that no query sees. */
    private List<ResourceSpans> padded(List<ResourceSpans> spans) {
        List<ResourceSpans> padded = new ArrayList<>();
        for (ResourceSpans span : spans) {
            ResourceSpans.Builder copy = span.toBuilder();
            for (Span.Link.Builder link :
                    copy.getScopeSpansBuilder(0).getSpansBuilder(0).getLinksBuilderList()) {
                byte[] noise = new byte[INDEXED_BYTES / 5];
                choose.random().nextBytes(noise);
                link.setTraceState(Base64.getEncoder().encodeToString(noise));
            }
            padded.add(copy.build());
        }
        return padded;
    }

    private void push(String tenant, List<ResourceSpans> spans) {
        byte[] body =
                TracesData.newBuilder()
                        .addAllResourceSpans(tenant.equals(INDEXED) ? padded(spans) : spans)
                        .build()
                        .toByteArray();
        Client receiver = deployment.receiver(choose.random()).asTenant(tenant);
        Response response = receiver.post("/v1/traces", "application/x-protobuf", body);
        if (!response.isOk()) {
            throw new AssertionError("refused: " + response);
        }
    }

    private Stream<String> files(String tenant, String name) {
        return deployment.storage().keys(tenant + "/").stream()
                .filter(key -> key.endsWith("/" + name));
    }

    private long fragments(String tenant) {
        return files(tenant, "meta.json")
                .map(key -> new String(deployment.storage().read(key), UTF_8))
                .flatMap(meta -> TRACE_COUNT.matcher(meta).results())
                .mapToLong(count -> Long.parseLong(count.group(1)))
                .sum();
    }

    private void runUntil(String awaited, BooleanSupplier condition) {
        for (int ticks = 0; !condition.getAsBoolean(); ticks++) {
            if (ticks == MAX_TICKS) {
                throw new AssertionError("no " + awaited + " in " + deployment.storage().keys(""));
            }
            tick();
        }
    }

    private void tick() {
        simulation.tick(Duration.ofMinutes(1), choose.random());
    }

    @Override
    public void close() throws IOException {
        simulation.close();
    }
}
