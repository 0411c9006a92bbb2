package io.tempo.core.testing;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;

import java.io.IOException;
import java.util.concurrent.atomic.AtomicInteger;

class EventuallyTest {

    private final AtomicInteger asked = new AtomicInteger();

    @AfterEach
    void clearInterrupt() {
        Thread.interrupted();
    }

    @Test
    void triesAgainUntilTheValueIsAsExpected() {
        int value = Eventually.value("three", asked::incrementAndGet, n -> n == 3);
        assertThat(value).isEqualTo(3);
        assertThat(asked).hasValue(3);
    }

    @Test
    void whatAConditionThrowsEndsTheWait() {
        assertThatThrownBy(() ->
                        Eventually.until(
                                "it is there",
                                () -> {
                                    throw new IOException("refused");
                                }))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("it is there")
                .hasMessageContaining("refused");
    }

    @Test
    void triesAssertionsAgain() {
        Eventually.passes("two", () -> assertThat(asked.incrementAndGet()).isEqualTo(2));
        assertThat(asked).hasValue(2);
    }

    @Test
    void aWaitThatFailsSaysWhatItLastSaw() {
        assertThatThrownBy(() ->
                        Eventually.value("there are two", this::interruptAtThree, n -> n == 2))
                .isInstanceOf(AssertionError.class)
                .hasMessageContaining("there are two; last seen: 3");
        assertThat(Thread.interrupted()).as("stays interrupted").isTrue();
        asked.set(0);
        assertThatThrownBy(() ->
                        Eventually.passes(
                                "all is well", () -> assertThat(interruptAtThree()).isZero()))
                .hasMessageContaining("all is well; last seen: ")
                .hasMessageContaining("3")
                .hasCauseInstanceOf(AssertionError.class);
    }

    private int interruptAtThree() {
        asked.set(3);
        Thread.currentThread().interrupt();
        return 3;
    }
}
