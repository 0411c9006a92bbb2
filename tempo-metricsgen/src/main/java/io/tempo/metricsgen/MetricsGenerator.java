package io.tempo.metricsgen;

import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.LoadingCache;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.config.Config;
import io.tempo.core.config.MetricsGeneratorConfig;
import io.tempo.core.config.OverrideLimits;
import io.tempo.core.memory.MemoryAccount;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.SpanBatch;
import io.tempo.core.overrides.Overrides;
import io.tempo.core.server.StatusPage;
import io.tempo.core.tasks.RateLimitedLogger;
import io.tempo.metricsgen.processor.ProcessorSettings;
import io.tempo.metricsgen.registry.RegistrySettings;
import io.tempo.metricsgen.registry.SeriesRegistry;
import io.tempo.metricsgen.series.SampleSink;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;

/**
 * Generates metrics from the spans of all tenants whose limits enable processors. A tenant's series
 * go to its sink every {@code registry.collection_interval}, and can be scraped at any time.
 *
 * <p>Thread-safe. One thread at a time processes a tenant's spans, 500,000 or more a second.
 */
public final class MetricsGenerator implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(MetricsGenerator.class);

    private static final long TICK_MILLIS = 1_000;

    /** How often the limits of tenants are checked for changes. */
    private static final long CONFIGURE_MILLIS = 10_000;

    /** The delay before a sink that could not be opened is tried again. */
    private static final long RETRY_MILLIS = 60_000;

    private final MetricsGeneratorConfig config;
    private final boolean multitenant;

    /**
     * Caches settings by the identity of the limits: most tenants have the defaults, and share one
     * object.
     */
    private final LoadingCache<OverrideLimits, GeneratorSettings> settings;

    private final Overrides overrides;
    private final Optional<Sinks> sinks;
    private final MemoryAccount memory;
    private final Clock clock;
    private final MeterRegistry meters;
    private final Map<TenantId, TenantGenerator> tenants = new ConcurrentHashMap<>();

    /** When to try again for tenants whose series have no sink. */
    private final Map<TenantId, Long> failed = new ConcurrentHashMap<>();

    private final Thread ticker =
            Thread.ofPlatform().daemon().name("metrics-collector").unstarted(this::run);
    private volatile String instanceSuffix = "";
    private long configuredMillis;
    private final RateLimitedLogger warnings = new RateLimitedLogger(MetricsGenerator.class);
    private long warnedSpans;

    /** Spans of tenants that have no generator because the memory budget was used up. */
    private final Counter refusedSpans;

    private final Counter failedPushes;

    private final CountDownLatch closing = new CountDownLatch(1);

    /** Opens the sinks that receive series. */
    public interface Sinks {

        /**
         * Opens a tenant's sink; called again if the tenant returns after an idle time.
         *
         * @throws IOException if the sink cannot be opened now
         */
        SampleSink of(TenantId tenant) throws IOException;
    }

    /**
     * Creates a generator that is idle until {@link #start}.
     *
     * @param sinks empty if series are only scraped
     * @param memory the memory for all series
     */
    public MetricsGenerator(
            Config config,
            Overrides overrides,
            Optional<Sinks> sinks,
            MemoryAccount memory,
            Clock clock,
            MeterRegistry meters) {
        this.config = config.metricsGenerator();
        this.multitenant = config.multitenancyEnabled();
        this.settings =
                Caffeine.newBuilder()
                        .weakKeys()
                        .build(limits -> GeneratorSettings.of(config, limits));
        this.refusedSpans = meters.counter("tempo_metrics_generator_spans_without_memory_total");
        this.failedPushes =
                meters.counter(
                        "tempo_distributor_metrics_generator_pushes_failures_total",
                        "metrics_generator",
                        "local");
        this.overrides = overrides;
        this.sinks = sinks;
        this.memory = memory;
        this.clock = clock;
        this.meters = meters;
    }

    /**
     * Appends a text to the label {@code __metrics_gen_instance}, so that instances with the same
     * {@code instance_id} write different series. Call it before the first spans are added.
     */
    public void distinguishBy(String suffix) {
        instanceSuffix = suffix;
    }

    /**
     * Checks the configuration of processors.
     *
     * @throws IllegalArgumentException naming the invalid key
     */
    public static void check(Config config) {
        ProcessorSettings.check(config);
    }

    /** Starts the periodic collection. */
    public void start() {
        ticker.start();
    }

    /** Whether any processor is enabled for a tenant. */
    public boolean isOn(TenantId tenant) {
        return !overrides.forTenant(tenant).metricsGenerator().processors().isEmpty();
    }

    /** Whether there may be several tenants. */
    boolean isMultitenant() {
        return multitenant;
    }

    private GeneratorSettings settings(TenantId tenant) {
        return settings.get(overrides.forTenant(tenant));
    }

    /** The largest ingestion slack of any tenant: older spans are never counted. */
    public Duration longestSlack() {
        Duration longest = slack(overrides.defaults());
        for (String tenant : overrides.tenantsWithLimits()) {
            OverrideLimits limits = overrides.ofRuntimeFile(tenant);
            Duration slack = limits == null ? Duration.ZERO : slack(limits);
            longest = slack.compareTo(longest) > 0 ? slack : longest;
        }
        return longest;
    }

    private Duration slack(OverrideLimits of) {
        return settings.get(of).slack();
    }

    /** Processes the spans of a request, and keeps no reference to it. */
    public void add(TenantId tenant, SpanBatch batch) {
        Optional<TenantGenerator> generator = generator(tenant, batch.spanCount());
        while (generator.isPresent() && !generator.get().add(batch, clock.millis())) {
            // The generator was just closed for being idle.
            tenants.remove(tenant, generator.get());
            generator = generator(tenant, batch.spanCount());
        }
    }

    /** Counts spans that were skipped because the queue was full. Does not block. */
    void leaveOut(TenantId tenant, int spans) {
        failedPushes.increment();
        TenantGenerator generator = tenants.get(tenant);
        if (generator != null) {
            generator.leaveOut(spans);
        }
    }

    private Optional<TenantGenerator> generator(TenantId tenant, int spans) {
        TenantGenerator known = tenants.get(tenant);
        if (known != null || !isOn(tenant) || closing.getCount() == 0) {
            return Optional.ofNullable(known);
        }
        if (memory.limit() - memory.used() < 2 * SeriesRegistry.TENANT_BYTES) {
            refusedSpans.increment(spans);
            return Optional.empty();
        }
        long now = clock.millis();
        TenantGenerator begun =
                failed.getOrDefault(tenant, Long.MIN_VALUE) > now
                        ? null
                        : tenants.computeIfAbsent(tenant, id -> begin(id, now));
        if (begun == null) {
            TenantMetrics.withoutSink(tenant, spans, meters);
        }
        return Optional.ofNullable(begun);
    }

    /** Creates a tenant's generator; null if its sink cannot be opened now. */
    private TenantGenerator begin(TenantId tenant, long now) {
        Optional<SampleSink> sink = Optional.empty();
        if (sinks.isPresent()) {
            try {
                sink = Optional.of(sinks.get().of(tenant));
            } catch (IOException e) {
                log.error(
                        "Cannot generate metrics for tenant {}, will retry: {}",
                        tenant,
                        e.getMessage());
                failed.put(tenant, now + RETRY_MILLIS);
                return null;
            }
        }
        TenantGenerator generator =
                new TenantGenerator(
                        tenant,
                        common(tenant),
                        memory,
                        sink,
                        new TenantMetrics(tenant, meters),
                        now);
        generator.configure(settings(tenant));
        failed.remove(tenant);
        return generator;
    }

    private RegistrySettings common(TenantId tenant) {
        Map<String, String> labels = new HashMap<>(config.registry().externalLabels());
        labels.put("__metrics_gen_instance", config.instanceId() + instanceSuffix);
        if (!config.registry().injectTenantIdAs().isEmpty()) {
            labels.put(config.registry().injectTenantIdAs(), tenant.value());
        }
        return new RegistrySettings(
                labels,
                config.registry().staleDuration().toMillis(),
                config.registry().maxLabelNameLength(),
                config.registry().maxLabelValueLength(),
                multitenant);
    }

    // ---- time ----

    private void run() {
        try {
            while (!closing.await(TICK_MILLIS, TimeUnit.MILLISECONDS)) {
                tick();
            }
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    /** Runs the periodic work that is due. */
    void tick() {
        long now = clock.millis();
        boolean configure = now - configuredMillis >= CONFIGURE_MILLIS;
        if (configure) {
            configuredMillis = now;
            memoryWarning().ifPresent(warning -> warnings.warn("memory", "{}", warning));
        }
        long idleSince = now - config.registry().staleDuration().toMillis();
        tenants.forEach((tenant, generator) -> {
            try {
                if (configure) {
                    generator.configure(settings(tenant));
                }
                generator.tick(now);
                if (configure && generator.closeIfIdle(idleSince, now)) {
                    tenants.remove(tenant, generator);
                }
            } catch (RuntimeException e) {
                log.error("Collecting the generated metrics of tenant {} failed", tenant, e);
                meters.counter(
                                "tempo_metrics_generator_registry_collections_failed_total",
                                "tenant",
                                tenant.value(),
                                "error_type",
                                e.getClass().getSimpleName())
                        .increment();
            }
        });
    }

    /** Describes what the memory limit has refused since the last call. */
    Optional<String> memoryWarning() {
        List<TenantId> limited = new ArrayList<>();
        tenants.forEach((tenant, generator) -> {
            if (generator.takeMemoryLimited()) {
                limited.add(tenant);
            }
        });
        long spans = (long) refusedSpans.count() - warnedSpans;
        if (limited.isEmpty() && spans == 0) {
            return Optional.empty();
        }
        warnedSpans += spans;
        return Optional.of(
                ("The metrics-generator has reached its memory limit (%d of %d MiB used): %d"
                                + " tenants %s have series in metric_overflow, and %d spans of new"
                                + " tenants are in no metric. Raise the heap (-Xmx) or reduce the"
                                + " series; see /status/generator")
                        .formatted(
                                memory.used() >> 20,
                                memory.limit() >> 20,
                                limited.size(),
                                limited.subList(0, Math.min(3, limited.size())),
                                spans));
    }

    // ---- status ----

    /**
     * Writes a tenant's current series, if it has any.
     *
     * @param fromZero whether new counters report zero at first, so that a scraper computes correct
     *     rates
     */
    public void show(TenantId tenant, SampleSink to, boolean fromZero) {
        TenantGenerator generator = tenants.get(tenant);
        if (generator == null) {
            to.begin(clock.millis());
            to.end();
        } else {
            generator.show(to, fromZero, clock.millis());
        }
    }

    /** {@code /status/generator}: the generated metrics and the skipped spans of each tenant. */
    public StatusPage page() {
        return new StatusPage(
                "/status/generator",
                "Metrics from traces",
                () -> {
                    List<TenantStatus> all = new ArrayList<>();
                    tenants.values().forEach(generator -> all.add(generator.status()));
                    all.sort(Comparator.comparing(status -> status.tenant().value()));
                    return GeneratorStatus.of(all, memory, (long) refusedSpans.count());
                });
    }

    /** Sends the final values and marks all series stale. */
    @Override
    public void close() {
        closing.countDown();
        try {
            ticker.join();
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
        tenants.values().forEach(generator -> generator.close(clock.millis()));
    }
}
