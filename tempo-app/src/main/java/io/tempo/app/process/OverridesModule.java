package io.tempo.app.process;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.linecorp.armeria.common.HttpResponse;
import com.linecorp.armeria.common.HttpStatus;
import com.linecorp.armeria.server.ServiceRequestContext;

import io.tempo.core.config.Config;
import io.tempo.core.config.DimensionMappingConfig;
import io.tempo.core.config.ForwarderConfig;
import io.tempo.core.config.OverrideLimits;
import io.tempo.core.config.StoreConfig;
import io.tempo.core.config.Target;
import io.tempo.core.config.UserOverridesConfig;
import io.tempo.core.config.loader.UserLimits;
import io.tempo.core.config.schema.Rendering;
import io.tempo.core.config.schema.Section;
import io.tempo.core.model.TenantId;
import io.tempo.core.overrides.Overrides;
import io.tempo.core.overrides.stored.OverridesApi;
import io.tempo.core.overrides.stored.OverridesStore;
import io.tempo.core.overrides.stored.StoredOverrides;
import io.tempo.core.server.AdminRoutes;
import io.tempo.core.server.PlainTextResponses;
import io.tempo.core.server.RoutePermission;
import io.tempo.core.server.StatusPage;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.ObjectStore;
import io.tempo.metricsgen.processor.ProcessorSettings;
import io.tempo.metricsgen.series.LegacyPrometheusNames;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Collectors;

/**
 * Sets up the stored overrides of a process, their API, and the pages that show tenants' limits.
 */
final class OverridesModule {

    private static final Logger LOG = LoggerFactory.getLogger(OverridesModule.class);

    /**
     * The targets that read stored overrides. The others use none of these keys, and need no access
     * to the store.
     */
    private static final Set<Target> TARGETS_WITH_STORED_OVERRIDES =
            Set.of(Target.ALL, Target.DISTRIBUTOR, Target.METRICS_GENERATOR, Target.QUERY_FRONTEND);

    private final Overrides overrides;
    private final Section defaults;
    private final Map<TenantId, UserLimits> stored;

    private OverridesModule(
            Overrides overrides, Section defaults, Map<TenantId, UserLimits> stored) {
        this.overrides = overrides;
        this.defaults = defaults;
        this.stored = stored;
    }

    /**
     * Loads the stored overrides and adds the routes; call before any other part starts.
     *
     * @param defaults {@code overrides.defaults} by key
     * @throws IOException if their store cannot be opened
     */
    static void add(Shell shell, Section defaults) throws IOException {
        OverridesModule part =
                new OverridesModule(
                        shell.tenants().overrides(),
                        defaults,
                        isOn(shell.config()) ? start(shell, defaults).documents() : Map.of());
        shell.page(new StatusPage("/status/overrides", "Tenants with overrides", part::tenants));
        shell.http()
                .route()
                .get("/status/overrides/{tenant}")
                .build(RoutePermission.OPERATOR.apply((ctx, _) -> part.tenant(ctx)));
    }

    private static boolean isOn(Config config) {
        return config.overrides().userConfigurableOverrides().enabled()
                && TARGETS_WITH_STORED_OVERRIDES.contains(config.target());
    }

    private static StoreConfig store(Config config) {
        UserOverridesConfig.Client client = config.overrides().userConfigurableOverrides().client();
        return client.backend().isEmpty() ? config.storage().trace() : client;
    }

    /** Checks the configuration of the store without opening it. */
    static void check(Config config) throws IOException {
        if (isOn(config)) {
            ObjectStores.check(store(config));
        }
    }

    private static StoredOverrides start(Shell shell, Section defaults) throws IOException {
        Config config = shell.config();
        UserOverridesConfig settings = config.overrides().userConfigurableOverrides();
        StoreConfig where = store(config);
        String traces = config.storage().trace().root();
        LocalObjectStore.Guard guard =
                where.root().startsWith(traces) ? shell.storeGuard() : LocalObjectStore.Guard.NONE;
        ObjectStore objects = ObjectStores.open(where, guard, shell.metrics());
        boolean hasTraces = where.root().equals(traces);
        if (!hasTraces && where.root().startsWith(traces)) {
            LOG.warn(
                    "{} is inside the trace storage, where its folder looks like an empty tenant;"
                            + " keep empty_tenant_deletion_enabled off, or move it",
                    where.key());
        }
        StoredOverrides stored =
                new StoredOverrides(
                        new OverridesStore(
                                objects, hasTraces, settings.client().confirmVersioning()),
                        shell.tenants().overrides(),
                        defaults,
                        shell.metrics());
        shell.serving("user-configurable-overrides", stored);
        shell.onStart("reading the stored overrides", () -> stored.start(settings.pollInterval()));
        if (config.target() == Target.ALL || config.target() == Target.QUERY_FRONTEND) {
            new OverridesApi(stored, settings.api(), limits -> checkNames(config, limits))
                    .register(shell.http(), config.httpApiPrefix());
        }
        return stored;
    }

    private static void checkNames(Config config, OverrideLimits limits) {
        checkAmong(
                "forwarders",
                limits.forwarders(),
                config.distributor().forwarders().stream().map(ForwarderConfig::name).toList());
        OverrideLimits.MetricsGenerator generator = limits.metricsGenerator();
        checkAmong("metrics_generator.processors", generator.processors(), ProcessorSettings.NAMES);
        ProcessorSettings.check("", generator.processor());
        Set<String> labels = new HashSet<>();
        for (DimensionMappingConfig mapping :
                generator.processor().spanMetrics().dimensionMappings()) {
            String label = LegacyPrometheusNames.label(mapping.name());
            if (!labels.add(label)) {
                throw new IllegalArgumentException(
                        "metrics_generator.processor.span_metrics.dimension_mappings: two names"
                                + " become the label "
                                + label);
            }
        }
    }

    private static void checkAmong(String key, List<String> names, List<String> known) {
        for (String name : names) {
            if (!known.contains(name)) {
                throw new IllegalArgumentException(
                        "%s: expected some of %s, found '%s'".formatted(key, known, name));
            }
        }
    }

    private JsonNode tenants() {
        Set<String> runtime = overrides.tenantsWithLimits();
        Set<String> user =
                stored.keySet().stream().map(TenantId::value).collect(Collectors.toSet());
        Set<String> names = new TreeSet<>(runtime);
        names.addAll(user);
        ObjectNode page = page();
        for (String name : names) {
            page.withArrayProperty("tenants")
                    .addObject()
                    .put("name", name)
                    .put("has_runtime_overrides", runtime.contains(name))
                    .put("has_user_configurable_overrides", user.contains(name));
        }
        return page;
    }

    private HttpResponse tenant(ServiceRequestContext ctx) {
        TenantId tenant;
        try {
            tenant = new TenantId(ctx.pathParam("tenant"));
        } catch (IllegalArgumentException e) {
            return PlainTextResponses.line(HttpStatus.BAD_REQUEST, e.getMessage());
        }
        Optional<Section> entry = overrides.runtimeEntry(tenant);
        String source = "";
        if (overrides.ofRuntimeFile(tenant.value()) == null) {
            source = entry.isPresent() ? "the entry * of the runtime file" : "overrides.defaults";
        }
        UserLimits own = stored.get(tenant);
        return AdminRoutes.render(
                ctx,
                "Overrides of " + tenant,
                page().put("tenant", tenant.value())
                        .put(
                                "user_configurable_overrides",
                                own == null ? "No user-configurable overrides set" : own.toString())
                        .put("runtime_overrides", Rendering.yaml(entry.orElse(defaults)))
                        .put("using_default_or_wildcard_runtime_overrides", source));
    }

    private static ObjectNode page() {
        return JsonNodeFactory.instance.objectNode().put("now", Instant.now().toString());
    }
}
