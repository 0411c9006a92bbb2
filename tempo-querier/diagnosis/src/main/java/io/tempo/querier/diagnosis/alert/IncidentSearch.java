package io.tempo.querier.diagnosis.alert;

import io.tempo.core.model.TenantId;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.incident.IncidentFinder;
import io.tempo.querier.diagnosis.incident.Severity;
import io.tempo.querier.diagnosis.requests.FactReadinessReport;
import io.tempo.querier.diagnosis.traces.DiagnosisSession;
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.frontend.QueryFrontend;
import io.tempo.querier.frontend.context.Caller;
import io.tempo.querier.frontend.context.ExplainListener;
import io.tempo.querier.frontend.context.QueryContext;
import io.tempo.querier.frontend.context.QueryContext.Operation;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.concurrent.CompletableFuture;

/**
 * Asks a query-frontend for the incidents of a tenant, in the same way as the web UI's start page.
 * Thread-safe.
 */
final class IncidentSearch implements IncidentAlerts.Search {

    /** The time-out of one search, so that a tenant does not hold up a round for long. */
    private static final Duration TIMEOUT = Duration.ofMinutes(1);

    private final QueryFrontend frontend;
    private final Duration endCutoff;

    IncidentSearch(QueryFrontend frontend, Duration endCutoff) {
        this.frontend = frontend;
        this.endCutoff = endCutoff;
    }

    @Override
    public IncidentPollResult poll(TenantId tenant, Instant now, Severity minSeverity)
            throws InterruptedException {
        CompletableFuture<Void> answered = new CompletableFuture<>();
        Caller caller = new Caller(List.of(tenant), () -> false, answered);
        try {
            return frontend.withSubqueries(
                    new QueryContext(
                            caller, Operation.SEARCH, "{ }", TIMEOUT, ExplainListener.NONE),
                    queries ->
                            poll(
                                    new DiagnosisSession(queries, now, ReadBudget.DEFAULT, false),
                                    endCutoff,
                                    minSeverity));
        } finally {
            // Completing this future releases the memory that was reserved for the query.
            answered.complete(null);
        }
    }

    static IncidentPollResult poll(
            DiagnosisSession session, Duration endCutoff, Severity minSeverity)
            throws InterruptedException {
        long end =
                Math.min(
                        FactReadinessReport.of(session).endUnixMs() / 1000,
                        session.now().minus(endCutoff).getEpochSecond());
        DiagnosisFilter range = DiagnosisFilter.of("", end - TenantAlerts.RANGE.toSeconds(), end);
        return new IncidentPollResult(
                IncidentFinder.states(session, range, minSeverity), session.unreadable());
    }
}
