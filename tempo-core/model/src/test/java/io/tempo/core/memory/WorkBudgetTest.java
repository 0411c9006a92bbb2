package io.tempo.core.memory;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.Eventually;

import org.junit.jupiter.api.Test;

import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.FutureTask;

class WorkBudgetTest {

    private final WorkBudget budget = new WorkBudget(1000, 3);

    private FutureTask<WorkBudget.Grant> waitingFor(long bytes) {
        FutureTask<WorkBudget.Grant> grant = new FutureTask<>(() -> budget.acquire(bytes));
        Thread thread = Thread.ofPlatform().daemon().start(grant);
        Eventually.until("it waits", () -> thread.getState() == Thread.State.WAITING);
        return grant;
    }

    @Test
    void smallTasksGetEqualSharesUpToTheirNumber() throws Exception {
        List<WorkBudget.Grant> grants = new ArrayList<>();
        for (int i = 0; i < 3; i++) {
            grants.add(budget.acquire(i));
        }
        assertThat(grants).allMatch(grant -> grant.bytes() == 333);
        FutureTask<WorkBudget.Grant> fourth = waitingFor(0);
        grants.getFirst().close();
        assertThat(fourth.get().bytes()).isEqualTo(333);
    }

    @Test
    void aHugeTaskRunsAloneAndIsNotOvertaken() throws Exception {
        WorkBudget.Grant first = budget.acquire(0);
        FutureTask<WorkBudget.Grant> huge = waitingFor(5000);
        FutureTask<WorkBudget.Grant> later = waitingFor(400);
        first.close();
        assertThat(huge.get().bytes()).isEqualTo(1000);
        assertThat(later).isNotDone();
        huge.get().close();
        assertThat(later.get().bytes()).isEqualTo(400);
    }

    @Test
    void parallelismFollowsMemoryAndProcessors() {
        assertThat(WorkBudget.parallelism(10, 100)).isEqualTo(1);
        assertThat(WorkBudget.parallelism(199, 100)).isEqualTo(1);
        assertThat(WorkBudget.parallelism(Long.MAX_VALUE, 100))
                .isEqualTo(Runtime.getRuntime().availableProcessors());
    }
}
