package io.tempo.benchmarks;

import com.google.common.xml.XmlEscapers;

import io.tempo.benchmarks.ServerResults.Answer;

import picocli.CommandLine.Command;
import picocli.CommandLine.Option;
import picocli.CommandLine.Parameters;

import java.io.IOException;
import java.math.BigDecimal;
import java.math.MathContext;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.Callable;
import java.util.stream.Stream;

/** Compares the saved {@link ServerResults} of two servers. */
@Command(
        name = "chart",
        description =
                "Draws the figures that live and settled have saved for two servers as an SVG file,"
                        + " and prints their query latencies as a Markdown table.")
final class ComparisonChart implements Callable<Integer> {

    private static final int PANEL_WIDTH = 390;
    private static final int PANEL_HEIGHT = 84;
    private static final int NAME_WIDTH = 110;
    private static final int BAR_WIDTH = 190;

    /** These have enough contrast with a light and with a dark page. */
    private static final String TEXT_COLOR = "#777e88";

    private static final List<String> BAR_COLORS = List.of("#2f81f7", "#9aa1ab");

    @Parameters(paramLabel = "FILE", arity = "2", description = "files written by --save")
    private List<Path> files = List.of();

    @Option(
            names = "--names",
            arity = "2",
            paramLabel = "NAME",
            description = "names of the servers")
    private List<String> names = List.of("This project", "Grafana Tempo");

    @Option(names = "--svg", paramLabel = "FILE", description = "the SVG file to write")
    private Path svg = Path.of("comparison.svg");

    /** A figure of both servers, of which less is better. */
    private record Panel(String title, String unit, List<Double> values) {}

    /** The answers of both servers in one phase. */
    private record Phase(String name, List<Answer> first, List<Answer> second) {

        /** The questions that both have answered rightly. */
        List<String> common() {
            return first.stream()
                    .filter(Answer::counts)
                    .map(Answer::question)
                    .filter(question -> find(second, question).filter(Answer::counts).isPresent())
                    .toList();
        }

        /** The geometric mean of the seconds that each has taken for them. */
        List<Double> means() {
            return Stream.of(first, second)
                    .map(answers ->
                            answers.stream()
                                    .filter(answer -> common().contains(answer.question()))
                                    .mapToDouble(answer -> Math.log(answer.seconds()))
                                    .average()
                                    .orElse(Double.NaN))
                    .map(Math::exp)
                    .toList();
        }
    }

    @Override
    public Integer call() throws IOException {
        ServerResults first = ServerResults.read(files.get(0));
        ServerResults second = ServerResults.read(files.get(1));
        Files.writeString(svg, svg(names, first, second));
        System.out.printf(
                "Spans a second that they took: %,d and %,d%n%n", first.rate(), second.rate());
        System.out.print(table(names, first, second));
        return 0;
    }

    private static Optional<Answer> find(List<Answer> answers, String question) {
        return answers.stream().filter(answer -> answer.question().equals(question)).findAny();
    }

    private static List<Phase> phases(ServerResults first, ServerResults second) {
        return Stream.of(
                        new Phase("under ingest", first.underIngest(), second.underIngest()),
                        new Phase("settled", first.settled(), second.settled()))
                .filter(phase -> !phase.first.isEmpty() && !phase.second.isEmpty())
                .toList();
    }

    /** A row for each question, and two columns for each phase. */
    static String table(List<String> names, ServerResults first, ServerResults second) {
        List<Phase> phases = phases(first, second);
        List<String> head = new ArrayList<>(List.of("Seconds"));
        List<String> means = new ArrayList<>(List.of("**geometric mean**"));
        StringBuilder ratios = new StringBuilder();
        for (Phase phase : phases) {
            names.forEach(name -> head.add(name + ", " + phase.name));
            phase.means().forEach(mean -> means.add(number(mean)));
            ratios.append(
                    "The mean %s is of the %d questions that both answered rightly; its ratio is %s.\n"
                            .formatted(
                                    phase.name,
                                    phase.common().size(),
                                    number(phase.means().get(1) / phase.means().get(0))));
        }
        StringBuilder table = new StringBuilder(row(head) + "|---".repeat(head.size()) + "|\n");
        for (String question :
                phases.stream()
                        .flatMap(phase -> phase.first.stream())
                        .map(Answer::question)
                        .distinct()
                        .toList()) {
            List<String> cells = new ArrayList<>(List.of(question));
            for (Phase phase : phases) {
                cells.add(find(phase.first, question).map(ComparisonChart::cell).orElse(""));
                cells.add(find(phase.second, question).map(ComparisonChart::cell).orElse(""));
            }
            table.append(row(cells));
        }
        return table + row(means) + "\n" + ratios;
    }

    private static String row(List<String> cells) {
        return "| " + String.join(" | ", cells) + " |\n";
    }

    private static String cell(Answer answer) {
        String verdict = answer.verdict().name().toLowerCase(Locale.ROOT);
        return switch (answer.verdict()) {
            case RIGHT -> number(answer.seconds());
            case UNSUPPORTED -> verdict;
            default -> number(answer.seconds()) + ", " + verdict;
        };
    }

    /** With two digits, or all before the point. */
    private static String number(double value) {
        if (!Double.isFinite(value)) {
            return "none";
        }
        return value >= 100
                ? String.format(Locale.ROOT, "%,.0f", value)
                : BigDecimal.valueOf(value).round(new MathContext(2)).toPlainString();
    }

    /** Two bars for each figure that both servers have. */
    static String svg(List<String> names, ServerResults first, ServerResults second) {
        String load = loadOf(first, second);
        List<Panel> panels = new ArrayList<>();
        panels.add(
                new Panel(
                        "Peak memory during ingest" + load,
                        "MiB",
                        List.of(
                                (double) first.ingestMegabytes(),
                                (double) second.ingestMegabytes())));
        panels.add(
                new Panel(
                        "Peak memory with queries" + load,
                        "MiB",
                        List.of((double) first.peakMegabytes(), (double) second.peakMegabytes())));
        for (Phase phase : phases(first, second)) {
            panels.add(
                    new Panel(
                            "Query time %s, geometric mean of %d"
                                    .formatted(
                                            phase.name.replace("settled", "when settled"),
                                            phase.common().size()),
                            "s",
                            phase.means()));
        }
        panels.add(
                new Panel(
                        "CPU time for a million spans" + load,
                        "s",
                        List.of(first.cpuSeconds(), second.cpuSeconds())));
        panels.removeIf(panel -> !panel.values.stream().allMatch(value -> value > 0));
        StringBuilder svg =
                new StringBuilder(
                        """
                        <svg xmlns="http://www.w3.org/2000/svg" width="%1$d" height="%2$d" viewBox="0 0 %1$d %2$d"
                         font-family="system-ui, sans-serif" font-size="13" fill="%3$s">
                        """
                                .formatted(
                                        2 * PANEL_WIDTH,
                                        Math.ceilDiv(panels.size(), 2) * PANEL_HEIGHT,
                                        TEXT_COLOR));
        for (int i = 0; i < panels.size(); i++) {
            svg.append(draw(panels.get(i), names, i % 2 * PANEL_WIDTH, i / 2 * PANEL_HEIGHT));
        }
        return svg + "</svg>\n";
    }

    /** Names the rate of spans, rounded to two digits; "" unless both servers took the same. */
    private static String loadOf(ServerResults first, ServerResults second) {
        List<Long> rates =
                Stream.of(first, second)
                        .map(one ->
                                BigDecimal.valueOf(one.rate())
                                        .round(new MathContext(2))
                                        .longValue())
                        .distinct()
                        .toList();
        return rates.size() == 1 ? ", at %s spans/s".formatted(number(rates.getFirst())) : "";
    }

    private static String draw(Panel panel, List<String> names, int left, int top) {
        StringBuilder group =
                new StringBuilder(
                        """
                        <g transform="translate(%d %d)">
                        <text y="16" font-weight="600">%s</text>
                        """
                                .formatted(left, top, panel.title));
        double largest = Math.max(panel.values.get(0), panel.values.get(1));
        for (int i = 0; i < 2; i++) {
            long width = Math.max(1, Math.round(BAR_WIDTH * panel.values.get(i) / largest));
            int baseline = 39 + 22 * i;
            group.append(
                    """
                    <text y="%1$d">%2$s</text><rect x="%3$d" y="%4$d" width="%5$d" height="16" fill="%6$s"/>\
                    <text x="%7$d" y="%1$d">%8$s %9$s</text>
                    """
                            .formatted(
                                    baseline,
                                    XmlEscapers.xmlContentEscaper().escape(names.get(i)),
                                    NAME_WIDTH,
                                    baseline - 13,
                                    width,
                                    BAR_COLORS.get(i),
                                    NAME_WIDTH + width + 6,
                                    number(panel.values.get(i)),
                                    panel.unit));
        }
        return group + "</g>\n";
    }
}
