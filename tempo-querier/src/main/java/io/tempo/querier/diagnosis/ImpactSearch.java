package io.tempo.querier.diagnosis;

import io.tempo.core.cause.DetailsHint;
import io.tempo.core.search.TraceMatch;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Predicate;
import java.util.stream.Stream;

/** Compares the requests that have an error with others of the same root operations. */
final class ImpactSearch {

    private static final int EXAMPLES = 3;
    private static final int DISTINCTIVE_IN_TEXT = 3;

    private final TraceSource source;
    private final Selection selection;
    private final ErrorGroup group;

    ImpactSearch(TraceSource source, Selection selection, ErrorGroup group) {
        this.source = source;
        this.selection = selection;
        this.group = group;
    }

    ErrorImpact run(ErrorReport.Group described) throws InterruptedException {

        ExamplePaths paths = paths();
        Sample hit = sample(selection.spans(group.filter()), paths, group::isIn);
        // Not within the selection, which often has only failed requests.
        Selection sameRoots =
                new Selection(
                        group.requestFilter(), selection.startSeconds(), selection.endSeconds());
        Sample others = sample(sameRoots, paths, Predicate.not(group::isIn));
        List<ErrorImpact.Field> fields =
                FieldShares.compare(paths.fields(), hit, others).stream()
                        .sorted(Comparator.comparing(field -> !field.distinctive()))
                        .toList();
        return new ErrorImpact(
                described,
                text(described, hit.size(), fields),
                hit.size(),
                others.size(),
                fields,
                Stream.concat(hit.warnings().stream(), others.warnings().stream())
                        .distinct()
                        .toList());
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
                    source.trace(example.trace().traceId(), selection),
                    example.error().getSpanID());
        }
        return paths;
    }

    private Sample sample(Selection traces, ExamplePaths paths, Predicate<TraceMatch> wanted)
            throws InterruptedException {
        Selection spans = traces.spans(paths.filter(), paths.select());
        Sample.Request request =
                new Sample.Request(
                        spans,
                        DetailsHint.ERRORS,
                        FieldShares.SAMPLE_SIZE,
                        FieldShares.SPANS_PER_TRACE);
        return Sample.draw(source, request).where(wanted);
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
                (sample.sampled() ? "about " : "")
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
