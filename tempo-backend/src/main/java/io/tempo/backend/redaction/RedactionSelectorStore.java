package io.tempo.backend.redaction;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.backend.job.RedactionSelector;
import io.tempo.backend.job.TraceIdListFile;
import io.tempo.core.json.Json;
import io.tempo.core.model.TraceId;
import io.tempo.core.model.TraceIds;
import io.tempo.core.storage.Concurrently;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.blocks.BlockFiles;
import io.tempo.core.storage.blocks.BlockStore;

import java.io.IOException;
import java.time.DateTimeException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;

/**
 * Stores the ids or the query of each open redaction in {@code <tenant>/<id>/redaction.json}.
 *
 * <p>A query can be as sensitive as the traces. The shared state is rewritten every few seconds, so
 * a versioned bucket would keep thousands of copies of it there. This object is written once, next
 * to the tenant's blocks, and is deleted with them. Thread-safe.
 */
public final class RedactionSelectorStore {

    private static final int CONCURRENT_READS = 16;

    private final ObjectStore objects;

    public RedactionSelectorStore(ObjectStore objects) {
        this.objects = objects;
    }

    private static String key(Redaction redaction) {
        return BlockStore.key(redaction.tenant(), redaction.id(), BlockFiles.REDACTION);
    }

    /** Stores the selector of a redaction. */
    public void put(Redaction redaction, RedactionSelector traces) throws IOException {
        objects.put(key(redaction), Json.MAPPER.writeValueAsBytes(RedactionJson.write(traces)));
    }

    /** The selector of a redaction; empty if its object is missing or malformed. */
    public Optional<RedactionSelector> get(Redaction redaction) throws IOException {
        if (redaction.traces() != null) {
            return Optional.of(redaction.traces());
        }
        try {
            JsonNode json = Json.MAPPER.readTree(objects.get(key(redaction)));
            return Optional.of(RedactionJson.readSelector(json));
        } catch (NoSuchObjectException
                | JsonProcessingException
                | IllegalArgumentException
                | DateTimeException e) {
            return Optional.empty();
        }
    }

    /** Returns which of some traces a redaction names, or its search has found so far. */
    public Set<TraceId> chosen(
            Redaction redaction, RedactionSelector traces, Set<TraceId> candidates)
            throws IOException {
        Set<TraceId> chosen = new HashSet<>();
        if (!traces.needsSearch()) {
            traces.traceIds().stream().filter(candidates::contains).forEach(chosen::add);
        } else if (!candidates.isEmpty()) {
            for (UUID list : redaction.lists()) {
                chosen.addAll(
                        TraceIdListFile.read(
                                objects, redaction.tenant(), list, candidates::contains));
            }
        }
        return chosen;
    }

    /** The number of distinct traces that a redaction's search has found. Reads all into memory. */
    public int countFound(Redaction redaction) throws IOException {
        List<TraceIds> found = Collections.synchronizedList(new ArrayList<>());
        Concurrently.forEach(
                redaction.lists(),
                CONCURRENT_READS,
                list ->
                        found.add(
                                TraceIds.of(
                                        TraceIdListFile.read(
                                                objects, redaction.tenant(), list, _ -> true))));
        return TraceIds.union(found).size();
    }

    /** Deletes the selector of a redaction, if it exists, and its version in a versioned bucket. */
    public void delete(Redaction redaction) throws IOException {
        objects.purge(key(redaction));
    }
}
