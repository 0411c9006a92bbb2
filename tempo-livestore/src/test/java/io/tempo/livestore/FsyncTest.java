package io.tempo.livestore;

import static io.tempo.livestore.LiveStoreKit.LONG;
import static io.tempo.livestore.LiveStoreKit.keys;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.ingest.IngestBackpressureException;
import io.tempo.core.ingest.PushResult;
import io.tempo.core.model.TenantId;
import io.tempo.core.testing.Eventually;
import io.tempo.livestore.wal.WalFile;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.FutureTask;
import java.util.concurrent.Semaphore;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;

/** Requests that wait for the disk. Each fsync of the kit's tenant ends when the test allows it. */
@Timeout(value = 300, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
final class FsyncTest {

    private static final TenantId OTHER = new TenantId("other");

    private final Semaphore disk = new Semaphore(0);
    private final AtomicInteger begunSyncs = new AtomicInteger();
    private final AtomicBoolean failsOnce = new AtomicBoolean();
    private final List<byte[]> sent = new ArrayList<>();
    private LiveStoreKit kit;

    @BeforeEach
    void start(@TempDir Path directory) throws IOException {
        kit = new LiveStoreKit(directory);
        kit.settings = kit.settings(1 << 20, 64 << 20, 64 << 20, Duration.ZERO);
        kit.walFiles =
                path ->
                        path.getFileName().toString().contains(OTHER.value())
                                ? WalFile.create(path)
                                : new SlowFile(WalFile.create(path));
        kit.start();
    }

    @AfterEach
    void stop() {
        disk.release(1000);
        kit.close();
    }

    @Test
    void hangingFsyncHoldsUpNoQueryAndNoOtherTenant() throws Exception {
        Future<PushResult> waiting = send();
        awaitSyncs(1);

        byte[] other = Requests.trace(100, 1000, 3, kit.clock.instant());
        assertThat(kit.store.push(OTHER, LiveStoreKit.batch(other)).refusedSpans()).isZero();
        assertThat(kit.recent().keySet()).isEqualTo(keys(sent.getFirst()));
        kit.store.sweep();
        assertThat(waiting).isNotDone();

        disk.release();
        assertThat(waiting).succeedsWithin(LONG);
    }

    @Test
    void requestsThatArriveDuringAnFsyncShareTheNextOne() throws Exception {
        Future<PushResult> first = send();
        awaitSyncs(1);
        List<Future<PushResult>> later = List.of(send(), send(), send());

        disk.release();
        assertThat(first).succeedsWithin(LONG);
        awaitSyncs(2);
        assertThat(later).noneMatch(Future::isDone);

        Future<PushResult> last = send();
        disk.release();
        later.forEach(request -> assertThat(request).succeedsWithin(LONG));
        awaitSyncs(3);
        assertThat(last).isNotDone();
    }

    /** Linux drops the pages that it could not write, and reports that to one caller only. */
    @Test
    void failedFsyncRefusesAllRequestsThatWaitForTheLog() throws Exception {
        Future<PushResult> first = send();
        awaitSyncs(1);
        Future<PushResult> second = send();

        failsOnce.set(true);
        disk.release(1000);

        for (Future<PushResult> request : List.of(first, second)) {
            assertThat(request)
                    .failsWithin(LONG)
                    .withThrowableOfType(ExecutionException.class)
                    .withCauseInstanceOf(IngestBackpressureException.class);
        }
        assertThat(send()).succeedsWithin(LONG);
    }

    /** Begins a request, and returns when its spans are in the log. */
    private Future<PushResult> send() {
        byte[] request =
                Requests.trace(sent.size() + 1, 10 * sent.size() + 1, 3, kit.clock.instant());
        sent.add(request);
        FutureTask<PushResult> push = new FutureTask<>(() -> kit.push(request));
        Thread.startVirtualThread(push);
        Eventually.passes(
                "the spans are found",
                () -> assertThat(kit.recent().keySet()).containsAll(keys(request)));
        return push;
    }

    private void awaitSyncs(int count) {
        Eventually.passes("an fsync has begun", () -> assertThat(begunSyncs).hasValue(count));
    }

    private final class SlowFile implements WalFile {
        private final WalFile file;

        SlowFile(WalFile file) {
            this.file = file;
        }

        @Override
        public void write(long position, byte[] bytes, int offset, int length) throws IOException {
            file.write(position, bytes, offset, length);
        }

        @Override
        public void truncate(long length) throws IOException {
            file.truncate(length);
        }

        @Override
        public void sync() throws IOException {
            begunSyncs.incrementAndGet();
            disk.acquireUninterruptibly();
            if (failsOnce.getAndSet(false)) {
                throw new IOException("Input/output error");
            }
            file.sync();
        }

        @Override
        public void close() throws IOException {
            file.close();
        }
    }
}
