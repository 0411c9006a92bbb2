package io.tempo.core.names;

import static org.assertj.core.api.Assertions.assertThat;

import org.assertj.core.api.Condition;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.Stream;

class MessageNormalizerTest {

    private static final String DIGITS = "0123456789";
    private static final String LOWER = "abcdefghijklmnopqrstuvwxyz";
    private static final String UPPER = "ABCDEFGHIJKLMNOPQRSTUVWXYZ";

    @ParameterizedTest
    @CsvSource(
            delimiterString = "->",
            quoteCharacter = '§',
            textBlock =
                    """
                    GET /v1/customers/cus_NffrFeUfNV2Hib/cards -> GET /v1/customers/cus_<id>/cards
                    GET https://10.0.0.7:8443/carts/12?page=3 -> GET https://<id>:8443/carts/<id>?…
                    process order 01ARZ3NDEKTSV4RRFFQ69G5FAV -> process order <id>
                    import-4711-retry -> import-<id>-retry
                    job:7 -> job:<id>
                    db_backup_20260101 -> db_backup_<id>
                    order-AB-123456 -> order-<id>
                    events_p55_20260101 -> events_<id>
                    backup_s3_20260101 -> backup_s3_<id>
                    export_20260101_csv -> export_<id>_csv
                    DB_VACUUM_20260101 -> DB_VACUUM_<id>
                    ExportOrders-4711 -> ExportOrders-<id>
                    vacuum20260101 -> vacuum<id>
                    shard_7_backup_2026_01_01 -> shard_<id>_backup_<id>
                    user_4711_delete_0815 -> user_<id>_delete_<id>
                    db_sync_NffrFeUfNV2Hib -> db_sync_<id>
                    tow AB-1234 -> tow <id>
                    web-7d9f8b6c5d-xkcdq -> web-<id>
                    run-550e8400-face-41d4-a716-446655440000-undo -> run-<id>-undo
                    sync 550e8400-e29b-41d4-a716-446655440000 -> sync <id>
                    mail ann.lee@shop.example -> mail <id>
                    report 2026-03-01T10:00:00Z -> report <id>
                    GET /files/8812.pdf -> GET /files/<id>.pdf
                    publish orders.12.created -> publish orders.<id>.created
                    GET /near/-19.25,127.86 -> GET /near/<id>,<id>
                    ping 0b:12:7f:e1:44:ea -> ping <id>
                    GET /bans/2001:db8::18e:f037 -> GET /bans/<id>
                    SELECT a FROM t WHERE d = 'C:\\x\\' AND o = 'ann' -> SELECT a FROM t WHERE d = ? AND o = ?
                    SELECT a FROM t WHERE d = 'it\\'s' AND o = 'ann' -> SELECT a FROM t WHERE d = ? AND o = ?
                    SELECT a FROM t WHERE b LIKE 'x' ESCAPE '\\' OR c LIKE 'y' ESCAPE '\\' -> SELECT a FROM t WHERE b LIKE ? ESCAPE ? OR c LIKE ? ESCAPE ?
                    SELECT a FROM t WHERE b IN (N'ann', N'bob') -> SELECT a FROM t WHERE b IN (?)
                    SELECT a FROM t WHERE b IN (%(b_1)s, %(b_2)s) -> SELECT a FROM t WHERE b IN (?)
                    UPDATE t SET a = $$dear ann$$, b = $x$it's$x$ WHERE c = $1 -> UPDATE t SET a = ?, b = ? WHERE c = ?
                    UPDATE t SET a = NULL WHERE b IS NULL -> UPDATE t SET a = ? WHERE b IS NULL
                    INSERT INTO t VALUES (NULL, 1, DEFAULT) -> INSERT INTO t VALUES (?)
                    INSERT INTO t VALUES (now(), "ann"), (now(), "bob") -> INSERT INTO t VALUES (now(), ?)
                    INSERT INTO t VALUES (1, 2), (3, 4), (5, -> INSERT INTO t VALUES (?)
                    INSERT INTO t VALUES (1) RETURNING "a", "b" -> INSERT INTO t VALUES (?) RETURNING "a", "b"
                    findUser(name='ann') -> findUser(name=<value>)
                    UPDATE baskets SET paid = 1 WHERE id = -4 -> UPDATE baskets SET paid = ? WHERE id = ?
                    select * from t where a in (1, 2,'it''s') -> select * from t where a in (?)
                    INSERT INTO t (a, b) VALUES ($1, $2), ($3, $4) -> INSERT INTO t (a, b) VALUES (?)
                    SELECT a FROM t2 /* id=7 */ WHERE b = "x" -> SELECT a FROM t2 WHERE b = ?
                    SELECT "t"."id", "t"."name", "t"."price" FROM "t" -> SELECT … FROM "t"
                    """)
    void aNameLosesWhatDiffersBetweenRequests(String name, String masked) {
        assertThat(MessageNormalizer.ofName(name)).isEqualTo(masked);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "GET /api/v2/orders/{id}",
                "GET http://127.0.0.1:8080/health",
                "HTTP/1.1 GET",
                "GET /v1.2/status",
                "shop.v1alpha1.Stock/Reserve",
                "GET /apis/v2beta1/jobs",
                "google.cloud.speech.v1p1beta1.Speech/Recognize",
                "Feed::Add::Face",
                "oteldemo.ProductCatalogService/ListProducts",
                "S3.ListObjectsV2",
                "DynamoDB.BatchGetItem",
                "getUserByIdV2",
                "getXMLHttpRequest",
                "OAuth2AuthorizationFilter",
                "verify_sha256_checksum",
                "chat gpt-4o-mini",
                "SELECT shop.orders",
                "HINCRBYFLOAT",
                "ZREMRANGEBYSCORE",
                "Bestellübersicht prüfen",
                "kube-system/k8s-ec2-sync"
            })
    void wordsStay(String name) {
        assertThat(MessageNormalizer.ofName(name)).isEqualTo(name);
    }

    @ParameterizedTest
    @CsvSource({
        "cus_, 14, " + DIGITS + LOWER + UPPER,
        "pi_, 24, " + DIGITS + LOWER + UPPER,
        "'', 20, " + DIGITS + LOWER + UPPER,
        "'', 21, _-" + DIGITS + LOWER + UPPER,
        "user_, 21, _-" + DIGITS + LOWER + UPPER,
        "'', 26, " + DIGITS + UPPER,
        "c, 24, " + DIGITS + LOWER,
        "'', 8, " + DIGITS + "abcdef",
        "order-, 24, " + DIGITS + "abcdef",
        "'', 32, " + LOWER
    })
    void nearlyAllIdsOfOneKindHaveOneName(String prefix, int length, String alphabet) {
        Random random = new Random(1);
        int ids = 2000;
        assertThat(
                        Stream.generate(() ->
                                        random.ints(length, 0, alphabet.length())
                                                .mapToObj(at -> alphabet.substring(at, at + 1))
                                                .collect(Collectors.joining()))
                                .limit(ids)
                                .map(id -> MessageNormalizer.ofName("GET /items/" + prefix + id))
                                .collect(
                                        Collectors.groupingBy(name -> name, Collectors.counting())))
                .hasValueSatisfying(new Condition<>(count -> count >= 0.98 * ids, "of nearly all"));
    }

    @Test
    void aVeryLongNameIsCut() {
        for (String part :
                new String[] {"a", "1.", "select a ", "x-", "(?, ?), ", "select 1 from (", "'"}) {
            assertThat(MessageNormalizer.ofName(part.repeat(50_000))).hasSizeLessThanOrEqualTo(200);
            assertThat(SqlStatementNamer.nameOf("select " + part.repeat(50_000)))
                    .hasSizeLessThanOrEqualTo(200);
        }
    }

    @ParameterizedTest
    @CsvSource(
            delimiterString = "->",
            quoteCharacter = '§',
            textBlock =
                    """
                    dial tcp [2001:db8:41c:7e01:a3f2::e]:8080: refused -> dial tcp [<value>]:<n>: refused
                    connect ECONNREFUSED ::1:5432 -> connect ECONNREFUSED <value>
                    no route to fd00::b:50051: down -> no route to <value>: down
                    no route to fd00:a::. -> no route to <value>.
                    refused: /2001:db8:0:0:0:0:a:b:8080 -> refused: /<value>
                    peer [fe80::a%eth0] or ::ffff:10.0.0.7 left -> peer [<value>] or <value> left
                    Eingabesyntax für Typ integer: »zwölf« -> Eingabesyntax für Typ integer: <value>
                    invalide pour le type integer : « douze » -> invalide pour le type integer : <value>
                    invalid input: “twelve” -> invalid input: <value>
                    """)
    void addressesAndQuotedInputAreMasked(String message, String masked) {
        assertThat(MessageNormalizer.ofMessage(message)).isEqualTo(masked);
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "std::bad_alloc in Face::add",
                "Db::add failed in cafe::feed",
                "syntax error at ::",
                "Relation »orders« existiert nicht",
                "la relation « orders » n'existe pas",
                "Fehler: »keine freie Verbindung«"
            })
    void namesThatResembleAddressesOrInputStay(String message) {
        assertThat(MessageNormalizer.ofMessage(message)).isEqualTo(message);
    }

    @Test
    void timesAndCastsAreNoAddresses() {
        assertThat(MessageNormalizer.ofMessage("at 12:30:45 in a.js:10:5, 7::date"))
                .isEqualTo("at <n>:<n>:<n> in a.js:<n>:<n>, <n>::date");
    }
}
