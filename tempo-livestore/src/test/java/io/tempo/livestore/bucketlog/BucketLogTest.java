package io.tempo.livestore.bucketlog;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatNoException;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FaultyObjectStore;
import io.tempo.core.testing.MemoryObjectStore;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Random;
import java.util.UUID;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.atomic.AtomicInteger;

/** The log in the bucket, without a live store. */
class BucketLogTest {
    private final MemoryObjectStore bucket = new MemoryObjectStore();
    private final FaultyObjectStore store = new FaultyObjectStore(bucket);
    private final UUID id = UUID.randomUUID();
    private final Random random = new Random(1);
    @TempDir private Path folder;

    private BucketLog log(Duration interval) {
        return log(new LogWriteScheduling(interval, Duration.ZERO, Runnable::run, 4));
    }

    private BucketLog log(LogWriteScheduling pacing) {
        return new BucketLog(store, id, pacing, new SimpleMeterRegistry());
    }

    private LogRecord record(int bytes) {
        return new LogRecord(
                new TenantId("t".repeat(random.nextInt(1, TenantId.MAX_LENGTH + 1))),
                new UUID(random.nextLong(), random.nextLong()),
                (byte) random.nextInt(),
                bytes(random.nextInt(20)),
                bytes(bytes));
    }

    private ByteBuffer bytes(int length) {
        byte[] bytes = new byte[length];
        random.nextBytes(bytes);
        return ByteBuffer.wrap(bytes);
    }

    private List<LogRecord> recover() throws IOException {
        List<SealedLog.Place> places = new ArrayList<>();
        assertThat(
                        SealedLog.seal(bucket, id)
                                .read(folder, false, 2, (_, place) -> places.add(place)))
                .isEmpty();
        List<LogRecord> records = new ArrayList<>();
        for (SealedLog.Place place : places) {
            records.add(place.read());
        }
        return records;
    }

    @Test
    void recordsOfAllTenantsShareAnObjectAndAreReadBack() throws IOException {
        BucketLog log = log(Duration.ZERO);
        List<LogRecord> records = random.ints(200, 0, 500).mapToObj(this::record).toList();
        records.forEach(log::append);
        log.sync();

        assertThat(bucket.list("")).hasSize(1);
        assertThat(recover()).isEqualTo(records);
    }

    @Test
    void aCompressedObjectIsSmallerAndIsReadBackTwice() throws IOException {
        BucketLog log = log(Duration.ZERO);
        List<LogRecord> records = new ArrayList<>(Collections.nCopies(100, record(1000)));
        random.ints(20, 0, 100).mapToObj(this::record).forEach(records::add);
        records.forEach(log::append);
        log.sync();

        assertThat(bucket.list("")).singleElement().matches(object -> object.size() < 10_000);
        assertThat(recover()).isEqualTo(records);
        assertThat(recover()).isEqualTo(records);
    }

    /** Makes the next writes hang until the latch opens. */
    private CountDownLatch hang(int writes) {
        CountDownLatch end = new CountDownLatch(1);
        AtomicInteger left = new AtomicInteger(writes);
        store.failWhen((operation, _) -> {
            if (operation.equals("putIf") && left.getAndDecrement() > 0) {
                Eventually.until("the write may go on", () -> end.getCount() == 0);
            }
        });
        return end;
    }

    private static LogWriteScheduling stallingAfter(Duration stall) {
        return new LogWriteScheduling(Duration.ZERO, stall, Thread::startVirtualThread, 4);
    }

    @Test
    void aHangingWriteIsHedgedAndItsLateObjectIsDeleted() throws IOException {
        BucketLog log = log(stallingAfter(Duration.ofMillis(100)));
        CountDownLatch end = hang(1);
        LogRecord record = record(10);
        log.append(record);
        Eventually.passes(
                "a second attempt succeeds", () -> assertThatNoException().isThrownBy(log::sync));

        log.release(List.of(record.segment()));
        Eventually.passes(
                "the log is trimmed", () -> assertThatNoException().isThrownBy(log::trim));
        end.countDown();
        String first = LogObject.key(id, 0);
        Eventually.until("the first attempt arrives", () -> keys().contains(first));
        log.deleteStrays();

        assertThat(keys()).doesNotContain(first);
        assertThat(log.isFenced()).isFalse();
    }

    private List<String> keys() {
        return bucket.list("").stream().map(ObjectInfo::key).toList();
    }

    @Test
    void aStalledLogRefusesRequestsUntilAWriteSucceeds() throws IOException {
        BucketLog log = log(stallingAfter(Duration.ofMillis(20)));
        CountDownLatch end = hang(Integer.MAX_VALUE);
        LogRecord record = record(10);
        log.append(record);

        assertThatThrownBy(log::sync).hasMessageContaining("has not confirmed a write");
        assertThatThrownBy(log::awaitRoom).hasMessageContaining("has not confirmed a write");
        assertThatThrownBy(log::requireStable).hasMessageContaining("stalled");

        end.countDown();
        Eventually.until("the log recovers", () -> log.stallReason().isEmpty());
        log.awaitRoom();
        assertThat(recover()).containsExactly(record);
    }

    @Test
    void aFullObjectDoesNotWaitForTheInterval() throws IOException {
        BucketLog log = log(Duration.ofHours(1));
        for (int i = 0; i < 4; i++) {
            log.append(record(4 << 20));
        }
        log.sync();

        assertThat(bucket.list("")).hasSize(2);
    }

    @Test
    void aWriteWhoseAnswerWasLostIsNotTakenForASeal() throws IOException {
        BucketLog log = log(Duration.ZERO);
        LogRecord record = record(10);
        log.append(record);
        store.loseAnswerWhen((_, _) -> {
            throw new IOException("timeout");
        });
        assertThatThrownBy(log::sync).hasMessage("timeout");
        store.heal();
        log.sync();

        assertThat(log.isFenced()).isFalse();
        assertThat(recover()).containsExactly(record);
    }

    @Test
    void aSealAtANumberThatWasDeletedDoesNotCount() throws IOException {
        BucketLog log = log(Duration.ZERO);
        LogRecord kept = record(10);
        FaultyObjectStore slow = new FaultyObjectStore(bucket);
        slow.failWhen((operation, _) -> {
            if (operation.equals("putIf")) {
                // Between the listing and the seal, object 0 is written and deleted.
                slow.heal();
                LogRecord flushed = record(10);
                log.append(flushed);
                log.sync();
                log.release(List.of(flushed.segment()));
                log.append(kept);
                log.trim();
            }
        });
        SealedLog.seal(slow, id);

        log.append(record(10));
        assertThatThrownBy(log::sync).hasMessageContaining("taken over");
        assertThat(recover()).containsExactly(kept);
    }
}
