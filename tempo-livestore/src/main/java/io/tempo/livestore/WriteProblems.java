package io.tempo.livestore;

import io.micrometer.core.instrument.MeterRegistry;
import io.tempo.core.files.FileFailure;
import io.tempo.core.tasks.OutcomeCounter;

import java.util.EnumMap;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;

/** Tracks why spans currently cannot be stored, for the status pages. Thread-safe. */
final class WriteProblems {

    /** A stage of storing a span, in which a problem can occur. */
    enum Step {
        FOLDER("the folder of the write-ahead log cannot be used"),
        LOG("spans are refused"),
        BLOCK("blocks cannot be written"),
        UPLOAD("blocks cannot be stored, and wait on the disk");

        private final String consequence;

        Step(String consequence) {
            this.consequence = consequence;
        }
    }

    private final Map<Step, OutcomeCounter> steps = new EnumMap<>(Step.class);

    WriteProblems(MeterRegistry registry) {
        for (Step step : Step.values()) {
            String name = "live-store-" + step.name().toLowerCase(Locale.ROOT);
            steps.put(step, OutcomeCounter.addTask(name, registry));
        }
    }

    void failed(Step step, Throwable failure) {
        failed(step, FileFailure.describe(failure));
    }

    void failed(Step step, String reason) {
        steps.get(step).failed(step.consequence + ": " + reason);
    }

    void succeeded(Step step) {
        steps.get(step).succeeded();
    }

    Optional<String> of(Step step) {
        return steps.get(step).problem();
    }

    /** Ends the problems of a live-store that has stopped; a replica may start another. */
    void clear() {
        steps.values().forEach(OutcomeCounter::succeeded);
    }
}
