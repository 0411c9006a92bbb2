package io.tempo.core.storage.blocks;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import io.micrometer.core.instrument.MeterRegistry;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.util.Objects;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/**
 * What was read of objects, kept within a number of bytes. Whoever asks first reads; those who ask
 * for the same meanwhile wait for that, and nobody else does: no lock is held while something is
 * read. Failures are not kept. Thread-safe.
 */
public final class SharedReads<K, V> {

    private final Cache<K, Read> reads;

    /**
     * @param maxBytes weight of all that is kept
     * @param weigher bytes that a value takes
     */
    public SharedReads(long maxBytes, ToIntFunction<V> weigher) {
        this.reads =
                Caffeine.newBuilder()
                        .maximumWeight(maxBytes)
                        .weigher((K key, Read read) -> read.weight(weigher))
                        .recordStats()
                        .build();
    }

    /** One reading of a value, by the first thread that runs it. */
    private final class Read extends FutureTask<V> {
        private final K key;
        private volatile boolean interrupted;

        Read(K key, Callable<V> read) {
            super(read);
            this.key = key;
        }

        /** What is being read weighs nothing, and so is not evicted. */
        int weight(ToIntFunction<V> weigher) {
            return state() == State.SUCCESS ? weigher.applyAsInt(resultNow()) : 0;
        }

        @Override
        protected void setException(Throwable failure) {
            // Before those who wait learn of it, so that they do not find it again.
            interrupted = Thread.currentThread().isInterrupted();
            reads.asMap().remove(key, this);
            super.setException(failure);
        }

        @Override
        protected void done() {
            // Weighed anew; nothing happens if it was forgotten meanwhile, or has failed.
            reads.asMap().replace(key, this, this);
        }
    }

    /**
     * What is kept under a key, or else what {@code read} gives.
     *
     * @param read blocks; throws {@link IOException} or what is unchecked
     * @throws InterruptedIOException if this thread is interrupted while another one reads
     */
    public V get(K key, Callable<V> read) throws IOException {
        while (true) {
            Read shared = reads.get(key, k -> new Read(k, read));
            // Does nothing if another thread has begun.
            shared.run();
            try {
                return shared.get();
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new InterruptedIOException("interrupted");
            } catch (ExecutionException e) {
                // That somebody else was told to stop is no answer for this thread.
                if (!shared.interrupted || Thread.currentThread().isInterrupted()) {
                    throw failure(e.getCause());
                }
            }
        }
    }

    /** Keeps a value in place of the key's previous one, which is found until then. */
    public void put(K key, V value) {
        Read known = new Read(key, () -> value);
        known.run();
        reads.put(key, known);
    }

    /** What is kept under a key; null if nothing is, or it is still being read. */
    public V find(K key) {
        Read shared = reads.policy().getIfPresentQuietly(key);
        return shared != null && shared.state() == Future.State.SUCCESS ? shared.resultNow() : null;
    }

    /** The values that are kept now. */
    public Stream<V> values() {
        return reads.asMap().keySet().stream().map(this::find).filter(Objects::nonNull);
    }

    private static IOException failure(Throwable cause) {
        return switch (cause) {
            case IOException io -> io;
            case RuntimeException runtime -> throw runtime;
            case Error error -> throw error;
            case Throwable other -> new IOException(other);
        };
    }

    /** Sets the weight of all that is kept, and evicts what exceeds it. */
    public void resize(long maxBytes) {
        reads.policy().eviction().orElseThrow().setMaximum(maxBytes);
    }

    /** Forgets what is kept under some keys; what is being read of them will not be kept. */
    public void forget(Predicate<K> keys) {
        reads.asMap().keySet().removeIf(keys);
    }

    public void forget(K key) {
        reads.invalidate(key);
    }

    void forgetAll() {
        reads.invalidateAll();
    }

    /** Measures the cache under a role of {@code tempodb_cache_requests_total}. */
    public void bind(MeterRegistry registry, String role) {
        bind(new CacheMetrics(registry), role);
    }

    /** Measures the cache. */
    void bind(CacheMetrics metrics, String role) {
        metrics.bind(role, reads);
    }
}
