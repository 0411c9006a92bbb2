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
record Directory(Timeline timeline, Map<RollupView, Groups> views) implements Cacheable {

    static Directory decode(ByteBuffer page) throws IOException {
        PageInput in = new PageInput(page);
        return new Directory(Timeline.read(in), Groups.readAll(in));
    }

    @Override
    public long memoryBytes() {
        return timeline.memoryBytes()
                + views.values().stream().mapToLong(groups -> 1024 + groups.memoryBytes()).sum();
    }
}
