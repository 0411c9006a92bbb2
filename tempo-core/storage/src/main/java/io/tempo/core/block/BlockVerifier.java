package io.tempo.core.block;

import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.TraceId;
import io.tempo.core.parquet.LeafData;
import io.tempo.core.parquet.ParquetFile;
import io.tempo.core.parquet.schema.Leaf;

import java.io.IOException;
import java.io.InterruptedIOException;
import java.io.UncheckedIOException;
import java.util.ArrayList;
import java.util.List;

/**
 * Verifies a block: reads every column with its page checksums, the bloom filter and the index, and
 * compares them with the meta.
 *
 * <p>One column of a row group is in memory at a time. Not thread-safe.
 */
public final class BlockVerifier {

    /** The traces that are assembled at a time. */
    private static final int ROWS = 1 << 10;

    /** The most shards of the Bloom filter that are reported as unreadable. */
    private static final int MAX_SHARDS = 10;

    private final BlockMeta meta;
    private final BlockSource source;
    private final String name;
    private final List<String> damage = new ArrayList<>();

    /** The Bloom filter's shards; null where a shard cannot be read. */
    private final List<BloomShard> bloom = new ArrayList<>();

    private TraceId last;
    private long traces;
    private long lacking;
    private long outsideRange;

    private BlockVerifier(BlockMeta meta, BlockSource source) {
        this.meta = meta;
        this.source = source;
        this.name = meta.tenantId() + "/" + meta.blockId() + "/";
    }

    /**
     * Checks a block.
     *
     * @return a line for each problem, starting with the object's key; empty if the block is intact
     * @throws InterruptedIOException if the thread is interrupted
     */
    public static List<String> run(BlockMeta meta, BlockSource source)
            throws InterruptedIOException {
        BlockVerifier check = new BlockVerifier(meta, source);
        check.bloom();
        check.data();
        return List.copyOf(check.damage);
    }

    private void bloom() {
        // A damaged meta may state any number of shards.
        for (int shard = 0; shard < meta.bloomShardCount() && damage.size() < MAX_SHARDS; shard++) {
            try {
                bloom.add(source.bloom(shard, name + BloomFilter.objectName(shard)));
            } catch (IOException e) {
                bloom.add(null);
                damage.add(named(BloomFilter.objectName(shard), e));
            }
        }
    }

    private void data() throws InterruptedIOException {
        BlockReader reader;
        ParquetFile file;
        try {
            reader = BlockReader.open(meta, source);
            file = ParquetFile.open(source.data(), meta.footerSize());
        } catch (IOException e) {
            damage.add(named(BlockSource.DATA_OBJECT_NAME, e));
            return;
        }
        List<TraceId> lastIds = new ArrayList<>();
        for (int group = 0; group < reader.rowGroupCount(); group++) {
            if (columnsAreWhole(file, group)) {
                try {
                    traces(reader, group);
                } catch (IOException | UncheckedIOException e) {
                    last = null;
                    damage.add(named(BlockSource.DATA_OBJECT_NAME, e));
                }
            } else {
                last = null;
            }
            traces += reader.rows(group);
            lastIds.add(last);
        }
        if (lacking > 0) {
            damage.add(
                    name + "bloom-*: the bloom filter lacks " + lacking + " traces of the block");
        }
        if (!lastIds.contains(null)) {
            index(lastIds);
        }
        totals(reader.rowGroupCount());
    }

    private boolean columnsAreWhole(ParquetFile file, int group) throws InterruptedIOException {
        int before = damage.size();
        for (Leaf leaf : file.schema().leaves()) {
            if (Thread.interrupted()) {
                throw new InterruptedIOException("the check of a block was interrupted");
            }
            int column = leaf.ordinal();
            try {
                LeafData data = file.read(group, column);
                file.bounds(group, column);
                if (data.strings() != null
                        && data.valueCount() > 0
                        && !file.mayContain(group, column, data.strings().get(data.ids()[0]))) {
                    damage.add(
                            "%sdata.parquet: row group %d, column %s: its bloom filter lacks a value"
                                    .formatted(name, group, leaf.path()));
                }
            } catch (IOException e) {
                damage.add(name + BlockSource.DATA_OBJECT_NAME + ": " + e.getMessage());
            }
        }
        return damage.size() == before;
    }

    private void traces(BlockReader reader, int group) throws IOException {
        TraceTable table = reader.table(group);
        int descending = 0;
        for (int trace = 0; trace < table.traceCount(); trace++) {
            TraceId id = table.traceId(trace);
            descending += last != null && id.compareTo(last) <= 0 ? 1 : 0;
            last = id;
            outsideRange += meta.hashRange().contains(id) ? 0 : 1;
            int shard = BloomFilter.shardFor(id, meta.bloomShards());
            BloomShard filter = shard < bloom.size() ? bloom.get(shard) : null;
            lacking += filter != null && !filter.mayContain(id) ? 1 : 0;
        }
        if (descending > 0) {
            damage.add(
                    "%sdata.parquet: row group %d, column TraceID: does not ascend in %d rows"
                            .formatted(name, group, descending));
        }
        int rows = reader.rows(group);
        for (int from = 0; from < rows; from += ROWS) {
            reader.readRows(group, from, Math.min(rows, from + ROWS));
        }
    }

    private void index(List<TraceId> lastIds) {
        String object = BlockIndex.OBJECT_NAME;
        try {
            BlockIndex index = BlockIndex.read(source.object(object), name + object);
            if (!index.lastIds().equals(lastIds)) {
                damage.add(name + object + ": does not match the row groups in data.parquet");
            }
        } catch (IOException e) {
            damage.add(named(object, e));
        }
    }

    private void totals(int rowGroups) {
        if (traces != meta.totalObjects()) {
            damage.add(
                    "%smeta.json: says %d traces, data.parquet has %d"
                            .formatted(name, meta.totalObjects(), traces));
        }
        if (outsideRange > 0) {
            damage.add(
                    ("%smeta.json: %d traces are outside its hashRange %s, so queries can miss"
                         + " them; remove that key, and delete the tenant's index.pb.zst,"
                         + " index.json.gz and any index.v2.zst while no query-frontend or"
                         + " backend-scheduler runs")
                            .formatted(name, outsideRange, meta.hashRange().toText()));
        }
        // Other writers may state one too many.
        if (meta.totalRecords() != rowGroups && meta.totalRecords() != rowGroups + 1) {
            damage.add(
                    "%smeta.json: says %d row groups, data.parquet has %d"
                            .formatted(name, meta.totalRecords(), rowGroups));
        }
    }

    /** Most failures name the object themselves. */
    private String named(String object, Exception failure) {
        String message = failure.getMessage();
        return message != null && message.contains(name) ? message : name + object + ": " + message;
    }
}
