package io.tempo.core.names;

import static io.tempo.core.testing.TestSpans.CLIENT;
import static io.tempo.core.testing.TestSpans.INTERNAL;
import static io.tempo.core.testing.TestSpans.SERVER;

import static org.assertj.core.api.Assertions.assertThat;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

import java.util.stream.Collectors;
import java.util.stream.IntStream;

final class OperationNamerTest {

    private static String operation(int kind, String name, String attributes) {
        return OperationNamer.of(OneSpan.of(kind, name, attributes)).of(0);
    }

    @Test
    void aRequestHandlerGetsItsRoute() {
        assertThat(operation(INTERNAL, "request handler", "http.route=/cart/:id"))
                .isEqualTo("request handler /cart/:id");
        assertThat(operation(INTERNAL, "request handler", "a=b")).isEqualTo("request handler");
    }

    @ParameterizedTest
    @CsvSource(
            delimiterString = "->",
            textBlock =
                    """
                    chat gpt-4o-2024-08-06 -> gen_ai.request.model=gpt-4o-2024-08-06
                    chat claude-3-5-haiku-20241022 -> gen_ai.request.model=claude-3-5-haiku-20241022
                    embeddings text-embedding-ada-002 -> gen_ai.response.model=text-embedding-ada-002
                    execute_tool form_1099 -> gen_ai.tool.name=form_1099
                    SELECT sales_2025 -> db.query.summary=SELECT sales_2025
                    shop.v20240101.Stock/Top100000 -> rpc.service=shop.v20240101.Stock & rpc.method=Top100000
                    GET /rest/api/3/issue/{key} -> url.template=/rest/api/3/issue/{key}
                    """)
    void whatHasFewValuesIsNotMasked(String name, String attributes) {
        assertThat(operation(CLIENT, name, attributes)).isEqualTo(name);
    }

    @ParameterizedTest
    @CsvSource(
            delimiterString = "->",
            textBlock =
                    """
                    chat gpt-5-2025-08-07 for 4711 -> gpt-5-2025-08-07 -> chat gpt-5-2025-08-07 for <id>
                    POST /gemini-002:ask?key=abc -> gemini-002 -> POST /gemini-002:ask?…
                    job 9f3o1a77c2 -> o1 -> job <id>
                    """)
    void theRestOfTheNameIsMasked(String name, String model, String expected) {
        assertThat(operation(CLIENT, name, "gen_ai.request.model=" + model)).isEqualTo(expected);
    }

    @ParameterizedTest
    @CsvSource(
            delimiterString = "->",
            textBlock =
                    """
                    /rest/api/2/issue/{key} ->
                    /rest/api/3/search ->
                    /1.1/statuses/home ->
                    /2010-04-01/Accounts/:sid ->
                    /forms/form1099/<int:year> ->
                    /apis/v1beta1/pods ->
                    ^years/(?P<year>[0-9]{4})/$ ->
                    /api/2.0 ->
                    /123/profile -> /<id>/profile
                    /shops/a1b2c3d4/items/:id -> /shops/<id>/items/:id
                    /search?ids[]=12345&token=abc123def456 -> /search?…
                    /orders/17 -> /orders/<id>
                    /orders/17/items -> /orders/<id>/items
                    /tenants/4711/orders/:id -> /tenants/<id>/orders/:id
                    /customers/cus_NffrFeUfNV2Hib/cards/:id -> /customers/cus_<id>/cards/:id
                    """)
    void aRouteIsMaskedOnlyWhereItIsAPath(String route, String masked) {
        String expected = "GET " + (masked == null ? route : masked);
        assertThat(operation(SERVER, "GET", "http.route=" + route)).isEqualTo(expected);
        assertThat(operation(SERVER, "GET " + route, "http.route=" + route)).isEqualTo(expected);
    }

    @Test
    void everyMethodOfHttpGetsItsRoute() {
        for (String method : new String[] {"QUERY", "TRACE", "CONNECT"}) {
            assertThat(operation(SERVER, method, "http.route=/a")).isEqualTo(method + " /a");
        }
        assertThat(OperationNamer.isOnlyMethod("query")).as("GraphQL and JDBC").isFalse();
    }

    @ParameterizedTest
    @CsvSource(
            delimiterString = "->",
            quoteCharacter = '§',
            textBlock =
                    """
                    mssql -> SET IMPLICIT_TRANSACTIONS OFF; SET NOCOUNT ON; DELETE FROM [B] WHERE [Id] = @p0; -> DELETE FROM [B] WHERE [Id] = ?;
                    unheard -> SET NOCOUNT ON; UPDATE b SET c = 1 -> UPDATE b SET c = ?
                    mssql -> DECLARE @n int; BEGIN TRAN; UPDATE b SET c = 1 -> UPDATE b SET c = ?
                    mssql -> dbo.GetOrders -> dbo.GetOrders
                    oracle -> BEGIN pay(:1); END; -> BEGIN pay(?); END;
                    postgresql -> SET search_path = 'a'; -> SET search_path = ?;
                    postgresql -> REFRESH MATERIALIZED VIEW sales -> REFRESH MATERIALIZED VIEW sales
                    postgresql -> SAVEPOINT "s140234_x12" -> SAVEPOINT ?
                    postgresql -> RELEASE SAVEPOINT sa_savepoint_17 -> RELEASE SAVEPOINT ?
                    mssql -> SET NOCOUNT ON UPDATE a SET b = c; SELECT d; -> SET NOCOUNT ON UPDATE a SET b = c; SELECT d;
                    opensearch -> SELECT a FROM logs -> SELECT a FROM logs
                    postgresql -> ; -> span
                    unheard -> TRUNCATE TABLE carts -> TRUNCATE TABLE carts
                    unheard -> {call pay(1)} -> {call pay(?)}
                    unheard -> set session:alice 1 -> span
                    memcached -> delete session:alice -> span
                    memcached -> replace session:alice -> span
                    redis -> SELECT 3 -> span
                    """)
    void theSystemSaysWhetherAStatementIsSql(String system, String statement, String expected) {
        assertThat(
                        operation(
                                CLIENT,
                                "span",
                                "db.system=" + system + " & db.statement=" + statement))
                .isEqualTo(expected);
    }

    private static String columns(int count) {
        return IntStream.range(0, count)
                .mapToObj(column -> "t.a_rather_long_column_" + column)
                .collect(Collectors.joining(", "));
    }

    @Test
    void aWideStatementKeepsItsTable() {
        for (String list :
                new String[] {
                    columns(90), columns(900), "(select max(a) from other), " + columns(90)
                }) {
            assertThat(operation(CLIENT, "shop", "db.statement=select " + list + " from orders t"))
                    .isEqualTo("select … from orders t");
        }
    }

    @Test
    void aStatementThatWasCutBeforeItsTableIsNamedByItsSummaryOrSpan() {
        String cut = "db.query.text=" + ("select " + columns(90)).substring(0, 2048);

        assertThat(operation(CLIENT, "shop", cut + " & db.query.summary=SELECT sales_2025"))
                .isEqualTo("SELECT sales_2025");
        assertThat(operation(CLIENT, "SELECT orders", cut)).isEqualTo("SELECT orders");
        assertThat(operation(CLIENT, "SELECT orders", cut.replace("=", "=with x as (")))
                .startsWith("SELECT orders");
        assertThat(
                        operation(
                                CLIENT,
                                "SELECT orders",
                                cut.replace("=select ", "=select extract(year from d), ")))
                .isEqualTo("SELECT orders");
        // These names do not tell statements apart.
        assertThat(operation(CLIENT, "SELECT", cut)).startsWith("select t.a_rather_long_column_0");
        assertThat(operation(CLIENT, "shop", cut))
                .startsWith("shop: select t.a_rather_long_column_0")
                .hasSize(200);
    }
}
