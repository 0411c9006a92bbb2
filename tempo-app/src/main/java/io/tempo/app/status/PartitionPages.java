package io.tempo.app.status;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.blockbuilder.BlockBuilder;
import io.tempo.blockbuilder.BlockBuilderStatus;
import io.tempo.core.config.IngestConfig;
import io.tempo.core.ingest.kafka.KafkaSpanSink;
import io.tempo.core.ingest.kafka.LiveStoreMember;
import io.tempo.core.ingest.kafka.LiveStoreStatus;
import io.tempo.core.ingest.kafka.PartitionOwners;
import io.tempo.core.ingest.kafka.PartitionOwnership;
import io.tempo.core.ingest.kafka.SpanLogStatus;
import io.tempo.core.ingest.kafka.SpanLogSurvey;
import io.tempo.core.server.StatusPage;
import io.tempo.livestore.kafka.KafkaLiveStore;

import java.time.Clock;
import java.time.Instant;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.function.Supplier;

/**
 * {@code /partition-ring}: the partitions of the span log, who reads them and how far they are, as
 * Kafka tells it when the page is asked for, and what a process knows of its own.
 *
 * <p>Keys {@code id}, {@code state}, {@code corrupted}, {@code state_change_locked} and {@code
 * owner_ids} are the reference's.
 */
public final class PartitionPages {

    private static final String PATH = "/partition-ring";

    /** What a process knows of the partitions that it has. */
    private static final String OWN = "own_partitions";

    /** The reference's number of the state of a partition that nobody has. */
    private static final int PENDING = 1;

    /** The reference's number of the state of a partition that somebody has. */
    private static final int ACTIVE = 2;

    private final SpanLogSurvey survey;
    private final String topic;
    private final Clock clock;

    public PartitionPages(IngestConfig.Kafka kafka, Clock clock) {
        this.survey = new SpanLogSurvey(kafka, clock);
        this.topic = kafka.topic();
        this.clock = clock;
    }

    /** The live-stores of these partitions, as Kafka knows them. */
    public StatusPage liveStores() {
        return LiveStoreRing.page(survey::now, SpanLogStatus::ownership, clock);
    }

    /** For a process that asks live-stores: those that it knows have the partitions. */
    public StatusPage liveStores(PartitionOwners owners) {
        return LiveStoreRing.page(survey::now, status -> ownership(owners, status), clock);
    }

    private static PartitionOwnership ownership(PartitionOwners owners, SpanLogStatus status) {
        PartitionOwnership known = owners.ownership();
        return known.owners().isEmpty() ? status.ownership() : known;
    }

    /** For a process that asks live-stores: owners are those that it knows. */
    public StatusPage owners(PartitionOwners owners) {
        return page(
                "Partitions and their live-stores",
                () -> {
                    SpanLogStatus status = survey.now();
                    return page(status, ownership(owners, status))
                            .put("problem", owners.unreadyReason().or(status::problem).orElse(""));
                });
    }

    private ObjectNode page(SpanLogStatus status, PartitionOwnership owners) {
        ObjectNode page = JsonNodeFactory.instance.objectNode();
        page.put("topic", topic).put("problem", status.problem().orElse(""));
        if (status.asOf().isAfter(Instant.EPOCH)) {
            page.put("as_of", status.asOf().toString());
        }
        ArrayNode partitions = page.putArray("partitions");
        int count = Math.max(status.partitions().size(), owners.owners().size());
        for (int p = 0; p < count; p++) {
            ObjectNode row = owned(partitions.addObject(), p, owners.of(p));
            if (p < status.partitions().size()) {
                offsets(row, status.partitions().get(p));
            }
        }
        return page;
    }

    private static ObjectNode owned(ObjectNode row, int partition, List<LiveStoreMember> owners) {
        row.put("id", partition)
                .put("partition", partition)
                .put("corrupted", false)
                .put("state", owners.isEmpty() ? PENDING : ACTIVE)
                .put("state_change_locked", false);
        ArrayNode ids = row.putArray("owner_ids");
        ArrayNode members = row.putArray("owners");
        for (LiveStoreMember member : owners) {
            ids.add(member.instance());
            members.addObject()
                    .put("instance", member.instance())
                    .put("zone", member.zone())
                    .put("address", member.address());
        }
        return row;
    }

    private static void offsets(ObjectNode row, SpanLogStatus.Partition partition) {
        partition.begin().ifPresent(offset -> row.put("begin_offset", offset));
        partition.end().ifPresent(offset -> row.put("end_offset", offset));
        ArrayNode groups = row.putArray("groups");
        for (SpanLogStatus.Progress progress : partition.groups()) {
            ObjectNode group = groups.addObject().put("group", progress.group());
            progress.committed().ifPresent(offset -> group.put("committed_offset", offset));
            partition.lag(progress).ifPresent(records -> group.put("lag_records", records));
        }
    }

    /** What Kafka tells, without what a process knows of its own. */
    private ObjectNode page() {
        SpanLogStatus status = survey.now();
        return page(status, status.ownership());
    }

    /** The problem of the process itself, if it has one, and otherwise that of the page. */
    private static void problem(ObjectNode page, String own) {
        if (own != null && !own.isEmpty()) {
            page.put("problem", own);
        }
    }

    /** The partitions that a block-builder makes blocks of. */
    public StatusPage builder(BlockBuilder builder) {
        return page("Partitions of this block-builder", () -> content(builder));
    }

    private ObjectNode content(BlockBuilder builder) {
        BlockBuilderStatus status = builder.status();
        ObjectNode page = page();
        problem(page, builder.unreadyReason().orElse(""));
        page.put("instance", status.instanceId())
                .put("group", status.group())
                .put("assigned_by_kafka", status.groupManaged())
                .put("connected", status.connected());
        ArrayNode partitions = page.putArray(OWN);
        for (BlockBuilderStatus.Partition partition : status.partitions()) {
            String last =
                    partition.lastSection() == null ? null : partition.lastSection().toString();
            partitions
                    .addObject()
                    .put("partition", partition.partition())
                    .put("next_offset", partition.nextOffset())
                    .put("end_offset", partition.endOffset())
                    .put("lag_records", partition.lag())
                    .put("sections", partition.sections())
                    .put("last_section", last)
                    .put("problem", partition.problem());
        }
        return page;
    }

    /** The partitions that a distributor writes to. */
    public StatusPage written(KafkaSpanSink sink) {
        return page(
                "Partitions of the span log",
                () -> {
                    ObjectNode page = page();
                    problem(page, sink.unreadyReason());
                    sink.partitions().ifPresent(count -> page.put("written_partitions", count));
                    return page;
                });
    }

    private static StatusPage page(String title, Supplier<ObjectNode> content) {
        return new StatusPage(PATH, title, content);
    }

    /**
     * For a process whose partitions a consumer group has.
     *
     * @param problem why it reads nothing, if so
     */
    public StatusPage read(Supplier<Optional<String>> problem) {
        return page(
                "Partitions of the span log",
                () -> {
                    ObjectNode page = page();
                    problem(page, problem.get().orElse(""));
                    return page;
                });
    }

    /** What a live-store knows of its own. */
    public StatusPage liveStore(KafkaLiveStore store) {
        return page("Partitions of this live-store", () -> content(store.status()));
    }

    private ObjectNode content(LiveStoreStatus status) {
        ObjectNode page = page();
        problem(page, status.unready());
        page.put("live_store", status.member().instance())
                .put("zone", status.member().zone())
                .put("address", status.member().address())
                .put("group", status.group());
        ArrayNode rows = page.putArray(OWN);
        for (LiveStoreStatus.Partition partition : status.partitions()) {
            rows.addObject()
                    .put("partition", partition.partition())
                    .put("state", partition.state().name().toLowerCase(Locale.ROOT))
                    .put("begin_offset", partition.begin())
                    .put("committed_offset", partition.committed())
                    .put("current_offset", partition.current())
                    .put("end_offset", partition.end())
                    .put("lag_records", partition.backlog())
                    .put("lag_seconds", partition.lag().toMillis() / 1000.0)
                    .put("sections", partition.sections())
                    .put("first_section_offset", partition.firstSection());
        }
        return page;
    }
}
