package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.integration.TestTempo;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import picocli.CommandLine;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Stream;

/** Checks that {@code docs/api} has every route, and {@code docs/cli.md} every command. */
class ApiDocumentationTest {

    private static String document(String name) throws Exception {
        return Files.readString(Path.of("../..", "docs", name));
    }

    @Test
    void everyPathIsExplained(@TempDir Path folder) throws Exception {
        List<String> paths;
        try (TestTempo tempo =
                TestTempo.start(folder, "query_frontend: {mcp_server: {enabled: true}}")) {
            paths =
                    tempo.get("/status/endpoints")
                            .body()
                            .lines()
                            .filter(line -> line.startsWith("/") || line.startsWith("^"))
                            .map(line -> line.split(" ")[0])
                            .toList();
        }
        assertThat(paths).hasSizeGreaterThan(15);
        StringBuilder document = new StringBuilder(document("api.md"));
        try (Stream<Path> pages = Files.list(Path.of("../../docs/api"))) {
            for (Path page : pages.toList()) {
                document.append(Files.readString(page));
            }
        }
        for (String path : paths) {
            String written = path;
            if (path.startsWith("/tempopb.StreamingQuerier/")) {
                written = '`' + path.substring(path.lastIndexOf('/') + 1) + '`';
            } else if (path.startsWith("/grpc.")) {
                written = path.substring(1);
            } else if (path.startsWith("^")) {
                written = path.replaceAll("[$^]", "").replace("(?<tagName>.+)", "{name}");
            } else if (path.contains(":")) {
                written =
                        path.replace(":traceID", "{id}")
                                .replace(":id", "{id}")
                                .replace(":tenant", "{tenant}")
                                .replace(":endpoint", "")
                                .replace(":file", "");
            }
            assertThat(document).as(path).contains(written);
        }
    }

    @Test
    void everyPartOfTheCommandLineIsExplained() throws Exception {
        String document = document("cli.md");
        for (CommandLine command : Main.commandLine().getSubcommands().values()) {
            String name = command.getCommandName();
            assertThat(document).contains("`tempo " + name);
            assertThat(command.getSubcommands().keySet())
                    .allSatisfy(
                            part ->
                                    assertThat(document)
                                            .containsPattern(
                                                    "`tempo " + name + " " + part + "[ `]"));
        }
    }
}
