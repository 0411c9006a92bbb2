package io.tempo.app.peers;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.backend.scheduler.BackendScheduler;
import io.tempo.core.storage.lease.Lease;
import io.tempo.core.storage.lease.SharedState;
import io.tempo.core.testing.MemoryObjectStore;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Clock;
import java.util.UUID;

class SecondWriterCheckTest {
    private final MemoryObjectStore store = new MemoryObjectStore();

    @Test
    void anotherHolderOfTheLeaseIsNamedWithTheKey() throws IOException {
        assertThat(SecondWriterCheck.warning(store, "second")).isEmpty();
        SharedState state =
                new SharedState(store, BackendScheduler.STATE, "first", Clock.systemUTC());
        try (Lease _ = state.tryAcquire().orElseThrow()) {
            assertThat(SecondWriterCheck.warning(store, "first")).isEmpty();
            assertThat(SecondWriterCheck.warning(store, "second").orElseThrow())
                    .contains("(first)", "peers.enabled");
        }
        assertThat(SecondWriterCheck.warning(store, "second")).isEmpty();
    }

    @Test
    void membersInTheStoreAreReported() throws IOException {
        store.put("@peers/members/" + UUID.randomUUID() + ".json", new byte[1]);

        assertThat(SecondWriterCheck.warning(store, "alone").orElseThrow())
                .contains("peers.enabled");
    }
}
