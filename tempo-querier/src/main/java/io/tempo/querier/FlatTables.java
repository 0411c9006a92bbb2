package io.tempo.querier;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.index.IndexEntry;
import io.tempo.core.index.IndexStore;
import io.tempo.core.index.file.IndexFile;
import io.tempo.core.index.flat.FlatQuery;
import io.tempo.core.index.flat.FlatScan;
import io.tempo.core.model.TenantId;
import io.tempo.core.parquet.ReadGate;
import io.tempo.core.tasks.Warnings;

import java.io.IOException;
import java.util.Optional;

/**
 * Opens the flat tables of stored blocks. An index that cannot be read only means a scan.
 * Thread-safe.
 */
final class FlatTables {

    private final IndexStore indexes;
    private final Warnings warnings = new Warnings(FlatTables.class);

    FlatTables(IndexStore indexes) {
        this.indexes = indexes;
    }

    /** The index of a block alone; empty if it has no usable one. */
    Optional<IndexFile> indexOf(BlockMeta block) {
        Optional<IndexEntry> entry =
                indexes.catalog(new TenantId(block.tenantId())).blockIndex(block.blockId());
        try {
            return entry.isEmpty()
                    ? Optional.empty()
                    : Optional.of(indexes.open(entry.get()))
                            .filter(file -> file.memberOf(block) == 0);
        } catch (IOException e) {
            warn(e);
            return Optional.empty();
        }
    }

    /** As {@link FlatScan#open}. */
    Optional<FlatScan> open(
            FlatQuery query, IndexFile file, int number, TraceTable rowGroup, ReadGate gate) {
        try {
            return FlatScan.open(query, file, number, rowGroup, gate);
        } catch (IOException e) {
            indexes.failed(file, e);
            warn(e);
            return Optional.empty();
        }
    }

    private void warn(IOException failure) {
        if (!Thread.currentThread().isInterrupted()) {
            warnings.warn(
                    failure.getClass(),
                    "Reading an index failed, will scan its block: {}",
                    failure.getMessage());
        }
    }
}
