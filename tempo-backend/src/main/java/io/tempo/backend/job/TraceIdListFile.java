package io.tempo.backend.job;

import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.blocks.BlockFiles;
import io.tempo.core.storage.blocks.BlockStore;

import java.io.IOException;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * Stores the IDs of the traces that a search job has found, at 16 bytes each, in an object next to
 * the job's output.
 */
public final class TraceIdListFile {

    private TraceIdListFile() {}

    /** Selects ids; may read the store. */
    public interface Filter {
        boolean test(TraceId id) throws IOException;
    }

    /** Stores a list. */
    public static void write(ObjectStore objects, TenantId tenant, UUID list, List<TraceId> ids)
            throws IOException {
        byte[] content = new byte[Math.multiplyExact(ids.size(), TraceId.BYTES)];
        for (int i = 0; i < ids.size(); i++) {
            System.arraycopy(ids.get(i).toBytes(), 0, content, i * TraceId.BYTES, TraceId.BYTES);
        }
        objects.put(BlockStore.key(tenant, list, BlockFiles.TRACES), content);
    }

    /** The ids of a list that pass a filter. */
    public static List<TraceId> read(ObjectStore objects, TenantId tenant, UUID list, Filter filter)
            throws IOException {
        byte[] content = objects.get(BlockStore.key(tenant, list, BlockFiles.TRACES));
        List<TraceId> ids = new ArrayList<>();
        for (int at = 0; at < content.length; at += TraceId.BYTES) {
            TraceId id = TraceId.fromBytes(content, at);
            if (filter.test(id)) {
                ids.add(id);
            }
        }
        return ids;
    }
}
