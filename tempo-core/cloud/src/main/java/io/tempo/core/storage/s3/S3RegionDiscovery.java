package io.tempo.core.storage.s3;

import software.amazon.awssdk.awscore.exception.AwsErrorDetails;
import software.amazon.awssdk.awscore.exception.AwsServiceException;
import software.amazon.awssdk.core.exception.RetryableException;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.core.interceptor.Context;
import software.amazon.awssdk.core.interceptor.ExecutionAttributes;
import software.amazon.awssdk.core.interceptor.ExecutionInterceptor;
import software.amazon.awssdk.http.SdkHttpResponse;
import software.amazon.awssdk.services.s3.S3Client;

import java.io.ByteArrayInputStream;
import java.io.IOException;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Discovers the region that a server expects in signatures. Servers other than Amazon's have
 * regions of their own, such as {@code garage}, and refuse requests for others. Inspects the
 * responses of one client, since the SDK keeps only a part of them. Thread-safe.
 */
final class S3RegionDiscovery implements ExecutionInterceptor {

    private static final String HEADER = "x-amz-bucket-region";

    private static final Pattern ELEMENT = Pattern.compile("<Region>\\s*([^<\\s]+)\\s*</Region>");

    /**
     * Extracts the region from a message such as {@code the region 'us-east-1' is wrong; expecting
     * 'nl-ams'}.
     */
    private static final Pattern MESSAGE = Pattern.compile("expecting '([^']+)'");

    /** The region that an error response named last; null if none did. */
    private volatile String element;

    @Override
    public Optional<InputStream> modifyHttpResponseContent(
            Context.ModifyHttpResponse context, ExecutionAttributes attributes) {
        Optional<InputStream> body = context.responseBody();
        if (context.httpResponse().isSuccessful() || body.isEmpty()) {
            return body;
        }
        try {
            byte[] bytes = body.get().readAllBytes();
            Matcher found = ELEMENT.matcher(new String(bytes, StandardCharsets.UTF_8));
            if (found.find()) {
                element = found.group(1);
            }
            return Optional.of(new ByteArrayInputStream(bytes));
        } catch (IOException e) {
            throw RetryableException.create("the response was cut short: " + e.getMessage(), e);
        }
    }

    /**
     * The region of a bucket, after a request has been refused: as the refusal names it, or as
     * HeadBucket or GetBucketLocation return it.
     *
     * @return empty if the region was not wrong, as far as can be told
     */
    Optional<String> after(Throwable refusal, S3Client client, String bucket) {
        if (!(refusal instanceof AwsServiceException refused)
                || refused.statusCode() >= 500
                || refused.statusCode() == 404) {
            return Optional.empty();
        }
        String used = client.serviceClientConfiguration().region().id();
        return named(refused)
                .or(() -> ofHead(client, bucket))
                .or(() -> ofLocation(client, bucket))
                .filter(region -> !region.equals(used));
    }

    private Optional<String> named(AwsServiceException refused) {
        AwsErrorDetails details = refused.awsErrorDetails();
        if (details == null) {
            return Optional.empty();
        }
        Matcher message = MESSAGE.matcher(String.valueOf(details.errorMessage()));
        return header(details.sdkHttpResponse())
                .or(() -> Optional.ofNullable(element))
                .or(() -> message.find() ? Optional.of(message.group(1)) : Optional.empty());
    }

    private static Optional<String> header(SdkHttpResponse response) {
        return response == null ? Optional.empty() : response.firstMatchingHeader(HEADER);
    }

    private Optional<String> ofHead(S3Client client, String bucket) {
        try {
            return header(client.headBucket(r -> r.bucket(bucket)).sdkHttpResponse());
        } catch (AwsServiceException e) {
            return named(e);
        } catch (SdkException e) {
            return Optional.empty();
        }
    }

    private static Optional<String> ofLocation(S3Client client, String bucket) {
        try {
            return Optional.ofNullable(
                            client.getBucketLocation(r -> r.bucket(bucket))
                                    .locationConstraintAsString())
                    .filter(region -> !region.isEmpty());
        } catch (SdkException e) {
            return Optional.empty();
        }
    }
}
