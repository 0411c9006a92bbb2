package io.tempo.core.parquet;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.Policy;
import com.github.benmanes.caffeine.cache.RemovalCause;

import io.tempo.core.parquet.schema.ParquetSchema;

import org.apache.parquet.format.SchemaElement;

import java.time.Duration;
import java.util.List;
import java.util.OptionalLong;
import java.util.concurrent.atomic.AtomicLong;
import java.util.concurrent.atomic.LongAdder;
import java.util.stream.IntStream;

/**
 * Caches decoded parts of a process's open Parquet files within one size limit, and keeps the most
 * used. Queries need these parts repeatedly, and they cost more to decode than the rest: a trace
 * lookup needs a chunk's whole dictionary for a few values, every search needs to know which spans
 * belong to which trace, and every metrics query needs their start times.
 *
 * <p>Entries are immutable and belong to one opened file, by identity: a file that is opened again
 * starts with none. Thread-safe.
 */
public final class ColumnCache {

    /** The kinds of cached data. */
    public enum Kind {
        DICTIONARY("parquet-dictionary"),
        OFFSET_INDEX("parquet-offset-idx"),
        COLUMN_INDEX("parquet-column-idx"),
        BLOOM_HEADER("parquet-bloom-header"),
        STRUCTURE("parquet-structure"),
        START_TIMES("parquet-start-times"),
        TRACE_IDS("parquet-trace-ids"),

        /** Columns such as {@code span:callTarget}, which each query of a UI page would compute again. */
        COMPUTED("parquet-computed-columns"),

        /** Four bytes of each trace id of a row group. */
        TRACE_FINGERPRINTS("parquet-trace-fingerprints", 1),

        /** The traces that a block shares with others. */
        SHARED_TRACES("parquet-shared-traces", 0),

        /** The rows that pages count, and the traces that their filters find. */
        TRACE_ROWS("parquet-trace-rows", 1),
        /** The sums of the rows of a block. */
        FACTS("parquet-census", 1),

        /**
         * The columns and span facts of a few scattered rows, such as one customer's. These lie in
         * nearly every page, so each request would decompress whole columns again.
         */
        SELECTED_ROWS("parquet-selected-rows", SELECTION_TIER),
        FILE("parquet-file");

        private final String role;

        /**
         * The priority tier. A lower tier has the first claim to the cache, so scans do not evict
         * it.
         */
        private final int tier;

        Kind(String role) {
            this(role, TIERS - 1);
        }

        Kind(String role, int tier) {
            this.role = role;
            this.tier = tier;
        }

        /** Name in metrics, in the manner of the roles of {@code cache.caches}. */
        public String role() {
            return role;
        }
    }

    /** Stands for a file whose parts are dropped once nobody keeps it open. */
    public interface Owner {
        boolean isOpen();
    }

    /** Larger entries are never cached, whatever the cache's limit is. */
    private static final int MAX_PART_BYTES = 1 << 28;

    private static final int OVERHEAD_BYTES = 128;

    private static final int MAX_SCHEMAS = 64;
    private static final int SELECTION_TIER = 2;
    private static final int TIERS = 4;

    /** One selection takes at most the cache's limit divided by this. */
    private static final int SELECTION_DIVISOR = 32;

    /** For each tier but the last, its share of the bytes that lower tiers leave. */
    private static final double[] TIER_SHARES = {0.8, 0.8, 0.6};

    /** How long these tiers keep an unused entry. */
    private static final Duration CLAIM = Duration.ofMinutes(15);

    /** How long an unused selection is kept. It is short, since a full tier would prefer it to the next customer's rows. */
    private static final Duration SELECTION_CLAIM = Duration.ofMinutes(3);

    private volatile long maxBytes;
    private final List<Cache<Key, Part>> tiers;

    /** Bytes of the selections for which the last tier has not made room yet. */
    private final AtomicLong undividedBytes = new AtomicLong();
    /** Schemas; those that were used last. The files of one store have one of very few. */
    private final Cache<Object, Object> schemas =
            Caffeine.newBuilder().maximumSize(MAX_SCHEMAS).build();

    private final LongAdder[] hits = counters();
    private final LongAdder[] misses = counters();
    private final LongAdder[] evictions = counters();

    /**
     * @param file stands for an open file, by identity
     * @param part which part of the kind within the file: a number, or a value with {@code equals}
     */
    private record Key(Object file, Kind kind, Object part) {}

    private record Part(Object content, int bytes) {}

    /**
     * @param maxBytes about how much heap to use; 0 keeps nothing
     */
    public ColumnCache(long maxBytes) {
        this.maxBytes = maxBytes;
        this.tiers = IntStream.range(0, TIERS).mapToObj(this::newTier).toList();
    }

    private Cache<Key, Part> newTier(int tier) {
        Caffeine<Object, Object> builder = Caffeine.newBuilder();
        Duration claim = tier == SELECTION_TIER ? SELECTION_CLAIM : CLAIM;
        return (tier < TIERS - 1 ? builder.expireAfterAccess(claim) : builder)
                .maximumWeight(maxBytes)
                .weigher((Key key, Part part) -> part.bytes())
                .evictionListener(
                        (Key key, Part part, RemovalCause cause) ->
                                evictions[key.kind.ordinal()].increment())
                .build();
    }

    private static LongAdder[] counters() {
        LongAdder[] counters = new LongAdder[Kind.values().length];
        for (int i = 0; i < counters.length; i++) {
            counters[i] = new LongAdder();
        }
        return counters;
    }

    /**
     * The schema of a footer. Files with equal elements share it: parsing is a third of opening.
     */
    ParquetSchema schema(List<SchemaElement> elements) throws MalformedException {
        ParquetSchema schema = shared(elements, ParquetSchema.class);
        if (schema == null) {
            schema = SchemaElements.parse(elements);
            share(elements, schema);
        }
        return schema;
    }

    /**
     * Returns the object that was {@linkplain #share shared} under an equal key; null if it has
     * been evicted.
     */
    public <T> T shared(Object key, Class<T> type) {
        return type.cast(schemas.getIfPresent(key));
    }

    /**
     * Lets files share something that follows from their schema.
     *
     * @param key the values that determine the object, compared with {@code equals}
     * @param schema immutable
     */
    public void share(Object key, Object schema) {
        schemas.put(key, schema);
    }

    /** Returns a cached entry; null if there is none. */
    <T> T get(Object file, Kind kind, Object part, Class<T> type) {
        Part kept = tiers.get(kind.tier).getIfPresent(new Key(file, kind, part));
        (kept != null ? hits : misses)[kind.ordinal()].increment();
        return kept == null ? null : type.cast(kept.content());
    }

    /**
     * Caches an entry.
     *
     * @param bytes heap that it takes, or will take once what it computes when asked is there
     */
    void put(Object file, Kind kind, Object part, Object content, long bytes) {
        long weight = bytes + OVERHEAD_BYTES;
        long limit = kind.tier == SELECTION_TIER ? maxBytes / SELECTION_DIVISOR : maxBytes;
        if (weight <= Math.min(MAX_PART_BYTES, limit)) {
            Key key = new Key(file, kind, part);
            tiers.get(kind.tier).put(key, new Part(content, (int) weight));
            // A job may outlast its block, whose spans must not return after dropClosed.
            if ((kind.tier == SELECTION_TIER || kind == Kind.COMPUTED) && isClosed(file)) {
                tiers.get(kind.tier).invalidate(key);
            }
            // Dividing costs more than decoding a small selection, of which a query has thousands.
            if (kind.tier < SELECTION_TIER
                    || (kind.tier == SELECTION_TIER && undividedBytes.addAndGet(weight) > limit / 8)) {
                divide();
            }
        }
    }

    private static boolean isClosed(Object file) {
        return file instanceof Owner owner && !owner.isOpen();
    }
    /** Drops the parts of files whose {@link Owner} has closed them. Visits all parts. */
    public void dropClosed() {
        for (Cache<Key, Part> tier : tiers) {
            tier.asMap().keySet().removeIf(key -> isClosed(key.file));
        }
        divide();
    }

    /** Returns the cache hits for a kind of entry. */
    public long hits(Kind kind) {
        return hits[kind.ordinal()].sum();
    }

    /** Returns the cache misses for a kind of entry. */
    public long misses(Kind kind) {
        return misses[kind.ordinal()].sum();
    }

    /** Returns the evictions of a kind of entry. */
    public long evictions(Kind kind) {
        return evictions[kind.ordinal()].sum();
    }

    /** Heap bytes that all kinds take now. */
    public long bytes() {
        return tiers.stream().mapToLong(ColumnCache::bytes).sum();
    }

    private static long bytes(Cache<Key, Part> parts) {
        // Parts are weighed some time after they came, unless the cache is asked to do it now.
        parts.cleanUp();
        return parts.policy()
                .eviction()
                .map(Policy.Eviction::weightedSize)
                .orElseGet(OptionalLong::empty)
                .orElse(0);
    }

    /** Sets the limit of {@link #bytes}, and evicts what exceeds it. */
    public void resize(long bytes) {
        maxBytes = bytes;
        divide();
    }

    private synchronized void divide() {
        undividedBytes.set(0);
        long left = maxBytes;
        for (int i = 0; i < TIERS - 1; i++) {
            Cache<Key, Part> tier = tiers.get(i);
            tier.policy().eviction().orElseThrow().setMaximum((long) (TIER_SHARES[i] * left));
            left = Math.max(0, left - bytes(tier));
        }
        tiers.getLast().policy().eviction().orElseThrow().setMaximum(left);
    }

    /** The limit of {@link #bytes}. */
    public long maxBytes() {
        return maxBytes;
    }
}
