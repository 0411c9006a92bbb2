package io.tempo.core.storage.s3;

import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.core.exception.SdkClientException;
import software.amazon.awssdk.identity.spi.AwsCredentialsIdentity;
import software.amazon.awssdk.utils.SdkAutoCloseable;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Provides the credentials in MinIO's environment variables if the AWS SDK finds none. The first
 * request decides: the SDK's search takes seconds outside AWS, and a later failure to renew a
 * role's credentials must not change the identity. Thread-safe.
 */
final class MinioCredentials implements AwsCredentialsProvider, SdkAutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(MinioCredentials.class);

    private final AwsCredentialsProvider sdk;
    private final AwsCredentials minio;

    /** The provider in use; null before the first request. */
    private volatile AwsCredentialsProvider chosen;

    private MinioCredentials(AwsCredentialsProvider sdk, AwsCredentials minio) {
        this.sdk = sdk;
        this.minio = minio;
    }

    /** The SDK's provider itself, unless the environment has a complete pair of variables. */
    static AwsCredentialsProvider after(
            AwsCredentialsProvider sdk, Map<String, String> environment) {
        return pair(environment, "MINIO_ROOT_USER", "MINIO_ROOT_PASSWORD")
                .or(() -> pair(environment, "MINIO_ACCESS_KEY", "MINIO_SECRET_KEY"))
                .<AwsCredentialsProvider>map(minio -> new MinioCredentials(sdk, minio))
                .orElse(sdk);
    }

    private static Optional<AwsCredentials> pair(
            Map<String, String> environment, String accessKeyName, String secretKeyName) {
        String accessKey = environment.getOrDefault(accessKeyName, "");
        String secretKey = environment.getOrDefault(secretKeyName, "");
        return accessKey.isBlank() || secretKey.isBlank()
                ? Optional.empty()
                : Optional.of(AwsBasicCredentials.create(accessKey, secretKey));
    }

    @Override
    public AwsCredentials resolveCredentials() {
        AwsCredentialsProvider provider = chosen;
        return (provider == null ? choose() : provider).resolveCredentials();
    }

    /** Makes the SDK's provider renew credentials that S3 has rejected as expired. */
    @Override
    public CompletableFuture<Void> invalidate(AwsCredentialsIdentity identity) {
        return sdk.invalidate(identity);
    }

    private synchronized AwsCredentialsProvider choose() {
        if (chosen == null) {
            try {
                sdk.resolveCredentials();
                chosen = sdk;
            } catch (SdkClientException none) {
                LOG.info("the AWS SDK found no credentials; using MinIO's environment variables");
                chosen = () -> minio;
            }
        }
        return chosen;
    }

    @Override
    public void close() {
        if (sdk instanceof SdkAutoCloseable closeable) {
            closeable.close();
        }
    }
}
