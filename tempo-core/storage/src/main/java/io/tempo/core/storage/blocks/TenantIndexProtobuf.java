package io.tempo.core.storage.blocks;

import com.google.protobuf.ByteString;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Timestamp;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.DedicatedColumn;
import io.tempo.core.block.DedicatedColumns;
import io.tempo.core.model.BigEndian;
import io.tempo.core.storage.blocks.proto.TenantIndexProto.CompactedMeta;
import io.tempo.core.storage.blocks.proto.TenantIndexProto.Index;
import io.tempo.core.storage.blocks.proto.TenantIndexProto.Meta;

import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.UUID;

/** Converts a {@link TenantIndex} to and from the messages of {@code tenant_index.proto}. */
final class TenantIndexProtobuf {

    private static final int ID_BYTES = 16;

    private static final long MIN_SECONDS = Instant.parse("0001-01-01T00:00:00Z").getEpochSecond();
    private static final long MAX_SECONDS = Instant.parse("9999-12-31T23:59:59Z").getEpochSecond();

    private TenantIndexProtobuf() {}

    static byte[] write(TenantIndex index) {
        Index.Builder message = Index.newBuilder().setCreatedAt(timestamp(index.createdAt()));
        for (BlockMeta meta : index.blocks().live()) {
            message.addLive(message(meta));
        }
        for (CompactedBlock block : index.blocks().compacted()) {
            message.addCompacted(
                    CompactedMeta.newBuilder()
                            .setMeta(message(block.meta()))
                            .setCompactedTime(timestamp(block.compactedTime())));
        }
        return message.addAllDamaged(index.damaged()).build().toByteArray();
    }

    private static Meta message(BlockMeta meta) {
        Meta.Builder message =
                Meta.newBuilder()
                        .setFormat(meta.format())
                        .setBlockId(bytes(List.of(meta.blockId())))
                        .setTenantId(meta.tenantId())
                        .setStartTime(timestamp(meta.startTime()))
                        .setEndTime(timestamp(meta.endTime()))
                        .setTotalObjects(meta.totalObjects())
                        .setSize(meta.size())
                        .setCompactionLevel(meta.compactionLevel())
                        .setTotalRecords(meta.totalRecords())
                        .setBloomShards(meta.bloomShards())
                        .addAllBloomChecksums(meta.bloomChecksums())
                        .setFooterSize(meta.footerSize())
                        .setReplicationFactor(meta.replicationFactor());
        if (!meta.dedicatedColumns().isEmpty()) {
            message.setDedicatedColumns(
                    ByteString.copyFromUtf8(DedicatedColumns.toJson(meta.dedicatedColumns())));
        }
        if (meta.latestStartNanos() != 0) {
            message.setLatestStartNanos(meta.latestStartNanos());
        }
        if (!meta.replaces().isEmpty()) {
            message.setReplaces(bytes(meta.replaces()));
        }
        return message.build();
    }

    private static ByteString bytes(List<UUID> ids) {
        byte[] bytes = new byte[ids.size() * ID_BYTES];
        for (int i = 0; i < ids.size(); i++) {
            BigEndian.putLong(bytes, i * ID_BYTES, ids.get(i).getMostSignificantBits());
            BigEndian.putLong(bytes, i * ID_BYTES + 8, ids.get(i).getLeastSignificantBits());
        }
        return ByteString.copyFrom(bytes);
    }

    private static List<UUID> ids(ByteString field) {
        byte[] bytes = field.toByteArray();
        List<UUID> ids = new ArrayList<>(bytes.length / ID_BYTES);
        for (int at = 0; at + ID_BYTES <= bytes.length; at += ID_BYTES) {
            ids.add(new UUID(BigEndian.getLong(bytes, at), BigEndian.getLong(bytes, at + 8)));
        }
        return ids;
    }

    private static Timestamp timestamp(Instant time) {
        return Timestamp.newBuilder()
                .setSeconds(time.getEpochSecond())
                .setNanos(time.getNano())
                .build();
    }

    /**
     * Reads what {@link #write} or Tempo wrote.
     *
     * @param key of the object, for messages
     */
    static TenantIndex read(byte[] bytes, String key) throws DamagedBlockException {
        try {
            return index(Index.parseFrom(bytes));
        } catch (DamagedBlockException e) {
            throw new DamagedBlockException(key + ": " + e.getMessage(), e);
        } catch (InvalidProtocolBufferException e) {
            throw new DamagedBlockException(key + " is not a tenant index: " + e.getMessage(), e);
        }
    }

    private static TenantIndex index(Index message) throws DamagedBlockException {
        List<BlockMeta> live = new ArrayList<>();
        for (Meta meta : message.getLiveList()) {
            live.add(meta(meta));
        }
        List<CompactedBlock> compacted = new ArrayList<>();
        for (CompactedMeta block : message.getCompactedList()) {
            if (!block.hasMeta()) {
                throw new DamagedBlockException("a compacted block without a meta");
            }
            Instant time =
                    block.hasCompactedTime()
                            ? instant(block.getCompactedTime())
                            : BlockMeta.ZERO_TIME;
            compacted.add(new CompactedBlock(meta(block.getMeta()), time));
        }
        return new TenantIndex(
                instant(message.getCreatedAt()),
                new TenantBlocks(live, compacted),
                message.getDamagedList());
    }

    private static BlockMeta meta(Meta meta) throws DamagedBlockException {
        if (meta.getBlockId().size() != ID_BYTES) {
            throw new DamagedBlockException(
                    "block_id has " + meta.getBlockId().size() + " bytes, expected 16");
        }
        UUID blockId = ids(meta.getBlockId()).getFirst();
        if (meta.getReplaces().size() % ID_BYTES != 0) {
            throw new DamagedBlockException(
                    "block %s: replaces has %d bytes, expected 16 an id"
                            .formatted(blockId, meta.getReplaces().size()));
        }
        checkMeta(
                blockId,
                meta.getFormat(),
                meta.getTotalObjects(),
                meta.getSize(),
                meta.getCompactionLevel(),
                meta.getTotalRecords(),
                meta.getBloomShards(),
                meta.getFooterSize(),
                meta.getReplicationFactor());
        return new BlockMeta(
                meta.getFormat(),
                blockId,
                meta.getTenantId(),
                meta.hasStartTime() ? instant(meta.getStartTime()) : BlockMeta.ZERO_TIME,
                meta.hasEndTime() ? instant(meta.getEndTime()) : BlockMeta.ZERO_TIME,
                meta.getTotalObjects(),
                meta.getSize(),
                meta.getCompactionLevel(),
                meta.getTotalRecords(),
                meta.getBloomShards(),
                meta.getFooterSize(),
                dedicatedColumns(meta.getDedicatedColumns().toStringUtf8(), blockId),
                meta.getReplicationFactor(),
                ids(meta.getReplaces()),
                meta.getBloomChecksumsList(),
                meta.getLatestStartNanos());
    }

    private static void checkMeta(UUID blockId, String format, long... numbers)
            throws DamagedBlockException {
        if (BlockVersion.ofFormat(format) == null && !format.contains("preview")) {
            throw new DamagedBlockException(
                    "block " + blockId + " has the unknown format \"" + format + "\"");
        }
        for (long number : numbers) {
            if (number < 0) {
                throw new DamagedBlockException(
                        "block " + blockId + " has a negative number: " + number);
            }
        }
    }

    private static List<DedicatedColumn> dedicatedColumns(String json, UUID id)
            throws DamagedBlockException {
        if (json.isEmpty()) {
            return List.of();
        }
        try {
            return DedicatedColumns.fromJson(json);
        } catch (IllegalArgumentException e) {
            throw new DamagedBlockException(
                    "block " + id + ": dedicated columns: " + e.getMessage(), e);
        }
    }

    private static Instant instant(Timestamp time) throws DamagedBlockException {
        if (time.getSeconds() < MIN_SECONDS
                || time.getSeconds() > MAX_SECONDS
                || time.getNanos() < 0
                || time.getNanos() > 999_999_999) {
            throw new DamagedBlockException(
                    "%d s and %d ns is not a time in the years 1 to 9999"
                            .formatted(time.getSeconds(), time.getNanos()));
        }
        return Instant.ofEpochSecond(time.getSeconds(), time.getNanos());
    }
}
