package io.tempo.livestore.kafka;

import io.tempo.core.ingest.kafka.BlocksKnown;
import io.tempo.core.ingest.kafka.ConsumerGroups;
import io.tempo.core.ingest.kafka.LogPartition;
import io.tempo.core.ingest.kafka.OldestHeldOffset;
import io.tempo.core.ingest.kafka.SectionCommit;
import io.tempo.core.ingest.kafka.SpanLogAdmin;
import io.tempo.core.ingest.kafka.SpanLogReader;
import io.tempo.core.ingest.kafka.SpanLogTopic;

import org.apache.kafka.clients.admin.MemberDescription;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.GroupAuthorizationException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Clock;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.concurrent.ConcurrentHashMap;

/**
 * Asks Kafka where partitions begin and end, and up to where they are in blocks. While Kafka does
 * not answer, what was known last stays. Methods that ask block; thread-safe.
 */
final class LogWatch {

    private static final Logger LOG = LoggerFactory.getLogger(LogWatch.class);

    private final KafkaLiveStoreSettings settings;
    private final SpanLogAdmin admin;
    private final Clock clock;
    private final Map<Integer, Long> begins = new ConcurrentHashMap<>();

    /** What block-builders have committed of each partition; null if that is not known. */
    private volatile Map<Integer, OffsetAndMetadata> inBlocks;

    /** The commits that lie beyond records that Kafka has lost. */
    private final Map<Integer, Truncation> truncations = new ConcurrentHashMap<>();

    /** Of the records before {@code commit}, only those before {@code intact} are in blocks. */
    private record Truncation(OffsetAndMetadata commit, OffsetAndMetadata intact) {}

    /** What Kafka does not allow to ask; null if it does. */
    private volatile String forbidden;

    LogWatch(KafkaLiveStoreSettings settings, SpanLogAdmin admin, Clock clock) {
        this.settings = settings;
        this.admin = admin;
        this.clock = clock;
    }

    // ---- this instance in its group ----

    /**
     * Removes this instance from its group if it was a member under another client id, that is, at
     * another address. The group would keep the old one: a static member that comes back is taken
     * for what it was (seen with Kafka 4.3), and queriers would look for it in vain. It joins at
     * once, so others keep what they have.
     *
     * @throws KafkaException if Kafka does not answer
     */
    void forgetFormerAddress() throws InterruptedException {
        String clientId = settings.member().clientId(settings.kafka().clientId());
        for (MemberDescription member : admin.members(settings.group())) {
            if (isOurs(member) && !member.clientId().equals(clientId)) {
                LOG.info(
                        "{} replaces its earlier group member {}",
                        clientId,
                        member.clientId());
                admin.removeMember(settings.group(), settings.member().instance());
            }
        }
    }

    /** Whether some process is a member of the group under this instance's name. */
    boolean isNameTaken() throws InterruptedException {
        return admin.members(settings.group()).stream().anyMatch(this::isOurs);
    }

    private boolean isOurs(MemberDescription member) {
        return member.groupInstanceId().filter(settings.member().instance()::equals).isPresent();
    }

    // ---- offsets ----

    /**
     * Asks where partitions end, and tells them. A partition without a leader delays no other. If no
     * leader responds, it checks whether any broker does, which decides about readiness.
     */
    void askEnds(Collection<LogPartition> partitions) throws InterruptedException {
        long asked = clock.millis();
        Map<Integer, LogPartition> byNumber = new ConcurrentHashMap<>();
        partitions.forEach(partition -> byNumber.put(partition.number(), partition));
        try {
            boolean responded =
                    admin.tellEnds(
                            byNumber.keySet(),
                            (partition, end) -> byNumber.get(partition).progress().ended(end, asked));
            if (!responded) {
                admin.askTopic();
            }
        } catch (KafkaException e) {
            LOG.debug("Cannot fetch the end offsets of partitions", e);
        }
    }

    /**
     * Asks where partitions begin, up to where they are in blocks, and whether the topic is still
     * the same.
     */
    void askMore(Collection<LogPartition> partitions) throws InterruptedException {
        List<Integer> numbers = partitions.stream().map(LogPartition::number).toList();
        try {
            begins.putAll(admin.beginnings(numbers));
        } catch (KafkaException e) {
            LOG.debug("Cannot fetch the start offsets of partitions", e);
        }
        askInBlocks();
        try {
            admin.askTopic();
        } catch (KafkaException e) {
            LOG.debug("Cannot check whether the topic was recreated", e);
        }
    }

    /** Asks what block-builders have committed; gives whether there was an answer. */
    boolean askInBlocks() throws InterruptedException {
        String group = ConsumerGroups.blockBuilders(settings.kafka());
        try {
            inBlocks = admin.committed(group);
            forbidden = null;
            return true;
        } catch (GroupAuthorizationException e) {
            forbid("cannot read the block-builders' offsets: DESCRIBE is missing on group " + group);
        } catch (KafkaException e) {
            LOG.debug("Cannot fetch the block-builders' offsets", e);
        }
        return false;
    }

    /** The {@link OldestHeldOffset} that each partition's last owner has committed; empty if Kafka does not answer. */
    Optional<Map<Integer, Long>> askHeld() throws InterruptedException {
        try {
            Map<Integer, Long> held = new HashMap<>();
            admin.committed(settings.group())
                    .forEach(
                            (partition, commit) ->
                                    OldestHeldOffset.of(commit).ifPresent(from -> held.put(partition, from.offset())));
            return Optional.of(held);
        } catch (KafkaException e) {
            LOG.debug("Cannot fetch the offsets of the live-stores' group", e);
            return Optional.empty();
        }
    }

    private void forbid(String what) {
        if (forbidden == null) {
            LOG.warn("Not starting partitions or releasing sections: {}", what);
        }
        forbidden = what;
    }

    /** What Kafka does not allow to ask, and that is needed; empty if there is nothing. */
    Optional<String> forbidden() {
        return Optional.ofNullable(forbidden);
    }

    /**
     * Up to where a partition is in blocks: nothing of it where nothing was committed, for whatever
     * reason. Empty if that is not known.
     */
    OptionalLong inBlocks(int partition) {
        Map<Integer, OffsetAndMetadata> known = inBlocks;
        if (known == null) {
            return OptionalLong.empty();
        }
        OffsetAndMetadata committed = ofTopic(partition, known);
        return OptionalLong.of(committed == null ? 0 : storedOffset(partition, committed));
    }

    private long storedOffset(int partition, OffsetAndMetadata committed) {
        Truncation truncation = truncations.get(partition);
        return truncation != null && truncation.commit().equals(committed)
                ? truncation.intact().offset()
                : committed.offset();
    }

    /**
     * The same, and which of these blocks queries may not know; for who has had an answer to {@link
     * #askInBlocks}. It checks the commit against the log, since Kafka reuses the offsets of records
     * that it has lost, and block-builders may not have noticed yet.
     */
    ReplayStart.InBlocks blocksNow(LogPartition log, SpanLogReader reader) {
        int partition = log.number();
        OffsetAndMetadata committed = ofTopic(partition, inBlocks);
        if (committed == null) {
            return ReplayStart.InBlocks.NOTHING;
        }
        OffsetAndMetadata intact = reader.intactUpTo(log, committed);
        if (intact.offset() < committed.offset()) {
            truncations.put(partition, new Truncation(committed, intact));
        }
        long offset = storedOffset(partition, committed);
        long unknownFrom =
                BlocksKnown.parse(committed.metadata())
                        .map(
                                said ->
                                        said.unknownFrom(
                                                offset, clock.millis(), settings.afterBlocks()))
                        .orElse(offset);
        return new ReplayStart.InBlocks(offset, unknownFrom);
    }

    /**
     * What was committed of a partition; null if it was of a topic that has been made anew since.
     */
    private OffsetAndMetadata ofTopic(int partition, Map<Integer, OffsetAndMetadata> known) {
        OffsetAndMetadata committed = known.get(partition);
        if (committed == null) {
            return null;
        }
        boolean ofAnother =
                SectionCommit.parse(partition, committed)
                        .filter(commit -> SpanLogTopic.differ(commit.topic(), admin.topic()))
                        .isPresent();
        return ofAnother ? null : committed;
    }

    /** The first record that a partition still has; -1 if that is not known. */
    long begin(int partition) {
        return begins.getOrDefault(partition, -1L);
    }
}
