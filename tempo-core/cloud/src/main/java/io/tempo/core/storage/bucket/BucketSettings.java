package io.tempo.core.storage.bucket;

import io.tempo.core.config.BackoffConfig;
import io.tempo.core.storage.ObjectKeys;

import java.io.IOException;
import java.time.Duration;

/**
 * The settings of a {@link BucketStore}: its key prefix, retries and multipart uploads.
 *
 * @param prefix the prefix of all object names, as {@link #prefix(String, String)} returns it
 * @param attempts the most attempts of a request
 * @param backoff the longest pauses between attempts
 * @param hedgeAt after which a read is repeated in parallel; zero for never
 * @param hedgeUpTo parallel requests for one read at most
 * @param listConcurrency parallel requests of a long listing; 1 if the bucket ignores {@link
 *     Bucket.Listing#after}
 * @param parallelParts how many parts of a file are sent concurrently; with 1 they are sent in
 *     order
 * @param largestCopy in bytes for {@link Bucket#copy}; larger objects are read and written again
 */
public record BucketSettings(
        String prefix,
        int attempts,
        BackoffConfig backoff,
        Duration hedgeAt,
        int hedgeUpTo,
        int listConcurrency,
        PartSizes parts,
        int parallelParts,
        long largestCopy) {

    /** The {@link #largestCopy} of a bucket that cannot copy. */
    public static final long NO_COPIES = -1;

    /**
     * Normalizes a configured prefix: empty, or with a slash at the end and none at the start.
     *
     * @param key the configuration key, for the error message
     * @throws IOException if no object can have this prefix
     */
    public static String prefix(String key, String configured) throws IOException {
        String trimmed = configured.replaceAll("^/+|/+$", "");
        try {
            return trimmed.isEmpty() ? "" : ObjectKeys.check(trimmed) + '/';
        } catch (IllegalArgumentException e) {
            throw new IOException(key + ": " + e.getMessage(), e);
        }
    }
}
