package io.tempo.app.process;

import io.tempo.backend.redaction.RecentSpans;
import io.tempo.core.config.IngestConfig;
import io.tempo.core.ingest.kafka.ConsumerGroups;
import io.tempo.core.ingest.kafka.PartitionCheckpoint;
import io.tempo.core.ingest.kafka.SpanLogStatus;
import io.tempo.core.ingest.kafka.SpanLogSurvey;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.ObjectStore;

import java.io.IOException;
import java.util.HashMap;
import java.util.Map;
import java.util.OptionalLong;
import java.util.StringJoiner;

/**
 * Recent spans in the span log, not yet written to blocks. A mark lists the end offset of each
 * partition: {@code 0:1234,1:987}.
 *
 * @param objects has the block-builders' {@linkplain PartitionCheckpoint checkpoints}
 */
record LoggedSpans(SpanLogSurvey survey, IngestConfig.Kafka kafka, ObjectStore objects)
        implements RecentSpans {

    @Override
    public String mark(TenantId tenant) throws IOException {
        StringJoiner ends = new StringJoiner(",");
        for (SpanLogStatus.Partition partition : status().partitions()) {
            ends.add(partition.id() + ":" + known(partition.end(), partition));
        }
        return ends.toString();
    }

    @Override
    public boolean areStored(TenantId tenant, String mark) throws IOException {
        Map<Integer, Long> ends = ends(mark);
        for (SpanLogStatus.Partition partition : status().partitions()) {
            Long end = ends.get(partition.id());
            if (end != null && !isStored(partition, end)) {
                return false;
            }
        }
        return true;
    }

    private static Map<Integer, Long> ends(String mark) {
        Map<Integer, Long> ends = new HashMap<>();
        for (String end : mark.split(",", -1)) {
            String[] parts = end.split(":", -1);
            ends.put(Integer.valueOf(parts[0]), Long.valueOf(parts[1]));
        }
        return ends;
    }

    @Override
    public Holders holders(String mark) {
        Map<Integer, Long> ends = ends(mark);
        LiveStoreReports reports =
                new LiveStoreReports(instance -> ConsumerGroups.liveStores(kafka, instance));
        return () -> {
            SpanLogStatus status = status();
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

    /** Kafka does not list the groups that this process may not describe. */
    @Override
    public boolean lacksLiveStores() throws IOException {
        return status().liveStores().isEmpty();
    }

    /** The block-builders' offset in a partition; 0 if they have committed none. */
    private long committed(SpanLogStatus.Partition partition) {
        return partition.groups().stream()
                .filter(group -> group.group().equals(ConsumerGroups.blockBuilders(kafka)))
                .mapToLong(group -> group.committed().orElse(0))
                .max()
                .orElse(0);
    }

    private boolean isStored(SpanLogStatus.Partition partition, long end) throws IOException {
        // A shorter log means that the topic was recreated.
        if (known(partition.begin(), partition) >= end || known(partition.end(), partition) < end) {
            return true;
        }
        long done = Math.max(known(partition.begin(), partition), committed(partition));
        if (done >= end) {
            return true;
        }
        // The tick that ends the last section of an idle partition is never committed.
        PartitionCheckpoint checkpoint =
                PartitionCheckpoint.read(objects, kafka.topic(), partition.id()).orElse(null);
        return checkpoint != null && checkpoint.offset() <= done && checkpoint.idleEnd() >= end;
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
