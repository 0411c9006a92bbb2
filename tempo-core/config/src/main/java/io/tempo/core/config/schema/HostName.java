package io.tempo.core.config.schema;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;

/** The machine's name, without asking the network for it. */
public final class HostName {

    private HostName() {}

    /** What the environment or the system says; {@code localhost} if neither does. */
    public static String get() {
        String name = System.getenv("HOSTNAME");
        if (name != null && !name.isBlank()) {
            return name.strip();
        }
        try {
            name = Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
        } catch (IOException e) {
            name = ""; // not Linux
        }
        return name.isEmpty() ? "localhost" : name;
    }
}
