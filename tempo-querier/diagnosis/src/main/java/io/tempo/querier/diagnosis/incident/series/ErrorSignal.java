package io.tempo.querier.diagnosis.incident.series;

import com.google.common.collect.Maps;

import io.tempo.core.facts.RouteSeriesKey;
import io.tempo.querier.diagnosis.statistics.ErrorFrequencies;

import java.util.List;
import java.util.Map;

/** A {@link Signal} for finding bursts of errors: a request counts as "bad" if it has the error. */
public record ErrorSignal(List<RouteSeriesKey> keys, TimeSeries errors, TimeSeries requests)
        implements Signal, Signal.Limits {

    @Override
    public boolean mayBeBad(int step) {
        return errors.stored(step, step + 1) > 0;
    }

    @Override
    public double stored(int from, int to) {
        return all(from, to).stored();
    }

    @Override
    public Limits limitsAt(int step) {
        return this;
    }

    @Override
    public boolean distortsBaseline(double share) {
        return true;
    }

    /**
     * Returns the requests in the given time steps, or the errors if these are more. An error may
     * be counted in a later step than its request, and the request's span may be missing.
     */
    @Override
    public RequestSums all(int from, int to) {
        RequestSums all = requests.between(from, to);
        RequestSums bad = bad(from, to);
        return all.requests() < bad.requests() ? bad : all;
    }

    @Override
    public RequestSums bad(int from, int to) {
        return errors.between(from, to);
    }

    @Override
    public Map<RouteSeriesKey, Integer> buckets() {
        return Maps.toMap(keys, _ -> 0);
    }

    /** Compares the errors of a period with the hour that ends before {@code baselineEnd}. */
    public ErrorFrequencies occurrences(int baselineEnd, AnomalyPeriod period) {
        BadRequestRate now = BadRequestRate.of(this, period.from(), period.to());
        Baseline usual = Baseline.before(baselineEnd, this);
        return new ErrorFrequencies(
                now.bad().requests(),
                now.all().requests(),
                usual.bad().requests(),
                usual.all().requests(),
                now.bad().plus(usual.bad()).storedShare());
    }
}
