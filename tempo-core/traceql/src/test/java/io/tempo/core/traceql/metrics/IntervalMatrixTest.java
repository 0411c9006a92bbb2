package io.tempo.core.traceql.metrics;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

final class IntervalMatrixTest {

    @Test
    void growsToItsMemoryLimitWithFewCopies() {
        int rows = 30_000;
        MetricsRequest request =
                new MetricsRequest(TimeAxis.range(1, 2, 1), false, 0, (long) rows * Double.BYTES);
        IntervalMatrix grid = new IntervalMatrix(1, 0, new SeriesMemory(request, 1, _ -> {}));

        int copies = 0;
        for (int row = 1; row <= rows; row++) {
            int before = grid.cells.length;
            grid.grow(row);
            copies += grid.cells.length == before ? 0 : 1;
        }

        assertThat(copies).isLessThan(50);
        assertThatThrownBy(() -> grid.grow(rows + 1)).isInstanceOf(SeriesLimitException.class);
    }
}
