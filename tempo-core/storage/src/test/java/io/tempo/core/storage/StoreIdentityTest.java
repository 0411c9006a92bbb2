package io.tempo.core.storage;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.files.FileFailure;
import io.tempo.core.files.FileTrees;

import org.assertj.core.api.ThrowableAssert.ThrowingCallable;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.logging.SimpleFormatter;
import java.util.logging.StreamHandler;

/** A store whose volume goes away, which renaming its folder imitates. */
class StoreIdentityTest {

    private static final byte[] CONTENT = {1};

    private Path root;
    private Path away;
    private Path note;
    private StoreIdentity identity;
    private LocalObjectStore store;

    @BeforeEach
    void open(@TempDir Path folder) throws IOException {
        root = folder.resolve("blocks");
        away = folder.resolve("away");
        note = folder.resolve("live/last-store");
        start(Optional.of(note));
        store.put("t/old", CONTENT);
    }

    @AfterEach
    void close() {
        store.close();
    }

    private void start(Optional<Path> ownNote) throws IOException {
        if (store != null) {
            store.close();
        }
        identity = new StoreIdentity(root, ownNote);
        store = new LocalObjectStore(root, identity);
    }

    private void unmount() throws IOException {
        Files.move(root, away);
        Files.createDirectory(root);
    }

    private void mount() throws IOException {
        FileTrees.delete(root);
        Files.move(away, root);
    }

    private List<String> keys() throws IOException {
        return store.list("").stream().map(ObjectInfo::key).toList();
    }

    private void assertAllCallsFail(String advice) {
        List<ThrowingCallable> calls =
                List.of(
                        () -> store.put("t/new", CONTENT),
                        () -> store.putIfAbsent("t/new", CONTENT),
                        () -> store.putIfUnchanged("t/old", CONTENT, "version"),
                        () -> store.get("t/old"),
                        () -> store.stat("t/old"),
                        () -> store.list("t/"),
                        () -> store.listFolders(""),
                        () -> store.delete("t/old"),
                        () -> store.rename("t/old", "t/new"),
                        () -> store.locks().orElseThrow().tryLock("lease"),
                        identity::maintain);
        for (ThrowingCallable call : calls) {
            assertThatThrownBy(call)
                    .isInstanceOf(StoreUnmountedException.class)
                    .hasMessageContainingAll(root.toString(), advice);
        }
    }

    @Test
    void anEmptyMountPointIsNotUsedAndTheStoreWorksWhenItIsBack() throws IOException {
        try (ObjectOutput begun = store.create("t/begun")) {
            unmount();
            assertThatThrownBy(begun::commit).isInstanceOf(IOException.class);
        }
        assertAllCallsFail("delete " + note);
        assertThat(root).isEmptyDirectory();

        mount();
        store.put("t/new", CONTENT);
        assertThat(keys()).containsExactly("t/new", "t/old");
    }

    @Test
    void aStartWithoutTheVolumeCreatesNothing() throws IOException {
        Files.move(root, away);
        start(Optional.of(note));
        assertAllCallsFail("delete " + note);
        assertThat(root).doesNotExist();

        mount();
        assertThat(keys()).containsExactly("t/old");
    }

    @Test
    void anotherStoreAtThePathIsNotUsed() throws IOException {
        unmount();
        new StoreIdentity(root, Optional.empty()).check();
        assertAllCallsFail("differs");
    }

    @Test
    void aCopyOfTheStoreIsUsed() throws IOException {
        unmount();
        Files.copy(away.resolve(StoreIdentity.FILE), root.resolve(StoreIdentity.FILE));
        store.put("t/new", CONTENT);
        assertThat(keys()).containsExactly("t/new");
    }

    @Test
    void withoutTheNoteANewStoreBeginsAndIsGuarded() throws IOException {
        unmount();
        FileTrees.delete(note.getParent());
        store.put("t/new", CONTENT);
        assertThat(keys()).containsExactly("t/new");

        mount();
        assertAllCallsFail("differs");
    }

    @Test
    void aFolderThatIsEmptiedWhileItIsInUseStaysTheStore() throws IOException {
        FileTrees.delete(root.resolve("t"));
        Files.delete(root.resolve(StoreIdentity.FILE));
        identity.maintain();

        start(Optional.of(note));
        assertThat(keys()).isEmpty();
    }

    /** Another volume can get the device and inode numbers of one that was unmounted. */
    @Test
    void aFolderThatWasAwayIsRecognizedOnlyByItsId() throws IOException {
        unmount();
        assertAllCallsFail("delete " + note);
        Files.delete(away.resolve(StoreIdentity.FILE));
        mount();
        assertAllCallsFail("delete " + note);
    }

    @Test
    void aDeletedNoteIsWrittenAgain() throws IOException {
        Files.delete(note);
        for (int round = 0; round < 20; round++) {
            identity.maintain();
        }
        unmount();
        assertAllCallsFail("delete " + note);
    }

    @Test
    void anUnwritableNoteIsWarnedOfOnce() throws IOException {
        Path unwritable = Files.createFile(away).resolve("last-store");
        ByteArrayOutputStream log = new ByteArrayOutputStream();
        StreamHandler handler = new StreamHandler(log, new SimpleFormatter());
        handler.setLevel(Level.WARNING);
        Logger logger = Logger.getLogger(StoreIdentity.class.getName());
        logger.addHandler(handler);
        try {
            start(Optional.of(unwritable));
            for (int round = 0; round < 40; round++) {
                identity.maintain();
            }
        } finally {
            logger.removeHandler(handler);
            handler.close();
        }

        assertThat(log.toString(StandardCharsets.UTF_8))
                .containsOnlyOnce("cannot write " + unwritable);
        assertThat(keys()).containsExactly("t/old");
    }

    @Test
    void aFileAtThePathOfANewStoreIsNamedAsSuch() throws IOException {
        root = Files.createFile(away);
        assertThatThrownBy(() -> start(Optional.of(note)))
                .isInstanceOfSatisfying(
                        IOException.class,
                        e ->
                                assertThat(FileFailure.of("path", e))
                                        .hasMessageContaining(root + " is a file"));
    }

    @Test
    void anotherConfiguredPathIsANewStore() throws IOException {
        root = away;
        start(Optional.of(note));
        assertThat(keys()).isEmpty();
    }

    @Test
    void aProcessWithoutANoteKeepsToTheStoreThatItOpened() throws IOException {
        start(Optional.empty());
        unmount();
        assertAllCallsFail("restart");
    }
}
