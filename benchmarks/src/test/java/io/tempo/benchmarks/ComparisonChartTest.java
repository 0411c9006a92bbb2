package io.tempo.benchmarks;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.benchmarks.ServerResults.Answer;
import io.tempo.benchmarks.ServerResults.Verdict;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.xml.sax.InputSource;

import java.io.StringReader;
import java.nio.file.Path;
import java.util.List;

import javax.xml.parsers.DocumentBuilderFactory;

final class ComparisonChartTest {

    private static final List<String> NAMES = List.of("A", "B & C");

    private final ServerResults first =
            new ServerResults(
                    100,
                    10,
                    500,
                    1000,
                    List.of(
                            answer("count", Verdict.RIGHT, 1),
                            answer("p90", Verdict.RIGHT, 4),
                            answer("tags", Verdict.RIGHT, 50),
                            answer("word", Verdict.RIGHT, 60)),
                    List.of());
    private final ServerResults second =
            new ServerResults(
                    100,
                    40,
                    800,
                    2000,
                    List.of(
                            answer("count", Verdict.RIGHT, 4),
                            answer("p90", Verdict.APPROXIMATE, 9),
                            answer("tags", Verdict.WRONG, 0.123),
                            answer("word", Verdict.UNSUPPORTED, 0.01)),
                    List.of());

    private static Answer answer(String question, Verdict verdict, double seconds) {
        return new Answer(question, verdict, seconds, 0, 0);
    }

    @Test
    void theMeanLeavesOutWhatEitherServerGotWrong() {
        assertThat(ComparisonChart.table(NAMES, first, second))
                .isEqualTo(
                        """
                        | Seconds | A, under ingest | B & C, under ingest |
                        |---|---|---|
                        | count | 1.0 | 4.0 |
                        | p90 | 4.0 | 9.0, approximate |
                        | tags | 50 | 0.12, wrong |
                        | word | 60 | unsupported |
                        | **geometric mean** | 2.0 | 6.0 |

                        The mean under ingest is of the 2 questions that both answered rightly; its ratio is 3.0.
                        """);
    }

    @Test
    void barsAreInProportionAndOnlyOfWhatBothHave() throws Exception {
        String svg = ComparisonChart.svg(NAMES, first.withSettled(first.underIngest()), second);

        var bars =
                DocumentBuilderFactory.newInstance()
                        .newDocumentBuilder()
                        .parse(new InputSource(new StringReader(svg)))
                        .getElementsByTagName("rect");
        assertThat(bars.getLength()).isEqualTo(8);
        assertThat(svg)
                .containsSubsequence(
                        "Peak memory during ingest, at 100 spans/s", "500 MiB", "800 MiB")
                .containsSubsequence("Peak memory with queries", "1,000 MiB", "2,000 MiB")
                .containsSubsequence("width=\"48\"", "10 s", "width=\"190\"", "40 s");
    }

    @Test
    void settledAnswersAreAddedToTheSavedFigures(@TempDir Path folder) throws Exception {
        Path file = folder.resolve("figures.json");
        first.write(file);

        assertThat(ServerResults.readOrEmpty(file).withSettled(second.underIngest()))
                .isEqualTo(
                        new ServerResults(
                                100, 10, 500, 1000, first.underIngest(), second.underIngest()));
    }
}
