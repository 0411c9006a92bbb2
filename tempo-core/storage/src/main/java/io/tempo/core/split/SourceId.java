package io.tempo.core.split;

import io.tempo.core.model.TenantId;

import java.util.List;
import java.util.UUID;

/** Identifies a source of spans within a query; equal for all its row groups. Immutable. */
public sealed interface SourceId {

    /** A block, or the spans in memory that are going to be that block. */
    record Block(TenantId tenant, UUID id) implements SourceId {
        /** Samples of blocks hash this text, so a change of it changes every sample. */
        @Override
        public String toString() {
            return "[" + tenant + ", " + id + "]";
        }
    }

    /** The recent data of some partitions of the span log. */
    record Partitions(TenantId tenant, List<Integer> numbers) implements SourceId {
        @Override
        public String toString() {
            return "[" + tenant + ", " + numbers + "]";
        }
    }

    /** A source by its position in a job, from 0. */
    record InJob(int position) implements SourceId {}
}
