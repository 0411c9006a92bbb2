package io.tempo.core.storage.s3;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.sync.RequestBody;
import software.amazon.awssdk.utils.BinaryUtils;
import software.amazon.awssdk.utils.Md5Utils;

import java.io.IOException;
import java.io.InputStream;
import java.io.UncheckedIOException;

/**
 * Adds {@code Content-MD5} to writes where the bucket demands a checksum, as buckets with object
 * lock do; all servers support this checksum. It costs CPU, so only the first refusal turns it on.
 * Thread-safe.
 */
final class WriteChecksums {

    private static final Logger LOG = LoggerFactory.getLogger(WriteChecksums.class);

    private volatile boolean demanded;

    /** A request of the SDK. */
    @FunctionalInterface
    interface Write<T> {

        /**
         * Sends it.
         *
         * @param md5 the body's MD5 in Base64; null to send none
         */
        T send(String md5);
    }

    /**
     * Sends a request, once more with a checksum if it was refused for a missing one.
     *
     * @param body is read once more for its checksum
     */
    <T> T send(RequestBody body, Write<T> write) {
        if (!demanded) {
            try {
                return write.send(null);
            } catch (AwsServiceException e) {
                if (!isDemand(e)) {
                    throw e;
                }
                LOG.info("the bucket requires checksums: {}", e.awsErrorDetails().errorMessage());
                demanded = true;
            }
        }
        return write.send(md5(body));
    }

    /** Whether a request was refused for a missing checksum rather than a wrong one. */
    private static boolean isDemand(AwsServiceException e) {
        AwsErrorDetails details = e.awsErrorDetails();
        if (e.statusCode() != 400 || details == null) {
            return false;
        }
        String message = String.valueOf(details.errorMessage());
        return "MissingContentMD5".equals(details.errorCode())
                || (message.contains("Content-MD5") && message.contains("required"));
    }

    private static String md5(RequestBody body) {
        try (InputStream in = body.contentStreamProvider().newStream()) {
            return BinaryUtils.toBase64(Md5Utils.computeMD5Hash(in));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }
}
