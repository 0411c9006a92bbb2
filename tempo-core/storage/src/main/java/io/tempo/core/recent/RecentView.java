package io.tempo.core.recent;

import io.tempo.core.model.TraceId;

import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.function.Predicate;

/**
 * A snapshot of one tenant's recent data. Every span that had been acknowledged by then, and that
 * was not yet handed over to object storage, is in exactly one part. Parts stay readable until the
 * view is closed, unless they are {@linkplain LivePart evicted}. Thread-safe.
 *
 * <p>Together with object storage, no span is missed or counted twice if a query
 *
 * <ol>
 *   <li>opens this view,
 *   <li>then takes the list of the tenant's live blocks in object storage,
 *   <li>leaves out of that list the blocks in {@link #blockIds},
 *   <li>leaves out of this view the parts that {@link #isRepeated} says are in other blocks of that
 *       list, and
 *   <li>starts again if a block of that list replaces another one of {@link #blockIds}: spans that
 *       this view has in memory have been written, copied and merged since.
 * </ol>
 */
public interface RecentView extends AutoCloseable {

    /**
     * The blocks that the parts are, or are going to be, and those that are begun here while this
     * view is open: what they have came later. So ask for this after taking the list.
     */
    Set<UUID> blockIds();

    /** Returns the view's parts, newest first. */
    List<RecentPart> parts();

    /** Why acknowledged spans may be missing from the parts; empty if none are. */
    default List<String> missing() {
        return List.of();
    }

    /**
     * When this was opened, in milliseconds of a clock that never goes back: what has arrived
     * before is here, what arrives later is of this moment or a later one.
     */
    long moment();

    /** Returns the traces that have received spans since the {@link #moment} of an earlier view. */
    Arrivals since(long moment);

    /**
     * Spans that arrived lately. There may be more than those: all, if the moment was long ago.
     *
     * @param parts the parts that have these spans
     * @param traces whether some of a trace are among them
     */
    record Arrivals(List<RecentPart> parts, Predicate<TraceId> traces) {}

    /**
     * Whether what a part holds is found in object storage under another block id, or no more
     * wanted: the part has been copied there and the copy has since been compacted away or deleted.
     *
     * @param inBackend whether a block is in the list of the tenant's live blocks, taken after this
     *     view was opened
     * @param replaced whether a block of that list has taken the place of a block
     */
    static boolean isRepeated(
            RecentPart part, Predicate<UUID> inBackend, Predicate<UUID> replaced) {
        return switch (part) {
            case LivePart live -> false;
            case BlockPart block ->
                    replaced.test(block.blockId())
                            || block.copied() && !inBackend.test(block.blockId());
        };
    }

    /** Releases the view's parts. */
    @Override
    void close();
}
