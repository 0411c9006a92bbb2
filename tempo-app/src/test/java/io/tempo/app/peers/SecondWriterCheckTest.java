package io.tempo.app.peers;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.backend.scheduler.BackendScheduler;
import io.tempo.core.storage.lease.Lease;
import io.tempo.core.storage.lease.SharedState;
import io.tempo.core.testing.MemoryObjectStore;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Clock;
import java.util.Optional;
import java.util.UUID;

class SecondWriterCheckTest {
    private final MemoryObjectStore store = new MemoryObjectStore();
    private Optional<SharedState.Holder> seen = Optional.empty();

    @Test
    void anotherHolderOfTheLeaseIsNamedWithTheKey() throws IOException {
        assertThat(SecondWriterCheck.warning(store, "second", seen)).isEmpty();
        SharedState state =
                new SharedState(store, BackendScheduler.STATE, "first", Clock.systemUTC());
        try (Lease lease = state.tryAcquire().orElseThrow()) {
            seen = SecondWriterCheck.holder(store, "second");
            assertThat(SecondWriterCheck.warning(store, "second", seen))
                    .as("it may have ended")
                    .isEmpty();
            lease.renew();
            assertThat(SecondWriterCheck.warning(store, "first", seen)).isEmpty();
            assertThat(SecondWriterCheck.warning(store, "second", seen).orElseThrow())
                    .contains("(first)", "peers.enabled");
        }
        assertThat(SecondWriterCheck.warning(store, "second", seen)).isEmpty();
    }

    @Test
    void membersInTheStoreAreReported() throws IOException {
        store.put("@peers/members/" + UUID.randomUUID() + ".json", new byte[1]);

        assertThat(SecondWriterCheck.warning(store, "alone", seen).orElseThrow())
                .contains("peers.enabled");
    }
}
