package io.tempo.core.otlp;

import static java.nio.charset.StandardCharsets.ISO_8859_1;

import java.util.Arrays;
import java.util.BitSet;
import java.util.Set;
import java.util.regex.Pattern;

/**
 * Shortens a stack trace without losing its root cause. Languages print that first or last, and its
 * innermost frame directly after or before its heading. So the headings of all exceptions stay,
 * with the frames that are nearest to them. Each run of omitted lines becomes a line of dots.
 */
final class StackTraceTruncation {

    private static final Set<String> KEYS = Set.of("exception.stacktrace", "error.stack");

    /** The line that names an exception. Those of inner and grouped exceptions are indented. */
    private static final Pattern EXCEPTION =
            Pattern.compile(
                    "[\\s|]*+(Caused by|Suppressed|--->|\\[cause]"
                            + "|[\\w.$]{1,200}(Error|Exception)(:|\\s*$))");

    /**
     * Matches an unindented line. Frames are indented or numbered, so it is another heading or part
     * of a message.
     */
    private static final Pattern UNINDENTED = Pattern.compile("[^\\s#]");

    private static final String GAP = "\t...\n";

    /**
     * One line, such as a message with a request's body, gets at most this fraction (1/n) of the
     * limit.
     */
    private static final int LINE_ONE_IN = 4;

    /**
     * The smallest limit at which frames are selected. Below it, the beginning of the text is the
     * most useful.
     */
    private static final int MIN_BYTES = 256;

    private StackTraceTruncation() {}

    /** Whether the value of an attribute is shortened in this way. */
    static boolean appliesTo(String key, int maxBytes) {
        return maxBytes >= MIN_BYTES && KEYS.contains(key);
    }

    /** Returns at most {@code maxBytes} of a range of UTF-8 text, without splitting a character. */
    static byte[] apply(byte[] bytes, int from, int length, int maxBytes) {
        // One character for each byte, so that lengths are bytes and invalid UTF-8 passes
        // unchanged.
        String[] lines = new String(bytes, from, length, ISO_8859_1).split("(?<=\n)");
        if (lines.length == 1) {
            return Arrays.copyOfRange(
                    bytes, from, from + AttributeTruncation.kept(bytes, from, length, maxBytes));
        }
        Arrays.setAll(lines, i -> shorten(lines[i], maxBytes / LINE_ONE_IN));
        BitSet kept = choose(lines, maxBytes);
        StringBuilder out = new StringBuilder();
        for (int i = 0; i < lines.length; i++) {
            if (kept.get(i)) {
                out.append(lines[i]);
            } else if (i == 0 || kept.get(i - 1)) {
                out.append(GAP);
            }
        }
        return out.toString().getBytes(ISO_8859_1);
    }

    private static String shorten(String line, int maxBytes) {
        if (line.length() <= maxBytes) {
            return line;
        }
        byte[] bytes = line.getBytes(ISO_8859_1);
        return line.substring(0, AttributeTruncation.kept(bytes, 0, bytes.length, maxBytes))
                + "...\n";
    }

    /**
     * Chooses the lines to keep, by their distance from a heading, and then from the nearer end of
     * the text.
     */
    private static BitSet choose(String[] lines, int maxBytes) {
        int last = lines.length - 1;
        int[] distances = distancesFromHeadings(lines);
        long[] ranked = new long[lines.length];
        Arrays.setAll(
                ranked,
                i -> (long) distances[i] << 32 | (i < last - i ? 2L * i + 1 : 2L * (last - i)));
        Arrays.sort(ranked);
        BitSet kept = new BitSet();
        int size = GAP.length();
        for (long rank : ranked) {
            int line = rank % 2 == 1 ? (int) rank / 2 : last - (int) rank / 2;
            int gapsBeside =
                    (line > 0 && !kept.get(line - 1) ? 1 : 0)
                            + (line < last && !kept.get(line + 1) ? 1 : 0);
            size += lines[line].length() + (gapsBeside - 1) * GAP.length();
            if (size > maxBytes) {
                break;
            }
            kept.set(line);
        }
        return kept;
    }

    /**
     * Only the first line and the names of exceptions have the distance 0, so that a message of
     * many lines cannot displace them.
     */
    private static int[] distancesFromHeadings(String[] lines) {
        int[] distances = new int[lines.length];
        for (int i = 0; i < lines.length; i++) {
            boolean isText = UNINDENTED.matcher(lines[i]).lookingAt();
            if (i == 0 || EXCEPTION.matcher(lines[i]).lookingAt()) {
                distances[i] = 0;
            } else if (isText != UNINDENTED.matcher(lines[i - 1]).lookingAt()) {
                // The first line of a text may be a heading, and the innermost frame follows the
                // last.
                distances[i] = isText ? 1 : Math.min(2, distances[i - 1] + 1);
            } else {
                distances[i] = distances[i - 1] + 1;
            }
        }
        for (int i = lines.length - 2; i >= 0; i--) {
            distances[i] = Math.min(distances[i], distances[i + 1] + 1);
        }
        return distances;
    }
}
