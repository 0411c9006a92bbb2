package io.tempo.core.storage.s3;

import com.github.benmanes.caffeine.cache.Cache;
import com.github.benmanes.caffeine.cache.Caffeine;

import io.tempo.core.storage.bucket.BucketException;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import software.amazon.awssdk.services.s3.model.PutObjectResponse;

import java.time.Duration;

/**
 * Deletes the versions that lease renewals leave in a versioned bucket, 8,640 a day for each lease.
 *
 * <p>A version is deleted only if this process wrote it by a conditional replacement and replaced
 * it in the same way within a minute. Failures leave it to the bucket's life-cycle rules.
 * Thread-safe.
 */
final class LeaseVersionCleaner {

    private static final Logger LOG = LoggerFactory.getLogger(LeaseVersionCleaner.class);

    private final Deleter deleter;
    private final Cache<String, String> lastVersions =
            Caffeine.newBuilder().maximumSize(1000).expireAfterWrite(Duration.ofMinutes(1)).build();
    private volatile boolean forbidden;

    /** Replaces an object on a condition. */
    interface Replacement {
        PutObjectResponse send() throws BucketException;
    }

    /** Deletes one version of an object. */
    interface Deleter {
        void delete(String name, String versionId) throws BucketException;
    }

    LeaseVersionCleaner(Deleter deleter) {
        this.deleter = deleter;
    }

    /** Replaces an object, then deletes the version that the last such call wrote. */
    PutObjectResponse replace(String name, Replacement replacement) throws BucketException {
        // Taken before the write, so that it is never the current version afterwards.
        String before = lastVersions.getIfPresent(name);
        PutObjectResponse written = replacement.send();
        String version = written.versionId();
        // "null" is the id that all writes share while versioning is suspended.
        if (forbidden || version == null || version.isEmpty() || version.equals("null")) {
            return written;
        }
        lastVersions.put(name, version);
        if (before != null && !before.equals(version)) {
            delete(name, before);
        }
        return written;
    }

    private void delete(String name, String version) {
        try {
            deleter.delete(name, version);
        } catch (BucketException e) {
            if (e.kind() == BucketException.Kind.FORBIDDEN) {
                forbidden = true;
                LOG.warn(
                        "the bucket is versioned and keeps a version of {} for each lease renewal;"
                            + " grant s3:DeleteObjectVersion, or expire noncurrent versions with a"
                            + " life-cycle rule: {}",
                        name,
                        e.getMessage());
            } else {
                LOG.debug("cannot delete version {} of {}", version, name, e);
            }
        }
    }
}
