package io.tempo.querier.diagnosis;

import io.tempo.core.cause.DetailsHint;
import io.tempo.core.census.Stratum;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/** Compares the requests that have an error with others of the same root operations. */
final class ImpactSearch {

    private static final int EXAMPLES = 3;
    private static final int DISTINCTIVE_IN_TEXT = 3;
    private static final int TRACES_OF_ROOT = 10;
    private static final double LEADING_SHARE = 0.7;

    private final Population population;
    private final ErrorGroup group;

    ImpactSearch(Population population, ErrorGroup group) {
        this.population = population;
        this.group = group;
    }

    ErrorImpact run(ErrorReport.Group described) throws InterruptedException {
        ExamplePaths paths = paths();
        Set<Stratum> strata = group.strata();
        int size = FieldShares.SAMPLE_SIZE;
        List<WeightedTrace> hit =
                sample(population, one -> strata.contains(one) ? size : 0, group.filter(), paths);
        hit.removeIf(one -> !group.isIn(one.trace()));
        // Not within the selection, which often has only failed requests.
        Population all = population.everything();
        List<Operation> roots =
                group.occurrences().stream().map(ErrorGroup.Occurrence::root).distinct().toList();
        List<WeightedTrace> others =
                sample(all, all.sizesOf(roots, size), group.requestFilter(), paths);
        others.removeIf(one -> group.isIn(one.trace()));
        List<ErrorImpact.Field> fields = FieldShares.compare(paths.fields(), hit, others);
        fields.sort(Comparator.comparing(field -> !field.distinctive()));
        SampleSize sample = SampleSize.of(hit);
        String text = text(described, sample, fields);
        return new ErrorImpact(
                described, text, sample, SampleSize.of(others), fields, population.warnings());
    }

    /** From the newest example of each root operation, then from other new ones. */
    private ExamplePaths paths() throws InterruptedException {
        Set<Operation> roots = new HashSet<>();
        List<ErrorGroup.Occurrence> firsts = new ArrayList<>();
        List<ErrorGroup.Occurrence> rest = new ArrayList<>();
        for (ErrorGroup.Occurrence occurrence : group.newest()) {
            (roots.add(occurrence.root()) ? firsts : rest).add(occurrence);
        }
        ExamplePaths paths = new ExamplePaths();
        paths.add(group.key());
        for (ErrorGroup.Occurrence example :
                Stream.concat(firsts.stream(), rest.stream()).limit(EXAMPLES).toList()) {
            paths.add(
                    population.source().trace(example.trace().traceId(), population.selection()),
                    example.error().getSpanID());
        }
        return paths;
    }

    private static List<WeightedTrace> sample(
            Population traces, ToIntFunction<Stratum> sizes, String filter, ExamplePaths paths)
            throws InterruptedException {
        Sample.Request request =
                paths.request(traces.selection().spans(filter), DetailsHint.ERRORS);
        return new ArrayList<>(traces.draw(sizes, request).traces());
    }

    private static String text(
            ErrorReport.Group group, SampleSize sample, List<ErrorImpact.Field> fields) {
        List<String> parts = new ArrayList<>();
        parts.add(
                (group.estimated() ? "about " : "")
                        + Figures.count(group.requests(), "request")
                        + rootsOf(group));
        fields.stream()
                .filter(ErrorImpact.Field::distinctive)
                .map(ImpactSearch::text)
                .distinct()
                .limit(DISTINCTIVE_IN_TEXT)
                .forEach(parts::add);
        // Attributes are read on the paths of the examples.
        boolean isLowerBound = sample.sampled() || group.roots().size() > EXAMPLES;
        for (FieldRole role : List.of(FieldRole.TENANT, FieldRole.USER, FieldRole.POD)) {
            fields.stream()
                    .filter(field -> field.role().equals(role.word()))
                    .filter(one -> role != FieldRole.POD || one.service().equals(group.service()))
                    .findFirst()
                    .filter(field -> !field.distinctive() || field.distinct() > 1)
                    .map(field -> Figures.count(field.distinct(), role.word()))
                    .ifPresent(count -> parts.add((isLowerBound ? "at least " : "") + count));
        }
        return String.join("; ", parts);
    }

    /** The most frequent root, unless it may lead a sample by chance. */
    private static String rootsOf(ErrorReport.Group group) {
        ErrorReport.Root root = group.roots().getFirst();
        if (root.operation().isEmpty()) {
            return "";
        }
        if (group.roots().size() == 1) {
            boolean isKnown =
                    group.examinedTraces() >= Math.min(group.requests(), RankScore.MIN_EVENTS);
            return isKnown ? ", all " + root.operation() : "";
        }
        double share = (double) root.requests() / group.requests();
        if (group.examinedTraces() >= group.requests()) {
            return ", " + Figures.percent(share) + " " + root.operation();
        }
        return share < LEADING_SHARE || group.examinedTraces() < TRACES_OF_ROOT
                ? ", at least " + group.roots().size() + " operations"
                : ", about "
                        + Figures.percent(Math.min(0.95, Math.round(20 * share) / 20.0))
                        + " "
                        + root.operation();
    }

    private static String text(ErrorImpact.Field field) {
        ErrorImpact.Value value = field.values().getFirst();
        return "%s %s %s (others %s)"
                .formatted(
                        field.key().substring(field.key().indexOf('.') + 1),
                        value.value(),
                        Figures.percent(value.share()),
                        Figures.percent(value.othersShare()));
    }
}
