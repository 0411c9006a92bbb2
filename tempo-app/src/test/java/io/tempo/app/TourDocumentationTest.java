package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/** Checks that the tour of the code stays short, and names classes and methods that exist. */
class TourDocumentationTest {

    private static final Path TOUR = Path.of("../docs/internals/tour.md");

    /** The link that begins a step. Its groups are the class, its method if any, and the path. */
    private static final Pattern STEP =
            Pattern.compile("(?m)^\\d+\\. \\[`(\\w+)(?:\\.(\\w+))?`]\\(([^)]+)\\)");

    @ParameterizedTest
    @ValueSource(strings = {"A span", "A search"})
    void eachStepLinksToTheClassAndMethodThatItNames(String heading) throws IOException {
        String section =
                Pattern.compile("(?m)^## ")
                        .splitAsStream(Files.readString(TOUR))
                        .filter(text -> text.startsWith(heading))
                        .findFirst()
                        .orElseThrow();
        List<MatchResult> steps = STEP.matcher(section).results().toList();

        assertThat(steps)
                .hasSizeBetween(1, 12)
                .hasSameSizeAs(section.lines().filter(line -> line.matches("\\d+\\. .*")).toList());
        for (MatchResult step : steps) {
            Path source = TOUR.resolveSibling(step.group(3));
            assertThat(source).isRegularFile().hasFileName(step.group(1) + ".java");
            if (step.group(2) != null) {
                assertThat(Files.readString(source))
                        .as("the declaration of %s.%s", step.group(1), step.group(2))
                        .containsPattern("(?m)^    \\S.* " + step.group(2) + "\\(");
            }
        }
    }
}
