package io.tempo.querier.diagnosis.errors;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.querier.diagnosis.Operation;
import io.tempo.querier.diagnosis.SampleSize;
import io.tempo.querier.diagnosis.WeightedTrace;
import io.tempo.querier.diagnosis.traces.AttributeSampler;
import io.tempo.querier.diagnosis.traces.FilteredTraces;
import io.tempo.querier.facts.ErrorTally;
import io.tempo.querier.facts.ListMatchingTraces;
import io.tempo.querier.facts.ReportNumbers;
import io.tempo.querier.facts.plan.ReadBudget;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.HexFormat;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BinaryOperator;
import java.util.stream.LongStream;
import java.util.stream.Stream;

/**
 * Finds who is affected by an error. It compares the attributes of requests that have the error
 * with those of other requests to the same root operations.
 */
final class ImpactSearch {

    /** The most root operations, tenants and users that are listed. */
    static final int MAX_LISTED = 20;

    private static final int EXAMPLES = 3;
    private static final int EXAMINED_PARTS = 5;
    private static final int DISTINCTIVE_IN_TEXT = 3;
    private static final int MAX_ROOTS = 5;
    private static final BinaryOperator<ErrorImpact.Field> WITH_MORE_VALUES =
            BinaryOperator.maxBy(Comparator.comparingInt(ErrorImpact.Field::distinct));
    private final FilteredTraces filteredTraces;
    private final ErrorGroup group;

    ImpactSearch(FilteredTraces filteredTraces, ErrorGroup group) {
        this.filteredTraces = filteredTraces;
        this.group = group;
    }

    ErrorImpact run(ErrorReport.Group described, List<ErrorReport.Group> parts)
            throws InterruptedException {
        ExamplePaths paths = paths();
        int size = ReadBudget.ATTRIBUTE_TRACES;
        LongStream errors = group.members().stream().mapToLong(ListMatchingTraces::hashOf);
        AttributeSampler.Picked failing =
                filteredTraces.errorSampler().pick(ListMatchingTraces.Test.ERROR, errors, size);
        List<WeightedTrace> hit = scaled(paths.search(failing, filteredTraces.filter()));
        // Take the other requests from all traces, since the filter often selects only failed
        // requests.
        List<Operation> roots =
                group.roots().stream().limit(MAX_ROOTS).map(Map.Entry::getKey).toList();
        List<WeightedTrace> others =
                paths.search(
                        new AttributeSampler(filteredTraces.everything())
                                .without(group.members())
                                .withAny(roots, size),
                        filteredTraces.filter());
        List<ErrorImpact.Field> fields = AttributeFrequencies.compare(paths.fields(), hit, others);
        fields.sort(Comparator.comparing(field -> !field.distinctive()));
        SampleSize sample =
                new SampleSize(hit.size(), described.requests(), described.requests() > hit.size());
        TracesData newest =
                filteredTraces
                        .session()
                        .trace(
                                group.tally().examples().getFirst().trace(),
                                filteredTraces.filter());
        String text = text(described, sample, fields);
        return new ErrorImpact(
                described,
                text,
                sample,
                SampleSize.of(others),
                fields,
                parts,
                StackTraceVariants.of(group, failing, newest, filteredTraces.filter()),
                filteredTraces.warnings());
    }

    /** Rescales the weights of a sample so that they add up to the group's number of requests. */
    private List<WeightedTrace> scaled(List<WeightedTrace> sample) {
        double factor =
                group.tally().requests().value()
                        / sample.stream().mapToDouble(WeightedTrace::weight).sum();
        return sample.stream()
                .map(one ->
                        new WeightedTrace(
                                one.trace(), factor * one.weight(), one.key(), one.sources()))
                .toList();
    }

    /**
     * Collects operations and attributes from up to {@link #EXAMPLES} traces with the error: first
     * the newest of each root operation, then other recent ones. A sum of groups adds the newest
     * trace of each.
     */
    private ExamplePaths paths() throws InterruptedException {
        Set<Integer> roots = new HashSet<>();
        List<ErrorTally.Example> firsts = new ArrayList<>();
        List<ErrorTally.Example> rest = new ArrayList<>();
        for (ErrorTally.Example example : group.tally().examples()) {
            (roots.add(example.root()) ? firsts : rest).add(example);
        }
        ExamplePaths paths = new ExamplePaths();
        paths.add(group.key());
        group.parts().forEach(part -> paths.add(part.key()));
        Stream<ErrorTally.Example> ofParts =
                group.parts().stream()
                        .limit(EXAMINED_PARTS)
                        .flatMap(part -> part.tally().examples().stream().limit(1));
        Stream<ErrorTally.Example> own =
                Stream.concat(firsts.stream(), rest.stream()).limit(EXAMPLES);
        for (ErrorTally.Example example : Stream.concat(own, ofParts).distinct().toList()) {
            paths.add(
                    filteredTraces.session().trace(example.trace(), filteredTraces.filter()),
                    HexFormat.of().toHexDigits(example.spanId()));
        }
        return paths;
    }

    private String text(
            ErrorReport.Group group, SampleSize sample, List<ErrorImpact.Field> fields) {
        List<String> parts = new ArrayList<>();
        parts.add(
                (group.estimated() ? "about " : "")
                        + ReportNumbers.count(group.requests(), "request")
                        + rootsOf(group, this.group.knowsAllRoots()));
        // An incident counts only these.
        if (group.failed() > 0 && group.failed() < group.requests()) {
            parts.add(group.failed() + " of them failed");
        }
        fields.stream()
                .filter(ErrorImpact.Field::distinctive)
                .map(ImpactSearch::text)
                .distinct()
                .limit(DISTINCTIVE_IN_TEXT)
                .forEach(parts::add);
        // Attributes are read only from the operations that the example traces have, so further
        // root operations may add values.
        boolean isLowerBound =
                sample.sampled()
                        || group.roots().size() > EXAMPLES
                        || this.group.parts().size() > EXAMINED_PARTS;
        Map<String, ErrorImpact.Field> byNoun = new LinkedHashMap<>();
        for (AttributeRole role :
                List.of(AttributeRole.TENANT, AttributeRole.USER, AttributeRole.POD)) {
            fields.stream()
                    .filter(field -> field.role().equals(role.word()))
                    .filter(one ->
                            role != AttributeRole.POD || one.service().equals(group.service()))
                    .forEach(one -> byNoun.merge(role.noun(one.key()), one, WITH_MORE_VALUES));
        }
        byNoun.values().removeIf(field -> field.distinctive() && field.distinct() == 1);
        String bound = isLowerBound ? "at least " : "";
        byNoun.forEach((noun, one) -> parts.add(bound + ReportNumbers.count(one.distinct(), noun)));
        return String.join("; ", parts);
    }

    /**
     * Describes the group's root operations: the most frequent one with its share, or only their
     * number if there were too many to count.
     */
    private static String rootsOf(ErrorReport.Group group, boolean areCounted) {
        ErrorReport.Root root = group.roots().getFirst();
        if (root.operation().isEmpty()) {
            return "";
        }
        if (group.roots().size() == 1) {
            return ", all " + root.operation();
        }
        boolean isAmbiguous =
                group.roots().stream()
                        .skip(1)
                        .anyMatch(one -> one.operation().equals(root.operation()));
        return areCounted
                ? ", "
                        + ReportNumbers.percent(
                                (double) root.requests() / (double) group.requests())
                        + (isAmbiguous ? " " + root.service() + " " : " ")
                        + root.operation()
                : ", at least " + (group.roots().size() + group.omittedRoots()) + " operations";
    }

    private static String text(ErrorImpact.Field field) {
        ErrorImpact.Value value = field.values().getFirst();
        return "%s %s %s (others %s)"
                .formatted(
                        field.key().substring(field.key().indexOf('.') + 1),
                        value.value(),
                        ReportNumbers.percent(value.share()),
                        ReportNumbers.percent(value.othersShare()));
    }
}
