package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;

class SoftHeapLimitTest {

    private long used;
    private long live;
    private final List<Long> collectedAt = new ArrayList<>();
    private SoftHeapLimit limit = new SoftHeapLimit(1000, 200, () -> used, this::collect);

    private void collect() {
        collectedAt.add(used);
        used = Math.min(used, live);
    }

    private void promote(int bytes) {
        for (int i = 0; i < bytes; i++) {
            used++;
            limit.check();
        }
    }

    @Test
    void garbageIsCollectedWhenAThirdIsUsed() {
        live = 100;
        promote(1200);
        assertThat(collectedAt).containsExactly(330L, 330L, 330L, 330L);
    }

    @Test
    void liveDataMayTakeAllOfTheHeapForFewCollections() {
        live = 1000;
        promote(1000);
        assertThat(collectedAt).containsExactly(330L, 470L, 611L, 795L);
    }

    @Test
    void theLimitIsBackWhenTheJvmHasCollectedByItself() {
        live = 1000;
        promote(1000);
        collectedAt.clear();
        used = 100;
        promote(300);
        assertThat(collectedAt).containsExactly(330L);
    }

    @Test
    void mostOfALargeHeapIsUsedOnlyForLiveData() {
        limit = new SoftHeapLimit(100_000, 100, () -> used, this::collect);
        live = 100;
        promote(600);
        assertThat(collectedAt).containsExactly(311L, 311L);
        live = 100_000;
        promote(99_000);
        assertThat(collectedAt).hasSizeLessThan(30);
    }
}
