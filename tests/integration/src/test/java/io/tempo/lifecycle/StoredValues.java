package io.tempo.lifecycle;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import com.github.luben.zstd.RecyclingBufferPool;
import com.github.luben.zstd.Zstd;
import com.github.luben.zstd.ZstdException;
import com.github.luben.zstd.ZstdInputStreamNoFinalizer;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.util.Arrays;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;

/**
 * Finds the values of spans in raw bytes and in the Zstandard frames among them, without knowing a
 * file's format. So it also searches the formats that are added later.
 */
final class StoredValues {

    private static final String FRAME_MAGIC = "(\u00b5/\u00fd";

    private record Scanned(byte[] content, Set<String> values) {}

    private Map<String, Scanned> scanned = Map.of();

    /** Returns the names of the files that have each value. */
    Map<String, SortedSet<String>> holders(Map<String, byte[]> files) {
        Map<String, Scanned> next = new HashMap<>();
        Map<String, SortedSet<String>> holders = new HashMap<>();
        files.forEach((name, content) -> {
            Scanned known = scanned.get(name);
            if (known == null || !Arrays.equals(known.content, content)) {
                known = new Scanned(content, valuesIn(content));
            }
            next.put(name, known);
            for (String value : known.values) {
                holders.computeIfAbsent(value, _ -> new TreeSet<>()).add(name);
            }
        });
        scanned = next;
        return holders;
    }

    static List<String> valuesIn(String text) {
        return Traffic.VALUE.matcher(text).results().map(match -> match.group()).toList();
    }

    private static Set<String> valuesIn(byte[] content) {
        String text = new String(content, ISO_8859_1);
        Set<String> values = new HashSet<>(valuesIn(text));
        for (int at = text.indexOf(FRAME_MAGIC); at >= 0; at = text.indexOf(FRAME_MAGIC, at + 1)) {
            try {
                int length = (int) Zstd.findFrameCompressedSize(content, at);
                try (InputStream frame =
                        new ZstdInputStreamNoFinalizer(
                                new ByteArrayInputStream(content, at, length),
                                RecyclingBufferPool.INSTANCE)) {
                    values.addAll(valuesIn(frame.readAllBytes()));
                }
            } catch (IOException | ZstdException notAFrame) {
                // These four bytes were data.
            }
        }
        return values;
    }
}
