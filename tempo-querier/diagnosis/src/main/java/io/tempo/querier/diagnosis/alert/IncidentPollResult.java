package io.tempo.querier.diagnosis.alert;

import io.tempo.querier.diagnosis.incident.FaultState;

import java.util.List;

/**
 * The result of one search for a tenant's faults.
 *
 * @param missing the data that could not be read; empty if the poll is complete
 */
record IncidentPollResult(List<FaultState> faults, List<String> missing) {

    boolean isComplete() {
        return missing.isEmpty();
    }
}
