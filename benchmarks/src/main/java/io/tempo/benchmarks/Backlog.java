package io.tempo.benchmarks;

import com.fasterxml.jackson.databind.ObjectMapper;

import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.DedicatedColumn;
import io.tempo.core.block.DedicatedColumnChoice;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.otlp.OtlpException;

import java.io.File;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.List;
import java.util.UUID;
import java.util.function.Supplier;

/**
 * Small blocks of one tenant and one compaction window, as a live-store leaves them while no
 * compaction runs.
 *
 * @param startSeconds unix time
 * @param wireBytes of the spans as OTLP requests
 */
record Backlog(long startSeconds, long endSeconds, int blocks, long spans, long wireBytes) {

    /** The inputs of a tiered compaction. */
    static final int BLOCKS_PER_MERGE = 32;

    private static final int SECONDS = 1800;

    /** The kind of spans. */
    enum Shape {
        /** The {@link Marketplace}: about 355 bytes. */
        NARROW(40_000),
        /** The {@link BusyFleet}: about 1 kB. */
        WIDE(5_000);

        final int defaultSpansPerBlock;

        Shape(int defaultSpansPerBlock) {
            this.defaultSpansPerBlock = defaultSpansPerBlock;
        }
    }

    /** The data in a folder, which is written first if it is not there. */
    static Backlog in(Path folder, Shape shape, int blocks, int spansPerBlock)
            throws IOException, OtlpException {
        ObjectMapper json = new ObjectMapper();
        File description = folder.resolve("backlog.json").toFile();
        if (!description.exists()) {
            json.writeValue(
                    description,
                    new Writer(folder.resolve("bucket"), blocks, spansPerBlock).write(shape));
        }
        return json.readValue(description, Backlog.class);
    }

    private static final class Writer {
        private final Path folder;
        private final int blocks;
        private final int spansPerBlock;
        private List<DedicatedColumn> dedicated;
        private RequestColumns block = new RequestColumns();
        private int written;
        private long spans;
        private long wireBytes;

        Writer(Path folder, int blocks, int spansPerBlock) {
            this.folder = folder;
            this.blocks = blocks;
            this.spansPerBlock = spansPerBlock;
        }

        Backlog write(Shape shape) throws IOException, OtlpException {
            // Older than a day, so that the data is compacted in the same way on any later day.
            Instant hour = Instant.now().truncatedTo(ChronoUnit.HOURS).minus(Duration.ofDays(2));
            Instant start = hour.plusSeconds(60);
            long total = (long) blocks * spansPerBlock;
            Duration length = Duration.ofSeconds(SECONDS);
            Supplier<List<BusyFleet.Request>> requests =
                    switch (shape) {
                        case NARROW -> {
                            int rate = Math.toIntExact(Math.max(1000, total / SECONDS));
                            yield new Marketplace(
                                            start.getEpochSecond(),
                                            rate,
                                            new MarketTroubles(),
                                            _ -> false)
                                    ::advance;
                        }
                        case WIDE -> {
                            // Twice as much as is needed, so that it does not run out.
                            BusyFleet fleet =
                                    new BusyFleet(
                                            1,
                                            2 * total,
                                            start,
                                            length.multipliedBy(2),
                                            Duration.ofSeconds(5));
                            yield () -> List.of(fleet.next());
                        }
                    };
            while (written < blocks) {
                for (BusyFleet.Request request : requests.get()) {
                    add(request);
                }
            }
            return new Backlog(
                    hour.getEpochSecond(), hour.getEpochSecond() + 3600, blocks, spans, wireBytes);
        }

        private void add(BusyFleet.Request request) throws IOException, OtlpException {
            if (written == blocks) {
                return;
            }
            block.append(request.body());
            spans += request.spans();
            wireBytes += request.body().length;
            if (spans >= (written + 1L) * spansPerBlock) {
                SpanColumns columns = block.columns();
                if (dedicated == null) {
                    dedicated = new DedicatedColumnChoice().of(BlockVersion.VPARQUET5, columns);
                }
                BlockSpec spec =
                        BlockSpec.of(
                                UUID.randomUUID(), DaysOfTraces.TENANT, BlockVersion.VPARQUET5);
                DaysOfTraces.write(folder, spec.withDedicatedColumns(dedicated), columns);
                block = new RequestColumns();
                written++;
            }
        }
    }
}
