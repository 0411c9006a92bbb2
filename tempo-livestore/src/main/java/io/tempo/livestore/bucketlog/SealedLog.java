package io.tempo.livestore.bucketlog;

import io.tempo.core.storage.Concurrently;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.PreconditionFailedException;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.channels.FileChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.TreeMap;
import java.util.UUID;
import java.util.function.BiConsumer;
import java.util.regex.Pattern;

/** The log of another incarnation, after it was sealed and can no longer change. Thread-safe. */
public final class SealedLog {
    private static final Logger LOG = LoggerFactory.getLogger(SealedLog.class);

    /**
     * The most attempts to seal a log. A writer that wins this often is running, and will soon
     * renew its heartbeat.
     */
    private static final int SEAL_ATTEMPTS = 10;

    private static final String RESULT = "recovered.json";
    private static final String ABANDON = "abandon";
    private static final Pattern NUMBER = Pattern.compile("[0-9]{12}");

    private final ObjectStore store;
    private final UUID incarnation;

    /** The numbers of the objects with records, ascending. */
    private final List<Long> numbers;

    private final long seal;
    private final long largestBytes;

    /**
     * A log that was taken over, and still has objects with records.
     *
     * @param result the log's {@code recovered.json}
     * @param records the keys of these objects
     */
    public record Recovered(ObjectInfo result, List<String> records) {}

    /** The position of a record in a downloaded object. */
    public record Place(Path file, int offset, int length) {

        /** Reads the record. */
        public LogRecord read() throws IOException {
            ByteBuffer bytes = ByteBuffer.allocate(length);
            try (FileChannel in = FileChannel.open(file)) {
                while (bytes.hasRemaining()) {
                    if (in.read(bytes, (long) offset + bytes.position()) < 0) {
                        throw new IOException(file + " is truncated");
                    }
                }
            }
            return LogRecord.read(bytes.flip());
        }
    }

    private SealedLog(ObjectStore store, UUID incarnation, NavigableMap<Long, ObjectInfo> objects) {
        this.store = store;
        this.incarnation = incarnation;
        this.numbers = recordNumbers(objects);
        this.seal = objects.lastKey();
        this.largestBytes = objects.values().stream().mapToLong(ObjectInfo::size).max().orElse(0);
    }

    /**
     * Seals a log, unless it is sealed already.
     *
     * <p>A seal counts only if a later listing shows it as the last object. A slow caller may have
     * put it at a number that the writer had used and deleted meanwhile; since the writer never
     * deletes its newest object, such a seal is not the last.
     */
    public static SealedLog seal(ObjectStore store, UUID incarnation) throws IOException {
        for (int attempt = 0; attempt < SEAL_ATTEMPTS; attempt++) {
            NavigableMap<Long, ObjectInfo> objects = list(store, incarnation);
            if (!objects.isEmpty() && isSeal(objects.lastEntry().getValue())) {
                return new SealedLog(store, incarnation, objects);
            }
            long next = objects.isEmpty() ? 0 : objects.lastKey() + 1;
            try {
                store.putIfAbsent(LogObject.key(incarnation, next), LogObject.seal());
            } catch (PreconditionFailedException raced) {
                LOG.debug("object {} of log {} exists already", next, incarnation);
            }
        }
        throw new IOException("its log cannot be sealed, because it is still being written");
    }

    private static NavigableMap<Long, ObjectInfo> list(ObjectStore store, UUID incarnation)
            throws IOException {
        NavigableMap<Long, ObjectInfo> objects = new TreeMap<>();
        for (ObjectInfo object : store.list(LogObject.folder(incarnation))) {
            if (NUMBER.matcher(name(object)).matches()) {
                objects.put(Long.valueOf(name(object)), object);
            }
        }
        return objects;
    }

    private static String name(ObjectInfo object) {
        return object.key().substring(object.key().lastIndexOf('/') + 1);
    }

    private static boolean isSeal(ObjectInfo object) {
        return object.size() == LogObject.seal().length;
    }

    private static List<Long> recordNumbers(NavigableMap<Long, ObjectInfo> objects) {
        return objects.keySet().stream().filter(number -> !isSeal(objects.get(number))).toList();
    }

    /** The numbers of a log's objects with records, ascending. */
    static List<Long> recordNumbers(ObjectStore store, UUID incarnation) throws IOException {
        return recordNumbers(list(store, incarnation));
    }

    /** Lists all logs, and returns those whose records can be deleted. */
    public static List<Recovered> recovered(ObjectStore store) throws IOException {
        Map<String, List<String>> records = new HashMap<>();
        List<Recovered> logs = new ArrayList<>();
        // A log's result is listed after its numbers.
        for (ObjectInfo object : store.list(LogObject.LOGS)) {
            String folder = object.key().substring(0, object.key().lastIndexOf('/'));
            if (NUMBER.matcher(name(object)).matches() && !isSeal(object)) {
                records.computeIfAbsent(folder, _ -> new ArrayList<>()).add(object.key());
            } else if (name(object).equals(RESULT) && records.containsKey(folder)) {
                logs.add(new Recovered(object, records.get(folder)));
            }
        }
        return logs;
    }

    /** The size of the largest object, which a download holds in memory. */
    public long largestBytes() {
        return largestBytes;
    }

    /** The key of the object by which an operator gives up what cannot be recovered. */
    public String abandonKey() {
        return LogObject.folder(incarnation) + ABANDON;
    }

    /** Whether there is an object at {@link #abandonKey}. */
    public boolean isAbandoned() throws IOException {
        return exists(abandonKey());
    }

    /**
     * Downloads the objects that are still needed, and visits their records in order.
     *
     * @param directory receives the objects, and keeps them for another call; the caller deletes it
     * @param abandoned whether an object that cannot be downloaded counts as lost
     * @param parallelism downloads at a time
     * @return the keys of needed objects that are damaged or absent; their records are lost
     * @throws NoSuchObjectException if another instance has finished the takeover meanwhile
     */
    public List<String> read(
            Path directory,
            boolean abandoned,
            int parallelism,
            BiConsumer<LogRecord, Place> visitor)
            throws IOException {
        long floor = floor(directory, abandoned);
        Concurrently.forEach(
                numbers.stream().filter(number -> number >= floor).toList(),
                parallelism,
                number -> download(number, directory, abandoned));
        List<String> lost = new ArrayList<>();
        for (long number = floor; number < seal; number++) {
            Path file = directory.resolve(Long.toString(number));
            if (!abandoned && !Files.exists(file) && exists(key(number))) {
                throw new IOException(
                        "the bucket's listing of the log is incomplete: it omits " + key(number));
            }
            Optional<LogObject> object = decode(file);
            if (object.isEmpty()) {
                lost.add(key(number));
                continue;
            }
            int offset = LogObject.HEADER_BYTES;
            if (Files.size(file) != object.get().encodedBytes()) {
                // Places refer to the uncompressed records.
                replace(file, object.get().encode());
            }
            for (LogRecord record : object.get().records()) {
                visitor.accept(record, new Place(file, offset, record.encodedBytes()));
                offset += record.encodedBytes();
            }
        }
        return lost;
    }

    private Path download(long number, Path directory, boolean abandoned) throws IOException {
        Path file = directory.resolve(Long.toString(number));
        if (!Files.exists(file)) {
            byte[] content;
            try {
                content = store.get(key(number));
            } catch (IOException e) {
                if (abandoned) {
                    return file;
                }
                throw e;
            }
            replace(file, content);
        }
        return file;
    }

    private static void replace(Path file, byte[] content) throws IOException {
        Path partial = Files.write(file.resolveSibling(file.getFileName() + ".tmp"), content);
        Files.move(partial, file, StandardCopyOption.REPLACE_EXISTING);
    }

    private static Optional<LogObject> decode(Path file) throws IOException {
        return Files.exists(file) ? LogObject.decode(Files.readAllBytes(file)) : Optional.empty();
    }

    private boolean exists(String key) throws IOException {
        try {
            store.stat(key);
            return true;
        } catch (NoSuchObjectException none) {
            return false;
        }
    }

    /** The floor of the last readable object. */
    private long floor(Path directory, boolean abandoned) throws IOException {
        for (long number : numbers.reversed()) {
            Optional<LogObject> object = decode(download(number, directory, abandoned));
            if (object.isPresent()) {
                return object.get().floor();
            }
        }
        return numbers.isEmpty() ? seal : numbers.getFirst();
    }

    /** The result of the takeover, if an instance has {@linkplain #propose proposed} one. */
    public Optional<byte[]> result() throws IOException {
        try {
            return Optional.of(store.get(resultKey()));
        } catch (NoSuchObjectException none) {
            return Optional.empty();
        }
    }

    /**
     * Stores the result of the takeover, unless another instance was first. It is never deleted, so
     * that a slow instance cannot propose a second one.
     *
     * @return the result that counts
     */
    public byte[] propose(byte[] result) throws IOException {
        return propose(store, incarnation, result);
    }

    static byte[] propose(ObjectStore store, UUID incarnation, byte[] result) throws IOException {
        String key = LogObject.folder(incarnation) + RESULT;
        try {
            store.putIfAbsent(key, result);
            return result;
        } catch (PreconditionFailedException decided) {
            return store.get(key);
        }
    }

    /** The key of the result, for messages. */
    public String resultKey() {
        return LogObject.folder(incarnation) + RESULT;
    }

    private String key(long number) {
        return LogObject.key(incarnation, number);
    }
}
