package io.tempo.core.config.loader;

import io.tempo.core.config.schema.Rendering;
import io.tempo.core.config.schema.Schema;
import io.tempo.core.config.schema.SchemaNode;
import io.tempo.core.config.schema.Section;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * Defaults that follow from what was written.
 *
 * <ul>
 *   <li>Without a file, the API listens on localhost only, and the one tenant may send as much as
 *       the machine takes: memory budgets protect the process, limits protect tenants from each
 *       other. Long attributes and large traces stay whole. Span metrics and service graphs are
 *       made, so that a Prometheus server is all that Grafana needs besides.
 *   <li>Where nobody names a storage backend, everything is kept in files below {@code
 *       ./tempo-data}; where one is named, paths default to the reference's, below {@code
 *       /var/tempo}.
 *   <li>Where nobody names a receiver, OTLP is received on localhost, by gRPC and by HTTP.
 * </ul>
 */
public final class Profile {

    private static final String GENERATOR_PATH = "metrics_generator.storage.path";

    private static final Map<String, String> DATA_PATHS =
            Map.of(
                    "storage.trace.local.path",
                    "./tempo-data/blocks",
                    "storage.trace.wal.path",
                    "./tempo-data/wal",
                    "live_store.wal.path",
                    "./tempo-data/live-store/traces",
                    "live_store.shutdown_marker_dir",
                    "./tempo-data/live-store/shutdown-marker",
                    "block_builder.wal.path",
                    "./tempo-data/block-builder/traces",
                    GENERATOR_PATH,
                    "./tempo-data/generator",
                    "backend_scheduler.local_work_path",
                    "./tempo-data");

    /** Bytes a second that no machine takes. */
    private static final long UNLIMITED_RATE = 10_000_000_000L;

    /** 100,000 spans of 2.5 kB. */
    private static final long LARGE_TRACE_BYTES = 250_000_000;

    /** A prompt that fills the context of a language model. */
    private static final long LARGE_ATTRIBUTE_BYTES = 4_000_000;

    private static final List<Map.Entry<String, Object>> WITHOUT_FILE =
            List.of(
                    Map.entry("server.http_listen_address", "localhost"),
                    Map.entry("server.grpc_listen_address", "localhost"),
                    Map.entry("distributor.exceptions_from_logs", true),
                    Map.entry("distributor.max_attribute_bytes", LARGE_ATTRIBUTE_BYTES),
                    Map.entry("overrides.defaults.ingestion.rate_limit_bytes", UNLIMITED_RATE),
                    Map.entry("overrides.defaults.ingestion.burst_size_bytes", UNLIMITED_RATE),
                    Map.entry("overrides.defaults.ingestion.max_traces_per_user", 0L),
                    Map.entry("overrides.defaults.global.max_bytes_per_trace", LARGE_TRACE_BYTES),
                    Map.entry(
                            "overrides.defaults.metrics_generator.processors",
                            List.of("service-graphs", "span-metrics")));

    private final Section values;
    private final Section defaults;

    private Profile(Section values, Section defaults) {
        this.values = values;
        this.defaults = defaults;
    }

    public static void apply(Section values, Section defaults, boolean file) {
        new Profile(values, defaults).apply(file);
    }

    /** One line for each key that is not among the written ones, and whose default a file changes. */
    static List<String> changedByFile(Set<String> written) {
        List<String> lines = new ArrayList<>();
        for (Map.Entry<String, Object> without : WITHOUT_FILE) {
            String key = without.getKey();
            if (!written.contains(key)) {
                String with = key.endsWith("_address") ? "all interfaces" : Rendering.defaultOf(Schema.leafAt(key));
                lines.add("%s: %s instead of %s".formatted(key, with.isEmpty() ? "none" : with, without.getValue()));
            }
        }
        return lines;
    }

    private void apply(boolean file) {
        if (!file) {
            WITHOUT_FILE.forEach(entry -> set(entry.getKey(), entry.getValue()));
        }
        if (((String) values.at("storage.trace.backend")).isEmpty()) {
            setIfEmpty("storage.trace.backend", "local");
            DATA_PATHS.forEach(this::set);
            setIfEmpty("storage.trace.local.path", DATA_PATHS.get("storage.trace.local.path"));
            setIfEmpty(GENERATOR_PATH, DATA_PATHS.get(GENERATOR_PATH));
        } else {
            if (values.at("storage.trace.backend").equals("local")) {
                setIfEmpty("storage.trace.local.path", "/var/tempo/blocks");
            }
            setIfEmpty(GENERATOR_PATH, "/var/tempo/generator");
        }
        fillReceivers(values);
        fillReceivers(defaults);
    }

    /** Switches every protocol of OTLP on, unless a receiver is named. */
    static void fillReceivers(Section values) {
        Section receivers = values.section("distributor").section("receivers");
        for (String name : receivers.schema().children().keySet()) {
            if (receivers.isWritten(name) || receivers.get(name) != null) {
                return;
            }
        }
        SchemaNode.Block otlp = (SchemaNode.Block) receivers.schema().children().get("otlp");
        receivers.set(otlp.name(), everyProtocol(otlp));
    }

    private static Section everyProtocol(SchemaNode.Block otlp) {
        Section section = Section.defaults(otlp);
        Section protocols = section.section("protocols");
        for (String name : new String[] {"grpc", "http"}) {
            protocols.set(
                    name,
                    Section.defaults((SchemaNode.Block) protocols.schema().children().get(name)));
        }
        return section;
    }

    /** Also replaces a value that says nothing. */
    private void setIfEmpty(String path, String value) {
        defaults.setAt(path, value);
        if (values.at(path).equals("")) {
            values.setAt(path, value);
        }
    }

    private void set(String path, Object value) {
        defaults.setAt(path, value);
        if (!values.isWrittenAt(path)) {
            values.setAt(path, value);
        }
    }
}
