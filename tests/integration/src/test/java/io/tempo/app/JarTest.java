package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tempo.core.testing.ChildJvm;
import io.tempo.integration.ChildTempo;
import io.tempo.integration.Load;
import io.tempo.launcher.Launcher;

import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.zip.ZipFile;

/** The packaged jar. */
class JarTest {

    private static final Path JAR = Path.of("../../tempo-app/target/tempo.jar");

    @BeforeEach
    void isBuilt() {
        assumeTrue(Files.exists(JAR), "the jar is not built yet");
    }

    @Test
    void scannersCanIdentifyEveryLibrary() throws IOException {
        try (ZipFile jar = new ZipFile(JAR.toFile())) {
            List<String> libraries = text(jar, "third-party/libraries.txt").lines().toList();
            assertThat(libraries)
                    .anyMatch(library -> library.startsWith("org.apache.kafka:kafka-clients:"))
                    .anyMatch(library -> library.startsWith("io.netty:netty-codec-http:"))
                    .noneMatch(library -> library.startsWith("org.junit"));
            for (String library : libraries) {
                String[] name = library.split(":", -1);
                assertThat(text(jar, "maven/%s/%s/pom.properties".formatted(name[0], name[1])))
                        .contains("version=" + name[2]);
            }
        }
    }

    @Test
    void eachLibraryKeepsItsNotice() throws IOException {
        try (ZipFile jar = new ZipFile(JAR.toFile())) {
            assertThat(text(jar, "third-party/kafka-clients/NOTICE")).contains("Apache Kafka");
            assertThat(text(jar, "third-party/jackson-core/NOTICE")).contains("Jackson");
            assertThat(jar.getEntry("META-INF/NOTICE")).isNull();
        }
    }

    @Test
    void takesSpansAndFindsThemWithoutAWarning(@TempDir Path folder) throws Exception {
        try (ChildTempo tempo =
                ChildTempo.start(
                        folder,
                        arguments ->
                                ChildJvm.of(Launcher.class, arguments)
                                        .classPath(JAR.toString())
                                        .environment(Map.of("XDG_CACHE_HOME", "none")))) {
            if (OS.LINUX.isCurrentOs()) {
                // The server has replaced the launcher.
                assertThat(ProcessHandle.of(tempo.pid()).orElseThrow().children()).isEmpty();
            }
            Load load = new Load(1);
            load.send(tempo.client());
            load.check(tempo.client().search("{}"), load.acknowledged());
            assertThat(tempo.terminate()).as(tempo.output()).isZero();
            assertThat(tempo.output()).doesNotContain("level=warn", "level=error", "WARNING");
        }
    }

    private static String text(ZipFile jar, String name) throws IOException {
        assertThat(jar.getEntry("META-INF/" + name)).as(name).isNotNull();
        try (InputStream in = jar.getInputStream(jar.getEntry("META-INF/" + name))) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }
}
