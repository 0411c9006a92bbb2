package io.tempo.browser;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.Seeds;

import org.junit.jupiter.api.DynamicContainer;
import org.junit.jupiter.api.DynamicTest;
import org.junit.jupiter.api.TestFactory;
import org.junit.jupiter.api.extension.ExtendWith;

import java.io.IOException;
import java.nio.file.DirectoryStream;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Runs the unit tests, {@code tempo-ui/src/test/ui/*.test.ts}. */
@ExtendWith(ShopInBrowser.class)
class UnitsTest {

    /** The output folder of the tempo-ui build for these tests. */
    private static final Path SCRIPTS = Path.of("../../tempo-ui/target/ui-tests");

    @TestFactory
    List<DynamicContainer> modules(Browser browser, RunningTempo tempo) throws IOException {
        browser.open(tempo.address("/ui/"));
        List<DynamicContainer> modules = new ArrayList<>();
        try (DirectoryStream<Path> scripts = Files.newDirectoryStream(SCRIPTS)) {
            for (Path script : scripts) {
                modules.add(module(browser, script));
            }
        }
        return modules;
    }

    private static DynamicContainer module(Browser browser, Path script) throws IOException {
        List<List<String>> tested =
                browser.test(
                        "seed = %d; tries = %d;%s"
                                .formatted(
                                        1 + Math.floorMod(Seeds.ofRun(), 1 << 30),
                                        Integer.getInteger("units.tries", 6),
                                        Files.readString(script)));
        assertThat(tested).as("tests in %s", script).isNotEmpty();
        return DynamicContainer.dynamicContainer(
                script.getFileName().toString().replace(".test.js", ""),
                tested.stream()
                        .map(test ->
                                DynamicTest.dynamicTest(
                                        test.getFirst(),
                                        () -> assertThat(test.getLast()).isEmpty())));
    }
}
