package io.tempo.backend.scheduler.redaction;

import io.tempo.backend.redaction.Redaction;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.storage.NoSuchObjectException;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.blocks.BlockFiles;
import io.tempo.core.storage.blocks.BlockStore;
import io.tempo.core.storage.blocks.TenantBlocks;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.regex.Pattern;
import java.util.stream.Collectors;

/**
 * The blocks that may have had the traces of a redaction with {@code keepLaterSpans} before these
 * were hidden. Such a block becomes live again if its successor is lost or a backup is restored.
 * Every other block has only later spans of the traces.
 *
 * <p>The ids are stored in {@code <tenant>/<redaction>/earlier-blocks}, one a line, so that the
 * next lease holder knows them. The last line is {@value #END}, without which the object has been
 * truncated. Thread-safe; one thread stores.
 */
final class PreRedactionBlocks {

    private static final Logger LOG = LoggerFactory.getLogger(PreRedactionBlocks.class);
    private static final Pattern ID = Pattern.compile(ObjectStore.UUID_REGEX);
    private static final String END = "end";

    private final ObjectStore objects;
    private final String key;

    /** Kept as text, so that a damaged line cannot make the whole object unreadable. */
    private final Set<String> ids = ConcurrentHashMap.newKeySet();

    /** The number of block IDs that are stored; negative while the traces are not hidden. */
    private volatile int stored = -1;

    PreRedactionBlocks(ObjectStore objects, Redaction redaction) {
        this.objects = objects;
        this.key = BlockStore.key(redaction.tenant(), redaction.id(), BlockFiles.EARLIER_BLOCKS);
    }

    /**
     * Reads what an earlier lease holder has stored. A damaged object leaves the set incomplete,
     * because a lost id would make its block a later one, which keeps the redacted spans.
     */
    void load() throws IOException {
        try {
            new String(objects.get(key), StandardCharsets.US_ASCII).lines().forEach(ids::add);
        } catch (NoSuchObjectException none) {
            return;
        }
        boolean isTruncated = !ids.remove(END);
        if (ids.removeIf(ID.asMatchPredicate().negate()) || isTruncated) {
            LOG.warn("redaction file {} is damaged; repairing it from the block list", key);
        } else {
            stored = ids.size();
        }
    }

    /** Whether the set is complete, so that all other blocks are later ones. */
    boolean isComplete() {
        return stored >= 0;
    }

    boolean isLater(UUID block) {
        return isComplete() && !ids.contains(block.toString());
    }

    /** Adds the blocks of a list and those that they replace, except the clean ones. */
    void addAll(TenantBlocks blocks, Set<UUID> clean) {
        Set<UUID> all = blocks.ids();
        blocks.live().stream().map(BlockMeta::replaces).forEach(all::addAll);
        all.removeAll(clean);
        all.forEach(block -> ids.add(block.toString()));
    }

    /** Records a merge, whose output has the traces of its inputs. */
    void merged(Collection<UUID> unexaminedInputs, UUID output) {
        if (unexaminedInputs.stream().map(UUID::toString).anyMatch(ids::contains)) {
            ids.add(output.toString());
        }
    }

    /** Completes the set, and stores it if it has changed. */
    void store() throws IOException {
        int count = ids.size();
        if (count != stored) {
            String lines =
                    ids.stream()
                            .sorted()
                            .map(id -> id + "\n")
                            .collect(Collectors.joining("", "", END));
            objects.put(key, lines.getBytes(StandardCharsets.US_ASCII));
            stored = count;
        }
    }

    /** Deletes the stored set, if there is one. */
    void delete() throws IOException {
        // Deleting a missing object would add a delete marker to a versioned bucket.
        try {
            objects.stat(key);
        } catch (NoSuchObjectException none) {
            return;
        }
        objects.delete(key);
    }
}
