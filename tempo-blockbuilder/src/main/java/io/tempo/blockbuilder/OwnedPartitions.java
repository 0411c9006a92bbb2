package io.tempo.blockbuilder;

import io.tempo.core.ingest.kafka.BlocksKnown;
import io.tempo.core.ingest.kafka.LogPartition;
import io.tempo.core.ingest.kafka.LogPositionCheck;
import io.tempo.core.ingest.kafka.PartitionCheckpoint;
import io.tempo.core.ingest.kafka.PartitionLag;
import io.tempo.core.ingest.kafka.Section;
import io.tempo.core.ingest.kafka.SectionCommit;
import io.tempo.core.ingest.kafka.SpanLogAdmin;
import io.tempo.core.ingest.kafka.SpanLogListener;
import io.tempo.core.ingest.kafka.SpanLogReader;
import io.tempo.core.ingest.kafka.SpanLogTopic;
import io.tempo.core.storage.ObjectStore;

import org.apache.kafka.clients.consumer.CommitFailedException;
import org.apache.kafka.clients.consumer.LogTruncationException;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.clients.consumer.OffsetOutOfRangeException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.errors.RebalanceInProgressException;
import org.apache.kafka.common.errors.RetriableException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;

/**
 * The partitions of a block-builder, and where the next section of each begins: at what the group
 * has committed, unless the log has become another since. Used by one thread; methods throw what
 * Kafka's clients throw.
 */
final class OwnedPartitions implements SpanLogListener, AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(OwnedPartitions.class);

    private final BlockBuilderSettings settings;
    private final SpanLogReader reader;
    private final SpanLogAdmin admin;
    private final ObjectStore objects;
    private final Clock clock;
    private final BlockBuilderMetrics metrics;
    private final PartitionLag lag;
    private final Map<Integer, OwnedPartition> owned = new TreeMap<>();
    /** Empty if Kafka assigns the partitions. */
    private final Optional<PartitionClaims> claims;

    private long updatedMillis;

    OwnedPartitions(
            BlockBuilderSettings settings,
            SpanLogReader reader,
            SpanLogAdmin admin,
            ObjectStore objects,
            Clock clock,
            BlockBuilderMetrics metrics,
            PartitionLag lag) {
        this.settings = settings;
        this.reader = reader;
        this.admin = admin;
        this.objects = objects;
        this.clock = clock;
        this.metrics = metrics;
        this.lag = lag;
        this.claims =
                settings.partitions()
                        .map(_ -> new PartitionClaims(settings, objects, admin, clock.instant()));
    }

    /** Begins to read: as a member of the group, or the partitions that are configured. */
    void join() {
        settings.partitions()
                .ifPresentOrElse(fixed -> reader.assign(fixed, this), () -> reader.join(this));
    }

    @Override
    public void assigned(LogPartition partition) {
        int number = partition.number();
        owned.put(number, new OwnedPartition(partition, metrics.of(number)));
    }

    @Override
    public void revoked(LogPartition partition) {
        metrics.forget(owned.remove(partition.number()).metrics());
        lag.remove(partition.number());
    }

    @Override
    public void unreadable(LogPartition partition, long offset, Duration again) {
        metrics.sectionFailures.increment();
        owned.get(partition.number())
                .stuck("the records from offset " + offset + " on cannot be read", clock.millis());
    }

    @Override
    public void readable(LogPartition partition) {
        owned.get(partition.number()).readable();
    }

    /** All of them, by number. */
    Collection<OwnedPartition> all() {
        return List.copyOf(owned.values());
    }

    Set<Integer> numbers() {
        return Set.copyOf(owned.keySet());
    }

    /** When {@link #update} last ended, in unix milliseconds. */
    long updatedMillis() {
        return updatedMillis;
    }

    /** Lets time pass, in which partitions may come and go. */
    void idle(Duration most) throws InterruptedException {
        if (claims.isPresent()) {
            reader.assign(claims.get().partitions(admin.partitions(), clock.instant()), this);
            if (owned.isEmpty()) {
                Thread.sleep(most);
                return;
            }
        }
        try {
            reader.poll(most);
        } catch (OffsetOutOfRangeException e) {
            lost(e);
        }
    }

    /** Lets go of the records that were fetched, of all partitions but one. */
    void releaseAllBut(OwnedPartition one) {
        for (OwnedPartition partition : owned.values()) {
            if (partition != one) {
                reader.release(partition.log());
            }
        }
    }

    /** Lets go of all records that were fetched. */
    void release() {
        releaseAllBut(null);
    }

    /** Asks which partitions are ours now, and where they end. */
    void update() throws InterruptedException {
        if (!owned.isEmpty() || claims.isPresent()) {
            admin.askTopic();
        }
        idle(Duration.ZERO);
        if (!owned.isEmpty()) {
            askLeaders();
            for (OwnedPartition partition : all()) {
                if (partition.isRewound() && partition.log().isOwned()) {
                    recordRewind(partition);
                }
            }
        }
        if (settings.partitions().isEmpty()) {
            reader.lookForOwners(settings.group());
        }
        long nowMillis = clock.millis();
        for (OwnedPartition p : owned.values()) {
            lag.update(p.number(), p.lagOfSpans(), p.behind(nowMillis));
        }
        metrics.backlog(
                admin.topic(), owned.values().stream().mapToLong(OwnedPartition::lagOfSpans).sum());
        updatedMillis = nowMillis;
    }

    /** Has Kafka remember what is committed of partitions to which nothing is written. */
    void keepCommitted() {
        for (OwnedPartition partition : all()) {
            if (!partition.isBegun() || !partition.log().isOwned()) {
                continue;
            }
            try {
                partition.lastCommit(reader.keepCommitted(partition.log(), partition.lastCommit()));
            } catch (RetriableException | CommitFailedException | RebalanceInProgressException e) {
                LOG.debug("cannot recommit partition {} yet", partition.number(), e);
            }
        }
    }

    /**
     * Asks where partitions begin and end. Those whose leaders do not answer are left alone for a
     * while, so that the others go on.
     */
    private void askLeaders() throws InterruptedException {
        List<OwnedPartition> asked =
                new ArrayList<>(
                        owned.values().stream().filter(p -> p.isAsked(clock.millis())).toList());
        for (int number : admin.ends(numbers(asked, p -> !p.isBegun())).keySet()) {
            OwnedPartition partition = owned.get(number);
            if (partition != null && !tryToBegin(partition)) {
                asked.remove(partition);
            }
        }
        // Asked after that: what somebody else has just committed may lie beyond an older end.
        Map<Integer, OffsetAndMetadata> ends =
                admin.endsWithEpochs(numbers(asked, OwnedPartition::isBegun));
        for (OwnedPartition partition : asked) {
            OffsetAndMetadata end = ends.get(partition.number());
            if (end != null) {
                ends(partition, end);
                continue;
            }
            Duration wait = partition.silent(clock.millis());
            LOG.warn(
                    "cannot build blocks of partition {}: {}; will retry in {} s",
                    partition.number(),
                    partition.problem(),
                    wait.toSeconds());
        }
    }

    private static List<Integer> numbers(
            List<OwnedPartition> partitions, Predicate<OwnedPartition> which) {
        return partitions.stream().filter(which).map(OwnedPartition::number).toList();
    }

    /** As {@link #begin}; false if that has failed and is postponed. */
    private boolean tryToBegin(OwnedPartition partition) throws InterruptedException {
        try {
            begin(partition);
            return true;
        } catch (IOException | CommitFailedException | RebalanceInProgressException e) {
            Duration wait = partition.postpone(String.valueOf(e.getMessage()), clock.millis());
            LOG.warn(
                    "cannot find the start offset of partition {}, will retry in {} s: {}",
                    partition.number(),
                    wait.toSeconds(),
                    e.getMessage());
            return false;
        }
    }

    /** The group's commit; moved forward first if the bucket has blocks of later records. */
    private OffsetAndMetadata committed(OwnedPartition partition) throws IOException {
        int number = partition.number();
        String topic = settings.kafka().topic();
        // Read first: a checkpoint follows its commit, so this group's is never the later one.
        PartitionCheckpoint checkpoint =
                PartitionCheckpoint.read(objects, topic, number).orElse(null);
        partition.checkpoint(checkpoint);
        OffsetAndMetadata committed = reader.committed(partition.log());
        // Without topic ids, the checkpoint may be of a topic that was deleted since.
        if (checkpoint == null || !checkpoint.isOf(admin.topic())) {
            return committed;
        }
        boolean usable =
                committed != null
                        && SectionCommit.parse(number, committed)
                                .map(note -> !SpanLogTopic.differ(note.topic(), admin.topic()))
                                .orElse(true);
        if (!checkpoint.isAfter(usable ? committed : new OffsetAndMetadata(0))) {
            return committed;
        }
        LOG.warn(
                "partition {} is in blocks up to offset {}, but group {} has committed {}; skipping"
                        + " to that offset. To build blocks of earlier records again, delete {} and"
                        + " reset the group's offset",
                number,
                checkpoint.offset(),
                settings.group(),
                usable ? committed.offset() : "nothing",
                PartitionCheckpoint.key(topic, number));
        OffsetAndMetadata resumed = checkpoint.position();
        // Live-stores follow the group's offsets. Without a note, the commit would pass for Tempo's.
        String note = emptyNote(partition, resumed.offset()).encode();
        reader.commit(partition.log(), new OffsetAndMetadata(resumed.offset(), resumed.leaderEpoch(), note));
        return resumed;
    }

    /** For a commit that ends no section. */
    private SectionCommit emptyNote(OwnedPartition partition, long offset) {
        Section none = new Section(partition.number(), offset, 0);
        return new SectionCommit(admin.topic(), none, Optional.of(List.of()));
    }

    /** Records in the bucket how far a partition is in blocks, if that has changed. */
    void checkpoint(OwnedPartition partition, long idleEnd) throws IOException {
        long offset = partition.nextOffset();
        PartitionCheckpoint now =
                new PartitionCheckpoint(
                        admin.topic().toString(),
                        offset,
                        Math.max(offset, idleEnd),
                        partition.position().leaderEpoch(),
                        partition.end().leaderEpoch().filter(_ -> idleEnd > offset));
        PartitionCheckpoint stored = partition.checkpoint();
        if (stored == null
                || !stored.topicId().equals(now.topicId())
                || !stored.position().equals(now.position())
                || stored.idleEnd() < now.idleEnd()
                || (now.idleEpoch().isPresent() && !now.idleEpoch().equals(stored.idleEpoch()))) {
            now.write(objects, settings.kafka().topic(), partition.number());
            partition.checkpoint(now);
        }
    }

    /** Whether the group's commit is beyond the next section's start, as after a long pause. */
    boolean isOvertaken(OwnedPartition partition) {
        OffsetAndMetadata committed = reader.committed(partition.log());
        return committed != null
                && committed.offset() > partition.nextOffset()
                && !partition.isIgnored(committed);
    }

    /** Continues at the group's commit if that is ahead; returns whether it was. */
    boolean skipCommitted(OwnedPartition partition) throws IOException, InterruptedException {
        if (!isOvertaken(partition)) {
            return false;
        }
        LOG.info(
                "partition {} is already in blocks beyond offset {}",
                partition.number(),
                partition.nextOffset());
        reader.release(partition.log());
        begin(partition);
        return true;
    }

    /** Finds where the next section begins, if Kafka tells. */
    private void begin(OwnedPartition partition) throws IOException, InterruptedException {
        int number = partition.number();
        OffsetAndMetadata committed = committed(partition);
        Optional<SectionCommit> note = note(partition, committed);
        boolean ofAnother = note.isPresent() && SpanLogTopic.differ(note.get().topic(), admin.topic());
        boolean fromCommit = committed != null && !ofAnother;
        Optional<OffsetAndMetadata> found =
                fromCommit
                        ? Optional.of(committed)
                        : beginning(partition).map(OffsetAndMetadata::new);
        if (found.isEmpty()) {
            return;
        }
        long next = found.get().offset();
        if (!fromCommit) {
            countLoss(partition, 0, next);
        }
        Optional<BlocksKnown> known =
                fromCommit ? BlocksKnown.parse(committed.metadata()) : Optional.empty();
        partition.reset(found.get(), times(next, known));
        partition.flags(note);
        partition.lastCommit(
                known.map(said -> Instant.ofEpochMilli(said.atMillis())).orElse(Instant.EPOCH));
        if (ofAnother) {
            LOG.warn(
                    "ignoring committed offset {} of partition {}: topic {} had the id "
                            + "{} and was recreated as {}; reading from the beginning",
                    committed.offset(),
                    number,
                    settings.kafka().topic(),
                    note.get().topic(),
                    admin.topic());
            partition.ignored(committed);
        }
        LOG.info(
                "consuming partition {} of {} from offset {}",
                number,
                settings.kafka().topic(),
                next);
    }

    private Optional<Long> beginning(OwnedPartition partition) throws InterruptedException {
        int number = partition.number();
        return Optional.ofNullable(admin.beginnings(Set.of(number)).get(number));
    }

    private CommitTimes times(long next, Optional<BlocksKnown> known) {
        return new CommitTimes(settings.untilKnown(), next, known);
    }

    /** Takes note of where a partition ends, and of records that are gone. */
    private void ends(OwnedPartition partition, OffsetAndMetadata end) throws InterruptedException {
        countTruncated(partition, end);
        partition.endOffset(end.offset());
        boolean hasNewLeader = partition.ledBy(end.leaderEpoch());
        long next = partition.nextOffset();
        if (partition.mayNeedTick() && beginning(partition).equals(Optional.of(next))) {
            // Retention has emptied the log, so there is nothing to end or to retry.
            partition.idle(next);
            partition.succeeded();
        }
        boolean mayDiverge = hasNewLeader && partition.position().leaderEpoch().isPresent();
        // In a longer log, the next fetch compares the epochs.
        if (end.offset() > next || (end.offset() == next && !mayDiverge)) {
            return;
        }
        OffsetAndMetadata intact = reader.intactUpTo(partition.log(), partition.position());
        if (intact.offset() >= next) {
            return;
        }
        if (intact.leaderEpoch().isPresent()) {
            rewind(partition, intact);
        } else if (!resumeWithoutEpoch(partition, intact.offset())) {
            readOtherTopic(partition, intact.offset());
        }
    }

    /** Reports the records that a partition had when it was last asked, and that reach no block. */
    private void countTruncated(OwnedPartition partition, OffsetAndMetadata end) {
        OffsetAndMetadata former = partition.end();
        if (partition.unstoredFrom(0) == 0) {
            return;
        }
        OffsetAndMetadata intact =
                LogPositionCheck.hasNewLeader(former, end.leaderEpoch())
                        ? reader.intactUpTo(partition.log(), former)
                        : LogPositionCheck.intactUpTo(former, Optional.empty(), end.offset());
        long lost = partition.unstoredFrom(intact.offset());
        if (lost > 0) {
            metrics.truncatedRecords.increment(lost);
            LOG.error(
                    "data loss in partition {}: the brokers have lost {} records before offset {}"
                            + " that were in no block; use 3 replicas with min.insync.replicas=2",
                    partition.number(),
                    lost,
                    former.offset());
        }
    }

    /**
     * Resumes in a log that has lost records, where no epoch tells from which offset on. Reading
     * from the beginning would duplicate spans that were compacted, and restore redacted ones.
     *
     * @param end of the log
     * @return false if nothing shows that any blocks were built from this log
     */
    private boolean resumeWithoutEpoch(OwnedPartition partition, long end) {
        long inBlocks = partition.nextOffset();
        PartitionCheckpoint checkpoint = partition.checkpoint();
        if (!isCommitOfThisLog(partition)) {
            if (checkpoint == null || !checkpoint.isOf(admin.topic())) {
                return false;
            }
            inBlocks = Math.min(inBlocks, checkpoint.offset());
        }
        rewind(partition, new OffsetAndMetadata(Math.min(inBlocks, end)));
        return true;
    }

    private boolean isCommitOfThisLog(OwnedPartition partition) {
        SectionCommit note = note(partition, reader.committed(partition.log())).orElse(null);
        if (note == null || SpanLogTopic.differ(note.topic(), admin.topic())) {
            return false;
        }
        if (note.topic().equals(admin.topic()) && !note.topic().equals(Uuid.ZERO_UUID)) {
            return true;
        }
        // Without topic ids: a recreated topic would have no record as old as the committed section.
        TopicPartition name = partition.log().topicPartition();
        long later = reader.times().firstSince(name, note.section().firstMillis() + 1);
        return later > reader.times().begin(name);
    }

    private static Optional<SectionCommit> note(OwnedPartition partition, OffsetAndMetadata commit) {
        return commit == null ? Optional.empty() : SectionCommit.parse(partition.number(), commit);
    }

    private void readOtherTopic(OwnedPartition partition, long end) throws InterruptedException {
        Optional<Long> from = beginning(partition);
        if (from.isEmpty()) {
            return; // there is nothing to read, and it is asked again
        }
        long next = from.get();
        LOG.error(
                "the next section of partition {} should begin at offset {}, but the log ends at {}:"
                        + " the committed offset belongs to another topic; resuming at offset {}",
                partition.number(),
                partition.nextOffset(),
                end,
                next);
        partition.ignored(reader.committed(partition.log()));
        partition.reset(new OffsetAndMetadata(next), times(next, Optional.empty()));
    }

    /** Makes the next section begin at a position of a truncated log, at most at the former one. */
    private void rewind(OwnedPartition partition, OffsetAndMetadata to) {
        LOG.error(
                "the brokers have lost records of partition {}, which is in blocks up to offset {};"
                        + " {}",
                partition.number(),
                partition.nextOffset(),
                LogPositionCheck.describeResumption(to));
        reader.release(partition.log());
        partition.ignored(reader.committed(partition.log()));
        partition.reset(to, times(to.offset(), Optional.empty()));
        partition.rewound(true);
    }

    /**
     * Moves the checkpoint and the commit back. Until then, live-stores and redactions take new
     * records for stored ones, and without an epoch the next owner would skip them.
     */
    private void recordRewind(OwnedPartition partition) throws InterruptedException {
        long offset = partition.nextOffset();
        try {
            if (!reader.isSameTopic()) {
                return;
            }
            checkpoint(partition, offset);
            // The former note names flags that may be left over.
            SectionCommit note =
                    note(partition, reader.committed(partition.log()))
                            .filter(former -> !SpanLogTopic.differ(former.topic(), admin.topic()))
                            .orElse(emptyNote(partition, offset));
            reader.commit(
                    partition.log(),
                    new OffsetAndMetadata(offset, partition.position().leaderEpoch(), note.encode()));
            partition.rewound(false);
            partition.succeeded();
        } catch (IOException | CommitFailedException | RebalanceInProgressException e) {
            metrics.sectionFailures.increment();
            partition.postpone(String.valueOf(e.getMessage()), clock.millis());
            LOG.warn(
                    "cannot record that partition {} resumes at offset {}, will retry: {}",
                    partition.number(),
                    offset,
                    e.getMessage());
        }
    }

    /**
     * Offsets that were to be read next are not there any more: goes to where the log is to be read
     * instead. Where Kafka does not tell, that is asked again later.
     */
    void lost(OffsetOutOfRangeException e) throws InterruptedException {
        for (TopicPartition name : e.partitions()) {
            OwnedPartition partition = owned.get(name.partition());
            if (partition == null || !partition.log().isReading()) {
                continue;
            }
            boolean found =
                    e instanceof LogTruncationException truncation
                            ? truncated(partition, truncation)
                            : outOfRange(partition);
            if (!found) {
                reader.release(partition.log());
                partition.postpone(e.getMessage(), clock.millis());
            }
        }
    }

    /**
     * Goes back to where the log is another than that which was read.
     *
     * @return false if Kafka does not tell where that is
     */
    private boolean truncated(OwnedPartition partition, LogTruncationException e)
            throws InterruptedException {
        OffsetAndMetadata diverges =
                LogPositionCheck.divergence(e, partition.log().topicPartition()).orElse(null);
        if (diverges == null) {
            return outOfRange(partition);
        }
        if (diverges.offset() < partition.nextOffset()) {
            rewind(partition, diverges);
        } else {
            // None of what was lost is in blocks: the section is read again.
            reader.release(partition.log());
        }
        return true;
    }

    /**
     * Resumes after Kafka has deleted the beginning of the log, or has lost its end.
     *
     * @return false if Kafka does not tell where that is
     */
    private boolean outOfRange(OwnedPartition partition) throws InterruptedException {
        Optional<Long> beginning = beginning(partition);
        if (beginning.isEmpty()) {
            return false;
        }
        long first = beginning.get();
        if (first <= partition.nextOffset()) {
            Long end = admin.ends(Set.of(partition.number())).get(partition.number());
            if (end == null) {
                return false;
            }
            if (resumeWithoutEpoch(partition, end)) {
                return true;
            }
        }
        countLoss(partition, partition.nextOffset(), first);
        partition.reset(new OffsetAndMetadata(first), times(first, Optional.empty()));
        reader.release(partition.log());
        return true;
    }

    /**
     * Reports records that are gone before they were in blocks. The checkpoint keeps the next start
     * from reporting them again.
     *
     * @param from the first offset that is in no block
     * @param first the first offset that Kafka has
     */
    private void countLoss(OwnedPartition partition, long from, long first) {
        String topicId = admin.topic().toString();
        PartitionCheckpoint stored = partition.checkpoint();
        boolean recreated = stored != null && stored.isOfAnotherTopic(admin.topic());
        long withoutSpans = stored == null || recreated ? 0 : stored.idleEnd();
        long lostFrom = Math.max(from, Math.max(withoutSpans, partition.idleEnd()));
        if (recreated) {
            metrics.recreatedPartitions.increment();
            LOG.error(
                    "topic {} was recreated: any spans of its former partition {} from offset {}"
                            + " on are lost",
                    settings.kafka().topic(),
                    partition.number(),
                    stored.idleEnd());
        }
        if (first > lostFrom) {
            metrics.deletedRecords.increment(first - lostFrom);
            LOG.error(
                    "data loss in partition {}: Kafka deleted the records from offset "
                            + "{} to {} before they were in blocks; raise the topic's retention",
                    partition.number(),
                    lostFrom,
                    first);
        } else if (!recreated) {
            return;
        }
        partition.checkpoint(new PartitionCheckpoint(topicId, from, first, Optional.empty(), Optional.empty()));
        try {
            partition.checkpoint().write(objects, settings.kafka().topic(), partition.number());
        } catch (IOException e) {
            partition.checkpoint(null);
            LOG.warn("the next start may report this loss again: {}", e.getMessage());
        }
    }

    @Override
    public void close() {
        lag.close();
    }
}
