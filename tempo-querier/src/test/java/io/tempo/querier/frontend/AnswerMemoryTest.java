package io.tempo.querier.frontend;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.model.TenantId;
import io.tempo.core.server.MemoryBudget;

import org.junit.jupiter.api.Test;

class AnswerMemoryTest {

    private final AnswerMemory memory = new AnswerMemory(new MemoryBudget(1600));

    private long takeAll(String tenant) {
        long taken = 0;
        while (memory.tryAcquire(tenant, 1)) {
            taken++;
        }
        return taken;
    }

    @Test
    void greedyTenantsLeaveRoomForOthers() {
        assertThat(takeAll("a")).isEqualTo(1200);
        assertThat(takeAll("b")).isEqualTo(300);
        assertThat(memory.tryAcquire("c", 50)).isTrue();

        memory.release("a", 1200);
        memory.release("b", 300);
        memory.release("c", 50);
        assertThat(takeAll("b")).isEqualTo(1200);
    }

    @Test
    void withoutMultitenancyAllMemoryIsUsed() {
        assertThat(takeAll(TenantId.SINGLE_TENANT.value())).isEqualTo(1600);
    }
}
