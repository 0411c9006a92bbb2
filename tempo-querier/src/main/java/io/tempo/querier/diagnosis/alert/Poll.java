package io.tempo.querier.diagnosis.alert;

import java.time.Instant;
import java.util.List;

/**
 * The result of one search for a tenant's incidents.
 *
 * @param from the start of the time range
 * @param incidents the worst first
 * @param missing what could not be read; empty if the look is complete
 */
record Poll(Instant from, List<Observation> incidents, List<String> missing) {

    /**
     * What an alert needs of an incident.
     *
     * @param cause the part of the id that stays the same
     */
    record Observation(
            String id,
            String cause,
            String kind,
            String service,
            String title,
            String text,
            Instant start,
            Instant end,
            boolean ongoing) {

        /** Whether its requests have failed for as long as was looked back. */
        boolean isFailing() {
            return kind.equals("failing");
        }

        boolean isSilence() {
            return kind.equals("fewer_calls");
        }
    }

    boolean isComplete() {
        return missing.isEmpty();
    }
}
