package io.tempo.livestore;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.columns.ColumnSizes;
import io.tempo.core.columns.SpanColumnsBuilder;
import io.tempo.core.load.LoadShape;
import io.tempo.core.otlp.OtlpException;
import io.tempo.core.otlp.OtlpScanner;
import io.tempo.core.otlp.SpanBatch;

import org.junit.jupiter.api.Test;

import java.time.Instant;
import java.util.UUID;
import java.util.stream.IntStream;

class HeadSizePolicyTest {

    private static final long HEAD_BYTES = 8 << 20;

    private final HeadSizePolicy size = new HeadSizePolicy(Long.MAX_VALUE, HEAD_BYTES);
    private final LiveMemory memory = new LiveMemory(4 * HEAD_BYTES);
    private final LoadShape load = new LoadShape(1);
    private long requests;

    private Segment begin() {
        SpanColumnsBuilder columns = new SpanColumnsBuilder(size.takeRoom(memory));
        UUID id = UUID.randomUUID();
        return new Segment(id, Instant.EPOCH, new SegmentLog.Sealed(id), columns);
    }

    private void fill(Segment head) throws OtlpException {
        while (!size.isFull(head)) {
            append(head);
        }
        size.filled(head);
    }

    /** Cuts a head for its age, when its spans use so many bytes. */
    private void age(Segment head, long bytes) throws OtlpException {
        while (head.sizes().memoryBytes() < bytes) {
            append(head);
        }
        size.aged(head);
    }

    private void append(Segment head) throws OtlpException {
        byte[] request = load.request(requests++, 1_767_225_600_000_000_000L);
        SpanBatch batch = OtlpScanner.scan(request);
        head.append(batch, IntStream.range(0, batch.spanCount()).toArray(), 0, 0, 0);
    }

    @Test
    void aLargeHeadCutForItsAgeIsFollowedByOneThatNeedNotGrow() throws OtlpException {
        age(begin(), HEAD_BYTES / 2);
        Segment head = begin();
        var empty = head.columns();
        age(head, HEAD_BYTES / 2);
        assertThat(head.columns().spanId).isSameAs(empty.spanId);
        assertThat(head.columns().spanAttributes.value()).isSameAs(empty.spanAttributes.value());
    }

    @Test
    void noRoomIsTakenAheadAfterASmallHeadOrAPause() throws OtlpException {
        age(begin(), HEAD_BYTES / 8);
        assertThat(size.takeRoom(memory)).isEqualTo(ColumnSizes.SMALL);
        age(begin(), HEAD_BYTES / 2);
        size.paused();
        assertThat(size.takeRoom(memory)).isEqualTo(ColumnSizes.SMALL);
    }

    @Test
    void headsOfASteadyLoadNeverCopyTheirColumns() throws OtlpException {
        fill(begin());
        fill(begin());
        Segment head = begin();
        var empty = head.columns();
        fill(head);
        assertThat(head.columns().spanId).isSameAs(empty.spanId);
        assertThat(head.columns().spanAttributes.value()).isSameAs(empty.spanAttributes.value());
        assertThat(head.columns().strings.bytes()).isSameAs(empty.strings.bytes());
        assertThat(head.memoryBytes()).isBetween(HEAD_BYTES / 2, HEAD_BYTES);
    }

    @Test
    void aHeadThatWasNotFilledIsFollowedByASmallOne() throws OtlpException {
        fill(begin());
        assertThat(size.takeRoom(memory).memoryBytes()).isGreaterThan(HEAD_BYTES / 2);
        assertThat(size.takeRoom(memory)).isEqualTo(ColumnSizes.SMALL);
    }

    @Test
    void noRoomIsTakenAheadWhereMemoryIsShort() throws OtlpException {
        fill(begin());
        memory.add(3 * HEAD_BYTES + HEAD_BYTES / 2 - 1000);
        assertThat(size.takeRoom(memory)).isEqualTo(ColumnSizes.SMALL);
    }
}
