package io.tempo.livestore;

import io.tempo.core.block.DedicatedColumn;
import io.tempo.core.block.DedicatedColumns;
import io.tempo.core.model.TenantId;

import java.util.List;

/** The same for all tenants. */
public record FixedPolicy(Limits limits, List<DedicatedColumn> columns) implements TenantPolicy {

    public static final TenantPolicy NO_LIMITS =
            new FixedPolicy(Limits.NONE, DedicatedColumns.DEFAULTS);

    @Override
    public Limits limits(TenantId tenant) {
        return limits;
    }

    @Override
    public List<DedicatedColumn> dedicatedColumns(TenantId tenant) {
        return columns;
    }
}
