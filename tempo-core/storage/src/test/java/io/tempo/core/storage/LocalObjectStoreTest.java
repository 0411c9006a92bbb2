package io.tempo.core.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.parquet.RangeReader;
import io.tempo.core.testing.ObjectStoreContract;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.channels.ClosedByInterruptException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.FileTime;
import java.time.Instant;
import java.util.List;
import java.util.UUID;
import java.util.stream.Stream;

class LocalObjectStoreTest extends ObjectStoreContract {

    @Override
    protected ObjectStore newStore() throws IOException {
        return new LocalObjectStore(directory.resolve("store"));
    }

    @Test
    void aKeyIsAPath() throws IOException {
        store.put("t/b/meta.json", bytes("{}"));
        assertThat(directory.resolve("store/t/b/meta.json")).hasContent("{}");
    }

    @Test
    void unfinishedFilesOfTheDeadAreRemovedAndThoseOfTheLivingKept() throws IOException {
        ObjectOutput unfinished = store.create("t/unfinished");
        unfinished.write(bytes("half"));
        Path dead = directory.resolve("store/.tmp/" + UUID.randomUUID());
        Files.createDirectories(dead);
        Files.write(dead.resolve("lock"), new byte[0]);
        Files.write(dead.resolve("7"), bytes("half"));

        try (ObjectStore second = new LocalObjectStore(directory.resolve("store"))) {
            assertThat(dead).doesNotExist();
            assertThat(second.list("")).isEmpty();
            assertThat(second.listFolders("")).isEmpty();
        }
        unfinished.write(bytes(", whole"));
        unfinished.commit();
        unfinished.close();
        assertThat(store.get("t/unfinished")).isEqualTo(bytes("half, whole"));
    }

    @Test
    void abandonedFilesWithoutALockAreRemovedByAge() throws IOException {
        Path dead = directory.resolve("store/.tmp/" + UUID.randomUUID());
        Files.createDirectories(dead);
        Files.setLastModifiedTime(dead, FileTime.from(Instant.now().minusSeconds(7200)));
        new LocalObjectStore(directory.resolve("store")).close();
        assertThat(dead).doesNotExist();
    }

    @Test
    void temporaryFilesOfOtherProgramsAreKept() throws IOException {
        Path scratch = directory.resolve("store/.tmp");
        List<Path> files =
                Stream.of("7", "upload/7", UUID.randomUUID() + "/part").map(scratch::resolve).toList();
        for (Path file : files) {
            Files.createDirectories(file.getParent());
            Files.write(file, bytes("x"));
            Files.setLastModifiedTime(file, FileTime.from(Instant.EPOCH));
            Files.setLastModifiedTime(file.getParent(), FileTime.from(Instant.EPOCH));
        }
        new LocalObjectStore(directory.resolve("store")).close();
        assertThat(files).allMatch(Files::exists);
    }

    @Test
    void closingLeavesNothingButObjects() throws IOException {
        store.put("t/b/data", bytes("x"));
        store.put("t/c/data", bytes("x"));
        store.delete("t/c/data");
        store.close();
        try (Stream<Path> paths = Files.walk(directory.resolve("store"))) {
            assertThat(paths.filter(Files::isRegularFile).map(p -> p.getFileName().toString()))
                    .containsExactly("data");
        }
        assertThat(directory.resolve("store/.tmp")).doesNotExist();
        assertThat(directory.resolve("store/t/c")).doesNotExist();
    }

    @Test
    void aRenamedObjectHasTheTimeOfNow() throws IOException {
        store.put("t/b/meta.json", bytes("{}"));
        Instant longAgo = Instant.now().minusSeconds(100_000);
        Files.setLastModifiedTime(
                directory.resolve("store/t/b/meta.json"), FileTime.from(longAgo));
        store.rename("t/b/meta.json", "t/b/meta.compacted.json");
        assertThat(store.stat("t/b/meta.compacted.json").modified())
                .isAfter(longAgo.plusSeconds(90_000));
    }

    @Test
    void aFileIsLinkedRatherThanCopied() throws IOException {
        Path file = directory.resolve("upload");
        Files.write(file, random(1000));
        store.put("t/data", file);
        assertThat(Files.getAttribute(directory.resolve("store/t/data"), "unix:nlink"))
                .isEqualTo(2);
    }

    @Test
    void anInterruptedReadDoesNotSpoilTheReaderForOthers() throws IOException {
        store.put("t/data", bytes("content"));
        RangeReader reader = store.open("t/data");
        reader.read(0, 1);
        Thread.currentThread().interrupt();
        assertThatThrownBy(() -> reader.read(0, 7)).isInstanceOf(ClosedByInterruptException.class);
        assertThat(Thread.interrupted()).isTrue();
        assertThat(reader.read(0, 7).array()).isEqualTo(bytes("content"));
    }

    @Test
    void namesTheDirectoryThatCannotBeUsed() throws IOException {
        Path file = directory.resolve("file");
        Files.write(file, new byte[1]);
        assertThatThrownBy(() -> new LocalObjectStore(file.resolve("below")))
                .isInstanceOf(IOException.class)
                .hasMessageContaining(file.toString());
    }
}
