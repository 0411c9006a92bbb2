package io.tempo.core.storage.blocks;

import io.tempo.core.model.TenantId;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.ObjectStore;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.time.Instant;
import java.time.LocalDate;
import java.time.ZoneOffset;
import java.util.Collection;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Pattern;

/**
 * The ids of the blocks that were deleted in the last 90 days. They tell a process with an old disk
 * or old memory that a block was stored before, and must not be stored again.
 *
 * <p>{@code @deleted/<tenant>/<day>} has the ids of one day of deletion (UTC), one a line. Only the
 * holder of the scheduler's lease writes, from one thread at a time; any thread may read.
 */
public record DeletedBlocks(ObjectStore objects) {
    static final String FOLDER = "@deleted";

    private static final Pattern KEY = Pattern.compile(FOLDER + "/[^/]+/\\d{4}-\\d\\d-\\d\\d");

    private static final Duration KEPT = Duration.ofDays(90);

    /** Allows for clocks that differ, and for blocks whose spans lie in the future. */
    private static final Duration CLOCK_SKEW = Duration.ofDays(1);

    private static String folder(TenantId tenant) {
        return FOLDER + '/' + tenant.value() + '/';
    }

    /** Records blocks before they are deleted. May be repeated. */
    public void add(TenantId tenant, Collection<UUID> blocks, Instant now) throws IOException {
        String key = folder(tenant) + LocalDate.ofInstant(now, ZoneOffset.UTC);
        Set<String> ids = new LinkedHashSet<>(read(key).lines().toList());
        if (ids.addAll(blocks.stream().map(UUID::toString).toList())) {
            objects.put(key, String.join("\n", ids).getBytes(StandardCharsets.US_ASCII));
        }
    }

    /** Whether a block was deleted, whatever the clocks showed. Reads up to 90 objects. */
    public boolean contains(TenantId tenant, UUID block) throws IOException {
        return contains(tenant, block, Instant.EPOCH);
    }

    /** Whether a block was deleted. Reads one object for each day since the block's start. */
    public boolean contains(TenantId tenant, UUID block, Instant start) throws IOException {
        for (ObjectInfo day : objects.list(folder(tenant))) {
            if (KEY.matcher(day.key()).matches()
                    && day.modified().isAfter(start.minus(CLOCK_SKEW))
                    && read(day.key()).contains(block.toString())) {
                return true;
            }
        }
        return false;
    }

    private String read(String key) throws IOException {
        try {
            return new String(objects.get(key), StandardCharsets.US_ASCII);
        } catch (NoSuchObjectException none) {
            return "";
        }
    }

    /** Deletes the old records of all tenants. */
    public void prune(Instant now) throws IOException {
        for (ObjectInfo day : objects.list(FOLDER + '/')) {
            if (KEY.matcher(day.key()).matches() && day.modified().isBefore(now.minus(KEPT))) {
                objects.delete(day.key());
            }
        }
    }
}
