package io.tempo.core.split;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.parquet.ReadThrottle;

import org.junit.jupiter.api.Test;

import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;

final class PartReadsTest {

    @Test
    void noPartWaitsForMemoryAfterTheGateHasRefusedOne() {
        RuntimeException revoked = new IllegalStateException("another job needs the memory");
        AtomicInteger requests = new AtomicInteger();
        ParallelFragmentReads reads =
                new ParallelFragmentReads(
                        new ReadThrottle() {
                            @Override
                            public void beforeRead(long bytes) {
                                if (bytes > 0 && requests.incrementAndGet() == 1) {
                                    throw revoked;
                                }
                            }

                            @Override
                            public void afterRead() {}
                        });

        assertThatThrownBy(() -> reads.round(List.of(1L, 2L, 3L), reads::beforeRead))
                .isSameAs(revoked);
        assertThat(requests).hasValue(1);
    }
}
