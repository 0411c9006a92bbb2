package io.tempo.core.index.rollup;

import com.google.common.collect.Maps;

import io.tempo.core.block.BlockReader;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.index.file.IndexPart;
import io.tempo.core.index.file.IndexWriter;
import io.tempo.core.index.file.PageOutput;
import io.tempo.core.index.file.StoredPage;

import java.io.IOException;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/**
 * Builds the rollup of one block. Omits high-cardinality dimensions, and sections that exceed the
 * size budget. Not thread-safe.
 */
final class RollupBuilder implements IndexPart.Builder {

    /**
     * The size budget as a fraction of the block. It is spent twice, since a day file copies the
     * rollup.
     */
    private static final double SHARE_OF_BLOCK = 0.03;

    /**
     * Without this layer, a quantile query over requests scans each block that crosses a step
     * boundary. It has its own budget, since in blocks that span hours the other sections use up
     * the main one.
     */
    private static final RollupSection REQUEST_SKETCHES =
            new RollupSection.OfCounts(
                    RollupView.OPERATIONS, RollupView.REQUESTS, RollupLayer.SECOND_SKETCHES);

    private static final double SHARE_OF_REQUEST_SKETCHES = 0.01;

    /** Added to the size budget, so that small blocks get a rollup too. */
    private static final int LEAST_BYTES = 32 << 10;

    private static final int BLOCK_BYTES_PER_GROUP = 4000;
    private static final int BLOCK_BYTES_PER_EXEMPLAR = 20_000;
    private static final int LEAST_GROUPS = 1000;
    private static final int MAX_GROUPS = 30_000;
    private static final int GROUP_BYTES = 500;

    /**
     * Divides the memory among the tiers' buffers, layers and exemplars. It overcommits, since few
     * of them reach their limit.
     */
    private static final int MEMORY_SHARES = 16;

    private static final long MAX_TIER_BYTES = 8 << 20;
    private static final long MAX_PAGE_BYTES = 12 << 20;

    /** A layer is stored in addition to a finer one only if it is this many times smaller. */
    private static final int LEAST_GAIN = 3;

    private final long requestSketchBytes;
    private long maxBytes;
    private final HourlyTimeBounds.Builder timeline = new HourlyTimeBounds.Builder();
    private final Map<RollupView, RollupViewBuilder> views = new EnumMap<>(RollupView.class);
    private Map<RollupSection, byte[]> kept = new HashMap<>();
    private boolean leftOut;

    RollupBuilder(BlockReader block, long memoryBytes) {
        this.maxBytes = usualBytes(block.meta().size());
        this.requestSketchBytes = (long) (block.meta().size() * SHARE_OF_REQUEST_SKETCHES);
        long affordable =
                Math.min(
                        block.meta().size() / BLOCK_BYTES_PER_GROUP, memoryBytes / 4 / GROUP_BYTES);
        GroupCounts.Coarsener coarsener = new GroupCounts.Coarsener();
        int maxGroups = Math.clamp(affordable, LEAST_GROUPS, MAX_GROUPS);
        long maxShortCells = block.meta().size() / BLOCK_BYTES_PER_EXEMPLAR;
        long tierBytes = Math.min(MAX_TIER_BYTES, memoryBytes / MEMORY_SHARES);
        for (RollupView view : RollupView.values()) {
            views.put(
                    view,
                    new RollupViewBuilder(view, maxGroups, maxShortCells, tierBytes, coarsener));
        }
    }

    @Override
    public void addSlice(TraceTable table) throws IOException {
        leftOut = leftOut || !timeline.add(table);
        for (RollupView view : RollupView.values()) {
            if (leftOut || (views.containsKey(view) && !views.get(view).add(table))) {
                views.remove(view);
            }
        }
    }

    @Override
    public void write(IndexWriter out) throws IOException {
        if (leftOut) {
            return;
        }
        PageOutput directory = new PageOutput();
        timeline.write(directory);
        RollupGroups.writeAll(Maps.transformValues(views, RollupViewBuilder::tiers), directory);
        byte[] groups = directory.toByteArray();
        long spareBytes = out.spareBytes() - StoredPage.of(groups).length();
        maxBytes = Math.min(maxBytes, spareBytes);
        if (maxBytes <= 0) {
            return;
        }
        // Basic sections go first, so that fine layers that cannot fit are abandoned early.
        keep(RollupSection.BASIC);
        keep(RollupSection.FINE);
        if (!kept.containsKey(REQUEST_SKETCHES)) {
            maxBytes = Math.min(maxBytes + requestSketchBytes, spareBytes);
            keep(List.of(REQUEST_SKETCHES));
        }
        views.clear();
        for (RollupSection section : RollupSection.ALL) {
            out.page(RollupPart.SECTIONS, kept.getOrDefault(section, new byte[0]));
        }
        out.headPage(RollupPart.DIRECTORIES, groups);
    }

    /** The budget for the rollup of a block of this size, without {@link #REQUEST_SKETCHES}. */
    static long usualBytes(long blockBytes) {
        return LEAST_BYTES + (long) (blockBytes * SHARE_OF_BLOCK);
    }

    /** Builds the sections, and keeps those that fit the budget and are not redundant. */
    private void keep(List<RollupSection> sections) throws IOException {
        long maxPageBytes = Math.min(MAX_PAGE_BYTES, maxBytes - bytes(kept));
        Map<RollupSection, byte[]> pages = new HashMap<>(kept);
        for (RollupViewBuilder view : views.values()) {
            pages.putAll(view.pages(sections, maxPageBytes));
        }
        for (RollupSection section : sections) {
            if (!pages.containsKey(section)
                    || kept.keySet().stream().anyMatch(other -> replaces(other, section, pages))) {
                continue;
            }
            Map<RollupSection, byte[]> with = new HashMap<>(kept);
            with.keySet().removeIf(other -> replaces(section, other, pages));
            with.put(section, pages.get(section));
            if (bytes(with) <= maxBytes) {
                kept = with;
            } else if (section instanceof RollupSection.OfExemplars(RollupView view, int tier)) {
                // A chart over days needs few exemplars. Leave half of the space for later
                // sections.
                views.get(view)
                        .fewerExemplars(tier, (maxBytes - bytes(kept)) / 2)
                        .ifPresent(page -> kept.put(section, page));
            }
        }
    }

    private static long bytes(Map<RollupSection, byte[]> pages) {
        return pages.values().stream().mapToLong(page -> page.length).sum();
    }

    private static boolean replaces(
            RollupSection one, RollupSection other, Map<RollupSection, byte[]> pages) {
        return one instanceof RollupSection.OfCounts
                && RollupSection.follows(other, one)
                && pages.get(one).length < (long) LEAST_GAIN * pages.get(other).length;
    }
}
