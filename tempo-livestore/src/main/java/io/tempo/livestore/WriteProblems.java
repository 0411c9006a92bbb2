package io.tempo.livestore;

import io.tempo.core.files.FileFailure;

import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentSkipListMap;

/** Why spans cannot be stored at present, for the status pages. Thread-safe. */
final class WriteProblems {

    /** A step on the way of a span. */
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

    private final Map<Step, String> problems = new ConcurrentSkipListMap<>();

    void failed(Step step, Throwable failure) {
        failed(step, FileFailure.describe(failure));
    }

    void failed(Step step, String reason) {
        problems.put(step, step.consequence + ": " + reason);
    }

    void succeeded(Step step) {
        problems.remove(step);
    }

    Optional<String> of(Step step) {
        return Optional.ofNullable(problems.get(step));
    }

    /** That of the earliest step whose last attempt failed. */
    Optional<String> first() {
        return problems.values().stream().findFirst();
    }
}
