package io.tempo.lifecycle;

import com.google.common.collect.Comparators;

import io.tempo.lifecycle.ModelSpan.State;
import io.tempo.simulation.Deployment.Mode;
import io.tempo.simulation.Machine;
import io.tempo.simulation.SimulatedProcess;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Random;

/** Wall clocks that jump either way. Later events happen while a clock is wrong. */
final class ClockEvents {

    /** Retention distrusts a clock for this long after it has jumped. */
    private static final Duration DISTRUST = Duration.ofMinutes(65);

    private final Model model;
    private final List<Machine> wrong = new ArrayList<>();

    /** Within {@code bulk_delete_delay} of the first jump, after which expired blocks would go. */
    private Instant correction = Instant.MAX;

    private Instant lastSetBack = Instant.MIN;
    private boolean isAhead;

    ClockEvents(Model model) {
        this.model = model;
    }

    void setAhead() {
        Duration error = someError();
        if (model.deployment.mode().hasReplicas() && model.hasShortIntervals()) {
            // More than a day would count their copies of deleted blocks twice; see docs/peers.md.
            error = Comparators.min(error, Duration.ofHours(20));
        }
        jump(error);
    }

    void setBack() {
        jump(someError().negated());
    }

    /** Minutes, the offset of a time zone, or more than any retention. */
    private Duration someError() {
        Random random = model.random;
        return switch (random.nextInt(3)) {
            case 0 -> Duration.ofMinutes(random.nextInt(3, 50));
            case 1 -> Duration.ofHours(random.nextInt(1, 10));
            default -> Duration.ofDays(random.nextInt(5, 40));
        };
    }

    private void jump(Duration error) {
        Random random = model.random;
        List<SimulatedProcess> schedulers = model.deployment.processes("backend-scheduler");
        SimulatedProcess process =
                model.pick(random.nextBoolean() ? schedulers : model.deployment.processes());
        if (wrong.isEmpty()) {
            int minutes = random.nextInt(1, random.nextBoolean() ? 30 : 600);
            correction = model.now().plus(Duration.ofMinutes(minutes));
        }
        model.simulation.note("the clock of %s is off by %s".formatted(process.name(), error));
        process.machine().setClockError(error);
        wrong.add(process.machine());
        isAhead |= error.isPositive();
        lastSetBack = error.isNegative() ? model.now() : lastSetBack;
        if (schedulers.contains(process)) {
            // The correction is at the end of a tick, and the scheduler notices it in the next.
            Instant trusted = correction.plus(Model.LONG_TICK.multipliedBy(2)).plus(DISTRUST);
            model.oracle.schedulerClockIsWrong(error, trusted);
        }
        // Over Kafka, the broker's clock dates the stored blocks, and a live-store's its own
        // copies.
        if (model.deployment.mode() != Mode.MICROSERVICES
                || (error.isNegative()
                        && model.deployment.processes("live-store").contains(process))) {
            model.oracle.wrongClocks.begin(model.now(), error);
            model.coverage.addIf(
                    model.oracle.spans().anyMatch(span -> span.state == State.QUEUED),
                    Mechanism.BACKLOG_WITH_WRONG_CLOCK);
        }
        model.coverage.addIf(
                process.name().startsWith("block-builder"),
                Mechanism.BLOCK_BUILDER_WITH_WRONG_CLOCK);
        model.senders.clockHasJumped();
        if (random.nextInt(3) == 0) {
            model.faults.restart(process.name());
        }
    }

    /** The event: as when NTP begins to work. */
    void correctNow() {
        model.hasEffect = !wrong.isEmpty();
        correct();
    }

    void correct() {
        if (wrong.isEmpty()) {
            return;
        }
        model.simulation.note("all clocks are right");
        model.coverage.addIf(
                isAhead && !model.blocksWith(Model.TENANTS.getFirst(), "expired.json").isEmpty(),
                Mechanism.EXPIRY_WHILE_CLOCK_IS_AHEAD);
        wrong.forEach(machine -> machine.setClockError(Duration.ZERO));
        wrong.clear();
        lastSetBack = isAhead ? model.now() : lastSetBack;
        isAhead = false;
        correction = Instant.MAX;
        model.oracle.clocksAreRight();
        model.senders.clockHasJumped();
    }

    void correctIfDue() {
        if (!model.now().isBefore(correction)) {
            correct();
        }
    }

    boolean wasJustSetBack() {
        return lastSetBack.isAfter(model.now().minus(Duration.ofMinutes(30)));
    }
}
