package io.tempo.querier.diagnosis.alert;

import io.tempo.querier.diagnosis.incident.IncidentKind;

import java.time.Instant;
import java.util.List;

/**
 * The result of one search for a tenant's incidents.
 *
 * @param from the start of the time range
 * @param incidents the worst first
 * @param missing the data that could not be read; empty if the poll is complete
 */
record Poll(Instant from, List<Observation> incidents, List<String> missing) {

    /**
     * An incident as one search found it, with the fields that an alert needs.
     *
     * @param cause the part of the incident's id that stays the same when its start moves
     */
    record Observation(
            String id,
            String cause,
            IncidentKind kind,
            String service,
            String title,
            String text,
            Instant start,
            Instant end,
            boolean ongoing) {

        /**
         * Returns whether most requests have failed for as far back as the search looked, so that
         * there is no healthy time to compare with.
         */
        boolean isFailing() {
            return kind == IncidentKind.FAILING;
        }

        boolean isSilence() {
            return kind == IncidentKind.FEWER_CALLS;
        }
    }

    boolean isComplete() {
        return missing.isEmpty();
    }
}
