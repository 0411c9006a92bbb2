package io.tempo.app.process;

import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.app.ui.UiSettings;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.model.TenantId;
import io.tempo.core.storage.blocks.BlockList;

import java.time.Duration;
import java.util.Collection;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.LongSummaryStatistics;
import java.util.function.ToLongFunction;

/** Computes the size of the stored blocks for the <i>Status</i> page. Thread-safe. */
final class StorageUsageStatus {

    private final Shell shell;
    private final BlockList blocks;

    /**
     * Measures a block. The default is the size in its metadata, which covers only the Parquet
     * file.
     */
    private volatile ToLongFunction<BlockMeta> bytes = BlockMeta::size;

    StorageUsageStatus(Shell shell, BlockList blocks) {
        this.shell = shell;
        this.blocks = blocks;
    }

    /** Measures blocks as this process's scheduler does when it applies size limits. */
    void measureWith(ToLongFunction<BlockMeta> measured) {
        bytes = measured;
    }

    /** Writes the size of all tenants' blocks, and the retention of a tenant without overrides. */
    void writeTotals(ObjectNode storage) {
        LongSummaryStatistics all =
                blocks.tenants().stream()
                        .flatMap(tenant -> blocks.blocks(tenant).live().stream())
                        .mapToLong(bytes)
                        .summaryStatistics();
        Duration retention =
                shell.tenants().compactionPolicy(TenantId.SINGLE_TENANT).retention().blocks();
        storage.put(
                        "backend",
                        shell.config().storage().trace().kind().name().toLowerCase(Locale.ROOT))
                .put("bytes", all.getSum())
                .put("blocks", all.getCount())
                .put("retentionSeconds", retention.toSeconds());
    }

    UiSettings.Stored of(TenantId tenant, boolean readsAll) {
        List<BlockMeta> live = blocks.blocks(tenant).live();
        long own = shell.tenants().compactionPolicy(tenant).retention().maxBytes();
        long common = shell.config().backendWorker().compaction().maxBytes();
        boolean isCommon = common > 0 && (own == 0 || common < own);
        boolean ofAll = isCommon && readsAll && shell.config().multitenancyEnabled();
        Collection<TenantId> counted = ofAll ? blocks.tenants() : List.of(tenant);
        return new UiSettings.Stored(
                counted.stream()
                        .flatMap(t -> blocks.blocks(t).live().stream())
                        .mapToLong(bytes)
                        .sum(),
                isCommon ? common : own,
                ofAll,
                live.stream().map(BlockMeta::startTime).min(Comparator.naturalOrder()));
    }
}
