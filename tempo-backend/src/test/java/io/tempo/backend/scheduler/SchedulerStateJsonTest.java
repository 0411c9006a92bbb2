package io.tempo.backend.scheduler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.backend.job.JobKind;
import io.tempo.backend.job.RedactionSelector;
import io.tempo.backend.redaction.Redaction;
import io.tempo.backend.scheduler.state.BlockFailure;
import io.tempo.backend.scheduler.state.PendingJobCommit;
import io.tempo.backend.scheduler.state.RetentionState;
import io.tempo.backend.scheduler.state.RunningJob;
import io.tempo.backend.scheduler.state.SchedulerState;
import io.tempo.backend.scheduler.state.SchedulerStateJson;
import io.tempo.core.model.TenantId;
import io.tempo.core.model.TraceId;

import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;

class SchedulerStateJsonTest {

    private static final Instant NOW = Instant.parse("2026-01-02T12:30:00.5Z");
    private static final TenantId TENANT = new TenantId("single-tenant");

    @Test
    void whatIsWrittenIsReadAndOtherFieldsStay() throws IOException {
        RunningJob job = job(1);
        RedactionSelector ids =
                new RedactionSelector(
                        List.of(new TraceId(1, 2), new TraceId(0, 3)), null, NOW, null);
        RedactionSelector query = new RedactionSelector(List.of(), "{ name = \"a\" }", null, NOW);
        Redaction byIds = Redaction.of(TENANT, ids, false, NOW);
        SchedulerState state =
                new SchedulerState(
                        new RetentionState(
                                NOW.minusSeconds(1),
                                NOW,
                                Map.of("*", "a", "b", "c"),
                                Set.of(TENANT),
                                List.of(
                                        new RetentionState.Hold(
                                                id(9),
                                                TENANT,
                                                RetentionState.Cause.CLOCK,
                                                "why",
                                                NOW,
                                                Duration.ofMillis(1500),
                                                "block_retention 1h0m0s")),
                                2),
                        List.of(job),
                        List.of(
                                new PendingJobCommit(
                                        job(2), Metas.meta(id(3), "vParquet5", NOW, 1, 2, 3)),
                                new PendingJobCommit(job(4), null)),
                        List.of(BlockFailure.after(null, TENANT, id(5), NOW, "\"torn\"\n")),
                        List.of(
                                byIds,
                                byIds.withTraces(ids).withFound(3).rewrittenAt(NOW).hiddenAt(NOW),
                                byIds.withList(id(8), 1)
                                        .withSearchedUntil(Instant.EPOCH)
                                        .withSearch(Redaction.Search.INCOMPLETE)
                                        .withWaitingFor("a")
                                        .withWarning("b")
                                        .asErased(),
                                Redaction.of(TENANT, query, true, NOW).withTraces(query),
                                byIds.withFound(1).hiddenAt(NOW).doneAt(NOW.plusSeconds(5))));
        ObjectNode document = JsonNodeFactory.instance.objectNode().put("later", 1);
        SchedulerStateJson.write(state, document);

        String text = document.toString();
        ObjectNode stored = (ObjectNode) new ObjectMapper().readTree(text);
        assertThat(SchedulerStateJson.read(stored)).isEqualTo(state);
        assertThat(stored.get("later").asInt()).isEqualTo(1);
    }

    @Test
    void thereIsNothingAtFirst() throws IOException {
        assertThat(SchedulerStateJson.read(JsonNodeFactory.instance.objectNode()))
                .isEqualTo(SchedulerState.NONE);
    }

    @Test
    void saysWhatIsWrong() {
        ObjectNode document = JsonNodeFactory.instance.objectNode();
        document.putArray("jobs").addObject().put("kind", "compaction").put("id", "7");

        assertThatThrownBy(() -> SchedulerStateJson.read(document))
                .isInstanceOf(IOException.class)
                .hasMessageContaining("7");
    }

    private static RunningJob job(int number) {
        return new RunningJob(
                id(number),
                JobKind.COMPACTION,
                TENANT,
                List.of(id(10), id(11)),
                id(12),
                "worker-1",
                NOW,
                number == 1 ? id(20) : null);
    }

    private static UUID id(int number) {
        return new UUID(7, number);
    }
}
