package io.tempo.core.config.loader;

import io.tempo.core.config.AuthConfig;
import io.tempo.core.config.schema.Rendering;
import io.tempo.core.config.schema.Schema;
import io.tempo.core.config.schema.SchemaNode;
import io.tempo.core.config.schema.Section;

import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Applies the configuration defaults that depend on other keys. An explicitly set value always
 * wins.
 *
 * <ul>
 *   <li>Without a file, span metrics and service graphs are generated, and exceptions in logs are
 *       kept. No other key's default depends on whether there is a file.
 *   <li>A single process listens on localhost, unless it is meant for other machines.
 *   <li>MCP is on where the HTTP API listens on localhost.
 *   <li>Limits on rate and live traces protect tenants from each other, so they need multitenancy.
 *       The memory pool protects the process.
 *   <li>With tokens and multitenancy, {@code /metrics} needs a token, since it names the tenants.
 *   <li>Where nobody names a storage backend, everything is kept in files below {@code
 *       ./tempo-data}; where one is named, paths default to the reference's, below {@code
 *       /var/tempo}.
 *   <li>Where nobody names a receiver, OTLP is received on localhost, by gRPC and by HTTP.
 * </ul>
 */
public final class ConditionalDefaults {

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

    /** A rate in bytes per second, or a burst, that no machine reaches. */
    private static final long UNLIMITED_RATE = 10_000_000_000L;

    private static final String INGESTION = "overrides.defaults.ingestion.";

    private static final Pattern LOOPBACK_ENDPOINT =
            Pattern.compile("(?i)(localhost|127(\\.\\d+){3}|\\[::1]|::1):\\d+");

    private static final List<Map.Entry<String, Object>> WITHOUT_FILE =
            List.of(
                    Map.entry("distributor.exceptions_from_logs", true),
                    Map.entry(
                            "overrides.defaults.metrics_generator.processors",
                            List.of("service-graphs", "span-metrics")));

    private final Section values;
    private final Section defaults;

    private ConditionalDefaults(Section values, Section defaults) {
        this.values = values;
        this.defaults = defaults;
    }

    /**
     * Sets the defaults in both sections.
     *
     * @param file whether a configuration file was read
     * @param remoteClients whether even a single process listens on all interfaces
     */
    public static void apply(Section values, Section defaults, boolean file, boolean remoteClients) {
        new ConditionalDefaults(values, defaults).apply(file, remoteClients);
    }

    /**
     * Returns one line for each key that is not set explicitly, and whose default depends on having
     * a configuration file.
     */
    static List<String> changedByFile(Set<String> written) {
        List<String> lines = new ArrayList<>();
        for (Map.Entry<String, Object> without : WITHOUT_FILE) {
            String key = without.getKey();
            if (!written.contains(key)) {
                String with = Rendering.defaultOf(Schema.leafAt(key));
                lines.add("%s: %s instead of %s".formatted(key, with.isEmpty() ? "none" : with, without.getValue()));
            }
        }
        return lines;
    }

    private void apply(boolean file, boolean remoteClients) {
        if (!file) {
            WITHOUT_FILE.forEach(entry -> set(entry.getKey(), entry.getValue()));
        }
        boolean isSingle = values.text("target").equals("all") && !(Boolean) values.at("peers.enabled");
        if (isSingle && remoteClients) {
            // Both ports serve traces, so an address that restricts HTTP must not leave gRPC open.
            set("server.grpc_listen_address", values.at("server.http_listen_address"));
        } else if (isSingle) {
            set("server.http_listen_address", "localhost");
            set("server.grpc_listen_address", "localhost");
            set("internal_server.http_listen_address", "localhost");
        }
        if (LOOPBACK_ENDPOINT.matcher(values.at("server.http_listen_address") + ":0").matches()) {
            set("query_frontend.mcp_server.enabled", true);
        }
        if (values.bool("multitenancy_enabled")) {
            protectMetrics();
        } else {
            liftTenantLimits();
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

    private void protectMetrics() {
        Section auth = values.section("auth");
        if (auth != null && !auth.isWritten("protect_metrics") && AuthConfig.of(auth).requiresTokens()) {
            auth.set("protect_metrics", true);
        }
    }

    private void liftTenantLimits() {
        set(INGESTION + "max_traces_per_user", 0L);
        set(INGESTION + "rate_limit_bytes", UNLIMITED_RATE);
        set(INGESTION + "burst_size_bytes", UNLIMITED_RATE);
        limitBurst(values.section("overrides").section("defaults").section("ingestion"));
    }

    /**
     * Limits the burst if a rate is set explicitly. The unlimited default burst would defeat that
     * rate.
     */
    static void limitBurst(Section ingestion) {
        String burst = "burst_size_bytes";
        if (ingestion.isWritten("rate_limit_bytes")
                && !ingestion.isWritten(burst)
                && ingestion.number(burst) == UNLIMITED_RATE) {
            ingestion.set(burst, Section.defaults(ingestion.schema()).get(burst));
        }
    }

    /** Whether a receiver listens beyond localhost. Host names are not resolved. */
    static boolean opensReceiver(Section values) {
        return hasOpenEndpoint(values.section("distributor").section("receivers"));
    }

    private static boolean hasOpenEndpoint(Section block) {
        Set<String> keys = block.schema().children().keySet();
        if (keys.contains("endpoint")) {
            return !LOOPBACK_ENDPOINT.matcher(block.text("endpoint")).matches();
        }
        return keys.stream().anyMatch(key -> block.get(key) instanceof Section inner && hasOpenEndpoint(inner));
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

    /** Sets a default, which also replaces an explicitly empty value. */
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
