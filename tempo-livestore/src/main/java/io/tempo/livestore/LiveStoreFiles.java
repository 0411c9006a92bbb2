package io.tempo.livestore;

import io.tempo.core.files.FileTrees;
import io.tempo.core.storage.blocks.BlockFiles;

import java.io.IOException;
import java.nio.file.Path;
import java.util.regex.Pattern;

/** Deletes a live-store's files by their names, since its folder may have other files too. */
final class LiveStoreFiles {

    private static final String ID = "[0-9a-f-]{36}";
    private static final Pattern ID_FOLDER = Pattern.compile(ID);

    /** Temporary files and the downloads of a takeover are numbered. */
    private static final Pattern WORK_FILE = Pattern.compile("\\d+|lock(\\.new)?");

    private static final Pattern REQUEST_FILE = Pattern.compile(ID + "(\\+.+)?");

    private LiveStoreFiles() {}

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
        if (parent.equals(RequestFiles.FOLDER)) {
            return REQUEST_FILE.matcher(name).matches();
        }
        return ID_FOLDER.matcher(parent).matches()
                && (BlockFiles.isName(name) || WORK_FILE.matcher(name).matches());
    }
}
