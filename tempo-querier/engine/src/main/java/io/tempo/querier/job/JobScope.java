package io.tempo.querier.job;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.index.search.Stripes;
import io.tempo.core.model.TenantId;
import io.tempo.core.peers.Member;
import io.tempo.core.recent.BlockPart;
import io.tempo.core.recent.LivePart;
import io.tempo.core.recent.RecentPart;
import io.tempo.core.split.SourceId;

import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.function.UnaryOperator;
import java.util.stream.Collectors;

/**
 * The data that a job reads. Recent parts belong to a view that stays open until the query ends, so
 * only queriers in the frontend's process can read them. Other queriers request recent data by
 * partition of the span log.
 */
public sealed interface JobScope {

    /** Whether some of it is of a view, which then has to stay open until the job has ended. */
    default boolean isOfView() {
        return switch (this) {
            case Live live -> true;
            case LocalBlock local -> true;
            case StoredBlock stored -> false;
            case Partitions partitions -> false;
            case Places places -> !places.recent().isEmpty();
            case Shares all -> all.shares().stream().anyMatch(share -> share.source().isOfView());
        };
    }

    /** Whether all of it is blocks in object storage, which never change. */
    default boolean isStored() {
        return switch (this) {
            case StoredBlock _ -> true;
            case Places places -> places.recent().isEmpty();
            case Shares all -> all.shares().stream().allMatch(share -> share.source().isStored());
            case Live _, LocalBlock _, Partitions _ -> false;
        };
    }

    /** The one block, local or stored, of which it has row groups. */
    default Optional<BlockMeta> block() {
        return switch (this) {
            case LocalBlock local -> Optional.of(local.part().meta());
            case StoredBlock stored -> Optional.of(stored.meta());
            case Live _, Partitions _, Places _, Shares _ -> Optional.empty();
        };
    }

    /** Returns the number of the span log's partitions in this scope; 0 for other data. */
    default int partitionCount() {
        return this instanceof Partitions partitions ? partitions.numbers().size() : 0;
    }

    /** Returns a copy in which a change is applied to all partitions. */
    default JobScope withPartitions(UnaryOperator<Partitions> change) {
        return this;
    }

    /** One source of spans, or some row groups of it. */
    sealed interface Source extends JobScope {

        /** Equal for all row groups of the source. */
        default SourceId id(TenantId tenant) {
            return switch (this) {
                case Live live -> new SourceId.Block(tenant, live.part().blockId());
                case LocalBlock local -> new SourceId.Block(tenant, local.part().blockId());
                case StoredBlock stored -> new SourceId.Block(tenant, stored.meta().blockId());
                case Partitions partitions -> new SourceId.Partitions(tenant, partitions.numbers());
            };
        }

        @Override
        default Source withPartitions(UnaryOperator<Partitions> change) {
            return this;
        }
    }

    /** Whole sources, in which traces can be looked up by their ids. */
    sealed interface Whole extends JobScope {
        @Override
        default Whole withPartitions(UnaryOperator<Partitions> change) {
            return this;
        }
    }

    /** Spans in memory. */
    record Live(LivePart part) implements Source {}

    /**
     * Row groups of a block on the local disk.
     *
     * @param fromRowGroup first
     * @param toRowGroup the one after the last
     */
    record LocalBlock(BlockPart part, int fromRowGroup, int toRowGroup) implements Source {}

    /**
     * Row groups of a block in object storage.
     *
     * @param fromRowGroup first
     * @param toRowGroup the one after the last; may exceed what the file has
     * @param stripes of each row group; an index has shown that the other rows do not match
     */
    record StoredBlock(BlockMeta meta, int fromRowGroup, int toRowGroup, Stripes stripes)
            implements Source {

        /** Creates a scope of whole row groups, with all their stripes. */
        public StoredBlock(BlockMeta meta, int fromRowGroup, int toRowGroup) {
            this(meta, fromRowGroup, toRowGroup, Stripes.ALL);
        }
    }

    /**
     * Recent data of partitions of the span log. Those of the same live-stores share a job, unless
     * that ends with a {@link JobTooLargeException}.
     *
     * @param numbers at least one
     * @param stored blocks that the query reads from object storage, or that were compacted into
     *     such: what is in them is left out
     * @param peer the instance whose recent data this is, as its only partition; empty with Kafka
     */
    record Partitions(List<Integer> numbers, ExcludedStoredBlocks stored, Optional<Member> peer)
            implements Source, Whole {

        public Partitions {
            numbers = List.copyOf(numbers);
            if (numbers.isEmpty() || Collections.min(numbers) < 0) {
                throw new IllegalArgumentException(
                        "expected one or more partitions, none negative; got " + numbers);
            }
        }

        /** Partitions of the span log. */
        public Partitions(List<Integer> numbers, ExcludedStoredBlocks stored) {
            this(numbers, stored, Optional.empty());
        }

        /** The recent data of an instance among peers. */
        public Partitions(Member peer, ExcludedStoredBlocks stored) {
            this(List.of(Member.partition(peer.id())), stored, Optional.of(peer));
        }

        /**
         * Returns these partitions with all spans that their live-stores have, even those that are
         * also stored.
         */
        public Partitions withStoredSpans() {
            return new Partitions(numbers, ExcludedStoredBlocks.NONE, peer);
        }

        @Override
        public Partitions withPartitions(UnaryOperator<Partitions> change) {
            return change.apply(this);
        }

        /** Returns the name of these partitions in reports and errors. */
        public String name() {
            if (peer.isPresent()) {
                return "recent data of " + peer.get();
            }
            String noun = numbers.size() == 1 ? "partition " : "partitions ";
            return numbers.stream()
                    .map(String::valueOf)
                    .collect(Collectors.joining(", ", noun, " of the span log"));
        }
    }

    /** Whole sources: either those in which traces are looked up by ID, or small blocks. */
    record Places(List<RecentPart> recent, List<BlockMeta> blocks) implements Whole {

        /** Returns the name of several blocks in reports. */
        public static String name(List<BlockMeta> blocks) {
            return blocks.size() + " blocks from " + blocks.getFirst().blockId();
        }

        public Places {
            recent = List.copyOf(recent);
            blocks = List.copyOf(blocks);
        }
    }

    /** Sources that are read together, to find their split traces or to join these. */
    record Shares(List<SourceSlice> shares) implements JobScope {

        /** The name of this scope in reports. */
        public static final String NAME = "split traces";

        public Shares {
            shares = List.copyOf(shares);
        }

        @Override
        public Shares withPartitions(UnaryOperator<Partitions> change) {
            return new Shares(shares.stream().map(one -> one.on(one.source().withPartitions(change))).toList());
        }

        /** Whether there is nothing to join. */
        public boolean isOneBlock() {
            return shares.size() == 1 && shares.getFirst().source().block().isPresent();
        }
    }
}
