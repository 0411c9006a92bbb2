package io.tempo.querier.diagnosis;

import io.tempo.core.cause.DetailsHint;
import io.tempo.core.census.Stratum;
import io.tempo.core.search.TraceMatch;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.ToIntFunction;
import java.util.stream.Stream;

/** Compares the requests that have an error with others of the same root operations. */
final class ImpactSearch {

    private static final int EXAMPLES = 3;
    private static final int DISTINCTIVE_IN_TEXT = 3;

    private final Population population;
    private final ErrorGroup group;

    ImpactSearch(Population population, ErrorGroup group) {
        this.population = population;
        this.group = group;
    }

    ErrorImpact run(ErrorReport.Group described) throws InterruptedException {

        ExamplePaths paths = paths();
        Set<Stratum> strata = group.strata();
        List<WeightedTrace> hit =
                sample(
                        population,
                        stratum -> strata.contains(stratum) ? FieldShares.SAMPLE_SIZE : 0,
                        group.filter(),
                        paths,
                        group::isIn);
        // Not within the selection, which often has only failed requests.
        Population all = population.everything();
        List<Operation> roots =
                group.occurrences().stream().map(ErrorGroup.Occurrence::root).distinct().toList();
        List<WeightedTrace> others =
                sample(
                        all,
                        all.sizesOf(roots, FieldShares.SAMPLE_SIZE),
                        group.requestFilter(),
                        paths,
                        Predicate.not(group::isIn));
        List<ErrorImpact.Field> fields =
                FieldShares.compare(paths.fields(), hit, others).stream()
                        .sorted(Comparator.comparing(field -> !field.distinctive()))
                        .toList();
        return new ErrorImpact(
                described,
                text(described, SampleSize.of(hit), fields),
                SampleSize.of(hit),
                SampleSize.of(others),
                fields,
                population.warnings());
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
            Population traces,
            ToIntFunction<Stratum> sizes,
            String filter,
            ExamplePaths paths,
            Predicate<TraceMatch> wanted)
            throws InterruptedException {
        Selection spans = traces.selection().spans(filter).spans(paths.filter(), paths.select());
        return traces
                .draw(
                        sizes,
                        new Sample.Request(
                                spans,
                                Optional.of(DetailsHint.ERRORS),
                                FieldShares.SPANS_PER_TRACE))
                .traces()
                .stream()
                .filter(one -> wanted.test(one.trace()))
                .toList();
    }

    private static String text(
            ErrorReport.Group group, SampleSize sample, List<ErrorImpact.Field> fields) {
        ErrorReport.Root root = group.roots().getFirst();
        String share =
                group.roots().size() == 1
                        ? "all"
                        : Figures.percent((double) root.requests() / group.requests());
        List<String> parts = new ArrayList<>();
        parts.add(
                (group.estimated() ? "about " : "")
                        + Figures.count(group.requests(), "request")
                        + (root.operation().isEmpty()
                                ? ""
                                : ", " + share + " " + root.operation()));
        fields.stream()
                .filter(ErrorImpact.Field::distinctive)
                .map(ImpactSearch::text)
                .distinct()
                .limit(DISTINCTIVE_IN_TEXT)
                .forEach(parts::add);
        for (FieldRole role : List.of(FieldRole.TENANT, FieldRole.USER, FieldRole.POD)) {
            fields.stream()
                    .filter(field -> field.role().equals(role.word()))
                    .filter(
                            field ->
                                    role != FieldRole.POD
                                            || field.service().equals(group.service()))
                    .findFirst()
                    .filter(field -> !field.distinctive() || field.distinct() > 1)
                    .map(field -> Figures.count(field.distinct(), role.word()))
                    .ifPresent(count -> parts.add((sample.sampled() ? "at least " : "") + count));
        }
        return String.join("; ", parts);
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
