package io.tempo.backend.worker;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.memory.MemoryAccount;

import org.junit.jupiter.api.Test;

import java.time.Duration;
import java.util.List;

class JobPacingTest {

    private static final long JOB_BYTES = 100;

    private final MemoryAccount memory = new MemoryAccount(16 * JOB_BYTES);
    private double load;
    private boolean hasQueries;
    private long spareBytes = Long.MAX_VALUE;
    private int pauses;
    private Runnable afterTenPauses = () -> load = 0;

    private JobPacing pacing(int processors) {
        return new JobPacing(
                new WorkerResources(
                        memory,
                        JOB_BYTES,
                        16,
                        processors,
                        _ -> load,
                        () -> hasQueries,
                        () -> spareBytes),
                List.of(),
                _ -> {
                    if (++pauses == 10) {
                        afterTenPauses.run();
                    }
                    return false;
                });
    }

    @Test
    void aFurtherJobBeginsOnlyOnAFreeProcessor() {
        assertThat(pacing(2).hasRoomBeside(1)).isTrue();
        assertThat(pacing(2).hasRoomBeside(2)).isFalse();
        load = 0.3;
        assertThat(pacing(2).hasRoomBeside(1)).isFalse();
        load = 0.5;
        assertThat(pacing(16).hasRoomBeside(7)).isTrue();
        assertThat(pacing(16).hasRoomBeside(8)).isFalse();
    }

    @Test
    void aFurtherJobBeginsOnlyIfAllJobsCanUseTheirMemory() {
        memory.add(30);
        spareBytes = 170;
        assertThat(pacing(2).hasRoomBeside(1)).isTrue();
        spareBytes = 169;
        assertThat(pacing(2).hasRoomBeside(1)).isFalse();
    }

    @Test
    void aFurtherJobPausesUntilAProcessorIsFree() {
        load = 0.4;
        JobPacing pacing = pacing(2);
        pacing.begin(0, false).run();
        assertThat(pauses).isZero();
        pacing.begin(0, false).run();
        assertThat(pauses).isEqualTo(10);
    }

    @Test
    void theOnlyJobYieldsTheLastFreeProcessorToAQuery() {
        hasQueries = true;
        load = 0.5;
        pacing(16).begin(1 << 30, false).run();
        assertThat(pauses).isZero();
        afterTenPauses = () -> hasQueries = false;
        pacing(2).begin(1 << 30, false).run();
        assertThat(pauses).isEqualTo(10);
    }

    @Test
    void jobsKeepUpUnderQueriesThatNeverEnd() {
        hasQueries = true;
        load = 0.5;
        afterTenPauses = () -> {};
        JobPacing pacing = pacing(2);
        Duration interval = Duration.ofMinutes(10);
        Duration work = Duration.ofMinutes(9);
        Duration late = Duration.ZERO;
        for (int job = 0; job < Duration.ofDays(1).dividedBy(interval); job++) {
            pauses = 0;
            try (JobPacing.Pace pace = pacing.begin(1L << 40, false)) {
                pace.run();
            }
            late =
                    late.plus(work)
                            .plus(LowPriorityThrottle.STEP.multipliedBy(pauses))
                            .minus(interval);
            assertThat(late).isLessThanOrEqualTo(Duration.ofMinutes(2));
            if (late.isNegative()) {
                pacing.wasIdle(late.negated());
                late = Duration.ZERO;
            }
        }
    }

    @Test
    void aPausedJobGoesOnWhenItIsTheOldest() {
        load = 0.4;
        JobPacing pacing = pacing(2);
        afterTenPauses = pacing.begin(0, false)::close;
        pacing.begin(0, false).run();
        assertThat(pauses).isEqualTo(10);
    }

    @Test
    void onlyTheNewestJobIsInterruptedWhenMemoryIsShort() {
        JobPacing pacing = pacing(16);
        List<JobPacing.Pace> jobs =
                List.of(pacing.begin(0, false), pacing.begin(0, false), pacing.begin(0, false));
        spareBytes = -1;
        jobs.get(0).run();
        jobs.get(1).run();
        assertThat(Thread.interrupted()).isFalse();
        jobs.get(2).run();
        assertThat(Thread.interrupted()).isTrue();
    }

    @Test
    void aRedactionGoesBeforeMergesThatBeganEarlier() {
        load = 0.4;
        JobPacing pacing = pacing(2);
        JobPacing.Pace merge = pacing.begin(0, false);
        pacing.begin(0, true).run();
        assertThat(pauses).isZero();
        merge.run();
        assertThat(pauses).isEqualTo(10);
    }

    @Test
    void afterAnInterruptionNoFurtherJobBeginsUntilAnotherHasEnded() {
        JobPacing pacing = pacing(16);
        JobPacing.Pace oldest = pacing.begin(0, false);
        pacing.begin(0, false);
        try (JobPacing.Pace newest = pacing.begin(0, false)) {
            spareBytes = -1;
            newest.run();
            assertThat(Thread.interrupted()).isTrue();
        }
        spareBytes = Long.MAX_VALUE;
        assertThat(pacing.hasRoomBeside(2)).isFalse();
        oldest.close();
        assertThat(pacing.hasRoomBeside(1)).isTrue();
    }
}
