package io.tempo.lifecycle;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.collect.Comparators;

import io.tempo.lifecycle.ModelSpan.State;
import io.tempo.simulation.SimulatedProcess;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;

/** Time that passes, and policies that change. */
final class RetentionEvents {

    private static final int WEEKS = 6;
    private static final Duration STEP = Duration.ofMinutes(10);

    /** The tenant indexes, the scheduler's state and the block-builders' checkpoints. */
    private static final int MAX_OBJECTS_WITHOUT_SPANS = 40;

    private final Model model;

    RetentionEvents(Model model) {
        this.model = model;
    }

    void passHours() {
        model.pass(Duration.ofHours(model.random.nextInt(1, 9)));
    }

    void passDays() {
        model.pass(Duration.ofHours(model.random.nextInt(20, 60)));
    }

    /** Looks at the next span to expire just before its earliest time, and after its latest. */
    void passNextExpiry() {
        String tenant = Model.TENANTS.getFirst();
        Optional<Instant> next =
                model.oracle.spans(tenant).stream()
                        .filter(model.oracle::mustBeKept)
                        .map(model.oracle::earliestExpiry)
                        .min(Instant::compareTo);
        model.hasEffect = next.isPresent();
        if (next.isEmpty()) {
            return;
        }
        // Two long ticks are left for the time that a pass takes to flush and to round up.
        Duration far =
                Duration.between(model.now(), next.get()).minus(Model.LONG_TICK.multipliedBy(2));
        model.pass(Comparators.max(far, Duration.ZERO));
        Instant end = next.get().plus(Oracle.WINDOW).plus(Duration.ofHours(2));
        // Retention is the same in all modes, and queries are cheapest with one process.
        boolean checksEachStep = model.deployment.processes().size() == 1;
        while (model.now().isBefore(end)) {
            model.tick(STEP);
            Duration sinceExpiry = Duration.between(next.get(), model.now());
            if (sinceExpiry.abs().compareTo(STEP) < 0
                    || (checksEachStep && sinceExpiry.compareTo(Oracle.WINDOW) > 0)) {
                model.query(tenant, false);
            }
        }
        model.query(tenant, false).checkSome(1);
    }

    /** Expired blocks that the new policy keeps must return, if their files exist. */
    void changePolicy() {
        String tenant = model.someTenant();
        Policy before = model.oracle.policy(tenant);
        Policy policy =
                model.random.nextBoolean() ? before.withAnotherRule() : Policy.random(model.random);
        setPolicy(tenant, policy);
    }

    /** A rule gets another query, which also applies to the blocks that were rewritten before. */
    void changeQueryOfRule() {
        String tenant = Model.TENANTS.getFirst();
        Optional<Policy> changed = model.oracle.policy(tenant).withAnotherQuery();
        model.hasEffect = changed.isPresent();
        changed.ifPresent(policy -> setPolicy(tenant, policy));
    }

    /** The tenant's policy moves to {@code "*"}, and its own entry keeps only other limits. */
    void leaveRetentionToWildcard() {
        String tenant = Model.TENANTS.getFirst();
        Policy ofWildcard = model.oracle.policy(tenant);
        model.wildcard = Optional.of(ofWildcard);
        setPolicy(tenant, ofWildcard.inherited());
        // Longer than the worker's retention, which such an entry would otherwise get.
        model.senders.send(model.senders.newRequests(tenant, 3));
        model.pass(Model.WORKER_RETENTION.plus(Oracle.BULK_DELETE_DELAY).plusHours(8));
        model.query(tenant, false).checkSome(1);
    }

    /**
     * A retention is shortened so that nothing expires at once, which is also how a scheduler sees
     * it whose clock is behind. The mistake is corrected after spans have begun to expire.
     */
    void shortenPolicyBeforeAnythingExpires() {
        String tenant = Model.TENANTS.getFirst();
        model.senders.send(model.senders.newRequests(tenant, 3));
        model.pass(Duration.ofHours(2));
        Instant oldest =
                model.oracle.spans(tenant).stream()
                        .filter(model.oracle::mustBeKept)
                        .map(span -> span.latestArrival)
                        .reduce(model.now(), Comparators::min);
        Duration retention = Duration.between(oldest, model.now()).plusHours(2);
        model.oracle.isMistaken = true;
        // For some spans, the mistaken retention may be the longer one.
        model.oracle.delayDeletionFrom(model.now().plus(Duration.ofHours(16)));
        model.writeOverrides(Map.of(tenant, new Policy(retention, List.of())));
        model.pass(Duration.ofHours(12));
        model.hasEffect = !model.blocksWith(tenant, "expired.json").isEmpty();
        correctMistake(tenant);
    }

    private void setPolicy(String tenant, Policy policy) {
        Policy before = model.oracle.policy(tenant);
        model.simulation.note("the policy of " + tenant + " is " + policy);
        model.senders.sendLateSpansBefore(Instant.MAX);
        model.writeOverrides(Map.of(tenant, policy));
        // A trace may expire under either policy until every process has read the file.
        model.oracle.setPolicy(tenant, policy);
        model.oracle.setPolicy(tenant, before);
        model.tick(Duration.ofSeconds(10));
        model.oracle.setPolicy(tenant, policy);
        List<ModelTrace> restorable = restorable(tenant);
        if (!restorable.isEmpty()) {
            model.runFor(Duration.ofMinutes(15));
            restorable.forEach(
                    trace -> trace.spans.forEach(span -> span.expirableSince = Optional.empty()));
        }
    }

    private List<ModelTrace> restorable(String tenant) {
        Set<String> expired = new HashSet<>(model.blocksWith(tenant, "expired.json"));
        Map<String, SortedSet<String>> holders = model.storage.holders();
        List<ModelTrace> restorable = new ArrayList<>();
        for (ModelTrace trace : model.oracle.traces(tenant)) {
            boolean allExpired =
                    trace.sentSpans().stream()
                            .allMatch(span ->
                                    StorageChecks.blocks(holders, span).stream()
                                            .anyMatch(expired::contains));
            Instant soon = model.now().plusSeconds(3600);
            if (allExpired
                    && trace.sentSpans().stream().anyMatch(model.oracle::mayHaveExpired)
                    && trace.sentSpans().stream()
                            .allMatch(span -> model.oracle.isKeptUntil(span, soon))) {
                restorable.add(trace);
            }
        }
        return restorable;
    }

    /** An operator writes minutes for days, and corrects it within the deletion delay. */
    void mistypePolicy() {
        String tenant = Model.TENANTS.getFirst();
        model.pass(Duration.ofHours(2));
        model.oracle.isMistaken = true;
        model.writeOverrides(Map.of(tenant, new Policy(Duration.ofMinutes(3), List.of())));
        model.pass(Duration.ofHours(2));
        if (model.random.nextBoolean()) {
            // Its traces must not return with the blocks.
            model.redactions.redactById();
        }
        model.pass(Duration.ofHours(model.random.nextInt(2, 12)));
        QueryChecks checks = model.query(tenant, false);
        for (ModelSpan span : model.oracle.spans(tenant)) {
            if (checks.isVisible(span) && model.oracle.isOlderThan(span, Duration.ofMinutes(3))) {
                throw new AssertionError("not hidden by a short retention: " + span);
            }
        }
        correctMistake(tenant);
    }

    private void correctMistake(String tenant) {
        model.writeOverrides(Map.of());
        model.runFor(Duration.ofMinutes(15));
        model.oracle.isMistaken = false;
        model.oracle.setPolicy(tenant, model.oracle.policy(tenant));
        model.query(tenant, false).checkSome(3);
    }

    /** The scheduler finds the state of version 0.13, in which a rule matched other traces. */
    void upgradeWithChangedRule() {
        String tenant = Model.TENANTS.getFirst();
        setPolicy(tenant, Policy.withAChangedRule());
        // Any delay for the new policy ends first.
        model.pass(Oracle.BULK_DELETE_DELAY.plus(Model.LONG_TICK));
        model.senders.send(model.senders.newRequests(tenant, 30));
        model.flush();
        List<ModelSpan> kept =
                model.oracle.spans(tenant).stream()
                        .filter(span ->
                                model.oracle.mustBeKept(span)
                                        && span.latestArrival.isAfter(
                                                model.now().minus(Model.LONG_TICK)))
                        .toList();

        List<String> schedulers =
                model.deployment.processes("backend-scheduler").stream()
                        .map(SimulatedProcess::name)
                        .toList();
        schedulers.forEach(model.deployment::stop);
        String key = "backend-scheduler.json";
        String state =
                new String(model.read(key), UTF_8)
                        .replaceAll(",\\s*\"queryRevision\"\\s*:\\s*\\d+", "");
        model.deployment.storage().write(key, state.getBytes(UTF_8));
        schedulers.forEach(model.deployment::start);
        model.runFor(Duration.ofMinutes(15));
        model.oracle.delayDeletionFrom(model.now().plus(Model.LONG_TICK));
        model.pass(Duration.ofHours(20));

        model.hasEffect = kept.stream().anyMatch(model.oracle::mayHaveExpired);
        QueryChecks checks = model.query(tenant, false);
        for (ModelSpan span : kept) {
            if (!checks.isVisible(span)) {
                throw new AssertionError("deleted by a changed rule without a delay: " + span);
            }
        }
    }

    /** With steady traffic and one policy, the bucket stops growing. */
    void passSixWeeks() {
        List<Integer> peaks = new ArrayList<>();
        for (int week = 0; week < WEEKS; week++) {
            int peak = 0;
            for (int day = 0; day < 7; day++) {
                // Enough traces that each day has some for each rule.
                model.senders.send(model.senders.newRequests(Model.TENANTS.getFirst(), 30));
                model.pass(Duration.ofDays(1));
                peak = Math.max(peak, objects().size());
            }
            peaks.add(peak);
        }
        // The first week also has the data of earlier events.
        if (peaks.getLast() > Math.max(peaks.get(1), peaks.get(2)) * 3 / 2) {
            throw new AssertionError("growing bucket: the weeks' most objects are " + peaks);
        }
    }

    /** Without traffic, everything expires, and the bucket ends up nearly empty. */
    void passUntilAllHasExpired() {
        Duration step = Duration.ofHours(8);
        while (!model.oracle.spans().allMatch(model.oracle::mustBeErased)) {
            if (model.oracle.spans().anyMatch(span -> span.state == State.QUEUED)) {
                model.checkAtRest();
            }
            model.pass(step);
        }
        // The remains of unfinished blocks stay for a day.
        for (int passes = 0; passes < 5 && !leftovers().isEmpty(); passes++) {
            model.pass(step);
        }
        model.storage.checkErased();
        if (!leftovers().isEmpty() || objects().size() > MAX_OBJECTS_WITHOUT_SPANS) {
            throw new AssertionError("left in the bucket: " + objects());
        }
    }

    private List<String> leftovers() {
        return objects().stream()
                .filter(key -> key.split("/", -1).length > 2)
                .filter(key -> !isOfRunningReplica(key))
                .toList();
    }

    /** A replica keeps its member object and the last object of its log, which has no spans. */
    private static boolean isOfRunningReplica(String key) {
        return key.startsWith("@peers/");
    }

    /**
     * Without pins, and the lists of deleted blocks, of which each tenant keeps one a day for 90
     * days.
     */
    private List<String> objects() {
        return model.keys("").stream().filter(key -> !key.matches("@(deleted|pins)/.*")).toList();
    }
}
