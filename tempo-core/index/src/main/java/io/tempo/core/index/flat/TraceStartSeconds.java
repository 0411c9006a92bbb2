package io.tempo.core.index.flat;

import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Arrays;

/**
 * Encodes and decodes the start {@linkplain FlatColumns#second second} of each trace in a row
 * group.
 */
final class TraceStartSeconds {

    private TraceStartSeconds() {}

    static byte[] encode(long[] startNanos, int traces) {
        long[] seconds = Arrays.stream(startNanos, 0, traces).map(FlatColumns::second).toArray();
        long least = Arrays.stream(seconds).min().orElse(0);
        Arrays.setAll(seconds, trace -> seconds[trace] - least);
        PageOutput out = new PageOutput();
        out.writeZigzag(least);
        out.writeBytes(BytePlanes.encode(seconds, 0, traces));
        return out.toByteArray();
    }

    static long[] decode(byte[] page, int traces) throws IOException {
        PageInput in = new PageInput(ByteBuffer.wrap(page));
        long[] seconds = new long[traces];
        Arrays.fill(seconds, in.readZigzag());
        new BytePlanes(in.readBytes(), traces).addTo(seconds);
        return seconds;
    }
}
