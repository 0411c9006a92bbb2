package io.tempo.querier.frontend.queue;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;

class FairQuerySchedulerTest {

    private final FairQueryScheduler turns = new FairQueryScheduler();
    private final List<Query> ended = new ArrayList<>();

    /** A query with a number of jobs. */
    private static final class Query implements JobQueue.Source {
        private final String tenant;
        private int left;

        private Query(String tenant, int jobs) {
            this.tenant = tenant;
            this.left = jobs;
        }

        @Override
        public JobQueue.Offer next(JobQueue.Room room) {
            throw new UnsupportedOperationException();
        }
    }

    private Query add(String tenant, int jobs) {
        return add(tenant, jobs, new FairQueryScheduler.Usage());
    }

    private Query add(String tenant, int jobs, FairQueryScheduler.Usage usage) {
        Query query = new Query(tenant, jobs);
        turns.add(tenant, query, usage);
        return query;
    }

    /** Does a job of the query that is next, for 100 ms. */
    private Query take() {
        FairQueryScheduler.Turn turn = turns.inOrder().getFirst();
        turns.taken(turn);
        turns.ended(turn, 100_000_000);
        Query query = (Query) turn.source();
        if (--query.left == 0) {
            turns.remove(query.tenant, query);
            ended.add(query);
        }
        return query;
    }

    @Test
    void queriesOfEqualLengthEndOneAfterTheOther() {
        List<Query> dashboard = new ArrayList<>();
        for (int i = 0; i < 10; i++) {
            dashboard.add(add("a", 40));
        }
        for (int job = 0; job < 200; job++) {
            take();
        }
        assertThat(ended).as("those that ended after half of the work").hasSizeGreaterThan(2);
        while (!turns.isEmpty()) {
            take();
        }
        assertThat(ended).containsExactlyInAnyOrderElementsOf(dashboard);
    }

    @Test
    void aShortQueryWaitsForNoLongOne() {
        add("a", 10_000);
        for (int job = 0; job < 100; job++) {
            take();
        }
        Query brief = add("a", 5);
        for (int job = 0; job < 7; job++) {
            take();
        }
        assertThat(ended).containsExactly(brief);
    }

    @Test
    void furtherRoundOfLongQueryWaitsForShortQuery() {
        FairQueryScheduler.Usage usage = new FairQueryScheduler.Usage();
        add("a", 16, usage);
        while (!turns.isEmpty()) {
            take();
        }
        add("a", 16, usage);
        Query brief = add("a", 1);

        assertThat(take()).isSameAs(brief);
    }

    @Test
    void aLongQueryGoesOnBesideShortOnes() {
        Query patient = add("a", 1_000);
        for (int job = 0; job < 50; job++) {
            take();
        }
        for (int i = 0; i < 100; i++) {
            add("a", 2);
            take();
            take();
        }
        assertThat(patient.left).isLessThan(1_000 - 50 - 5);
    }

    @Test
    void tenantsTakeTurns() {
        add("a", 100);
        add("a", 100);
        add("b", 100);
        List<String> order = new ArrayList<>();
        for (int job = 0; job < 6; job++) {
            order.add(take().tenant);
        }
        assertThat(order).containsExactly("a", "b", "a", "b", "a", "b");
    }
}
