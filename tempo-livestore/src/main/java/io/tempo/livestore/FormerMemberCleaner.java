package io.tempo.livestore;

import io.tempo.core.peers.BlockHandover;
import io.tempo.core.storage.Concurrently;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.ObjectStore;
import io.tempo.livestore.bucketlog.SealedLog;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;

/**
 * Deletes what former members have left in the bucket. The spans of a log are no longer needed once
 * the result of its takeover is stored; a writer that was paused may still create an object later.
 *
 * @param parallelism requests to the store at a time
 */
record FormerMemberCleaner(ObjectStore store, int parallelism) {

    /** How long an operator has to copy a damaged log object, and members to read a handover. */
    private static final Duration KEPT = Duration.ofHours(1);

    /** Deletes all leftovers, except the damaged objects and handovers of the last hour. */
    void delete(Set<UUID> members, Instant now) throws IOException {
        Instant oldest = now.minus(KEPT);
        List<String> keys = new ArrayList<>();
        for (SealedLog.Recovered log : SealedLog.recovered(store)) {
            Set<String> kept = log.result().modified().isAfter(oldest) ? lost(log) : Set.of();
            log.records().stream().filter(key -> !kept.contains(key)).forEach(keys::add);
        }
        Set<String> needed = members.stream().map(BlockHandover::key).collect(Collectors.toSet());
        for (ObjectInfo handover : store.list(BlockHandover.FOLDER)) {
            if (BlockHandover.isKey(handover.key())
                    && !needed.contains(handover.key())
                    && handover.modified().isBefore(oldest)) {
                keys.add(handover.key());
            }
        }
        Concurrently.forEach(keys, parallelism, store::delete);
    }

    private Set<String> lost(SealedLog.Recovered log) throws IOException {
        String key = log.result().key();
        return LogTakeover.Result.decode(store.get(key), key).lost();
    }

    /** Deletes the spans of all logs that were taken over, damaged objects too. */
    void purge() throws IOException {
        for (SealedLog.Recovered log : SealedLog.recovered(store)) {
            Concurrently.forEach(log.records(), parallelism, store::delete);
        }
    }
}
