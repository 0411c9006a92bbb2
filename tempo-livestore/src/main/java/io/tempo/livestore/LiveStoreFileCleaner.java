package io.tempo.livestore;

import io.tempo.core.files.FileTrees;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.ScratchDirectory;
import io.tempo.core.storage.blocks.BlockFiles;

import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Pattern;

/** Deletes a live-store's files by their names, since its folder may have other files too. */
final class LiveStoreFileCleaner {

    private static final Pattern REQUEST_FILE =
            Pattern.compile(ObjectStore.UUID_REGEX + "(\\+.+)?");

    private LiveStoreFileCleaner() {}

    /**
     * Deletes the blocks, request lists and work files below a folder that no running store uses.
     * Write-ahead logs stay.
     */
    static void delete(Path folder) throws IOException {
        FileTrees.delete(folder, file -> !file.equals(folder) && isOurs(file));
    }

    private static boolean isOurs(Path file) {
        String name = file.getFileName().toString();
        String parent = file.getParent().getFileName().toString();
        if (parent.equals(RequestFingerprintFiles.FOLDER)) {
            return REQUEST_FILE.matcher(name).matches();
        }
        // The downloads of a takeover are numbered like temporary files.
        return ScratchDirectory.isOurs(file)
                || (parent.matches(ObjectStore.UUID_REGEX) && BlockFiles.isName(name));
    }
}
