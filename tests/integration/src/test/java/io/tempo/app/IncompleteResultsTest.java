package io.tempo.app;

import static io.opentelemetry.proto.trace.v1.Status.StatusCode.STATUS_CODE_ERROR;
import static io.opentelemetry.proto.trace.v1.Status.StatusCode.STATUS_CODE_OK;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;
import com.google.common.collect.MoreCollectors;
import com.google.common.primitives.Bytes;
import com.google.common.primitives.Ints;
import com.google.protobuf.Message;
import com.google.protobuf.util.JsonFormat;
import com.linecorp.armeria.server.ServiceConfig;

import io.grpc.CallOptions;
import io.grpc.ClientInterceptors;
import io.grpc.ManagedChannel;
import io.grpc.Metadata;
import io.grpc.MethodDescriptor;
import io.grpc.okhttp.OkHttpChannelBuilder;
import io.grpc.stub.ClientCalls;
import io.grpc.stub.MetadataUtils;
import io.tempo.app.config.ServerConfigLoader;
import io.tempo.app.process.TempoProcess;
import io.tempo.core.search.Caveats;
import io.tempo.core.server.RoutePermission;
import io.tempo.core.tempopb.StreamingQuerierGrpc;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FixedPorts;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.Golden;
import io.tempo.core.testing.SharedBroker;
import io.tempo.integration.RootSpans;
import io.tempo.integration.TempoClient;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;
import org.assertj.core.api.SoftAssertions;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.api.parallel.ResourceLock;

import picocli.CommandLine;

import java.io.IOException;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicReference;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * The contract of all interfaces: each query route, stream, MCP tool and command says when data
 * could not be read, and none does otherwise. Their names come from the running server and the
 * command line, and their arguments from {@link QueryInterfaces}.
 */
@Timeout(600)
class IncompleteResultsTest {

    private static final String STREAMS = "/" + StreamingQuerierGrpc.SERVICE_NAME + "/";
    private static final String MCP = "/api/mcp";
    private static final String DAMAGED = new UUID(7, 7).toString();

    @TempDir private static Path written;
    private static Path soundBlock;
    private static QueryInterfaces examples;

    @TempDir private Path folder;
    private final List<TempoProcess> processes = new ArrayList<>();
    private final SoftAssertions softly = new SoftAssertions();
    private TempoClient client;

    /** A part of the message about the unreadable data; null if all can be read. */
    private String missing;

    private boolean isOnlyDataDamaged;

    /** Stores one block with half an hour of requests, whose last minutes fail. */
    @BeforeAll
    static void writeBlock() throws Exception {
        long end = Instant.now().getEpochSecond() - 60;
        long start = end - 1800;
        try (TempoProcess server = start("all", written, "");
                TempoClient sender = new TempoClient(server.httpPort(), server.otlpHttpPort())) {
            for (byte[] spans :
                    List.of(
                            RootSpans.request("shop", "GET /", start, end - 300, STATUS_CODE_OK),
                            RootSpans.request("shop", "GET /", end - 300, end, STATUS_CODE_ERROR),
                            RootSpans.request("shop", "GET /rare", end - 3, end, STATUS_CODE_OK))) {
                assertThat(sender.send(spans)).isEqualTo(200);
            }
            String trace = RootSpans.traceId("shop", "GET /rare", end - 1);
            QueryInterfaces times = new QueryInterfaces(start, end, trace, "", "", "");
            examples =
                    new QueryInterfaces(
                            start,
                            end,
                            trace,
                            text(sender, "/api/incidents?" + times.times(), "/incidents/0/id"),
                            text(sender, "/api/errors?" + times.times(), "/groups/0/id"),
                            text(
                                    sender,
                                    "/api/changes?quick=true&" + times.halves(),
                                    "/attributePlan"));
        }
        try (Stream<Path> files = Files.walk(written.resolve("blocks"))) {
            soundBlock =
                    files.filter(file -> file.endsWith("meta.json"))
                            .collect(MoreCollectors.onlyElement())
                            .getParent();
        }
    }

    private static String text(TempoClient from, String path, String pointer) throws Exception {
        String text = from.json(path).at(pointer).asText();
        assertThat(text).as(path).isNotEmpty();
        return text;
    }

    private static TempoProcess start(String target, Path data, String more) throws Exception {
        String yaml =
                """
                target: %s
                server:
                  http_listen_address: localhost
                  http_listen_port: 0
                  grpc_listen_address: localhost
                  grpc_listen_port: 0
                distributor: {receivers: {otlp: {protocols: {http: {endpoint: "localhost:0"}}}}}
                storage: {trace: {backend: local, local: {path: %2$s/blocks}}}
                live_store: {wal: {path: %2$s/live}}
                query_frontend: {max_retries: 1}
                overrides: {defaults: {compaction: {compaction_disabled: true}}}
                """
                        .formatted(target, data);
        return TempoProcess.start(ServerConfigLoader.loadYaml("test.yaml", yaml + more));
    }

    @AfterEach
    void stop() {
        if (client != null) {
            client.close();
        }
        processes.reversed().forEach(TempoProcess::close);
    }

    @Test
    void nothingIsMarkedOnASoundStore() throws Exception {
        copyBlock(soundBlock.getFileName().toString());
        processes.add(start("all", folder, ""));
        checkServer();
        checkStorageCommands();
        checkRedactions();
        softly.assertAll();
    }

    @Test
    void allIsMarkedWithAnUnreadableBlock() throws Exception {
        checkWithDamage(false);
    }

    @Test
    void allIsMarkedWithAnUnreadableMeta() throws Exception {
        checkWithDamage(true);
    }

    @Test
    void allIsMarkedWithoutALiveStoreAndKafka() throws Exception {
        missing = "Kafka";
        checkWithoutLiveStore("localhost:" + FixedPorts.next(), "tempo");
    }

    @Test
    @FullSuite
    @ResourceLock(SharedBroker.LOCK)
    void allIsMarkedWithoutALiveStore() throws Exception {
        missing = "no live-store";
        String broker = SharedBroker.get().address();
        String topic = "incomplete-results";
        try (Admin admin = Admin.create(Map.of("bootstrap.servers", broker))) {
            admin.createTopics(List.of(new NewTopic(topic, 1, (short) 1))).all().get();
        }
        checkWithoutLiveStore(broker, topic);
    }

    private void checkWithDamage(boolean inMeta) throws Exception {
        copyBlock(soundBlock.getFileName().toString());
        try (Stream<Path> files = Files.list(copyBlock(DAMAGED))) {
            for (Path file : files.toList()) {
                if (file.getFileName().toString().startsWith("meta") == inMeta) {
                    Files.writeString(file, "{ damaged");
                }
            }
        }
        missing = DAMAGED;
        isOnlyDataDamaged = !inMeta;
        processes.add(start("all", folder, ""));
        checkServer();
        checkStorageCommands();
        checkRedactions();
        softly.assertAll();
    }

    private void checkWithoutLiveStore(String broker, String topic) throws Exception {
        copyBlock(soundBlock.getFileName().toString());
        String kafka = "ingest: {kafka: {address: '%s', topic: %s}}\n".formatted(broker, topic);
        processes.add(start("query-frontend", folder, kafka));
        String frontend =
                "querier: {frontend_worker: {frontend_address: 'localhost:%d'}}"
                        .formatted(processes.getFirst().grpcPort());
        processes.add(start("querier", folder, kafka + frontend));
        checkServer();
        softly.assertAll();
    }

    private Path copyBlock(String id) throws IOException {
        Path copy = Files.createDirectories(folder.resolve("blocks/single-tenant").resolve(id));
        try (Stream<Path> files = Files.list(soundBlock)) {
            for (Path file : files.toList()) {
                Path target = Files.copy(file, copy.resolve(file.getFileName()));
                if (file.getFileName().toString().endsWith(".json")) {
                    String ownId = soundBlock.getFileName().toString();
                    Files.writeString(target, Files.readString(file).replace(ownId, id));
                }
            }
        }
        return copy;
    }

    private void checkServer() throws Exception {
        TempoProcess server = processes.getFirst();
        client = new TempoClient(server.httpPort(), 0);
        Eventually.passes(
                "the server has noticed what is missing",
                () -> {
                    HttpResponse<String> names = client.get("/api/search/tags");
                    assertThat(names.statusCode()).isEqualTo(200);
                    assertThat(caveats(names).toString()).contains(missing == null ? "" : missing);
                });
        List<String> routes =
                server.servers().stream()
                        .flatMap(listener -> listener.serviceConfigs().stream())
                        .filter(IncompleteResultsTest::isForReaders)
                        .map(route -> route.route().patternString())
                        .distinct()
                        .toList();
        assertThat(routes).contains(MCP, STREAMS + "Search", "/api/search");
        for (String route : routes) {
            if (route.equals(MCP)) {
                checkTools();
            } else if (route.startsWith(STREAMS)) {
                checkStream(route.substring(STREAMS.length()), server.grpcPort());
                checkWebStream(route.substring(STREAMS.length()));
            } else {
                for (String request : examplesOf(route, examples.routes())) {
                    checkRoute(request);
                }
            }
        }
        for (String command : commandsBelow(Main.commandLine()).toList()) {
            for (List<String> arguments : examplesOf(command, examples.commands())) {
                checkCommand(command, arguments, "--url=http://localhost:" + server.httpPort());
            }
        }
    }

    private static boolean isForReaders(ServiceConfig route) {
        return Set.of(RoutePermission.READ, RoutePermission.MCP)
                .contains(RoutePermission.of(route).orElseThrow());
    }

    private <T> List<T> examplesOf(String name, Map<String, List<T>> all) {
        softly.assertThat(
                        all.containsKey(name)
                                || storageCommands().containsKey(name)
                                || name.equals("redact")
                                || QueryInterfaces.EXEMPT.contains(name))
                .as("%s has an example in QueryInterfaces", name)
                .isTrue();
        return readsNothingMissing(name) ? List.of() : all.getOrDefault(name, List.of());
    }

    private boolean readsNothingMissing(String name) {
        return isOnlyDataDamaged && QueryInterfaces.READ_ONLY_METAS.contains(name);
    }

    /** Asserts that a sign names the unreadable data, or is empty if there is none. */
    private void checkSign(String what, Object sign) {
        if (missing == null) {
            softly.assertThat(sign.toString()).as(what).isIn("", "[]");
        } else {
            softly.assertThat(sign.toString()).as(what).contains(missing);
        }
    }

    private void checkCaveats(String what, Caveats caveats) {
        checkSign(what, missing == null ? caveats.messages() : caveats.partial());
    }

    private static Caveats caveats(HttpResponse<?> response) {
        return Caveats.ofHeaders(name -> response.headers().firstValue(name).orElse(null));
    }

    private void checkRoute(String request) throws Exception {
        String[] parts = request.split(" ", 2);
        HttpResponse<String> response =
                parts.length == 1 ? client.get(request) : post(parts[0], parts[1]);
        checkCaveats(request, caveats(response));
        checkSign(request, response.headers().firstValue("x-tempo-partial").orElse(""));
        // A comparison with missing spans would be wrong, so it is refused.
        boolean isRefused = missing != null && request.startsWith("/api/v2/traces/diff");
        softly.assertThat(response.statusCode())
                .as("%s: %s", request, response.body())
                .isEqualTo(isRefused ? 422 : 200);
        if (response.statusCode() == 200) {
            checkBody(request, Golden.parse(response.body()));
        }
    }

    /** Checks the signs that a body has room for. */
    private void checkBody(String what, JsonNode body) {
        JsonNode jobs = body.path("metrics");
        if (jobs.has("totalJobs") || what.contains("earch")) {
            softly.assertThat(jobs.path("completedJobs").asInt() < jobs.path("totalJobs").asInt())
                    .as("%s has an unfinished job: %s", what, jobs)
                    .isEqualTo(missing != null);
        }
        if (body.has("trace") || body.has("spans") || body.has("series")) {
            checkSign(what, body.path("message").asText());
            softly.assertThat(body.path("status").asText())
                    .as(what)
                    .isEqualTo(missing == null ? "" : "PARTIAL");
        }
        if (body.has("warnings") && missing != null) {
            checkSign(what, body.get("warnings"));
        }
    }

    private HttpResponse<String> post(String path, String json) throws Exception {
        HttpRequest request =
                client.request(path)
                        .header("Content-Type", "application/json")
                        .POST(HttpRequest.BodyPublishers.ofString(json))
                        .build();
        return client.http().send(request, HttpResponse.BodyHandlers.ofString());
    }

    @SuppressWarnings("unchecked") // all of the service's messages are protobuf's
    private void checkStream(String name, int port) throws Exception {
        assertThat(examples.streams()).containsKey(name);
        var method =
                (MethodDescriptor<Message, Message>)
                        StreamingQuerierGrpc.getServiceDescriptor().getMethods().stream()
                                .filter(one -> name.equals(one.getBareMethodName()))
                                .collect(MoreCollectors.onlyElement());
        Message.Builder request =
                ((MethodDescriptor.PrototypeMarshaller<Message>) method.getRequestMarshaller())
                        .getMessagePrototype()
                        .newBuilderForType();
        JsonFormat.parser().merge(examples.streams().get(name).toString(), request);
        AtomicReference<Metadata> trailers = new AtomicReference<>();
        List<Message> messages = new ArrayList<>();
        ManagedChannel channel =
                OkHttpChannelBuilder.forAddress("localhost", port).usePlaintext().build();
        try {
            ClientCalls.blockingServerStreamingCall(
                            ClientInterceptors.intercept(
                                    channel,
                                    MetadataUtils.newCaptureMetadataInterceptor(
                                            new AtomicReference<>(), trailers)),
                            method,
                            CallOptions.DEFAULT,
                            request.build())
                    .forEachRemaining(messages::add);
        } finally {
            channel.shutdownNow();
        }
        checkBody(name, Golden.parse(JsonFormat.printer().print(messages.getLast())));
        checkCaveats(
                name,
                Caveats.ofHeaders(key ->
                        trailers.get()
                                .get(Metadata.Key.of(key, Metadata.ASCII_STRING_MARSHALLER))));
    }

    /** The web UI calls streams with gRPC-Web, which has the trailers in its body. */
    private void checkWebStream(String name) throws Exception {
        byte[] json = examples.streams().get(name).toString().getBytes(StandardCharsets.UTF_8);
        HttpRequest request =
                client.request(STREAMS + name)
                        .header("Content-Type", "application/grpc-web+json")
                        .POST(
                                HttpRequest.BodyPublishers.ofByteArray(
                                        Bytes.concat(
                                                new byte[1], Ints.toByteArray(json.length), json)))
                        .build();
        String body = client.http().send(request, HttpResponse.BodyHandlers.ofString()).body();
        softly.assertThat(body).as(name).contains("grpc-status: 0");
        Matcher trailer = Pattern.compile("x-tempo-caveats: (.*)").matcher(body);
        checkSign(name + " over gRPC-Web", trailer.find() ? trailer.group(1) : "");
    }

    private void checkTools() throws Exception {
        for (JsonNode tool :
                mcp("tools/list", JsonNodeFactory.instance.objectNode()).get("tools")) {
            String name = tool.get("name").asText();
            for (ObjectNode arguments : examplesOf(name, examples.tools())) {
                if (tool.at("/inputSchema/properties").has("short")) {
                    checkTool(name, arguments.deepCopy().put("short", "true"));
                    arguments.put("short", "false");
                }
                checkTool(name, arguments);
            }
        }
    }

    private void checkTool(String name, ObjectNode arguments) throws Exception {
        ObjectNode call = JsonNodeFactory.instance.objectNode().put("name", name);
        JsonNode result = mcp("tools/call", call.set("arguments", arguments));
        String text = result.at("/content/0/text").asText();
        String what = name + arguments;
        if (result.has("isError")) {
            softly.assertThat(name).as("%s: %s", what, text).isEqualTo("traces-diff");
            checkSign(what, text);
            return;
        }
        JsonNode caveats = Golden.parse(text).path("caveats");
        checkSign(what, missing == null ? caveats : caveats.path("partial"));
        if (missing != null) {
            softly.assertThat(text).as(what).doesNotContain("No span of this time");
        }
    }

    private JsonNode mcp(String method, ObjectNode parameters) throws Exception {
        ObjectNode message = JsonNodeFactory.instance.objectNode();
        message.put("jsonrpc", "2.0").put("id", 1).put("method", method).set("params", parameters);
        return Golden.parse(post(MCP, message.toString()).body()).get("result");
    }

    private static Stream<String> commandsBelow(CommandLine command) {
        return command.getSubcommands().isEmpty()
                ? Stream.of(command.getCommandSpec().qualifiedName().replaceFirst("^tempo ", ""))
                : command.getSubcommands().values().stream()
                        .flatMap(IncompleteResultsTest::commandsBelow);
    }

    private void checkCommand(String command, List<String> arguments, String url) {
        checkExit(command.equals("export") ? 1 : 3, command, arguments, url);
        if (command.startsWith("query")) {
            checkExit(3, command, arguments, url, "--json");
        }
    }

    private Map<String, List<String>> storageCommands() {
        String block = missing == null ? soundBlock.getFileName().toString() : DAMAGED;
        return QueryInterfaces.storageCommands(block, folder.resolve("converted"));
    }

    private void checkStorageCommands() {
        String storage = "--storage.trace.local.path=" + folder.resolve("blocks");
        storageCommands()
                .forEach((command, arguments) -> {
                    if (!readsNothingMissing(command)) {
                        checkExit(
                                command.matches("blocks list|analyse") ? 3 : 1,
                                command,
                                arguments,
                                storage);
                    }
                });
    }

    private void checkRedactions() {
        String url = "--url=http://localhost:" + processes.getFirst().httpPort();
        examples.redactions().forEach(arguments -> checkExit(3, "redact", arguments, url));
    }

    private void checkExit(int ifMissing, String command, List<String> arguments, String... more) {
        List<String> line = new ArrayList<>(List.of(command.split(" ")));
        line.addAll(arguments);
        line.addAll(List.of(more));
        if (command.equals("export")) {
            line.add("--output=" + folder.resolve("export.jsonl"));
        }
        Outcome outcome = Outcome.of(line.toArray(String[]::new));
        softly.assertThat(outcome.code())
                .as("%s: %s", line, outcome.err())
                .isEqualTo(missing == null ? 0 : ifMissing);
        if (missing != null) {
            checkSign(
                    line.toString(),
                    command.equals("blocks verify") ? outcome.out() : outcome.err());
        }
    }
}
