package io.tempo.core.overrides;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.config.OverrideLimits;
import io.tempo.core.config.OverridesConfig;
import io.tempo.core.config.UserOverridesConfig;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.config.loader.LoadedConfig;
import io.tempo.core.config.loader.TenantLimits;
import io.tempo.core.config.loader.UserLimits;
import io.tempo.core.config.schema.ConfigException;
import io.tempo.core.config.schema.Section;
import io.tempo.core.model.TenantId;
import io.tempo.core.tasks.PeriodicTask;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;

/**
 * Provides each tenant's limits: its entry in the runtime file, else that file's entry {@code *},
 * else the defaults. The keys that a tenant has set through the API {@linkplain #overlay replace}
 * these.
 *
 * <p>The file is looked at every {@code overrides.per_tenant_override_period}. A file that is wrong
 * or gone changes nothing: the limits stay as they were, and the reason is logged once.
 *
 * <p>Thread-safe. {@link #forTenant} is a lookup in a map and may be asked on every request; its
 * answers should not be kept.
 */
public final class Overrides implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(Overrides.class);

    private final OverridesConfig config;
    private final Function<String, TenantLimits> parser;
    private final PeriodicTask reloader;

    /** The text of the last valid version; null before. Guarded by this. */
    private String lastText;

    private volatile TenantLimits tenants = TenantLimits.NONE;

    /** Guarded by this. */
    private final Map<TenantId, UserLimits> userLimits = new HashMap<>();

    private Section defaultSection;
    private final Map<TenantId, OverrideLimits> overlaid = new ConcurrentHashMap<>();

    private Overrides(
            OverridesConfig config, Function<String, TenantLimits> parser, MeterRegistry metrics) {
        this.config = config;
        this.parser = parser;
        this.reloader =
                new PeriodicTask(
                        "overrides-reload",
                        "cannot reload overrides, keeping the previous limits",
                        metrics,
                        this::loadAgain);
    }

    /**
     * Reads the runtime file, if there is one, and starts to look at it again.
     *
     * @throws ConfigException if the file cannot be read or is wrong
     */
    public static Overrides start(LoadedConfig loaded, MeterRegistry metrics) {
        OverridesConfig config = loaded.config().overrides();
        Overrides overrides =
                new Overrides(
                        config,
                        text -> TenantLimits.parse(config.perTenantOverrideConfig(), text, loaded),
                        metrics);
        if (overrides.hasFile()) {
            overrides.load();
            if (config.perTenantOverridePeriod().isPositive()) {
                overrides.reloader.start(config.perTenantOverridePeriod());
            }
        }
        return overrides;
    }

    /** Returns constant overrides that give every tenant the same limits. */
    public static Overrides of(OverrideLimits defaults) {
        UserOverridesConfig none = ConfigLoader.defaults().overrides().userConfigurableOverrides();
        OverridesConfig config = new OverridesConfig(defaults, "", Duration.ZERO, none, false);
        return new Overrides(config, _ -> TenantLimits.NONE, new SimpleMeterRegistry());
    }

    /** Returns a tenant's current limits. */
    public OverrideLimits forTenant(TenantId tenant) {
        OverrideLimits merged = overlaid.get(tenant);
        if (merged != null) {
            return merged;
        }
        TenantLimits current = tenants;
        OverrideLimits own = current.byTenant().get(tenant.value());
        if (own != null) {
            return own;
        }
        OverrideLimits others = current.byTenant().get(TenantLimits.WILDCARD);
        return others != null ? others : config.defaults();
    }

    /** Whether a tenant is among {@link TenantLimits#withDefaultRetention}. */
    public boolean hasDefaultRetention(TenantId tenant) {
        return tenants.withDefaultRetention().contains(tenant.value());
    }

    /**
     * Replaces the limits that a tenant has set through the API.
     *
     * @param limits empty if it has none
     * @param defaults {@code overrides.defaults} by key
     */
    public synchronized void overlay(
            TenantId tenant, Optional<UserLimits> limits, Section defaults) {
        defaultSection = defaults;
        userLimits.compute(tenant, (_, _) -> limits.orElse(null));
        limits.ifPresentOrElse(own -> merge(tenant, own), () -> overlaid.remove(tenant));
    }

    private void merge(TenantId tenant, UserLimits own) {
        overlaid.put(
                tenant, OverrideLimits.of(own.over(runtimeEntry(tenant).orElse(defaultSection))));
    }

    /** The entry of the runtime file that applies: the tenant's, or else {@code *}. Read-only. */
    public Optional<Section> runtimeEntry(TenantId tenant) {
        Map<String, Section> entries = tenants.sections();
        return Optional.ofNullable(
                entries.getOrDefault(tenant.value(), entries.get(TenantLimits.WILDCARD)));
    }

    /** The limits of tenants that nothing is said about. */
    public OverrideLimits defaults() {
        return config.defaults();
    }

    /** The keys of the runtime file, sorted; {@code *} may be among them. */
    public Set<String> tenantsWithLimits() {
        return new TreeSet<>(tenants.byTenant().keySet());
    }

    /**
     * Returns the runtime file's limits for a key of {@link #tenantsWithLimits}; null for other
     * keys.
     */
    public OverrideLimits ofRuntimeFile(String key) {
        return tenants.byTenant().get(key);
    }

    /** The limits of single tenants as YAML, for the status page. */
    public String runtimeYaml() {
        String yaml = tenants.yaml();
        return yaml.isEmpty() ? "overrides: {}\n" : "overrides:\n" + yaml;
    }

    /** Whether the last look at the runtime file found it in order. True without a file. */
    public boolean lastReloadSuccessful() {
        return reloader.problem().isEmpty();
    }

    /**
     * Looks at the runtime file now. A file that is wrong or gone changes nothing.
     *
     * @return whether the file is in order
     */
    public boolean reload() {
        return !hasFile() || reloader.runOnce();
    }

    private void loadAgain() throws IOException {
        try {
            load();
        } catch (ConfigException e) {
            throw new IOException(e.getMessage(), e);
        }
    }

    /** Stops looking at the file; limits stay as they are. */
    @Override
    public void close() {
        reloader.close();
    }

    private boolean hasFile() {
        return !config.perTenantOverrideConfig().isEmpty();
    }

    private synchronized void load() {
        String file = config.perTenantOverrideConfig();
        String text = TenantLimits.read(file);
        if (!text.equals(lastText)) {
            tenants = parser.apply(text);
            userLimits.forEach(this::merge);
            boolean first = lastText == null;
            lastText = text;
            tenants.warnings().forEach(warning -> log.warn("{}", warning));
            if (!first) {
                log.info("{}: loaded the limits of {} tenants", file, tenants.byTenant().size());
            }
        }
    }
}
