package io.tempo.core.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.Eventually;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;

class ConcurrencyBudgetTest {

    private final ConcurrencyBudget budget = new ConcurrencyBudget(1000, 3);

    private FutureTask<ConcurrencyBudget.Grant> waitingFor(long bytes) {
        FutureTask<ConcurrencyBudget.Grant> grant = new FutureTask<>(() -> budget.acquire(bytes));
        Thread thread = Thread.ofPlatform().daemon().start(grant);
        Eventually.until("it waits", () -> thread.getState() == Thread.State.WAITING);
        return grant;
    }

    @Test
    void smallTasksGetEqualSharesUpToTheirNumber() throws Exception {
        List<ConcurrencyBudget.Grant> grants = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            grants.add(budget.acquire(i));
        }
        assertThat(grants).allMatch(grant -> grant.bytes() == 333);
        FutureTask<ConcurrencyBudget.Grant> fourth = waitingFor(0);
        grants.getFirst().close();
        assertThat(fourth.get().bytes()).isEqualTo(333);
    }

    @Test
    void aHugeTaskRunsAloneAndIsNotOvertaken() throws Exception {
        ConcurrencyBudget.Grant first = budget.acquire(0);
        FutureTask<ConcurrencyBudget.Grant> huge = waitingFor(5000);
        FutureTask<ConcurrencyBudget.Grant> later = waitingFor(400);
        first.close();
        assertThat(huge.get().bytes()).isEqualTo(1000);
        assertThat(later).isNotDone();
        huge.get().close();
        assertThat(later.get().bytes()).isEqualTo(400);
    }

    @Test
    void parallelismFollowsMemoryAndProcessors() {
        assertThat(ConcurrencyBudget.parallelism(10, 100)).isEqualTo(1);
        assertThat(ConcurrencyBudget.parallelism(199, 100)).isEqualTo(1);
        assertThat(ConcurrencyBudget.parallelism(Long.MAX_VALUE, 100))
                .isEqualTo(Runtime.getRuntime().availableProcessors());
    }
}
