package io.tempo.app.process;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.junit.jupiter.api.Assumptions.assumeFalse;

import io.tempo.app.config.ServerConfigLoader;
import io.tempo.core.config.loader.LoadedConfig;
import io.tempo.core.files.FileTrees;
import io.tempo.core.storage.LocalObjectStore;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.AccessDeniedException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.util.UUID;

/** What a server finds in its data folder, and what it says about it. */
final class DataFolderTest {

    @TempDir private Path folder;

    private void write(String name, int bytes) throws IOException {
        Files.createDirectories(folder.resolve(name).getParent());
        Files.write(folder.resolve(name), new byte[bytes]);
    }

    @Test
    void onlyUnflushedSpansOfTempoTwoAreWarnedOf() throws IOException {
        LoadedConfig loaded =
                ServerConfigLoader.loadYaml(
                        "t", "storage: {trace: {wal: {path: '%s'}}}".formatted(folder));
        String head = UUID.randomUUID() + "+single-tenant+vParquet4/";
        write(head + "meta.json", 200);
        write(head + "0000000001", 0);
        write("blocks/single-tenant/a/meta.json", 200);
        write("blocks/single-tenant/a/flushed", 20);
        assertThat(TempoTwoWalCheck.warning(loaded)).isEmpty();
        write(head + "0000000001", 9000);
        write("blocks/single-tenant/b/meta.json", 200);
        assertThat(TempoTwoWalCheck.warning(loaded).orElseThrow()).contains("(2 of its blocks)");
    }

    @Test
    void noticeSaysTheLimitAndWhetherAFullDiskDeletes() {
        assertThat(notice("{}")).contains("for 14 days", "A full disk deletes no blocks");
        assertThat(notice("backend_worker: {compaction: {max_bytes: 5GiB, block_retention: 7d}}"))
                .contains("for 7 days, up to 5 GiB", "the oldest data is deleted");
    }

    private static String notice(String yaml) {
        return TempoProcess.dataLocation(ServerConfigLoader.loadYaml("t", yaml)).orElseThrow();
    }

    @Test
    void intactLibraryIsUsedWithoutAWriteAndADamagedOneIsReplaced() throws IOException {
        Path copy = NativeLibraries.copyIn(folder);
        long size = Files.size(copy);
        Files.setLastModifiedTime(copy, FileTime.fromMillis(0));
        assertThat(Files.getLastModifiedTime(NativeLibraries.copyIn(folder)).toMillis()).isZero();
        Files.write(copy, new byte[1]);
        assertThat(NativeLibraries.copyIn(folder)).hasSize(size);
    }

    @Test
    void deletedStoreIsMadeAgain() throws IOException {
        try (LocalObjectStore store = new LocalObjectStore(folder.resolve("blocks"))) {
            store.put("a/first", new byte[1]);
            FileTrees.delete(folder.resolve("blocks"));
            store.put("a/second", new byte[1]);
            assertThat(store.listFolders("")).containsExactly("a");
        }
    }

    private void closeFolders(String... names) throws IOException {
        for (String name : names) {
            Path closed = Files.createDirectories(folder.resolve(name));
            closed.toFile().setReadable(false, false);
            assumeFalse(Files.isReadable(closed), "root can read everything");
        }
    }

    @Test
    void unreadableFoldersWithDataFailTheListing() throws IOException {
        closeFolders("a/" + UUID.randomUUID(), "@index/a");
        try (LocalObjectStore store = new LocalObjectStore(folder)) {
            assertThatThrownBy(() -> store.list("a/")).isInstanceOf(AccessDeniedException.class);
            assertThatThrownBy(() -> store.list("@index/"))
                    .isInstanceOf(AccessDeniedException.class);
        }
    }

    @Test
    void unreadableFoldersOfOthersAreSkipped() throws IOException {
        write("a/object", 1);
        closeFolders("lost+found", "a/lost+found", "a/backup");
        try (LocalObjectStore store = new LocalObjectStore(folder)) {
            assertThat(store.listFolders("")).containsExactly("a");
            assertThat(store.list("a/")).hasSize(1);
        }
    }
}
