package io.tempo.app.process;

import io.tempo.backend.scheduler.state.CompactionPolicy;
import io.tempo.backend.scheduler.state.RetentionPolicy;
import io.tempo.blockbuilder.BlockPolicy;
import io.tempo.core.block.DedicatedColumn;
import io.tempo.core.block.DedicatedColumns;
import io.tempo.core.config.Config;
import io.tempo.core.config.DedicatedColumnConfig;
import io.tempo.core.config.RateStrategy;
import io.tempo.core.model.TenantId;
import io.tempo.core.overrides.Overrides;
import io.tempo.distributor.IngestionLimits;
import io.tempo.livestore.TenantPolicy;
import io.tempo.querier.api.request.QueryLimits;
import java.time.Duration;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.IntSupplier;

/**
 * What a tenant may do, in the words of each component: its overrides, and what is configured for
 * all where they say nothing.
 *
 * @param retentionIsSet whether somebody has written {@link #RETENTION}
 * @param traceLimitIsSet whether {@link #TRACE_LIMIT} was configured
 * @param isUnconfigured whether there is no configuration file
 */
record TenantSettings(
        Config config,
        Overrides overrides,
        boolean retentionIsSet,
        boolean traceLimitIsSet,
        boolean isUnconfigured)
        implements TenantPolicy {

    /** How long blocks are kept of tenants whose limits do not say so. */
    static final String RETENTION = "backend_worker.compaction.block_retention";

    static final String TRACE_LIMIT = "overrides.defaults.global.max_bytes_per_trace";

    IngestionLimits ingestionLimits(TenantId tenant, IntSupplier distributors) {
        var ingestion = overrides.forTenant(tenant).ingestion();
        return new IngestionLimits(
                ingestion.rateLimitBytes(),
                ingestion.burstSizeBytes(),
                ingestion.retryInfoEnabled(),
                limits(tenant).maxAttributeBytes(),
                ingestion.rateStrategy() == RateStrategy.GLOBAL ? distributors.getAsInt() : 1,
                ingestion.creationGracePeriod().orElse(Duration.ZERO));
    }

    QueryLimits queryLimits(TenantId tenant) {
        var limits = overrides.forTenant(tenant);
        // A trace that pauses is counted anew at ingest, and the default must not hide its spans.
        // An entry of the runtime file has no default: without the key, it has no limit.
        boolean cutsTraces = traceLimitIsSet || overrides.runtimeEntry(tenant).isPresent();
        return new QueryLimits(
                limits.read().maxSearchDuration(),
                limits.read().maxMetricsDuration(),
                cutsTraces ? limits.global().maxBytesPerTrace() : 0,
                limits.read().maxBytesPerTagValuesQuery(),
                limits.read().maxConditionGroupsPerTagQuery(),
                limits.read().leftPadTraceIds(),
                limits.read().metricsExtrapolate().orElse(false));
    }

    @Override
    public TenantPolicy.Limits limits(TenantId tenant) {
        var limits = overrides.forTenant(tenant);
        int attributeBytes = limits.ingestion().maxAttributeBytes();
        return new TenantPolicy.Limits(
                limits.global().maxBytesPerTrace(),
                limits.ingestion().maxTracesPerUser(),
                attributeBytes > 0 ? attributeBytes : config.distributor().maxAttributeBytes());
    }

    BlockPolicy blockPolicy(TenantId tenant) {
        TenantPolicy.Limits limits = limits(tenant);
        return new BlockPolicy(
                limits.maxBytesPerTrace(), limits.maxAttributeBytes(), dedicatedColumns(tenant), shardSize(tenant));
    }

    int shardSize(TenantId tenant) {
        return overrides.forTenant(tenant).ingestion().tenantShardSize();
    }

    CompactionPolicy compactionPolicy(TenantId tenant) {
        var limits = overrides.forTenant(tenant).compaction();
        RetentionPolicy retention = retention(config, limits, retentionIsSet, isUnconfigured);
        // A retention that is inherited from "*" must not delete the blocks that the default spares.
        boolean spares = !retentionIsSet && overrides.hasDefaultRetention(tenant);
        return new CompactionPolicy(
                limits.compactionDisabled(),
                limits.compactionWindow(),
                spares ? retention.sparingEarlierBlocks() : retention,
                overrides.forTenant(tenant).pins().maxBytes());
    }

    /** The retention of a tenant with these limits. */
    static RetentionPolicy retention(
            Config config, io.tempo.core.config.OverrideLimits.Compaction limits, boolean retentionIsSet, boolean isUnconfigured) {
        var common = config.backendWorker().compaction();
        boolean own = !limits.blockRetention().isZero();
        return new RetentionPolicy(
                own ? limits.blockRetention() : common.blockRetention(),
                own ? "compaction.block_retention in its limits" : retentionIsSet ? RETENTION : "",
                limits.traceRetention(),
                limits.maxBytes(),
                isUnconfigured || limits.maxBytes() > 0 || common.maxBytes() > 0);
    }

    @Override
    public List<DedicatedColumn> dedicatedColumns(TenantId tenant) {
        List<DedicatedColumnConfig> own =
                overrides.forTenant(tenant).storage().parquetDedicatedColumns();
        List<DedicatedColumnConfig> configured =
                own.isEmpty() ? config.storage().trace().block().parquetDedicatedColumns() : own;
        List<DedicatedColumn> columns = configured.stream().map(TenantSettings::column).toList();
        // A configuration has the default list where nobody has written another.
        return columns.equals(DedicatedColumns.DEFAULTS) ? List.of() : columns;
    }

    private static DedicatedColumn column(DedicatedColumnConfig column) {
        Set<DedicatedColumn.Option> options = new LinkedHashSet<>();
        column.options().forEach(o -> options.add(DedicatedColumns.option(o)));
        return new DedicatedColumn(
                DedicatedColumns.scope(column.scope()),
                column.name(),
                DedicatedColumns.type(column.type()),
                options);
    }
}
