package io.tempo.launcher;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Assumptions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

import java.io.IOException;
import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.util.List;
import java.util.Map;

@Isolated
final class ClassArchiveTest {

    @TempDir private Path folder;

    private List<String> options(String jar, Path caches) throws IOException {
        return ClassArchive.options(
                Files.writeString(folder.resolve(jar), "classes"),
                ClassArchive.Owner.SERVER,
                Map.of("XDG_CACHE_HOME", caches.toString()));
    }

    /** As a server would at its exit. */
    private Path write(String jar, long bytes) throws IOException {
        Path archive = Path.of(options(jar, folder).get(1).split("=", 2)[1]);
        try (RandomAccessFile file = new RandomAccessFile(archive.toFile(), "rw")) {
            file.writeInt(1);
            file.setLength(bytes);
        }
        return archive;
    }

    @Test
    void archiveOfAFailedStartIsWrittenAgain() throws IOException {
        Path whole = write("a.jar", 26 << 20);
        Path partial = write("b.jar", 1 << 20);
        assertThat(options("a.jar", folder)).contains("-XX:SharedArchiveFile=" + whole);
        assertThat(options("b.jar", folder)).contains("-XX:+AutoCreateSharedArchive");
        assertThat(whole).exists();
        assertThat(partial).doesNotExist();
    }

    @Test
    void archiveOfAServerThatWasKilledBeforeTheHeaderIsWrittenAgain() throws IOException {
        Path archive = write("a.jar", 26 << 20);
        Files.write(archive, new byte[4], StandardOpenOption.WRITE);
        assertThat(options("a.jar", folder)).contains("-XX:+AutoCreateSharedArchive");
        assertThat(archive).doesNotExist();
    }

    @Test
    void archiveOfAnotherUserIsNotLoaded() throws IOException {
        Path archive = write("a.jar", 26 << 20);
        try {
            var users = archive.getFileSystem().getUserPrincipalLookupService();
            Files.setOwner(archive, users.lookupPrincipalByName("nobody"));
        } catch (IOException e) {
            Assumptions.abort("only root can give a file to another user");
        }

        options("a.jar", folder);

        assertThat(archive).doesNotExist();
    }

    @Test
    @EnabledOnOs(OS.LINUX)
    void userWithoutANameOwnsItsArchive() throws IOException {
        String name = System.setProperty("user.name", "?");
        try {
            assertThat(options("a.jar", folder)).contains("-XX:+AutoCreateSharedArchive");
        } finally {
            System.setProperty("user.name", name);
        }
    }

    @Test
    void jvmChecksTheArchiveBeforeItRunsItsCode() throws IOException {
        assertThat(options("a.jar", folder)).contains("-XX:+VerifySharedSpaces");
    }

    @Test
    void archivesOfOldJarsDoNotPileUp() throws IOException {
        for (int version = 0; version < 6; version++) {
            write(version + ".jar", 1);
        }
        assertThat(folder.resolve("tempo").toFile().list()).hasSize(3);
    }

    @Test
    void serverStartsWithoutAUsableFolder() throws IOException {
        assertThat(options("a.jar", Files.createFile(folder.resolve("file")))).isEmpty();
        assertThat(options("a.jar", Path.of("relative"))).isEmpty();
    }

    @Test
    void commandsHaveAnArchiveOfTheirOwn() throws IOException {
        Path ofServer = write("a.jar", 26 << 20);

        assertThat(ClassArchive.options(folder.resolve("a.jar"), ClassArchive.Owner.COMMAND, Map.of("XDG_CACHE_HOME", folder.toString())))
                .contains("-XX:SharedArchiveFile=" + ofServer.toString().replace(".jsa", "-commands.jsa"));
        assertThat(ofServer).exists();
        assertThat(JvmOptions.asksAServer(List.of("query", "search"))).isTrue();
        assertThat(JvmOptions.asksAServer(List.of("query", "--help"))).isFalse();
    }
}
