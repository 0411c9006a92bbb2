package io.tempo.core.traceql;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.traceql.TraceQlException.Kind;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

import java.io.IOException;
import java.io.InputStream;
import java.lang.reflect.RecordComponent;
import java.nio.charset.StandardCharsets;
import java.util.EnumSet;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** Accepts and refuses what the language does. */
class TraceQlConformanceTest {

    /** What the language reserves for later, and is answered here. */
    private static final Set<Integer> ANSWERED = Set.of(41, 64);

    /** Examples that Tempo does not parse, since it restricts where a pipeline in parentheses may stand. */
    private static final Set<Integer> WITH_PIPELINES_AS_OPERANDS = Set.of(76, 77, 79);

    /**
     * A case of {@code language.txt}.
     *
     * @param same a query that means the same, if there is one
     * @param refusal kind, place and text of the message that the query is refused with, if it is
     */
    record Case(String query, Optional<String> same, Optional<String> refusal) {

        private static final Pattern OUTCOME = Pattern.compile("\n(==|!!) ");

        static Case parse(String text) {
            Matcher outcome = OUTCOME.matcher(text);
            if (!outcome.find()) {
                return new Case(text, Optional.empty(), Optional.empty());
            }
            String query = text.substring(0, outcome.start());
            Optional<String> rest = Optional.of(text.substring(outcome.end()));
            return outcome.group(1).equals("==")
                    ? new Case(query, rest, Optional.empty())
                    : new Case(query, Optional.empty(), rest);
        }
    }

    @ParameterizedTest
    @MethodSource("language")
    void agreesOnTheLanguage(Case example) {
        if (example.refusal().isEmpty()) {
            assertAccepted(example.query());
            example.same()
                    .ifPresent(
                            same ->
                                    assertThat(TraceQl.parse(example.query()))
                                            .isEqualTo(TraceQl.parse(same)));
            return;
        }
        String[] expected = example.refusal().get().split(" ", 3);
        assertThatThrownBy(() -> TraceQl.parseAndValidate(example.query()))
                .isInstanceOfSatisfying(
                        TraceQlException.class,
                        e -> {
                            String kind =
                                    switch (e.kind()) {
                                        case PARSE -> "parse";
                                        case VALIDATION -> "invalid";
                                        case UNSUPPORTED -> "unsupported";
                                    };
                            String place = e.at().line() + ":" + e.at().column();
                            assertThat(kind + " " + place)
                                    .as(e.getMessage())
                                    .isEqualTo(expected[0] + " " + expected[1]);
                            assertThat(e).hasMessageContaining(expected[2]);
                        });
    }

    /** So that whoever adds to the language adds cases, too. */
    @Test
    void theCasesHaveEverythingThatAQueryCanHave() throws IOException {
        Set<Object> found = new HashSet<>();
        language()
                .filter(example -> example.refusal().isEmpty())
                .forEach(example -> collect(TraceQl.parse(example.query()), found));
        Set<Object> expected = new HashSet<>();
        Stream.of(
                        QueryBody.class,
                        Stage.class,
                        SpansetExpression.class,
                        FieldExpression.class,
                        ScalarExpression.class,
                        MetricsExpression.class,
                        MetricsFunction.class,
                        PostStage.class,
                        Static.class)
                .forEach(type -> leaves(type, expected));
        Stream.of(
                        Scope.values(),
                        Intrinsic.values(),
                        Operator.values(),
                        UnaryOperator.values(),
                        SpansetOperator.values(),
                        AggregateFunction.values(),
                        MetricsFunctionName.values(),
                        Status.values(),
                        SpanKind.values())
                .forEach(values -> expected.addAll(List.of(values)));
        // Refused wherever it stands, and folded into other nodes.
        expected.removeAll(
                Set.of(
                        Intrinsic.PARENT,
                        Static.Nil.class,
                        ScalarExpression.PipelineAggregate.class));
        assertThat(found).containsAll(expected);
    }

    private static void leaves(Class<?> type, Set<Object> classes) {
        if (type.isSealed()) {
            for (Class<?> permitted : type.getPermittedSubclasses()) {
                leaves(permitted, classes);
            }
        } else {
            classes.add(type);
        }
    }

    /** Adds the classes of all nodes, and all enum constants, of a tree of records. */
    private static void collect(Object node, Set<Object> found) {
        switch (node) {
            case Enum<?> constant -> found.add(constant);
            case Optional<?> optional -> optional.ifPresent(value -> collect(value, found));
            case Iterable<?> list -> list.forEach(value -> collect(value, found));
            case Record parent -> {
                found.add(parent.getClass());
                for (RecordComponent component : parent.getClass().getRecordComponents()) {
                    try {
                        collect(component.getAccessor().invoke(parent), found);
                    } catch (ReflectiveOperationException e) {
                        throw new AssertionError(e);
                    }
                }
            }
            default -> {}
        }
    }

    @ParameterizedTest
    @MethodSource("examples")
    void agreesOnTheExamples(int number, String outcome, String query) {
        switch (outcome) {
            case "ok" -> assertAccepted(query);
            case "parse" -> {
                if (WITH_PIPELINES_AS_OPERANDS.contains(number)) {
                    assertAccepted(query);
                } else {
                    assertThat(refusal(query)).contains(Kind.PARSE);
                }
            }
            case "invalid" -> assertThat(refusal(query)).contains(Kind.VALIDATION);
            case "unsup" -> {
                if (ANSWERED.contains(number)) {
                    assertAccepted(query);
                } else {
                    assertThat(refusal(query)).contains(Kind.UNSUPPORTED);
                }
            }
            default -> throw new AssertionError(outcome);
        }
    }

    private static void assertAccepted(String text) {
        Query query = TraceQl.parseAndValidate(text);
        Query again = TraceQl.parseAndValidate(query.text());
        assertThat(again).isEqualTo(query);
        assertThat(again.text()).isEqualTo(query.text());
    }

    private static Optional<Kind> refusal(String query) {
        try {
            TraceQl.parseAndValidate(query);
            return Optional.empty();
        } catch (TraceQlException e) {
            assertThat(e.kind()).isIn(EnumSet.allOf(Kind.class));
            assertThat(e.at().line()).isPositive();
            assertThat(e.at().column()).isPositive();
            assertThat(e).hasMessageContaining(" at line " + e.at().line() + ", col ");
            return Optional.of(e.kind());
        }
    }

    static Stream<Case> language() throws IOException {
        try (InputStream in = resource("language.txt")) {
            String text = new String(in.readAllBytes(), StandardCharsets.UTF_8);
            return Stream.of(text.split("\n\n+"))
                    .filter(block -> !block.startsWith("#"))
                    .map(block -> Case.parse(block.stripTrailing()));
        }
    }

    static Stream<Arguments> examples() throws IOException {
        try (InputStream in = resource("examples.tsv")) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8)
                    .lines()
                    .map(line -> line.split("\t", 3))
                    .map(cells -> Arguments.of(Integer.valueOf(cells[0]), cells[1], cells[2]));
        }
    }

    private static InputStream resource(String name) {
        return TraceQlConformanceTest.class.getResourceAsStream("/traceql/" + name);
    }
}
