package io.tempo.launcher;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.app.config.ServerConfigLoader;
import io.tempo.app.loadgen.LoadGenCommand;
import io.tempo.app.process.TempoProcess;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FixedPorts;
import io.tempo.core.testing.FullSuite;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import picocli.CommandLine;

import java.io.IOException;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;

/** The parts of {@code tempo train}; as a whole it runs in builds that skip the tests. */
final class StartupCacheTrainingTest {

    private static final Path JAVA_HOME = Path.of(System.getProperty("java.home"));

    @TempDir Path folder;

    @Test
    @FullSuite
    void aServerTakesItsConfigurationAndAnswersItsQueries() throws Exception {
        int api = FixedPorts.next();
        String yaml = StartupCacheTraining.configuration(folder, api, 0, 0);
        try (TempoProcess server =
                TempoProcess.start(ServerConfigLoader.loadYaml("tempo.yaml", yaml))) {
            TrainingQueries queries = new TrainingQueries(api);
            Eventually.until("the server is ready", queries::isReady);
            CommandLine load =
                    new CommandLine(new LoadGenCommand())
                            .setOut(new PrintWriter(Writer.nullWriter()));
            String endpoint = "--endpoint=localhost:" + server.otlpHttpPort();
            assertThat(load.execute(endpoint, "--spans=2000")).isZero();
            assertThat(queries.ask()).as("traces that were asked for").isPositive();
        }
        assertThatThrownBy(new TrainingQueries(api)::ask).isInstanceOf(IOException.class);
    }

    @Test
    void aServerThatDoesNotStartLeavesNoCache() throws Exception {
        Path jar = Files.writeString(folder.resolve("tempo.jar"), "no classes");
        Files.writeString(folder.resolve("tempo.aot"), "of an earlier version");
        StartupCacheTraining training =
                new StartupCacheTraining(
                        new StartupCache(jar, JAVA_HOME), List.of("-XX:+NoSuchOption"), folder);
        assertThatThrownBy(training::train)
                .hasMessage(
                        "the server did not start; its output is in "
                                + folder.resolve("output.log"));
        assertThat(folder).isDirectoryNotContaining("glob:**.aot*");
    }

    @Test
    void itTakesNoArguments() throws Exception {
        Path jar = folder.resolve("tempo.jar");
        JvmOptions none = new JvmOptions(List.of(), List.of());
        assertThat(
                        StartupCacheTraining.run(
                                new StartupCache(jar, JAVA_HOME), none, List.of("-target=querier")))
                .isEqualTo(2);
    }
}
