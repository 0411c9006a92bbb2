package io.tempo.core.ingest.kafka;

import org.apache.kafka.clients.consumer.OffsetAndMetadata;

import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The offset before which a live-store holds no spans of a partition, in memory or on disk. The
 * live-store reports it in the metadata of its commits, as {@code held=<offset> by=<instance>}. A
 * redaction waits for it, and the partition's next owner does not read the earlier records again.
 * Versions up to 0.10 commit no metadata.
 *
 * @param offset a section begins there
 * @param instance the id of the live-store
 */
public record OldestHeldOffset(long offset, String instance) {

    private static final Pattern TEXT = Pattern.compile("held=(\\d{1,18}) by=(.+)");

    /** The metadata of a commit. */
    public String encode() {
        return "held=" + offset + " by=" + instance;
    }

    /** The report in a commit; empty if it has none, or for null. */
    public static Optional<OldestHeldOffset> of(OffsetAndMetadata commit) {
        Matcher text = TEXT.matcher(commit == null ? "" : commit.metadata());
        return text.matches()
                ? Optional.of(new OldestHeldOffset(Long.parseLong(text.group(1)), text.group(2)))
                : Optional.empty();
    }
}
