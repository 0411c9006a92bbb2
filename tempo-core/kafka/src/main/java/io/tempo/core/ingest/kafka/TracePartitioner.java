package io.tempo.core.ingest.kafka;

import com.google.common.collect.Comparators;

import io.tempo.core.model.HashRange;
import io.tempo.core.model.TenantId;

import java.util.Comparator;
import java.util.stream.IntStream;

/**
 * Chooses the Kafka partition of a trace. The choice is the same in every process, as long as the
 * topic keeps its number of partitions. A tenant's ID is hashed with 64-bit FNV-1a. Each half of
 * the trace ID is folded in by a xor and the finalizer of SplitMix64 (Steele, Lea, Flood 2014). The
 * partition is the hash, as a fraction of 2^64, times the number of partitions, rounded down. IDs
 * that differ in one bit are spread evenly.
 *
 * <p>A tenant can be limited to a {@linkplain #shard shard} of the partitions. The product is then
 * taken with the shard's size, so each partition still has a contiguous range of hashes.
 */
public final class TracePartitioner {

    private final long tenantHash;

    /** Creates the partitioner for one tenant's traces. */
    public TracePartitioner(TenantId tenant) {
        tenantHash = HashRange.seedOf(tenant.value());
    }

    /**
     * The partition of a trace.
     *
     * @param idHigh bytes 0 to 7 of its id, big-endian
     * @param idLow bytes 8 to 15
     * @param partitions the number of partitions in the topic or in a shard, at least 1
     */
    public int partition(long idHigh, long idLow, int partitions) {
        long hash = HashRange.hash(tenantHash, idHigh, idLow);
        return (int) Math.unsignedMultiplyHigh(hash, partitions);
    }

    /**
     * The number of partitions that a tenant writes to.
     *
     * @param configured {@code ingestion.tenant_shard_size}; 0 for all
     */
    public static int shardSize(int configured, int partitions) {
        return configured == 0 ? partitions : Math.min(configured, partitions);
    }

    /**
     * The partitions that this tenant writes to, ascending. They are chosen by rendezvous hashing,
     * so a larger shard or a further partition replaces as few of them as possible.
     *
     * @param configured as for {@link #shardSize}
     */
    int[] shard(int configured, int partitions) {
        int size = shardSize(configured, partitions);
        IntStream all = IntStream.range(0, partitions);
        if (size == partitions) {
            return all.toArray();
        }
        Comparator<Integer> byRank = Comparator.comparingLong(partition -> HashRange.mix(HashRange.mix(tenantHash) ^ partition));
        return all.boxed().collect(Comparators.greatest(size, byRank)).stream()
                .mapToInt(Integer::intValue)
                .sorted()
                .toArray();
    }
}
