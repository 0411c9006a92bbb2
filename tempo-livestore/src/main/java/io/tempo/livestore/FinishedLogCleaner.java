package io.tempo.livestore;

import io.tempo.core.files.FileFailure;
import io.tempo.livestore.wal.WalFile;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collections;
import java.util.Iterator;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Deletes the write-ahead logs of segments that have become blocks. A log that records carried-over
 * traces is kept until their source segments are blocks too, because a replay of those segments
 * needs it to leave the traces out. Thread-safe.
 */
final class FinishedLogCleaner {

    private static final Logger LOG = LoggerFactory.getLogger(FinishedLogCleaner.class);

    private final WalFile.Factory files;
    private final List<Kept> kept = new ArrayList<>();

    /** Segments that are still to be read from their logs. */
    private final Set<UUID> notReplayed = ConcurrentHashMap.newKeySet();

    private record Kept(LiveTenant tenant, Path path, Set<UUID> until) {}

    FinishedLogCleaner(WalFile.Factory files) {
        this.files = files;
    }

    /** Records that a segment is about to be replayed from its log. */
    void awaitReplay(UUID segment) {
        notReplayed.add(segment);
    }

    /** Records that a segment has been replayed, and is now one of its tenant's cut segments. */
    void replayed(UUID segment) {
        notReplayed.remove(segment);
    }

    /**
     * Deletes a log, now or when it is no longer needed.
     *
     * @param carriedFrom the segments that traces were carried over from
     */
    void delete(LiveTenant tenant, Path path, Set<UUID> carriedFrom) {
        synchronized (kept) {
            kept.add(new Kept(tenant, path, carriedFrom));
            deleteUnneeded();
        }
    }

    /** Deletes the logs that are no longer needed, including those whose deletion has failed. */
    void deleteUnneeded() {
        synchronized (kept) {
            for (Iterator<Kept> i = kept.iterator(); i.hasNext(); ) {
                Kept log = i.next();
                if (!Collections.disjoint(notReplayed, log.until)
                        || log.tenant.anyPending(log.until)) {
                    continue;
                }
                try {
                    files.delete(log.path);
                    i.remove();
                } catch (IOException e) {
                    LOG.warn(
                            "Cannot delete the write-ahead log of a finished block: {}",
                            FileFailure.describe(e));
                }
            }
        }
    }
}
