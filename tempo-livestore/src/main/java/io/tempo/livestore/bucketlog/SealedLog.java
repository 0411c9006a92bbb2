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
import java.util.ArrayList;
import java.util.List;
import java.util.NavigableMap;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.BiConsumer;

/** The log of another incarnation, after it was sealed and can no longer change. Thread-safe. */
public final class SealedLog {
    private static final Logger LOG = LoggerFactory.getLogger(SealedLog.class);

    /** A writer that wins this often is running, and will soon renew its heartbeat. */
    private static final int SEAL_ATTEMPTS = 10;

    private static final String RESULT = "recovered.json";

    private final ObjectStore store;
    private final UUID incarnation;

    /** The numbers of the objects with records, ascending. */
    private final List<Long> numbers;

    private final long seal;

    /** Where a record is in a downloaded object. */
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

    private SealedLog(ObjectStore store, UUID incarnation, List<Long> numbers, long seal) {
        this.store = store;
        this.incarnation = incarnation;
        this.numbers = numbers;
        this.seal = seal;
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
            NavigableMap<Long, Boolean> isSeal = list(store, incarnation);
            if (!isSeal.isEmpty() && isSeal.lastEntry().getValue()) {
                long seal = isSeal.lastKey();
                isSeal.values().removeIf(Boolean::booleanValue);
                return new SealedLog(store, incarnation, List.copyOf(isSeal.keySet()), seal);
            }
            long next = isSeal.isEmpty() ? 0 : isSeal.lastKey() + 1;
            try {
                store.putIfAbsent(LogObject.key(incarnation, next), LogObject.seal());
            } catch (PreconditionFailedException raced) {
                LOG.debug("object {} of log {} exists already", next, incarnation);
            }
        }
        throw new IOException("its log cannot be sealed, because it is still being written");
    }

    private static NavigableMap<Long, Boolean> list(ObjectStore store, UUID incarnation)
            throws IOException {
        String folder = LogObject.folder(incarnation);
        NavigableMap<Long, Boolean> isSeal = new TreeMap<>();
        for (ObjectInfo object : store.list(folder)) {
            String name = object.key().substring(folder.length());
            if (name.matches("[0-9]{12}")) {
                isSeal.put(Long.valueOf(name), object.size() == LogObject.seal().length);
            }
        }
        return isSeal;
    }

    /**
     * Downloads the objects that are still needed, and visits their records in order.
     *
     * @param directory receives the objects; the caller deletes it
     * @param parallelism downloads at a time
     * @return the keys of needed objects that are damaged or absent; their records are lost
     * @throws NoSuchObjectException if another instance has finished the takeover meanwhile
     */
    public List<String> read(Path directory, int parallelism, BiConsumer<LogRecord, Place> visitor)
            throws IOException {
        long floor = floor();
        Set<Long> downloaded = ConcurrentHashMap.newKeySet();
        Concurrently.forEach(
                numbers.stream().filter(number -> number >= floor).toList(),
                parallelism,
                number -> {
                    Files.write(directory.resolve(number.toString()), store.get(key(number)));
                    downloaded.add(number);
                });
        List<String> lost = new ArrayList<>();
        for (long number = floor; number < seal; number++) {
            Path file = directory.resolve(Long.toString(number));
            if (!downloaded.contains(number) && exists(number)) {
                throw new IOException("the listing of its log lacked " + key(number));
            }
            Optional<LogObject> object =
                    downloaded.contains(number)
                            ? LogObject.decode(Files.readAllBytes(file))
                            : Optional.empty();
            if (object.isEmpty()) {
                lost.add(key(number));
                continue;
            }
            int offset = LogObject.HEADER_BYTES;
            for (LogRecord record : object.get().records()) {
                visitor.accept(record, new Place(file, offset, record.encodedBytes()));
                offset += record.encodedBytes();
            }
        }
        return lost;
    }

    private boolean exists(long number) throws IOException {
        try {
            store.stat(key(number));
            return true;
        } catch (NoSuchObjectException none) {
            return false;
        }
    }

    /** The floor of the last readable object. */
    private long floor() throws IOException {
        for (long number : numbers.reversed()) {
            Optional<LogObject> object = LogObject.decode(store.get(key(number)));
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
        try {
            store.putIfAbsent(resultKey(), result);
            return result;
        } catch (PreconditionFailedException decided) {
            return store.get(resultKey());
        }
    }

    /** The key of the result, for messages. */
    public String resultKey() {
        return LogObject.folder(incarnation) + RESULT;
    }

    /** Deletes the objects with records, except those given. */
    public void delete(Set<String> kept, int parallelism) throws IOException {
        Concurrently.forEach(
                numbers.stream().map(this::key).filter(key -> !kept.contains(key)).toList(),
                parallelism,
                store::delete);
    }

    private String key(long number) {
        return LogObject.key(incarnation, number);
    }
}
