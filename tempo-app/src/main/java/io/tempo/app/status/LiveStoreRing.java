package io.tempo.app.status;

import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.core.ingest.kafka.LiveStoreMember;
import io.tempo.core.ingest.kafka.PartitionOwnership;
import io.tempo.core.ingest.kafka.SpanLogStatus;
import io.tempo.core.server.StatusPage;

import java.time.Clock;
import java.time.Instant;
import java.util.LinkedHashSet;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Supplier;

/**
 * {@code /live-store/ring}: the live-stores that there are, with the reference's keys. There is no
 * ring: they are the members of their consumer groups.
 */
final class LiveStoreRing {

    private LiveStoreRing() {}

    /**
     * The page.
     *
     * @param log the live-stores as Kafka knows them
     * @param owners those that the process knows, given what Kafka does
     */
    static StatusPage page(
            Supplier<SpanLogStatus> log,
            Function<SpanLogStatus, PartitionOwnership> owners,
            Clock clock) {
        return new StatusPage(
                "/live-store/ring",
                "Live-stores",
                () -> {
                    SpanLogStatus status = log.get();
                    return content(status, owners.apply(status), clock.instant());
                });
    }

    private static ObjectNode content(
            SpanLogStatus status, PartitionOwnership owners, Instant now) {
        ObjectNode page = JsonNodeFactory.instance.objectNode();
        page.put("problem", status.problem().orElse(""));
        ArrayNode shards = page.putArray("shards");
        Set<LiveStoreMember> members = new LinkedHashSet<>(status.liveStores());
        owners.owners().forEach(members::addAll);
        for (LiveStoreMember member : members) {
            ObjectNode shard = shards.addObject().put("id", member.instance());
            ArrayNode partitions = JsonNodeFactory.instance.arrayNode();
            for (int p = 0; p < owners.owners().size(); p++) {
                if (owners.of(p).contains(member)) {
                    partitions.add(p);
                }
            }
            shard.put("state", partitions.isEmpty() ? "PENDING" : "ACTIVE")
                    .put("address", member.address());
            if (status.liveStores().contains(member)) {
                shard.put("timestamp", status.asOf().toString());
            }
            shard.put("read_only", false).put("zone", member.zone());
            shard.putArray("tokens");
            shard.set("partitions", partitions);
        }
        return page.put("now", now.toString());
    }
}
