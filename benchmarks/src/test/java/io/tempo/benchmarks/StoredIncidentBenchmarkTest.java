package io.tempo.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

final class StoredIncidentBenchmarkTest {

    @Test
    void aSavedRunGivesTheTruthOfWhatWasSent(@TempDir Path folder) throws Exception {
        MarketplaceFaultOptions troubles = new MarketplaceFaultOptions();
        troubles.outage = true;
        MarketplaceTraffic market =
                new MarketplaceTraffic(900, 200, troubles, second -> second >= 20);
        for (int tick = 0; tick < 45 * MarketplaceTraffic.TICKS_PER_SECOND; tick++) {
            market.advance();
        }
        new StoredIncidentBenchmark.Run(900, 200, troubles, 920, 900, 930).write(folder);

        MarketplaceGroundTruth replayed = StoredIncidentBenchmark.Run.read(folder).replay();

        assertThat(replayed.sums(MarketplaceGroundTruth.Sum.EXCEPTIONS_BY_TYPE, 900, 930))
                .containsKey("*auth.Error");
        for (MarketplaceGroundTruth.Sum sum : MarketplaceGroundTruth.Sum.values()) {
            assertThat(replayed.sums(sum, 900, 930))
                    .as(sum.name())
                    .isEqualTo(market.truth(MarketplaceFilter.NONE).sums(sum, 900, 930));
        }
    }
}
