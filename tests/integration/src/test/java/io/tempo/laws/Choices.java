package io.tempo.laws;

import java.util.List;
import java.util.Random;

/** Seeded random choices. */
record Choices(Random random) {

    int below(int bound) {
        return random.nextInt(bound);
    }

    boolean oneIn(int cases) {
        return below(cases) == 0;
    }

    <T> T of(List<T> options) {
        return options.get(below(options.size()));
    }

    String of(String... options) {
        return of(List.of(options));
    }
}
