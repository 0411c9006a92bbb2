package io.tempo.core.overrides.stored;

import io.micrometer.core.instrument.Counter;
import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.config.loader.UserLimits;
import io.tempo.core.config.schema.Section;
import io.tempo.core.model.TenantId;
import io.tempo.core.overrides.Overrides;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledExecutorService;
import java.util.concurrent.TimeUnit;

/**
 * Polls the stored limits of tenants and applies them to the {@link Overrides} of this process. If
 * a document cannot be read, its previous content stays in effect. Thread-safe.
 */
public final class StoredOverrides implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(StoredOverrides.class);

    private final OverridesStore store;
    private final Overrides overrides;
    private final Section defaults;
    private final Counter failures;
    private final Map<TenantId, UserLimits> limits = new ConcurrentHashMap<>();

    /**
     * Held from reading a document until it is in {@link #limits}, so an older document never
     * replaces a newer one.
     */
    private final Object lock = new Object();

    private final ScheduledExecutorService poller =
            Executors.newSingleThreadScheduledExecutor(
                    Thread.ofVirtual().name("overrides-poll").factory());

    /**
     * Reads nothing before {@link #start}. Closes the store when it is closed.
     *
     * @param defaults {@code overrides.defaults} by key
     */
    public StoredOverrides(
            OverridesStore store, Overrides overrides, Section defaults, MeterRegistry metrics) {
        this.store = store;
        this.overrides = overrides;
        this.defaults = defaults;
        this.failures =
                metrics.counter("tempo_overrides_user_configurable_overrides_reload_failed_total");
    }

    /**
     * Reads all documents, and then again at an interval unless that is zero.
     *
     * @throws IOException if the store cannot be listed
     */
    public void start(Duration interval) throws IOException {
        poll();
        if (interval.isPositive()) {
            long nanos = interval.toNanos();
            var _ =
                    poller.scheduleWithFixedDelay(
                            this::tryPoll, nanos, nanos, TimeUnit.NANOSECONDS);
        }
    }

    private void tryPoll() {
        try {
            poll();
        } catch (IOException | RuntimeException e) {
            failed("all tenants", e);
        }
    }

    void poll() throws IOException {
        Set<TenantId> tenants = store.tenants();
        tenants.addAll(limits.keySet());
        for (TenantId tenant : tenants) {
            try {
                synchronized (lock) {
                    set(tenant, store.read(tenant).limits());
                }
            } catch (IOException | IllegalArgumentException e) {
                failed("tenant " + tenant, e);
            }
        }
        apply();
    }

    private void failed(String whose, Exception e) {
        if (!poller.isShutdown()) {
            failures.increment();
            LOG.warn(
                    "Cannot read the stored overrides of {}, keeping the previous limits: {}",
                    whose,
                    e.getMessage());
        }
    }

    private void set(TenantId tenant, Optional<UserLimits> document) {
        limits.compute(tenant, (_, _) -> document.orElse(null));
    }

    private void apply() {
        synchronized (lock) {
            overrides.overlay(limits, defaults);
        }
    }

    OverridesStore.Stored read(TenantId tenant) throws IOException {
        return store.read(tenant);
    }

    /** As {@link OverridesStore#write}; the change is in effect in this process on return. */
    String write(TenantId tenant, OverridesStore.Stored before, Optional<UserLimits> document)
            throws IOException {
        synchronized (lock) {
            String etag = store.write(tenant, before, document);
            set(tenant, document);
            apply();
            return etag;
        }
    }

    /** The limits that a tenant would have with a document. */
    Section merged(TenantId tenant, UserLimits document) {
        return document.over(overrides.runtimeEntry(tenant).orElse(defaults));
    }

    /** The keys of a document that the runtime file sets for a tenant. */
    List<String> setByRuntimeFile(TenantId tenant) {
        return overrides.runtimeEntry(tenant).map(UserLimits::writtenIn).orElse(List.of());
    }

    /** The documents that are in effect; a read-only view. */
    public Map<TenantId, UserLimits> documents() {
        return Collections.unmodifiableMap(limits);
    }

    @Override
    public void close() {
        poller.shutdownNow();
        store.close();
    }
}
