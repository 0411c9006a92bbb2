package io.tempo.lifecycle;

import io.tempo.lifecycle.ModelSpan.State;
import io.tempo.simulation.Client;
import io.tempo.simulation.Client.Response;
import io.tempo.simulation.SimulatedProcess;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.function.Predicate;

/** The applications that push spans and log records over OTLP/HTTP, and their events. */
final class Senders {

    /** Less than the five minutes for which the product recognizes a retry. */
    private static final Duration RETRY_WITHIN = Duration.ofSeconds(280);

    /** Less than the hour within which the fragments of a trace are joined. */
    private static final Duration LATE_BY_AT_MOST = Duration.ofMinutes(25);

    private static final int MAX_ATTEMPTS = 60;

    private final Model model;
    private final List<ModelSpan> late = new ArrayList<>();
    private final List<Request> recent = new ArrayList<>();

    /** The requests whose last attempt was refused, with their first attempt. */
    private final Map<List<ModelSpan>, Request> refused = new HashMap<>();

    private Instant lastClockJump = Instant.MIN;
    private boolean ownersMayStall;
    private int stalls;

    /**
     * The first attempt of a request.
     *
     * @param owners see {@link #owners}
     * @param processes those that were running
     */
    private record Request(
            List<ModelSpan> spans, Instant sent, String owners, List<SimulatedProcess> processes) {}

    Senders(Model model) {
        this.model = model;
    }

    // ---- events ----

    /** New requests, of which some spans and log records follow in a later push. */
    void push() {
        Random random = model.random;
        sendLate(_ -> random.nextBoolean());
        List<ModelSpan> spans = newRequests(model.someTenant(), random.nextInt(1, 12));
        List<ModelSpan> now = new ArrayList<>();
        for (ModelSpan span : spans) {
            (random.nextInt(5) == 0 ? late : now).add(span);
            if (random.nextInt(10) == 0) {
                late.add(model.traffic.logRecord(span, random));
            }
        }
        send(now);
    }

    List<ModelSpan> newRequests(String tenant, int count) {
        return model.traffic.requests(tenant, model.now().minusSeconds(2), count, model.random);
    }

    /** Enough traffic for large blocks and hash ranges. */
    void pushBurst() {
        for (int pushes = model.random.nextInt(2, 5); pushes > 0; pushes--) {
            send(newRequests(Model.TENANTS.getFirst(), model.random.nextInt(20, 60)));
            push();
            model.run(model.random.nextInt(1, 4));
        }
    }

    /** Spans that are hours old, or from a clock that is ahead or in 1970. */
    void pushWithWrongTime() {
        Random random = model.random;
        String tenant = model.someTenant();
        Instant start =
                switch (random.nextInt(3)) {
                    case 0 -> model.now().minusSeconds(random.nextInt(2, 30 * 3600));
                    case 1 -> model.now().plusSeconds(random.nextInt(40 * 60));
                    default -> Instant.ofEpochSecond(random.nextInt(1000, 100_000));
                };
        List<ModelSpan> spans = new ArrayList<>(List.of(model.traffic.tap(tenant, start, random)));
        model.oracle.spans(tenant).stream()
                .filter(span -> span.name.equals("tap") && span.state == State.STORED)
                .filter(span -> span.trace.spans.size() == 1)
                .findFirst()
                .ifPresent(tap -> spans.add(model.traffic.sync(tap, random)));
        send(spans);
    }

    /**
     * Eight hours of even traffic, in which each block also has one span with a wrong time. A chart
     * from a sample of the blocks must still be even.
     */
    void pushEvenTraffic() {
        String tenant = Model.TENANTS.getFirst();
        int step = 7200;
        model.pass(Duration.ofHours(2));
        long start = Math.ceilDiv(model.now().getEpochSecond(), step) * step;
        model.tick(Duration.between(model.now(), Instant.ofEpochSecond(start + 600)));
        boolean isIn1970 = model.random.nextBoolean();
        for (int block = 0; block < 16; block++) {
            List<ModelSpan> spans = new ArrayList<>(newRequests(tenant, 40));
            Instant stray =
                    isIn1970
                            ? Instant.ofEpochSecond(1000 + block)
                            : model.now().minusSeconds(model.random.nextInt(86_400));
            spans.add(model.traffic.tap(tenant, stray, model.random));
            send(spans);
            for (int tick = 0; tick < 3; tick++) {
                model.tick(Duration.ofMinutes(10));
            }
        }
        model.runUntilRest();
        model.query(tenant, false)
                .checkChart(
                        "{ resource.service.name = \"web\" && span.value != \"\" }"
                                + " | count_over_time() with (scan_traces=200)",
                        start,
                        start + 4L * step,
                        step,
                        span -> span.service.equals("web"));
    }

    /** Sends a request again, as a client does that has missed the response. */
    void retry() {
        model.deployment.awaitReady(model.random);
        recent.removeIf(request -> !mayRetry(request));
        model.hasEffect = !recent.isEmpty();
        if (recent.isEmpty()) {
            return;
        }
        Request request = model.pick(recent);
        model.coverage.addIf(hasRestarted(request), Mechanism.RETRY_AFTER_RESTART);
        model.coverage.addIf(isRedacted(request), Mechanism.RETRY_OF_REDACTED_SPANS);
        model.coverage.addIf(
                !isRedacted(request) && model.redactions.hasFinishedSince(request.sent),
                Mechanism.RETRY_AFTER_REDACTION);
        // A retry that is refused could come too late the next time.
        attempt(request);
    }

    /**
     * Sends new requests, which reach different receivers, and returns an action that retries them.
     */
    Runnable sendForRetry(String tenant) {
        List<Request> requests = new ArrayList<>();
        for (int i = 0; i < 5; i++) {
            send(newRequests(tenant, 3));
            requests.add(recent.getLast());
        }
        return () -> requests.stream().filter(this::mayRetry).forEach(this::attempt);
    }

    private boolean mayRetry(Request request) {
        return !request.sent.plus(RETRY_WITHIN).isBefore(model.now())
                // A new process can only tell the age of a request from the wall clock.
                && (!hasRestarted(request) || request.sent.isAfter(lastClockJump))
                // An owner that does not recognize such a retry stores the redacted spans again.
                && (!isRedacted(request) || isRecognized(request));
    }

    private boolean hasRestarted(Request request) {
        return !request.processes.equals(model.deployment.processes());
    }

    private static boolean isRedacted(Request request) {
        return request.spans.stream().anyMatch(span -> span.state != State.STORED);
    }

    /** Sends a trace again whose redaction is done, so that it returns. */
    void sendRedactedAgain() {
        List<ModelTrace> erased =
                model.oracle.traces(model.someTenant()).stream()
                        .filter(t -> t.spans.stream().allMatch(s -> s.state == State.ERASED))
                        .filter(t -> t.root().start.isAfter(model.now().minus(Policy.LONGEST)))
                        .filter(t -> !model.redactions.isRemoving(t))
                        .toList();
        model.hasEffect = !erased.isEmpty();
        if (!erased.isEmpty()) {
            ModelTrace trace = model.pick(erased);
            // Until then, the same bytes would be a retry.
            model.runFor(Duration.ofMinutes(7));

            send(trace.spans.stream().filter(span -> !span.isLogRecord).toList());
        }
    }

    /**
     * Sends requests, deletes all traces of their tenant, and sends the same bytes again, which
     * must be stored. Another tenant's request must still count as a retry.
     */
    void sendAgainAfterDeletingAll() {
        boolean kills = model.random.nextBoolean();
        String tenant = model.someTenant();
        model.redactions.awaitAll();
        List<List<ModelSpan>> requests = new ArrayList<>();
        for (String sender : Model.TENANTS) {
            requests.add(newRequests(sender, 4));
            send(requests.getLast());
        }
        model.redactions.deleteAll(tenant);
        if (kills) {
            model.faults.kill();
            model.coverage.add(Mechanism.KILLED_AFTER_DELETION);
        }
        model.deployment.awaitReady(model.random);
        for (Request request : List.copyOf(recent)) {
            if (requests.contains(request.spans) && mayRetry(request)) {
                attempt(request);
            }
        }
        List<ModelSpan> deleted = requests.get(Model.TENANTS.indexOf(tenant));
        Instant sent = deleted.getFirst().earliestArrival;
        model.coverage.addIf(
                sent.plus(RETRY_WITHIN).isAfter(model.now()), Mechanism.SENT_AGAIN_AFTER_DELETION);
        model.redactions.keep(deleted);
        send(deleted);
        Model.TENANTS.forEach(each -> model.query(each, false).checkSome(1));
    }

    /** A poll of a followed search may repeat traces, but must have those that got spans. */
    void follow() {
        String tenant = model.someTenant();
        model.deployment.awaitReady(model.random);
        Instant polled = model.now();
        String cursor = poll(tenant, "0").json().path("cursor").asText();
        List<ModelSpan> spans = newRequests(tenant, 3);
        send(spans);
        model.simulation.advance(Duration.ofMillis(1));
        model.deployment.awaitReady(model.random);
        Response response = poll(tenant, cursor);
        List<String> expected = spans.stream().map(span -> span.trace.id).toList();
        boolean isInTime = polled.plusSeconds(10).isAfter(model.now());
        if (isInTime
                && response.partial().isEmpty()
                && !Queries.ids(response).containsAll(expected)) {
            throw new AssertionError("follow: expected %s in %s".formatted(expected, response));
        }
    }

    private Response poll(String tenant, String cursor) {
        Client api = model.deployment.queryApi().asTenant(tenant);
        return api.get("/api/search", "q", "{ }", "limit", 10_000, "cursor", cursor);
    }

    // ---- sending ----

    /** Sends the late spans that could no longer be joined with their traces at that time. */
    void sendLateSpansBefore(Instant time) {
        sendLate(span -> span.start.plus(LATE_BY_AT_MOST).isBefore(time));
    }

    private void sendLate(Predicate<ModelSpan> filter) {
        List<ModelSpan> due = late.stream().filter(filter).toList();
        late.removeAll(due);
        for (String tenant : Model.TENANTS) {
            List<ModelSpan> own = due.stream().filter(s -> s.trace.tenant.equals(tenant)).toList();
            send(own.stream().filter(span -> !span.isLogRecord).toList());
            send(own.stream().filter(span -> span.isLogRecord).toList());
        }
    }

    /** For a change after which the product cannot recognize the retry of an earlier request. */
    void retryNoEarlierRequest() {
        recent.clear();
    }

    /** As {@link #retryNoEarlierRequest()}, for one tenant. */
    void retryNoEarlierRequest(String tenant) {
        recent.removeIf(request -> request.spans.getFirst().trace.tenant.equals(tenant));
    }

    void clockHasJumped() {
        lastClockJump = model.now();
    }

    /** Runs a fault during which a replica may store spans, and still fail to confirm them. */
    void whileOwnersStall(Runnable fault) {
        ownersMayStall = model.deployment.mode().hasReplicas();
        stalls++;
        if (ownersMayStall) {
            // The Kafka receiver retries too. The owner and another replica may each keep a copy.
            model.oracle
                    .spans()
                    .filter(s -> s.state == State.QUEUED)
                    .forEach(span -> {
                        span.repeats += 2;
                        span.mayRepeatLate = true;
                    });
        }
        fault.run();
        stalls++;
        ownersMayStall = false;
    }

    /**
     * Changes whenever a retry may be stored twice, because its owner stalls, is down or changes.
     * With the log in the bucket, a replica that returns may have another name.
     */
    private String owners() {
        List<String> names =
                model.deployment.processes().stream().map(SimulatedProcess::name).sorted().toList();
        return switch (model.deployment.mode()) {
            case MONOLITHIC, FOLDER, MICROSERVICES -> "";
            case REPLICAS -> stalls + " " + names;
            case BUCKET_LOG -> stalls + " " + names + model.keys("@peers/members/");
        };
    }

    private boolean isRecognized(Request request) {
        return !ownersMayStall && request.owners.equals(owners());
    }

    /** Sends spans, or log records, of one tenant until they are acknowledged. */
    void send(List<ModelSpan> spans) {
        for (int attempt = 1; !spans.isEmpty() && !sendOnce(spans); attempt++) {
            if (attempt == MAX_ATTEMPTS) {
                throw new AssertionError("refused: " + post(spans));
            }
            model.tick(Duration.ofSeconds(1));
        }
    }

    /** Returns whether the spans were acknowledged. If not, the caller must send them again. */
    boolean sendOnce(List<ModelSpan> spans) {
        Request request = refused.remove(spans);
        if (request == null) {
            request = new Request(spans, model.now(), owners(), model.deployment.processes());
            spans.forEach(span -> span.arrives(State.IN_DOUBT, model.now()));
        }
        boolean isOk = attempt(request);
        for (ModelSpan span : spans) {
            span.latestArrival = model.now();
            span.state = isOk ? State.STORED : State.IN_DOUBT;
            span.trace.owners.add(request.owners);
        }
        if (isOk) {
            recent.add(request);
        } else {
            refused.put(spans, request);
            model.coverage.add(Mechanism.REFUSED_REQUESTS);
        }
        return isOk;
    }

    private boolean attempt(Request request) {
        if (!isRecognized(request)) {
            for (ModelSpan span : request.spans) {
                span.repeats++;
                span.latestArrival = model.now();
            }
        }
        return post(request.spans).isOk();
    }

    private Response post(List<ModelSpan> spans) {
        ModelSpan first = spans.getFirst();
        return model.deployment
                .receiver(model.random)
                .asTenant(first.trace.tenant)
                .post(
                        first.isLogRecord ? "/v1/logs" : "/v1/traces",
                        "application/x-protobuf",
                        first.isLogRecord ? Otlp.logs(spans) : Otlp.traces(spans));
    }
}
