package io.tempo.core.storage;

import java.io.IOException;

/**
 * Thrown if the store's path is missing or leads to another folder, as when its volume is
 * unmounted. The store may come back.
 */
final class StoreUnmountedException extends IOException {

    private static final long serialVersionUID = 1L;

    StoreUnmountedException(String message) {
        super(message);
    }
}
