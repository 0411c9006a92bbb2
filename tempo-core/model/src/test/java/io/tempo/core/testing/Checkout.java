package io.tempo.core.testing;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Optional;

/** The checkout that a test runs in, whichever module's folder it begins in. */
public final class Checkout {

    private Checkout() {}

    /**
     * A file or folder of the checkout, if it is there.
     *
     * @param path relative to the checkout
     */
    public static Optional<Path> find(String path) {
        for (Path at = Path.of("").toAbsolutePath(); at != null; at = at.getParent()) {
            if (Files.exists(at.resolve(path))) {
                return Optional.of(at.resolve(path));
            }
        }
        return Optional.empty();
    }
}
