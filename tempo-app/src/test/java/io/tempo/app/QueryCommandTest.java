package io.tempo.app;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.json.JsonMapper;
import com.sun.net.httpserver.Headers;
import com.sun.net.httpserver.HttpServer;

import io.tempo.core.json.Json;
import io.tempo.core.otlp.OtlpJson;
import io.tempo.core.search.Caveats;
import io.tempo.core.tempopb.Trace;
import io.tempo.core.tempopb.TraceByIDResponse;
import io.tempo.querier.api.response.TraceResponseWriter;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.io.IOException;
import java.io.InputStream;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.net.URI;
import java.nio.charset.StandardCharsets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CountDownLatch;

/** What {@code tempo query} asks, and what it says when that fails. */
class QueryCommandTest {

    private final List<URI> asked = new ArrayList<>();
    private final List<Headers> headers = new ArrayList<>();
    private HttpServer server;
    private int status = 200;
    private String body = "{}";
    private final Map<String, String> responseHeaders = new HashMap<>();

    @BeforeEach
    void start() throws IOException {
        server = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        server.createContext(
                "/",
                exchange -> {
                    asked.add(exchange.getRequestURI());
                    headers.add(exchange.getRequestHeaders());
                    boolean isProtobuf = exchange.getRequestHeaders().getFirst("Accept").equals("application/protobuf");
                    byte[] bytes = isProtobuf && status == 200 ? traceInProtobuf(body) : body.getBytes(StandardCharsets.UTF_8);
                    responseHeaders.forEach(exchange.getResponseHeaders()::add);
                    exchange.sendResponseHeaders(status, bytes.length == 0 ? -1 : bytes.length);
                    exchange.getResponseBody().write(bytes);
                    exchange.close();
                });
        server.start();
    }

    private static byte[] traceInProtobuf(String json) throws IOException {
        JsonNode response = Json.MAPPER.readTree(json);
        byte[] trace = response.has("trace") ? OtlpJson.toProtobuf(response.get("trace").toString().getBytes(StandardCharsets.UTF_8)) : new byte[0];
        return TraceByIDResponse.newBuilder()
                .setTrace(Trace.parseFrom(trace))
                .setMessage(response.path("message").asText())
                .build()
                .toByteArray();
    }

    @AfterEach
    void stop() {
        server.stop(0);
    }

    private Outcome query(String... arguments) {
        List<String> all = new ArrayList<>(List.of("query"));
        all.addAll(List.of(arguments));
        all.addAll(List.of("--url", address()));
        return Outcome.of(all.toArray(String[]::new));
    }

    private String address() {
        return "http://localhost:" + server.getAddress().getPort();
    }

    private static String resource(String name) throws IOException {
        try (InputStream in = QueryCommandTest.class.getResourceAsStream("/query/" + name)) {
            return new String(in.readAllBytes(), StandardCharsets.UTF_8);
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiterString = "->",
            quoteCharacter = '"',
            textBlock =
                    """
                    search;{ name = "a+b" }                     -> /api/search?q={ name = "a+b" } with (details=true)&start=100&end=200&limit=20&page=first
                    search;{};--limit;5;--spss;7;--page;DQ-_    -> /api/search?q={} with (details=true)&start=100&end=200&limit=5&spss=7&page=DQ-_
                    tags                                        -> /api/v2/search/tags?start=100&end=200
                    tags;--scope;span;--query;{};--limit;9      -> /api/v2/search/tags?scope=span&q={}&start=100&end=200&limit=9
                    values;span.a/b c                           -> /api/v2/search/tag/span.a/b c/values?start=100&end=200
                    values;name;--query;{};--limit;3            -> /api/v2/search/tag/name/values?q={}&start=100&end=200&limit=3
                    metrics;{} | rate()                         -> /api/metrics/query_range?q={} | rate()&start=100&end=200
                    metrics;{} | rate();--step;1m30s            -> /api/metrics/query_range?q={} | rate()&start=100&end=200&step=1m30s
                    metrics;{} | rate();--instant               -> /api/metrics/query?q={} | rate()&start=100&end=200
                    """)
    void asks(String arguments, String target) {
        List<String> given = new ArrayList<>(List.of(arguments.split(";")));
        given.addAll(List.of("--start", "100", "--end", "199.5"));
        assertThat(query(given.toArray(String[]::new)).code()).isZero();
        URI uri = asked.getFirst();
        assertThat(uri.getPath() + "?" + uri.getQuery()).isEqualTo(target.replace(" with (", "\nwith ("));
        assertThat(uri.getRawQuery()).doesNotContain("+", " ");
    }

    @Test
    void aSearchSaysHowToGoOn() {
        body = "{\"traces\":[],\"nextPage\":\"DQ-_\"}";
        for (Outcome outcome : List.of(query("search"), query("search", "--json"))) {
            assertThat(outcome.code()).isZero();
            assertThat(outcome.err()).contains("more traces may match", "--page DQ-_");
        }
        body = "{\"traces\":[{\"traceID\":\"1\"}]}";
        assertThat(query("search", "--limit=1", "--json").err()).contains("raise --limit");
        assertThat(query("search", "--limit=2", "--json").err()).isEmpty();
    }

    @ParameterizedTest
    @ValueSource(strings = {"search", "tags", "values name", "metrics {}|rate()", "trace 12", "trace last", "diff 1 2"})
    void unreadDataExitsWithThreeInBothForms(String line) {
        responseHeaders.put("x-tempo-partial", "block 7 is damaged");
        for (String form : List.of("", " --json")) {
            Outcome outcome = query((line + form).split(" ", -1));
            assertThat(outcome.code()).as(line + form).isEqualTo(3);
            assertThat(outcome.err()).containsOnlyOnce("block 7 is damaged");
        }
        assertThat(asked).noneMatch(uri -> uri.getPath().endsWith("/suggest"));
    }

    @Test
    void limitedAndEstimatedResultsExitWithZero() {
        responseHeaders.putAll(
                Caveats.LIMIT_REACHED
                        .plus(Caveats.limited("a scan limit"))
                        .plus(Caveats.estimated("a sample"))
                        .toHeaders());
        body = "{\"message\":\"a scan limit; a sample\",\"warnings\":[\"a sample\",\"a remark\"]}";
        Outcome outcome = query("tags", "--json");
        assertThat(outcome.code()).isZero();
        assertThat(outcome.err().lines())
                .containsExactlyInAnyOrder(
                        "warning: a scan limit",
                        "warning: a sample",
                        "warning: a remark",
                        "more may match: raise --limit");
    }

    @Test
    void unreadDataAfterTheHeadersOrBehindAnErrorExitsWithThree() throws IOException {
        body = resource("trace.json").replace("the trace is larger", TraceResponseWriter.UNREADABLE + "block");
        assertThat(query("trace", "7c3e", "--json").code()).isEqualTo(3);
        status = 404;
        assertThat(query("incidents", "--id", "1").code()).isOne();
        responseHeaders.putAll(Caveats.partial("block 7").toHeaders());
        Outcome outcome = query("incidents", "--id", "1");
        assertThat(outcome.code()).isEqualTo(3);
        assertThat(outcome.err()).contains("block 7");
    }

    @Test
    void followNeedsAServerWithCursorsAndNoTimeRange() {
        assertThat(query("search", "--follow").err()).contains("cannot follow");
        assertThat(asked.getFirst().getQuery()).endsWith("&limit=20&cursor=0");
        assertThat(query("search", "--follow", "--since", "5m").err()).contains("takes no --start");
    }

    @Test
    void asksForATrace() throws Exception {
        body = resource("trace.json");
        Outcome outcome = query("trace", "7c3E", "--query", "{ kind = server }");
        assertThat(outcome.code()).isZero();
        assertThat(asked.getFirst().getPath()).isEqualTo("/api/v2/traces/7c3E");
        assertThat(asked.getFirst().getQuery())
                .isEqualTo("q={ kind = server }&keep_hierarchy=true");
        assertThat(outcome.out()).contains("storefront: POST /checkout");
        assertThat(outcome.err())
                .isEqualToIgnoringNewLines("warning: the trace is larger than 5000000 bytes");
    }

    @Test
    void namesTheCauseOfAFailedTrace() throws Exception {
        body = resource("trace.json");
        assertThat(query("trace", "7c3E").out()).contains("cause: payments Charge: acme: 503");
        body =
                """
                {"traces": [{"traceID": "7c3e", "cause": {"serviceName": "orders", "name": "INSERT",
                  "exceptionType": "SQLException", "message": "qty must be positive"}}]}
                """;
        assertThat(query("search", "{}").out())
                .contains("cause: orders INSERT: SQLException: qty must be positive");
    }

    @Test
    void hintsNameWhatToDoInstead() {
        assertThat(Outcome.of("query", "{ }").err()).contains("expected search, trace");
        assertThat(query("metrics", "{ status = error }").err()).contains("| rate()");
        assertThat(query("search", "{ duration > 500 }").err()).contains("duration > 500ms");
        status = 404;
        body = "404 page not found\n";
        assertThat(query("tags").err()).contains("port 3200");
    }

    @Test
    void sendsTenantAndHeaders() {
        query("tags", "--tenant", "red|blue", "--header", "A=b=c", "--header", "D=e");
        assertThat(headers.getFirst())
                .containsEntry("X-scope-orgid", List.of("red|blue"))
                .containsEntry("A", List.of("b=c"))
                .containsEntry("D", List.of("e"))
                .containsEntry("Accept", List.of("application/json"));
    }

    @Test
    void keepsThePathOfTheAddress() {
        Outcome outcome = Outcome.of("query", "tags", "--url", address() + "/tempo/");
        assertThat(outcome.code()).isZero();
        assertThat(asked.getFirst().getPath()).isEqualTo("/tempo/api/v2/search/tags");
    }

    @Test
    void printsTheAnswerAsItCame() throws Exception {
        body = resource("search.json");
        Outcome outcome = query("search", "{}", "--json");
        JsonMapper json = new JsonMapper();
        assertThat(json.readTree(outcome.out())).isEqualTo(json.readTree(body));
        body = "{ \"traces\" : [] }";
        assertThat(query("search", "{}", "--json").out()).isEqualTo(body + System.lineSeparator());
    }

    @Test
    void listsNamesAsTraceQlWritesThem() {
        body =
                """
                {"scopes":[{"name":"span","tags":["http.method","with space","a\\"b"]},
                           {"name":"intrinsic","tags":["span:kind","name"]}],"metrics":{}}
                """;
        assertThat(query("tags").out().lines())
                .containsExactly(
                        "name",
                        "span.\"a\\\"b\"",
                        "span.\"with space\"",
                        "span.http.method",
                        "span:kind");
    }

    @Test
    void listsValuesWithTheirTypes() {
        body =
                """
                {"tagValues":[{"type":"string","value":"b"},{"type":"int","value":"10"},
                  {"type":"string"},{"type":"int","value":"9"},{"type":"keyword","value":"ok"}]}
                """;
        assertThat(query("values", "span.a").out().lines())
                .containsExactly(
                        "int      9", "int      10", "keyword  ok", "string", "string   b");
    }

    @Test
    void saysWhatTheServerSays() {
        status = 400;
        body = "invalid TraceQL query:\nparse error";
        Outcome outcome = query("search", "{");
        assertThat(outcome.code()).isEqualTo(1);
        assertThat(outcome.out()).isEmpty();
        assertThat(outcome.err())
                .isEqualToIgnoringNewLines(
                        address() + " answered 400: invalid TraceQL query:\\nparse error");
    }

    @Test
    void aTraceThatIsNotThere() {
        body = "{\"trace\":{},\"metrics\":{}}";
        Outcome outcome = query("trace", "12");
        assertThat(outcome.code()).isEqualTo(1);
        assertThat(outcome.err()).isEqualToIgnoringNewLines("trace 12 was not found");
        assertThat(query("trace", "12", "--json").code()).isEqualTo(1);
    }

    @ParameterizedTest
    @CsvSource({"<html>", "[]", "''", "{\"traces\":"})
    void whatIsNoAnswerOfATempo(String other) {
        body = other;
        Outcome outcome = query("search", "{}");
        assertThat(outcome.code()).isEqualTo(1);
        assertThat(outcome.err())
                .isEqualToIgnoringNewLines(
                        address()
                                + " did not answer with a JSON object: is it a Tempo server?");
    }

    @Test
    void aServerThatIsNotThere() throws Exception {
        try (Socket taken = new Socket()) {
            // Nobody else gets the port, and nobody listens there.
            taken.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0));
            String address = "localhost:" + taken.getLocalPort();
            Outcome outcome = Outcome.of("query", "tags", "--url", address);
            assertThat(outcome.code()).isEqualTo(1);
            assertThat(outcome.err())
                    .isEqualToIgnoringNewLines(
                            "request to http://" + address + " failed: connection refused");
        }
    }

    @Test
    void aServerThatDoesNotAnswer() {
        CountDownLatch done = new CountDownLatch(1);
        server.createContext(
                "/slow",
                exchange -> {
                    try {
                        done.await();
                    } catch (InterruptedException e) {
                        Thread.currentThread().interrupt();
                    }
                    exchange.close();
                });
        Outcome outcome = Outcome.of("query", "tags", "--url", address() + "/slow", "--timeout", "50ms");
        done.countDown();
        assertThat(outcome.code()).isEqualTo(1);
        assertThat(outcome.err())
                .isEqualToIgnoringNewLines(address() + "/slow did not respond within 50ms");
    }

    @ParameterizedTest
    @CsvSource(
            delimiter = '|',
            textBlock =
                    """
                    search {} more                  | Unmatched argument at index 3: 'more'
                    search {} --foo                 | Unknown option: '--foo'
                    search {} --limit 0             | --limit takes a positive number: got 0
                    search {} --limit x             | Invalid value for option '--limit': 'x' is not an int
                    search {} --spss 0              | --spss takes a positive number: got 0
                    search {} --start x             | Invalid value for option '--start': expected a time such as now-1h
                    search {} --start 5 --end 5     | --start must be before --end: got 1970-01-01T00:00:05Z and 1970-01-01T00:00:05Z
                    search {} --start now+1h        | --start must be before --end
                    search {} --timeout 5           | --timeout takes a duration such as 30s: got 5
                    search {} --timeout 0s          | --timeout takes a duration such as 30s: got 0s
                    search {} --url ftp://x         | --url takes an address such as http://host:3200: got ftp://x
                    search {} --url http://a_b:1    | --url: the host name a_b has an underscore
                    search {} --url http://a/?b_c   | --url takes an address such as http://host:3200: got http://a/?b_c
                    search {} --url http://a:x      | --url takes an address such as http://host:3200: got http://a:x
                    search {} --url http://a/?b     | --url takes an address such as http://host:3200: got http://a/?b
                    search {} --header a            | Value for option option '--header'
                    search {} --header Host=a       | header cannot be sent: restricted header name: "Host"
                    search {} --width 5             | --width takes 40 to 10000: got 5
                    search {} --color blue          | Invalid value for option '--color'
                    trace xyz                       | trace IDs can only contain hex characters: invalid character 'x' at position 1
                    trace 1 --max-spans 0           | --max-spans takes a positive number: got 0
                    tags --limit 0                  | --limit takes a positive number: got 0
                    metrics {} --step 5             | --step takes a duration such as 30s: got 5
                    metrics {} --instant --step 5s  | --step has no meaning with --instant
                    metrics {} --rows 1000          | --rows takes 1 to 100: got 1000
                    everything                      | unknown subcommand 'everything'; expected search
                    """)
    void refusesAWrongCommandLineInOneLine(String arguments, String message) {
        Outcome outcome = Outcome.of(("query " + arguments).split(" "));
        assertThat(outcome.code()).isEqualTo(2);
        assertThat(outcome.out()).isEmpty();
        assertThat(outcome.err().lines()).hasSize(1);
        assertThat(outcome.err()).startsWith(message).contains(" --help)");
        assertThat(asked).isEmpty();
    }

    @Test
    void namesItsParts() {
        assertThat(Outcome.of("query").err())
                .startsWith("missing subcommand: search, trace, diff, incidents, errors, changes, map, tags, values, metrics");
        assertThat(Outcome.of("query", "--help").out()).contains("search", "trace", "tags", "metrics");
    }
}
