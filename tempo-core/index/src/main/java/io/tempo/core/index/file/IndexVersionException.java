package io.tempo.core.index.file;

import java.io.IOException;

/** An index file that another release has written. */
public final class IndexVersionException extends IOException {
    private static final long serialVersionUID = 1L;

    IndexVersionException(String key, int version) {
        super("index file " + key + " has version " + version + ", expected " + IndexHead.VERSION);
    }
}
