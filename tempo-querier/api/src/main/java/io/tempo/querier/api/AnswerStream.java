package io.tempo.querier.api;

import com.google.protobuf.Message;

import io.grpc.stub.ServerCallStreamObserver;
import io.tempo.querier.frontend.PartialResultListener;

import java.util.concurrent.TimeUnit;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;

/**
 * Streams an answer as it grows: now and then what is new since the last time, in the end all of
 * it. A client that reads slowly gets fewer messages in between, never a longer queue of them. For
 * one thread.
 *
 * @param <M> the messages
 */
final class AnswerStream<M extends Message> implements PartialResultListener<M> {

    /** Between messages. */
    private static final long INTERVAL_NANOS = TimeUnit.MILLISECONDS.toNanos(500);

    /** Before the first one, so that first results show at once. */
    private static final long FIRST_NANOS = TimeUnit.MILLISECONDS.toNanos(50);

    private final ServerCallStreamObserver<M> client;
    private final UnaryOperator<M> difference;
    private final MessageSplitter splitter;
    private long sentNanos = System.nanoTime() - INTERVAL_NANOS + FIRST_NANOS;

    /**
     * A stream.
     *
     * @param difference what is new in a message; remembers what it has been given
     */
    AnswerStream(
            ServerCallStreamObserver<M> client,
            UnaryOperator<M> difference,
            MessageSplitter splitter) {
        this.client = client;
        this.difference = difference;
        this.splitter = splitter;
    }

    @Override
    public void changed(Supplier<M> soFar) {
        if (System.nanoTime() - sentNanos >= INTERVAL_NANOS) {
            changedNotably(soFar);
        }
    }

    @Override
    public void changedNotably(Supplier<M> soFar) {
        if (client.isReady()) {
            send(difference.apply(soFar.get()));
            sentNanos = System.nanoTime();
        }
    }

    /** Sends the whole answer and ends the stream. */
    void complete(M answer) {
        send(answer);
        client.onCompleted();
    }

    private void send(M message) {
        splitter.split(message).forEach(client::onNext);
    }
}
