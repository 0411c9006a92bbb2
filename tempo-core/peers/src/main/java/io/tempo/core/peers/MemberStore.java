package io.tempo.core.peers;

import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.core.config.PeersConfig;
import io.tempo.core.json.Json;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.ObjectStore;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Reads and writes the members' heartbeat objects, {@code @peers/members/<id>.json}. Each has the
 * fields {@code name}, {@code address}, {@code log}, {@code version}, {@code unstoredMillis} and
 * {@code heartbeat}, a counter; unknown fields are ignored. Thread-safe.
 */
record MemberStore(ObjectStore store) {

    private static final Logger LOG = LoggerFactory.getLogger(MemberStore.class);
    private static final String PREFIX = PeerLifecycle.FOLDER + "members/";
    private static final Pattern KEY =
            Pattern.compile(
                    Pattern.quote(PREFIX) + "([0-9a-f]{8}(?:-[0-9a-f]{4}){3}-[0-9a-f]{12})\\.json");

    /**
     * The assumed age of unflushed spans in members of release 0.13, which keep the spans of quiet
     * tenants for 15 minutes.
     */
    private static final Duration ASSUMED_UNSTORED = Duration.ofMinutes(20);

    /**
     * The content of an object.
     *
     * @param count changes with each renewal
     * @param unstored see {@link PeerLocalSpans#unstoredAge}
     */
    record Heartbeat(Member member, long count, Duration unstored) {}

    Set<UUID> list() throws IOException {
        Set<UUID> ids = new LinkedHashSet<>();
        for (ObjectInfo object : store.list(PREFIX)) {
            Matcher key = KEY.matcher(object.key());
            if (key.matches()) {
                ids.add(UUID.fromString(key.group(1)));
            }
        }
        return ids;
    }

    /**
     * Reads an object. A damaged one counts as an unreachable member that may have a log in the
     * bucket: it is either renewed by its owner or taken over.
     *
     * @return empty if it does not exist
     */
    Optional<Heartbeat> read(UUID id) throws IOException {
        byte[] content;
        try {
            content = store.get(key(id));
        } catch (NoSuchObjectException none) {
            return Optional.empty();
        }
        JsonNode json = parse(content);
        Member member =
                new Member(
                        id,
                        json.path("name").asText(key(id) + " (damaged)"),
                        json.path("address").asText(""),
                        json.path("log").asText().equals("local")
                                ? PeersConfig.Log.LOCAL
                                : PeersConfig.Log.BUCKET,
                        json.path("version").asText(""));
        long unstored = json.path("unstoredMillis").asLong(ASSUMED_UNSTORED.toMillis());
        return Optional.of(
                new Heartbeat(
                        member, json.path("heartbeat").asLong(), Duration.ofMillis(unstored)));
    }

    private static JsonNode parse(byte[] content) {
        try {
            return Json.MAPPER.readTree(content);
        } catch (IOException damaged) {
            return Json.MAPPER.missingNode();
        }
    }

    void write(Heartbeat heartbeat) throws IOException {
        Member member = heartbeat.member();
        JsonNode json =
                Json.MAPPER
                        .createObjectNode()
                        .put("name", member.name())
                        .put("address", member.address())
                        .put("log", member.log().name().toLowerCase(Locale.ROOT))
                        .put("version", member.version())
                        .put("unstoredMillis", heartbeat.unstored().toMillis())
                        .put("heartbeat", heartbeat.count());
        store.put(key(member.id()), Json.MAPPER.writeValueAsBytes(json));
    }

    void delete(UUID id) throws IOException {
        store.delete(key(id));
    }

    /**
     * Deletes a former member's {@link BlockHandover}, if possible; a later sweep does otherwise.
     */
    void deleteHandover(UUID id) {
        try {
            store.delete(BlockHandover.key(id));
        } catch (IOException e) {
            LOG.debug("cannot delete {}", BlockHandover.key(id), e);
        }
    }

    private static String key(UUID id) {
        return PREFIX + id + ".json";
    }
}
