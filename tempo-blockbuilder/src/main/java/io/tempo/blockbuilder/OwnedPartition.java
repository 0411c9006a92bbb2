package io.tempo.blockbuilder;

import io.tempo.core.ingest.kafka.DuplicateRecordDetector;
import io.tempo.core.ingest.kafka.LogPartition;
import io.tempo.core.ingest.kafka.PartitionCheckpoint;
import io.tempo.core.ingest.kafka.SectionCommit;
import io.tempo.core.retry.Backoff;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;

import java.time.Duration;
import java.time.Instant;
import java.util.Optional;

/** How far a partition is done. Used by one thread. */
final class OwnedPartition {

    /** The cycle of the next section is not known. */
    static final long UNKNOWN_CYCLE = Long.MIN_VALUE;

    private final LogPartition log;
    private final BlockBuilderMetrics.OfPartition metrics;

    private long nextOffset;

    /** Epoch of the leader who wrote the record before the next section; empty if not known. */
    private Optional<Integer> leaderEpoch = Optional.empty();

    private long cycle = UNKNOWN_CYCLE;
    private long endOffset;

    /** Epoch of the leader who told {@link #endOffset}; empty if not known. */
    private Optional<Integer> endEpoch = Optional.empty();

    /** Keeps {@link #doneUpTo} if it goes back in a truncated log before it asks for the end. */
    private long doneBeforeReset;

    private long lastTick = -1;

    /** It has gone back in a truncated log, and the checkpoint or the commit does not say so yet. */
    private boolean rewound;

    /** The records before the next section; empty until they have been read. */
    private Optional<DuplicateRecordDetector> repeats = Optional.empty();

    /** Up to there the next section has no spans; it is as it was if the log still ends there. */
    private long idleEnd = -1;

    /** The next section is not looked at before this. */
    private long dueMillis = Long.MIN_VALUE;

    /** When {@link #dueMillis} was set. An earlier time means that the clock was set back. */
    private long dueSetMillis;

    private CommitTimes times;
    private Instant lastCommit = Instant.EPOCH;

    /** Flags of the section before the next that may be left over. */
    private Optional<SectionCommit> flags = Optional.empty();

    /** What was committed of another log of the same name; null if nothing was. */
    private OffsetAndMetadata ignored;

    /** What comes next is a damaged batch that is still being tried. */
    private boolean stuck;

    /** Where it ends is not known, since it has no leader that says so. */
    private boolean silent;

    /** The checkpoint that the bucket is known to have; null if that is not known. */
    private PartitionCheckpoint checkpoint;

    private final Backoff backoff = new Backoff(Duration.ofSeconds(1), Duration.ofSeconds(60));
    private String problem = "";
    private long sections;
    private Instant lastSection;
    private long lastMillis;

    /** A partition of which nothing is known yet, not even where its next section begins. */
    OwnedPartition(LogPartition log, BlockBuilderMetrics.OfPartition metrics) {
        this.log = log;
        this.metrics = metrics;
    }

    /** Whether it is known where the next section begins; {@link #reset} tells it. */
    boolean isBegun() {
        return times != null;
    }

    /** Its records. */
    LogPartition log() {
        return log;
    }

    int number() {
        return log.number();
    }

    BlockBuilderMetrics.OfPartition metrics() {
        return metrics;
    }

    /** When offsets were committed. */
    CommitTimes times() {
        return times;
    }

    /** When what is committed was last committed; long ago if that is not known. */
    Instant lastCommit() {
        return lastCommit;
    }

    void lastCommit(Instant when) {
        lastCommit = when;
    }

    /** Where the next section begins. */
    long nextOffset() {
        return nextOffset;
    }

    /**
     * Where the next section begins, with the epoch of the leader who wrote the record before: from
     * that Kafka knows whether the log is still the same up to there.
     */
    OffsetAndMetadata position() {
        return new OffsetAndMetadata(nextOffset, leaderEpoch, "");
    }

    /** The latest cycle of any record before the next section or of its first. */
    long cycle() {
        return cycle;
    }

    void cycle(long latest) {
        cycle = latest;
    }

    Optional<DuplicateRecordDetector> repeats() {
        return repeats;
    }

    void repeats(DuplicateRecordDetector beforeNextSection) {
        repeats = Optional.of(beforeNextSection);
    }

    /** Where the log ended when its leader was last asked, with that leader's epoch. */
    OffsetAndMetadata end() {
        return new OffsetAndMetadata(endOffset, endEpoch, "");
    }

    /** The records before this offset of the log of {@link #end} are in blocks or have no spans. */
    private long doneUpTo() {
        return Math.max(doneBeforeReset, Math.max(nextOffset, idleEnd));
    }

    /** Notes the offset of a tick that this process has written. */
    void lastTick(long offset) {
        lastTick = offset;
    }

    /** The records of the log of {@link #end} from an offset on that may have spans in no block. */
    long unstoredFrom(long offset) {
        long from = Math.max(offset, doneUpTo());
        int ticks = from <= lastTick && lastTick < endOffset ? 1 : 0;
        return Math.max(0, endOffset - from - ticks);
    }

    void endOffset(long offset) {
        endOffset = offset;
        doneBeforeReset = 0;
        if (silent) {
            silent = false;
            succeeded();
        }
    }

    /** Notes the epoch of the current leader; returns whether that is a new one. */
    boolean ledBy(Optional<Integer> epoch) {
        if (epoch.equals(endEpoch)) {
            return false;
        }
        endEpoch = epoch;
        idleEnd = -1; // it may have other records at these offsets
        return true;
    }

    boolean isRewound() {
        return rewound;
    }

    void rewound(boolean unrecorded) {
        rewound = unrecorded;
    }

    /** Its leader did not say where it ends; gives when it is asked again. */
    Duration silent(long nowMillis) {
        silent = true;
        return postpone("it has no leader, or the leader does not answer", nowMillis);
    }

    /** Whether its leader is to be asked, or left alone for a while since it was silent. */
    boolean isAsked(long nowMillis) {
        return (isBegun() && !silent) || !isWaiting(nowMillis);
    }

    long lag() {
        return Math.max(0, endOffset - nextOffset);
    }

    /** Records that are not in blocks and may have spans. */
    long lagOfSpans() {
        return endOffset == idleEnd ? 0 : lag();
    }

    /** How long ago the last record was written that is in a block; zero if there are no more. */
    Duration behind(long nowMillis) {
        return lagOfSpans() == 0 || lastMillis == 0
                ? Duration.ZERO
                : Duration.ofMillis(Math.max(0, nowMillis - lastMillis));
    }

    /** When the last record that is in a block was written. */
    void lastRecord(long unixMillis) {
        lastMillis = unixMillis;
    }

    /** Whether the log ends at the commit, and so lacks the record that ended the last section. */
    boolean mayNeedTick() {
        return nextOffset > 0 && endOffset == nextOffset && endOffset != idleEnd;
    }

    /** Whether there may be a finished section, or one that needs a tick. */
    boolean isWork(long nowMillis) {
        return !silent
                && !stuck
                && !rewound
                && (lagOfSpans() > 0 || mayNeedTick())
                && (nowMillis >= dueMillis || nowMillis < dueSetMillis)
                && !isWaiting(nowMillis);
    }

    /** Whether something failed and is to be tried over again now. */
    boolean isRetryDue(long nowMillis) {
        return backoff.failures() > 0
                && (silent || rewound || !isBegun() ? !isWaiting(nowMillis) : isWork(nowMillis));
    }

    /** Whether it is not yet time to try again. If the clock was put back since, it is. */
    private boolean isWaiting(long nowMillis) {
        return !backoff.isDue(Instant.ofEpochMilli(nowMillis));
    }

    /** The next section is open until then, as far as is known. */
    void openUntil(long unixMillis, long nowMillis) {
        dueMillis = unixMillis;
        dueSetMillis = nowMillis;
    }

    /** The next section has no spans so far. */
    void idle(long end) {
        idleEnd = end;
    }

    /** Up to there it is known that the next section has no spans. */
    long idleEnd() {
        return idleEnd;
    }

    PartitionCheckpoint checkpoint() {
        return checkpoint;
    }

    void checkpoint(PartitionCheckpoint stored) {
        checkpoint = stored;
    }

    Optional<SectionCommit> flags() {
        return flags;
    }

    void flags(Optional<SectionCommit> left) {
        flags = left;
    }

    /** What is committed says nothing of this log, until it is committed to anew. */
    void ignored(OffsetAndMetadata committed) {
        ignored = committed;
    }

    boolean isIgnored(OffsetAndMetadata committed) {
        return committed.equals(ignored);
    }

    /** The next section has been committed. */
    void committed(OffsetAndMetadata end, long latestCycle, SectionCommit note, Instant when) {
        nextOffset = end.offset();
        leaderEpoch = end.leaderEpoch();
        cycle = latestCycle;
        dueMillis = Long.MIN_VALUE;
        flags = Optional.of(note);
        sections++;
        lastSection = when;
        lastCommit = when;
        succeeded();
    }

    /** The next section begins elsewhere than was thought. */
    void reset(OffsetAndMetadata position, CommitTimes since) {
        doneBeforeReset = doneUpTo();
        nextOffset = position.offset();
        leaderEpoch = position.leaderEpoch();
        cycle = UNKNOWN_CYCLE;
        repeats = Optional.empty();
        dueMillis = Long.MIN_VALUE;
        idleEnd = -1;
        times = since;
        rewound = false;
        succeeded();
    }

    /** Records of the next section cannot be read, which is tried again elsewhere. */
    void stuck(String why, long nowMillis) {
        stuck = true;
        postpone(why, nowMillis);
    }

    /** The next section can be read again, or without what could not be. */
    void readable() {
        stuck = false;
        succeeded();
    }

    void succeeded() {
        backoff.succeeded();
        problem = "";
    }

    /** The next section could not be done; gives when it is tried again. */
    Duration postpone(String why, long nowMillis) {
        problem = why;
        return backoff.failed(Instant.ofEpochMilli(nowMillis));
    }

    String problem() {
        return problem;
    }

    BlockBuilderStatus.Partition status() {
        return new BlockBuilderStatus.Partition(
                number(), nextOffset, endOffset, sections, lastSection, problem);
    }
}
