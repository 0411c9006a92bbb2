package io.tempo.querier.frontend.queue;

import static io.tempo.core.memory.QueryAccount.SHORT_NANOS;

import java.util.ArrayList;
import java.util.Collections;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/**
 * Decides which query supplies the next job. Tenants take turns. Within a tenant, queries whose
 * jobs have used little time come first, and ties go to the oldest. So a short query never waits
 * for a long one, and a dashboard's long queries finish one after another instead of all at the
 * end. Periodically the longest-waiting query gets a turn, to prevent starvation. Not thread-safe.
 */
final class FairQueryScheduler {

    /** One turn in this many goes to the query that has waited longest. */
    private static final int PATIENCE = 8;

    /** The queries of each tenant; the tenant that is next comes first. */
    private final Map<String, Queries> tenants = new LinkedHashMap<>();

    /** One tenant's queries, in order of arrival. */
    private static final class Queries {
        final List<Turn> all = new ArrayList<>();
        int turns;

        List<Turn> inOrder() {
            List<Turn> order = new ArrayList<>(all);
            order.sort(Comparator.comparingInt(Turn::length));
            if (turns % PATIENCE == PATIENCE - 1) {
                Turn patient = Collections.min(order, Comparator.comparingInt(q -> q.lastTurn));
                order.remove(patient);
                order.addFirst(patient);
            }
            return order;
        }
    }

    /** The time that the jobs of one query have taken, in all its rounds. */
    static final class Usage {
        private long nanos;
        private int runningJobs;
    }

    /** One round of a query, which may have jobs to hand out. */
    static final class Turn {
        private final String tenant;
        private final JobQueue.Source source;
        private final Usage usage;
        private int lastTurn;

        private Turn(String tenant, JobQueue.Source source, Usage usage, int turn) {
            this.tenant = tenant;
            this.usage = usage;
            this.source = source;
            this.lastTurn = turn;
        }

        String tenant() {
            return tenant;
        }

        JobQueue.Source source() {
            return source;
        }

        /** Whether its query has no job under way. */
        boolean isIdle() {
            return usage.runningJobs == 0;
        }

        /**
         * Returns the query's length class: 0 up to half a second, 1 up to half a minute, and so
         * on.
         */
        private int length() {
            int bits = Long.SIZE - Long.numberOfLeadingZeros(usage.nanos / SHORT_NANOS);
            return (bits + 5) / 6;
        }
    }

    void add(String tenant, JobQueue.Source source, Usage usage) {
        Queries queries = tenants.computeIfAbsent(tenant, name -> new Queries());
        queries.all.add(new Turn(tenant, source, usage, queries.turns));
    }

    void remove(String tenant, JobQueue.Source source) {
        Queries queries = tenants.get(tenant);
        if (queries != null
                && queries.all.removeIf(query -> query.source.equals(source))
                && queries.all.isEmpty()) {
            tenants.remove(tenant);
        }
    }

    /** All queries, in the order in which to ask them until one has a job. */
    List<Turn> inOrder() {
        List<Turn> turns = new ArrayList<>();
        tenants.values().forEach(queries -> turns.addAll(queries.inOrder()));
        return turns;
    }

    /** Moves a query's tenant to the end, after the query has supplied a job. */
    void taken(Turn turn) {
        turn.usage.runningJobs++;
        Queries queries = tenants.remove(turn.tenant);
        if (queries == null) {
            return; // its last query has ended meanwhile
        }
        tenants.put(turn.tenant, queries);
        turn.lastTurn = ++queries.turns;
    }

    /** Accounts for a job that has finished or failed. */
    void ended(Turn turn, long nanos) {
        turn.usage.nanos += nanos;
        turn.usage.runningJobs--;
    }

    boolean isEmpty() {
        return tenants.isEmpty();
    }
}
