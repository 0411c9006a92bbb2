package io.tempo.querier.frontend;

import java.util.function.Function;
import java.util.function.Supplier;

/**
 * Whoever wants to see an answer grow.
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

    /** As {@link #changed}, for news that a client should get without the usual pause. */
    default void changedNotably(Supplier<A> soFar) {
        changed(soFar);
    }

    /** Whether work that only makes partial answers come sooner pays. */
    default boolean areWanted() {
        return true;
    }

    /** The same receiver, for answers that are still to be converted. */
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

    /** For those who want the whole answer only. */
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
