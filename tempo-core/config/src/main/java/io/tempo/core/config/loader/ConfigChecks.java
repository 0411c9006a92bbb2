package io.tempo.core.config.loader;

import io.tempo.core.config.BackendSchedulerConfig;
import io.tempo.core.config.ExtraHeaders;
import io.tempo.core.config.schema.ConfigProblem;
import io.tempo.core.config.schema.Position;
import io.tempo.core.config.schema.Schema;
import io.tempo.core.config.schema.SchemaNode;
import io.tempo.core.config.schema.Section;
import io.tempo.core.model.GoDuration;
import io.tempo.core.model.TenantId;

import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Validates a configuration across keys. Errors are values that contradict each other. Blockers are
 * valid settings with which the chosen target cannot start. Warnings are likely mistakes.
 */
final class ConfigChecks {

    private static final List<String> PATHS =
            List.of(
                    "storage.trace.local.path",
                    "storage.trace.wal.path",
                    "live_store.wal.path",
                    "live_store.shutdown_marker_dir",
                    "overrides.user_configurable_overrides.client.local.path",
                    "block_builder.wal.path",
                    "backend_scheduler.local_work_path");

    private static final Pattern ORIGIN =
            Pattern.compile("\\*|https?://(\\*\\.)?[\\w.-]+(:(\\d+|\\*))?");
    private static final Pattern TEMPLATE =
            Pattern.compile("https?://[^{}\\s/]+(/([^{}\\s]|\\{[^{}]+})*)?");

    private static final Pattern EXTERNAL_URL =
            Pattern.compile(
                    "https?://(\\[[0-9a-fA-F:.]+]|[\\w.-]+)(:\\d{1,5})?(/[\\w.~%/:@+=,-]*)?");

    private final Section values;
    private final boolean isConverted;
    private final QueryValidator validator;
    private final Map<String, Position> positions;
    private final List<ConfigProblem> errors = new ArrayList<>();
    private final List<ConfigProblem> blockers = new ArrayList<>();
    private final List<ConfigProblem> warnings = new ArrayList<>();

    /**
     * @param isConverted whether the file is one of Tempo 2
     */
    ConfigChecks(Section values, Map<String, Position> positions, boolean isConverted, QueryValidator validator) {
        this.validator = validator;
        this.isConverted = isConverted;
        this.values = values;
        this.positions = positions;
    }

    List<ConfigProblem> errors() {
        return errors;
    }

    List<ConfigProblem> blockers() {
        return blockers;
    }

    List<ConfigProblem> warnings() {
        return warnings;
    }

    void run() {
        paths();
        queryFrontend();
        ui();
        peers();
        backend();
        scheduler();
        caches();
        tokens();
        receivers();
        LimitChecks limits = new LimitChecks(positions, errors, validator);
        limits.limits(values.section("overrides").section("defaults"), "overrides.defaults");
        String columns = "storage.trace.block.parquet_dedicated_columns";
        limits.dedicatedColumns(sections(columns), columns);
        remoteWrite();
        extraHeaders();
        overridesStore();
        target();
        logging();
    }

    private void remoteWrite() {
        String key = "metrics_generator.storage.remote_write";
        if (!sections(key).isEmpty()
                && ((List<?>) values.at("overrides.defaults.metrics_generator.processors")).isEmpty()
                && text("overrides.per_tenant_override_config").isEmpty()
                && !flag("overrides.user_configurable_overrides.enabled")) {
            warn(key, "gets no series: overrides.defaults.metrics_generator.processors is empty");
        }
    }

    private void overridesStore() {
        String client = "overrides.user_configurable_overrides.client.";
        String backend = text(client + "backend");
        if (backend.isEmpty() || !flag("overrides.user_configurable_overrides.enabled")) {
            return;
        }
        String key =
                switch (backend) {
                    case "s3" -> "bucket";
                    case "gcs" -> "bucket_name";
                    case "azure" -> "container_name";
                    default -> "path";
                };
        required(client + backend + "." + key, client + "backend is " + backend);
    }

    private void paths() {
        for (String key : PATHS) {
            try {
                Path.of(text(key));
            } catch (InvalidPathException e) {
                error(key, noPath(text(key)));
            }
        }
    }

    /** Why a text cannot be the path of a file, and what to do. */
    static String noPath(String text) {
        return text.indexOf('\0') >= 0
                ? "expected a path, found a NUL character in it"
                : "the locale's character set, "
                        + System.getProperty("sun.jnu.encoding")
                        + ", cannot write '"
                        + text
                        + "'; set LC_ALL=C.UTF-8";
    }

    private void queryFrontend() {
        String prefix = text("http_api_prefix");
        if (!prefix.isEmpty() && !prefix.startsWith("/")) {
            error("http_api_prefix", "expected a leading slash, found '" + prefix + "'");
        }
        Duration cutoff = duration("query_frontend.query_end_cutoff");
        if (cutoff.compareTo(duration("query_frontend.search.query_backend_after")) > 0) {
            error(
                    "query_frontend.query_end_cutoff",
                    "expected at most query_frontend.search.query_backend_after, "
                            + shown("query_frontend.search.query_backend_after")
                            + ", found "
                            + GoDuration.format(cutoff));
        }
        long most = number("query_frontend.search.max_result_limit");
        if (most > 0 && number("query_frontend.search.default_result_limit") > most) {
            error(
                    "query_frontend.search.default_result_limit",
                    "expected at most query_frontend.search.max_result_limit, " + most);
        }
        if (number("query_frontend.trace_by_id.concurrent_shards")
                > number("query_frontend.trace_by_id.query_shards")) {
            warn("query_frontend.trace_by_id.concurrent_shards", "is more than query_shards");
        }
        if (flag("query_frontend.mcp_server.enabled") && values.isWrittenAt("query_frontend.mcp_server.enabled")) {
            warn(
                    "query_frontend.mcp_server.enabled",
                    "is on: MCP clients pass the tenant's traces to their language model");
        }
    }

    private void ui() {
        String external = text("ui.external_url");
        if (!external.isEmpty() && !EXTERNAL_URL.matcher(external).matches()) {
            error(
                    "ui.external_url",
                    "expected what precedes /ui/ in the address of the web UI, such as"
                            + " https://tempo.example.com, found '"
                            + external
                            + "'");
        }
        List<?> ancestors = (List<?>) values.at("ui.frame_ancestors");
        for (Object ancestor : ancestors) {
            if (!ORIGIN.matcher((String) ancestor).matches()) {
                error(
                        "ui.frame_ancestors",
                        "expected origins such as https://grafana.example.com, or *, found '"
                                + ancestor
                                + "'");
            }
        }
        List<Section> links = sections("ui.links");
        for (int i = 0; i < links.size(); i++) {
            String url = links.get(i).text("url");
            if (!TEMPLATE.matcher(url).matches()) {
                error(
                        "ui.links[" + i + "].url",
                        "expected an address with fields of a span in braces, such as"
                                + " https://logs.example.com/?trace={trace:id}, found '"
                                + url
                                + "'");
            }
        }
        List<Section> queries = sections("ui.queries");
        Set<String> names = new HashSet<>();
        for (int i = 0; i < queries.size(); i++) {
            String name = queries.get(i).text("name");
            if (name.isBlank() || !names.add(name)) {
                error("ui.queries[" + i + "].name", "expected a name that no other query has, found '" + name + "'");
            }
            String path = "ui.queries[" + i + "].query";
            validator.problemOf(queries.get(i).text("query"), QueryValidator.Use.DISPLAY)
                    .ifPresent(message -> error(path, message));
        }
    }

    private void peers() {
        if (!values.isWrittenAt("peers.enabled") && values.isWrittenAt("peers.log") && text("peers.log").equals("bucket")) {
            error("peers.log", "bucket requires peers.enabled: true, also for a single instance");
        }
        if (flag("peers.enabled") && !text("target").equals("all")) {
            warn("peers.enabled", "is ignored, since target is " + text("target"));
        }
        if (!flag("peers.enabled")
                && text("target").equals("all")
                && !((List<?>) values.at("memberlist.join_members")).isEmpty()) {
            warn("peers.enabled", "is not set, so the instances of memberlist.join_members do not see each other's recent spans");
        }
        String address = text("peers.advertise_address");
        if (!address.isEmpty() && !address.matches("(\\[[0-9a-fA-F:.]+]|[\\w.-]+)(:[0-9]{1,5})?")) {
            error(
                    "peers.advertise_address",
                    "expected host or host:port, an IPv6 address in brackets; found '"
                            + address
                            + "'");
        } else if (address.matches(".*:[0-9]+")) {
            endpoint("peers.advertise_address", address);
        }
    }

    private void backend() {
        String backend = text("storage.trace.backend");
        Duration poll = duration("storage.trace.blocklist_poll");
        shorterThanPoll("live_store.complete_block_timeout", poll);
        if (!duration("backend_worker.compaction.block_retention").isZero()) {
            shorterThanPoll("backend_worker.compaction.block_retention", poll);
        }
        String disabled = "overrides.defaults.compaction.compaction_disabled";
        if (flag(disabled)) {
            warn(
                    disabled,
                    "stops compaction and retention, so storage grows without limit. If it is left"
                            + " from a migration, remove it once Tempo 2 has stopped");
        }
        zero("backend_worker.compaction.retention_concurrency", 10);
        zero("storage.trace.blocklist_poll_concurrency", 50);
        long partSize = number("storage.trace.s3.part_size");
        if (partSize != 0 && partSize < 5L << 20) {
            error(
                    "storage.trace.s3.part_size",
                    "expected 0 or at least 5242880, found " + partSize);
        }
        if (backend.equals("s3")) {
            required("storage.trace.s3.bucket", "storage.trace.backend is s3");
        }
        if (backend.equals("gcs")) {
            required("storage.trace.gcs.bucket_name", "storage.trace.backend is gcs");
        }
        if (backend.equals("azure")) {
            required("storage.trace.azure.container_name", "storage.trace.backend is azure");
        }
        if (backend.equals("local")
                && values.isWrittenAt("storage.trace.backend")
                && !text("target").equals("all")
                // Components that listen only on loopback are all on one machine.
                && !text("server.grpc_listen_address").matches("localhost|127\\.0\\.0\\.1")) {
            warn(
                    "storage.trace.backend",
                    "is local: only processes that share the directory see each other's blocks");
        }
    }

    private void shorterThanPoll(String path, Duration poll) {
        if (duration(path).compareTo(poll) < 0) {
            warn(
                    path,
                    "is shorter than storage.trace.blocklist_poll, "
                            + shown("storage.trace.blocklist_poll")
                            + ": queries may miss blocks for a while");
        }
    }

    private void zero(String path, int used) {
        if (number(path) == 0) {
            warn(path, "is 0: " + used + " is used");
        }
    }

    private void scheduler() {
        Duration prune = duration("backend_scheduler.work.prune_age");
        if (prune.compareTo(duration("storage.trace.blocklist_poll").multipliedBy(2)) <= 0) {
            warn(
                    "backend_scheduler.work.prune_age",
                    "is not more than twice storage.trace.blocklist_poll: finished jobs may be"
                            + " forgotten before their blocks are seen");
        }
        if (duration("backend_scheduler.provider.compaction.measure_interval")
                        .multipliedBy(2)
                        .compareTo(prune)
                > 0) {
            error(
                    "backend_scheduler.provider.compaction.measure_interval",
                    "expected at most half of backend_scheduler.work.prune_age, "
                            + GoDuration.format(prune));
        }
        String fewest = "backend_scheduler.provider.compaction.min_input_blocks";
        long most =
                values.at("backend_scheduler.provider.compaction.max_input_blocks") instanceof Long set
                        ? set
                        : BackendSchedulerConfig.Compaction.DEFAULT_INPUT_BLOCKS;
        if (number(fewest) > most) {
            error(fewest, "expected at most max_input_blocks, " + most);
        }
        ignoredRetention("block_retention");
        ignoredRetention("compacted_block_retention");
        if (duration("backend_scheduler.provider.redaction.rescan_delay").compareTo(prune) >= 0) {
            error(
                    "backend_scheduler.provider.redaction.rescan_delay",
                    "expected less than backend_scheduler.work.prune_age, "
                            + GoDuration.format(prune));
        }
    }

    /** Version 3 of the chart {@code tempo} writes its retention there. */
    private void ignoredRetention(String key) {
        String schedulers = "backend_scheduler.provider.compaction.compaction." + key;
        String workers = "backend_worker.compaction." + key;
        // Only a written retention applies to Tempo's blocks, even if it equals the default.
        boolean applies =
                duration(schedulers).equals(duration(workers))
                        && (values.isWrittenAt(workers) || !key.equals("block_retention"));
        if (values.isWrittenAt(schedulers) && !applies) {
            warn(
                    schedulers,
                    "has no effect: %s applies instead, which is %s. Set that key to %s"
                            .formatted(workers, shown(workers) + (values.isWrittenAt(workers) ? "" : " by default"), shown(schedulers)));
        }
    }

    private void tokens() {
        if (flag("auth_enabled") && values.section("auth") == null) {
            warn("auth_enabled", "means multitenancy, and asks for no token. For tokens, set auth.tokens_file (-auth.tokens-file)");
        }
    }

    private void extraHeaders() {
        String key = "metrics_generator.storage.remote_write";
        List<Section> receivers = sections(key);
        for (int i = 0; i < receivers.size(); i++) {
            Object written = receivers.get(i).get("http_headers");
            if (written != null) {
                String path = key + "[" + i + "].http_headers";
                ExtraHeaders.of(written).problems().forEach(problem -> warn(path, problem));
            }
        }
    }

    private void caches() {
        Set<Object> claimed = new HashSet<>();
        List<Section> caches = sections("cache.caches");
        for (int i = 0; i < caches.size(); i++) {
            Section cache = caches.get(i);
            String path = "cache.caches[" + i + "]";
            if ((cache.get("memcached") == null) == (cache.get("redis") == null)) {
                error(path, "expected either memcached or redis");
            }
            List<?> roles = (List<?>) cache.get("roles");
            if (roles.isEmpty()) {
                error(path, "expected at least one role");
            }
            for (Object role : roles) {
                if (!claimed.add(role)) {
                    error(path, "role " + role + " is claimed twice");
                }
            }
        }
    }

    private void receivers() {
        Section receivers = values.section("distributor").section("receivers");
        if (receivers(receivers, "distributor.receivers", new HashMap<>()) == 0 && distributes()) {
            String problem = "names no protocol: no spans can be received";
            if (isConverted) {
                error("distributor.receivers", problem + "; add otlp: {protocols: {grpc: {endpoint: '0.0.0.0:4317'}}}");
            } else {
                warn("distributor.receivers", problem);
            }
        }
    }

    private boolean distributes() {
        return text("target").equals("all") || text("target").equals("distributor");
    }

    /**
     * Checks the receivers in a block, at any depth; returns their number.
     *
     * @param sockets the paths of the receivers so far, by transport and endpoint
     */
    private int receivers(Section block, String path, Map<String, String> sockets) {
        Map<String, SchemaNode> keys = block.schema().children();
        if (keys.containsKey("endpoint")) {
            String endpoint = block.text("endpoint");
            endpoint(path + ".endpoint", endpoint);
            String transport = keys.containsKey("max_packet_size") ? "udp " : "tcp ";
            String other = sockets.putIfAbsent(transport + endpoint, path);
            if (other != null && !endpoint.endsWith(":0") && distributes()) {
                error(path, "has the endpoint " + endpoint + " of " + other + "; set another one");
            }
        }
        if (keys.containsKey("tenant")) {
            receiverTenant(path, block);
        }
        if (keys.containsKey("endpoint") || keys.containsKey("tenant")) {
            return 1;
        }
        int count = 0;
        for (String key : keys.keySet()) {
            if (block.get(key) instanceof Section inner) {
                count += receivers(inner, path + "." + key, sockets);
            }
        }
        return count;
    }

    private void receiverTenant(String receiver, Section block) {
        String tenant = block.text("tenant");
        boolean fromHeader =
                block.schema().children().containsKey("tenant_from_header")
                        && block.optionalBool("tenant_from_header").orElse(true);
        if (!tenant.isEmpty()) {
            try {
                TenantId.parse(tenant);
            } catch (IllegalArgumentException e) {
                error(receiver + ".tenant", e.getMessage());
            }
        } else if (!fromHeader
                && distributes()
                && (values.bool("multitenancy_enabled") || values.bool("auth_enabled"))) {
            warn(receiver, "is disabled: its messages cannot name a tenant, so set its key tenant");
        }
    }

    private void endpoint(String path, String endpoint) {
        if (!endpoint.matches("(\\[[^\\[\\]]+]|[^\\[\\]/]*):[0-9]{1,5}")
                || Integer.parseInt(endpoint.substring(endpoint.lastIndexOf(':') + 1)) > 65535) {
            error(path, "expected host:port, found '" + endpoint + "'");
        }
    }

    private void target() {
        String target = text("target");
        switch (target) {
            case "distributor",
                    "live-store",
                    "block-builder",
                    "metrics-generator",
                    "query-frontend",
                    "querier" -> {
                required("ingest.kafka.address", "target is " + target);
                required("ingest.kafka.topic", "target is " + target);
            }
            case "backend-worker" ->
                    required(
                            "backend_worker.backend_scheduler_addr", "target is backend-worker");
            default -> {}
        }
        if (target.equals("live-store")) {
            liveStoreMember();
        }
        if (target.equals("querier")) {
            required("querier.frontend_worker.frontend_address", "target is querier");
        }
        if (!((Map<?, ?>) values.at("block_builder.assigned_partitions")).isEmpty()
                && number("block_builder.partitions_per_instance") > 0) {
            warn(
                    "block_builder.partitions_per_instance",
                    "is ignored, since assigned_partitions is set");
        }
        Duration targetLag = duration("ingest.kafka.target_consumer_lag_at_startup");
        Duration maxLag = duration("ingest.kafka.max_consumer_lag_at_startup");
        if (targetLag.isZero() != maxLag.isZero() || targetLag.compareTo(maxLag) > 0) {
            error(
                    "ingest.kafka.target_consumer_lag_at_startup",
                    "expected at most max_consumer_lag_at_startup, and both zero or neither");
        }
        if (text("ingest.kafka.sasl_username").isEmpty()
                != text("ingest.kafka.sasl_password").isEmpty()) {
            error("ingest.kafka.sasl_username", "expected both sasl_username and sasl_password");
        }
    }

    /** Live-stores find each other by texts whose parts semicolons separate. */
    private void liveStoreMember() {
        required("live_store.ring.instance_id", "target is live-store");
        for (String key : List.of("instance_id", "instance_zone", "instance_addr")) {
            String path = "live_store.ring." + key;
            if (text(path).indexOf(';') >= 0) {
                block(path, "cannot have a semicolon: found '" + text(path) + "'");
            }
        }
    }

    private void logging() {
        for (String kind : new String[] {"log_received_spans", "log_discarded_spans"}) {
            String path = "distributor." + kind + ".enabled";
            boolean honoured = Schema.leafAt(path).mark() == SchemaNode.Mark.HONOURED;
            if (honoured && flag(path)) {
                warn(path, "is on: every such span is logged, which is meant for debugging");
            }
        }
    }

    private void required(String path, String because) {
        Object value = values.at(path);
        if (value.equals("") || value instanceof List<?> items && items.isEmpty()) {
            block(path, "is required, since " + because);
        }
    }

    private String text(String path) {
        return (String) values.at(path);
    }

    private long number(String path) {
        return (Long) values.at(path);
    }

    private boolean flag(String path) {
        return (Boolean) values.at(path);
    }

    private Duration duration(String path) {
        return (Duration) values.at(path);
    }

    private String shown(String path) {
        return GoDuration.format(duration(path));
    }

    @SuppressWarnings("unchecked")
    private List<Section> sections(String path) {
        return (List<Section>) values.at(path);
    }

    private void error(String path, String message) {
        errors.add(new ConfigProblem(positions.get(path), path, message));
    }

    private void block(String path, String message) {
        blockers.add(new ConfigProblem(positions.get(path), path, message));
    }

    private void warn(String path, String message) {
        warnings.add(new ConfigProblem(positions.get(path), path, message));
    }
}
