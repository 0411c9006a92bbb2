package io.tempo.core.columns;

import static org.assertj.core.api.Assertions.assertThat;

import net.jqwik.api.ForAll;
import net.jqwik.api.Property;

import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;

final class TraceIdTableProperties {

    @Property(tries = 30)
    void itNumbersIdsAsAMapDoesWhileItGrowsAndShrinks(@ForAll long seed) {
        Random random = new Random(seed);
        TraceIdTable table = new TraceIdTable(random.nextInt(40));
        Map<List<Long>, Integer> numbers = new LinkedHashMap<>();
        for (int round = 0; round < 10; round++) {
            for (int left = random.nextInt(1 << random.nextInt(12)); left > 0; left--) {
                // Few values, so that IDs repeat, share a half, or are zero.
                long high = random.nextLong(-20, 20);
                long low = random.nextLong(-20, 20);
                List<Long> id = List.of(high, low);
                assertThat(table.find(high, low)).isEqualTo(numbers.getOrDefault(id, -1));
                numbers.putIfAbsent(id, numbers.size());
                assertThat(table.add(high, low)).isEqualTo(numbers.get(id));
            }

            Map<List<Long>, Integer> kept = new LinkedHashMap<>();
            int oneIn = 1 << random.nextInt(8);
            for (Map.Entry<List<Long>, Integer> entry : numbers.entrySet()) {
                if (random.nextInt(oneIn) == 0) {
                    table.move(entry.getValue(), kept.size());
                    kept.put(entry.getKey(), kept.size());
                }
            }
            table.truncate(kept.size());

            for (List<Long> id : numbers.keySet()) {
                assertThat(table.find(id.get(0), id.get(1))).isEqualTo(kept.getOrDefault(id, -1));
            }
            assertThat(table.size()).isEqualTo(kept.size());
            assertThat(table.capacity()).isBetween(kept.size(), Math.max(32, 8 * kept.size()));
            numbers = kept;
        }
    }
}
