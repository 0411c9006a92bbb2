package io.tempo.livestore;

import io.tempo.core.recent.RecentPart;
import io.tempo.core.recent.RecentView;

import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicReference;
import java.util.function.Consumer;
import java.util.function.LongFunction;

/** The parts of a tenant, kept until closed. */
final class View implements RecentView {

    private final List<RecentPart> parts;
    private final List<String> missing;
    private final Set<UUID> blockIds = ConcurrentHashMap.newKeySet();
    private final long moment;
    private final LongFunction<Arrivals> arrivals;
    private final AtomicReference<Consumer<View>> release;

    /**
     * @param moment when it was opened
     * @param arrivals finds what came since a moment
     * @param release is told once that this is closed
     */
    View(
            List<RecentPart> parts,
            List<String> missing,
            long moment,
            LongFunction<Arrivals> arrivals,
            Consumer<View> release) {
        this.parts = List.copyOf(parts);
        this.missing = missing;
        this.moment = moment;
        this.arrivals = arrivals;
        this.release = new AtomicReference<>(release);
        for (RecentPart part : parts) {
            blockIds.add(part.blockId());
        }
    }

    static View empty(List<String> missing, long moment) {
        Arrivals none = new Arrivals(List.of(), id -> false);
        return new View(List.of(), missing, moment, since -> none, view -> {});
    }

    /** A block is begun, whose spans are newer than this view. */
    void begun(UUID block) {
        blockIds.add(block);
    }

    /** What this shows of a segment in memory, unless that has expired. */
    Optional<LiveSnapshot> snapshot(UUID segment) {
        for (RecentPart part : parts) {
            if (part instanceof LiveSnapshot live && live.blockId().equals(segment)) {
                return live.isExpired() ? Optional.empty() : Optional.of(live);
            }
        }
        return Optional.empty();
    }

    @Override
    public Set<UUID> blockIds() {
        return Collections.unmodifiableSet(blockIds);
    }

    @Override
    public List<RecentPart> parts() {
        return parts;
    }

    @Override
    public List<String> missing() {
        return missing;
    }

    @Override
    public long moment() {
        return moment;
    }

    @Override
    public Arrivals since(long earlier) {
        return arrivals.apply(earlier);
    }

    @Override
    public void close() {
        Consumer<View> once = release.getAndSet(null);
        if (once != null) {
            once.accept(this);
        }
    }
}
