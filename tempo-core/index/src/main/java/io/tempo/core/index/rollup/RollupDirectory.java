package io.tempo.core.index.rollup;

import io.tempo.core.index.file.Cacheable;
import io.tempo.core.index.file.PageInput;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;

/**
 * A rollup's time bounds and groups, from which a query decides which sections to read.
 *
 * @param views the groups of each stored view
 */
record RollupDirectory(HourlyTimeBounds timeline, Map<RollupView, RollupGroups> views)
        implements Cacheable {

    static RollupDirectory decode(ByteBuffer page) throws IOException {
        PageInput in = new PageInput(page);
        return new RollupDirectory(HourlyTimeBounds.read(in), RollupGroups.readAll(in));
    }

    @Override
    public long memoryBytes() {
        return timeline.memoryBytes()
                + views.values().stream().mapToLong(groups -> 1024 + groups.memoryBytes()).sum();
    }
}
