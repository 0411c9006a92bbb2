package io.tempo.integration.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.Eventually;
import io.tempo.integration.TestTempo;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;

class SchedulerReadinessTest {

    @Test
    void theWorkerOfAStandbyIsReadyAndSaysThatItWaits(@TempDir Path folder) throws Exception {
        try (TestTempo monolith = TestTempo.start(folder)) {
            Eventually.until(
                    "the monolith has the lease",
                    () ->
                            monolith.get("/metrics")
                                    .body()
                                    .contains("\ntempo_backend_scheduler_active 1"));
            try (TestTempo standby = TestTempo.start(folder, "target: backend-scheduler");
                    TestTempo worker =
                            TestTempo.start(
                                    folder,
                                    "target: backend-worker",
                                    "backend_worker: {backend_scheduler_addr: 'localhost:%d'}"
                                            .formatted(standby.grpcPort()))) {
                Eventually.passes(
                        "the worker waits",
                        () ->
                                assertThat(worker.get("/ready").body())
                                        .startsWith("ready\nwaiting for jobs"));
            }
        }
    }

    @Test
    void aSchedulerThatCannotTakeItsLeaseIsNotReady(@TempDir Path folder) throws Exception {
        Path blocks = Files.createDirectories(folder.resolve("blocks"));
        Files.writeString(blocks.resolve("backend-scheduler.json"), "not JSON");
        try (TestTempo tempo = TestTempo.start(folder, "target: backend-scheduler")) {
            Eventually.passes(
                    "the reason is on /ready",
                    () -> assertThat(tempo.get("/ready").body()).contains("cannot use its lease"));
            assertThat(tempo.get("/ready").statusCode()).isEqualTo(503);
        }
    }
}
