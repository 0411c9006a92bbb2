package io.tempo.core.storage.bucket;

import java.io.IOException;

/**
 * Thrown if a request to a {@link Bucket} fails. The message has only the reason, not the object's
 * name.
 */
public final class BucketException extends IOException {

    private static final long serialVersionUID = 1L;

    /** The meaning of a failure, independent of the cloud. */
    public enum Kind {
        /** The object does not exist; the bucket does. */
        MISSING,
        FORBIDDEN,
        /** The object does not have the version that a conditional write expects. */
        CONDITION_FAILED,
        /** The server does not support conditional writes. */
        CONDITION_UNSUPPORTED,
        /** A range begins after the end of the object. */
        BEYOND_END,
        /** A multipart upload was already completed or aborted. */
        UPLOAD_GONE,
        /** The server is busy or unreachable, or the connection broke. */
        TRANSIENT,
        /** A rate limit that sound requests reach, and that passes after a known time. */
        THROTTLED,
        OTHER;

        boolean isRetried() {
            return this == TRANSIENT || this == THROTTLED;
        }

        /** The usual meaning of an HTTP status. */
        public static Kind of(int status) {
            return switch (status) {
                case 401, 403 -> FORBIDDEN;
                case 404 -> MISSING;
                case 412 -> CONDITION_FAILED;
                case 416 -> BEYOND_END;
                case 408, 429, 500, 502, 503, 504 -> TRANSIENT;
                default -> OTHER;
            };
        }
    }

    private final Kind kind;

    /**
     * Describes a failure.
     *
     * @param reason without secrets
     * @param cause the exception of the vendor's library; may be null
     */
    public BucketException(Kind kind, String reason, Throwable cause) {
        super(reason, cause);
        this.kind = kind;
    }

    public Kind kind() {
        return kind;
    }
}
