package io.tempo.app.peers;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.backend.scheduler.BackendScheduler;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.lease.Lease;
import io.tempo.core.storage.lease.SharedState;
import io.tempo.core.testing.MemoryObjectStore;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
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
    void inAFolderOnlyAHolderWithTheLockCounts(@TempDir Path folder) throws IOException {
        LocalObjectStore local = new LocalObjectStore(folder);
        SharedState state =
                new SharedState(local, BackendScheduler.STATE, "first", Clock.systemUTC());
        byte[] whileHeld;
        try (Lease _ = state.tryAcquire().orElseThrow()) {
            assertThat(SecondWriterCheck.warning(local, "second", seen)).isPresent();
            whileHeld = local.get(BackendScheduler.STATE);
        }
        // What a killed process leaves: its name, but no lock.
        local.put(BackendScheduler.STATE, whileHeld);

        assertThat(SecondWriterCheck.warning(local, "second", seen)).isEmpty();
        state.tryAcquire().orElseThrow().close();
    }

    @Test
    void membersInTheStoreAreReported() throws IOException {
        store.put("@peers/members/" + UUID.randomUUID() + ".json", new byte[1]);

        assertThat(SecondWriterCheck.warning(store, "alone", seen).orElseThrow())
                .contains("peers.enabled");
    }
}
