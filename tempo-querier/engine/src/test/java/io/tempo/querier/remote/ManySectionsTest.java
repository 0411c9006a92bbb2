package io.tempo.querier.remote;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TenantId;
import io.tempo.querier.frontend.FrontendKit;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.UUID;
import java.util.stream.IntStream;

/** Jobs stay small, and answers exact, however many sections have become blocks. */
final class ManySectionsTest extends LiveStoresFixture {

    private static final int DAY_OF_100_PARTITIONS = 100 * 24 * 12;
    private static final int MAX_JOB_BYTES = 2_000;

    @Test
    void onlyTheBlocksThatALiveStoreHoldsAreNamed() throws Exception {
        TestLiveStore a = full("a", "zone-a");
        ownedBy(a, full("b", "zone-b"));
        querier(settings("zone-a", LONG, LONG), MAX_JOB_BYTES);
        kit.list(0);
        BlockMeta merged = kit.blocks.blocks(TenantId.SINGLE_TENANT).live().getFirst();
        kit.blocks.add(
                TenantId.SINGLE_TENANT,
                merged.withReplaces(
                        IntStream.range(0, DAY_OF_100_PARTITIONS)
                                .mapToObj(i -> new UUID(7, i))
                                .toList()));
        kit.list(4);
        a.forget(FrontendKit.id(4));
        assertComplete();

        a.asked.set(0);
        kit.metricsJobs();
        assertThat(a.asked).as("once its sections are known").hasValue(PARTITIONS);

        // The other zone still holds a stored section that the jobs do not name.
        a.lag = Duration.ofMinutes(1);
        assertComplete();
    }
}
