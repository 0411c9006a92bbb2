package io.tempo.core.storage.azure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.azure.core.http.HttpClient;
import com.azure.core.http.HttpHeaderName;
import com.azure.core.http.HttpHeaders;
import com.azure.core.http.HttpRequest;
import com.azure.core.http.HttpResponse;
import com.azure.storage.blob.BlobContainerClient;
import com.azure.storage.blob.BlobContainerClientBuilder;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tempo.core.config.BackoffConfig;
import io.tempo.core.config.loader.ConfigLoader;
import io.tempo.core.files.FileFailure;
import io.tempo.core.proxy.HttpProxies;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import reactor.core.publisher.Flux;
import reactor.core.publisher.Mono;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.charset.Charset;
import java.nio.file.Files;
import java.nio.file.NoSuchFileException;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CopyOnWriteArrayList;

/** Endpoints and credentials. All requests are answered within the process. */
class AzureConnectionTest {

    private static final String EMULATOR = "endpoint_suffix: 'https://127.0.0.1:1', ";

    private final List<HttpRequest> requests = new CopyOnWriteArrayList<>();

    private void open(String keys, Map<String, String> environment) throws IOException {
        String yaml =
                "storage: {trace: {backend: azure, azure: {container_name: c, " + keys + "}}}";
        AzureObjectStore.open(
                        "storage.trace.azure",
                        ConfigLoader.fromYaml(yaml).storage().trace().azure(),
                        new SimpleMeterRegistry(),
                        environment,
                        new ResettableAzureHttpClient(() -> this::answer),
                        HttpProxies.ofEnvironment(Map.of()),
                        new BackoffConfig(Duration.ZERO, Duration.ZERO))
                .close();
    }

    private Mono<HttpResponse> answer(HttpRequest request) {
        requests.add(request);
        return Mono.just(
                request.getUrl().getPath().endsWith("/token")
                        ? new Ok(
                                request,
                                "json",
                                "{\"access_token\":\"granted\",\"expires_in\":3600}")
                        : new Ok(
                                request,
                                "xml",
                                "<EnumerationResults><Blobs/></EnumerationResults>"));
    }

    private String authorization() {
        return requests.getLast().getHeaders().getValue(HttpHeaderName.AUTHORIZATION);
    }

    private void openWithToken(Path token) throws IOException {
        open(
                EMULATOR + "storage_account_name: a, use_federated_token: true",
                Map.of(
                        "AZURE_CLIENT_ID", "client",
                        "AZURE_TENANT_ID", "tenant",
                        "AZURE_FEDERATED_TOKEN_FILE", token.toString(),
                        "AZURE_AUTHORITY_HOST", "https://127.0.0.1:2/"));
    }

    @Test
    void aMissingTokenFileIsNamedAndNotRetried(@TempDir Path folder) {
        Path token = folder.resolve("token");
        assertThatThrownBy(() -> openWithToken(token))
                .hasMessageEndingWith(FileFailure.describe(new NoSuchFileException("" + token)));
    }

    @Test
    void workloadIdentityExchangesTheTokenOfThePod(@TempDir Path folder) throws IOException {
        openWithToken(Files.writeString(folder.resolve("token"), "token-of-the-pod"));
        assertThat(requests).as("token, listing, account").hasSize(3);
        assertThat(requests.getFirst().getUrl())
                .hasToString("https://127.0.0.1:2/tenant/oauth2/v2.0/token");
        assertThat(requests.getFirst().getBodyAsBinaryData().toString())
                .contains("client_assertion=token-of-the-pod", "client_id=client");
        assertThat(authorization()).isEqualTo("Bearer granted");
    }

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void aHierarchicalNamespaceIsDetected(boolean enabled) {
        HttpClient account =
                request -> {
                    Ok ok = new Ok(request, "xml", "");
                    ok.headers.set(HttpHeaderName.fromString("x-ms-is-hns-enabled"), "" + enabled);
                    return Mono.just(ok);
                };
        BlobContainerClient container =
                new BlobContainerClientBuilder()
                        .endpoint("https://127.0.0.1:1/a/c")
                        .httpClient(account)
                        .buildClient();
        assertThat(AzureObjectStore.hasHierarchicalNamespace(container)).isEqualTo(enabled);
    }

    @Test
    void accountAndKeyMayComeFromTheEnvironment() throws IOException {
        open(EMULATOR, Map.of("AZURE_STORAGE_ACCOUNT", "a", "AZURE_STORAGE_KEY", "a2V5\n"));
        assertThat(authorization()).startsWith("SharedKey a:");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            value = {
                "storage_account_key: a2V5 | storage_account_name: expected",
                "storage_account_name: a | no credentials",
                "storage_account_name: a, storage_account_key: not a key | key in Base64",
                "storage_account_name: a, use_federated_token: true | AZURE_CLIENT_ID is not set",
                "storage_account_name: a, endpoint_suffix: core.windows.net | endpoint_suffix:"
            })
    void aWrongConfigurationIsNamedBeforeAnyRequest(String keys, String message) {
        assertThatThrownBy(() -> open(keys, Map.of()))
                .isInstanceOf(IOException.class)
                .hasMessageContainingAll("storage.trace.azure", message);
        assertThat(requests).isEmpty();
    }

    @ParameterizedTest
    @CsvSource({
        "blob.core.windows.net, https://a.blob.core.windows.net",
        "privatelink.blob.core.chinacloudapi.cn, https://a.privatelink.blob.core.chinacloudapi.cn",
        "azurite:10000, http://azurite:10000/a"
    })
    void theAccountIsInTheHostNameExceptAtEmulators(String suffix, String url) throws IOException {
        assertThat(AzureConnection.accountUrl("storage.trace.azure", "a", suffix)).isEqualTo(url);
    }

    private static final class Ok extends HttpResponse {
        private final HttpHeaders headers = new HttpHeaders();
        private final String body;

        Ok(HttpRequest request, String format, String body) {
            super(request);
            this.headers.set(HttpHeaderName.CONTENT_TYPE, "application/" + format);
            this.body = body;
        }

        @Override
        public int getStatusCode() {
            return 200;
        }

        @Override
        @SuppressWarnings("deprecation") // it is abstract
        public String getHeaderValue(String name) {
            return headers.getValue(HttpHeaderName.fromString(name));
        }

        @Override
        public HttpHeaders getHeaders() {
            return headers;
        }

        @Override
        public Flux<ByteBuffer> getBody() {
            return getBodyAsByteArray().map(ByteBuffer::wrap).flux();
        }

        @Override
        public Mono<byte[]> getBodyAsByteArray() {
            return Mono.just(body.getBytes(UTF_8));
        }

        @Override
        public Mono<String> getBodyAsString() {
            return Mono.just(body);
        }

        @Override
        public Mono<String> getBodyAsString(Charset charset) {
            return Mono.just(body);
        }
    }

    @Test
    void namesAnUnderscore() {
        assertThatThrownBy(() -> AzureConnection.accountUrl("azure", "a", "my_azurite:10000"))
                .hasMessageContaining(
                        "azure.endpoint_suffix: the host name my_azurite has an underscore");
    }
}
