package io.tempo.distributor.format;

import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.regex.Pattern;

/**
 * Extracts the JSON that logging exporters write into an application's log, by removing each line's
 * text before the record. Line breaks are kept, so that errors name the right line.
 */
final class LogLineJsonExtractor extends InputStream {

    private static final Pattern JSON_START =
            Pattern.compile("(\\xEF\\xBB\\xBF)?\\s*(\\z|\\{|\\[\\s*(\\z|[\\[\\]{]))|[\\xFE\\xFF]");
    private static final Pattern RECORD_START =
            Pattern.compile("\\[?\\{\"(resourceSpans\":|resource\": ?\\{|traceId\":)");
    private static final int LOOK_AHEAD_BYTES = 20;

    private final InputStream log;
    private boolean inRecord;
    private boolean hasText;
    private long skippedLines;

    /**
     * Filters a log.
     *
     * @param log must support {@code mark}
     */
    LogLineJsonExtractor(InputStream log) {
        this.log = log;
    }

    /** Whether a text with these first bytes is something else than JSON. */
    static boolean isLog(byte[] start) {
        return !JSON_START.matcher(new String(start, StandardCharsets.ISO_8859_1)).lookingAt();
    }

    /** The lines so far that have text but no record. */
    long skippedLines() {
        return skippedLines;
    }

    @Override
    public int read() throws IOException {
        int next = log.read();
        while (!inRecord && next >= 0 && next != '\n') {
            hasText |= next > ' ';
            inRecord = (next == '{' || next == '[') && startsRecord((char) next);
            next = inRecord ? next : log.read();
        }
        if (next < 0 || next == '\n') {
            skippedLines += hasText && !inRecord ? 1 : 0;
            hasText = false;
            inRecord = false;
        }
        return next;
    }

    @Override
    public int read(byte[] target, int offset, int length) throws IOException {
        for (int count = 0; count < length; count++) {
            int next = read();
            if (next < 0) {
                return count == 0 ? -1 : count;
            }
            target[offset + count] = (byte) next;
        }
        return length;
    }

    private boolean startsRecord(char first) throws IOException {
        log.mark(LOOK_AHEAD_BYTES);
        String rest = new String(log.readNBytes(LOOK_AHEAD_BYTES), StandardCharsets.ISO_8859_1);
        log.reset();
        return RECORD_START.matcher(first + rest).lookingAt();
    }
}
