package io.tempo.app.process;

import io.tempo.core.config.Config;
import io.tempo.core.config.ReceiversConfig;
import io.tempo.core.config.ServerConfig;
import io.tempo.core.config.Target;

import java.util.ArrayList;
import java.util.List;

/** The addresses that a process prints at its start. {@code tempo-junit} parses these lines. */
final class Addresses {

    private Addresses() {}

    static List<String> of(Config config, TempoProcess process) {
        ServerConfig server = config.server();
        String http =
                scheme(server.httpTlsConfig().enabled())
                        + address(server.httpListenAddress(), process.httpPort());
        List<String> lines = new ArrayList<>();
        if (config.target() == Target.ALL || config.target() == Target.QUERY_FRONTEND) {
            lines.add("look at traces  " + http);
        } else {
            lines.add("status page at  " + http + "/status");
        }
        if (config.target() != Target.ALL) {
            lines.add("gRPC at         " + address(server.grpcListenAddress(), process.grpcPort()));
        }
        List<String> otlp = new ArrayList<>();
        if (process.otlpHttpPort() > 0) {
            ReceiversConfig.OtlpHttp receiver =
                    config.distributor().receivers().otlpHttp().orElseThrow();
            otlp.add(
                    scheme(receiver.server().tls().isPresent())
                            + address(host(receiver.server().endpoint()), process.otlpHttpPort())
                            + receiver.path()
                            + " (OTLP/HTTP)");
        }
        if (process.otlpGrpcPort() > 0) {
            ReceiversConfig.Grpc receiver =
                    config.distributor().receivers().otlpGrpc().orElseThrow();
            otlp.add(address(host(receiver.endpoint()), process.otlpGrpcPort()) + " (OTLP/gRPC)");
        }
        if (!otlp.isEmpty()) {
            lines.add("send spans to   " + String.join(" or ", otlp));
        }
        return lines;
    }

    private static String scheme(boolean tls) {
        return tls ? "https://" : "http://";
    }

    private static String host(String endpoint) {
        return endpoint.substring(0, endpoint.lastIndexOf(':'));
    }

    /** A listener on all interfaces is shown as localhost, which a browser can open. */
    private static String address(String host, int port) {
        if (host.matches("|0\\.0\\.0\\.0|\\[?::]?")) {
            return "localhost:" + port;
        }
        return (host.contains(":") && !host.startsWith("[") ? "[" + host + "]" : host) + ":" + port;
    }
}
