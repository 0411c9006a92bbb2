package io.tempo.core.ingest.kafka.client;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;

import io.tempo.core.files.FileFailure;
import io.tempo.core.json.Json;

import java.io.IOException;
import java.io.InputStream;
import java.io.InterruptedIOException;
import java.net.UnixDomainSocketAddress;
import java.nio.channels.Channels;
import java.nio.channels.SocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;

/**
 * Credentials for Kafka as a JSON object: from the configuration, a file, or an HTTP server on a
 * Unix socket. They are read at each sign-in, since they expire. Errors never quote them.
 *
 * @param prefix the prefix of the configuration keys, for errors: {@code
 *     ingest.kafka.sasl_oauthbearer_}
 * @param file "" for none, like {@code socket}
 * @param timeout the timeout for the socket's response; zero for none
 */
record CredentialSource(
        String prefix,
        Optional<JsonNode> configured,
        String file,
        String socket,
        Duration timeout) {

    /** The client setting that passes a source to a callback handler. */
    static final String SETTING = "tempo.sasl.credentials";

    private static final int MAX_BYTES = 1 << 20;

    /** Returns how many of the three sources (text, file and socket) are configured. */
    long count() {
        return Stream.of(configured.isPresent(), !file.isEmpty(), !socket.isEmpty())
                .filter(set -> set)
                .count();
    }

    /** The credentials now, with a text in each of the required fields. */
    JsonNode read(String... required) throws IOException {
        if (configured.isPresent()) {
            return configured.get();
        }
        JsonNode json;
        try {
            json = Json.MAPPER.readTree(file.isEmpty() ? askSocket() : readFile());
        } catch (JsonProcessingException e) {
            json = Json.MAPPER.missingNode();
        } catch (IOException e) {
            throw new IOException(this + ": " + FileFailure.describe(e), e);
        }
        for (String field : required) {
            if (Json.pathIgnoringCase(json, field).asText("").isEmpty()) {
                throw new IOException(this + ": expected a JSON object with the field " + field);
            }
        }
        return json;
    }

    private String readFile() throws IOException {
        try (InputStream in = Files.newInputStream(Path.of(file))) {
            return new String(in.readNBytes(MAX_BYTES), UTF_8);
        }
    }

    private String askSocket() throws IOException {
        FutureTask<String> answer = new FutureTask<>(this::get);
        Thread.startVirtualThread(answer);
        try {
            return timeout.isPositive()
                    ? answer.get(timeout.toMillis(), TimeUnit.MILLISECONDS)
                    : answer.get();
        } catch (ExecutionException e) {
            throw new IOException(e.getCause().getMessage(), e);
        } catch (TimeoutException e) {
            throw new IOException("no answer within " + timeout.toMillis() + " ms", e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new InterruptedIOException("interrupted");
        } finally {
            answer.cancel(true);
        }
    }

    /**
     * Java's HTTP client has no Unix sockets. In HTTP/1.0 a body is plain, and ends with the
     * connection.
     */
    private String get() throws IOException {
        try (SocketChannel channel = SocketChannel.open(UnixDomainSocketAddress.of(socket))) {
            channel.write(UTF_8.encode("GET / HTTP/1.0\r\nHost: localhost\r\n\r\n"));
            String response =
                    new String(Channels.newInputStream(channel).readNBytes(MAX_BYTES), UTF_8);
            int body = response.indexOf("\r\n\r\n");
            if (body < 0 || !response.startsWith(" 200", "HTTP/1.0".length())) {
                throw new IOException("expected an HTTP response with status 200");
            }
            return response.substring(body);
        }
    }

    @Override
    public String toString() {
        return prefix + (file.isEmpty() ? "http_socket_path " + socket : "file_path " + file);
    }
}
