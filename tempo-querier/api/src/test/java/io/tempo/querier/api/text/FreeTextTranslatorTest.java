package io.tempo.querier.api.text;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.core.testing.Seeds;
import io.tempo.core.traceql.Scope;
import io.tempo.core.traceql.TraceQl;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.math.BigDecimal;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/** The queries for what users type and paste. */
final class FreeTextTranslatorTest {

    private static final String ID = "4bf92f3577b34da6a3ce929d0e0e4736";

    private static final KnownAttributes KNOWN =
            new KnownAttributes(
                    Map.of(
                            Scope.SPAN,
                            List.of(
                                    "http.route",
                                    "http.response.status_code",
                                    "region",
                                    "tenant.id",
                                    "trace.flags",
                                    "db.query.text"),
                            Scope.RESOURCE,
                            List.of("region", "service.name", "k8s.pod.name"),
                            Scope.EVENT,
                            List.of("exception.type")));

    @ParameterizedTest
    @CsvSource(
            delimiterString = "->",
            quoteCharacter = '§',
            textBlock =
                    """
                    payment timeout -> { words("payment timeout") }
                    "read timeout" cart -> { words(`"read timeout" cart`) }
                    status = ERROR -> { status = error }
                    error=true span.kind=server -> { status = error && kind = server }
                    kind=sever status=eror -> { kind = server && status = error }
                    NOT NULL constraint -5 --force a-b - c -> { words("NOT NULL constraint -5 --force a-b - c") }
                    name=a OR name!=b -> { (name = "a" || name != "b") }
                    http.route!=/cart -> { span.http.route != "/cart" }
                    tenant.id!=7 status!=ok -> { (span.tenant.id != 7 || span.tenant.id != "7") && status != ok }
                    service!=a http.route!~/v.* -> { resource.service.name != "a" && span.http.route !~ "/v.*" }
                    must be integers not 'str' -> { words("must be integers not 'str'") }
                    not (yet) implemented -> { words("not (yet) implemented") }
                    is not /tmp -> { words("is not /tmp") }
                    bash: rm -rf failed -> { words("bash: rm -rf failed") }
                    exit code -137, see log -> { words("exit code -137, see log") }
                    Error: !important is NOT valid -> { words("Error: !important is NOT valid") }
                    trace.region=eu -> { trace.region = "eu" }
                    trace.flags=x -> { span.trace.flags = "x" }
                    region!=nil -> { .region != nil }
                    outcome=failed -> { trace:outcome = "failed" }
                    500 http.route=/cart x -> ({ words("500 x") } && { }) | { span.http.route = "/cart" }
                    service:payment status:error -> { resource.service.name = "payment" && status = error }
                    name:"GET /a" OR span.http.route:/b -> { (name = "GET /a" || span.http.route = "/b") }
                    tenant.id:4711 -> { (span.tenant.id = 4711 || span.tenant.id = "4711") }
                    tenant.id: a OR tenant.id: b error=true -> { (span.tenant.id = "a" || (span.tenant.id = "b" && status = error)) }
                    invalid tenant.id: abc -> { words("invalid tenant.id: abc") }
                    tenant.id: not found -> { words("tenant.id: not found") }
                    span:name=x -> { span:name = "x" }
                    name = status:error -> { name = "status:error" }
                    "a status:error" -> { words(`"a status:error"`) }
                    localhost:8080 db:5432 region:5432 -> { words("localhost:8080 db:5432 region:5432") }
                    http://service:80/name:x service://a -> { words("http://service:80/name:x service://a") }
                    Error: timeout status: error -> { words("Error: timeout status: error") }
                    servce:a tenant:b status:500 -> { words("servce:a tenant:b status:500") }
                    event.js:12 name::new -> { words("event.js:12 name::new") }
                    service=7 duration>200 -> { resource.service.name = "7" && duration > 200ms }
                    region='eu west' && exception.type=E -> { (span.region = "eu west" || resource.region = "eu west") && event.exception.type = "E" }
                    tenant.id==007 -> { span.tenant.id = "007" }
                    name=7 || name=8 -> { name = "7" || name = "8" }
                    status=500 -> { (.status = 500 || .status = "500") }
                    tenant.id="7" -> { span.tenant.id = "7" }
                    region=eu AND duration>1s -> { (span.region = "eu" || resource.region = "eu") && duration > 1s }
                    name=a or name=b and error=true -> { (name = "a" || (name = "b" && status = error)) }
                    error=true AND (name=a OR name=b) -> { status = error && (name = "a" || name = "b") }
                    name=a black and white -> ({ words("black and white") } && { }) | { name = "a" }
                    http.route=/v1.0/* name=GET* -> { span.http.route =~ `/v1\\.0/.*` && name =~ "GET.*" }
                    http.route="/*" region=* -> { span.http.route = "/*" && .region != nil }
                    /pay?qty=0 qty=0 -> { words("/pay?qty=0 qty=0") }
                    select a from t where name = 'x' -> { words("select a from t where name = 'x'") }
                    (Connection refused) -> { words("(Connection refused)") }
                    {"user": 7} -> { words(`{"user": 7}`) }
                    {'user': 7} -> { words("{'user': 7}") }
                    { id: '00f067aa0ba902b7' } -> { words("{ id: '00f067aa0ba902b7' }") }
                    {a=00f067aa0ba902b7, b=2} -> { words("{a=00f067aa0ba902b7, b=2}") }
                    6002 OR "not found" -> { (words("6002") || words(`"not found"`)) }
                    6002 OR 6003 service=a -> ({ (words("6002") || words("6003")) } && { }) | { resource.service.name = "a" }
                    missing or invalid -> { words("missing or invalid") }
                    NO SUCH FILE OR DIRECTORY -> { words("NO SUCH FILE OR DIRECTORY") }
                    name=“GET /a” -> { name = "GET /a" }
                    can’t ‘open -> { words("can’t ‘open") }
                    """)
    void becomesAQuery(String text, String query) {
        assertThat(FreeTextTranslator.isQuery(text)).isFalse();
        assertThat(FreeTextTranslator.of(text, KNOWN).query()).isEqualTo(query);
    }

    @ParameterizedTest
    @CsvSource(
            delimiterString = "->",
            quoteCharacter = '§',
            textBlock =
                    """
                    -healthz -> words("healthz") ->
                    !healthz NOT /metrics -> words("healthz") || words("/metrics") ->
                    cart AND NOT "GET /ready" AND slow -> words(`"GET /ready"`) -> words("cart slow")
                    NOT GET -> words("GET") ->
                    -404 -> words("404") ->
                    operation!="GET /healthz" -> name = "GET /healthz" ->
                    name != GET* service=a -> name =~ "GET.*" -> resource.service.name = "a"
                    name!~.*z -> name =~ ".*z" ->
                    -http.route=/ready -> span.http.route = "/ready" ->
                    -service:a -> resource.service.name = "a" ->
                    NOT service=a -> resource.service.name = "a" ->
                    NOT (name=a OR name=b) -> (name = "a" || name = "b") ->
                    !(name="a") -> name = "a" ->
                    error=false -> status = error ->
                    """)
    void aNegationLeavesOutTraces(String text, String excluded, String rest) {
        FreeTextTranslator typed = FreeTextTranslator.of(text, KNOWN);
        assertThat(typed.query())
                .isEqualTo(
                        new Negations(List.of(excluded), "").query()
                                + (rest == null ? "" : " | { " + rest + " }"));
        assertThat(typed.notes()).singleElement().asString().contains(excluded, "left out");
    }

    @ParameterizedTest
    @CsvSource({"500", "0", "99", "10.25", ".5", "-30", "-0.5", "1000"})
    void aRangeAlsoFindsNumbersThatAreSentAsText(String limit) {
        assertThat(FreeTextTranslator.of("tenant.id>=" + limit, KNOWN).query())
                .startsWith("{ (span.tenant.id >= " + limit + " || span.tenant.id =~ ");
        for (String operator : List.of("<", "<=", ">", ">=")) {
            Pattern texts = Pattern.compile(NumericRangeRegex.regex(operator, limit));
            Stream<BigDecimal> numbers =
                    IntStream.rangeClosed(-1100, 1100)
                            .boxed()
                            .flatMap(n ->
                                    Stream.of(0, 1, 2).map(scale -> BigDecimal.valueOf(n, scale)));
            Predicate<BigDecimal> isInRange =
                    number -> {
                        int order = number.compareTo(new BigDecimal(limit));
                        return operator.contains(order == 0 ? "=" : order < 0 ? "<" : ">");
                    };
            assertThat(
                            numbers.filter(n ->
                                    texts.matcher(n.toPlainString()).matches()
                                            != isInRange.test(n)))
                    .as(operator)
                    .isEmpty();
        }
    }

    @Test
    void reportsEachCorrectionOfTheInput() {
        assertThat(FreeTextTranslator.of("tenant.id=5*", KNOWN).notes())
                .singleElement()
                .asString()
                .contains("only texts");
        assertThat(FreeTextTranslator.of("http.route=/v1/*", KNOWN).notes()).isEmpty();
        assertThat(FreeTextTranslator.of("qty=0", KNOWN).notes())
                .singleElement()
                .asString()
                .contains("qty=0");
        FreeTextTranslator many =
                FreeTextTranslator.of(
                        IntStream.range(0, 100)
                                .mapToObj(i -> "w" + i)
                                .collect(Collectors.joining("\n")),
                        KNOWN);
        assertThat(many.notes()).singleElement().asString().contains("100", "64");
        assertThat(many.query()).contains("w10").doesNotContain("w0");
    }

    @ParameterizedTest
    @CsvSource(
            delimiterString = "->",
            quoteCharacter = '§',
            textBlock =
                    """
                    { service.name = orders } -> { resource.service.name = "orders" }
                    { name == 'a b' && http.route = /c } | rate() with (sample=true) -> { name = "a b" && span.http.route = "/c" } | rate() with (sample=true)
                    { span.a > span.b && duration > 500 } -> { span.a > span.b && duration > 500ms }
                    { .a=1 && name = "x = y" } ->
                    { span."a b" = nil } >> { duration > 0 } | count() > 3 ->
                    { name = ->
                    { name = “a b” && .c = ‘d’ } -> { name = "a b" && .c = "d" }
                    { name = "“a”" && region = b } -> { name = "“a”" && (span.region = "b" || resource.region = "b") }
                    {service.name=orders} -> {resource.service.name = "orders"}
                    {name="a, b=c"} ->
                    { trace:id = "ab" } ->
                    { span: id = "00f067aa0ba902b7" } ->
                    { status: error } ->
                    {.a=1, .b=2} ->
                    {.md5=d41d8cd98f00b204e9800998ecf8427e} -> {.md5 = "d41d8cd98f00b204e9800998ecf8427e"}
                    """)
    void slipsAreCorrected(String query, String corrected) {
        assertThat(FreeTextTranslator.isQuery(query)).isTrue();
        assertThat(QueryCorrection.of(query, KNOWN).orElse(null)).isEqualTo(corrected);
    }

    @ParameterizedTest
    @CsvSource(
            delimiterString = "->",
            quoteCharacter = '§',
            textBlock =
                    """
                    ID -> true
                    0xID -> true
                    level=error trace_id=ID span_id=00f067aa0ba902b7 -> true
                    {"msg":"declined","traceId":"ID"} -> true
                    traceparent: 00-ID-00f067aa0ba902b7-01 -> true
                    uber-trace-id: ID:00f067aa0ba902b7:0:1 -> true
                    Root=1-4bf92f35-77b34da6a3ce929d0e0e4736;Sampled=1 -> true
                    Self=1-6a000001-00112233445566778899aabb;Root=1-4bf92f35-77b34da6a3ce929d0e0e4736 -> true
                    ERROR [shop,ID,00f067aa0ba902b7] declined -> false
                    http://localhost:3200/ui/?p=trace&id=ID -> false
                    4bf92f35-77b3-4da6-a3ce-929d0e0e4736 -> false
                    {'trace_id': 'ID', 'msg': 'declined'} -> true
                    { trace_id: 'ID' } -> true
                    {trace_id=ID, span_id=00f067aa0ba902b7} -> true
                    level=error trace=ID -> false
                    [tid=ID] declined -> false
                    parent_trace=ID span.tid=ID ->
                    link:traceID=ID ->
                    file.md5 = "ID" ->
                    """)
    void findsTraceIds(String text, Boolean isCertain) {
        assertThat(
                        TraceIdText.in(text.replace("=ID", "=#").replaceAll("(?<!trace)ID|#", ID))
                                .stream()
                                .findFirst())
                .isEqualTo(Optional.ofNullable(isCertain).map(is -> new TraceIdText(ID, is)));
    }

    @ParameterizedTest
    @CsvSource({
        "trace_id/ID/OTHER, 2",
        "Trace IDs: ID and OTHER, 2",
        "- ID/- OTHER, 2",
        "traceId=ID/traceId=OTHER, 2",
        "trace_id=ID request_id=OTHER, 0",
        "trace_id=ID 00f067aa0ba902b7, 0",
        "ID -OTHER, 0"
    })
    void findsAllIdsOfAListWithAHeadingOrBullets(String lines, int count) {
        String text =
                lines.replace('/', '\n')
                        .replaceAll("\\bID\\b", ID)
                        .replace("OTHER", "9a1c5e7f2b3d4c6e8f0a1b2c3d4e5f60");

        assertThat(TraceIdText.listIn(text)).hasSize(count);
    }

    @Test
    void findsAShortTraceIdBeforeItsSpanId() {
        assertThat(TraceIdText.in("INFO [shop,a3ce929d0e0e4736,00f067aa0ba902b7] paid"))
                .containsExactly(new TraceIdText("a3ce929d0e0e4736", false));
    }

    @Test
    void readsADecimalIdOnlyAfterItsLabel() {
        assertThat(TraceIdText.in("dd.trace_id=11803532876627986230"))
                .containsExactly(new TraceIdText("a3ce929d0e0e4736", true));
        assertThat(TraceIdText.in("11803532876627986230"))
                .containsExactly(new TraceIdText("11803532876627986230", false));
    }

    @Test
    void findsAnIdWithoutItsLeadingZeroInAUrl() {
        assertThat(TraceIdText.in("http://localhost:3200/ui/?p=trace&id=" + ID.substring(1)))
                .containsExactly(new TraceIdText(ID.substring(1), false));
    }

    @ParameterizedTest
    @CsvSource(
            delimiterString = "->",
            quoteCharacter = '§',
            textBlock =
                    """
                    { .http.status_code = 500 } -> { span.http.response.status_code = 500 }
                    { .statusCode >= 500 } | count() > 1 -> { span.http.response.status_code >= 500 } | count() > 1
                    { span.db.statement != nil } -> { span.db.query.text != nil }
                    { span.k8s.pod.name = "a" } -> { resource.k8s.pod.name = "a" }
                    { .tenant.di = "a" } -> { span.tenant.id = "a" }
                    { span.tenant.id = "500" } -> { span.tenant.id = 500 }
                    { name =~ "cart" } -> { name =~ ".*cart.*" }
                    { name = "a.b" } -> { name =~ `(?i).*a\\.b.*` }
                    { kind = client && status = error } -> { kind = client } && { status = error }
                    { words("select a from t2 where b = 'open'") } -> { words("select a from t2 where b =") }
                    ({ words("x") } && { }) | { .tenant.di = "a" } | count() > 1 -> ({ words("x") } && { }) | { span.tenant.id = "a" } | count() > 1
                    { words("payment timeuot") } -> { words("timeuot") }
                    """)
    void proposesFirst(String query, String alternative) {
        assertThat(new QuerySuggester(TraceQl.parse(query), KNOWN).all().getFirst().query())
                .isEqualTo(alternative);
    }

    @ParameterizedTest
    @CsvSource(
            delimiterString = "->",
            textBlock =
                    """
                    unknown option -x -> { words("unknown option") && words("x") }
                    tar -czf failed -v -> { words("tar failed") && words("czf") && words("v") }
                    value is NOT valid -> { words("value is") && words("valid") }
                    name=a option -x -> ({ words("option") } && { }) | ({ words("x") } && { }) | { name = "a" }
                    -Xmx -> { words("Xmx") }
                    """)
    void aMessageThatIsReadAsANegationIsProposedAsWords(String text, String alternative) {
        assertThat(
                        new QuerySuggester(
                                        TraceQl.parse(FreeTextTranslator.of(text, KNOWN).query()),
                                        KNOWN)
                                .all())
                .extracting(QuerySuggester.Alternative::query)
                .containsExactly(alternative);
    }

    @Test
    void anExcludedOperationOrAnotherRelationIsNotProposedAsWords() {
        for (String query :
                List.of(
                        FreeTextTranslator.of("name!=a", KNOWN).query(),
                        "({ words(`a`) } && { }) > { }")) {
            assertThat(new QuerySuggester(TraceQl.parse(query), KNOWN).all()).isEmpty();
        }
    }

    @Test
    void anyTextGivesAValidQuery() {
        List<String> pieces =
                List.of(
                        "name",
                        "status",
                        "region",
                        "duration",
                        "span.",
                        "a",
                        "7",
                        "é",
                        " ",
                        " ",
                        "\n",
                        "=",
                        "=~",
                        ">",
                        ":",
                        "-",
                        "\"",
                        "'",
                        "`",
                        "\\",
                        "(",
                        ")",
                        "{",
                        "}",
                        "&&",
                        "||",
                        "words(",
                        "//",
                        "[");
        Random random = new Random(Seeds.ofRun());
        for (int i = 0; i < 3000; i++) {
            String text =
                    random.ints(random.nextInt(9), 0, pieces.size())
                            .mapToObj(pieces::get)
                            .collect(Collectors.joining());
            if (FreeTextTranslator.isQuery(text)) {
                QueryCorrection.of(text, KNOWN).ifPresent(TraceQl::parseAndValidate);
            } else {
                String query = FreeTextTranslator.of(text, KNOWN).query();
                assertThat(TraceQl.isValid(query)).as("%s gives %s", text, query).isTrue();
                assertThat(new QuerySuggester(TraceQl.parse(query), KNOWN).all())
                        .allMatch(alternative -> TraceQl.isValid(alternative.query()));
            }
        }
    }
}
