package io.tempo.lifecycle;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tempo.lifecycle.ModelSpan.State;
import io.tempo.simulation.Client;
import io.tempo.simulation.Client.Response;

import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.BiPredicate;
import java.util.function.Supplier;

/** Pins and unpins traces, also while other things happen, and checks what pins promise. */
final class PinEvents {

    /** The limit of each tenant. */
    static final int MAX_PINS = 4;

    private static final byte[] NOTE = "{\"note\": \"post-mortem\"}".getBytes(UTF_8);
    private static final String SPANS = ".otlp";
    private static final String COMMIT = ".commit";

    private final Model model;

    /** The traces that may have pins, with the spans that these certainly keep. */
    private final Map<ModelTrace, Set<ModelSpan>> pinned = new LinkedHashMap<>();

    /** The objects of pins whose process has crashed before it could commit or delete them. */
    private final Set<String> abandoned = new HashSet<>();

    PinEvents(Model model) {
        this.model = model;
    }

    // ---- events ----

    /** Pins a new trace, or one of any age, or one that is pinned already. */
    void pin() {
        String tenant = model.someTenant();
        List<ModelTrace> choices = new ArrayList<>(List.of(newTrace(tenant)));
        choices.add(model.pick(model.oracle.traces(tenant)));
        pinned.keySet().stream().findFirst().ifPresent(choices::add);
        pin(model.pick(choices), someApi());
    }

    void unpin() {
        model.hasEffect = !pinned.isEmpty();
        if (model.hasEffect) {
            unpin(model.pick(List.copyOf(pinned.keySet())));
        }
    }

    /** The redaction must find the trace in the pin alone, if it has expired. */
    void redactPinned() {
        model.hasEffect = !pinned.isEmpty();
        if (model.hasEffect) {
            redact(model.pick(List.copyOf(pinned.keySet())));
        }
    }

    /** A redaction begins, or even ends, between a pin's lookup and one of its two writes. */
    void pinDuringRedaction() {
        ModelTrace trace = newTrace(makeRoom());
        Client api = someApi();
        String object = model.pick(List.of(SPANS, COMMIT));
        boolean ends = model.random.nextInt(3) > 0;
        boolean crashes = object.equals(SPANS) && model.random.nextInt(3) == 0;
        pinWhile(
                trace,
                api,
                object,
                () -> {
                    redact(trace);
                    if (ends) {
                        model.redactions.awaitAll();
                        model.coverage.add(Mechanism.REDACTION_WITHIN_A_PINNING);
                    } else {
                        model.run(model.random.nextInt(8));
                    }
                    if (crashes) {
                        api.process().crashAt((operation, _) -> operation.equals("get"));
                    }
                });
        if (api.process().isDead()) {
            abandoned.addAll(model.keys(folder(trace)));
            model.coverage.add(Mechanism.ABANDONED_PIN);
            model.oracle.hinderUntil(model.now());
            model.deployment.restartDead();
        }
        model.storage.checkErased();
    }

    /** Between a pin's lookup and its writes, its trace is unpinned or the last room is taken. */
    void pinDuringOtherChanges() {
        String tenant = makeRoom();
        ModelTrace trace = newTrace(tenant);
        List<ModelTrace> others = new ArrayList<>();
        while (others.size() < MAX_PINS) {
            others.add(newTrace(tenant));
        }
        Client api = someApi();
        Client other = model.deployment.queryApis().getLast();
        pinWhile(
                trace,
                api,
                model.pick(List.of(SPANS, COMMIT)),
                () -> {
                    // One process writes the pins of a tenant one after the other.
                    if (other.process().equals(api.process())) {
                        other.asTenant(tenant).delete(path(trace) + "?force=true");
                    } else {
                        others.forEach(one -> pin(one, other));
                        model.coverage.add(Mechanism.CONCURRENT_PINS);
                    }
                });
    }

    /**
     * A span arrives after its trace was pinned.
     *
     * @param isRemoved whether the trace is unpinned or redacted about when the pin is renewed
     */
    void pinBeforeLateSpan(boolean isRemoved) {
        model.redactions.awaitAll();
        ModelTrace trace = newTrace(makeRoom());
        pin(trace, someApi());
        model.run(model.random.nextInt(20));
        ModelSpan late = model.traffic.laterCall(trace, model.now().minusSeconds(2), model.random);
        model.senders.send(List.of(late));
        model.flush();
        model.runSomeSteps();
        if (isRemoved && model.random.nextBoolean()) {
            unpin(trace);
        } else if (isRemoved) {
            redact(trace);
        }
        model.runFor(Duration.ofMinutes(12)); // the scheduler lists the pin and the block
        if (!pinned.containsKey(trace) && !model.keys(folder(trace)).isEmpty()) {
            throw new AssertionError("pinned again: " + model.keys(folder(trace)));
        }
        if (keeps(trace.root())) {
            // The checks after retention then show that the pin has it.
            pinned.get(trace).add(late);
            model.coverage.addIf(
                    model.storage.holders().get(late.value).stream()
                            .anyMatch(key -> key.startsWith(folder(trace))),
                    Mechanism.RENEWED_PIN);
        }
    }

    /** Pins a trace after making room for it, and returns whether that has succeeded. */
    boolean tryPin(ModelTrace trace) {
        makeRoom(trace.tenant);
        pin(trace, someApi());
        return keeps(trace.root());
    }

    boolean hasObjects(ModelTrace trace) {
        return !model.keys(folder(trace)).isEmpty();
    }

    private ModelTrace newTrace(String tenant) {
        List<ModelSpan> spans = model.senders.newRequests(tenant, 1);
        model.senders.send(spans);
        return spans.getFirst().trace;
    }

    private Client someApi() {
        model.deployment.awaitReady(model.random);
        return model.pick(model.deployment.queryApis());
    }

    /** Returns a tenant that has room for a pin. */
    private String makeRoom() {
        return makeRoom(model.someTenant());
    }

    private String makeRoom(String tenant) {
        for (ModelTrace trace : List.copyOf(pinned.keySet())) {
            if (trace.tenant.equals(tenant) && count(tenant, SPANS) >= MAX_PINS - 1) {
                unpin(trace);
            }
        }
        return tenant;
    }

    private void redact(ModelTrace trace) {
        if (model.random.nextBoolean()) {
            model.redactions.redactTraces(trace.tenant, List.of(trace));
        } else {
            model.redactions.redactSpan(trace.root());
        }
    }

    private void pin(ModelTrace trace, Client api) {
        Client own = api.asTenant(trace.tenant);
        record(trace, own, () -> own.post(path(trace), "application/json", NOTE));
    }

    private void pinWhile(ModelTrace trace, Client api, String object, Runnable meanwhile) {
        Client own = api.asTenant(trace.tenant);
        BiPredicate<String, String> write =
                (operation, key) -> operation.equals("put") && key.endsWith(object);
        record(trace, own, () -> own.postHeldAt(path(trace), NOTE, write, meanwhile));
    }

    /** A pin that is acknowledged keeps all that a lookup has shown just before. */
    private void record(ModelTrace trace, Client api, Supplier<Response> request) {
        List<String> shown = lookUp(api, trace);
        pinned.putIfAbsent(trace, new HashSet<>());
        Response response = request.get();
        model.simulation.note("pin: " + response);
        if (response.isOk() && !model.redactions.isRemoving(trace)) {
            trace.spans.stream()
                    .filter(span -> span.state == State.STORED && shown.contains(span.value))
                    .forEach(pinned.get(trace)::add);
        } else if (!Set.of(200, 404, 409, 422, 503).contains(response.status())) {
            throw new AssertionError("failed request: " + response);
        }
        if (count(trace.tenant, COMMIT) > MAX_PINS) {
            throw new AssertionError("too many pins: " + model.keys("@pins/"));
        }
    }

    private void unpin(ModelTrace trace) {
        Response response = someApi().asTenant(trace.tenant).delete(path(trace) + "?force=true");
        if (!Set.of(200, 404).contains(response.status()) || !model.keys(folder(trace)).isEmpty()) {
            throw new AssertionError("not unpinned: " + response);
        }
        pinned.remove(trace);
        model.redactions.unpinned(trace);
    }

    private static String path(ModelTrace trace) {
        return "/api/pins/" + trace.id;
    }

    private static String folder(ModelTrace trace) {
        return "@pins/%s/%s/".formatted(trace.tenant, trace.id);
    }

    private long count(String tenant, String object) {
        // The versions of a renewed pin differ only in the second half of their IDs.
        return model.keys("@pins/" + tenant + "/").stream()
                .filter(key -> key.endsWith(object))
                .map(key -> key.replaceFirst("-[0-9a-f]{4}-[0-9a-f]{12}\\.", ""))
                .distinct()
                .count();
    }

    static List<String> lookUp(Client api, ModelTrace trace) {
        Response response = api.get("/api/v2/traces/" + trace.id, "log_records", "spans");
        return StoredValues.valuesIn(response.body().replace("no item v", ""));
    }

    // ---- promises ----

    /** A redaction selects a trace, so its pins need no longer be kept. */
    void release(ModelTrace trace) {
        pinned.computeIfPresent(trace, (_, _) -> new HashSet<>());
    }

    /** Whether a pin certainly has a span, so that a redaction's query must find its trace. */
    boolean keeps(ModelSpan span) {
        return pinned.getOrDefault(span.trace, Set.of()).contains(span);
    }

    /** Whether a lookup may return a span from a pin, although it has expired. */
    boolean mayShow(ModelSpan span) {
        return pinned.containsKey(span.trace)
                && !Set.of(State.UNSENT, State.HIDDEN, State.ERASED).contains(span.state);
    }

    /** Whether an object in {@code @pins/} may have a span that must be erased elsewhere. */
    boolean mayHave(String key, ModelSpan span) {
        return abandoned.contains(key)
                ? model.oracle.mayHaveUnfinishedBlocks()
                : pinned.containsKey(span.trace) && span.state != State.ERASED;
    }

    /** Checks that all processes return each pinned span once, and none that is redacted. */
    void check() {
        if (!pinned.isEmpty()) {
            model.runFor(Duration.ofMinutes(6)); // until all have polled
            model.deployment.awaitReady(model.random);
        }
        for (Client api : model.deployment.queryApis()) {
            pinned.keySet().forEach(trace -> check(api.asTenant(trace.tenant), trace));
        }
    }

    private void check(Client api, ModelTrace trace) {
        List<String> shown = lookUp(api, trace);
        for (ModelSpan span : trace.spans) {
            long times = shown.stream().filter(span.value::equals).count();
            boolean isForbidden = span.state == State.HIDDEN || span.state == State.ERASED;
            if (times > (isForbidden ? 0 : 1) || (times == 0 && keeps(span))) {
                throw new AssertionError(
                        "pinned trace: %s is there %d times".formatted(span, times));
            }
            model.coverage.addIf(
                    keeps(span) && model.oracle.mustBeErased(span), Mechanism.PIN_AFTER_RETENTION);
        }
    }
}
