package io.tempo.querier.job;

/** The control of a job that is never cancelled and wants all results. */
public final class PatientControl implements JobControl {

    @Override
    public boolean isCancelled() {
        return false;
    }

    @Override
    public long floorNanos() {
        return 0;
    }
}
