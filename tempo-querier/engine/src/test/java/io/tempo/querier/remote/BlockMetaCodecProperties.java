package io.tempo.querier.remote;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.DedicatedColumns;
import io.tempo.core.jobs.BlockMetaMessage;
import io.tempo.core.jobs.JobMessage;

import net.jqwik.api.Example;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.LongRange;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** Metas in the messages of jobs: what is written is read back. */
final class BlockMetaCodecProperties {

    private static BlockMeta meta(
            UUID id, Instant start, Instant end, long size, int number, int columns) {
        return new BlockMeta(
                "vParquet" + number,
                id,
                "tenant",
                start,
                end,
                size / 2,
                size,
                number,
                number + 1,
                number + 2,
                number + 3,
                DedicatedColumns.DEFAULTS.subList(0, columns),
                number % 2);
    }

    @Property(tries = 200)
    void whatIsWrittenIsReadBack(
            @ForAll List<Long> ids,
            @ForAll @LongRange(min = -100_000_000_000L, max = 100_000_000_000L) long seconds,
            @ForAll @IntRange(max = 999_999_999) int nanos,
            @ForAll @LongRange(min = 0) long size,
            @ForAll @IntRange(max = 2_000_000_000) int number) {
        JobMessage.Builder job = JobMessage.newBuilder().setTenant("tenant");
        List<BlockMeta> metas = new ArrayList<>();
        List<BlockMetaMessage> messages = new ArrayList<>();
        for (long id : ids) {
            BlockMeta meta =
                    meta(
                            new UUID(id, ~id),
                            Instant.ofEpochSecond(seconds, nanos),
                            BlockMeta.ZERO_TIME,
                            size,
                            number,
                            Math.floorMod(id, 3));
            metas.add(meta);
            messages.add(BlockMetaCodec.encode(meta, "tenant", job));
        }
        JobMessage sent = job.build();
        assertThat(sent.getDedicatedColumnsCount()).isLessThanOrEqualTo(3);
        for (int i = 0; i < metas.size(); i++) {
            assertThat(BlockMetaCodec.decode(messages.get(i), sent)).isEqualTo(metas.get(i));
        }
    }

    @Example
    void whatIsNoMetaIsRefused() {
        JobMessage job = JobMessage.newBuilder().setTenant("tenant").build();
        assertThatThrownBy(() -> BlockMetaCodec.decode(BlockMetaMessage.getDefaultInstance(), job))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessage("list 0 of dedicated columns of 0");
        JobMessage odd = job.toBuilder().addDedicatedColumns("[").addDedicatedColumns("[]").build();
        assertThatThrownBy(() -> BlockMetaCodec.decode(BlockMetaMessage.getDefaultInstance(), odd))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("dedicated columns");
        assertThatThrownBy(
                        () ->
                                BlockMetaCodec.decode(
                                        BlockMetaMessage.newBuilder()
                                                .setDedicatedColumns(1)
                                                .setEndSeconds(Long.MAX_VALUE)
                                                .build(),
                                        odd))
                .isInstanceOf(IllegalArgumentException.class)
                .hasMessageContaining("a block's time");
    }
}
