package io.tempo.cost;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.ChildJvm;
import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;

/** Shows that the budgets catch the {@link Regressions}. */
@FullSuite
class RegressionsTest {

    private static List<String> violations;

    @BeforeAll
    static void measure(@TempDir Path folder) throws IOException {
        try (ChildJvm jvm = Measurement.start(Measurement.Plan.REGRESSIONS, folder)) {
            violations =
                    new Budgets(Measurement.await(jvm, folder))
                            .violations(Figures.read(folder.resolve(Measurement.REGRESSED_COSTS)));
        }
    }

    @Test
    void aDoubledReadIsCaught() {
        assertThat(violations)
                .anyMatch(line -> line.contains("first: reads rose"))
                .anyMatch(line -> line.contains("first: readBytes rose"))
                .noneMatch(line -> line.contains("jobs rose"));
    }

    @Test
    void anExtraAllocationPerSpanIsCaught() {
        assertThat(violations)
                .anyMatch(
                        line -> line.contains("narrow spans, ingest: allocatedBytesPerSpan rose"));
    }
}
