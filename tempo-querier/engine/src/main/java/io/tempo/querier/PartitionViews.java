package io.tempo.querier;

import com.google.common.collect.Comparators;

import io.tempo.core.model.TenantId;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.recent.RecentPartitions;
import io.tempo.core.recent.RecentPartitions.NotOwnedException;
import io.tempo.core.recent.RecentView;
import io.tempo.querier.job.JobScope;

import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Stream;

/**
 * Combines the snapshots of the recent data of several partitions, so that one job can read them
 * together. Not thread-safe.
 */
final class PartitionViews implements AutoCloseable {

    private final List<RecentView> views = new ArrayList<>();
    private final Set<UUID> sections = new HashSet<>();
    private final long openedNanos = System.nanoTime();
    private Duration lag = Duration.ZERO;
    private boolean isCutOff;

    private PartitionViews() {}

    /** Opens all of them, or none. */
    static PartitionViews open(RecentPartitions recent, TenantId tenant, JobScope.Partitions scope)
            throws NotOwnedException {
        PartitionViews all = new PartitionViews();
        try {
            for (int partition : scope.numbers()) {
                all.add(recent.open(tenant, partition, block -> all.leavesOut(block, scope)));
            }
            return all;
        } catch (NotOwnedException | RuntimeException | Error e) {
            all.close();
            throw e;
        }
    }

    private boolean leavesOut(UUID block, JobScope.Partitions scope) {
        if (scope.stored().contains(block)) {
            return true;
        }
        sections.add(block);
        return false;
    }

    /** The sections in the views, by the ids of the blocks that are made of them. */
    List<UUID> sections() {
        return List.copyOf(sections);
    }

    private void add(RecentPartitions.Opened opened) {
        views.add(opened.view());
        if (opened.lag().compareTo(lag) > 0) {
            lag = opened.lag();
            isCutOff = opened.isCutOff();
        }
    }

    /** The views have all spans that were acknowledged before this {@link System#nanoTime}. */
    long completeNanos() {
        return openedNanos - Comparators.min(lag, RecentPartitions.KEPT_AT_MOST).toNanos();
    }

    /** The lag of the partition that is furthest behind. */
    Duration lag() {
        return lag;
    }

    /** Whether Kafka does not respond for the partition that is furthest behind. */
    boolean isCutOff() {
        return isCutOff;
    }

    /** Combines {@link RecentView#missing} of all views. */
    List<String> missing() {
        return views.stream().flatMap(view -> view.missing().stream()).toList();
    }

    /** The earliest {@link RecentView#moment}. */
    long moment() {
        return views.stream().mapToLong(RecentView::moment).min().orElseThrow();
    }

    /** The parts of all partitions, newest first. */
    List<RecentPart> parts() {
        return newestFirst(views.stream().map(RecentView::parts));
    }

    /** Combines {@link RecentView#since} of all views. */
    RecentView.Arrivals since(long moment) {
        List<RecentView.Arrivals> arrivals =
                views.stream()
                        .map(view -> view.since(moment))
                        .filter(some -> !some.parts().isEmpty())
                        .toList();
        return new RecentView.Arrivals(
                newestFirst(arrivals.stream().map(RecentView.Arrivals::parts)),
                id -> arrivals.stream().anyMatch(some -> some.traces().test(id)));
    }

    private static List<RecentPart> newestFirst(Stream<List<RecentPart>> parts) {
        return parts.flatMap(List::stream)
                .sorted(Comparator.comparingLong(RecentPart::endNanos).reversed())
                .toList();
    }

    @Override
    public void close() {
        views.forEach(RecentView::close);
    }
}
