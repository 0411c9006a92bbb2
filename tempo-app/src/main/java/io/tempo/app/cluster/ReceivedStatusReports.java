package io.tempo.app.cluster;

import io.tempo.app.cluster.InstanceStatus.State;
import io.tempo.app.clusterpb.InstanceReport;
import io.tempo.core.config.Target;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.OptionalLong;
import java.util.function.Predicate;

/**
 * Stores the last status report of each instance. Times are seconds of the receiver's monotonic
 * clock. Thread-safe.
 */
public final class ReceivedStatusReports {

    static final int MAX_INSTANCES = 1000;

    private static final long LOST_SECONDS = 20;
    private static final long RETENTION_SECONDS = 15 * 60;
    private static final long STABLE_SECONDS = 120;
    private static final int REPEATED_CRASHES = 3;

    private record Key(Target target, String name, int port) {
        boolean names(InstanceStatus one) {
            return one.target() == target && one.name().equals(name);
        }
    }

    private static final class Entry {
        InstanceReport report;
        long first;
        long last;

        /**
         * The number of the component's instances when this one stopped reporting; 0 until it is
         * lost.
         */
        long formerCount;

        boolean isReplaced;

        /**
         * The crashes since the instance last ran for {@link #STABLE_SECONDS}, or stopped
         * gracefully.
         */
        int crashes;

        State state(long now) {
            if (report.getStopped()) {
                return State.STOPPED;
            }
            return now - last > LOST_SECONDS ? State.LOST : State.REPORTING;
        }

        /**
         * Returns whether the instance was running at a time. Instances that fail together send
         * their last reports up to an interval apart.
         */
        boolean ranAt(long time) {
            long slack = report.getStopped() ? -1 : StatusReportBuilder.INTERVAL.toSeconds() + 1;
            return first <= time && time <= last + slack;
        }
    }

    private final List<ComponentDescription> components;
    private final Map<Key, Entry> entries = new HashMap<>();
    private final Map<Target, Long> lastReports = new EnumMap<>(Target.class);
    private long overLimitUntil = Long.MIN_VALUE;

    /** Creates the empty list of a query-frontend or a monolithic server. */
    public ReceivedStatusReports(Target receiver) {
        components = ComponentDescription.deployedWith(receiver);
    }

    /** Stores a report; returns false if its target is not part of this deployment mode. */
    public synchronized boolean add(InstanceReport report, long now) {
        for (ComponentDescription component : components) {
            if (component.target().text().equals(report.getTarget())) {
                put(
                        new Key(component.target(), report.getInstance(), report.getHttpPort()),
                        report,
                        now);
                return true;
            }
        }
        return false;
    }

    private void put(Key key, InstanceReport report, long now) {
        lastReports.put(key.target, now);
        Entry before = entries.get(key);
        if (before == null
                && entries.size() == MAX_INSTANCES
                && !entries.values().removeIf(one -> one.isReplaced || one.report.getStopped())) {
            overLimitUntil = now + LOST_SECONDS;
            return;
        }
        Entry entry = new Entry();
        entry.report = report;
        entry.first = before == null || before.state(now) != State.REPORTING ? now : before.first;
        entry.last = now;
        if (before != null
                && !before.report.getStopped()
                && report.getUptimeSeconds() < STABLE_SECONDS) {
            boolean isNewProcess = now - report.getUptimeSeconds() > before.last;
            entry.crashes = before.crashes + (isNewProcess ? 1 : 0);
        }
        entries.put(key, entry);
    }

    /**
     * Forgets old instances, and notes which lost ones are replaced. Call it periodically, or a
     * later scale-down would make them count as lost again.
     */
    public synchronized void expire(long now) {
        entries.values().removeIf(entry -> now - entry.last > RETENTION_SECONDS);
        entries.forEach((key, entry) -> {
            if (entry.state(now) != State.LOST || entry.isReplaced) {
                return;
            }
            if (entry.formerCount == 0) {
                entry.formerCount = count(key.target, other -> other.ranAt(entry.last));
            }
            entry.isReplaced =
                    count(key.target, other -> other.state(now) == State.REPORTING)
                            >= entry.formerCount;
        });
    }

    private long count(Target target, Predicate<Entry> test) {
        return entries.entrySet().stream()
                .filter(one -> one.getKey().target == target && test.test(one.getValue()))
                .count();
    }

    /**
     * Returns a snapshot of all instances.
     *
     * @param unreported the result of {@link UnreportedInstances#find}
     */
    synchronized ClusterView view(long now, List<InstanceStatus> unreported) {
        expire(now);
        List<InstanceStatus> all = new ArrayList<>(unreported);
        List<InstanceStatus> crashing = new ArrayList<>();
        entries.forEach((key, entry) -> {
            State state = entry.state(now);
            // The instance's report may have arrived during the probe. Only queriers can share a
            // name.
            if (state == State.REPORTING && key.target != Target.QUERIER) {
                unreported.stream().filter(key::names).forEach(all::remove);
            }
            if (state == State.REPORTING || !(entry.isReplaced || hasSuccessor(key, unreported))) {
                all.add(
                        new InstanceStatus(
                                key.target,
                                state,
                                entry.report,
                                now - entry.last,
                                OptionalLong.empty()));
                if (state == State.REPORTING && entry.crashes >= REPEATED_CRASHES) {
                    crashing.add(all.getLast());
                }
            }
        });
        all.sort(
                Comparator.comparing(InstanceStatus::target)
                        .thenComparing(InstanceStatus::name)
                        .thenComparingInt(one -> one.report().getHttpPort()));
        Map<Target, Long> silence = new EnumMap<>(Target.class);
        lastReports.forEach((target, last) -> silence.put(target, now - last));
        return new ClusterView(components, all, crashing, silence, now < overLimitUntil);
    }

    /**
     * Returns whether a non-reporting instance now has this instance's name, as after a downgrade.
     */
    private static boolean hasSuccessor(Key key, List<InstanceStatus> unreported) {
        return unreported.stream().anyMatch(key::names);
    }
}
