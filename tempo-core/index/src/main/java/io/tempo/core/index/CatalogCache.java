package io.tempo.core.index;

import io.tempo.core.index.file.Cacheable;
import io.tempo.core.index.file.IndexCache;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.tasks.RateLimitedLogger;

import java.io.IOException;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.function.LongSupplier;

/**
 * The published catalogs of tenants. A catalog is read in the background, and the previous one
 * stays in use while that hangs or fails. An old catalog changes no result: the block list decides
 * which blocks a query reads, and a block whose index is gone is scanned. Thread-safe.
 */
final class CatalogCache {

    /** The name of a catalog's item in the {@link IndexCache}. */
    private static final String ITEM = "catalog";

    private static final Duration LIFETIME = Duration.ofSeconds(15);

    /**
     * A query that can use an older catalog, or none, waits for a new one only until its read has
     * taken this long. So a slow bucket delays only the first queries.
     */
    private static final Duration OPTIONAL_WAIT = Duration.ofSeconds(2);

    private final ObjectStore objects;
    private final IndexCache cache;
    private final LongSupplier nanoTime;
    private final RateLimitedLogger warnings = new RateLimitedLogger(CatalogCache.class);
    private final Map<String, Refresh> running = new HashMap<>();

    /**
     * The outcome of the last read.
     *
     * @param isKnown false if no read has succeeded yet
     */
    private record Entry(IndexCatalog catalog, boolean isKnown, long readNanos)
            implements Cacheable {
        @Override
        public long memoryBytes() {
            return catalog.memoryBytes();
        }
    }

    private record Refresh(CompletableFuture<IndexCatalog> result, long beganNanos) {}

    CatalogCache(ObjectStore objects, IndexCache cache, LongSupplier nanoTime) {
        this.objects = objects;
        this.cache = cache;
        this.nanoTime = nanoTime;
    }

    /**
     * Returns a catalog, or an empty one if there is none.
     *
     * @param key of the catalog in the store
     * @param isNeeded whether to wait for as long as the read takes if there is no previous catalog
     */
    IndexCatalog get(String tenant, String key, boolean isNeeded) {
        Entry previous = cache.find(key, ITEM, Entry.class);
        if (previous != null && nanoTime.getAsLong() - previous.readNanos < LIFETIME.toNanos()) {
            return previous.catalog;
        }
        Entry fallback = previous == null ? new Entry(IndexCatalog.EMPTY, false, 0) : previous;
        Refresh refresh = refresh(tenant, key, fallback);
        try {
            return isNeeded && !fallback.isKnown
                    ? refresh.result.get()
                    : refresh.result.get(
                            refresh.beganNanos + OPTIONAL_WAIT.toNanos() - nanoTime.getAsLong(),
                            TimeUnit.NANOSECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            return fallback.catalog;
        } catch (TimeoutException stillReading) {
            return fallback.catalog;
        } catch (ExecutionException e) {
            throw new IllegalStateException("reading " + key + " failed", e.getCause());
        }
    }

    /** Makes the next {@link #get} read the catalog, since this process has changed it. */
    synchronized void invalidate(String key) {
        running.remove(key);
        cache.forget(key, ITEM);
    }

    private Refresh refresh(String tenant, String key, Entry previous) {
        Refresh refresh = new Refresh(new CompletableFuture<>(), nanoTime.getAsLong());
        synchronized (this) {
            Refresh earlier = running.putIfAbsent(key, refresh);
            if (earlier != null) {
                return earlier;
            }
        }
        var _ =
                CompletableFuture.supplyAsync(
                                () -> read(tenant, key, previous), Thread::startVirtualThread)
                        .whenComplete((entry, failure) -> finish(key, refresh, entry, failure));
        return refresh;
    }

    private synchronized void finish(String key, Refresh refresh, Entry entry, Throwable failure) {
        boolean isCurrent = running.remove(key, refresh);
        if (failure != null) {
            refresh.result.completeExceptionally(failure);
            return;
        }
        if (isCurrent) {
            cache.put(key, ITEM, entry);
        }
        refresh.result.complete(entry.catalog);
    }

    /** Reads a catalog from the store, bypassing the cache; empty if there is none. */
    IndexCatalog read(String tenant, String key) throws IOException {
        try {
            return IndexCatalog.decode(tenant, objects.get(key));
        } catch (NoSuchObjectException noIndexFiles) {
            return IndexCatalog.EMPTY;
        }
    }

    private Entry read(String tenant, String key, Entry previous) {
        try {
            return new Entry(read(tenant, key), true, nanoTime.getAsLong());
        } catch (IOException e) {
            warnings.warn(
                    ITEM,
                    "reading {} failed, so queries {}: {}",
                    key,
                    previous.isKnown ? "use the previous catalog" : "scan the blocks",
                    e.getMessage());
            return new Entry(previous.catalog, previous.isKnown, nanoTime.getAsLong());
        }
    }
}
