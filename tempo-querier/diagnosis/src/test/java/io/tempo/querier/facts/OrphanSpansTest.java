package io.tempo.querier.facts;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.List;

final class OrphanSpansTest {
    /** One job lists the slices of a segment, or the blocks of a partition, one after another. */
    @Test
    void traceMayHaveErrorsOnlyInALaterSourceOfOneJob() {
        long trace = 7;
        FactResult.Builder job = new FactResult.Builder();
        for (int hasErrors : List.of(0, 1)) {
            job.list
                    .addRow()
                    .set(ListOrphans.KEY, trace)
                    .set(ListOrphans.PARENT_ID, 1)
                    .set(ListOrphans.HAS_ERRORS, hasErrors);
        }

        OrphanSpans orphans = OrphanSpans.of(List.of(job.build().list()));

        assertThat(orphans.traces().mayHave(trace)).isTrue();
        assertThat(orphans.withErrors().mayHave(trace)).isTrue();
    }
}
