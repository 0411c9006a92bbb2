package io.tempo.core.config.loader;

import io.tempo.core.config.Target;
import io.tempo.core.config.schema.Rendering;
import io.tempo.core.config.schema.Schema;
import io.tempo.core.config.schema.SchemaNode;

import java.util.Arrays;
import java.util.stream.Collectors;

/**
 * Builds the text of {@code tempo help flags}: the common flags with explanations, then the others
 * with their keys.
 */
final class FlagHelp {

    private static final String COMMON =
            """
            Common flags:
              -config.file=FILE               read this YAML file
              -config.expand-env              replace ${NAME} in the file from the environment
              -config.verify                  check the configuration and exit
              -target=all                     the component to run, one of
                    TARGETS
              -server.http-listen-address=localhost
                                              the address of the web UI and the API; 0.0.0.0 for all interfaces
              -server.http-listen-port=3200   the port of the web UI and the API
              -server.grpc-listen-address=localhost
              -server.grpc-listen-port=9095   the port of gRPC queries and of other components
              -distributor.receivers.otlp.http.endpoint=localhost:4318
              -distributor.receivers.otlp.grpc.endpoint=localhost:4317
                                              the addresses that receive spans
              -storage.trace.local.path=DIR   the folder for blocks (./tempo-data/blocks)
              -live-store.wal.path=DIR        the folder for recent spans (./tempo-data/live-store/traces)
              -backend-worker.compaction.block-retention=14d
                                              how long traces are kept
              -backend-worker.compaction.max-bytes=SIZE
                                              delete the oldest blocks when all take more, such as 5GiB
              -auth.tokens-file=FILE          require the tokens in this file; see tempo token create
              -server.allowed-hosts=NAME,NAME the host names under which a proxy shows the server
              -log.level=info                 debug, info, warn or error
              -health                         check whether a running server is ready, and exit
              -health.url=http://localhost:3200/ready   (in the image: the container's server)
              -version                        print the version and exit
              -help                           list the commands and exit
            """;

    private FlagHelp() {}

    static String text() {
        String targets =
                Arrays.stream(Target.values()).map(Target::text).collect(Collectors.joining(", "));
        String common = COMMON.replace("TARGETS", targets);
        StringBuilder others = new StringBuilder();
        StringBuilder ignored = new StringBuilder();
        CommandLine.PATHS.forEach((flag, path) -> {
            if (!hasEffect(path)) {
                ignored.append("  -").append(flag).append('\n');
            } else if (!common.contains("  -" + flag + "=")) {
                String value = Rendering.defaultOf(Schema.leafAt(path));
                others.append("  -").append(flag).append(value.isEmpty() ? "" : "=" + value);
                others.append("\n        key ").append(path).append('\n');
            }
        });
        return common
                + "\nOther flags, each with its default and its key in docs/configuration.md:\n"
                + others
                + "\nFlags of Grafana Tempo that are accepted and have no effect:\n"
                + ignored;
    }

    private static boolean hasEffect(String path) {
        SchemaNode node = Schema.ROOT;
        for (String key : path.split("\\.", -1)) {
            node = ((SchemaNode.Block) node).children().get(key);
            if (node.mark() != SchemaNode.Mark.HONOURED) {
                return false;
            }
        }
        return true;
    }
}
