package io.tempo.querier.frontend;

import io.tempo.core.recent.RecentPart;
import io.tempo.core.recent.RecentView;

import java.util.List;
import java.util.Set;
import java.util.UUID;

/** A view of recent data that shows what a test gives it. */
public record FixedView(Set<UUID> blockIds, List<RecentPart> parts, Runnable onClose)
        implements RecentView {

    @Override
    public long moment() {
        return 1;
    }

    @Override
    public Arrivals since(long moment) {
        return new Arrivals(parts, _ -> true);
    }

    @Override
    public void close() {
        onClose.run();
    }
}
