package io.tempo.querier.api;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.config.OverrideLimits;
import io.tempo.core.model.TraceId;
import io.tempo.core.storage.pins.PinStore;
import io.tempo.core.testing.FaultyObjectStore;
import io.tempo.querier.TestQueriers;
import io.tempo.querier.api.pins.PinPolicy;
import io.tempo.querier.api.pins.TracePinner;
import io.tempo.querier.frontend.FrontendKit;
import io.tempo.querier.frontend.LargeTraces;
import io.tempo.querier.frontend.context.Caller;
import io.tempo.querier.frontend.queue.LocalWorkers;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

final class PinningTest {

    private static final TraceId TRACE = LargeTraces.id(0);

    private final List<String> written = new ArrayList<>();
    private final List<String> listed = new ArrayList<>();
    private FrontendKit kit;
    private LocalWorkers workers;
    private TracePinner pinning;
    private Optional<String> redactions = Optional.of("");
    private Runnable duringLookup = () -> {};

    @BeforeEach
    void start() throws IOException {
        kit = new FrontendKit();
        LargeTraces.storeHalves(kit, 2, 4);
        workers = new LocalWorkers(kit.queue, TestQueriers.of(kit.store), 2, 2, 0);
        FaultyObjectStore objects = new FaultyObjectStore(kit.objects);
        objects.failWhen((operation, key) -> {
            if (operation.equals("put")) {
                written.add(key);
            } else if (operation.equals("list")) {
                listed.add(key);
            }
        });
        pinning =
                new TracePinner(
                        kit.frontend,
                        (_, _) -> {
                            duringLookup.run();
                            return FrontendKit.query();
                        },
                        Clock.systemUTC(),
                        new PinStore(objects),
                        new PinPolicy(
                                _ -> new OverrideLimits.Pins(4, 1 << 20, false),
                                (_, _, _) -> redactions));
    }

    @AfterEach
    void stop() {
        kit.queue.close();
        workers.close();
    }

    private void pin(TraceId trace) throws Exception {
        Caller caller =
                new Caller(FrontendKit.query().tenants(), () -> false, new CompletableFuture<>());
        pinning.pin(caller, trace, "", "ada");
    }

    @Test
    void aTraceThatIsRedactedDuringItsLookupIsNeverWritten() {
        duringLookup = () -> redactions = Optional.empty();

        assertThatThrownBy(() -> pin(TRACE)).hasMessageContaining("redaction");
        assertThat(written).isEmpty();
    }

    @Test
    void aRefusalNamesATraceWithSeveralPinsOnce() throws Exception {
        for (int i = 0; i < 3; i++) {
            pin(TRACE);
        }
        pin(LargeTraces.id(1));

        assertThatThrownBy(() -> pin(TRACE))
                .message()
                .containsOnlyOnce(TRACE.toHex())
                .containsSubsequence(TRACE.toHex(), LargeTraces.id(1).toHex());
    }

    @Test
    void aPinListsItsTenantOnce() throws Exception {
        pin(TRACE);

        assertThat(listed).filteredOn(folder -> !folder.contains(TRACE.toHex())).hasSize(1);
    }

    @Test
    void roomThatAnotherProcessHasMadeIsUsedAtOnce() throws Exception {
        for (int i = 0; i < 4; i++) {
            pin(TRACE);
        }
        written.clear();
        assertThatThrownBy(() -> pin(TRACE)).hasMessageContaining("limit of 4 pins");
        assertThat(written).isEmpty();

        PinStore other = new PinStore(kit.objects);
        other.delete(other.list().getFirst());
        pin(TRACE);

        assertThat(other.list()).hasSize(4);
    }
}
