package io.tempo.app;

import com.github.luben.zstd.ZstdInputStream;
import com.github.luben.zstd.ZstdOutputStream;
import com.google.protobuf.ByteString;

import io.opentelemetry.proto.common.v1.AnyValue;
import io.opentelemetry.proto.common.v1.KeyValue;
import io.opentelemetry.proto.resource.v1.Resource;
import io.opentelemetry.proto.trace.v1.ResourceSpans;
import io.opentelemetry.proto.trace.v1.ScopeSpans;
import io.opentelemetry.proto.trace.v1.Span;
import io.opentelemetry.proto.trace.v1.Status;
import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.config.schema.HostName;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HexFormat;
import java.util.List;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import java.util.zip.ZipEntry;
import java.util.zip.ZipInputStream;
import java.util.zip.ZipOutputStream;

/**
 * What {@link ReleaseStoreWriterTest} and {@link ReleaseStoresTest} agree on: the traces, and the
 * archive. Archives of earlier releases have these traces, so they must not change.
 *
 * @param folder has a folder for each deployment
 * @param startSeconds when the traces begin
 */
record ReleaseStore(Path folder, long startSeconds) {

    static final String ARCHIVES = "tests/integration/src/test/resources/releases";
    static final String SUFFIX = ".zip.zst";

    /** Traces of the tenant {@code large}, whose block is large enough for trace copies. */
    static final int LARGE_TRACES = 72;

    private static final String START = "start-seconds";
    private static final String STATE = "/backend-scheduler.json";
    private static final String MACHINE = "MACHINE";

    static String traceId(int trace) {
        return "%02x%030x".formatted(16 + trace, trace);
    }

    /** A request with one service's call of another, which fails in traces with an odd number. */
    TracesData trace(int number) {
        // Ten traces an hour, so that a tenant can have blocks in several compaction windows.
        long start = (startSeconds + number / 10 * 3600L + number) * 1_000_000_000;
        Span root =
                Span.newBuilder()
                        .setTraceId(ByteString.copyFrom(HexFormat.of().parseHex(traceId(number))))
                        .setSpanId(ByteString.copyFromUtf8("root span").substring(0, 8))
                        .setName("GET /cart")
                        .setKind(Span.SpanKind.SPAN_KIND_SERVER)
                        .setStartTimeUnixNano(start)
                        .setEndTimeUnixNano(start + 50_000_000)
                        .setStatus(Status.newBuilder().setCodeValue(number % 2 * 2))
                        .addAttributes(attribute("item", "item-" + number))
                        .build();
        Span child =
                root.toBuilder()
                        .setSpanId(ByteString.copyFromUtf8("child span").substring(0, 8))
                        .setParentSpanId(root.getSpanId())
                        .setName("GET /stock")
                        .setEndTimeUnixNano(start + 20_000_000)
                        .setAttributes(0, attribute("shelf", "shelf-" + number % 2))
                        .build();
        return TracesData.newBuilder()
                .addResourceSpans(of("shop", root))
                .addResourceSpans(of("stock", child))
                .build();
    }

    private static ResourceSpans of(String service, Span span) {
        return ResourceSpans.newBuilder()
                .setResource(
                        Resource.newBuilder().addAttributes(attribute("service.name", service)))
                .addScopeSpans(ScopeSpans.newBuilder().addSpans(span))
                .build();
    }

    static KeyValue attribute(String key, String value) {
        return KeyValue.newBuilder()
                .setKey(key)
                .setValue(AnyValue.newBuilder().setStringValue(value))
                .build();
    }

    /** The files in and below a folder whose path matches a pattern somewhere. */
    List<Path> files(String below, String pattern) throws IOException {
        try (Stream<Path> all = Files.walk(folder.resolve(below))) {
            return all.filter(Files::isRegularFile)
                    .filter(file -> folder.relativize(file).toString().matches(".*" + pattern))
                    .sorted()
                    .toList();
        }
    }

    /** Compresses all files as one stream, which removes the repetitions of the large block. */
    void pack(Path archive) throws IOException {
        replace(STATE, Pattern.quote(machine()), MACHINE);
        Files.writeString(folder.resolve(START), Long.toString(startSeconds));
        try (var zip =
                new ZipOutputStream(
                        new ZstdOutputStream(Files.newOutputStream(archive), 19).setLong(26))) {
            zip.setLevel(0);
            for (Path file : files("", "")) {
                zip.putNextEntry(new ZipEntry(folder.relativize(file).toString()));
                Files.copy(file, zip);
            }
        }
    }

    /** Unpacks the files whose names in the archive are wanted. */
    static ReleaseStore unpack(Path archive, Path folder, Predicate<String> wanted)
            throws IOException {
        try (var zip = new ZipInputStream(new ZstdInputStream(Files.newInputStream(archive)))) {
            for (ZipEntry entry = zip.getNextEntry(); entry != null; entry = zip.getNextEntry()) {
                if (wanted.test(entry.getName())) {
                    Path file = folder.resolve(entry.getName());
                    Files.createDirectories(file.getParent());
                    Files.copy(zip, file);
                }
            }
        }
        var store =
                new ReleaseStore(folder, Long.parseLong(Files.readString(folder.resolve(START))));
        store.replace(STATE, MACHINE, store.machine());
        return store;
    }

    /** How the name of a single process begins. It must keep its name, as after an upgrade. */
    private String machine() {
        return HostName.get() + ":" + folder;
    }

    /** Replaces what matches a regular expression in the text files whose paths end so. */
    void replace(String paths, String regex, String text) throws IOException {
        for (Path file : files("", paths)) {
            String content = Files.readString(file);
            Files.writeString(file, content.replaceAll(regex, Matcher.quoteReplacement(text)));
        }
    }

    /**
     * The configuration of a deployment.
     *
     * @param disk the name of the live-store's folder
     * @param more YAML with other top-level keys, in which {@code HOME} is the deployment's folder
     */
    String yaml(String deployment, String disk, int apiPort, int otlpPort, String more) {
        String base =
                """
                multitenancy_enabled: true
                server: {http_listen_address: 127.0.0.1, http_listen_port: %d,
                  grpc_listen_address: 127.0.0.1, grpc_listen_port: 0}
                distributor:
                  exceptions_from_logs: true
                  max_attribute_bytes: 2048
                  receivers: {otlp: {protocols: {http: {endpoint: "127.0.0.1:%d"}}}}
                backend_scheduler:
                  maintenance_interval: 500ms
                  provider: {retention: {interval: 1s}, compaction: {min_cycle_interval: 500ms}}
                live_store:
                  ring: {instance_id: %3$s}
                  wal: {path: "HOME/%3$s", ingestion_time_range_slack: 240h}
                  shutdown_marker_dir: "HOME/markers"
                  flush_check_period: 100ms
                """
                        .formatted(apiPort, otlpPort, disk);
        return (base + more).replace("HOME", folder.resolve(deployment).toString());
    }
}
