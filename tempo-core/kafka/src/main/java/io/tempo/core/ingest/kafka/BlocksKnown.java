package io.tempo.core.ingest.kafka;

import io.tempo.core.config.Config;

import java.time.Duration;
import java.util.Optional;

/**
 * How long a partition of the span log has been in blocks, up to where: what block-builders say in
 * the text of each commit, beside the offset. A query does not know a block as soon as it is there,
 * so live-stores keep, and read again after a restart, what has become blocks lately. As text:
 * {@code at=<unix milliseconds> known=<offset>}.
 *
 * @param atMillis when the offset was committed
 * @param knownOffset up to where the partition had been in blocks for {@link #untilKnown} at that
 *     time
 */
public record BlocksKnown(long atMillis, long knownOffset) {

    /**
     * A block is known to every query after so many polls: one looks at the bucket and writes the
     * index, another one reads that index, and the third is for the time that all this takes, and
     * for queries that took their list before.
     */
    private static final int POLLS = 3;

    private static final String AT = "at=";
    private static final String KNOWN = "known=";

    /** How long after it was made a block is known to every query. */
    public static Duration untilKnown(Config config) {
        return config.storage().trace().blocklistPoll().multipliedBy(POLLS);
    }

    /**
     * From where on there may be blocks that some query does not know yet.
     *
     * @param committed the offset that this was said of
     */
    public long unknownFrom(long committed, long nowMillis, Duration untilKnown) {
        boolean longAgo = nowMillis - atMillis >= untilKnown.toMillis();
        return longAgo ? committed : Math.min(knownOffset, committed);
    }

    /** The text. */
    public String encode() {
        return AT + atMillis + ' ' + KNOWN + knownOffset;
    }

    /** Finds it among the words of a commit's text; empty if it is not there. */
    public static Optional<BlocksKnown> parse(String text) {
        long at = -1;
        long known = -1;
        for (String word : text.split(" ")) {
            if (word.startsWith(AT)) {
                at = number(word, AT.length());
            } else if (word.startsWith(KNOWN)) {
                known = number(word, KNOWN.length());
            }
        }
        return at < 0 || known < 0 ? Optional.empty() : Optional.of(new BlocksKnown(at, known));
    }

    private static long number(String word, int from) {
        try {
            return Long.parseLong(word, from, word.length(), 10);
        } catch (NumberFormatException notOurs) {
            return -1;
        }
    }
}
