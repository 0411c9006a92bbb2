package io.tempo.core.storage.pins;

import static java.util.stream.Collectors.groupingBy;
import static java.util.stream.Collectors.toSet;

import com.fasterxml.jackson.databind.node.ObjectNode;

import io.opentelemetry.proto.trace.v1.TracesData;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.ObjectStore;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentSkipListMap;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The pins in a store: {@code @pins/<tenant>/<trace id>/<pin id>.otlp} has the spans, and the empty
 * {@code <pin id>.commit} makes them visible. Both are written once. Between the two, the writer
 * checks that no redaction has begun and no limit is exceeded.
 *
 * <p>Only the names and sizes of pins are kept in memory, so a deletion takes effect in all
 * processes at once. Methods throw {@link IOException} if the store fails or a pin is damaged.
 * Thread-safe.
 */
public final class PinStore {

    /** The top-level folder of all pins. */
    public static final String FOLDER = "@pins";

    private static final String SPANS = ".otlp";
    private static final String COMMIT = ".commit";

    private static final Pattern NAME =
            Pattern.compile(
                    FOLDER
                            + "/(?!\\.\\.?/)([\\w!.*'()-]{1,150})/([0-9a-f]{32})/"
                            + "([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})");

    /** A pin that stays uncommitted for this long counts as abandoned by its writer. */
    private static final Duration ABANDONED_AFTER = Duration.ofHours(1);

    private final ObjectStore objects;

    /** The pins from the latest listings, committed or not, by name. */
    private final NavigableMap<String, Pin> known = new ConcurrentSkipListMap<>();

    private volatile boolean lastPollFailed;
    private volatile boolean hasUncommitted;
    private Map<Pin, Instant> uncommittedSince = Map.of();

    /** The pins of a store; none is known before the first {@link #poll}. */
    public PinStore(ObjectStore objects) {
        this.objects = objects;
    }

    static String folder(TenantId tenant, TraceId trace) {
        return folder(tenant) + trace.toHex() + '/';
    }

    private static String folder(TenantId tenant) {
        return FOLDER + '/' + tenant.value() + '/';
    }

    /**
     * Learns which traces other processes have pinned. After a failure, {@link #find} asks the
     * store about every trace.
     *
     * @param folders the top folders of the store, which spare a store without pins the listing
     */
    public void poll(List<String> folders) throws IOException {
        boolean failed = true;
        try {
            hasUncommitted =
                    (folders.contains(FOLDER) || !known.isEmpty())
                            && !list().stream().allMatch(Pin::isCommitted);
            failed = false;
        } finally {
            lastPollFailed = failed;
        }
    }

    /** The committed pins of a trace. Makes no request unless the trace is known to have some. */
    public List<Pin> find(TenantId tenant, TraceId trace) throws IOException {
        return lastPollFailed || !knownIn(folder(tenant, trace)).isEmpty()
                ? list(tenant, trace).stream().filter(Pin::isCommitted).toList()
                : List.of();
    }

    /** All pins that the store has now, also uncommitted ones. */
    public List<Pin> list() throws IOException {
        return list(FOLDER + '/');
    }

    /** All pins that a tenant has now, also uncommitted ones. */
    public List<Pin> list(TenantId tenant) throws IOException {
        return list(folder(tenant));
    }

    /** All pins that a trace has now, also uncommitted ones. */
    public List<Pin> list(TenantId tenant, TraceId trace) throws IOException {
        return list(folder(tenant, trace));
    }

    private List<Pin> list(String folder) throws IOException {
        // Taken first, so that a pin which is written meanwhile stays known.
        Map<String, Pin> gone = new HashMap<>(knownIn(folder));
        Map<String, Long> sizes = new LinkedHashMap<>();
        Set<String> committed = new HashSet<>();
        for (ObjectInfo object : objects.list(folder)) {
            String key = object.key();
            if (key.endsWith(SPANS)) {
                sizes.put(key.substring(0, key.length() - SPANS.length()), object.size());
            } else if (key.endsWith(COMMIT)) {
                String name = key.substring(0, key.length() - COMMIT.length());
                sizes.putIfAbsent(name, null);
                committed.add(name);
            }
        }
        List<Pin> pins = new ArrayList<>();
        sizes.forEach((name, size) -> {
            Pin before = gone.remove(name);
            Pin named = before != null ? before : parse(name);
            if (named != null) {
                Pin pin =
                        new Pin(
                                named.tenant(),
                                named.trace(),
                                named.id(),
                                size == null ? 0 : size,
                                size != null && committed.contains(name));
                pins.add(pin);
                if (!pin.equals(before)) {
                    known.put(name, pin);
                }
            }
        });
        gone.keySet().forEach(known::remove);
        markReplaced(pins);
        return pins;
    }

    /** Returns null if this is not the name of a pin. */
    private static Pin parse(String name) {
        Matcher parts = NAME.matcher(name);
        return parts.matches()
                ? new Pin(
                        new TenantId(parts.group(1)),
                        TraceId.fromHex(parts.group(2)),
                        UUID.fromString(parts.group(3)),
                        0,
                        false)
                : null;
    }

    /**
     * The pins of a tenant as listings have last shown them, also uncommitted ones. Makes no
     * request.
     */
    public List<Pin> known(TenantId tenant) {
        return List.copyOf(knownIn(folder(tenant)).values());
    }

    /**
     * Marks the pins that a renewal has replaced. A listing has the versions of a pin next to each
     * other, the latest last.
     */
    private static void markReplaced(List<Pin> pins) {
        Pin current = null;
        for (int i = pins.size() - 1; i >= 0; i--) {
            Pin pin = pins.get(i);
            if (current != null && current.isVersionOf(pin)) {
                pins.set(i, pin.asReplaced());
            } else if (pin.isCommitted()) {
                current = pin;
            }
        }
    }

    /** The names of the pins that listings have shown of each tenant. Makes no request. */
    public Map<TenantId, Set<String>> knownNames() {
        return known.keySet().stream()
                .collect(
                        groupingBy(
                                name -> new TenantId(name.split("/", -1)[1]),
                                LinkedHashMap::new,
                                toSet()));
    }

    private Map<String, Pin> knownIn(String folder) {
        return known.subMap(folder, folder + Character.MAX_VALUE);
    }

    /**
     * Stores the spans of a new pin, which the caller then commits or deletes.
     *
     * @param description at most 16,000 bytes as JSON
     */
    public Pin write(TenantId tenant, TraceId trace, ObjectNode description, TracesData spans)
            throws IOException {
        return write(tenant, trace, UUID.randomUUID(), PinFormat.write(description, spans));
    }

    private Pin write(TenantId tenant, TraceId trace, UUID id, byte[] content) throws IOException {
        Pin pin = new Pin(tenant, trace, id, content.length, false);
        objects.put(pin.name() + SPANS, content);
        return pin;
    }

    /** The outcome of {@link #renew}. */
    public enum Renewal {
        REPLACED,
        TOO_LARGE,
        /** The pin was unpinned or redacted meanwhile. */
        DELETED
    }

    /**
     * Replaces a pin by a later version, unless the pin is deleted meanwhile. The old version's
     * objects stay for readers that have just listed them: delete {@link Pin#asReplaced} later.
     *
     * @param maxBytes the room for the new version, in place of the old one
     */
    public Renewal renew(Pin pin, ObjectNode description, TracesData spans, long maxBytes)
            throws IOException {
        byte[] content = PinFormat.write(description, spans);
        if (content.length > maxBytes) {
            return Renewal.TOO_LARGE;
        }
        // A random step keeps two writers from using the same key.
        long step = 1 + (UUID.randomUUID().getLeastSignificantBits() & 0xffff_ffffL);
        UUID id =
                new UUID(
                        pin.id().getMostSignificantBits(),
                        pin.id().getLeastSignificantBits() + step);
        Pin renewal = write(pin.tenant(), pin.trace(), id, content);
        // A process that deletes the pin after this check lists its versions afterwards, and finds
        // this one.
        if (list(pin.tenant(), pin.trace()).contains(pin) && commit(renewal)) {
            return Renewal.REPLACED;
        }
        delete(renewal);
        return Renewal.DELETED;
    }

    /**
     * Makes a pin visible.
     *
     * @return false if it was deleted since it was written; the caller must then delete the rest
     */
    public boolean commit(Pin pin) throws IOException {
        objects.put(pin.name() + COMMIT, new byte[0]);
        return list(pin.tenant(), pin.trace()).stream()
                .anyMatch(found -> found.isCommitted() && found.id().equals(pin.id()));
    }

    /**
     * The spans of a pin in protobuf, with their ids as they were sent; empty if it was deleted.
     */
    public Optional<byte[]> otlp(Pin pin) throws IOException {
        String key = pin.name() + SPANS;
        try {
            return Optional.of(PinFormat.checked(key, objects.get(key)));
        } catch (NoSuchObjectException deleted) {
            return Optional.empty();
        }
    }

    /** The description of a pin; empty if it was deleted. */
    public Optional<ObjectNode> description(Pin pin) throws IOException {
        String key = pin.name() + SPANS;
        try {
            int length = (int) Math.min(pin.bytes(), PinFormat.HEAD_BYTES);
            ByteBuffer head = objects.open(key, pin.bytes()).read(0, length);
            return Optional.of(PinFormat.description(key, head));
        } catch (NoSuchObjectException deleted) {
            return Optional.empty();
        }
    }

    /**
     * Deletes a pin, and in a versioned bucket the history of its objects where that is permitted.
     * A committed pin takes all its versions with it, also one that is being written.
     */
    public void delete(Pin pin) throws IOException {
        purge(pin);
        Set<UUID> deleted = new HashSet<>(Set.of(pin.id()));
        for (boolean isDone = !pin.isCommitted(); !isDone; ) {
            isDone = true;
            for (Pin version : list(pin.tenant(), pin.trace())) {
                if (version.isVersionOf(pin) && deleted.add(version.id())) {
                    purge(version);
                    isDone = false;
                }
            }
        }
    }

    private void purge(Pin pin) throws IOException {
        objects.purge(pin.name() + SPANS);
        objects.purge(pin.name() + COMMIT);
        known.remove(pin.name());
    }

    /**
     * Deletes the pins that calls of this method have found uncommitted or replaced for an hour.
     *
     * @param now the time by a clock that does not jump
     */
    public synchronized void deleteAbandoned(Instant now) throws IOException {
        Map<Pin, Instant> waiting = new HashMap<>();
        for (Pin pin : hasUncommitted ? list() : List.<Pin>of()) {
            Instant since = uncommittedSince.getOrDefault(pin, now);
            if (!pin.isCommitted() && now.isBefore(since.plus(ABANDONED_AFTER))) {
                waiting.put(pin, since);
            } else if (!pin.isCommitted()) {
                delete(pin);
            }
        }
        uncommittedSince = waiting;
    }
}
