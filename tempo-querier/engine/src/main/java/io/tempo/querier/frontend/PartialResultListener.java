package io.tempo.querier.frontend;

import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Receives the partial results of a query while it runs, for streaming.
 *
 * @param <A> the answer
 */
public interface PartialResultListener<A> {

    /**
     * There is something new. Called by the thread that waits for the answer, maybe often.
     *
     * @param soFar makes the answer so far; costs what it costs
     */
    void changed(Supplier<A> soFar);

    /**
     * Reports a change like {@link #changed}, but one that a client should get without the usual
     * delay.
     */
    default void changedNotably(Supplier<A> soFar) {
        changed(soFar);
    }

    /** Whether work that only makes partial answers come sooner pays. */
    default boolean areWanted() {
        return true;
    }

    /** Adapts this listener to results that need a conversion first. */
    default <S> PartialResultListener<S> from(Function<S, A> conversion) {
        PartialResultListener<A> receiver = this;
        return new PartialResultListener<>() {
            @Override
            public void changed(Supplier<S> soFar) {
                receiver.changed(() -> conversion.apply(soFar.get()));
            }

            @Override
            public void changedNotably(Supplier<S> soFar) {
                receiver.changedNotably(() -> conversion.apply(soFar.get()));
            }

            @Override
            public boolean areWanted() {
                return receiver.areWanted();
            }
        };
    }

    /** Returns a listener that ignores partial results. */
    static <A> PartialResultListener<A> unwanted() {
        return new PartialResultListener<>() {
            @Override
            public void changed(Supplier<A> soFar) {}

            @Override
            public boolean areWanted() {
                return false;
            }
        };
    }
}
