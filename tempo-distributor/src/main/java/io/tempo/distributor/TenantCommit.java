package io.tempo.distributor;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.hash.Hashing;
import com.google.common.io.BaseEncoding;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.SortedMap;
import java.util.TreeMap;

/**
 * The state that a Kafka receiver commits for a partition: which of its records are stored. The
 * committed offset is that of the first record that is not stored, so a consumer that ignores the
 * metadata misses nothing. Both forms of the metadata are specified in {@code
 * docs/internals/ingest.md}. Immutable.
 *
 * <p>Records are divided into <em>streams</em> by a hash of their tenant header. Unlike their
 * tenant, that does not depend on the configuration. Headers with equal hashes share a stream,
 * which can delay their records, but never loses or repeats one.
 *
 * @param next all earlier records are stored, except as {@code waiting} says
 * @param leaderEpoch of the record before {@code next}, if it is known. It is committed with the
 *     first offset that is not stored, since any loss before {@code next} must be noticed
 * @param waiting by the {@linkplain #streamOf stream}
 */
record TenantCommit(long next, Optional<Integer> leaderEpoch, SortedMap<Integer, Waiting> waiting) {

    private static final String BINARY = "streams=";
    private static final String TEXT = "tenants=names_the_tenant/";
    private static final String NEXT = "next";
    private static final int STREAM_BYTES = 3;
    private static final int MAX_VARINT_BYTES = 10;

    /**
     * The records of a stream that are not stored.
     *
     * @param first the offset from which the stream's records are waiting
     * @param stored except these, in ascending order
     */
    record Waiting(long first, List<Long> stored) {}

    /** The stream of the records with a {@linkplain KafkaTenants#header header}. */
    static int streamOf(String header) {
        return Hashing.murmur3_32_fixed().hashString(header, UTF_8).asInt() & 0xFF_FFFF;
    }

    /** The bytes that the streams may take in metadata of a length. */
    static int bytesIn(int metadataLength) {
        return (metadataLength - BINARY.length()) * 3 / 4 - MAX_VARINT_BYTES;
    }

    /** The most bytes of a stream that waits from so many offsets after the committed one. */
    static int streamBytes(long distance) {
        return STREAM_BYTES + CodedOutputStream.computeUInt64SizeNoTag(2 * distance + 1);
    }

    /**
     * The bytes of an offset in {@link Waiting#stored}.
     *
     * @param previous the offset before it; empty for the first
     */
    static int storedBytes(long first, Optional<Long> previous, long offset) {
        return CodedOutputStream.computeUInt64SizeNoTag(offset - previous.orElse(first - 1))
                + (previous.isEmpty() ? 1 : 0);
    }

    /** A commit up to which all records are stored, and none after it. */
    static TenantCommit at(long offset) {
        return new TenantCommit(offset, Optional.empty(), new TreeMap<>());
    }

    /** The position of the first new record. */
    OffsetAndMetadata position() {
        return new OffsetAndMetadata(next, leaderEpoch, "");
    }

    /** Returns a copy with another leader epoch. */
    TenantCommit withEpoch(Optional<Integer> epoch) {
        return new TenantCommit(next, epoch, waiting);
    }

    /** The first record that is not stored. */
    long offset() {
        return waiting.values().stream().mapToLong(Waiting::first).reduce(next, Math::min);
    }

    /** Forgets the records from a position on, whose offsets now belong to others. */
    TenantCommit truncate(OffsetAndMetadata intact) {
        long end = intact.offset();
        SortedMap<Integer, Waiting> before = new TreeMap<>();
        waiting.forEach((stream, some) -> {
            if (some.first < end) {
                List<Long> stored = some.stored.stream().filter(o -> o < end).toList();
                before.put(stream, new Waiting(some.first, stored));
            }
        });
        return new TenantCommit(Math.min(next, end), intact.leaderEpoch(), before);
    }

    /** Returns the offset and metadata to commit to Kafka. */
    OffsetAndMetadata toMetadata() {
        long base = offset();
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        try {
            out.writeUInt64NoTag(next);
            for (Map.Entry<Integer, Waiting> entry : waiting.entrySet()) {
                for (int i = 0; i < STREAM_BYTES; i++) {
                    out.writeRawByte(entry.getKey() >>> (8 * i));
                }
                Waiting some = entry.getValue();
                out.writeUInt64NoTag(2 * (some.first - base) + (some.stored.isEmpty() ? 0 : 1));
                long previous = some.first - 1;
                for (long offset : some.stored) {
                    out.writeUInt64NoTag(offset - previous);
                    previous = offset;
                }
                if (!some.stored.isEmpty()) {
                    out.writeRawByte(0);
                }
            }
            out.flush();
        } catch (IOException e) {
            throw new UncheckedIOException("writing to memory failed", e);
        }
        String encoded = BaseEncoding.base64().omitPadding().encode(bytes.toByteArray());
        return new OffsetAndMetadata(base, leaderEpoch, BINARY + encoded);
    }

    /**
     * Reads a commit, also in the text form of releases up to 0.12. Other metadata, such as a
     * Collector's, is ignored.
     *
     * @throws IllegalArgumentException if the metadata is of a receiver, but is malformed or does
     *     not belong to the offset
     */
    static TenantCommit parse(OffsetAndMetadata committed) {
        String metadata = committed.metadata();
        TenantCommit commit;
        if (metadata.startsWith(BINARY)) {
            commit = parseBinary(committed.offset(), metadata.substring(BINARY.length()));
        } else if (metadata.startsWith(TEXT)) {
            commit = parseText(metadata.substring(TEXT.length()));
        } else {
            commit = at(committed.offset());
        }
        if (commit.offset() != committed.offset()) {
            throw new IllegalArgumentException("the metadata belongs to offset " + commit.offset());
        }
        for (Waiting some : commit.waiting.values()) {
            if (some.first > commit.next) {
                throw new IllegalArgumentException(
                        "position %d is beyond its end, %d".formatted(some.first, commit.next));
            }
        }
        return commit.withEpoch(committed.leaderEpoch());
    }

    private static TenantCommit parseBinary(long base, String encoded) {
        CodedInputStream in = CodedInputStream.newInstance(BaseEncoding.base64().decode(encoded));
        SortedMap<Integer, Waiting> waiting = new TreeMap<>();
        try {
            long next = in.readUInt64();
            while (!in.isAtEnd()) {
                int stream = 0;
                for (int i = 0; i < STREAM_BYTES; i++) {
                    stream |= Byte.toUnsignedInt(in.readRawByte()) << (8 * i);
                }
                long code = in.readUInt64();
                long first = base + (code >>> 1);
                List<Long> stored = new ArrayList<>();
                long offset = first - 1;
                for (long gap = (code & 1) == 0 ? 0 : in.readUInt64();
                        gap != 0;
                        gap = in.readUInt64()) {
                    offset += gap;
                    stored.add(offset);
                }
                waiting.put(stream, new Waiting(first, List.copyOf(stored)));
            }
            return new TenantCommit(next, Optional.empty(), waiting);
        } catch (IOException e) {
            throw new IllegalArgumentException("the metadata is truncated", e);
        }
    }

    private static TenantCommit parseText(String text) {
        String[] words = text.split("[ =]", -1);
        if (words.length < 3 || words.length % 2 == 0 || !words[1].equals(NEXT)) {
            throw new IllegalArgumentException("expected next=<offset> <tenant>=<offset> ...");
        }
        SortedMap<Integer, Waiting> waiting = new TreeMap<>();
        for (int i = 3; i < words.length; i += 2) {
            long first = Long.parseLong(words[i + 1]);
            add(waiting, words[i], first);
            if (words[i].equals(words[0])) {
                add(waiting, "", first);
            }
        }
        return new TenantCommit(Long.parseLong(words[2]), Optional.empty(), waiting);
    }

    private static void add(Map<Integer, Waiting> waiting, String header, long first) {
        waiting.merge(
                streamOf(header),
                new Waiting(first, List.of()),
                (a, b) -> a.first < b.first ? a : b);
    }
}
