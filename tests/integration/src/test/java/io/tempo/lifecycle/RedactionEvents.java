package io.tempo.lifecycle;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.node.JsonNodeFactory;
import com.fasterxml.jackson.databind.node.ObjectNode;

import io.tempo.backend.scheduler.state.SchedulerStateJson;
import io.tempo.core.json.Json;
import io.tempo.lifecycle.ModelSpan.State;
import io.tempo.simulation.Client;
import io.tempo.simulation.Client.Response;
import io.tempo.simulation.Deployment.Mode;
import io.tempo.simulation.SimulatedProcess;

import java.io.File;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Set;
import java.util.function.BooleanSupplier;
import java.util.function.Predicate;

/** Submits redactions, and tells the oracle what their reported states promise. */
final class RedactionEvents {

    /** With short intervals, a redaction is done within these. */
    private static final int SHORT_TICKS = 20;

    /** A redaction waits for the remains of unfinished blocks, which are deleted after a day. */
    private static final int MAX_TICKS_UNTIL_DONE = SHORT_TICKS + 40;

    private final Model model;
    private final List<Open> open = new ArrayList<>();
    private final Set<String> hiding = new HashSet<>();
    private Instant lastFinished = Instant.MIN;

    /** Paused processes of which a finished redaction says that it has not reached them. */
    private final Set<String> unreached = new HashSet<>();

    /**
     * A redaction that is not done yet.
     *
     * @param matches the spans by which it certainly selects their traces
     * @param pinned those of them that it finds in pins, even if they have expired
     */
    private record Open(
            String tenant,
            String id,
            Predicate<ModelSpan> selects,
            List<ModelSpan> matches,
            boolean isById,
            List<ModelSpan> pinned) {}

    RedactionEvents(Model model) {
        this.model = model;
    }

    // ---- events ----

    /** Mostly of recent traces, which are in the most places. */
    boolean redactById() {
        return redactRecent(model.someTenant());
    }

    /** Returns whether the tenant had any trace. */
    boolean redactRecent(String tenant) {
        prepare();
        List<ModelSpan> stored =
                model.oracle.spans(tenant).stream().filter(s -> s.state == State.STORED).toList();
        if (stored.isEmpty()) {
            return false;
        }
        List<ModelSpan> recent = stored.subList(Math.max(0, stored.size() - 30), stored.size());
        redactTraces(
                tenant,
                List.of(
                        model.pick(recent).trace,
                        model.pick(recent).trace,
                        model.pick(stored).trace));
        return true;
    }

    void redactTraces(String tenant, List<ModelTrace> traces) {
        prepare();
        ObjectNode request = JsonNodeFactory.instance.objectNode();
        traces.stream()
                .distinct()
                .forEach(trace -> request.withArrayProperty("traceIds").add(trace.id));
        submit(tenant, request, span -> traces.contains(span.trace));
    }

    /** Redacts the trace of a span by a query. */
    void redactSpan(ModelSpan span) {
        prepare();
        String query = "{ span.value = \"%s\" }".formatted(span.value);
        submit(
                span.trace.tenant,
                JsonNodeFactory.instance.objectNode().put("query", query),
                span::equals);
    }

    void redactUser() {
        String email = model.traffic.email();
        redact("{ span.email = \"%s\" }".formatted(email), span -> span.has("email", email));
    }

    void redactLoggingService() {
        String service = model.traffic.loggingService();
        redact(
                "{ resource.service.name = \"%s\" }".formatted(service),
                span -> span.service.equals(service));
    }

    /**
     * Redacts with {@code keepLaterSpans}, as the web UI's button does. As soon as the traces are
     * hidden, some get another span, which must outlive the redaction.
     */
    void clear() {
        model.topic.awaitConsumed();
        prepare();
        String tenant = model.someTenant();
        // If blocks remain, the redaction waits much longer for the deletion of their predecessors.
        Open redaction = hideEarlierSpans(tenant, model.random.nextInt(3) == 0);
        List<ModelSpan> later = new ArrayList<>(model.senders.newRequests(tenant, 2));
        List<ModelTrace> onlyByThis =
                redaction.matches.stream()
                        .map(span -> span.trace)
                        .filter(trace ->
                                open.stream()
                                        .noneMatch(other ->
                                                !other.id.equals(redaction.id)
                                                        && selects(other, trace)))
                        .toList();
        for (int i = 0; i < 2 && !onlyByThis.isEmpty(); i++) {
            ModelTrace trace = model.pick(onlyByThis);
            ModelSpan span = model.traffic.laterCall(trace, model.now(), model.random);
            span.keptBy = redaction.id;
            later.add(span);
        }
        model.senders.send(later);
    }

    /**
     * A query matches two traces. The matching span of one is in a damaged block, and its later
     * span in another block. The other trace is pinned, and must go before the block is repaired.
     */
    void redactBesideDamagedBlock() {
        awaitAll();
        model.store.awaitRepairs();
        prepare();
        String tenant = model.someTenant();
        ModelSpan hidden = sendRequest(tenant);
        model.flush();
        model.run(2);
        List<String> blocks =
                new ArrayList<>(StorageChecks.blocks(model.storage.holders(), hidden));
        blocks.removeIf(folder -> !model.exists(folder + "meta.json"));
        model.hasEffect = blocks.size() == 1;
        if (!model.hasEffect) {
            return;
        }
        String data = blocks.getFirst() + "data.parquet";
        byte[] intact = model.read(data);
        model.deployment.storage().write(data, new byte[intact.length]);
        model.senders.send(
                List.of(
                        model.traffic.laterCall(
                                hidden.trace, model.now().minusSeconds(2), model.random)));
        ModelSpan readable = sendRequest(tenant);
        ModelSpan unrelated = sendRequest(tenant);
        boolean canPin = model.pins.tryPin(readable.trace);
        ObjectNode request = JsonNodeFactory.instance.objectNode();
        request.put("query", "{ span.value =~ \"%s|%s\" }".formatted(hidden.value, readable.value));
        if (model.random.nextBoolean()) {
            request.put(
                    "start", Instant.EPOCH.toString()); // searches then read their neighbours too
        }
        submit(tenant, request, span -> span.equals(hidden) || span.equals(readable));

        for (int tick = 0;
                model.pins.hasObjects(readable.trace)
                        || !PinEvents.lookUp(api(tenant), readable.trace).isEmpty();
                tick++) {
            if (tick == MAX_TICKS_UNTIL_DONE) {
                throw new AssertionError("held up by a damaged block: " + readable);
            }
            model.run(1);
        }
        if (canPin && !model.pins.tryPin(unrelated.trace)) {
            throw new AssertionError("cannot be pinned beside a damaged block: " + unrelated);
        }
        follow();
        if (!areOpen()) {
            throw new AssertionError("done beside a damaged block: " + data);
        }
        model.coverage.add(Mechanism.REDACTION_BESIDE_DAMAGE);
        model.deployment.storage().write(data, intact);
        model.oracle.hinderUntil(model.now().plus(Model.LONG_TICK));
        awaitAll();
    }

    /** Returns the root span. */
    private ModelSpan sendRequest(String tenant) {
        List<ModelSpan> spans = model.senders.newRequests(tenant, 1);
        model.senders.send(spans);
        return spans.getFirst();
    }

    /** <i>Delete all traces</i>; returns as soon as they are hidden. */
    void deleteAll(String tenant) {
        model.topic.awaitConsumed();
        prepare();
        hideEarlierSpans(tenant, true);
    }

    /** Notes that spans are sent again, which the last redaction must keep from now on. */
    void keep(List<ModelSpan> spans) {
        open.forEach(redaction -> spans.forEach(span -> span.keptBy = redaction.id));
    }

    private Open hideEarlierSpans(String tenant, boolean isAll) {
        // The Kafka receiver may store these before or after the redaction.
        model.oracle.spans(tenant).stream()
                .filter(span -> span.state == State.QUEUED)
                .forEach(span -> span.state = State.IN_DOUBT);
        ObjectNode request =
                JsonNodeFactory.instance
                        .objectNode()
                        .put("query", isAll ? "{ }" : "{ name = \"GET /cart\" }")
                        .put("keepLaterSpans", true);
        Open redaction = submit(tenant, request, span -> isAll || span.name.equals("GET /cart"));
        await(() -> hiding.contains(redaction.id));
        if (isAll && model.deployment.mode() != Mode.MICROSERVICES) {
            model.senders.retryNoEarlierRequest(tenant);
        }
        return redaction;
    }

    private void redact(String query, Predicate<ModelSpan> matches) {
        prepare();
        submit(
                model.someTenant(),
                JsonNodeFactory.instance.objectNode().put("query", query),
                matches);
        model.traffic.retireNames();
    }

    /** A redaction does not reach the spans that arrive after it, so there must be none. */
    private void prepare() {
        model.senders.sendLateSpansBefore(Instant.MAX);
        model.tempo2.storeHeldBlocks();
    }

    private Open submit(String tenant, ObjectNode request, Predicate<ModelSpan> selects) {
        List<ModelSpan> matches =
                model.oracle.spans(tenant).stream()
                        .filter(selects)
                        .filter(span -> span.state != State.UNSENT && span.state != State.ERASED)
                        .toList();
        Response response = post(tenant, request);
        // A scheduler that has missed a renewal of its lease refuses to change the state.
        for (int attempt = 0; response.status() == 503 && attempt < 5; attempt++) {
            model.run(1);
            response = post(tenant, request);
        }
        String id = response.json().path("id").asText();
        model.simulation.note("redaction " + id + " " + request);
        boolean isById = request.has("traceIds");
        List<ModelSpan> certain = new ArrayList<>();
        for (ModelSpan match : matches) {
            if (isById || match.state == State.STORED) {
                certain.add(match);
            }
        }
        for (ModelSpan match : matches) {
            for (ModelSpan span : match.trace.spans) {
                span.state = span.state == State.STORED ? State.IN_DOUBT : span.state;
            }
        }
        List<ModelSpan> pinned =
                new ArrayList<>(certain.stream().filter(model.pins::keeps).toList());
        open.add(new Open(tenant, id, selects, certain, isById, pinned));
        matches.forEach(match -> model.pins.release(match.trace));
        model.coverage.addIf(
                model.clocks.wasJustSetBack(), Mechanism.REDACTION_AFTER_CLOCK_WAS_SET_BACK);

        model.coverage.addIf(
                certain.stream().anyMatch(span -> span.isLogRecord),
                Mechanism.REDACTED_LOG_RECORDS);
        return open.getLast();
    }

    private Response post(String tenant, ObjectNode request) {
        byte[] body = request.toString().getBytes(UTF_8);
        return api(tenant).post("/api/redactions", "application/json", body);
    }

    private Client api(String tenant) {
        return model.deployment.queryApi().asTenant(tenant);
    }

    // ---- progress ----

    /** Reads the state of each open redaction. */
    void follow() {
        for (Open redaction : List.copyOf(open)) {
            Response response = api(redaction.tenant).get("/api/redactions/" + redaction.id);
            if (response.status() == 503) {
                continue;
            }
            JsonNode status = response.json();
            switch (status.path("state").asText()) {
                case "rewriting" -> {}
                case "deleting" -> reach(redaction, State.HIDDEN);
                case "done" -> {
                    reach(redaction, State.ERASED);
                    open.remove(redaction);
                    lastFinished = model.now();
                    for (SimulatedProcess process : model.deployment.processes()) {
                        if (process.isPaused()
                                && status.path("warning").asText().contains(process.name())) {
                            unreached.add(process.name());
                        }
                    }
                    model.coverage.add(Mechanism.FINISHED_REDACTIONS);
                    model.storage.checkErased();
                }
                default -> throw new AssertionError("failed redaction: " + status);
            }
        }
    }

    /**
     * A query finds the rest of a trace only while the matching span has not expired, or is pinned.
     */
    private void reach(Open redaction, State state) {
        hiding.add(redaction.id);
        for (ModelSpan match : redaction.matches) {
            boolean whole =
                    redaction.isById
                            || redaction.pinned.contains(match)
                            || !model.oracle.mayHaveExpired(match);
            for (ModelSpan span : whole ? match.trace.sentSpans() : List.of(match)) {
                if (span.state != State.ERASED && !span.keptBy.equals(redaction.id)) {
                    span.state = state;
                }
            }
        }
    }

    /** An open redaction may not have searched the pins of a trace yet. */
    void unpinned(ModelTrace trace) {
        open.forEach(redaction -> redaction.pinned.removeIf(span -> span.trace.equals(trace)));
    }

    /** Whether an open redaction would also remove a trace that is sent again. */
    boolean isRemoving(ModelTrace trace) {
        return open.stream().anyMatch(redaction -> selects(redaction, trace));
    }

    private static boolean selects(Open redaction, ModelTrace trace) {
        return redaction.tenant.equals(trace.tenant)
                && trace.spans.stream().anyMatch(redaction.selects);
    }

    /** Whether an object has the query of a redaction that is not done yet. */
    boolean isQueryOfAnOpenOne(String key) {
        return open.stream()
                .anyMatch(one -> key.equals("%s/%s/redaction.json".formatted(one.tenant, one.id)));
    }

    boolean areOpen() {
        return !open.isEmpty();
    }

    /** Whether retention may not have run since the last redaction has finished. */
    boolean wereJustOpen() {
        return areOpen() || !model.oracle.passes.haveRunWithRetention(2, lastFinished);
    }

    boolean hasFinishedSince(Instant time) {
        return lastFinished.isAfter(time);
    }

    /** As {@link #hasFinishedSince}, or one only has to delete its own objects to be done. */
    boolean hasPassedLastCheckSince(Instant time) {
        if (areOpen()) {
            follow();
        }
        return hasFinishedSince(time) || open.stream().anyMatch(this::isErased);
    }

    /** The API does not show this step. */
    private boolean isErased(Open redaction) {
        try {
            JsonNode document = Json.MAPPER.readTree(model.read("backend-scheduler.json"));
            return SchedulerStateJson.read((ObjectNode) document).redactions().stream()
                    .anyMatch(stored ->
                            stored.erased() && stored.id().toString().equals(redaction.id));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    /** Whether a file is on the disk of a paused process that a redaction has warned of. */
    boolean hasNotReached(String path) {
        return unreached.stream()
                .anyMatch(name -> path.contains(File.separator + name + File.separator));
    }

    /** Checks that the processes that have resumed have deleted their copies too. */
    void expectAllReached() {
        unreached.clear();
        model.storage.checkErased();
    }

    /** Runs until all redactions are done. */
    void awaitAll() {
        await(() -> false);
    }

    private void await(BooleanSupplier isEnough) {
        for (int ticks = 0; !open.isEmpty() && !isEnough.getAsBoolean(); ticks++) {
            if (ticks == MAX_TICKS_UNTIL_DONE) {
                Open first = open.getFirst();
                throw new AssertionError(
                        "endless redaction: "
                                + api(first.tenant).get("/api/redactions/" + first.id));
            }
            if (ticks < SHORT_TICKS) {
                model.run(1);
            } else {
                model.tick(Duration.ofHours(1));
            }
            follow();
        }
    }
}
