package io.tempo.core.index;

import io.tempo.core.model.TenantId;

import java.time.LocalDate;
import java.time.format.DateTimeParseException;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * An index file in the store.
 *
 * @param size in bytes
 * @param blocks the blocks that it describes; none for a day file that cannot be read
 * @param isOutdated whether it should be made again; known only to a survey
 */
public record IndexEntry(String key, long size, List<UUID> blocks, boolean isOutdated) {
    private static final int DAY_LENGTH = "2026-01-31".length();

    public IndexEntry {
        blocks = List.copyOf(blocks);
    }

    /** A file that is not known to be outdated. */
    public IndexEntry(String key, long size, List<UUID> blocks) {
        this(key, size, blocks, false);
    }

    /** Whether it is a day file, and not the index in a block's folder. */
    public boolean isDayFile() {
        return key.startsWith(IndexStore.FOLDER);
    }

    /** The tenant whose blocks it describes. */
    public TenantId tenant() {
        String path = isDayFile() ? key.substring(IndexStore.FOLDER.length()) : key;
        return new TenantId(path.substring(0, Math.max(0, path.indexOf('/'))));
    }

    /** The UTC day in the name of a day file. */
    public Optional<LocalDate> day() {
        int from = key.lastIndexOf('/') + 1;
        if (!isDayFile() || key.length() < from + DAY_LENGTH) {
            return Optional.empty();
        }
        try {
            return Optional.of(LocalDate.parse(key.substring(from, from + DAY_LENGTH)));
        } catch (DateTimeParseException notADay) {
            return Optional.empty();
        }
    }
}
