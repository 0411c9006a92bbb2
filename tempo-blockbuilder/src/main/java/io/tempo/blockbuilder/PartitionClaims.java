package io.tempo.blockbuilder;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.Comparators;

import io.tempo.core.ingest.kafka.SectionCommit;
import io.tempo.core.ingest.kafka.SpanLogAdmin;
import io.tempo.core.json.Json;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.ObjectStore;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.NavigableMap;
import java.util.Set;
import java.util.TreeMap;

/**
 * Divides the partitions that are configured for no running block-builder among those that run.
 * Distributors write to those too, and Kafka does not know consumers with fixed ones.
 *
 * <p>Each renews its entry in {@code span-log.<topic>.block-builders.json}: {@code {"<instance>":
 * {"renewed": <unix milliseconds>, "partitions": […]}}}. An entry that an observer has seen
 * unchanged for five intervals is removed, so no clocks are compared. Writes are unconditional: a
 * lost renewal at worst gives a partition two block-builders for a while, which write the same
 * blocks. Tempo's block-builders write no claim, so a partition whose last commit is not one of
 * ours is adopted only once that commit stands still. Not thread-safe.
 */
final class PartitionClaims {

    private static final Logger LOG = LoggerFactory.getLogger(PartitionClaims.class);

    private static final Duration SHORTEST_INTERVAL = Duration.ofSeconds(10);
    private static final Duration LONGEST_INTERVAL = Duration.ofMinutes(1);
    private static final int SILENT_INTERVALS = 5;

    /** How long another block-builder may be silent: three of Tempo's default cycles. */
    private static final Duration FOREIGN_SILENCE = Duration.ofMinutes(15);

    private record Claim(JsonNode entry, Instant seenSince) {}

    private record ForeignCommit(long offset, Instant seenSince) {}

    private final ObjectStore objects;
    private final SpanLogAdmin admin;
    private final String group;
    private final Map<Integer, ForeignCommit> foreign = new HashMap<>();
    private final String key;
    private final String instance;
    private final List<Integer> configured;
    private final Duration interval;
    private final NavigableMap<String, Claim> claims = new TreeMap<>();

    private Instant started;
    private Instant renewed = Instant.EPOCH;
    private List<Integer> adopted = List.of();

    PartitionClaims(
            BlockBuilderSettings settings, ObjectStore objects, SpanLogAdmin admin, Instant now) {
        this.admin = admin;
        this.group = settings.group();
        this.objects = objects;
        this.key = "span-log." + settings.kafka().topic() + ".block-builders.json";
        this.instance = settings.instanceId();
        this.configured = settings.partitions().orElseThrow();
        Duration cycle = Comparators.max(SHORTEST_INTERVAL, settings.size().cycle());
        // Different intervals keep two instances from overwriting each other every time.
        this.interval =
                Comparators.min(LONGEST_INTERVAL, cycle)
                        .minusMillis(Math.floorMod(instance.hashCode() * 617, 2_000));
        this.started = now;
    }

    /**
     * The configured and the adopted partitions. Renews the claim if that is due.
     *
     * @param count the number of the topic's partitions
     */
    List<Integer> partitions(int count, Instant now) throws InterruptedException {
        if (Duration.between(renewed, now).abs().compareTo(interval) >= 0) {
            if (now.isBefore(renewed)) {
                // The clock was set back. Nothing would count as silent until it has caught up.
                started = now;
                claims.clear();
                foreign.clear();
            }
            renewed = now;
            try {
                renew(now);
                // Instances that start together need time to appear.
                adopt(
                        isLongAgo(started, now)
                                ? unattended(shareOfUnclaimed(count), now)
                                : List.of());
            } catch (IOException | KafkaException e) {
                LOG.warn("cannot update {}, will retry: {}", key, e.getMessage());
            }
        }
        List<Integer> all = new ArrayList<>(configured);
        all.addAll(adopted);
        return all;
    }

    private boolean isLongAgo(Instant time, Instant now) {
        return !now.isBefore(time.plus(interval.multipliedBy(SILENT_INTERVALS)));
    }

    private void renew(Instant now) throws IOException {
        ObjectNode entries = read();
        ArrayNode own =
                entries.putObject(instance)
                        .put("renewed", now.toEpochMilli())
                        .putArray("partitions");
        configured.forEach(own::add);
        entries.forEachEntry((name, entry) ->
                claims.merge(
                        name,
                        new Claim(entry, now),
                        (known, found) -> known.entry.equals(entry) ? known : found));
        claims.values().removeIf(claim -> isLongAgo(claim.seenSince, now));
        objects.put(key, Json.MAPPER.writeValueAsBytes(entries.retain(claims.keySet())));
    }

    private ObjectNode read() throws IOException {
        try {
            if (Json.MAPPER.readTree(objects.get(key)) instanceof ObjectNode entries) {
                return entries;
            }
        } catch (NoSuchObjectException | JsonProcessingException e) {
            LOG.debug("{} is missing or damaged; recreating it", key, e);
        }
        return Json.MAPPER.createObjectNode();
    }

    private List<Integer> shareOfUnclaimed(int count) {
        Set<Integer> claimed = new HashSet<>();
        for (Claim claim : claims.values()) {
            claim.entry.path("partitions").forEach(number -> claimed.add(number.asInt()));
        }
        List<Integer> share = new ArrayList<>();
        for (int p = claims.headMap(instance).size(); p < count; p += claims.size()) {
            if (!claimed.contains(p)) {
                share.add(p);
            }
        }
        return share;
    }

    private List<Integer> unattended(List<Integer> unclaimed, Instant now)
            throws InterruptedException {
        Map<Integer, OffsetAndMetadata> commits =
                unclaimed.isEmpty() ? Map.of() : admin.committed(group);
        return unclaimed.stream().filter(p -> !hasForeignBuilder(p, commits.get(p), now)).toList();
    }

    private boolean hasForeignBuilder(int partition, OffsetAndMetadata commit, Instant now) {
        if (commit == null || SectionCommit.parse(partition, commit).isPresent()) {
            return false;
        }
        ForeignCommit last =
                foreign.merge(
                        partition,
                        new ForeignCommit(commit.offset(), now),
                        (known, found) -> known.offset == found.offset ? known : found);
        return now.isBefore(last.seenSince.plus(FOREIGN_SILENCE));
    }

    private void adopt(List<Integer> share) {
        if (!share.isEmpty() && !share.equals(adopted)) {
            LOG.warn(
                    "also building blocks of partitions {}, which are configured for no running"
                            + " block-builder; without block_builder.partitions_per_instance and"
                            + " assigned_partitions, Kafka assigns all partitions",
                    share);
        }
        adopted = share;
    }
}
