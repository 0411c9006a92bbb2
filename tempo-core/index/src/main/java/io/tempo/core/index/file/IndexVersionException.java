package io.tempo.core.index.file;

import java.io.IOException;

/** An index file that another release has written. */
public final class IndexVersionException extends IOException {
    private static final long serialVersionUID = 1L;

    private final int version;

    IndexVersionException(String key, int version) {
        super(
                "index file "
                        + key
                        + " has version "
                        + version
                        + ", expected "
                        + IndexHeader.VERSION);
        this.version = version;
    }

    /** A file of an earlier release that is not usable for a reason other than its container. */
    public IndexVersionException(String key, String reason) {
        super("index file " + key + " is outdated: " + reason);
        this.version = 0;
    }

    /** Whether the file is to be made again. That of a later release is left to that release. */
    public boolean isEarlier() {
        return version < IndexHeader.VERSION;
    }
}
