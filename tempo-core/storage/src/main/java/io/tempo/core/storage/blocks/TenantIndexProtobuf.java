package io.tempo.core.storage.blocks;

import com.github.benmanes.caffeine.cache.CacheLoader;
import com.github.benmanes.caffeine.cache.Caffeine;
import com.github.benmanes.caffeine.cache.LoadingCache;
import com.google.protobuf.ByteString;
import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;
import com.google.protobuf.InvalidProtocolBufferException;
import com.google.protobuf.Timestamp;
import com.google.protobuf.WireFormat;

import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockOrigin;
import io.tempo.core.block.BlockVersion;
import io.tempo.core.block.DedicatedColumn;
import io.tempo.core.block.DedicatedColumns;
import io.tempo.core.model.BigEndian;
import io.tempo.core.model.HashRange;
import io.tempo.core.storage.blocks.proto.TenantIndexProto.CompactedMeta;
import io.tempo.core.storage.blocks.proto.TenantIndexProto.Index;
import io.tempo.core.storage.blocks.proto.TenantIndexProto.Meta;

import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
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

    /** Writes the fields of an {@code Index} one by one. */
    static void write(TenantIndex index, OutputStream stream) throws IOException {
        CodedOutputStream out = CodedOutputStream.newInstance(stream);
        LoadingCache<List<DedicatedColumn>, ByteString> columns =
                columnCache(list -> ByteString.copyFromUtf8(DedicatedColumns.toJson(list)));
        out.writeMessage(Index.CREATED_AT_FIELD_NUMBER, timestamp(index.createdAt()));
        for (BlockMeta meta : index.blocks().live()) {
            out.writeMessage(Index.LIVE_FIELD_NUMBER, message(meta, columns));
        }
        for (CompactedBlock block : index.blocks().compacted()) {
            out.writeMessage(
                    Index.COMPACTED_FIELD_NUMBER,
                    CompactedMeta.newBuilder()
                            .setMeta(message(block.meta(), columns))
                            .setCompactedTime(timestamp(block.compactedTime()))
                            .build());
        }
        for (UUID block : index.noCompact()) {
            out.writeBytes(Index.NO_COMPACT_FIELD_NUMBER, bytes(List.of(block)));
        }
        for (String damage : index.damaged()) {
            out.writeString(Index.DAMAGED_FIELD_NUMBER, damage);
        }
        out.flush();
    }

    /** Most blocks have one of a few lists of dedicated columns, whose JSON is slow to convert. */
    private static <K, V> LoadingCache<K, V> columnCache(CacheLoader<K, V> convert) {
        return Caffeine.newBuilder().maximumSize(1000).executor(Runnable::run).build(convert);
    }

    private static Meta message(BlockMeta meta, LoadingCache<List<DedicatedColumn>, ByteString> columns) {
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
            message.setDedicatedColumns(columns.get(meta.dedicatedColumns()));
        }
        if (meta.latestStartNanos() != 0) {
            message.setLatestStartNanos(meta.latestStartNanos());
        }
        if (!meta.hashRange().equals(HashRange.ALL)) {
            message.setHashRange(meta.hashRange().toText());
        }
        if (!meta.retentionApplied().isEmpty()) {
            message.setRetentionApplied(meta.retentionApplied());
        }
        if (meta.recordedOrigin() != BlockOrigin.UNKNOWN) {
            message.setOrigin(meta.recordedOrigin().text());
        }
        message.putAllOptions(meta.options());
        if (meta.hasPossibleDuplicates()) {
            message.setPossibleDuplicates(true);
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
     * @param key the object's key, for messages
     */
    static TenantIndex read(InputStream stream, String key) throws IOException {
        CodedInputStream in = CodedInputStream.newInstance(stream);
        in.setSizeLimit(TenantIndexCodec.MAX_BYTES);
        try {
            return index(in);
        } catch (DamagedBlockException e) {
            throw new DamagedBlockException(key + ": " + e.getMessage(), e);
        } catch (InvalidProtocolBufferException e) {
            throw new DamagedBlockException(key + " is not a tenant index: " + e.getMessage(), e);
        }
    }

    private static TenantIndex index(CodedInputStream in) throws IOException {
        LoadingCache<ByteString, List<DedicatedColumn>> columns =
                columnCache(json -> json.isEmpty() ? List.of() : DedicatedColumns.fromJson(json.toStringUtf8()));
        Timestamp createdAt = Timestamp.getDefaultInstance();
        List<BlockMeta> live = new ArrayList<>();
        List<CompactedBlock> compacted = new ArrayList<>();
        List<String> damaged = new ArrayList<>();
        for (int tag = in.readTag(); tag != 0; tag = in.readTag()) {
            boolean isDelimited = WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_LENGTH_DELIMITED;
            switch (isDelimited ? WireFormat.getTagFieldNumber(tag) : 0) {
                case Index.CREATED_AT_FIELD_NUMBER -> createdAt = Timestamp.parseFrom(in.readBytes());
                case Index.LIVE_FIELD_NUMBER -> live.add(meta(Meta.parseFrom(in.readBytes()), columns));
                case Index.COMPACTED_FIELD_NUMBER ->
                        compacted.add(compacted(CompactedMeta.parseFrom(in.readBytes()), columns));
                case Index.DAMAGED_FIELD_NUMBER -> damaged.add(in.readString());
                default -> {
                    if (WireFormat.getTagWireType(tag) == WireFormat.WIRETYPE_END_GROUP) {
                        throw new InvalidProtocolBufferException("a group ends that has not begun");
                    }
                    in.skipField(tag);
                }
            }
        }
        // At its limit, the stream reports an end.
        if (in.getTotalBytesRead() >= TenantIndexCodec.MAX_BYTES) {
            throw new DamagedBlockException("it has more than " + TenantIndexCodec.MAX_BYTES + " bytes");
        }
        return new TenantIndex(instant(createdAt), new TenantBlocks(live, compacted), damaged, List.of());
    }

    private static CompactedBlock compacted(
            CompactedMeta block, LoadingCache<ByteString, List<DedicatedColumn>> columns)
            throws DamagedBlockException {
        if (!block.hasMeta()) {
            throw new DamagedBlockException("a compacted block without a meta");
        }
        Instant time =
                block.hasCompactedTime() ? instant(block.getCompactedTime()) : BlockMeta.ZERO_TIME;
        return new CompactedBlock(meta(block.getMeta(), columns), time);
    }

    private static BlockMeta meta(Meta meta, LoadingCache<ByteString, List<DedicatedColumn>> columns) throws DamagedBlockException {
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
                dedicatedColumns(meta.getDedicatedColumns(), blockId, columns),
                meta.getReplicationFactor(),
                ids(meta.getReplaces()),
                meta.getBloomChecksumsList(),
                meta.getLatestStartNanos(),
                HashRange.ofText(meta.getHashRange()),
                meta.getRetentionApplied(),
                BlockOrigin.ofText(meta.getOrigin()),
                meta.getPossibleDuplicates(),
                meta.getOptionsMap());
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

    private static List<DedicatedColumn> dedicatedColumns(ByteString json, UUID id, LoadingCache<ByteString, List<DedicatedColumn>> columns)
            throws DamagedBlockException {
        try {
            return columns.get(json);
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
