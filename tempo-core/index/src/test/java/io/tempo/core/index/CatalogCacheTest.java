package io.tempo.core.index;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.util.concurrent.Uninterruptibles;

import io.tempo.core.index.file.IndexCache;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.testing.Eventually;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;

import java.io.IOException;
import java.lang.reflect.Proxy;
import java.time.Duration;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.Callable;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicLong;

@Timeout(300)
final class CatalogCacheTest {

    private static final String KEY = "@index/shop/catalog";
    private static final IndexCatalog FIRST = catalogOf(new UUID(1, 1));
    private static final IndexCatalog SECOND = catalogOf(new UUID(2, 2));

    private final AtomicLong nanos = new AtomicLong();
    private final AtomicInteger reads = new AtomicInteger();
    private final CountDownLatch release = new CountDownLatch(1);
    private volatile Callable<byte[]> store = FIRST::encode;
    private final CatalogCache catalogs =
            new CatalogCache(objects(), new IndexCache(1 << 20), nanos::get);

    private static IndexCatalog catalogOf(UUID block) {
        return IndexCatalog.of(
                List.of(new IndexEntry(IndexStore.blockKey("shop", block), 7, List.of(block))));
    }

    private ObjectStore objects() {
        return (ObjectStore)
                Proxy.newProxyInstance(
                        ObjectStore.class.getClassLoader(),
                        new Class<?>[] {ObjectStore.class},
                        (_, _, _) -> {
                            Callable<byte[]> current = store;
                            reads.incrementAndGet();
                            return current.call();
                        });
    }

    private void hangsBefore(IndexCatalog catalog) {
        store =
                () -> {
                    Uninterruptibles.awaitUninterruptibly(release);
                    return catalog.encode();
                };
    }

    private IndexCatalog aMinuteLater() {
        nanos.addAndGet(Duration.ofMinutes(1).toNanos());
        return catalogs.get("shop", KEY, true);
    }

    @AfterEach
    void endReads() {
        release.countDown();
    }

    @Test
    void thePreviousCatalogIsUsedWhileOneReadHangs() {
        assertThat(aMinuteLater()).isEqualTo(FIRST);
        hangsBefore(SECOND);

        assertThat(aMinuteLater()).isEqualTo(FIRST);
        assertThat(aMinuteLater()).isEqualTo(FIRST);
        Eventually.until("the read has begun", () -> reads.get() > 1);
        assertThat(reads).hasValue(2);

        release.countDown();
        Eventually.until("it is replaced", () -> catalogs.get("shop", KEY, true).equals(SECOND));
    }

    @Test
    void thePreviousCatalogOutlastsFailedReads() {
        assertThat(aMinuteLater()).isEqualTo(FIRST);
        store =
                () -> {
                    throw new IOException("timed out");
                };

        Eventually.until(
                "several reads have failed",
                () -> {
                    assertThat(aMinuteLater()).isEqualTo(FIRST);
                    return reads.get() > 3;
                });
    }

    @Test
    void withoutAPreviousCatalogOnlyAQueryThatNeedsOneWaits() {
        hangsBefore(FIRST);
        CompletableFuture<IndexCatalog> needed =
                CompletableFuture.supplyAsync(this::aMinuteLater, Thread::startVirtualThread);
        Eventually.until("the read has begun", () -> reads.get() == 1);

        assertThat(catalogs.get("shop", KEY, false)).isEqualTo(IndexCatalog.EMPTY);

        release.countDown();
        assertThat(needed.join()).isEqualTo(FIRST);
    }

    @Test
    void aReadThatBeganBeforeAChangeIsNotKept() {
        hangsBefore(FIRST);
        CompletableFuture<IndexCatalog> early =
                CompletableFuture.supplyAsync(this::aMinuteLater, Thread::startVirtualThread);
        Eventually.until("the read has begun", () -> reads.get() == 1);
        store = SECOND::encode;
        catalogs.invalidate(KEY);

        release.countDown();
        assertThat(early.join()).isEqualTo(FIRST);

        assertThat(catalogs.get("shop", KEY, true)).isEqualTo(SECOND);
    }
}
