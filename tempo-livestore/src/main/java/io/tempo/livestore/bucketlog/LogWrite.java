package io.tempo.livestore.bucketlog;

import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.PreconditionFailedException;

import java.io.IOException;
import java.util.Arrays;
import java.util.UUID;

/**
 * The write of one object of a log. All its attempts send the same bytes, so several may run at
 * once, and any of them may succeed.
 */
final class LogWrite {
    final long number;
    final long beganNanos;

    // Guarded by the log's lock.
    int running;
    int attempts;
    String failure;

    private final String key;
    private final LogObject object;
    private byte[] content;

    LogWrite(UUID incarnation, long number, LogObject object, long beganNanos) {
        this.number = number;
        this.key = LogObject.key(incarnation, number);
        this.object = object;
        this.beganNanos = beganNanos;
    }

    synchronized byte[] content() {
        if (content == null) {
            content = object.compress();
        }
        return content;
    }

    /** Makes one attempt; returns false if the key holds a seal. */
    boolean create(ObjectStore store) throws IOException {
        try {
            store.putIfAbsent(key, content());
            return true;
        } catch (PreconditionFailedException exists) {
            // Another attempt may have succeeded.
            return Arrays.equals(store.get(key), content());
        }
    }
}
