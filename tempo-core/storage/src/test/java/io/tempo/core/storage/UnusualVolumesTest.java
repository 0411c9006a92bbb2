package io.tempo.core.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatIOException;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Feature;
import com.google.common.jimfs.Jimfs;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledOnOs;
import org.junit.jupiter.api.condition.OS;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.Isolated;

import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;
import java.util.logging.Logger;

/** Linux's {@code /proc} stands for a volume without a size and without fsync for directories. */
@EnabledOnOs(OS.LINUX)
@Isolated("reads the log")
final class UnusualVolumesTest {

    private static final Path PROC = Path.of("/proc");

    @TempDir Path folder;

    @Test
    void aVolumeWithoutASizeIsNeverFull() throws IOException {
        assertThat(DiskCapacity.of(PROC).room()).isEqualTo(DiskCapacity.ENDLESS.room());
        assertThat(DiskCapacity.of(folder).room().total())
                .isEqualTo(Files.getFileStore(folder).getTotalSpace());
    }

    @Test
    void onlyAnUnsupportedSyncOfADirectoryIsIgnored() {
        assertThatCode(() -> DurableFiles.forceDirectory(PROC)).doesNotThrowAnyException();
        assertThatIOException().isThrownBy(() -> DurableFiles.force(PROC));
        assertThatIOException().isThrownBy(() -> DurableFiles.forceDirectory(folder.resolve("no")));
    }

    @Test
    void withoutHardLinksAFileIsCopied() throws IOException {
        Configuration noLinks =
                Configuration.unix().toBuilder().setSupportedFeatures(Feature.FILE_CHANNEL).build();
        try (FileSystem volume = Jimfs.newFileSystem(noLinks)) {
            DurableFiles.linkOrCopy(
                    Files.writeString(volume.getPath("a"), "log"), volume.getPath("b"));
            assertThat(Files.readString(volume.getPath("b"))).isEqualTo("log");
        }
    }

    @Test
    void aLinkedTenantOrBlockIsReportedOnceAndNotUnlinked() throws IOException {
        Path elsewhere = Files.createDirectories(folder.resolve("elsewhere"));
        Path root = Files.createDirectories(folder.resolve("store/b")).getParent();
        Path tenant = Files.createSymbolicLink(root.resolve("a"), elsewhere);
        Path block = Files.createSymbolicLink(root.resolve("b/" + UUID.randomUUID()), elsewhere);
        Files.createSymbolicLink(root.resolve("b/latest"), elsewhere);
        List<String> warnings = new ArrayList<>();
        Logger log = Logger.getLogger(LocalObjectStore.class.getName());
        log.setFilter(record -> !warnings.add(record.getMessage()));
        try (ObjectStore store = new LocalObjectStore(root)) {
            for (String prefix : List.of("a/", "b/", "a/", "b/")) {
                assertThat(store.list(prefix)).isEmpty();
            }
            store.delete("a/index.json.gz");
        } finally {
            log.setFilter(null);
        }

        assertThat(warnings)
                .satisfiesExactly(
                        first -> assertThat(first).startsWith(tenant + " is a symbolic link"),
                        second -> assertThat(second).startsWith(block + " is a symbolic link"));
        assertThat(tenant).isSymbolicLink();
    }
}
