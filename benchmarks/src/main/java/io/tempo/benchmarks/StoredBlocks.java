package io.tempo.benchmarks;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockSpec;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.BlockWriter;
import io.tempo.core.block.DedicatedColumnChoice;
import io.tempo.core.columns.SpanColumns;
import io.tempo.core.model.TenantId;
import io.tempo.core.otlp.OtlpException;
import io.tempo.core.parquet.ColumnCache;
import io.tempo.core.storage.LocalObjectStore;
import io.tempo.core.storage.blocks.BlockStore;

import java.io.BufferedOutputStream;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/**
 * A directory of blocks of the load generator's spans, as the live store cuts them: each has the
 * requests of a stretch of time, so that blocks share all their ids' range and none of their time.
 *
 * <p>{@code java -cp benchmarks.jar io.tempo.benchmarks.StoredBlocks DIRECTORY BLOCKS SPANS} makes
 * one, of {@code BLOCKS} blocks with about {@code SPANS} spans each. With a fourth argument, that
 * many traces of a hundred are divided between a block and the next one.
 */
final class StoredBlocks {

    static final TenantId TENANT = new TenantId("single-tenant");

    private static final int SPANS_PER_REQUEST = 1000;

    private StoredBlocks() {}

    public static void main(String[] args) throws IOException, OtlpException {
        if (args.length != 3 && args.length != 4) {
            System.err.println(
                    "expected: DIRECTORY BLOCKS SPANS_PER_BLOCK [PERCENT_OF_DIVIDED_TRACES]");
            System.exit(2);
        }
        Path directory = Path.of(args[0]);
        int blocks = Integer.parseInt(args[1]);
        int requests = Math.max(1, Integer.parseInt(args[2]) / SPANS_PER_REQUEST);
        int divided = args.length > 3 ? Integer.parseInt(args[3]) : 0;
        long bytes = 0;
        for (int block = 0; block < blocks; block++) {
            bytes += write(directory, block, requests, divided).size();
        }
        System.out.printf(
                "%d blocks of about %d spans, %.1f MB of data in %s%n",
                blocks, requests * SPANS_PER_REQUEST, bytes / 1e6, directory);
    }

    private static BlockMeta write(Path directory, int block, int requests, int divided)
            throws IOException, OtlpException {
        UUID id = new UUID(0x4000L, 0x8000_0000_0000_0000L | block);
        Path folder = directory.resolve(TENANT.value()).resolve(id.toString());
        Files.createDirectories(folder);
        SpanColumns columns = columns(block * requests, requests, divided);
        return BlockWriter.write(
                columns,
                BlockSpec.of(id, TENANT.value(), BlockVersion.VPARQUET5)
                        .withDedicatedColumns(
                                new DedicatedColumnChoice().of(BlockVersion.VPARQUET5, columns)),
                name ->
                        new BufferedOutputStream(
                                Files.newOutputStream(folder.resolve(name)), 1 << 16));
    }

    private static SpanColumns columns(int first, int count, int divided) throws OtlpException {
        LoadData.Columns columns = new LoadData.Columns();
        for (int number = Math.max(0, first - count); number < first; number++) {
            if (number % 100 < divided) {
                columns.append(LoadData.requests(number, 1)[0], 1, 2);
            }
        }
        for (int number = first; number < first + count; number++) {
            columns.append(LoadData.requests(number, 1)[0], 0, number % 100 < divided ? 2 : 1);
        }
        return columns.columns();
    }

    /**
     * Opens a directory of blocks with the shares of the heap that a server gives to its caches.
     */
    static BlockStore open(Path directory, ReadCount reads) throws IOException {
        long heap = Runtime.getRuntime().maxMemory();
        return new BlockStore(
                reads.counting(new LocalObjectStore(directory)),
                heap / 32,
                heap / 32,
                new ColumnCache(heap / 8));
    }

    /** The metas of all blocks. */
    static List<BlockMeta> metas(BlockStore store) throws IOException {
        List<BlockMeta> metas = new ArrayList<>();
        for (UUID block : store.list(TENANT).live()) {
            metas.add(store.meta(TENANT, block));
        }
        return metas;
    }
}
