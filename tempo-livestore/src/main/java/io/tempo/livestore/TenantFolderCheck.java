package io.tempo.livestore;

import io.tempo.core.model.TenantId;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.InvalidPathException;
import java.nio.file.Path;
import java.util.Collection;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Checks whether a file system can give a tenant its own folder. Those of Windows and macOS ignore
 * case, and the former also reserve some names. A suspicious ID is tested on the actual file
 * system, since any of them can be mounted anywhere.
 */
final class TenantFolderCheck {

    private static final Pattern SPECIAL_ON_WINDOWS =
            Pattern.compile("(?i).*\\*.*|.*\\.|(con|prn|aux|nul|com\\d|lpt\\d)(\\..*)?");

    private TenantFolderCheck() {}

    /**
     * Why a tenant cannot have a folder below {@code root}; empty if it can.
     *
     * @param others the tenants that have one
     * @throws IOException if no folder at all can be created there
     */
    static Optional<String> refusal(Path root, TenantId tenant, Collection<TenantId> others)
            throws IOException {
        String id = tenant.value();
        Optional<String> twin =
                others.stream()
                        .map(TenantId::value)
                        .filter(other -> other.equalsIgnoreCase(id) && !other.equals(id))
                        .findAny();
        if (twin.isEmpty() && !SPECIAL_ON_WINDOWS.matcher(id).matches()) {
            return Optional.empty();
        }
        // Stores skip folders with this prefix.
        Path trial = Files.createTempDirectory(root, ".tmp.");
        try {
            if (!keepsName(trial, id)) {
                return Optional.of(
                        "the server's file system cannot name a folder '%s'; use another tenant id"
                                .formatted(id));
            }
            return twin.filter(other -> Files.exists(trial.resolve(other)))
                    .map(_ ->
                            "the server's file system ignores case, and another tenant's id differs from '%s' only in case; use another tenant id"
                                    .formatted(id));
        } finally {
            for (Path folder : list(trial)) {
                Files.delete(folder);
            }
            Files.delete(trial);
        }
    }

    private static boolean keepsName(Path parent, String name) throws IOException {
        // If this fails, the disk is at fault, and the sender must retry.
        Files.delete(Files.createDirectory(parent.resolve("plain")));
        try {
            Files.createDirectory(parent.resolve(name));
        } catch (InvalidPathException | IOException refused) {
            return false;
        }
        return list(parent).stream()
                .anyMatch(folder -> folder.getFileName().toString().equals(name));
    }

    private static List<Path> list(Path folder) throws IOException {
        try (Stream<Path> entries = Files.list(folder)) {
            return entries.toList();
        }
    }
}
