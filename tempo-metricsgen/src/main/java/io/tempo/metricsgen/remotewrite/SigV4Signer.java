package io.tempo.metricsgen.remotewrite;

import com.linecorp.armeria.common.HttpHeaderNames;
import com.linecorp.armeria.common.HttpHeadersBuilder;

import io.tempo.core.client.ReceiverUrl;
import io.tempo.core.client.RequestAuthenticator;
import io.tempo.core.client.UnderscoreHostNames;
import io.tempo.core.config.RemoteWriteConfig;

import software.amazon.awssdk.auth.credentials.AwsBasicCredentials;
import software.amazon.awssdk.auth.credentials.AwsCredentialsProvider;
import software.amazon.awssdk.auth.credentials.DefaultCredentialsProvider;
import software.amazon.awssdk.auth.credentials.StaticCredentialsProvider;
import software.amazon.awssdk.core.exception.SdkException;
import software.amazon.awssdk.http.ContentStreamProvider;
import software.amazon.awssdk.http.SdkHttpMethod;
import software.amazon.awssdk.http.SdkHttpRequest;
import software.amazon.awssdk.http.auth.aws.signer.AwsV4HttpSigner;
import software.amazon.awssdk.http.auth.spi.signer.SignRequest;
import software.amazon.awssdk.regions.Region;
import software.amazon.awssdk.regions.providers.DefaultAwsRegionProviderChain;
import software.amazon.awssdk.services.sts.StsClient;
import software.amazon.awssdk.services.sts.auth.StsAssumeRoleCredentialsProvider;
import software.amazon.awssdk.services.sts.model.AssumeRoleRequest;

import java.io.IOException;
import java.net.URI;
import java.util.Optional;

/**
 * Signs requests with AWS Signature Version 4. The region and credentials are looked up at the
 * first request, so that checking a configuration needs no network.
 */
final class SigV4Signer implements RequestAuthenticator {

    private final RemoteWriteConfig.SigV4 config;
    private final AwsV4HttpSigner signer = AwsV4HttpSigner.create();

    /** The region and credentials; null before the first request. */
    private Identity identity;

    private record Identity(Region region, AwsCredentialsProvider credentials) {}

    /**
     * @param key the configuration key of the block {@code sigv4}, for errors
     * @throws IOException naming the key that cannot be used
     */
    SigV4Signer(String key, RemoteWriteConfig.SigV4 config) throws IOException {
        if (config.accessKey().isEmpty() == config.secretKey().isSet()) {
            throw new IOException(key + ": expected both access_key and secret_key, or neither");
        }
        this.config = config;
    }

    @Override
    public void authenticate(ReceiverUrl url, HttpHeadersBuilder headers, byte[] body)
            throws IOException {
        Optional<String> underscore = UnderscoreHostNames.problem(url.host());
        if (underscore.isPresent()) {
            throw new IOException("sigv4: " + underscore.get());
        }
        try {
            Identity own = identity();
            SdkHttpRequest signed =
                    signer.sign(
                                    SignRequest.builder(own.credentials().resolveCredentials())
                                            .request(
                                                    SdkHttpRequest.builder()
                                                            .method(SdkHttpMethod.POST)
                                                            .uri(URI.create(url.toString()))
                                                            .build())
                                            .payload(
                                                    ContentStreamProvider.fromByteArrayUnsafe(body))
                                            .putProperty(
                                                    AwsV4HttpSigner.SERVICE_SIGNING_NAME,
                                                    config.serviceName())
                                            .putProperty(
                                                    AwsV4HttpSigner.REGION_NAME, own.region().id())
                                            .build())
                            .request();
            signed.forEachHeader(headers::set);
            // HttpPoster sends the same value: ReceiverUrl.authority.
            headers.remove(HttpHeaderNames.HOST);
        } catch (SdkException e) {
            throw new IOException("sigv4: " + e.getMessage(), e);
        }
    }

    private synchronized Identity identity() {
        if (identity == null) {
            String profile = config.profile().isEmpty() ? null : config.profile();
            Region region =
                    config.region().isEmpty()
                            ? DefaultAwsRegionProviderChain.builder()
                                    .profileName(profile)
                                    .build()
                                    .getRegion()
                            : Region.of(config.region());
            AwsCredentialsProvider own =
                    config.accessKey().isEmpty()
                            ? DefaultCredentialsProvider.builder().profileName(profile).build()
                            : StaticCredentialsProvider.create(
                                    AwsBasicCredentials.create(
                                            config.accessKey(), config.secretKey().value()));
            identity =
                    new Identity(
                            region, config.roleArn().isEmpty() ? own : assumeRole(region, own));
        }
        return identity;
    }

    private AwsCredentialsProvider assumeRole(Region region, AwsCredentialsProvider own) {
        return StsAssumeRoleCredentialsProvider.builder()
                .stsClient(StsClient.builder().region(region).credentialsProvider(own).build())
                .refreshRequest(
                        AssumeRoleRequest.builder()
                                .roleArn(config.roleArn())
                                .roleSessionName("tempo-remote-write")
                                .externalId(
                                        config.externalId().isEmpty() ? null : config.externalId())
                                .build())
                .build();
    }
}
