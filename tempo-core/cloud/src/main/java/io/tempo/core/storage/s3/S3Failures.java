package io.tempo.core.storage.s3;

import io.tempo.core.storage.bucket.BucketException;
import io.tempo.core.storage.bucket.BucketException.Kind;

import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.AbortedException;
import software.amazon.awssdk.core.exception.ApiCallTimeoutException;
import software.amazon.awssdk.core.exception.SdkException;

import java.io.IOException;
import java.util.Set;

import javax.xml.stream.XMLStreamException;

/**
 * Classifies the exceptions of the AWS SDK. Their messages are safe to log, since neither S3 nor
 * the SDK quotes secrets.
 */
final class S3Failures {

    private static final int CONFLICT = 409;

    /** The HTTP statuses for an unsupported request: bad request, method not allowed, not implemented. */
    private static final Set<Integer> UNSUPPORTED = Set.of(400, 405, 501);

    /** Errors that are worth a retry whatever their status is. */
    private static final Set<String> TRANSIENT =
            Set.of("RequestTimeout", "InternalError", "PriorRequestNotComplete");

    private S3Failures() {}

    static BucketException of(SdkException e) {
        if (e instanceof AbortedException) {
            Thread.currentThread().interrupt();
        }
        if (e instanceof AwsServiceException refused) {
            return new BucketException(kind(refused), reason(refused), e);
        }
        boolean broken = e.retryable() || e instanceof ApiCallTimeoutException;
        for (Throwable cause = e; cause != null; cause = cause.getCause()) {
            if (cause instanceof BucketException ofBody) {
                return ofBody;
            }
            // The SDK takes a response that was cut short for a malformed one.
            broken |= cause instanceof IOException || cause instanceof XMLStreamException;
        }
        return new BucketException(broken ? Kind.TRANSIENT : Kind.OTHER, e.getMessage(), e);
    }

    /**
     * Classifies the failure of a conditional write (Amazon S3 user guide, "Conditional writes").
     */
    static BucketException ofConditional(BucketException e) {
        if (e.kind() != Kind.TRANSIENT && e.getCause() instanceof AwsServiceException refused) {
            if (refused.statusCode() == CONFLICT) {
                return new BucketException(Kind.TRANSIENT, e.getMessage(), refused);
            }
            if (UNSUPPORTED.contains(refused.statusCode())) {
                return new BucketException(Kind.CONDITION_UNSUPPORTED, e.getMessage(), refused);
            }
        }
        return e;
    }

    private static Kind kind(AwsServiceException e) {
        // After a clock skew the SDK signs with the server's time, and it renews expired credentials.
        if (e.isThrottlingException()
                || e.isClockSkewException()
                || e.isAuthenticationError()
                || TRANSIENT.contains(code(e))) {
            return Kind.TRANSIENT;
        }
        return switch (code(e)) {
            case "NoSuchBucket" -> Kind.OTHER;
            case "NoSuchUpload" -> Kind.UPLOAD_GONE;
            // An object that is encrypted with another key.
            case "InvalidRequest" -> Kind.FORBIDDEN;
            default -> Kind.of(e.statusCode());
        };
    }

    private static String code(AwsServiceException e) {
        AwsErrorDetails details = e.awsErrorDetails();
        return details == null || details.errorCode() == null ? "" : details.errorCode();
    }

    private static String reason(AwsServiceException e) {
        StringBuilder reason = new StringBuilder("status ").append(e.statusCode());
        if (!code(e).isEmpty()) {
            reason.append(' ').append(code(e));
        }
        AwsErrorDetails details = e.awsErrorDetails();
        if (details != null && details.errorMessage() != null) {
            reason.append(", ").append(details.errorMessage());
        }
        if (e.requestId() != null) {
            reason.append(", request ").append(e.requestId());
        }
        return reason.toString();
    }
}
