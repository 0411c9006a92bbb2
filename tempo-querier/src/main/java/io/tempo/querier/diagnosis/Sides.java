package io.tempo.querier.diagnosis;

import com.google.common.base.Throwables;

import io.tempo.core.cause.DetailsHint;
import io.tempo.querier.frontend.QueueFullException;

import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.Predicate;

/**
 * Two selections that are compared. A trace that both select counts only as current, so a baseline
 * that contains the current selection is "the rest".
 */
record Sides(TraceSource source, Selection current, Selection baseline) {

    record Samples(Sample current, Sample baseline) {}

    /** Both sides, narrowed as by {@link Selection#spans(String, String)}. */
    Sides spans(String filter, String stages) {
        return new Sides(source, current.spans(filter, stages), baseline.spans(filter, stages));
    }

    /**
     * Draws up to so many traces of each side, with up to so many spans each, from at most a share
     * of the data.
     */
    Samples draw(DetailsHint details, int size, int spans, double maxDataShare)
            throws InterruptedException {
        return draw(
                new Sample.Request(current, details, size, spans),
                new Sample.Request(baseline, details, size, spans),
                maxDataShare);
    }

    /**
     * Draws the calls of up to so many traces of each side.
     *
     * @param wider samples of selections that contain these, in which {@code isPart} tells them
     */
    Samples drawPart(int size, Samples wider, Predicate<WeightedTrace> isPart)
            throws InterruptedException {
        return draw(
                new Sample.Request(
                        current, DetailsHint.CALLS, size, 1, wider.current.estimate(isPart)),
                new Sample.Request(
                        baseline, DetailsHint.CALLS, size, 1, wider.baseline.estimate(isPart)),
                1);
    }

    private Samples draw(Sample.Request own, Sample.Request before, double maxDataShare)
            throws InterruptedException {
        Samples both;
        try {
            both = drawAtOnce(own, before, maxDataShare);
        } catch (QueueFullException e) {
            // The tenant's limit may still allow one query at a time.
            both =
                    new Samples(
                            Sample.ofSomeData(source, own, maxDataShare),
                            Sample.ofSomeData(source, before, maxDataShare));
        }
        Sample now = both.current;
        Sample all = both.baseline;
        if (!current.overlaps(baseline) || all.traces().stream().allMatch(now.lacks())) {
            return new Samples(now, all.where(now.lacks()));
        }
        if (all.dataShare() > now.dataShare()) {
            all = Sample.ofSomeData(source, before, now.dataShare());
        }
        return new Samples(now, all.without(now));
    }

    /** A draw mostly waits for the object store. */
    private Samples drawAtOnce(Sample.Request own, Sample.Request before, double maxDataShare)
            throws InterruptedException {
        try (ExecutorService threads = Executors.newVirtualThreadPerTaskExecutor()) {
            Future<Sample> other =
                    threads.submit(() -> Sample.ofSomeData(source, before, maxDataShare));
            return new Samples(Sample.ofSomeData(source, own, maxDataShare), other.get());
        } catch (ExecutionException e) {
            Throwables.throwIfUnchecked(e.getCause());
            throw (InterruptedException) e.getCause();
        }
    }
}
