package io.tempo.core.storage;

import static org.assertj.core.api.Assertions.assertThat;

import com.google.common.jimfs.Configuration;
import com.google.common.jimfs.Jimfs;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.nio.file.FileSystem;
import java.nio.file.Files;
import java.nio.file.Path;

/** A file system with Windows paths, in which a directory cannot be opened as a file. */
class WindowsFolderTest {

    @Test
    void objectsAreWrittenAndListedWithSlashes() throws IOException {
        try (FileSystem windows = Jimfs.newFileSystem(Configuration.windows());
                LocalObjectStore store =
                        new LocalObjectStore(windows.getPath("C:\\tempo\\blocks"))) {
            Path file = Files.write(windows.getPath("C:\\data.parquet"), new byte[5]);
            store.put("t/b/data.parquet", file);
            store.put("t/b/meta.json", new byte[2]);
            store.rename("t/b/meta.json", "t/b/meta.compacted.json");
            store.putIfUnchanged("state", new byte[2], store.putIfAbsent("state", new byte[1]));

            assertThat(store.list(""))
                    .extracting(ObjectInfo::key)
                    .containsExactly("state", "t/b/data.parquet", "t/b/meta.compacted.json");
            assertThat(store.listFolders("t/")).containsExactly("b");
            assertThat(store.open("t/b/data.parquet").read(1, 3).remaining()).isEqualTo(3);
        }
    }
}
