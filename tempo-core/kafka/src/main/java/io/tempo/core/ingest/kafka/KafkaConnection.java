package io.tempo.core.ingest.kafka;

import io.tempo.core.config.IngestConfig;

import io.tempo.core.ingest.kafka.client.KafkaClients;
import org.apache.kafka.clients.producer.BufferExhaustedException;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.ClusterAuthorizationException;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.concurrent.locks.Condition;
import java.util.concurrent.locks.ReentrantLock;

/**
 * Makes the producer once brokers and topic are there, and a new one when it has failed for good: a
 * producer that was refused its login or its idempotence takes no more records, even after the
 * brokers have changed their mind, and one whose topic is gone waits for somebody to make it. After
 * other failures it asks the brokers until they answer, and it asks when nothing was acknowledged
 * for a while, so that {@link #unreadyReason} tells how things are though nothing is sent.
 * Thread-safe.
 */
final class KafkaConnection implements AutoCloseable {

    private static final Logger log = LoggerFactory.getLogger(KafkaConnection.class);

    private static final long RETRY_MILLIS = 500;

    /** Brokers from which nothing was heard for that long are asked. */
    private static final long SILENCE_NANOS = TimeUnit.SECONDS.toNanos(5);

    /** A producer that works, as far as is known. */
    static final class Link {

        private final Producer<byte[], byte[]> producer;
        private final int batchBytes;
        private final FirstRecordGate firstRecords = new FirstRecordGate();

        /** Those that there were when their leaders were last asked. */
        private volatile int topicPartitions;

        /** Those of them that are written to. */
        private volatile int partitions;

        private Link(Producer<byte[], byte[]> producer, int batchBytes) {
            this.batchBytes = batchBytes;
            this.producer = producer;
        }

        Producer<byte[], byte[]> producer() {
            return producer;
        }

        FirstRecordGate firstRecords() {
            return firstRecords;
        }

        int partitions() {
            return partitions;
        }
    }

    private final KafkaClients clients;
    private final IngestConfig.Kafka kafka;
    private final Map<String, Object> settings;
    private final long bufferBytes;
    private final Thread connector;
    private final ReentrantLock lock = new ReentrantLock();
    private final Condition changed = lock.newCondition();
    private final TopicCheck check;
    private volatile Link link;

    /**
     * The connector's client; null after a failure. It is kept, because each new one logs in again,
     * which can cost a request to a token service.
     */
    private AdminSession session;

    /** As the connector last saw it. */
    private SpanLogTopic topic;

    /** Null if there is none. */
    private volatile String problem = "not connected yet";

    /** When brokers last answered or acknowledged something; in nanoseconds of the JVM's. */
    private volatile long heardNanos;

    /** Whether the brokers are to be asked how things are. */
    private boolean doubtful;

    private boolean closed;

    KafkaConnection(KafkaClients clients, IngestConfig.Kafka kafka, long bufferBytes) {
        this.clients = clients;
        this.kafka = kafka;
        this.bufferBytes = bufferBytes;
        settings = ProducerSettings.of(kafka, bufferBytes);
        check = new TopicCheck(kafka, System::nanoTime);
        connector = Thread.ofVirtual().name("span-log-connector").start(this::keepConnected);
    }

    /** The producer; null while there is none. */
    Link link() {
        return link;
    }

    /**
     * How many partitions may be written to. Those that were added are among them soon after the
     * producer has heard of them: when their leaders answer. Blocks while the producer does not
     * know the topic.
     *
     * @throws KafkaException if the topic does not become known in time
     */
    int partitions(Link of) {
        int known = of.producer.partitionsFor(kafka.topic()).size();
        if (known > of.topicPartitions) {
            doubt(of, null);
        }
        return Math.min(known, of.partitions);
    }

    /** Why nothing can be written; null if it can, as far as is known. */
    String unreadyReason() {
        String what = problem;
        return what == null
                ? null
                : "cannot write to the span log (topic %s at %s): %s"
                        .formatted(kafka.topic(), String.join(",", kafka.address()), what);
    }

    /** As {@link TopicCheck#problem}. */
    Optional<String> topicProblem() {
        return check.problem();
    }

    Optional<String> topicId() {
        return SpanLogTopic.text(check.topicId());
    }

    /** Tells that a record was acknowledged. */
    void delivered(Link by) {
        // Only the brokers can tell that other distributors use more partitions.
        if (by.partitions == by.topicPartitions || kafka.writePartitions() > 0) {
            heardNanos = System.nanoTime();
        }
        if (problem != null) {
            lock.lock();
            try {
                if (link == by) {
                    problem = null;
                }
            } finally {
                lock.unlock();
            }
        }
    }

    /** Tells that a producer failed; it is replaced if it cannot recover. */
    void failed(Link failed, Exception failure) {
        if (failure instanceof InterruptException
                || failure instanceof RecordTooLargeException
                || failure instanceof BufferExhaustedException) {
            return; // says nothing about producer or brokers
        }
        boolean forGood =
                failure instanceof AuthenticationException
                        || failure instanceof ClusterAuthorizationException
                        || failure instanceof UnsupportedVersionException
                        || failure instanceof UnknownTopicOrPartitionException
                        || failure.getCause() instanceof UnknownTopicOrPartitionException
                        || failure instanceof KafkaException && !(failure instanceof ApiException);
        if (!forGood) {
            doubt(failed, describe(failure));
            return;
        }
        lock.lock();
        try {
            if (link != failed || closed) {
                return;
            }
            link = null;
            problem = describe(failure);
            changed.signalAll();
        } finally {
            lock.unlock();
        }
        log.warn("recreating the Kafka producer: {}", failure.getMessage());
        Thread.startVirtualThread(() -> failed.producer.close(Duration.ZERO));
    }

    /** Has the brokers asked. */
    private void doubt(Link of, String why) {
        lock.lock();
        try {
            if (link != of || closed) {
                return;
            }
            doubtful = true;
            if (why != null) {
                problem(why);
            }
            changed.signalAll();
        } finally {
            lock.unlock();
        }
    }

    private void keepConnected() {
        lock.lock();
        try {
            while (!closed) {
                long silence = SILENCE_NANOS - (System.nanoTime() - heardNanos);
                if (link != null && !doubtful && silence > 0) {
                    check.runIfDue(session.admin(), topic);
                    changed.awaitNanos(silence);
                    continue;
                }
                doubtful = false;
                Link had = link;
                lock.unlock();
                Link made;
                try {
                    made = connect(had);
                } finally {
                    lock.lock();
                }
                if (closed) {
                    if (made != null && made != had) {
                        made.producer.close(Duration.ZERO);
                    }
                } else if (made == null) {
                    doubtful = true;
                    changed.await(RETRY_MILLIS, TimeUnit.MILLISECONDS);
                } else if (link == had) {
                    link = made;
                    if (had != null && made != had) {
                        Thread.startVirtualThread(had.producer::close);
                    }
                    heardNanos = System.nanoTime();
                    if (!doubtful) { // by a failure that may be newer than the answer
                        problem = null;
                    }
                } else if (made != had) {
                    made.producer.close(Duration.ZERO);
                }
            }
        } catch (InterruptedException | InterruptException e) {
            Thread.currentThread().interrupt(); // close asks for it
        } finally {
            lock.unlock();
            endSession();
        }
    }

    private void endSession() {
        if (session != null) {
            session.close();
            session = null;
        }
    }

    /** Gives the link if all leaders answer that there are, a new one if there was none. */
    private Link connect(Link had) throws InterruptedException {
        try {
            if (session == null) {
                session = new AdminSession(clients, kafka);
            }
            topic = SpanLogTopic.ensure(session.admin(), kafka);
            // Partitions without a leader say nothing, and must not move traces to others.
            int withRecords =
                    Math.max(
                            SpanLogTopic.awaitLeaders(session.admin(), kafka),
                            had == null || had.topicPartitions != topic.partitions() ? 0 : had.partitions);
            int used = SpanLogTopic.used(kafka, topic.partitions(), withRecords);
            int batchBytes = ProducerSettings.batchBytes(kafka, bufferBytes, used);
            // With many more partitions, the batches of the old producer would exhaust its buffer.
            boolean isKept = had != null && had.batchBytes <= 4 * batchBytes;
            if (!isKept || had.partitions != used) {
                log.info("the span log is topic {}: {}; writing to {} partitions", kafka.topic(), topic, used);
            }
            Link made = isKept ? had : new Link(producer(batchBytes), batchBytes);
            made.partitions = used;
            made.topicPartitions = topic.partitions();
            return made;
        } catch (ExecutionException e) {
            problem(describe(e.getCause()));
        } catch (TimeoutException e) {
            problem(AdminSession.explainTimeout(clients, kafka));
        } catch (RuntimeException e) {
            problem(describe(e.getCause() == null ? e : e.getCause()));
        }
        endSession(); // the brokers may have moved
        return null;
    }

    /** A producer that knows the topic, so that the first push does not wait for that. */
    private Producer<byte[], byte[]> producer(int batchBytes) {
        settings.put(ProducerConfig.BATCH_SIZE_CONFIG, batchBytes);
        Producer<byte[], byte[]> producer = clients.producer(settings);
        try {
            producer.partitionsFor(kafka.topic());
            return producer;
        } catch (KafkaException e) {
            producer.close(Duration.ZERO);
            throw e;
        }
    }

    static String describe(Throwable cause) {
        return cause.getMessage() == null ? cause.getClass().getSimpleName() : cause.getMessage();
    }

    private void problem(String what) {
        boolean told = what.equals(problem);
        problem = what;
        if (!told) {
            log.warn("{}; retrying", unreadyReason());
        }
    }

    @Override
    public void close() {
        Link last;
        lock.lock();
        try {
            closed = true;
            last = link;
            link = null;
            problem = "the connection is closed";
        } finally {
            lock.unlock();
        }
        connector.interrupt();
        if (last != null) {
            last.producer.close(Duration.ofMillis(ProducerSettings.deliveryMillis(kafka)));
        }
    }
}
