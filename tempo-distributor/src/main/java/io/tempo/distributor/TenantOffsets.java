package io.tempo.distributor;

import io.tempo.core.model.TenantId;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;

import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableSet;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.Set;
import java.util.SortedMap;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.function.Predicate;

/**
 * The read position of each {@linkplain TenantCommit stream} in one partition of a Kafka receiver,
 * so that a throttled tenant does not block the records behind its own.
 *
 * <p>When a tenant's backlog is full, its records are passed over and their stream is
 * <em>behind</em>. The consumer then alternates between reading new records and going back for
 * those. Each record is handed out once, those of a stream in order.
 *
 * <p>No record is stored unless the commit can say so, whatever becomes of the others. The
 * partition {@linkplain #isFull pauses} while the metadata has no room for another stream, and a
 * record overtakes an earlier one of its stream only if it can {@linkplain Pending#reserve reserve}
 * room. Not thread-safe.
 */
final class TenantOffsets {

    /** The consumer reads so much at one place before it goes to the other. */
    private static final long TURN_BYTES = 8 << 20;

    /** Records that overtake others may take this fraction of the metadata. */
    private static final int OVERTAKING_DIVISOR = 4;

    private static final long NONE = Long.MAX_VALUE;

    private final int maxBytes;

    /** The streams that have records which are not stored. */
    private final Map<Integer, Stream> streams = new HashMap<>();

    /** The streams for which the consumer has gone back, while their tenants have room. */
    private final Set<Stream> catchingUp = new HashSet<>();

    /** The first offset that has never been taken or passed over. */
    private long next;

    /** The last value of {@link #next} whose leader epoch was told. */
    private OffsetAndMetadata lastTold;

    /** A lower bound on the offsets at which streams are waiting. */
    private long base;

    /** The last record for which the metadata had no room. */
    private long refused = -1;

    /** Whether the consumer has read beyond that record, and has not sought since. */
    private boolean overran;

    /** The sum of all {@link Stream#overtakingBytes}. */
    private int overtakingBytes;

    private boolean rereading;
    private long turnBytes;

    private final class Stream {
        final int id;

        /** The offsets of the stream's records in the backlog. */
        final NavigableSet<Long> queued = new TreeSet<>();

        /** The offsets of the stream's stored records, from {@link #first} on. */
        final NavigableSet<Long> stored = new TreeSet<>();

        /** The offset from which its records were passed over. */
        long behind = NONE;

        /** The tenant of the record that was read last. */
        Optional<TenantId> tenant = Optional.empty();

        /** The metadata that {@link #stored} takes, and that attempts have reserved. */
        int overtakingBytes;

        int attempts;

        /** The last offset that these attempts have reserved. */
        Optional<Long> reserved = Optional.empty();

        Stream(int id) {
            this.id = id;
        }

        long first() {
            return queued.isEmpty() ? behind : queued.first();
        }

        void charge(int bytes) {
            overtakingBytes += bytes;
            TenantOffsets.this.overtakingBytes += bytes;
        }

        /** Releases what it no longer needs of the metadata. */
        void settle() {
            stored.headSet(first()).clear();
            charge(-overtakingBytes);
            Optional<Long> previous = Optional.empty();
            for (long offset : stored) {
                charge(TenantCommit.storedBytes(first(), previous, offset));
                previous = Optional.of(offset);
            }
            reserved = Optional.empty();
            if (first() == NONE) {
                streams.remove(id);
            }
        }
    }

    /** A record that was taken, and is not stored yet. */
    final class Pending {
        private final Stream stream;
        private final long offset;

        private Pending(Stream stream, long offset) {
            this.stream = stream;
            this.offset = offset;
        }

        /**
         * Begins an attempt to store the record, unless the commit might be unable to describe its
         * outcome. The first record of a stream may always be stored. Attempts that run together
         * all begin before the first one {@linkplain #finish finishes}.
         */
        boolean reserve() {
            if (offset != stream.first()) {
                if (stream.reserved.filter(last -> last > offset).isPresent()) {
                    return false; // another tenant of the stream has begun a later record
                }
                int bytes = TenantCommit.storedBytes(stream.first(), stream.reserved, offset);
                if (overtakingBytes + bytes > maxBytes / OVERTAKING_DIVISOR
                        || bytesOf(streams.size(), next) + bytes > maxBytes) {
                    return false;
                }
                stream.charge(bytes);
                stream.reserved = Optional.of(offset);
            }
            stream.attempts++;
            return true;
        }

        /** Ends an attempt; {@code done} unless the record must be attempted again. */
        void finish(boolean done) {
            if (done) {
                stream.queued.remove(offset);
                stream.stored.add(offset);
            }
            if (--stream.attempts == 0) {
                stream.settle();
            }
        }

        /** Drops a record that can never be stored. It does no harm if it is read again. */
        void skip() {
            stream.queued.remove(offset);
            stream.settle();
        }
    }

    /**
     * Resumes at a commit. The consumer must continue at its {@link TenantCommit#next}.
     *
     * @param maxMetadataLength the length limit of a commit's metadata, in characters
     */
    TenantOffsets(int maxMetadataLength, TenantCommit commit) {
        maxBytes = TenantCommit.bytesIn(maxMetadataLength);
        next = commit.next();
        lastTold = commit.position();
        base = commit.offset();
        commit.waiting()
                .forEach((id, waiting) -> {
                    Stream stream = new Stream(id);
                    stream.behind = waiting.first();
                    stream.stored.addAll(waiting.stored());
                    streams.put(id, stream);
                    stream.settle();
                });
    }

    /** The most metadata that so many streams take if records before {@code end} are read. */
    private long bytesOf(int streamCount, long end) {
        return (long) streamCount * TenantCommit.streamBytes(end - base) + overtakingBytes;
    }

    private boolean hasRoomFor(long offset) {
        return streams.isEmpty() || bytesOf(streams.size() + 1, offset + 1) <= maxBytes;
    }

    /** Whether the consumer must pause, because the commit has no room for new records. */
    boolean isFull() {
        return !rereading && !hasRoomFor(Math.max(next, refused));
    }

    /**
     * Decides on a record that was read.
     *
     * @param header as {@link KafkaTenants#header}
     * @param tenant empty if it has none
     * @param hasRoom whether the tenant's backlog can take it
     * @return the record, if it goes into the backlog now
     */
    Optional<Pending> take(
            String header, Optional<TenantId> tenant, long offset, int bytes, boolean hasRoom) {
        turnBytes += bytes;
        int id = TenantCommit.streamOf(header);
        if (rereading ? offset >= next : !advanceOver(offset)) {
            return Optional.empty();
        }
        Stream stream = rereading ? streams.get(id) : streams.computeIfAbsent(id, Stream::new);
        if (stream == null) {
            return Optional.empty();
        }
        stream.tenant = tenant;
        if (!(rereading ? takeAgain(stream, offset, hasRoom) : takeNew(stream, offset, hasRoom))) {
            return Optional.empty();
        }
        stream.queued.add(offset);
        return Optional.of(new Pending(stream, offset));
    }

    private boolean advanceOver(long offset) {
        if (!overran && !hasRoomFor(offset)) {
            overran = true;
            refused = offset;
        }
        if (!overran) {
            base = streams.isEmpty() ? offset : base;
            next = offset + 1;
        }
        return !overran;
    }

    private static boolean takeNew(Stream stream, long offset, boolean hasRoom) {
        if (!hasRoom) {
            stream.behind = Math.min(stream.behind, offset);
        }
        return stream.behind == NONE;
    }

    private boolean takeAgain(Stream stream, long offset, boolean hasRoom) {
        if (!catchingUp.contains(stream) || offset < stream.behind) {
            return false;
        }
        boolean isStored = stream.stored.contains(offset);
        if (!isStored && !hasRoom) {
            stream.behind = offset;
            catchingUp.remove(stream);
            return false;
        }
        stream.behind = offset + 1;
        return !isStored;
    }

    /** Notes the consumer's position after its records were offered to {@link #take}. */
    void readUpTo(long position) {
        if (!rereading) {
            // Offsets that have no record, such as those of transaction markers.
            if (!overran && position > next && hasRoomFor(position - 1)) {
                next = position;
            }
            return;
        }
        for (Stream stream : catchingUp) {
            stream.behind = position >= next ? NONE : Math.max(stream.behind, position);
            stream.settle();
        }
        if (position >= next) {
            catchingUp.clear();
        }
    }

    /**
     * Skips the records that Kafka has deleted, except those in the backlog. The consumer must then
     * seek to {@link #position}.
     *
     * @param oldest the first offset that Kafka has
     * @return the first offset that was skipped; {@code oldest} or more if there is none
     */
    long skipTo(long oldest) {
        long lostFrom = next;
        for (Stream stream : List.copyOf(streams.values())) {
            lostFrom = Math.min(lostFrom, stream.behind);
            if (stream.behind < oldest) {
                stream.behind = oldest >= next ? NONE : oldest;
                stream.settle();
            }
        }
        next = Math.max(next, oldest);
        catchingUp.clear();
        rereading = false;
        overran = false;
        return lostFrom;
    }

    /** Notes the epoch of a position that the consumer has reached. */
    void reached(OffsetAndMetadata position) {
        if (position.offset() == next) {
            lastTold = new OffsetAndMetadata(next, position.leaderEpoch(), "");
        }
    }

    /** The position of the first new record. */
    OffsetAndMetadata position() {
        return lastTold.offset() == next ? lastTold : new OffsetAndMetadata(next);
    }

    /**
     * Returns the offset to which the consumer must seek now; empty if it just continues.
     *
     * @param isDrained whether a tenant's backlog is empty
     * @param atEnd whether the consumer has reached the end of the partition
     */
    OptionalLong nextSeek(Predicate<TenantId> isDrained, boolean atEnd) {
        boolean turnIsOver = turnBytes >= TURN_BYTES;
        if (rereading) {
            if (!turnIsOver && !catchingUp.isEmpty()) {
                return OptionalLong.empty();
            }
            catchingUp.clear();
            return beginTurn(next, false);
        }
        if (turnIsOver || atEnd || isFull()) {
            for (Stream stream : streams.values()) {
                if (stream.behind != NONE && stream.tenant.map(isDrained::test).orElse(true)) {
                    catchingUp.add(stream);
                }
            }
        }
        if (catchingUp.isEmpty()) {
            return overran ? beginTurn(next, false) : OptionalLong.empty();
        }
        return beginTurn(catchingUp.stream().mapToLong(s -> s.behind).min().orElseThrow(), true);
    }

    private OptionalLong beginTurn(long offset, boolean back) {
        rereading = back;
        overran = false;
        turnBytes = 0;
        return OptionalLong.of(offset);
    }

    /** Whether a stream has records that were passed over. */
    boolean anyBehind() {
        return streams.values().stream().anyMatch(stream -> stream.behind != NONE);
    }

    /** Whether a record is in the backlog. */
    boolean anyQueued() {
        return streams.values().stream().anyMatch(stream -> !stream.queued.isEmpty());
    }

    /** Returns which records have been stored. */
    TenantCommit stored() {
        SortedMap<Integer, TenantCommit.Waiting> waiting = new TreeMap<>();
        for (Stream stream : streams.values()) {
            waiting.put(
                    stream.id,
                    new TenantCommit.Waiting(
                            stream.first(), List.copyOf(stream.stored.tailSet(stream.first()))));
        }
        return new TenantCommit(next, position().leaderEpoch(), waiting);
    }

    /** Returns the offset and metadata to commit to Kafka. */
    OffsetAndMetadata toCommit() {
        TenantCommit commit = stored();
        base = commit.offset();
        return streams.isEmpty() ? position() : commit.toMetadata();
    }
}
