package io.tempo.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

final class StartupCacheTest {

    @TempDir private Path folder;

    @Test
    void isUsedOnlyWithTheJarAndJavaThatMadeIt() throws IOException {
        Path jar = Files.writeString(folder.resolve("tempo.jar"), "classes");
        Path release = Files.writeString(folder.resolve("release"), "25.0.1");
        StartupCache cache = new StartupCache(jar, folder);
        Files.writeString(cache.file(), "cached");
        assertThat(cache.options()).as("incomplete").isEmpty();
        cache.seal();
        assertThat(cache.options()).contains("-XX:AOTCache=" + folder.resolve("tempo.aot"));

        Files.writeString(release, "25.0.2");
        assertThat(cache.options()).as("after an upgrade of Java").isEmpty();
        cache.seal();
        Files.writeString(jar, "other classes");
        assertThat(cache.options()).as("after an upgrade of the jar").isEmpty();
    }
}
