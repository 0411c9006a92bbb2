package io.tempo.core.storage.s3;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.storage.ForbiddenObjectException;
import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.ObjectOutput;
import io.tempo.core.storage.PreconditionFailedException;
import io.tempo.core.storage.UnsupportedConditionException;
import io.tempo.core.storage.lease.Lease;
import io.tempo.core.storage.lease.SharedState;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.S3Faults;
import io.tempo.core.testing.S3Faults.Refusal;
import io.tempo.core.testing.S3Faults.Request;
import io.tempo.core.testing.S3TestServer;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.EnumSource;
import org.junit.jupiter.params.provider.ValueSource;

import software.amazon.awssdk.auth.credentials.ProfileCredentialsProvider;
import software.amazon.awssdk.profiles.ProfileFile;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.security.MessageDigest;
import java.security.NoSuchAlgorithmException;
import java.time.Clock;
import java.time.Duration;
import java.util.Arrays;
import java.util.Base64;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicLong;

/** Servers whose requirements differ from Amazon's defaults. */
@Tag("slow")
@FullSuite
class OtherStoresTest {

    @TempDir private Path directory;
    private S3Faults server;
    private String bucket;

    @BeforeEach
    void start() throws IOException {
        server = new S3Faults(S3TestServer.shared().port());
        bucket = S3TestServer.shared().newBucket();
    }

    @AfterEach
    void stop() throws IOException {
        server.close();
    }

    // ---- regions ----

    /** How servers report their region to a client that signs for another one. */
    enum Tells {
        /** In the error: Amazon, MinIO, Garage. */
        ELEMENT,
        HEADER,
        MESSAGE,
        /** In response to GetBucketLocation, whichever region the request is signed for. */
        LOCATION;

        Optional<Refusal> answer(Request request) {
            if (request.header("Authorization").orElse("").contains("/garage/s3/")) {
                return Optional.empty();
            }
            return Optional.of(
                    switch (this) {
                        case ELEMENT ->
                                malformed("", "<Message>scope</Message><Region>garage</Region>");
                        case HEADER -> malformed("x-amz-bucket-region: garage", "");
                        case MESSAGE ->
                                malformed(
                                        "",
                                        "<Message>the region 'us-east-1' is wrong; expecting"
                                                + " 'garage'</Message>");
                        case LOCATION ->
                                request.path().contains("location")
                                        ? new Refusal(
                                                "200 OK",
                                                "",
                                                "<LocationConstraint"
                                                    + " xmlns=\"http://s3.amazonaws.com/doc/2006-03-01/\">garage</LocationConstraint>")
                                        : Refusal.error(
                                                "403 Forbidden", "SignatureDoesNotMatch", "wrong");
                    });
        }

        private static Refusal malformed(String header, String more) {
            return new Refusal(
                    "400 Bad Request",
                    header,
                    "<Error><Code>AuthorizationHeaderMalformed</Code>" + more + "</Error>");
        }
    }

    @ParameterizedTest
    @EnumSource(Tells.class)
    void theRegionOfTheServerIsFoundOut(Tells tells) throws IOException {
        server.refuse(tells::answer);
        try (S3ObjectStore store = TestBucket.open(server.port(), bucket)) {
            store.put("t/x", new byte[3]);
            assertThat(store.get("t/x")).hasSize(3);
        }
    }

    @Test
    void aRegionThatIsConfiguredIsUsed() {
        server.refuse(Tells.MESSAGE::answer);
        assertThatThrownBy(() -> TestBucket.open(server.port(), bucket, "region: eu-west-1"))
                .hasMessageContaining("expecting 'garage'");
        assertThat(server.requests()).hasSize(1);
    }

    @Test
    void aServerThatRefusesEveryRegionIsNotAskedForEver() {
        server.refuse(request -> Optional.of(Tells.malformed("", "<Region>garage</Region>")));
        assertThatThrownBy(() -> TestBucket.open(server.port(), bucket))
                .hasMessageContaining("AuthorizationHeaderMalformed");
        assertThat(server.requests()).hasSize(2);
    }

    // ---- versioned buckets ----

    @ParameterizedTest
    @ValueSource(booleans = {true, false})
    void purgingDeletesTheVersionsOrElseTheObject(boolean permitted) throws IOException {
        try (S3ObjectStore store = TestBucket.open(server.port(), bucket)) {
            // The write was retried, so there are two versions.
            List<String> versions = new CopyOnWriteArrayList<>(List.of("v2", "v1"));
            List<String> deletions = new CopyOnWriteArrayList<>();
            server.refuse(request -> {
                if (request.method().equals("HEAD")) {
                    return Optional.of(
                            versions.isEmpty()
                                    ? new Refusal("404 Not Found", "", "")
                                    : new Refusal(
                                            "200 OK",
                                            "x-amz-version-id: " + versions.getFirst(),
                                            ""));
                }
                deletions.add(request.path().replaceFirst(".*/t/", ""));
                if (!permitted && request.path().contains("versionId")) {
                    return Optional.of(Refusal.error("403 Forbidden", "AccessDenied", ""));
                }
                versions.removeFirst();
                return Optional.of(new Refusal("204 No Content", "", ""));
            });

            store.purge("t/x");

            assertThat(deletions)
                    .containsExactly("x?versionId=v2", permitted ? "x?versionId=v1" : "x");
        }
    }

    // ---- permissions ----

    @Test
    void anObjectThatMayNotBeReadIsNotTakenForAFault() throws IOException {
        try (S3ObjectStore store = TestBucket.open(server.port(), bucket)) {
            store.put("t/x", new byte[3]);
            server.refuse(
                    r -> Optional.of(Refusal.error("403 Forbidden", "AccessDenied", "not yours")));
            assertThatThrownBy(() -> store.get("t/x"))
                    .isInstanceOf(ForbiddenObjectException.class)
                    .hasMessageContaining("t/x")
                    .hasMessageContaining("not yours");
        }
    }

    // ---- conditional writes ----

    @ParameterizedTest
    @ValueSource(strings = {"501 Not Implemented", "400 Bad Request", "405 Method Not Allowed"})
    void aServerWithoutConditionalWritesIsFoundOut(String status) throws IOException {
        server.refuse(r ->
                r.header("If-Match").or(() -> r.header("If-None-Match")).isPresent()
                        ? Optional.of(Refusal.error(status, "NotImplemented", "no"))
                        : Optional.empty());
        try (S3ObjectStore store = TestBucket.open(server.port(), bucket)) {
            assertThatThrownBy(() -> store.putIfAbsent("state", new byte[1]))
                    .isInstanceOf(UnsupportedConditionException.class)
                    .hasMessageContaining("/state")
                    .hasMessageContaining("NotImplemented");
            SharedState shared = new SharedState(store, "state", "test", Clock.systemUTC());
            assertThat(shared.tryAcquire()).isEmpty(); // until it is sure to be the only one
            assertThat(shared.currentHolder()).contains("test");
        }
    }

    private static final Refusal PRECONDITION_FAILED =
            Refusal.error("412 Precondition Failed", "PreconditionFailed", "no");

    /** As Ceph RGW and DigitalOcean Spaces do. */
    @Test
    void aServerThatRefusesQuotedETagsGetsThemWithoutQuotes() throws IOException {
        server.refuse(r ->
                r.header("If-Match")
                        .filter(tag -> tag.startsWith("\""))
                        .map(_ -> PRECONDITION_FAILED));
        try (S3ObjectStore store = TestBucket.open(server.port(), bucket)) {
            String first = store.putIfAbsent("x", new byte[1]);
            store.putIfUnchanged("x", new byte[2], first);
            assertThatThrownBy(() -> store.putIfUnchanged("x", new byte[3], first))
                    .isInstanceOf(PreconditionFailedException.class);
            assertThat(store.get("x")).hasSize(2);
            SharedState shared = new SharedState(store, "state", "test", Clock.systemUTC());
            shared.tryAcquire().orElseThrow().renew();
        }
        assertThat(ifMatch()).filteredOn(tag -> tag.startsWith("\"")).hasSize(1);
    }

    @Test
    void aStaleETagIsNotSentAgainWithoutQuotes() throws IOException {
        try (S3ObjectStore store = TestBucket.open(server.port(), bucket)) {
            String first = store.putIfAbsent("x", new byte[1]);
            store.put("x", new byte[2]);
            assertThatThrownBy(() -> store.putIfUnchanged("x", new byte[3], first))
                    .isInstanceOf(PreconditionFailedException.class);
            assertThat(ifMatch()).containsExactly(first);
        }
    }

    private List<String> ifMatch() {
        return server.requests().stream().flatMap(r -> r.header("If-Match").stream()).toList();
    }

    @Test
    void aServerThatRefusesEveryETagIsUsedWithoutConditions() throws IOException {
        server.refuse(r -> r.header("If-Match").map(_ -> PRECONDITION_FAILED));
        AtomicLong nanos = new AtomicLong();
        try (S3ObjectStore store = TestBucket.open(server.port(), bucket)) {
            SharedState shared =
                    new SharedState(store, "state", "test", Clock.systemUTC(), nanos::get);
            while (shared.tryAcquire().isEmpty()) {
                assertThat(nanos.addAndGet(Lease.RENEWAL.toNanos()))
                        .isLessThan(Duration.ofMinutes(5).toNanos());
            }
            assertThat(shared.currentHolder()).contains("test");
        }
    }

    // ---- listings ----

    private void listWith(String content) {
        Refusal page = new Refusal("200 OK", "", content);
        server.refuse(r -> r.path().contains("list-type") ? Optional.of(page) : Optional.empty());
    }

    @Test
    void anEmptyTruncatedPageIsFollowed() throws IOException {
        try (S3ObjectStore store = TestBucket.open(server.port(), bucket)) {
            store.put("t/b/x", new byte[1]);
            // The tokens of S3Proxy are names to start after.
            String empty =
                    "<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>t/a"
                            + "</NextContinuationToken></ListBucketResult>";
            server.refuse(r ->
                    r.path().contains("continuation-token")
                            ? Optional.empty()
                            : Optional.of(new Refusal("200 OK", "", empty)));
            assertThat(store.list("t/")).extracting(ObjectInfo::key).containsExactly("t/b/x");
            assertThat(store.listFolders("t/")).containsExactly("b");
        }
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "<html><body>Welcome to the proxy</body></html>",
                "<ListBucketResult><IsTruncated>true</IsTruncated></ListBucketResult>",
                "<ListBucketResult><IsTruncated>true</IsTruncated><NextContinuationToken>same"
                        + "</NextContinuationToken></ListBucketResult>"
            })
    void aListingThatCannotBeCompletedFails(String response) throws IOException {
        try (S3ObjectStore store = TestBucket.open(server.port(), bucket)) {
            listWith(response);
            assertThatThrownBy(() -> store.list("t/")).hasMessageStartingWith("cannot list s3://");
            assertThatThrownBy(() -> store.listFolders("")).hasMessageStartingWith("cannot list");
        }
    }

    // ---- credentials ----

    /** Without its modules for single sign-on, the SDK fails before it looks for a token. */
    @Test
    void aProfileWithSingleSignOnLooksForItsToken() {
        String profiles =
                """
                [default]
                sso_session = never-logged-in
                sso_account_id = 111122223333
                sso_role_name = tempo
                [sso-session never-logged-in]
                sso_region = eu-west-1
                sso_start_url = https://127.0.0.1/start
                """;
        ProfileFile file =
                ProfileFile.builder()
                        .type(ProfileFile.Type.CONFIGURATION)
                        .content(profiles)
                        .build();
        try (ProfileCredentialsProvider provider =
                ProfileCredentialsProvider.builder()
                        .profileFile(file)
                        .profileName("default")
                        .build()) {
            assertThatThrownBy(provider::resolveCredentials).hasMessageContaining("aws sso login");
        }
    }

    // ---- checksums ----

    /** As Amazon does in buckets with object lock; deletions too. */
    private static Optional<Refusal> demandChecksum(Request request) {
        boolean written =
                request.header("x-amz-copy-source").isEmpty()
                        && List.of("PUT", "DELETE").contains(request.method());
        if (!written) {
            return Optional.empty();
        }
        Optional<String> md5 = request.header("Content-MD5");
        if (md5.isEmpty()) {
            return Optional.of(
                    Refusal.error(
                            "400 Bad Request",
                            "InvalidRequest",
                            "Content-MD5 OR x-amz-checksum- HTTP header is required for Put Object"
                                    + " requests with Object Lock parameters"));
        }
        return md5.get().equals(md5(request.body()))
                ? Optional.empty()
                : Optional.of(Refusal.error("400 Bad Request", "BadDigest", "wrong checksum"));
    }

    private static String md5(byte[] bytes) {
        try {
            return Base64.getEncoder()
                    .encodeToString(MessageDigest.getInstance("MD5").digest(bytes));
        } catch (NoSuchAlgorithmException e) {
            throw new AssertionError(e);
        }
    }

    @Test
    void everyWriteHasAChecksumWhereTheBucketDemandsIt() throws IOException {
        byte[] large = new byte[2 * TestBucket.PART + 1000];
        Arrays.fill(large, (byte) 7);
        Path file = Files.write(directory.resolve("large"), large);
        try (S3ObjectStore store = TestBucket.open(server.port(), bucket)) {
            server.refuse(OtherStoresTest::demandChecksum);
            store.put("t/file", file);
            store.put("t/small", new byte[3]);
            try (ObjectOutput output = store.create("t/output")) {
                output.write(large);
                output.commit();
            }
            store.rename("t/small", "t/renamed");
            store.delete("t/renamed");
            assertThat(store.get("t/file")).isEqualTo(large);
            assertThat(store.get("t/output")).isEqualTo(large);
            assertThat(store.list("t/")).hasSize(2);
        }
        // Only the first parts, which are sent side by side, have to be sent again.
        assertThat(
                        server.requests().stream()
                                .filter(r -> demandChecksum(r).isPresent())
                                .map(Request::path))
                .isNotEmpty()
                .allMatch(path -> path.contains("/t/file"));
    }

    @Test
    void otherBucketsGetNone() throws IOException {
        try (S3ObjectStore store = TestBucket.open(server.port(), bucket)) {
            store.put("t/x", new byte[3]);
            store.delete("t/x");
        }
        assertThat(server.requests())
                .noneMatch(r -> r.head().toLowerCase(Locale.ROOT).contains("md5"))
                .noneMatch(r -> r.head().contains("x-amz-checksum"));
    }
}
