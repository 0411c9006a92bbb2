package io.tempo.core.index.file;

import java.io.IOException;

/** An index file that is cut short or corrupt. Reading it again will not help. */
public final class DamagedIndexException extends IOException {
    private static final long serialVersionUID = 1L;

    private final String key;

    public DamagedIndexException(String key, String problem) {
        super("index file " + key + " is damaged: " + problem);
        this.key = key;
    }

    /** The key of the file in the store. */
    public String key() {
        return key;
    }
}
