package io.tempo.querier.diagnosis.changes;

import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.Operation;
import io.tempo.querier.diagnosis.errors.ErrorImpact;
import io.tempo.querier.diagnosis.traces.DiagnosisSession;
import io.tempo.querier.diagnosis.traces.FilteredTraces;
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.facts.plan.SampleLimit;

import java.util.ArrayList;
import java.util.Collections;
import java.util.List;

/**
 * Lists the spans whose attributes may explain why the current traces differ from a baseline.
 * Reading attributes is slow, so a client can ask for a comparison without them, and gets this plan
 * instead. The client passes it back in a later request, which then reads the attributes without
 * repeating the comparison. Immutable.
 */
public final class AttributeComparisonPlan {
    final List<Calls> calls;
    final List<Group> groups;

    /** The slow or failed calls of the finding at an index, and one of them. */
    record Calls(int finding, SlowOrFailedCalls bad, ChangeReport.Example example) {}

    /** Operations whose values are counted in one sample: of the traces that have {@code entry}. */
    record Group(Operation entry, List<Counted> operations) {}

    /** An operation, and the short name of its service. */
    record Counted(Operation operation, String shownService) {}

    /**
     * The response of {@code /api/changes/attributes}.
     *
     * @param shared {@link ChangeReport.Finding#shared} of the first findings, in their order
     * @param values as {@link ChangeReport#values}
     */
    public record Report(
            List<List<ErrorImpact.Field>> shared,
            List<OperationValues> values,
            List<String> warnings) {}

    AttributeComparisonPlan(List<Calls> calls, List<Group> groups) {
        this.calls = calls;
        this.groups = groups;
    }

    /**
     * Parses {@link ChangeReport#attributePlan}.
     *
     * @throws IllegalArgumentException if the text is no plan
     */
    public static AttributeComparisonPlan parse(String text) {
        return AttributeComparisonPlanCodec.decode(text);
    }

    /**
     * Reads the attributes of the two sets of traces that were compared. Blocks, and fails as the
     * methods of {@link DiagnosisSession} do.
     */
    public Report read(DiagnosisSession session, DiagnosisFilter current, DiagnosisFilter baseline)
            throws InterruptedException {
        SampleLimit limit = ChangeAnalyzer.limitFor(session, current, baseline);
        FilteredTraces now = FilteredTraces.of(session, current, limit, current.seconds());
        FilteredTraces before = FilteredTraces.of(session, baseline, limit, baseline.seconds());
        List<List<ErrorImpact.Field>> shared = sharedBy(calls, now);
        List<String> warnings = new ArrayList<>();
        List<OperationValues> values = OperationValues.of(groups, now, before, warnings);
        return new Report(shared, values, warnings.stream().distinct().toList());
    }

    /**
     * Returns what the calls of each of the first {@link ReadBudget#FINDINGS_WITH_ATTRIBUTES}
     * findings share.
     */
    static List<List<ErrorImpact.Field>> sharedBy(List<Calls> calls, FilteredTraces current)
            throws InterruptedException {
        List<List<ErrorImpact.Field>> shared =
                new ArrayList<>(
                        Collections.nCopies(ReadBudget.FINDINGS_WITH_ATTRIBUTES, List.of()));
        for (Calls one : calls) {
            shared.set(one.finding, one.bad.shared(current, one.example));
        }
        return shared;
    }
}
