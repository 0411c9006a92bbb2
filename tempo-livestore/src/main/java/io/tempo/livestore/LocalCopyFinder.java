package io.tempo.livestore;

import io.tempo.core.model.TenantId;
import io.tempo.livestore.wal.WalFileName;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;

/** Finds files of the live-store that still hold spans of stored blocks, for redactions. */
final class LocalCopyFinder {

    private LocalCopyFinder() {}

    /**
     * A log file of a tenant that is no longer needed, but damaged or not deleted yet.
     *
     * @param needed asked after the listing: the tenant's blocks that are not stored yet
     */
    static Optional<Path> finishedLog(Path directory, TenantId tenant, Supplier<Set<UUID>> needed)
            throws IOException {
        List<Path> files;
        try (Stream<Path> listing = Files.list(directory)) {
            files = listing.sorted().toList();
        }
        Set<UUID> unstored = needed.get();
        for (Path file : files) {
            String name = file.getFileName().toString().replaceFirst("\\.damaged$", "");
            if (WalFileName.parse(name)
                    .filter(log -> log.tenant().equals(tenant) && !unstored.contains(log.blockId()))
                    .isPresent()) {
                return Optional.of(file);
            }
        }
        return Optional.empty();
    }
}
