package io.tempo.livestore;

import static io.tempo.livestore.LiveStoreKit.TENANT;

import static org.assertj.core.api.Assertions.assertThat;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.load.LoadShape;
import io.tempo.core.testing.Eventually;
import io.tempo.livestore.wal.WalFile;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;

/** When requests wait for the two writers of blocks. */
final class WriterBacklogTest {

    private static final Duration FOR_EVER = Duration.ofDays(1);

    private final LiveMemory memory = new LiveMemory(64 << 20);
    private LiveTenant tenant;

    @BeforeEach
    void start(@TempDir Path directory) {
        LiveStoreKit kit = new LiveStoreKit(directory);
        LiveContext context =
                new LiveContext(
                        kit.settings(50 << 20, 0, 8 << 20),
                        kit.policy,
                        kit.clock,
                        new LiveStoreMetrics(new SimpleMeterRegistry()),
                        memory);
        FinishedLogCleaner finished = new FinishedLogCleaner(WalFile::create);
        tenant =
                new LiveTenant(
                        context,
                        TENANT,
                        new LocalSegmentLog.Files(
                                WalFile::create,
                                directory,
                                TENANT,
                                finished,
                                new RequestFingerprintFiles(directory, kit.clock)));
    }

    @AfterEach
    void closeLogs() throws IOException {
        for (SegmentLog log : tenant.logs()) {
            log.close();
        }
    }

    /** Fills so many segments, and gives the first. */
    private Segment fill(int segments) throws Exception {
        LoadShape shape = new LoadShape(1);
        for (int i = 0; tenant.cutSegments().size() < segments; i++) {
            tenant.push(LiveStoreKit.batch(shape.request(i, 1_777_636_800_000_000_000L)), 0);
            if (tenant.headMemoryBytes() > 1 << 20) {
                tenant.cut(Segment.CutReason.IMMEDIATE);
            }
        }
        return tenant.cutSegments().getFirst();
    }

    private Thread request(Duration patience) {
        // Other tenants leave little memory.
        memory.add((52 << 20) - memory.used());
        return Thread.ofPlatform().daemon().start(() -> tenant.awaitWriters(patience));
    }

    private static void assertGoesOn(Thread request) throws InterruptedException {
        assertThat(request.join(LiveStoreKit.LONG)).as("the request has gone on").isTrue();
    }

    @Test
    void aRequestWaitsUntilNoSegmentQueuesForAWriter() throws Exception {
        Segment first = fill(3);
        tenant.beginCompletion(first);
        tenant.beginCompletion(tenant.cutSegments().get(1));
        Thread request = request(FOR_EVER);
        Eventually.value("it waits", request::getState, Thread.State.TIMED_WAITING::equals);
        first.log.close();
        tenant.completed(first, null);
        tenant.endCompletion(first);
        assertGoesOn(request);
    }

    @Test
    void noneWaitsWhileEachSegmentCanHaveAWriter() throws Exception {
        tenant.beginCompletion(fill(2));
        assertGoesOn(request(FOR_EVER));
    }

    @Test
    void noneWaitsWhileNothingIsBeingWritten() throws Exception {
        fill(3);
        assertGoesOn(request(FOR_EVER));
    }

    @Test
    void aWriterThatHangsOnlyDelaysARequest() throws Exception {
        tenant.beginCompletion(fill(3));
        assertGoesOn(request(Duration.ofMillis(1)));
    }

    @Test
    void noneWaitsWhileThereIsMemory() throws Exception {
        tenant.beginCompletion(fill(3));
        assertThat(tenant.isAheadOfWriters()).isTrue();

        assertGoesOn(Thread.ofPlatform().daemon().start(() -> tenant.awaitWriters(FOR_EVER)));
    }
}
