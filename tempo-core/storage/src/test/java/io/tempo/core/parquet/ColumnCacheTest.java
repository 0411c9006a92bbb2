package io.tempo.core.parquet;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.parquet.ColumnCache.Kind;

import org.junit.jupiter.api.Test;

class ColumnCacheTest {

    private final Object file = new Object();

    @Test
    void keepsPartsOfAFileByKindAndNumber() {
        ColumnCache cache = new ColumnCache(1 << 20);
        cache.put(file, Kind.STRUCTURE, 1, "a", 100);
        cache.put(file, Kind.DICTIONARY, 1, "b", 100);
        assertThat(cache.get(file, Kind.STRUCTURE, 1, String.class)).isEqualTo("a");
        assertThat(cache.get(file, Kind.DICTIONARY, 1, String.class)).isEqualTo("b");
        assertThat(cache.get(file, Kind.STRUCTURE, 2, String.class)).isNull();
        assertThat(cache.get(new Object(), Kind.STRUCTURE, 1, String.class)).isNull();
        assertThat(cache.hits(Kind.STRUCTURE)).isEqualTo(1);
        assertThat(cache.misses(Kind.STRUCTURE)).isEqualTo(2);
        assertThat(cache.misses(Kind.DICTIONARY)).isZero();
    }

    @Test
    void aPartIsMeasuredAsSoonAsItIsKept() {
        for (int i = 0; i < 1000; i++) {
            ColumnCache cache = new ColumnCache(10_000);
            cache.put(file, Kind.TRACE_IDS, 1, "x", 1000);
            assertThat(cache.bytes()).isBetween(1000L, 2000L);
        }
    }

    @Test
    void staysWithinItsBytes() {
        ColumnCache cache = new ColumnCache(100_000);
        for (int i = 0; i < 1000; i++) {
            cache.put(file, Kind.TRACE_IDS, i, "x", 1000);
        }
        assertThat(cache.bytes()).isBetween(1000L, 100_000L);
        assertThat(cache.evictions(Kind.TRACE_IDS)).isGreaterThan(900);
        assertThat(cache.maxBytes()).isEqualTo(100_000);
    }

    @Test
    void doesNotKeepWhatIsTooLarge() {
        ColumnCache cache = new ColumnCache(1000);
        cache.put(file, Kind.DICTIONARY, 1, "x", 1000);
        assertThat(cache.get(file, Kind.DICTIONARY, 1, String.class)).isNull();
        ColumnCache nothing = new ColumnCache(0);
        nothing.put(file, Kind.DICTIONARY, 1, "x", 0);
        assertThat(nothing.get(file, Kind.DICTIONARY, 1, String.class)).isNull();
    }

    @Test
    void scansDoNotEvictWhatIsKnownOfSplitTraces() {
        ColumnCache cache = new ColumnCache(100_000);
        cache.put(this, ColumnCache.Kind.SHARED_TRACES, 0, "shared", 5_000);
        cache.put(this, ColumnCache.Kind.TRACE_FINGERPRINTS, 0, "fingerprints", 30_000);
        for (int read = 0; read < 500; read++) {
            cache.put(this, ColumnCache.Kind.STRUCTURE, read % 50, "structure", 5_000);
            assertThat(cache.bytes()).isLessThanOrEqualTo(100_000);
        }
        assertThat(cache.evictions(ColumnCache.Kind.TRACE_FINGERPRINTS)).isZero();

        cache.resize(10_000);

        assertThat(cache.bytes()).isLessThanOrEqualTo(10_000);
        assertThat(cache.evictions(ColumnCache.Kind.SHARED_TRACES)).isZero();
    }
}
