package io.tempo.core.facts;

import com.google.common.collect.ImmutableSortedMap;

import io.tempo.core.index.file.Cacheable;
import io.tempo.core.index.file.PageInput;
import io.tempo.core.index.file.PageOutput;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.util.Map;
import java.util.TreeMap;

/**
 * The times of the traces of some blocks, by which samples weight them. Immutable.
 *
 * @param times by the number of a block, from 0
 */
public record TimesByBlock(Map<Integer, TraceTimeHistogram> times) implements Cacheable {

    public TimesByBlock {
        times = ImmutableSortedMap.copyOf(times);
    }

    @Override
    public long memoryBytes() {
        return times.values().stream().mapToLong(one -> 32 + one.memoryBytes()).sum();
    }

    byte[] toBytes() {
        PageOutput out = new PageOutput();
        out.writeVarint(times.size());
        times.forEach((block, own) -> {
            out.writeVarint(block);
            own.write(out);
        });
        return out.toByteArray();
    }

    static TimesByBlock fromBytes(ByteBuffer bytes) throws IOException {
        PageInput in = new PageInput(bytes);
        Map<Integer, TraceTimeHistogram> times = new TreeMap<>();
        for (int left = in.readCount(); left > 0; left--) {
            times.put(in.readVarint(Integer.MAX_VALUE), TraceTimeHistogram.read(in));
        }
        return new TimesByBlock(times);
    }
}
