package io.tempo.app.process;

import io.tempo.backend.redaction.RecentSpans;
import io.tempo.core.config.IngestConfig;
import io.tempo.core.ingest.kafka.ConsumerGroups;
import io.tempo.core.ingest.kafka.PartitionCheckpoint;
import io.tempo.core.ingest.kafka.SpanLogStatus;
import io.tempo.core.ingest.kafka.SpanLogSurvey;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.ObjectStore;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalLong;
import java.util.StringJoiner;

/**
 * Tells a redaction which spans are in Kafka but not yet in blocks. A mark lists the end offset of
 * each partition, with its leader epoch if there is one: {@code 0:1234:7,1:987}. Kafka may lose
 * records, so marks, commits and checkpoints count only as far as {@link SpanLogSurvey#intactUpTo}
 * finds them intact.
 *
 * @param objects the store with the block-builders' {@linkplain PartitionCheckpoint checkpoints}
 */
record KafkaRecentSpans(SpanLogSurvey survey, IngestConfig.Kafka kafka, ObjectStore objects)
        implements RecentSpans {

    @Override
    public boolean isMonolithic() {
        return false;
    }

    @Override
    public String mark(TenantId tenant) throws IOException {
        StringJoiner ends = new StringJoiner(",");
        for (SpanLogStatus.Partition partition : status().partitions()) {
            String epoch = partition.leaderEpoch().map(number -> ":" + number).orElse("");
            ends.add(partition.id() + ":" + known(partition.end(), partition) + epoch);
        }
        return ends.toString();
    }

    @Override
    public boolean areStored(TenantId tenant, String mark) throws IOException {
        SpanLogStatus status = status();
        Map<Integer, Long> ends = intactEnds(mark, status);
        for (SpanLogStatus.Partition partition : status.partitions()) {
            Long end = ends.get(partition.id());
            if (end != null && !isStored(partition, end)) {
                return false;
            }
        }
        return true;
    }

    /** The offsets of a mark, each lowered to the first record that Kafka has lost since. */
    private Map<Integer, Long> intactEnds(String mark, SpanLogStatus status) throws IOException {
        Map<Integer, OffsetAndMetadata> marked = new HashMap<>();
        for (String end : mark.split(",", -1)) {
            String[] parts = end.split(":", -1);
            Optional<Integer> epoch =
                    parts.length > 2 ? Optional.of(Integer.valueOf(parts[2])) : Optional.empty();
            marked.put(
                    Integer.valueOf(parts[0]),
                    new OffsetAndMetadata(Long.parseLong(parts[1]), epoch, ""));
        }
        Map<Integer, Long> ends = new HashMap<>();
        for (SpanLogStatus.Partition partition : status.partitions()) {
            if (marked.containsKey(partition.id())) {
                ends.put(partition.id(), intact(partition, marked.get(partition.id())).offset());
            }
        }
        return ends;
    }

    private OffsetAndMetadata intact(SpanLogStatus.Partition partition, OffsetAndMetadata position)
            throws IOException {
        var _ = known(partition.end(), partition);
        return survey.intactUpTo(partition, position);
    }

    @Override
    public Holders holders(String mark) {
        Map<Integer, Long> ends = new HashMap<>();
        LiveStoreRedactionProgress reports =
                new LiveStoreRedactionProgress(
                        instance -> ConsumerGroups.liveStores(kafka, instance));
        return () -> {
            SpanLogStatus status = status();
            intactEnds(mark, status).forEach((id, end) -> ends.merge(id, end, Math::min));
            for (SpanLogStatus.Partition partition : status.partitions()) {
                // The last section of an idle partition has only a tick, and is never released.
                Long end = ends.get(partition.id());
                if (end != null && committed(partition) < end && isStored(partition, end)) {
                    ends.put(partition.id(), committed(partition));
                }
            }
            return reports.holders(status, ends);
        };
    }

    /**
     * Returns whether the live-stores' groups seem to be missing. Kafka does not list groups that
     * this process may not describe.
     */
    @Override
    public boolean lacksLiveStores() throws IOException {
        return status().liveStores().isEmpty();
    }

    /**
     * Returns the offset up to which block-builders have committed a partition to blocks; 0 without
     * a commit.
     */
    private long committed(SpanLogStatus.Partition partition) throws IOException {
        for (SpanLogStatus.Progress group : partition.groups()) {
            if (group.group().equals(ConsumerGroups.blockBuilders(kafka))
                    && group.commit().isPresent()) {
                return intactOffset(partition, group.commit().get());
            }
        }
        return 0;
    }

    /**
     * Returns the offset of the current log up to which a position is valid. If the log has shrunk
     * and no leader epoch shows where, any of its records may be new.
     */
    private long intactOffset(SpanLogStatus.Partition partition, OffsetAndMetadata position)
            throws IOException {
        OffsetAndMetadata intact = intact(partition, position);
        return intact.equals(position) || intact.leaderEpoch().isPresent() ? intact.offset() : 0;
    }

    private boolean isStored(SpanLogStatus.Partition partition, long end) throws IOException {
        long done = Math.max(known(partition.begin(), partition), committed(partition));
        if (done >= end) {
            return true;
        }
        // The tick that ends the last section of an idle partition is never committed.
        PartitionCheckpoint checkpoint =
                PartitionCheckpoint.read(objects, kafka.topic(), partition.id()).orElse(null);
        return checkpoint != null
                && checkpoint.offset() <= done
                && intactOffset(partition, checkpoint.idlePosition()) >= end;
    }

    private SpanLogStatus status() throws IOException {
        SpanLogStatus status = survey.now();
        if (status.problem().isPresent()) {
            throw new IOException(status.problem().get());
        }
        return status;
    }

    private static long known(OptionalLong offset, SpanLogStatus.Partition partition)
            throws IOException {
        return offset.orElseThrow(
                () -> new IOException("partition " + partition.id() + " has no reachable leader"));
    }
}
