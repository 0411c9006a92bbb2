package io.tempo.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** How the image starts the JVM, asked with a {@code java} that prints its arguments. */
final class EntrypointTest {

    private static final String CACHE = "-XX:AOTCache=/usr/share/tempo/tempo.aot";
    private static final String SOFT_LIMIT = "-Dtempo.heap.soft=true";

    @TempDir private Path folder;

    @BeforeEach
    void printArguments() throws IOException {
        program("java", "printf '%s\\n' \"$@\"");
    }

    private void program(String name, String script) throws IOException {
        Path file = Files.writeString(folder.resolve(name), "#!/bin/sh\n" + script + "\n");
        assertThat(file.toFile().setExecutable(true)).isTrue();
    }

    private List<String> start(Map<String, String> environment, String... arguments)
            throws IOException {
        Path script = Path.of("../docker/entrypoint.sh").toAbsolutePath().normalize();
        ProcessBuilder builder = new ProcessBuilder("sh", script.toString());
        builder.command().addAll(List.of(arguments));
        builder.redirectErrorStream(true).environment().clear();
        builder.environment().put("PATH", folder + ":/usr/bin:/bin");
        builder.environment().putAll(environment);
        Process process = builder.start();
        process.getOutputStream().close();
        String output = new String(process.getInputStream().readAllBytes(), StandardCharsets.UTF_8);
        return output.lines().toList();
    }

    @Test
    void defaults() throws IOException {
        assertThat(start(Map.of(), "-target=all", "-config.file=/a b"))
                .contains(
                        CACHE,
                        "-XX:+UseParallelGC",
                        "-XX:MaxRAMPercentage=60",
                        "-XX:Tier4InvocationThreshold=15000",
                        "-XX:Tier4BackEdgeThreshold=120000",
                        "-XX:+ExitOnOutOfMemoryError")
                .endsWith("io.tempo.app.Main", "-target=all", "-config.file=/a b");
        assertThat(start(Map.of("JAVA_OPTS", "-Xmx9g"), "-health"))
                .contains("-XX:+UseSerialGC", "-Xmx64m")
                .doesNotContain("-Xmx9g");
        assertThat(start(Map.of("JAVA_OPTS", "-Xmx9g"), "blocks", "list"))
                .as("fits in beside a server")
                .contains("-XX:+UseSerialGC", "-XX:MaxRAMPercentage=25")
                .doesNotContain("-Xmx9g");
    }

    @Test
    void singleComponentsHaveACacheOfTheirOwn() throws IOException {
        String component = "-XX:AOTCache=/usr/share/tempo/component.aot";
        assertThat(start(Map.of(), "-config.file=x", "-target=querier")).contains(component);
        assertThat(start(Map.of(), "--target=live-store")).contains(component);
        assertThat(start(Map.of(), "-target", "querier"))
                .contains(component)
                .endsWith("-target", "querier");
        assertThat(start(Map.of(), "-target", "all")).contains(CACHE);
        assertThat(start(Map.of(), "--target=all")).contains(CACHE);
        assertThat(start(Map.of())).contains(CACHE);
    }

    @ParameterizedTest
    @ValueSource(strings = {"JAVA_TOOL_OPTIONS", "JDK_JAVA_OPTIONS", "_JAVA_OPTIONS"})
    void whatTheJvmReadsItselfWins(String variable) throws IOException {
        Map<String, String> chosen = Map.of(variable, "-Dx=y -XX:+UseG1GC -Xms2g -Xmx3g");
        assertThat(start(chosen, "-target=all"))
                .noneMatch(o -> o.matches("-XX:\\+Use.*GC") || o.contains("RAMPercentage"));
        assertThat(start(chosen, "-health"))
                .noneMatch(o -> o.matches("-XX:\\+Use.*GC"))
                .as("less than the chosen least heap")
                .containsSubsequence("-Xms8m", "-Xmx64m");
    }

    @ParameterizedTest
    @CsvSource({
        "1, max, -Xmn80m",
        "4, '', -Xmn160m",
        "4, 9223372036854771712, -Xmn160m",
        "64, 536870912, -Xmn64m",
    })
    void theYoungGenerationSuitsProcessorsAndMemory(int processors, String limit, String young)
            throws IOException {
        program("nproc", "echo " + processors);
        program("cat", "echo " + limit);
        assertThat(start(Map.of())).contains(young, SOFT_LIMIT);
        assertThat(start(Map.of(), "-target=querier")).doesNotContain(young, SOFT_LIMIT);
    }

    @ParameterizedTest
    @ValueSource(strings = {"-Xmx4g", "-XX:MaxRAMPercentage=70", "-XX:+UseG1GC", "-XX:NewRatio=1"})
    void generationsAreLeftToWhoChoosesAnythingOfTheHeap(String option) throws IOException {
        assertThat(start(Map.of("JAVA_OPTS", option)))
                .doesNotContain(SOFT_LIMIT)
                .noneMatch(ours -> ours.startsWith("-Xmn"));
    }

    @Test
    void optionsOfTheImageWin() throws IOException {
        assertThat(start(Map.of("JAVA_OPTS", "-XX:Tier4LoadFeedback=1"), "-target=all"))
                .filteredOn(option -> option.startsWith("-XX:Tier"))
                .containsExactly("-XX:Tier4LoadFeedback=1");
        assertThat(start(Map.of("JAVA_OPTS", "-XX:+UseZGC -XX:MaxRAMPercentage=70"), "-target=all"))
                .contains("-XX:+UseZGC", "-XX:MaxRAMPercentage=70")
                .doesNotContain("-XX:+UseParallelGC", "-XX:MaxRAMPercentage=60");
        assertThat(start(Map.of("JAVA_OPTS", "-XX:AOTCacheOutput=/var/tempo/t.aot"), "-target=all"))
                .doesNotContain(CACHE);
    }

    /** Maven refuses to build any of them if one is missing. */
    @Test
    void theImageIsBuiltWithAllModules() throws IOException {
        String sent = Files.readString(Path.of("../.dockerignore"));
        List<String> modules =
                Pattern.compile("<module>(.*)</module>")
                        .matcher(Files.readString(Path.of("../pom.xml")))
                        .results()
                        .map(module -> module.group(1))
                        .filter(module -> !module.startsWith("tempo-"))
                        .toList();
        assertThat(modules)
                .isNotEmpty()
                .allSatisfy(module -> assertThat(sent).contains("\n!" + module + "/pom.xml\n"));
    }
}
