package io.tempo.core.storage.azure;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tempo.core.storage.ObjectInfo;
import io.tempo.core.storage.ObjectOutput;
import io.tempo.core.storage.ObjectStore;
import io.tempo.core.storage.bucket.BucketStoreContract;
import io.tempo.core.testing.FullSuite;
import io.tempo.core.testing.S3Faults.Refusal;

import org.junit.jupiter.api.BeforeAll;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;

/** Against Azurite. */
@Tag("slow")
@FullSuite
class AzureObjectStoreTest extends BucketStoreContract {

    @BeforeAll
    static void start() throws IOException {
        Azurite.shared();
    }

    @Override
    protected int port() throws IOException {
        return Azurite.shared().port();
    }

    @Override
    protected String newBucket() throws IOException {
        return Azurite.shared().newContainer();
    }

    @Override
    protected ObjectStore open(int port, Duration silence, String more) throws IOException {
        // One part at a time, so that a fault of every other request spares each retry.
        String keys = ", max_buffers: 1, buffer_size: " + PART + ", " + more;
        return open(Azurite.yaml(port, bucket) + keys, silence);
    }

    private ObjectStore open(String keys, Duration silence) throws IOException {
        return AzureObjectStore.open(
                "storage.trace.azure",
                config("azure", keys).azure(),
                metrics,
                Map.of(),
                AzureConnection.http(proxies, silence),
                proxies,
                NO_PAUSES);
    }

    @Test
    void anEmptyPageWithAMarkerIsFollowed() throws IOException {
        store.put("t/b/x", new byte[1]);
        useProxy(PATIENCE, "");
        // The markers of Azurite are names to start after.
        String empty =
                "<EnumerationResults ContainerName=\"c\"><Blobs/><NextMarker>t/a</NextMarker>"
                        + "</EnumerationResults>";
        faults.refuse(r ->
                r.path().contains("marker=")
                        ? Optional.empty()
                        : Optional.of(new Refusal("200 OK", "", empty)));
        assertThat(store.list("t/")).extracting(ObjectInfo::key).containsExactly("t/b/x");
        assertThat(store.listFolders("t/")).containsExactly("b");
    }

    @Test
    void twoUploadsToOneKeyAreNeverMixed() throws IOException {
        byte[] winner = random(4 * PART);
        try (ObjectOutput first = store.create("t/x");
                ObjectOutput second = store.create("t/x")) {
            first.write(random(4 * PART));
            second.write(winner);
            second.commit();
            assertThatThrownBy(first::commit).hasMessageContaining("aborted by another client");
        }
        assertThat(store.get("t/x")).isEqualTo(winner);
    }

    @Test
    void aWrongKeyIsReportedWithoutShowingIt() throws IOException {
        String keys = Azurite.yaml(port(), bucket).replace(Azurite.KEY, "d3Jvbmcta2V5");
        assertThatThrownBy(() -> open(keys, PATIENCE))
                .hasMessageContainingAll("az://" + bucket, "status 403 Auth")
                .hasMessageNotContaining("d3Jvbmcta2V5");
    }
}
