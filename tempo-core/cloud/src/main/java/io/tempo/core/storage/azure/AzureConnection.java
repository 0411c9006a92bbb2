package io.tempo.core.storage.azure;

import com.azure.core.credential.TokenCredential;
import com.azure.core.http.HttpClient;
import com.azure.core.http.HttpPipelineCallContext;
import com.azure.core.http.HttpPipelineNextPolicy;
import com.azure.core.http.HttpPipelineNextSyncPolicy;
import com.azure.core.http.HttpResponse;
import com.azure.core.http.jdk.httpclient.JdkHttpClientBuilder;
import com.azure.core.http.policy.HttpPipelinePolicy;
import com.azure.core.util.SharedExecutorService;
import com.azure.identity.ManagedIdentityCredentialBuilder;
import com.azure.identity.WorkloadIdentityCredentialBuilder;
import com.azure.storage.blob.BlobContainerClient;
import com.azure.storage.blob.BlobContainerClientBuilder;
import com.azure.storage.blob.BlobServiceVersion;
import com.azure.storage.common.StorageSharedKeyCredential;
import com.azure.storage.common.policy.RequestRetryOptions;

import io.tempo.core.client.UnderscoreHostNames;
import io.tempo.core.config.AzureConfig;
import io.tempo.core.proxy.HttpProxies;
import io.tempo.core.storage.bucket.ReadProgressListener;
import io.tempo.core.storage.bucket.RequestMetrics;

import reactor.core.publisher.Mono;

import java.io.IOException;
import java.time.Duration;
import java.util.Base64;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Executors;
import java.util.concurrent.ScheduledThreadPoolExecutor;
import java.util.regex.Pattern;

/**
 * Creates the client of an Azure container. The client does not retry: {@link AzureObjectStore}
 * does.
 */
final class AzureConnection {

    /** The key of a download's {@link ReadProgressListener} in its context. */
    static final String PROGRESS = "io.tempo.progress";

    private static final Duration CONNECT_TIMEOUT = Duration.ofSeconds(5);

    /** The SDK's default is the newest version, which reaches some regions and clouds later. */
    private static final BlobServiceVersion VERSION = BlobServiceVersion.V2023_11_03;

    private static final Pattern DOMAIN = Pattern.compile("([\\w-]+\\.)*blob(\\.[\\w-]+)+(:\\d+)?");
    private static final Pattern EMULATOR = Pattern.compile("(https?://)?[\\w.-]+:\\d+");

    static {
        // The SDK's own executor ends in a shutdown hook, while the last blocks are being flushed.
        ScheduledThreadPoolExecutor timeouts =
                new ScheduledThreadPoolExecutor(16, Thread.ofVirtual().name("azure").factory());
        timeouts.setRemoveOnCancelPolicy(true);
        SharedExecutorService.getInstance().setExecutorService(timeouts);
    }

    private AzureConnection() {}

    /**
     * @param silence the idle timeout: how long the server may send nothing
     */
    static ResettableAzureHttpClient http(HttpProxies proxies, Duration silence) {
        return new ResettableAzureHttpClient(() -> newClient(proxies, silence));
    }

    private static HttpClient newClient(HttpProxies proxies, Duration silence) {
        return new JdkHttpClientBuilder(proxies.newClient())
                .executor(Executors.newVirtualThreadPerTaskExecutor())
                .connectionTimeout(CONNECT_TIMEOUT)
                .writeTimeout(silence.multipliedBy(2))
                .responseTimeout(silence)
                .readTimeout(silence)
                .build();
    }

    /**
     * Sends no request.
     *
     * @throws IOException naming the key or the environment variable that is missing or wrong
     */
    static BlobContainerClient open(
            String block,
            AzureConfig config,
            Map<String, String> environment,
            HttpClient http,
            RequestMetrics metrics)
            throws IOException {
        String account = account(block, config, environment);
        BlobContainerClientBuilder client =
                new BlobContainerClientBuilder()
                        .endpoint(accountUrl(block, account, config.endpointSuffix()))
                        .containerName(config.containerName())
                        .serviceVersion(VERSION)
                        .httpClient(http)
                        .retryOptions(
                                new RequestRetryOptions(null, 1, (Duration) null, null, null, null))
                        .addPolicy(new Timing(metrics))
                        .addPolicy(new AzureFailures.ForeignErrors());
        try {
            if (config.useFederatedToken()) {
                client.credential(workloadIdentity(block, environment, http));
            } else if (config.useManagedIdentity() || !config.userAssignedId().isEmpty()) {
                client.credential(managedIdentity(config.userAssignedId(), http));
            } else {
                client.credential(
                        new StorageSharedKeyCredential(account, key(block, config, environment)));
            }
            return client.buildClient();
        } catch (IllegalArgumentException e) {
            throw new IOException(block + ": " + e.getMessage(), e);
        }
    }

    private static String account(String block, AzureConfig config, Map<String, String> environment)
            throws IOException {
        String account =
                config.storageAccountName().isEmpty()
                        ? environment.getOrDefault("AZURE_STORAGE_ACCOUNT", "")
                        : config.storageAccountName();
        if (!account.matches("[A-Za-z0-9-]+")) {
            throw new IOException(
                    block
                            + ".storage_account_name: expected the name of a storage account, here"
                            + " or in AZURE_STORAGE_ACCOUNT, found '"
                            + account
                            + "'");
        }
        return account;
    }

    /** The clouds have the account in the host name; Azurite has it in the path. */
    static String accountUrl(String block, String account, String suffix) throws IOException {
        Optional<String> underscore = UnderscoreHostNames.problem(suffix);
        if (underscore.isPresent()) {
            throw new IOException(block + ".endpoint_suffix: " + underscore.get());
        }
        if (DOMAIN.matcher(suffix).matches()) {
            return "https://" + account + '.' + suffix;
        }
        if (EMULATOR.matcher(suffix).matches()) {
            return (suffix.contains("://") ? "" : "http://") + suffix + '/' + account;
        }
        throw new IOException(
                block
                        + ".endpoint_suffix: expected a domain such as blob.core.windows.net, or"
                        + " host:port of an emulator, found '"
                        + suffix
                        + "'");
    }

    private static String key(String block, AzureConfig config, Map<String, String> environment)
            throws IOException {
        String key =
                config.storageAccountKey().isSet()
                        ? config.storageAccountKey().value().strip()
                        : environment.getOrDefault("AZURE_STORAGE_KEY", "").strip();
        if (key.isEmpty()) {
            throw new IOException(
                    block
                            + ": no credentials; set use_federated_token, use_managed_identity,"
                            + " storage_account_key or AZURE_STORAGE_KEY");
        }
        try {
            var _ = Base64.getDecoder().decode(key);
        } catch (IllegalArgumentException e) {
            throw new IOException(block + ".storage_account_key: expected a key in Base64", e);
        }
        return key;
    }

    /** Creates a credential from the variables that the workload identity webhook sets in a pod. */
    private static TokenCredential workloadIdentity(
            String block, Map<String, String> environment, HttpClient http) throws IOException {
        WorkloadIdentityCredentialBuilder identity =
                new WorkloadIdentityCredentialBuilder()
                        .clientId(variable(block, environment, "AZURE_CLIENT_ID"))
                        .tenantId(variable(block, environment, "AZURE_TENANT_ID"))
                        .tokenFilePath(variable(block, environment, "AZURE_FEDERATED_TOKEN_FILE"))
                        // Discovery asks the public cloud, which a private cluster may not reach.
                        .disableInstanceDiscovery()
                        .httpClient(http);
        String authority = environment.getOrDefault("AZURE_AUTHORITY_HOST", "");
        if (!authority.isEmpty()) {
            identity.authorityHost(authority);
        }
        return identity.build();
    }

    private static String variable(String block, Map<String, String> environment, String name)
            throws IOException {
        String value = environment.getOrDefault(name, "");
        if (value.isEmpty()) {
            throw new MissingWorkloadIdentityException(
                    block
                            + ".use_federated_token: "
                            + name
                            + " is not set; the pod needs the label"
                            + " azure.workload.identity/use: \"true\"");
        }
        return value;
    }

    /**
     * @param clientId "" for the system-assigned identity
     */
    private static TokenCredential managedIdentity(String clientId, HttpClient http) {
        return new ManagedIdentityCredentialBuilder()
                .clientId(clientId.isEmpty() ? null : clientId)
                .httpClient(http)
                .build();
    }

    private record Timing(RequestMetrics metrics) implements HttpPipelinePolicy {

        @Override
        public Mono<HttpResponse> process(
                HttpPipelineCallContext context, HttpPipelineNextPolicy next) {
            long began = System.nanoTime();
            return next.process().doOnNext(response -> record(context, response, began));
        }

        @Override
        public HttpResponse processSync(
                HttpPipelineCallContext context, HttpPipelineNextSyncPolicy next) {
            long began = System.nanoTime();
            HttpResponse response = next.processSync();
            record(context, response, began);
            return response;
        }

        private void record(HttpPipelineCallContext context, HttpResponse response, long began) {
            String method = context.getHttpRequest().getHttpMethod().name();
            metrics.answered(method, response.getStatusCode(), began);
            context.getData(PROGRESS)
                    .ifPresent(read -> ((ReadProgressListener) read).continuesUnobserved());
        }
    }
}
