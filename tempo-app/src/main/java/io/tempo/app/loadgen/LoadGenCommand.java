package io.tempo.app.loadgen;

import io.tempo.app.client.TokenOption;
import io.tempo.core.client.UnderscoreHostNames;
import io.tempo.core.load.LoadShape;
import io.tempo.core.load.RequestSource;
import io.tempo.core.load.TrafficPattern;
import io.tempo.core.model.TenantId;

import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.Spec;

import java.net.URI;
import java.util.concurrent.Callable;

/** {@code tempo loadgen}. */
@Command(
        name = "loadgen",
        mixinStandardHelpOptions = true,
        sortOptions = false,
        description = {
            "Sends OTLP spans over several connections, one request at a time on each, and prints the throughput "
                    + "and latency.",
            "The same seed sends the same spans, apart from their time."
        })
public final class LoadGenCommand implements Callable<Integer> {

    /**
     * With a quarter more spans still below 4 MiB, the most that Tempo takes over gRPC by
     * default.
     */
    private static final int MAX_DEFAULT_SPANS = 8_000;

    @Spec private CommandSpec spec;

    @Option(
            names = "--endpoint",
            description =
                    "where to send: host and port (default: localhost:4318, gRPC: localhost:4317)")
    private String endpoint;

    @Option(
            names = "--protocol",
            defaultValue = "http",
            description = "http or grpc (default: ${DEFAULT-VALUE})")
    private Protocol protocol;

    @Option(
            names = "--shape",
            defaultValue = "bulk",
            description = {
                "the kind of traffic (default: ${DEFAULT-VALUE})",
                "bulk: whole traces in large requests",
                "fleet: 300 pods, small gzip requests",
                "genai: attributes of 2 to 100 kB",
                "keys: 100,000 keys, ids in span names",
                "long: 12 traces that never end",
                "tenants: a trickle from many tenants"
            })
    private TrafficPattern shape;

    @Option(
            names = "--spans",
            description = "the approximate number of spans (default: by shape; bulk: 1000000)")
    private Long spans;

    @Option(
            names = "--rate",
            defaultValue = "0",
            description =
                    "spans per second; 0 is as fast as the server accepts them (default: ${DEFAULT-VALUE})")
    private double rate;

    @Option(names = "--connections", description = "connections (default: by shape; bulk: 4)")
    private Integer connections;

    @Option(
            names = "--traces-per-request",
            description =
                    "traces in a request (default: 50, fewer if they would have more than 8000"
                            + " spans, or a twentieth of --spans)")
    private Integer givenTracesPerRequest;

    private int tracesPerRequest;

    @Option(
            names = "--spans-per-trace",
            defaultValue = "20",
            description = "the approximate number of spans per trace (default: ${DEFAULT-VALUE})")
    private int spansPerTrace;

    @Option(
            names = "--seed",
            defaultValue = "1",
            description = "the seed of the generated spans (default: ${DEFAULT-VALUE})")
    private long seed;

    @Option(names = "--tenant", description = "value of X-Scope-OrgID (default: none)")
    private String tenant;

    @Option(
            names = "--tenants",
            defaultValue = "" + TrafficPattern.DEFAULT_TENANTS,
            description =
                    "tenants of the shape tenants, named <tenant>-<number> (default:"
                            + " ${DEFAULT-VALUE})")
    private int tenants;

    @Mixin private TokenOption token;

    enum Protocol {
        http,
        grpc
    }

    @Override
    public Integer call() throws Exception {
        spans = spans == null ? shape.spans() : spans;
        connections = connections == null ? shape.connections() : connections;
        onlyWith(TrafficPattern.BULK, "--traces-per-request");
        onlyWith(TrafficPattern.BULK, "--spans-per-trace");
        onlyWith(TrafficPattern.TENANTS, "--tenants");
        tracesPerRequest =
                givenTracesPerRequest != null
                        ? givenTracesPerRequest
                        : Math.clamp(
                                // Small requests for few spans, so that the total is close.
                                Math.min(MAX_DEFAULT_SPANS, spans / 20) / Math.max(1, spansPerTrace),
                                1,
                                LoadShape.DEFAULT_TRACES_PER_REQUEST);
        if (connections < 1 || connections > 10_000) {
            throw new ParameterException(
                    spec.commandLine(), "--connections takes 1 to 10000: got " + connections);
        }
        if (spans < 1 || !(rate >= 0) || tracesPerRequest < 1 || spansPerTrace < 1 || tenants < 1) {
            throw new ParameterException(
                    spec.commandLine(),
                    "--spans, --traces-per-request, --spans-per-trace and --tenants take positive"
                            + " numbers, --rate 0 or more");
        }
        checkMemory();
        checkTenant();
        URI target = target();
        LoadGenerator generator =
                new LoadGenerator(
                        new LoadGenerator.Settings(
                                target.getHost(),
                                target.getPort(),
                                protocol == Protocol.grpc,
                                spans,
                                rate,
                                connections,
                                shape,
                                this::requests,
                                tenant,
                                tenants,
                                token.authorization()));
        LoadReport report = generator.run();
        spec.commandLine().getOut().println(report.text());
        return report.failures() == 0 ? 0 : 1;
    }

    private RequestSource requests() {
        return shape == TrafficPattern.BULK
                ? new LoadShape(seed, tracesPerRequest, spansPerTrace)
                : shape.requests(seed);
    }

    private void onlyWith(TrafficPattern needed, String option) {
        if (shape != needed && spec.commandLine().getParseResult().hasMatchedOption(option)) {
            throw new ParameterException(
                    spec.commandLine(), option + " applies only to --shape=" + needed);
        }
    }

    /** Requests are made whole, one for each connection. */
    private void checkMemory() {
        if (shape != TrafficPattern.BULK) {
            return;
        }
        double needed = connections * LoadShape.memoryBytes(tracesPerRequest, spansPerTrace);
        long most = Runtime.getRuntime().maxMemory();
        if (needed > most) {
            throw new ParameterException(
                    spec.commandLine(),
                    "%d connections with requests of %d traces of %d spans need about %.0f MB of memory, and there are %d: lower --connections, --traces-per-request or --spans-per-trace"
                            .formatted(
                                    connections,
                                    tracesPerRequest,
                                    spansPerTrace,
                                    needed / 1e6,
                                    most / 1_000_000));
        }
    }

    private void checkTenant() {
        if (tenant != null) {
            try {
                TenantId.parse(shape.tenant(tenant, tenants - 1, tenants));
            } catch (IllegalArgumentException e) {
                throw new ParameterException(spec.commandLine(), "--tenant: " + e.getMessage());
            }
        }
    }

    private URI target() {
        String given =
                endpoint != null
                        ? endpoint
                        : protocol == Protocol.grpc ? "localhost:4317" : "localhost:4318";
        try {
            URI uri = URI.create(given.contains("://") ? given : "http://" + given);
            if (uri.getHost() != null && uri.getPort() > 0 && uri.getPort() < 65_536) {
                return uri;
            }
        } catch (IllegalArgumentException notAnAddress) {
            // Said below.
        }
        throw new ParameterException(
                spec.commandLine(),
                UnderscoreHostNames.problem(given)
                        .map(problem -> "--endpoint: " + problem)
                        .orElse("--endpoint takes host:port: got " + given));
    }
}
