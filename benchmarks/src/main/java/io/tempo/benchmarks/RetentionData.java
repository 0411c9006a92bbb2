package io.tempo.benchmarks;

import java.io.IOException;
import java.nio.file.Path;
import java.util.List;
import java.util.concurrent.TimeUnit;

/**
 * The tenants of the benchmark of a retention period, and what they are known to contain.
 *
 * @param spans of the tenant {@link #HISTORY}
 * @param traces of that tenant, where each clone's count as traces of their own
 */
record RetentionData(MultiDayBlocks period, ClonedBlocks clones, long spans, long traces) {

    /** Has all blocks. */
    static final String HISTORY = "history";

    /** Has only the blocks of the last two hours. */
    static final String NO_HISTORY = "no-history";

    /** Has a few blocks from the whole period, for queries that only warm up the JVM. */
    static final String WARM_UP = "warm-up";

    private static final int WARM_UP_BLOCKS = 24;

    /** Spreads {@code blocks} blocks evenly over the originals in a folder. */
    static RetentionData of(TemplateBlocks originals, Path folder, int blocks) throws IOException {
        MultiDayBlocks period = originals.period();
        List<TemplateBlocks.Block> all = originals.blocks();
        long recent = Math.ceilDiv(2L * all.size(), TimeUnit.DAYS.toHours(period.days()));
        ClonedBlocks clones = new ClonedBlocks();
        clones.add(HISTORY, 0, originals.unique().folder(folder));
        clones.add(WARM_UP, 0, originals.unique().folder(folder));
        long spans = originals.unique().spans();
        long traces = originals.unique().traces();
        for (int number = 1; number < blocks; number++) {
            // Counted from the end, so that the newest original always has a clone.
            int age = (int) ((number - 1L) * all.size() / (blocks - 1));
            TemplateBlocks.Block original = all.reversed().get(age);
            clones.add(HISTORY, number, original.folder(folder));
            if (age < recent) {
                clones.add(NO_HISTORY, number, original.folder(folder));
            }
            spans += original.spans();
            traces += original.traces();
        }
        int warmUp = Math.min(WARM_UP_BLOCKS, all.size());
        for (int number = 0; number < warmUp; number++) {
            TemplateBlocks.Block original = all.reversed().get(number * all.size() / warmUp);
            clones.add(WARM_UP, number + 1, original.folder(folder));
        }
        return new RetentionData(period, clones, spans, traces);
    }
}
