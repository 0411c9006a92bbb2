package io.tempo.core.ingest.kafka;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.MissingNode;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.core.json.Json;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.ObjectStore;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.Uuid;

import java.io.IOException;
import java.util.Optional;

/**
 * Records up to which offset a partition of the span log has been written to blocks. It is stored
 * in the bucket that has these blocks.
 *
 * <p>Kafka's committed offsets belong to a consumer group. Without this record, a new group name or
 * forgotten offsets would turn old records into blocks again, which duplicates spans and restores
 * redacted ones. Stored as {@code span-log.<topic>.<partition>.json}: {@code {"topicId": …,
 * "offset": …, "idleEnd": …, "leaderEpoch": …, "idleEpoch": …}}.
 *
 * @param topicId tells the topic from a later one of the same name
 * @param offset the first record of the next section
 * @param idleEnd the records from {@code offset} up to this offset have no spans
 * @param leaderEpoch of the record before {@code offset}. From it Kafka tells whether it has lost
 *     records since, whose offsets it reuses. Versions up to 0.11 and some brokers give none
 * @param idleEpoch the same for {@code idleEnd}, if that is after {@code offset}. Versions up to
 *     0.12 give none
 */
public record PartitionCheckpoint(
        String topicId,
        long offset,
        long idleEnd,
        Optional<Integer> leaderEpoch,
        Optional<Integer> idleEpoch) {

    /** The key of a partition's checkpoint. It is not in a folder, which would be a tenant. */
    public static String key(String topic, int partition) {
        return "span-log." + topic + "." + partition + ".json";
    }

    /**
     * Reads the checkpoint of a partition; empty if there is none.
     *
     * @throws IOException naming the object, if it is unreadable or malformed
     */
    public static Optional<PartitionCheckpoint> read(
            ObjectStore objects, String topic, int partition) throws IOException {
        String key = key(topic, partition);
        JsonNode json;
        try {
            json = Json.MAPPER.readTree(objects.get(key));
        } catch (NoSuchObjectException none) {
            return Optional.empty();
        } catch (JsonProcessingException e) {
            json = MissingNode.getInstance();
        }
        if (!json.path("topicId").isTextual() || !json.path("offset").isIntegralNumber()) {
            throw new IOException(
                    key
                            + " is damaged: expected JSON with topicId and offset; repair or delete"
                            + " it");
        }
        return Optional.of(
                new PartitionCheckpoint(
                        json.get("topicId").asText(),
                        json.get("offset").asLong(),
                        json.path("idleEnd").asLong(),
                        epoch(json, "leaderEpoch"),
                        epoch(json, "idleEpoch")));
    }

    private static Optional<Integer> epoch(JsonNode json, String name) {
        return Optional.of(json.path(name)).filter(JsonNode::isInt).map(JsonNode::asInt);
    }

    /** Replaces the checkpoint of a partition. */
    public void write(ObjectStore objects, String topic, int partition) throws IOException {
        ObjectNode json =
                Json.MAPPER
                        .createObjectNode()
                        .put("topicId", topicId)
                        .put("offset", offset)
                        .put("idleEnd", idleEnd);
        leaderEpoch.ifPresent(epoch -> json.put("leaderEpoch", epoch));
        idleEpoch.ifPresent(epoch -> json.put("idleEpoch", epoch));
        objects.put(key(topic, partition), Json.MAPPER.writeValueAsBytes(json));
    }

    /** Returns the position at which reading resumes. */
    public OffsetAndMetadata position() {
        return new OffsetAndMetadata(offset, leaderEpoch, "");
    }

    /** The position of {@link #idleEnd}. */
    public OffsetAndMetadata idlePosition() {
        return new OffsetAndMetadata(idleEnd, idleEpoch, "");
    }

    /** Whether this is later than a commit. After a truncation, a later offset can be the lower. */
    public boolean isAfter(OffsetAndMetadata commit) {
        int epoch = leaderEpoch.orElse(-1);
        return offset > commit.offset()
                || commit.leaderEpoch().filter(of -> of < epoch).isPresent();
    }

    /** Whether this is known to be of a topic. Brokers without topic ids never prove that. */
    public boolean isOf(Uuid topic) {
        return SpanLogTopic.isKnown(topic) && topicId.equals(topic.toString());
    }

    /**
     * Returns whether the checkpoint belongs to a topic with another ID; see {@link
     * SpanLogTopic#differ}.
     */
    public boolean isOfAnotherTopic(Uuid topic) {
        return SpanLogTopic.isKnown(topic)
                && !topicId.equals(Uuid.ZERO_UUID.toString())
                && !topicId.equals(topic.toString());
    }
}
