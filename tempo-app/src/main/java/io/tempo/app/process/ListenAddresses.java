package io.tempo.app.process;

import io.tempo.core.config.Config;
import io.tempo.core.config.ReceiversConfig;
import io.tempo.core.config.ServerConfig;
import io.tempo.core.config.Target;
import io.tempo.core.files.FileFailure;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * The addresses that a process listens on.
 *
 * @param api a URL
 * @param grpc host and port
 * @param otlpHttp a URL with its path
 * @param otlpGrpc a URL
 */
record ListenAddresses(
        String api, String grpc, Optional<String> otlpHttp, Optional<String> otlpGrpc) {

    static ListenAddresses of(Config config, TempoProcess process) {
        ServerConfig server = config.server();
        ReceiversConfig receivers = config.distributor().receivers();
        return new ListenAddresses(
                scheme(server.httpTlsConfig().enabled())
                        + address(server.httpListenAddress(), process.httpPort()),
                address(server.grpcListenAddress(), process.grpcPort()),
                receivers
                        .otlpHttp()
                        .filter(_ -> process.otlpHttpPort() > 0)
                        .map(http ->
                                scheme(http.server().tls().isPresent())
                                        + address(
                                                host(http.server().endpoint()),
                                                process.otlpHttpPort())
                                        + http.path()),
                receivers
                        .otlpGrpc()
                        .filter(_ -> process.otlpGrpcPort() > 0)
                        .map(grpc ->
                                scheme(grpc.tls().isPresent())
                                        + address(host(grpc.endpoint()), process.otlpGrpcPort())));
    }

    /** Formats the addresses for people to read. */
    List<String> lines(Target target) {
        List<String> lines = new ArrayList<>();
        if (target == Target.ALL || target == Target.QUERY_FRONTEND) {
            lines.add("look at traces  " + api);
        } else {
            lines.add("status page at  " + api + "/status");
        }
        if (target != Target.ALL) {
            lines.add("gRPC at         " + grpc);
        }
        List<String> otlp = new ArrayList<>();
        otlpHttp.ifPresent(url -> otlp.add(url + " (OTLP/HTTP)"));
        otlpGrpc.ifPresent(url -> otlp.add(url.replaceFirst("^https?://", "") + " (OTLP/gRPC)"));
        if (!otlp.isEmpty()) {
            lines.add("send spans to   " + String.join(" or ", otlp));
        }
        return lines;
    }

    /** Writes the addresses to a file atomically, for programs such as {@code tempo-junit}. */
    void write(Path file) throws IOException {
        String text =
                "api="
                        + api
                        + "\n"
                        + otlpHttp.map(url -> "otlp.http=" + url + "\n").orElse("")
                        + otlpGrpc.map(url -> "otlp.grpc=" + url + "\n").orElse("");
        try {
            Path partial = Files.writeString(Path.of(file + ".part"), text);
            Files.move(partial, file, StandardCopyOption.ATOMIC_MOVE);
        } catch (IOException e) {
            throw FileFailure.of("server.addresses_file", e);
        }
    }

    private static String scheme(boolean tls) {
        return tls ? "https://" : "http://";
    }

    private static String host(String endpoint) {
        return endpoint.substring(0, endpoint.lastIndexOf(':'));
    }

    /**
     * Formats an address. A listener on all interfaces is shown as localhost, which a browser can
     * open.
     */
    private static String address(String host, int port) {
        if (host.matches("|0\\.0\\.0\\.0|\\[?::]?")) {
            return "localhost:" + port;
        }
        return (host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host) + ":" + port;
    }
}
