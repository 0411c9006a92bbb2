package io.tempo.querier.diagnosis.incident;

import io.tempo.querier.diagnosis.errors.ErrorReportBuilder;
import io.tempo.querier.diagnosis.traces.FilteredTraces;

/**
 * Keeps the errors that were counted for one incident, for the next one of the same time. An outage
 * of many services has an incident for each, and each counts the errors of all. Not thread-safe.
 */
final class ErrorCountCache {
    private FilteredTraces traces;
    private ErrorReportBuilder groups;

    /** Returns the latest traces if they are the wanted ones; otherwise frees them. */
    FilteredTraces reuse(FilteredTraces wanted) throws InterruptedException {
        if (traces != null
                && traces.reader().equals(wanted.reader())
                && traces.filter().equals(wanted.filter())) {
            // The previous incident has released their memory.
            traces.session().keep(traces.errors().memoryBytes());
            return traces;
        }
        traces = null;
        groups = null;
        return wanted;
    }

    /** Returns the result of {@link ErrorReportBuilder#of}, from the cache if possible. */
    ErrorReportBuilder groupsOf(FilteredTraces wanted) throws InterruptedException {
        if (!wanted.equals(traces)) {
            groups = ErrorReportBuilder.of(wanted);
            traces = wanted;
        }
        return groups;
    }
}
