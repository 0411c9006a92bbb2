package io.tempo.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Path;

final class SettledIncidentTest {

    @Test
    void aSavedRunGivesTheTruthOfWhatWasSent(@TempDir Path folder) throws Exception {
        MarketTroubles troubles = new MarketTroubles();
        troubles.outage = true;
        Marketplace market = new Marketplace(900, 200, troubles, second -> second >= 20);
        for (int tick = 0; tick < 45 * Marketplace.TICKS_PER_SECOND; tick++) {
            market.advance();
        }
        new SettledIncident.Run(900, 200, troubles, 920, 900, 930).write(folder);

        MarketTruth replayed = SettledIncident.Run.read(folder).replay();

        assertThat(replayed.sums(MarketTruth.Sum.EXCEPTIONS_BY_TYPE, 900, 930))
                .containsKey("*auth.Error");
        for (MarketTruth.Sum sum : MarketTruth.Sum.values()) {
            assertThat(replayed.sums(sum, 900, 930))
                    .as(sum.name())
                    .isEqualTo(market.truth(MarketFilter.NONE).sums(sum, 900, 930));
        }
    }
}
