package io.tempo.core.storage;

import java.io.IOException;

/** Another folder, or none, is at the path of a store. The store may come back. */
final class StoreUnmountedException extends IOException {

    private static final long serialVersionUID = 1L;

    StoreUnmountedException(String message) {
        super(message);
    }
}
