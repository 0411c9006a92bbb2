package io.tempo.backend.scheduler.state;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.ArrayNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.backend.job.JobKind;
import io.tempo.backend.redaction.RedactionManager;
import io.tempo.core.block.BlockMeta;
import io.tempo.core.block.BlockMetaJson;
import io.tempo.core.model.TenantId;
import io.tempo.core.traceql.engine.QuerySemanticsRevision;

import java.io.IOException;
import java.time.DateTimeException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.UUID;

/** Converts a {@link SchedulerState} to and from the fields of a JSON object. */
public final class SchedulerStateJson {

    private SchedulerStateJson() {}

    /** Reads an element of a list. */
    private interface Element<T> {
        T read(JsonNode node) throws IOException;
    }

    /** Puts the state into an object, and leaves the object's other fields. */
    public static void write(SchedulerState state, ObjectNode document) {
        write(state.retention(), document);
        ArrayNode jobs = document.putArray("jobs");
        state.jobs().forEach(job -> jobs.add(node(job)));
        ArrayNode commits = document.putArray("commits");
        for (PendingJobCommit commit : state.commits()) {
            ObjectNode node = commits.addObject();
            node.set("job", node(commit.job()));
            if (commit.block() != null) {
                node.set("block", BlockMetaJson.toJsonNode(commit.block()));
            }
        }
        ArrayNode failures = document.putArray("failures");
        for (BlockFailure failure : state.failures()) {
            failures.addObject()
                    .put("tenant", failure.tenant().value())
                    .put("block", failure.block().toString())
                    .put("count", failure.failures())
                    .put("until", failure.until().toString())
                    .put("reason", failure.reason());
        }
        RedactionManager.write(state.redactions(), document);
    }

    private static void write(RetentionState retention, ObjectNode document) {
        if (retention.since() != null) {
            document.put("retentionSince", retention.since().toString());
        }
        ObjectNode node = document.putObject("retention");
        if (retention.lastPass() != null) {
            node.put("lastPass", retention.lastPass().toString());
        }
        node.put("queryRevision", retention.queryRevision());
        // Version 0.13 reads this, and would start a hold without it.
        node.put("checkedQueries", retention.queryRevision() >= QuerySemanticsRevision.OF_0_13);
        ObjectNode policies = node.putObject("policies");
        new TreeMap<>(retention.policies()).forEach(policies::put);
        if (retention.tenants() != null) {
            ArrayNode tenants = node.putArray("tenants");
            retention.tenants().stream().map(TenantId::value).sorted().forEach(tenants::add);
        }
        ArrayNode holds = node.putArray("holds");
        for (RetentionState.Hold hold : retention.holds()) {
            ObjectNode stored = holds.addObject();
            stored.put("id", hold.id().toString())
                    .put("tenant", hold.tenant().value())
                    .put("cause", hold.cause().label())
                    .put("detail", hold.detail())
                    .put("trustedUntil", hold.trustedUntil().toString())
                    .put("elapsed", hold.elapsed().toString());
            if (hold.shortenedFrom() != null) {
                stored.put("shortenedFrom", hold.shortenedFrom());
            }
        }
    }

    private static RetentionState retention(ObjectNode document) throws IOException {
        JsonNode node = document.path("retention");
        Map<String, String> policies = new HashMap<>();
        node.path("policies")
                .properties()
                .forEach(p -> policies.put(p.getKey(), p.getValue().asText()));
        return new RetentionState(
                optionalTime(document, "retentionSince"),
                optionalTime(node, "lastPass"),
                policies,
                node.has("tenants")
                        ? Set.copyOf(list(node.path("tenants"), id -> new TenantId(id.asText())))
                        : null,
                list(node.path("holds"), SchedulerStateJson::hold),
                node.path("queryRevision")
                        .asInt(
                                node.path("checkedQueries").asBoolean()
                                        ? QuerySemanticsRevision.OF_0_13
                                        : 0));
    }

    private static RetentionState.Hold hold(JsonNode node) {
        return new RetentionState.Hold(
                id(node, "id"),
                tenant(node),
                RetentionState.Cause.valueOf(text(node, "cause").toUpperCase(Locale.ROOT)),
                text(node, "detail"),
                Instant.parse(text(node, "trustedUntil")),
                Duration.parse(text(node, "elapsed")),
                node.path("shortenedFrom").textValue());
    }

    private static Instant optionalTime(JsonNode node, String key) {
        return node.has(key) ? Instant.parse(text(node, key)) : null;
    }

    private static ObjectNode node(RunningJob job) {
        ObjectNode node =
                JsonNodeFactory.instance
                        .objectNode()
                        .put("id", job.id().toString())
                        .put("kind", job.kind().text())
                        .put("tenant", job.tenant().value())
                        .put("output", job.output().toString())
                        .put("worker", job.worker())
                        .put("began", job.began().toString());
        if (job.redaction() != null) {
            node.put("redaction", job.redaction().toString());
        }
        ArrayNode inputs = node.putArray("inputs");
        job.inputs().forEach(id -> inputs.add(id.toString()));
        return node;
    }

    /**
     * Reads the output of {@link #write}; an empty object is the initial state.
     *
     * @throws IOException if it is malformed
     */
    public static SchedulerState read(ObjectNode document) throws IOException {
        try {
            return new SchedulerState(
                    retention(document),
                    list(document.path("jobs"), SchedulerStateJson::job),
                    list(document.path("commits"), SchedulerStateJson::commit),
                    list(document.path("failures"), SchedulerStateJson::failure),
                    RedactionManager.read(document));
        } catch (IllegalArgumentException | DateTimeException e) {
            throw new IOException("the scheduler's state is damaged: " + e.getMessage(), e);
        }
    }

    private static <T> List<T> list(JsonNode array, Element<T> element) throws IOException {
        List<T> list = new ArrayList<>();
        for (JsonNode node : array) {
            list.add(element.read(node));
        }
        return list;
    }

    private static RunningJob job(JsonNode node) throws IOException {
        return new RunningJob(
                id(node, "id"),
                JobKind.of(text(node, "kind")),
                tenant(node),
                list(node.path("inputs"), id -> UUID.fromString(id.asText())),
                id(node, "output"),
                text(node, "worker"),
                Instant.parse(text(node, "began")),
                node.has("redaction") ? id(node, "redaction") : null);
    }

    private static PendingJobCommit commit(JsonNode node) throws IOException {
        BlockMeta block =
                node.has("block")
                        ? BlockMetaJson.fromJsonNode(node.get("block"), "the block of a commit")
                        : null;
        return new PendingJobCommit(job(node.path("job")), block);
    }

    private static BlockFailure failure(JsonNode node) {
        return new BlockFailure(
                tenant(node),
                id(node, "block"),
                node.path("count").asInt(1),
                Instant.parse(text(node, "until")),
                text(node, "reason"));
    }

    private static TenantId tenant(JsonNode node) {
        return new TenantId(text(node, "tenant"));
    }

    private static UUID id(JsonNode node, String key) {
        return UUID.fromString(text(node, key));
    }

    private static String text(JsonNode node, String key) {
        return node.path(key).asText();
    }
}
