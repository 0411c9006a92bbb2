package io.tempo.core.counts;

import com.google.protobuf.CodedInputStream;
import com.google.protobuf.CodedOutputStream;

import io.tempo.core.cause.TraceOutcome;

import java.io.ByteArrayOutputStream;
import java.io.IOException;
import java.util.EnumSet;
import java.util.Map;
import java.util.Set;

/**
 * Encodes and decodes a {@link CountTable}. The format is its {@link CountSpec}, followed by each
 * {@link CountKey} with its {@link CountHistogram}.
 */
final class CountTableCodec {

    private CountTableCodec() {}

    static byte[] encode(CountSpec spec, Map<CountKey, CountHistogram> tallies) {
        ByteArrayOutputStream bytes = new ByteArrayOutputStream();
        CodedOutputStream out = CodedOutputStream.newInstance(bytes);
        try {
            write(spec, out);
            for (Map.Entry<CountKey, CountHistogram> one : tallies.entrySet()) {
                write(one.getKey(), out);
                one.getValue().write(out);
            }
            out.flush();
        } catch (IOException e) {
            throw new IllegalStateException("writing to memory failed", e);
        }
        return bytes.toByteArray();
    }

    private static void write(CountSpec spec, CodedOutputStream out) throws IOException {
        out.writeUInt64NoTag(spec.startSecond());
        out.writeUInt64NoTag(spec.endSecond());
        out.writeUInt64NoTag(spec.stepSeconds());
        out.writeUInt32NoTag(spec.kinds().size());
        for (CountKey.Kind kind : spec.kinds()) {
            out.writeUInt32NoTag(kind.ordinal());
        }
    }

    static CountSpec readSpec(CodedInputStream in) throws IOException {
        long start = in.readUInt64();
        long end = in.readUInt64();
        long step = in.readUInt64();
        Set<CountKey.Kind> kinds = EnumSet.noneOf(CountKey.Kind.class);
        for (int left = in.readUInt32(); left > 0; left--) {
            kinds.add(read(in, CountKey.Kind.values()));
        }
        try {
            return new CountSpec(start, end, step, kinds);
        } catch (IllegalArgumentException e) {
            throw new IOException("invalid count table: " + e.getMessage(), e);
        }
    }

    private static void write(CountKey stratum, CodedOutputStream out) throws IOException {
        out.writeUInt32NoTag(stratum.kind().ordinal());
        out.writeStringNoTag(stratum.service());
        out.writeStringNoTag(stratum.operation());
        out.writeUInt32NoTag(stratum.outcome().ordinal());
        out.writeUInt64NoTag(stratum.error());
        out.writeUInt64NoTag(stratum.message());
        out.writeUInt32NoTag(stratum.variant());
        out.writeDoubleNoTag(stratum.adjustedCount());
    }

    static CountKey readStratum(CodedInputStream in) throws IOException {
        return new CountKey(
                read(in, CountKey.Kind.values()),
                in.readString(),
                in.readString(),
                read(in, TraceOutcome.values()),
                in.readUInt64(),
                in.readUInt64(),
                in.readUInt32(),
                in.readDouble());
    }

    private static <T extends Enum<T>> T read(CodedInputStream in, T[] values) throws IOException {
        int number = in.readUInt32();
        if (number < 0 || number >= values.length) {
            throw new IOException(
                    "expected a number below %d in a count table, got %d"
                            .formatted(values.length, number));
        }
        return values[number];
    }
}
