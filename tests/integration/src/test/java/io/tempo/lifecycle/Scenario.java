package io.tempo.lifecycle;

import static java.nio.charset.StandardCharsets.UTF_8;
import static java.util.stream.Collectors.joining;

import io.tempo.simulation.Deployment.Mode;

import java.io.IOException;
import java.io.UncheckedIOException;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.Random;
import java.util.stream.Stream;

/**
 * A sequence of events in one deployment. Its text form is what {@link #parse} reads.
 *
 * @param seed of the configuration, the first policies and the IDs that the product draws
 */
record Scenario(Mode mode, long seed, List<Step> steps) {

    private static final int EVENTS = 25;

    /** An event with the seed of its choices, which include the order of background work. */
    record Step(Event event, int seed) {}

    /**
     * The result of a run.
     *
     * @param steps how many were begun
     * @param log of the processes and the test
     * @param bucket at the end: the key of each object, and the content of the JSON files
     */
    record Outcome(
            Optional<Throwable> failure,
            int steps,
            Duration simulated,
            Coverage coverage,
            List<String> log,
            List<String> bucket) {

        /** The name of the failed check, which is the message up to its colon. */
        String failedCheck() {
            return failure.map(e -> e.getClass() + String.valueOf(e.getMessage()).split(":", 2)[0])
                    .orElse("");
        }
    }

    /** A scenario leaves out a third of the kinds of events, so the others meet more often. */
    static Scenario generate(Mode mode, long seed) {
        Random random = new Random(new Random(seed).nextLong());
        List<Event> urn = new ArrayList<>(List.of(Event.PUSH, Event.QUERY));
        for (Event event : Event.values()) {
            if (random.nextInt(3) > 0) {
                urn.addAll(Collections.nCopies(event.weight(mode), event));
            }
        }
        List<Event> events = new ArrayList<>();
        while (events.size() < EVENTS) {
            events.add(urn.get(random.nextInt(urn.size())));
        }
        events.add(Event.CHECK_AT_REST);
        boolean isLong = random.nextInt(40) == 0;
        if (isLong) {
            events.add(Event.PASS_SIX_WEEKS);
        }
        if (random.nextInt(3) == 0 || isLong) {
            events.add(Event.PASS_UNTIL_ALL_HAS_EXPIRED);
        }
        return new Scenario(
                mode, seed, events.stream().map(e -> new Step(e, random.nextInt(1000))).toList());
    }

    /**
     * Reads a text such as {@code MONOLITHIC,7,PUSH:12,KILL:3,QUERY}. Without events, it stands for
     * those that the seed generates.
     */
    static Scenario parse(String text) {
        List<String> parts = List.of(text.strip().split("\\s*,\\s*", -1));
        Mode mode = Mode.valueOf(parts.get(0));
        long seed = Long.parseLong(parts.get(1));
        if (parts.size() == 2) {
            return generate(mode, seed);
        }
        return new Scenario(
                mode,
                seed,
                parts.stream()
                        .skip(2)
                        .map(part -> (part + ":0").split(":", -1))
                        .map(step -> new Step(Event.valueOf(step[0]), Integer.parseInt(step[1])))
                        .toList());
    }

    @Override
    public String toString() {
        return Stream.concat(
                        Stream.of(mode.name(), Long.toString(seed)),
                        steps.stream().map(step -> step.event + ":" + step.seed))
                .collect(joining(","));
    }

    Outcome run() {
        Coverage coverage = new Coverage();
        try (Model model = new Model(mode, seed, coverage)) {
            Instant start = model.now();
            Optional<Throwable> failure = Optional.empty();
            int begun = 0;
            try {
                model.deployment.awaitReady(model.random);
                for (Step step : steps) {
                    begun++;
                    model.simulation.note("EVENT " + step.event);
                    model.random = new Random(new Random(seed * 1000 + step.seed).nextLong());
                    model.hasEffect = true;
                    step.event.apply(model);
                    if (model.hasEffect) {
                        coverage.add(step.event);
                    }
                }
                model.foreign.checkKept();
            } catch (AssertionError | RuntimeException e) {
                failure = Optional.of(e);
            }
            coverage.lookAtLog(model.simulation.log());
            return new Outcome(
                    failure,
                    begun,
                    Duration.between(start, model.now()),
                    coverage,
                    model.simulation.log(),
                    describeBucket(model));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
    }

    private static List<String> describeBucket(Model model) {
        return model.keys("").stream()
                .map(key ->
                        key
                                + (key.endsWith(".json")
                                        ? " " + new String(model.read(key), UTF_8)
                                        : ""))
                // The temporary folder and the ports differ between runs.
                .map(line -> line.replaceAll("simulation-[0-9]+", "simulation"))
                .map(line -> line.replaceAll("127.0.0.1:[0-9]+", "127.0.0.1"))
                .toList();
    }

    /**
     * Removes runs of steps, first long ones, as long as the same check fails. This is delta
     * debugging (Zeller and Hildebrandt, 2002).
     *
     * @param maxRuns bounds the time that this takes
     */
    Scenario shorten(Outcome failed, int maxRuns) {
        List<Step> kept = steps.subList(0, failed.steps);
        int runs = 0;
        for (int length = Math.max(1, kept.size() / 3); length > 0; length /= 2) {
            for (int end = kept.size() - 1; end > 0 && runs < maxRuns; runs++) {
                int from = Math.max(0, end - length);
                List<Step> fewer = new ArrayList<>(kept);
                fewer.subList(from, end).clear();
                Outcome outcome = new Scenario(mode, seed, fewer).run();
                if (outcome.failedCheck().equals(failed.failedCheck())) {
                    kept = fewer.subList(0, outcome.steps);
                }
                end = Math.min(from, kept.size() - 1);
            }
        }
        return new Scenario(mode, seed, kept);
    }
}
