package io.tempo.querier.frontend;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.querier.job.PlannedJob;

import org.junit.jupiter.api.Test;

final class JobRampUpTest {

    private static final PlannedJob STORED = new PlannedJob(null, "stored", 0, 0);
    private static final PlannedJob RECENT = new PlannedJob(null, "recent", 0, 0);

    private double found;
    private final JobRampUp ramp =
            new JobRampUp(2, JobRampUp.PATIENCE, STORED::equals, () -> found);

    @Test
    void aSearchThatFindsNothingSpreadsOutAtOnce() {
        ramp.merged(STORED);
        ramp.merged(STORED);
        assertThat(ramp.released()).isEqualTo(128);
    }

    @Test
    void aSearchThatFindsSomeBeginsTwiceTheJobsThatItShouldNeed() {
        found = 0.25;
        ramp.merged(STORED);
        found = 0.5;
        ramp.merged(STORED);
        assertThat(ramp.released()).isEqualTo(8);
    }

    @Test
    void resultsOfRecentDataDoNotPredictStoredBlocks() {
        ramp.merged(RECENT);
        ramp.merged(RECENT);
        assertThat(ramp.released()).isEqualTo(6);
    }

    @Test
    void aSlowFirstJobIsNotCrowdedOutByAllOthers() {
        for (long millis = 0; millis < 700; ramp.waited()) {
            millis += ramp.patience().toMillis();
        }

        assertThat(ramp.released()).isEqualTo(23);
    }
}
