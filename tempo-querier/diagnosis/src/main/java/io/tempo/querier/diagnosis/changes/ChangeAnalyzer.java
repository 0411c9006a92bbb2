package io.tempo.querier.diagnosis.changes;

import static io.tempo.querier.diagnosis.changes.CallNode.Side.BASELINE;
import static io.tempo.querier.diagnosis.changes.CallNode.Side.CURRENT;

import static java.util.stream.Collectors.joining;

import com.google.common.collect.Iterables;
import com.google.common.collect.Lists;
import com.google.common.collect.Multimaps;

import io.tempo.core.cause.TraceDetails;
import io.tempo.core.counts.CountKey.Kind;
import io.tempo.core.names.OperationNamer;
import io.tempo.core.search.TraceMatch;
import io.tempo.core.tempopb.TraceCause;
import io.tempo.querier.diagnosis.DiagnosisFilter;
import io.tempo.querier.diagnosis.Operation;
import io.tempo.querier.diagnosis.WeightedTrace;
import io.tempo.querier.diagnosis.errors.ErrorImpact;
import io.tempo.querier.diagnosis.errors.HighCardinalityNames;
import io.tempo.querier.diagnosis.traces.DiagnosisSession;
import io.tempo.querier.diagnosis.traces.FilteredTraces;
import io.tempo.querier.diagnosis.traces.ServiceNames;
import io.tempo.querier.facts.ReportNumbers;
import io.tempo.querier.facts.plan.ReadBudget;
import io.tempo.querier.facts.plan.SampleLimit;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.ToDoubleFunction;
import java.util.stream.DoubleStream;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Finds what changed between the current traces and a baseline. It draws a sample of each, merges
 * the samples into a {@link CallTree}, and ranks the {@link DifferenceFinder} in that tree. Not
 * thread-safe.
 */
public final class ChangeAnalyzer {

    private static final int MAX_FINDINGS = 20;

    /**
     * A sample with fewer traces gets a warning, since even large differences may then be chance.
     */
    private static final int FEW_TRACES = 10;

    /**
     * If fewer traces than this were sampled from a larger number, the report gets a warning, since
     * it may miss what happens to one request in ten or twenty.
     */
    private static final int SMALL_SAMPLE = 200;

    private final ComparedSamples sides;
    private final boolean ofRuns;
    private final CallTree tree;
    private final List<List<Difference>> ranked;
    private final List<List<Difference>> shown;
    private final ReportedNodes rows;
    private final List<String> warnings = new ArrayList<>();

    /** Null unless the sides are runs, and the previous one has traces. */
    private final AppRunErrors errors;

    private final ExampleSpans examples = new ExampleSpans();

    /** Null unless {@link #betweenLastRuns} has selected the sides. */
    private AppRuns runs;

    /**
     * Counts, samples and compares two filters. See {@link ComparedSamples} for traces that are in
     * both.
     */
    public static ChangeAnalyzer between(
            DiagnosisSession session, DiagnosisFilter current, DiagnosisFilter baseline)
            throws InterruptedException {
        return between(session, current, baseline, limitFor(session, current, baseline));
    }

    /**
     * As {@link #between}, for two runs of an application. It also reports the {@link AppRunErrors}
     * and, unless they have many traces, the {@link AppRunChanges}. It does not compare how often
     * requests were sent.
     */
    public static ChangeAnalyzer betweenRuns(
            DiagnosisSession session, DiagnosisFilter current, DiagnosisFilter baseline)
            throws InterruptedException {
        return between(session, current, baseline, limitFor(session, current, baseline), true);
    }

    /**
     * Compares the last two runs within a filter's time range. Without such runs, it compares the
     * whole range with {@code otherwise}, and warns of that.
     */
    public static ChangeAnalyzer betweenLastRuns(
            DiagnosisSession session, DiagnosisFilter range, DiagnosisFilter otherwise)
            throws InterruptedException {
        AppRuns.Report found = AppRunFinder.in(session, range);
        AppRuns runs = found.runs();
        if (runs == null) {
            ChangeAnalyzer changes = between(session, range, otherwise);
            changes.warnings.addFirst(found.reason() + " It is compared with the time before.");
            return changes;
        }
        ChangeAnalyzer changes =
                betweenRuns(
                        session,
                        range.during(runs.start(), runs.end()),
                        range.during(runs.baselineStart(), runs.baselineEnd()));
        changes.runs = runs;
        return changes;
    }

    static SampleLimit limitFor(
            DiagnosisSession session, DiagnosisFilter current, DiagnosisFilter baseline)
            throws InterruptedException {
        // A short side that is read completely would take the jobs that the long side needs.
        boolean isUneven = session.isLong(current) != session.isLong(baseline);
        return isUneven ? ReadBudget.COMPARED_SAMPLE.forced() : ReadBudget.COMPARED_SAMPLE;
    }

    /** Compares two sets of traces, with a custom limit on the blocks that each side reads. */
    public static ChangeAnalyzer between(
            DiagnosisSession session,
            DiagnosisFilter current,
            DiagnosisFilter baseline,
            SampleLimit limit)
            throws InterruptedException {
        return between(session, current, baseline, limit, false);
    }

    private static ChangeAnalyzer between(
            DiagnosisSession session,
            DiagnosisFilter current,
            DiagnosisFilter baseline,
            SampleLimit limit,
            boolean ofRuns)
            throws InterruptedException {
        Kind[] kinds = ComparedSamples.KINDS.toArray(Kind[]::new);
        return new ChangeAnalyzer(
                FilteredTraces.of(session, current, limit, current.seconds(), kinds),
                FilteredTraces.of(session, baseline, limit, baseline.seconds(), kinds),
                ofRuns);
    }

    /**
     * Compares two time ranges that both lie within {@code all}. This reuses the work of joining
     * traces across blocks and of testing the filter.
     */
    public static ChangeAnalyzer within(
            FilteredTraces all, DiagnosisFilter current, DiagnosisFilter baseline)
            throws InterruptedException {
        Kind[] kinds = ComparedSamples.KINDS.toArray(Kind[]::new);
        return new ChangeAnalyzer(
                all.during(current.startSeconds(), current.endSeconds(), kinds),
                all.during(baseline.startSeconds(), baseline.endSeconds(), kinds),
                false);
    }

    private ChangeAnalyzer(
            FilteredTraces currentTraces, FilteredTraces baselineTraces, boolean ofRuns)
            throws InterruptedException {
        this.ofRuns = ofRuns;
        FilteredTraces ofCurrent = currentTraces.withoutErrorDetails();
        FilteredTraces ofBaseline = baselineTraces.withoutErrorDetails();
        sides = ComparedSamples.of(ofCurrent, ofBaseline);
        DiagnosisFilter current = sides.current();
        DiagnosisFilter baseline = sides.baseline();
        SampledRequests now = sides.now();
        SampledRequests before = sides.before();
        tree = new CallTree(now, before);
        List<Difference> differences = new ArrayList<>();
        if (!before.traces().isEmpty()) {
            differences.addAll(
                    LostContextDetector.marked(DifferenceFinder.in(tree, sides, ofRuns), sides));
        }
        if (!ofRuns && current.query().equals(baseline.query()) && !current.overlaps(baseline)) {
            differences.addAll(RequestRates.in(sides, tree));
        }
        ranked = byOperation(differences);
        shown = ranked.subList(0, Math.min(MAX_FINDINGS, ranked.size()));
        List<WeightedTrace> both =
                Stream.concat(now.traces().stream(), before.traces().stream()).toList();
        List<CallNode> nodes = Lists.transform(shown, one -> one.getFirst().nodes().getFirst());
        Set<String> services = new HashSet<>();
        both.forEach(trace -> trace.calls().forEach(call -> services.add(call.getServiceName())));
        rows = new ReportedNodes(tree, nodes, ServiceNames.of(now.filteredTraces(), services));
        warnings.addAll(HighCardinalityNames.ofTrees(both, rows.services));
        if (ofRuns && !before.traces().isEmpty()) {
            AppRunChanges.limitWarning(sides).ifPresent(warnings::add);
            errors =
                    new AppRunErrors(
                            currentTraces,
                            baselineTraces,
                            sides,
                            tree,
                            Lists.transform(shown, List::getFirst));
            warnings.addAll(errors.warnings());
        } else {
            errors = null;
        }
        examples.read(
                ofCurrent,
                shown.stream().flatMap(one -> one.getFirst().example().stream()).toList());
        examples.read(
                ofBaseline,
                nodes.stream()
                        .flatMap(node -> CallCountChange.example(node, BASELINE).stream())
                        .toList());
    }

    /** Returns the changes with an {@link AttributeComparisonPlan} in place of their attributes. */
    public ChangeReport quickReport() throws InterruptedException {
        List<ChangeReport.Finding> findings = findings(List.of());
        String plan =
                AttributeComparisonPlanCodec.encode(
                        new AttributeComparisonPlan(examinedCalls(), groupsOf(findings)));
        return report(findings, List.of(), List.of(), plan, warnings);
    }

    /**
     * Returns the changes that were found, with the merged call tree of both samples.
     *
     * @param withAttributes whether to compare the attributes of both samples too, which takes two
     *     more searches
     * @param withValues whether to count the attribute values ({@link OperationValues}) in the
     *     operations of the three most important changes
     */
    public ChangeReport report(boolean withAttributes, boolean withValues)
            throws InterruptedException {
        FilteredTraces current = sides.now().filteredTraces();
        List<ChangeReport.Finding> findings =
                findings(AttributeComparisonPlan.sharedBy(examinedCalls(), current));
        List<String> all = new ArrayList<>(warnings);
        List<Operation> roots =
                shown.stream()
                        .limit(ReadBudget.FINDINGS_WITH_ATTRIBUTES)
                        .flatMap(one -> one.getFirst().nodes().stream())
                        .map(node -> node.root().operation())
                        .toList();
        List<ErrorImpact.Field> attributes =
                new ArrayList<>(
                        withAttributes
                                ? DifferingAttributes.of(sides, findings, roots)
                                : List.of());
        // Two runs are two instances by definition.
        attributes.removeIf(field -> ofRuns && field.key().endsWith(".service.instance.id"));
        List<OperationValues> values =
                withValues
                        ? OperationValues.of(
                                groupsOf(findings), current, sides.before().filteredTraces(), all)
                        : List.of();
        return report(findings, attributes, values, null, all);
    }

    private List<AttributeComparisonPlan.Calls> examinedCalls() {
        List<AttributeComparisonPlan.Calls> examined = new ArrayList<>();
        for (int i = 0; i < Math.min(ReadBudget.FINDINGS_WITH_ATTRIBUTES, shown.size()); i++) {
            Difference first = shown.get(i).getFirst();
            Optional<AffectedCalls> affected = AffectedCalls.of(sides.session(), first);
            Optional<ChangeReport.Example> example = first.example().flatMap(examples::of);
            if (affected.isPresent() && example.isPresent()) {
                examined.add(
                        new AttributeComparisonPlan.Calls(
                                i, affected.get().calls().within(scopeOf(first)), example.get()));
            }
        }
        return examined;
    }

    /**
     * Other routes, and calls to other hosts, have operations of the same name, such as "POST". In
     * a large range only one fragment of a trace is read, which counts if it lacks the root.
     */
    private String scopeOf(Difference difference) {
        String roots =
                difference.nodes().stream()
                        .flatMap(node -> node.members().stream())
                        .sorted(Comparator.comparingDouble(node -> -node.totalRequests(CURRENT)))
                        .map(node -> node.root().operation())
                        .distinct()
                        .limit(ReadBudget.ATTRIBUTE_OPERATIONS)
                        .map(root -> OperationNamer.condition(root.service(), root.name()))
                        .collect(joining(") || (", "{ (", ") || trace:rootService = \"\" }"));
        return "(" + tree.queryOf(difference.operation()) + ") && " + roots;
    }

    private List<AttributeComparisonPlan.Group> groupsOf(List<ChangeReport.Finding> findings) {
        return OperationValues.groupsOf(tree, leading(findings), rows.services);
    }

    private ChangeReport report(
            List<ChangeReport.Finding> findings,
            List<ErrorImpact.Field> attributes,
            List<OperationValues> values,
            String attributePlan,
            List<String> warningsSoFar)
            throws InterruptedException {
        List<String> all = new ArrayList<>(warningsSoFar);
        addWarnings(sides.now(), sides.before(), all);
        return new ChangeReport(
                findings,
                ranked.size() - shown.size(),
                errors == null ? List.of() : errors.errors(),
                runs,
                attributes,
                values,
                attributePlan,
                side(sides.now(), sides.before()),
                side(sides.before(), sides.now()),
                rows.rows(),
                tree.nodes().size() - rows.rows().size(),
                all.stream().distinct().toList());
    }

    /**
     * Returns the call tree nodes of the top {@link ReadBudget#FINDINGS_WITH_ATTRIBUTES} findings.
     * If the first is a real change, it skips operations that have always been this slow or
     * failing, since their attributes would mislead.
     */
    private List<CallNode> leading(List<ChangeReport.Finding> findings) {
        return IntStream.range(0, findings.size())
                .filter(i -> findings.getFirst().usual() || !findings.get(i).usual())
                .limit(ReadBudget.FINDINGS_WITH_ATTRIBUTES)
                .mapToObj(i -> ranked.get(i).getFirst().nodes().getFirst().members().getFirst())
                .toList();
    }

    /**
     * Groups differences by operation. The most important operation comes first, and within each
     * group the most important difference.
     */
    private static List<List<Difference>> byOperation(List<Difference> differences) {
        differences.sort(Comparator.comparingDouble(Difference::importance).reversed());
        var groups = Multimaps.index(differences, one -> List.of(one.service(), one.operation()));
        return List.copyOf(Multimaps.asMap(groups).values());
    }

    private List<ChangeReport.Finding> findings(List<List<ErrorImpact.Field>> shared)
            throws InterruptedException {
        List<ChangeReport.Finding> findings = new ArrayList<>();
        for (List<Difference> ofOperation : shown) {
            int index = findings.size();
            findings.add(
                    finding(
                            ofOperation,
                            index < ReadBudget.FINDINGS_WITH_ATTRIBUTES,
                            Iterables.get(shared, index, List.of())));
        }
        return findings;
    }

    private ChangeReport.Finding finding(
            List<Difference> ofOperation, boolean isExamined, List<ErrorImpact.Field> shared)
            throws InterruptedException {
        Difference first = ofOperation.getFirst();
        Optional<ChangeReport.Example> example = first.example().flatMap(examples::of);
        Optional<AffectedCalls> calls =
                AffectedCalls.of(sides.session(), first).filter(_ -> isExamined);
        // A filter for slow or failed requests also selects operations that are always slow or
        // failing, so check for those.
        boolean usual = sides.isSelection() && calls.isPresent() && calls.get().areUsual(sides);
        DoubleStream deltas = ofOperation.stream().mapToDouble(Difference::deltaMillis);
        CallNode node = first.nodes().getFirst();
        Operation operation = first.operation();
        boolean blamesPeer =
                operation.isEdge()
                        && !first.service().equals(operation.service())
                        && first.service().equals(operation.peer());
        return new ChangeReport.Finding(
                rows.services.apply(first.service()),
                blamesPeer ? calledName(node) : operation.name(),
                blamesPeer ? "" : operation.shown(rows.services).peer(),
                rows.services.apply(blamesPeer ? operation.service() : node.caller()),
                first.kind().word(),
                ofOperation.stream()
                        .map(errors == null ? Difference::text : errors::textOf)
                        .collect(joining("; ", operation.shown(rows.services).text() + ": ", "")),
                first.example()
                        .filter(_ -> first.kind() == Difference.Kind.ERRORS)
                        .map(this::messageOf)
                        .orElse(""),
                ReportNumbers.rounded(first.before()),
                ReportNumbers.rounded(first.after()),
                ofOperation.stream()
                        .skip(1)
                        .map(one ->
                                new ChangeReport.Change(
                                        one.kind().word(),
                                        ReportNumbers.rounded(one.before()),
                                        ReportNumbers.rounded(one.after())))
                        .toList(),
                ReportNumbers.rounded(deltas.filter(delta -> delta != 0).findFirst().orElse(0)),
                rows.ids(first.nodes()),
                tree.queryOf(operation),
                example.orElse(null),
                CallCountChange.example(node, BASELINE).flatMap(examples::of).orElse(null),
                shared,
                usual);
    }

    private String messageOf(NodeCalls calls) {
        TraceCause error = calls.error();
        String type = ofRuns ? error.getExceptionType() : "";
        return type
                + (type.isEmpty() || error.getMessage().isEmpty() ? "" : ": ")
                + error.getMessage();
    }

    /** Returns the name of the operation that most often answers a call to another service. */
    private static String calledName(CallNode edge) {
        return edge.children().stream()
                .filter(child -> child.operation().service().equals(edge.operation().peer()))
                .max(Comparator.comparingInt(child -> child.requests(CURRENT)))
                .orElse(edge)
                .operation()
                .name();
    }

    private boolean isEmpty(SampledRequests side, SampledRequests other) {
        boolean lacksWork =
                other.hasRequests() ? !side.hasRequests() : other.hasWork() && !side.hasWork();
        return side.traces().isEmpty() || (ofRuns && lacksWork);
    }

    private ChangeReport.Side side(SampledRequests traffic, SampledRequests other) {
        DiagnosisFilter filter = traffic.filteredTraces().filter();
        Collection<WeightedTrace> traces = SampledRequests.withoutBackground(traffic.traces());
        ToDoubleFunction<WeightedTrace> millis =
                one -> ReportNumbers.millis(one.details().request().getDurationNanos());
        List<TraceMatch> succeeded =
                traces.stream()
                        .map(WeightedTrace::trace)
                        .filter(trace -> trace.details().cause().isEmpty())
                        .sorted(Comparator.comparingLong(TraceMatch::durationNanos))
                        .toList();
        return new ChangeReport.Side(
                filter.query(),
                filter.startSeconds() * 1000,
                filter.endSeconds() * 1000,
                traffic.sizeOfRequests(),
                traffic.storedTraces(),
                traffic.failedShare(),
                ReportNumbers.rounded(WeightedTrace.quantile(traces, millis, 0.5)),
                ReportNumbers.rounded(WeightedTrace.quantile(traces, millis, 0.95)),
                succeeded.isEmpty() ? "" : succeeded.get(succeeded.size() / 2).traceId().toHex(),
                isEmpty(traffic, other));
    }

    private void addWarnings(
            SampledRequests current, SampledRequests baseline, List<String> warnings)
            throws InterruptedException {
        warnIfFew(ofRuns ? "The newest run" : "The selection", current, baseline, warnings);
        warnIfFew(ofRuns ? "The previous run" : "The baseline", baseline, current, warnings);
        double unmatched =
                tree.nodes().stream()
                        .filter(node -> node.isRoot() && node.requests(BASELINE) == 0)
                        .mapToDouble(root -> root.totalRequests(CURRENT))
                        .sum();
        if (!baseline.traces().isEmpty() && 10 * unmatched > current.requests()) {
            warnings.add(
                    ReportNumbers.percent(Math.min(1, unmatched / current.requests()))
                            + " of the selected traces begin with an operation that the baseline"
                            + (baseline.size().sampled() ? "'s sample" : "")
                            + " does not have, and were not compared; only their failures are"
                            + " reported.");
        }
        if (Stream.concat(current.traces().stream(), baseline.traces().stream())
                .anyMatch(one -> one.calls().size() == TraceDetails.MAX_CALLS)) {
            warnings.add(
                    current.filteredTraces()
                            .session()
                            .limited(
                                    "Of traces with more than %d different call paths, the deepest were left out."
                                            .formatted(TraceDetails.MAX_CALLS)));
        }
        warnings.addAll(current.filteredTraces().warnings());
        warnings.addAll(baseline.filteredTraces().warnings());
    }

    private void warnIfFew(
            String side, SampledRequests traffic, SampledRequests other, List<String> warnings) {
        int traces = traffic.traces().size();
        if (ofRuns && isEmpty(traffic, other)) {
            warnings.add(
                    side
                            + " is empty: it has "
                            + (traffic.hasWork() ? "jobs, but " : "")
                            + "no requests.");
        } else if (traces == 0) {
            warnings.add(side + " has no traces.");
        } else if (traces < FEW_TRACES) {
            warnings.add(
                    "%s has only %s: too few to tell most changes from chance."
                            .formatted(side, ReportNumbers.count(traces, "trace")));
        } else if (traces < SMALL_SAMPLE && traffic.size().sampled()) {
            warnings.add(
                    traffic.filteredTraces()
                            .session()
                            .estimated(
                                    "%s has about %d traces, of which only %d could be examined. A change in a small part of them may be missed."
                                            .formatted(side, traffic.size().total(), traces)));
        }
    }
}
