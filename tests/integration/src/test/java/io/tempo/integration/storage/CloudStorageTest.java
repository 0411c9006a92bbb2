package io.tempo.integration.storage;

import static org.assertj.core.api.Assertions.assertThat;

import io.tempo.app.Outcome;
import io.tempo.app.process.StartException;
import io.tempo.core.model.TraceId;
import io.tempo.core.storage.azure.Azurite;
import io.tempo.core.storage.gcs.GcsTestServer;
import io.tempo.core.testing.Eventually;
import io.tempo.core.testing.FullSuite;
import io.tempo.integration.Load;
import io.tempo.integration.PinnedTraces;
import io.tempo.integration.TempoClient;
import io.tempo.integration.TestTempo;

import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;

/** A single process and the commands, with blocks in Google Cloud Storage or in Azure. */
@FullSuite
class CloudStorageTest {

    @TempDir private Path folder;

    @Test
    void googleCloudStorage() throws Exception {
        GcsTestServer server = GcsTestServer.shared();
        String keys = GcsTestServer.yaml(server.port(), server.newBucket());
        spansAreStoredAndFound("backend: gcs\n    gcs: {" + keys + "}");

        String empty = server.newBucket();
        assertThat(command("blocks", "list", "--storage.trace.gcs.bucket=" + empty))
                .contains("no blocks in gs://" + empty + "/");
    }

    @Test
    void azureBlobStorage() throws Exception {
        Azurite server = Azurite.shared();
        String keys = Azurite.yaml(server.port(), server.newContainer());
        spansAreStoredAndFound("backend: azure\n    azure: {" + keys + "}");

        String empty = server.newContainer();
        assertThat(command("blocks", "list", "--storage.trace.azure.container_name=" + empty))
                .contains("no blocks in az://" + empty + "/");
    }

    private void spansAreStoredAndFound(String storage) throws Exception {
        Load load = new Load(3);
        String pinned;
        try (TestTempo tempo = start(storage, "first");
                TempoClient client = tempo.client()) {
            load.send(client);
            pinned = client.search("{}").at("/traces/0/traceID").asText();
            assertThat(PinnedTraces.pin(client, pinned, "{\"note\": \"INC-7\"}").body())
                    .contains("INC-7");
        }
        // A stop flushes, and a process with an empty folder has only the bucket.
        try (TestTempo tempo = start(storage, "second");
                TempoClient client = tempo.client()) {
            load.check(client.search("{}"), load.acknowledged());
            load.checkById(client, 2);
            pinIsReadAndRedacted(client, TraceId.fromHex(pinned));
        }
        Files.writeString(folder.resolve("tempo.yaml"), "storage:\n  trace:\n    " + storage);
        assertThat(command("blocks", "verify", "--tenant=single-tenant"))
                .contains("ok       single-tenant/");
        Path exported = folder.resolve("traces.jsonl");
        command("export", "--start=2000-01-01", "--end=2100-01-01", "--output=" + exported);
        assertThat(exported).content().contains("traceId");
    }

    private static void pinIsReadAndRedacted(TempoClient client, TraceId trace) throws Exception {
        // No block overlaps this time range.
        assertThat(TempoClient.spans(client.trace(trace, "?start=1&end=2")))
                .isPositive()
                .isEqualTo(TempoClient.spans(client.trace(trace, "?mode=blocks")));
        assertThat(client.json("/api/pins").at("/pins/0/note").asText()).isEqualTo("INC-7");

        String redaction = "{\"query\": \"{ trace:id = `%s` }\"}".formatted(trace.toHex());
        assertThat(PinnedTraces.send(client, "POST", "/api/redactions", redaction).statusCode())
                .isEqualTo(202);
        Eventually.passes(
                "the pin is redacted",
                () -> assertThat(client.json("/api/pins").path("pins")).isEmpty());
    }

    private TestTempo start(String storage, String name) throws StartException {
        return TestTempo.startOn(
                storage, "live_store: {wal: {path: " + folder.resolve(name) + "}}\n");
    }

    private String command(String... words) {
        List<String> line = new ArrayList<>(List.of(words));
        line.add("--config.file=" + folder.resolve("tempo.yaml"));
        Outcome outcome = Outcome.of(line.toArray(String[]::new));
        assertThat(outcome.code()).as(outcome.out() + outcome.err()).isZero();
        return outcome.out();
    }
}
