package io.tempo.core.testing.kafka;

import org.apache.kafka.clients.admin.AbstractOptions;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.internals.KafkaFutureImpl;

import java.util.function.Supplier;

/** The requests of an admin client, which are retried until they are answered. */
final class AdminQuestions {

    private final Cluster cluster;
    private final int answerMillis;
    private boolean ended;

    /** Carries a failure that Kafka's admin client does not retry, though other clients do. */
    @SuppressWarnings("serial")
    private static final class AtOnce extends RuntimeException {
        AtOnce(RetriableException cause) {
            super(cause);
        }
    }

    AdminQuestions(Cluster cluster, int answerMillis) {
        this.cluster = cluster;
        this.answerMillis = answerMillis;
    }

    /** Stops retrying; called with the lock held. */
    void end() {
        ended = true;
        cluster.time.changed();
    }

    /** Fails with the request's own failure, without a retry. */
    static <T> T atOnce(Supplier<T> question) {
        try {
            return question.get();
        } catch (org.apache.kafka.common.errors.DisconnectException e) {
            throw e;
        } catch (RetriableException e) {
            throw new AtOnce(e);
        }
    }

    <T> KafkaFuture<T> ask(AbstractOptions<?> options, Supplier<T> question) {
        KafkaFutureImpl<T> future = new KafkaFutureImpl<>();
        Integer own = options.timeoutMs();
        Supplier<T> whileOpen =
                () -> {
                    if (ended) {
                        throw new AtOnce(
                                new TimeoutException("The AdminClient thread has exited."));
                    }
                    cluster.requireAnswer();
                    return question.get();
                };
        cluster.time.locked(() ->
                cluster.time.askLater(
                        whileOpen,
                        own == null ? answerMillis : own,
                        (answer, failure) -> {
                            if (failure == null) {
                                future.complete(answer);
                            } else {
                                future.completeExceptionally(
                                        failure instanceof AtOnce ? failure.getCause() : failure);
                            }
                        }));
        return future;
    }
}
