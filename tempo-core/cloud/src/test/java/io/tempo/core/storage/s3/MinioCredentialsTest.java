package io.tempo.core.storage.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.Test;

import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.identity.spi.AwsCredentialsIdentity;

import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

final class MinioCredentialsTest {

    private final Map<String, String> environment =
            new HashMap<>(Map.of("MINIO_ACCESS_KEY", "minio", "MINIO_SECRET_KEY", "secret"));

    private boolean sdkHasCredentials;
    private int searches;

    private final AwsCredentialsProvider sdk =
            () -> {
                searches++;
                if (!sdkHasCredentials) {
                    throw SdkClientException.create("no credentials");
                }
                return AwsBasicCredentials.create("aws", "secret");
            };

    @Test
    void theyApplyIfTheSdkFindsNoneAndItSearchesOnlyOnce() {
        AwsCredentialsProvider provider = MinioCredentials.after(sdk, environment);
        assertThat(provider.resolveCredentials())
                .isEqualTo(AwsBasicCredentials.create("minio", "secret"));
        assertThat(provider.resolveCredentials().accessKeyId()).isEqualTo("minio");
        assertThat(searches).isOne();
    }

    @Test
    void theSdkWinsAlsoWhenARenewalFails() {
        AwsCredentialsProvider provider = MinioCredentials.after(sdk, environment);
        sdkHasCredentials = true;
        assertThat(provider.resolveCredentials().accessKeyId()).isEqualTo("aws");
        sdkHasCredentials = false;
        assertThatThrownBy(provider::resolveCredentials).hasMessageContaining("no credentials");
    }

    @Test
    void theSdkLearnsOfRejectedCredentials() {
        List<String> rejected = new ArrayList<>();
        AwsCredentialsProvider caching =
                new AwsCredentialsProvider() {
                    @Override
                    public AwsCredentials resolveCredentials() {
                        return AwsBasicCredentials.create("aws", "secret");
                    }

                    @Override
                    public CompletableFuture<Void> invalidate(AwsCredentialsIdentity identity) {
                        rejected.add(identity.accessKeyId());
                        return CompletableFuture.completedFuture(null);
                    }
                };
        AwsCredentialsProvider provider = MinioCredentials.after(caching, environment);

        provider.invalidate(provider.resolveCredentials()).join();

        assertThat(rejected).containsExactly("aws");
    }

    @Test
    void onlyACompletePairCountsAndThatOfRootFirst() {
        environment.put("MINIO_ROOT_USER", "root");
        assertThat(MinioCredentials.after(sdk, environment).resolveCredentials().accessKeyId())
                .isEqualTo("minio");
        environment.put("MINIO_ROOT_PASSWORD", "password");
        assertThat(MinioCredentials.after(sdk, environment).resolveCredentials())
                .isEqualTo(AwsBasicCredentials.create("root", "password"));
        assertThat(
                        MinioCredentials.after(
                                sdk, Map.of("MINIO_ACCESS_KEY", "a", "MINIO_SECRET_KEY", "")))
                .isSameAs(sdk);
    }
}
