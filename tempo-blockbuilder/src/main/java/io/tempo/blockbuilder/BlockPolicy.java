package io.tempo.blockbuilder;

import io.tempo.core.block.DedicatedColumn;

import java.util.List;

/**
 * What holds for the blocks of a tenant. Asked for each section and tenant anew.
 *
 * @param maxBytesPerTrace encoded bytes of the spans of a trace in one section; 0 for no limit
 * @param maxAttributeBytes of an attribute's key or string value, which are cut; 0 for no limit
 * @param dedicatedColumns attributes with columns of their own; none if they are chosen
 * @param shardSize partitions that the tenant writes to; 0 for all
 */
public record BlockPolicy(
        long maxBytesPerTrace, int maxAttributeBytes, List<DedicatedColumn> dedicatedColumns, int shardSize) {

    public BlockPolicy {
        dedicatedColumns = List.copyOf(dedicatedColumns);
    }
}
