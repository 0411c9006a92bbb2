package io.tempo.backend.job;

import io.tempo.core.block.merge.DropFilter;
import io.tempo.core.model.TraceId;

import java.io.IOException;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;

/**
 * Selects all fragments of the traces that earlier search jobs have found.
 *
 * @param lists the {@linkplain BlockJob#output outputs} of those searches
 */
public record FoundTraces(List<UUID> lists) implements JobTraceFilter {

    /** Copies the list. */
    public FoundTraces {
        lists = List.copyOf(lists);
    }

    @Override
    public DropFilter filter(Lists reader) throws IOException {
        Set<TraceId> ids = new HashSet<>();
        for (UUID list : lists) {
            ids.addAll(reader.read(list));
        }
        return table -> RedactionSelector.withIds(table, ids, 0, Long.MAX_VALUE);
    }
}
