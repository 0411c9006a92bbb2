package io.tempo.querier.diagnosis.alert;

import io.tempo.core.model.TenantId;
import io.tempo.querier.diagnosis.Selection;
import io.tempo.querier.diagnosis.incident.IncidentId;
import io.tempo.querier.diagnosis.incident.IncidentReport;
import io.tempo.querier.diagnosis.incident.Incidents;
import io.tempo.querier.diagnosis.population.DiagnosisSession;
import io.tempo.querier.diagnosis.requests.SettledReport;
import io.tempo.querier.frontend.Caller;
import io.tempo.querier.frontend.Explanation;
import io.tempo.querier.frontend.QueryContext;
import io.tempo.querier.frontend.QueryContext.Operation;
import io.tempo.querier.frontend.QueryFrontend;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;
import java.util.concurrent.CompletableFuture;

/**
 * Asks a query-frontend for the incidents of a tenant, in the same way as the web UI's start page.
 * Thread-safe.
 */
final class IncidentSearch {

    /**
     * The time-out of one search. Tenants are searched in turn, so one must not hold up the others
     * for long.
     */
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final QueryFrontend frontend;
    private final Duration endCutoff;

    IncidentSearch(QueryFrontend frontend, Duration endCutoff) {
        this.frontend = frontend;
        this.endCutoff = endCutoff;
    }

    /**
     * Searches from {@code from} up to the present. Blocks, and fails in the same ways as any
     * query.
     */
    Poll poll(TenantId tenant, Instant from, Instant now) throws InterruptedException {
        CompletableFuture<Void> answered = new CompletableFuture<>();
        Caller caller = new Caller(List.of(tenant), () -> false, answered);
        try {
            return frontend.diagnose(
                    new QueryContext(caller, Operation.SEARCH, "{ }", TIMEOUT, Explanation.NONE),
                    queries ->
                            poll(
                                    new DiagnosisSession(
                                            queries, now, DiagnosisSession.Limits.DEFAULT, false),
                                    from));
        } finally {
            // Completing this future releases the memory that was reserved for the query.
            answered.complete(null);
        }
    }

    private Poll poll(DiagnosisSession session, Instant from) throws InterruptedException {
        long end =
                Math.min(
                        SettledReport.of(session).endUnixMs() / 1000,
                        session.now().minus(endCutoff).getEpochSecond());
        long start = Math.min(from.getEpochSecond(), end - 1);
        IncidentReport report = Incidents.find(session, Selection.of("", start, end), Set.of());
        return new Poll(
                Instant.ofEpochSecond(start),
                report.incidents().stream().map(IncidentSearch::observation).toList(),
                session.unreadable());
    }

    private static Poll.Observation observation(IncidentReport.Incident incident) {
        return new Poll.Observation(
                incident.id(),
                IncidentId.parse(incident.id()).orElseThrow().cause(),
                incident.kind(),
                incident.service(),
                incident.description().title(),
                incident.description().text(),
                Instant.ofEpochMilli(incident.time().startUnixMs()),
                Instant.ofEpochMilli(incident.time().endUnixMs()),
                incident.time().ongoing());
    }
}
