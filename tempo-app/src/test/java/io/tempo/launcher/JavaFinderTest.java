package io.tempo.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Map;

/** Asks for versions that no real Java of the machine has. */
final class JavaFinderTest {

    @TempDir private Path folder;

    private Path install(String location, String program, int version) throws IOException {
        Path home = folder.toRealPath().resolve(location);
        Path java = Files.createFile(Files.createDirectories(home.resolve("bin")).resolve(program));
        assertThat(java.toFile().setExecutable(true)).isTrue();
        Files.writeString(home.resolve("release"), "JAVA_VERSION=\"" + version + ".0.1\"\r\n");
        return home;
    }

    @Test
    void findsWindowsInstallations() throws IOException {
        Path home = install("Program Files/Eclipse Adoptium/jdk-900", "java.exe", 900);
        assertThat(JavaFinder.find(900, Map.of("ProgramFiles", home.getParent().getParent() + "")))
                .contains(home);
        assertThat(JavaFinder.find(900, Map.of("Path", home + "/bin"))).contains(home);
        assertThat(JavaFinder.find(900, Map.of("JAVA_HOME", home + ""))).contains(home);
        assertThat(JavaFinder.program(home)).hasFileName("java.exe");
    }

    @Test
    void takesTheNamedHomeOrTheOldestThatSuffices() throws IOException {
        install(".jdks/a", "java", 899);
        Path sufficient = install(".jdks/b", "java", 900);
        Path newer = install(".sdkman/candidates/java/c", "java", 901);
        String home = folder.toRealPath().toString();
        assertThat(JavaFinder.find(900, Map.of("HOME", home))).contains(sufficient);
        assertThat(JavaFinder.find(900, Map.of("HOME", home, "TEMPO_JAVA_HOME", newer + "")))
                .contains(newer);
        assertThat(JavaFinder.find(902, Map.of("HOME", home))).isEmpty();
    }
}
