package io.tempo.hosts;

import static org.assertj.core.api.Assertions.assertThat;

import java.net.URLEncoder;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** Prometheus and HAProxy, as they are installed on this machine. */
final class Programs {

    private Programs() {}

    static Container container(String program, List<String> arguments) {
        String installed = Command.run(List.of("sh", "-c", "command -v " + program), "").checked();
        List<String> command = new ArrayList<>(List.of("/" + program));
        command.addAll(arguments);
        return new Container(command).mount("/" + program, Path.of(installed.strip()));
    }

    /** Waits until a PromQL query has a result. */
    static void awaitSeries(Host prometheus, String query) {
        String path = "/api/v1/query?query=" + URLEncoder.encode(query, StandardCharsets.UTF_8);
        prometheus.await(
                "it has " + query,
                () -> assertThat(Http.body(prometheus, 9090, path)).contains("\"value\""));
    }
}
