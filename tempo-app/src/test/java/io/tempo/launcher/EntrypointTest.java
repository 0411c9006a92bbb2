package io.tempo.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.DisabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;

/** The image's entrypoint, with a {@code java} that prints the server's command line. */
@DisabledOnOs(value = OS.WINDOWS, disabledReason = "needs sh")
final class EntrypointTest {

    @TempDir private Path folder;

    @BeforeEach
    void replaceJava() throws Exception {
        String script =
                """
                #!/bin/sh
                case "$*" in *Main\\ -health) echo "inherited: $JAVA_TOOL_OPTIONS$JDK_JAVA_OPTIONS" ;; esac
                case "$*" in *Main) echo "in image: $TEMPO_IN_IMAGE" ;; esac
                case "$*" in *ImageJvmOptions*) ;; *) exec printf '%%s\\n' "$@" ;; esac
                while [ "$1" != io.tempo.launcher.ImageJvmOptions ]; do shift; done
                exec '%s/bin/java' -cp '%s' "$@"
                """
                        .formatted(System.getProperty("java.home"), Launcher.jar());
        Path java = Files.writeString(folder.resolve("java"), script);
        assertThat(java.toFile().setExecutable(true)).isTrue();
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
    void passesOptionsAndArgumentsWhole() throws IOException {
        Map<String, String> environment =
                Map.of(
                        "JAVA_OPTS", "-Xmx2g -Dname='a b' -Dpattern=*",
                        "JAVA_TOOL_OPTIONS", "-XX:+UseG1GC -javaagent:missing.jar");
        assertThat(start(environment, "-target=all", "-config.file=/a b"))
                .contains("-Xmx2g", "-Dname=a b", "-Dpattern=*", "-XX:InlineSmallCode=1000")
                .noneMatch(option -> option.matches(".*(Use.*GC|OutOfMemoryError|javaagent.*)"))
                .endsWith("io.tempo.app.Main", "-target=all", "-config.file=/a b");
    }

    @Test
    void needsNoArgumentsOrVariables() throws IOException {
        assertThat(start(Map.of()))
                .contains("in image: true")
                .anyMatch(option -> option.matches("-XX:\\+Use(G1|Parallel)GC"))
                .endsWith("io.tempo.app.Main");
    }

    @Test
    void theHealthCheckInheritsOnlyTheOptionsForTls() throws IOException {
        Map<String, String> environment =
                Map.of(
                        "JAVA_TOOL_OPTIONS", "-Dcom.sun.management.jmxremote.port=9010",
                        "JDK_JAVA_OPTIONS", "-Djavax.net.ssl.trustStore='/a b' -javaagent:a.jar");
        assertThat(start(environment, "-health"))
                .startsWith("inherited: -Djavax.net.ssl.trustStore='/a b'")
                .contains("-Dtempo.health.folders=/dev/shm:/tmp:/var/tempo/.libraries")
                .endsWith("io.tempo.app.Main", "-health");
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
