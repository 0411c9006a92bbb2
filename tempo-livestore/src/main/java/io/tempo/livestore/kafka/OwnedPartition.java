package io.tempo.livestore.kafka;

import io.micrometer.core.instrument.Counter;
import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.kafka.DuplicateRecordDetector;
import io.tempo.core.ingest.kafka.LogPartition;
import io.tempo.core.ingest.kafka.SpanLogDecoder;
import io.tempo.core.ingest.kafka.UnreadableRecords;
import io.tempo.core.retry.Backoff;
import io.tempo.core.retry.IntervalTimer;
import io.tempo.livestore.SectionStore;

import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.record.TimestampType;

import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Optional;
import java.util.concurrent.Executor;
import java.util.concurrent.RejectedExecutionException;

/**
 * A partition while it is this process'. The thread that polls fetches records; one thread at a
 * time takes them into the store, in order. A record for which there is no room stays the next.
 */
final class OwnedPartition implements AutoCloseable {

    /** So many bytes of values are taken in one turn; then others have theirs. */
    private static final long BYTES_OF_A_TURN = 1 << 20;

    /** How long a record waits for which there is no room, until it is tried again. */
    private static final Duration NO_ROOM = Duration.ofMillis(50);

    private final LogPartition log;
    private final SectionStore store;
    private final HeldSections sections;
    private final UnreadableRecords unreadable;
    private final Counter repeatedRecords;
    private final SpanLogDecoder decoder;
    private final Clock clock;

    // Of the thread that polls.
    private final Backoff questions;
    private ReplayStart start;

    // Guarded by this.
    private boolean taking;
    private Instant noRoomAt = Instant.MIN;
    private Throwable failure;
    private volatile boolean closed;

    // Of the thread that takes; set before it takes anything.
    private volatile SectionFollower follower;
    private volatile DuplicateRecordDetector repeats;
    private SectionFollower.Step step;
    private boolean isRepeat;
    private long followedOffset = -1;
    private long refusedOffset = -1;

    OwnedPartition(
            LogPartition log,
            SectionStore store,
            HeldSections sections,
            UnreadableRecords unreadable,
            Counter repeatedRecords,
            Clock clock) {
        this.repeatedRecords = repeatedRecords;
        this.log = log;
        this.store = store;
        this.sections = sections;
        this.unreadable = unreadable;
        this.decoder = new SpanLogDecoder(unreadable);
        this.clock = clock;
        this.questions = new Backoff(Duration.ofSeconds(1), Duration.ofSeconds(30));
    }

    /** Its records, and how far they were taken. */
    LogPartition log() {
        return log;
    }

    SectionStore store() {
        return store;
    }

    HeldSections sections() {
        return sections;
    }

    // ---- for the thread that polls ----

    /** When Kafka is asked about it again: each question keeps all partitions waiting. */
    Backoff questions() {
        return questions;
    }

    /** Where reading begins; null while that is not known. */
    ReplayStart start() {
        return start;
    }

    void start(ReplayStart found) {
        start = found;
    }

    /** The first record that was read, if it is not yet known who tells its section; or null. */
    ConsumerRecord<byte[], byte[]> unfollowed() {
        return follower == null ? log.peek() : null;
    }

    /** Whether the records before the first one are known, which {@link #follow} needs. */
    boolean hasLookedBack() {
        return repeats != null;
    }

    void lookedBack(DuplicateRecordDetector earlier) {
        repeats = earlier;
    }

    void follow(SectionFollower sectionFollower) {
        follower = sectionFollower;
    }

    /**
     * Has the fetched records taken, as far as there is room, unless that is being done already.
     *
     * @throws IllegalStateException if it failed for another reason before
     */
    void take(Executor threads) {
        synchronized (this) {
            if (failure != null) {
                throw new IllegalStateException(
                        log.topicPartition() + " cannot be read further: " + failure, failure);
            }
            boolean waits = !IntervalTimer.hasPassed(NO_ROOM, noRoomAt, clock.instant());
            if (taking || waits || closed || follower == null || log.isEmpty()) {
                return;
            }
            taking = true;
        }
        execute(threads);
    }

    private void execute(Executor threads) {
        try {
            threads.execute(() -> takeTurn(threads));
        } catch (RejectedExecutionException ending) {
            synchronized (this) {
                taking = false;
                notifyAll();
            }
        }
    }

    // ---- for the thread that takes ----

    /** Takes records until there are none, or no room, or it is the turn of others. */
    private void takeTurn(Executor threads) {
        Throwable failed = null;
        ConsumerRecord<byte[], byte[]> record = null;
        long left = BYTES_OF_A_TURN;
        try {
            record = next();
            while (record != null && left > 0 && take(record)) {
                left -= LogPartition.bytes(record);
                log.take();
                record = next();
            }
        } catch (RuntimeException | Error e) {
            failed = e;
        }
        boolean again = failed == null && record != null && left <= 0;
        synchronized (this) {
            failure = failed;
            if (!again || closed) {
                again = false;
                taking = false;
                noRoomAt = record == null ? Instant.MIN : clock.instant();
                notifyAll();
            }
        }
        if (again) {
            execute(threads);
        }
    }

    private ConsumerRecord<byte[], byte[]> next() {
        return closed ? null : log.peek();
    }

    /** Gives whether the record is done with; if not, there is no room for it now. */
    private boolean take(ConsumerRecord<byte[], byte[]> record) {
        if (record.offset() > followedOffset) {
            follow(record);
        }
        if (step == SectionFollower.Step.SKIP) {
            return true;
        }
        long arrival = Math.min(record.timestamp(), clock.millis());
        if (isRepeat) {
            repeatedRecords.increment();
        } else if (!push(record, arrival)) {
            return false;
        }
        sections.add(arrival);
        return true;
    }

    private void follow(ConsumerRecord<byte[], byte[]> record) {
        step = follower.next(record.offset(), record.timestamp(), LogPartition.bytes(record));
        followedOffset = record.offset();
        isRepeat = !repeats.add(record);
        if (step == SectionFollower.Step.BEGIN) {
            sections.begin(follower.section());
            store.begin(follower.section());
        }
    }

    private boolean push(ConsumerRecord<byte[], byte[]> record, long arrival) {
        try {
            Optional<SpanLogDecoder.Decoded> decoded = decoder.decode(record);
            if (decoded.isPresent()) {
                // As in the stored block. By a clock that is behind, queries would miss the spans.
                boolean isBrokersTime = record.timestampType() == TimestampType.LOG_APPEND_TIME;
                store.push(
                        decoded.get().tenant(),
                        decoded.get().content().spans(),
                        isBrokersTime ? record.timestamp() : arrival);
                sections.addSpans(arrival);
            }
            return true;
        } catch (IngestBackpressureException | OutOfMemoryError e) {
            return false;
        } catch (RuntimeException e) {
            // The columns of a head are full at worst: there is room in the next.
            if (refusedOffset != record.offset()) {
                refusedOffset = record.offset();
                return false;
            }
            unreadable.damaged(record, "cannot store its spans: " + e);
            return true;
        }
    }

    /** Waits for the record that is being taken, and lets everything go. */
    @Override
    public void close() {
        boolean interrupted = false;
        synchronized (this) {
            closed = true;
            while (taking) {
                try {
                    wait();
                } catch (InterruptedException e) {
                    interrupted = true;
                }
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
        store.close();
    }
}
