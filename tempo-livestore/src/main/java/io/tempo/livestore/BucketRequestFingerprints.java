package io.tempo.livestore;

import io.tempo.core.ingest.RecentRequests;
import io.tempo.core.model.TenantId;
import io.tempo.core.peers.PeerLifecycle;
import io.tempo.core.storage.Concurrently;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.ObjectStore;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.BufferUnderflowException;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Keeps the requests of a replica's recent blocks in the bucket, so that other replicas and its
 * successor recognize their retries after it has ended.
 *
 * <p>A list is {@code @peers/requests/<tenant>/<incarnation>.<segment>}, in the format of {@link
 * RequestFingerprintFiles}. It is read only once its incarnation is no longer a member, because
 * only then is it certain that its spans are stored. Each replica deletes the lists that it has
 * written or read five minutes later, so no clocks are compared. Thread-safe.
 */
final class BucketRequestFingerprints {
    private static final Logger LOG = LoggerFactory.getLogger(BucketRequestFingerprints.class);
    private static final String FOLDER = PeerLifecycle.FOLDER + "requests/";
    private static final Pattern KEY =
            Pattern.compile(
                    FOLDER
                            + "(?<tenant>[^/]+)/(?<incarnation>"
                            + ObjectStore.UUID_REGEX
                            + ")\\."
                            + ObjectStore.UUID_REGEX);

    private final ObjectStore store;
    private final int parallelism;
    private final LongSupplier nanoTime;

    /** When each list was written or first read. */
    private final Map<String, Long> knownSinceNanos = new ConcurrentHashMap<>();

    private record Stored(String key, String tenant, UUID incarnation) {}

    /**
     * Creates the reader and writer of the lists in a store.
     *
     * @param parallelism requests to the store at a time
     * @param nanoTime a monotonic clock, such as {@link System#nanoTime}
     */
    BucketRequestFingerprints(ObjectStore store, int parallelism, LongSupplier nanoTime) {
        this.store = store;
        this.parallelism = parallelism;
        this.nanoTime = nanoTime;
    }

    /** Writes the list of a segment whose spans are durable. A failure must not delay its block. */
    void write(UUID incarnation, TenantId tenant, UUID segment, byte[] content) {
        String key = FOLDER + tenant + "/" + incarnation + "." + segment;
        knownSinceNanos.put(key, nanoTime.getAsLong());
        try {
            store.put(key, content);
        } catch (IOException e) {
            LOG.warn(
                    "cannot write {}; a retry after a restart may be stored twice: {}",
                    key,
                    e.getMessage());
        }
    }

    /** Reports the requests of all incarnations except these members, older lists first. */
    synchronized void restore(Set<UUID> members, RequestFingerprintFiles.Listener listener)
            throws IOException {
        List<Stored> lists = list(FOLDER, list -> !members.contains(list.incarnation));
        Map<String, byte[]> contents = new ConcurrentHashMap<>();
        Concurrently.forEach(
                lists,
                parallelism,
                list -> {
                    try {
                        contents.put(list.key, store.get(list.key));
                    } catch (NoSuchObjectException expired) {
                        LOG.debug("another replica has deleted {}", list.key);
                    }
                });
        for (Stored list : lists) {
            byte[] content = contents.remove(list.key);
            if (content != null) {
                knownSinceNanos.putIfAbsent(list.key, nanoTime.getAsLong());
                try {
                    RequestFingerprintFiles.read(new TenantId(list.tenant), content, listener);
                } catch (IllegalArgumentException | BufferUnderflowException e) {
                    LOG.warn("ignoring the damaged request list {}", list.key);
                }
            }
        }
    }

    /** Deletes a tenant's lists. Waits for a {@link #restore} that may have read them. */
    synchronized void deleteOfTenant(TenantId tenant) throws IOException {
        delete(list(FOLDER + tenant + "/", _ -> true).stream().map(Stored::key).toList());
    }

    /** Deletes the lists of an incarnation. */
    void deleteOfIncarnation(UUID incarnation) throws IOException {
        List<Stored> lists = list(FOLDER, list -> list.incarnation.equals(incarnation));
        delete(lists.stream().map(Stored::key).toList());
    }

    /** Deletes the known lists whose requests are too old to be retried. */
    void deleteExpired() throws IOException {
        long oldest = nanoTime.getAsLong() - RecentRequests.REMEMBERED.toNanos();
        delete(
                knownSinceNanos.entrySet().stream()
                        .filter(known -> known.getValue() - oldest < 0)
                        .map(Map.Entry::getKey)
                        .sorted()
                        .toList());
    }

    private void delete(List<String> keys) throws IOException {
        Concurrently.forEach(
                keys,
                parallelism,
                key -> {
                    store.delete(key);
                    knownSinceNanos.remove(key);
                });
    }

    /** Lists the stored lists, oldest first. Skips the objects of other programs. */
    private List<Stored> list(String prefix, Predicate<Stored> wanted) throws IOException {
        List<ObjectInfo> objects = new ArrayList<>(store.list(prefix));
        objects.sort(Comparator.comparing(ObjectInfo::modified));
        return objects.stream()
                .map(object -> KEY.matcher(object.key()))
                .filter(Matcher::matches)
                .map(key ->
                        new Stored(
                                key.group(),
                                key.group("tenant"),
                                UUID.fromString(key.group("incarnation"))))
                .filter(wanted)
                .toList();
    }
}
