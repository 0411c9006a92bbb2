package io.tempo.core.storage.s3;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.storage.bucket.BucketException.Kind;

import org.junit.jupiter.api.Test;

import software.amazon.awssdk.core.exception.ApiCallTimeoutException;
import software.amazon.awssdk.core.exception.SdkClientException;

final class S3FailuresTest {

    /** Any other kind counts as a response, and ends the outage of a silent bucket. */
    @Test
    void aRequestThatTimesOutIsTransient() {
        assertThat(S3Failures.of(ApiCallTimeoutException.create(15_000)).kind())
                .isEqualTo(Kind.TRANSIENT);
    }

    @Test
    void missingCredentialsAreNotRetried() {
        assertThat(S3Failures.of(SdkClientException.create("no credentials")).kind())
                .isEqualTo(Kind.OTHER);
    }
}
