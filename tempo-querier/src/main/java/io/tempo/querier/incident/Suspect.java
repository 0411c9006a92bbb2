package io.tempo.querier.incident;

import io.tempo.core.census.Stratum;
import io.tempo.core.names.Services;
import io.tempo.querier.diagnosis.ChangeReport;
import io.tempo.querier.diagnosis.ErrorReport;

import java.util.Arrays;
import java.util.Optional;

/**
 * A period in the counts of one operation, which a comparison of traces has yet to confirm.
 *
 * @param service its short or its full name
 * @param error the group whose errors were counted; empty if durations or calls were
 * @param counts the errors, or else the calls, in each step
 */
record Suspect(
        String service,
        String operation,
        Optional<ErrorReport.Group> error,
        Period period,
        double[] counts) {

    /**
     * Whether a finding can be the reason: in the operation itself, or for a delay also below it.
     */
    boolean isExplainedBy(ChangeReport.Finding finding, CallPath path) {
        if (error.isPresent()) {
            return finding.kind().equals("errors") && path.ends().anyMatch(this::isAt);
        }
        return (finding.kind().equals("slower") || finding.kind().equals("more_calls"))
                && (operation.equals(Stratum.DATABASES)
                        ? path.ends()
                                .anyMatch(node -> isOf(node.service()) && !node.peer().isEmpty())
                        : path.nodes().anyMatch(this::isAt));
    }

    private boolean isAt(ChangeReport.Node node) {
        return isOf(node.service()) && operation.equals(node.operation());
    }

    private boolean isOf(String shownService) {
        return Services.isShownAs(service, shownService);
    }

    /** Whether it is of errors that fail requests, which are worse than refusals. */
    boolean failsRequests() {
        return error.filter(group -> group.failed() > 0).isPresent();
    }

    long inside() {
        return Math.round(
                Arrays.stream(counts, period.from(), period.isOpen() ? counts.length : period.to())
                        .sum());
    }
}
