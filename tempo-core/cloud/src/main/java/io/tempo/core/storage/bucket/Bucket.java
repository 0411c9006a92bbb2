package io.tempo.core.storage.bucket;

import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.VersionedObject;

import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Set;

/**
 * The API of one bucket, or of one container at Azure. Names are the bucket's own, including the
 * configured prefix. Methods do not retry, and each must be safe to call again after a failure.
 * Thread-safe.
 */
public interface Bucket extends AutoCloseable {

    /** How long a server may send nothing before a request fails. */
    Duration SILENCE = Duration.ofSeconds(30);

    /** How long a read may receive nothing before it is also sent on a new connection. */
    Duration STALL = Duration.ofSeconds(5);

    /** Time limit of a read. No retry begins after it. */
    Duration READ_LIMIT = Duration.ofMinutes(2);

    /** Time limit of a write, of which the longest is a part. No retry begins after it. */
    Duration WRITE_LIMIT = Duration.ofMinutes(15);

    /** Time limit of a conditional write; short, because leases are renewed with these. */
    Duration CONDITIONAL_WRITE_LIMIT = Duration.ofSeconds(15);

    /** The most objects in one {@link #deleteBatch}; S3's limit. */
    int MAX_BATCH = 1000;

    /**
     * The properties of an object.
     *
     * @param size in bytes
     * @param version as in {@link VersionedObject}
     * @param mark the marker of the write that created the object; null if it has none
     */
    record Head(long size, Instant modified, String version, String mark) {}

    /**
     * A request for one page of a listing.
     *
     * @param folders whether to group names by their next path element
     * @param after a name up to which objects may be left out; null for none
     * @param token {@link Page#next} of the previous page; null for the first page
     * @param limit the most names on the page
     */
    record Listing(String prefix, boolean folders, String after, String token, int limit) {}

    /**
     * One page of a listing. Any page may be empty, even if more follow.
     *
     * @param objects the objects, in ascending order of their names
     * @param folders each ending with a slash
     * @param next token of the next page; null or empty on the last page
     */
    record Page(List<ObjectInfo> objects, List<String> folders, String next) {

        boolean isLast() {
            return next == null || next.isEmpty();
        }
    }

    /** An object that is written in parts, and is not visible before its last part is sent. */
    interface Upload {

        /**
         * Sends a part. Called for up to {@link BucketSettings#parallelParts} parts at a time.
         *
         * @param number from 1
         */
        void part(int number, RequestPayload content, boolean last) throws BucketException;

        /** Makes the object visible, after all parts were sent. */
        void complete() throws BucketException;

        /** Discards the parts. */
        void abort() throws BucketException;
    }

    /** The bucket as a URL that ends with a slash, such as {@code s3://traces/}. */
    String url();

    /** The server, for messages. */
    String endpoint();

    /** Reads a whole object. */
    VersionedObject get(String name) throws BucketException;

    /** Reads a range of at least one byte; returns fewer bytes if the object ends within it. */
    byte[] get(String name, long offset, int length) throws BucketException;

    Head head(String name) throws BucketException;

    Page list(Listing listing) throws BucketException;

    void put(String name, RequestPayload content) throws BucketException;

    /**
     * Writes an object if its current version is the expected one.
     *
     * @param version null if the object must not exist
     * @param mark stored with the object for {@link Head#mark}
     * @return the new version
     */
    String putIf(String name, RequestPayload content, String version, String mark)
            throws BucketException;

    /**
     * Begins an upload in parts.
     *
     * @param mark a UUID, stored with the object for {@link Head#mark}
     */
    Upload upload(String name, String mark) throws BucketException;

    /** Copies an object of at most {@link BucketSettings#largestCopy} bytes. */
    void copy(String from, String to) throws BucketException;

    void delete(String name) throws BucketException;

    /**
     * Deletes up to {@link #MAX_BATCH} objects with one request, if the store has such a request.
     *
     * @return the names whose deletion the store has confirmed
     */
    default Set<String> deleteBatch(List<String> names) throws BucketException {
        return Set.of();
    }

    /**
     * Permanently deletes the current version of an object. An earlier one may become current.
     *
     * @return false if nothing was deleted because the store does not name versions
     */
    default boolean deleteCurrentVersion(String name) throws BucketException {
        return false;
    }

    /**
     * Makes later requests use new connections instead of pooled ones. Running requests continue.
     */
    void reconnect();

    @Override
    void close();
}
