package io.tempo.lifecycle;

import static java.nio.charset.StandardCharsets.UTF_8;

import com.google.common.util.concurrent.Futures;

import io.tempo.core.ingest.kafka.SpanLogTick;
import io.tempo.core.testing.kafka.SimulatedKafka;
import io.tempo.lifecycle.ModelSpan.State;
import io.tempo.simulation.Deployment;
import io.tempo.simulation.SimulatedProcess;

import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.clients.producer.Producer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.serialization.ByteArraySerializer;

import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.IntStream;

/** The topic that a Collector writes and the Kafka receiver reads, and its events. */
final class ReceiverTopic {

    /** Their positions do not fit in the metadata of a commit. */
    static final List<String> THROTTLED =
            IntStream.range(0, 4)
                    .mapToObj(i -> "a-tenant-with-a-long-name-and-a-low-rate-limit-" + i)
                    .toList();

    /** One record of a throttled tenant. At a byte per second, the next passes minutes later. */
    static final int BURST_BYTES = 250;

    private static final String TOPIC = "otlp_spans";
    private static final Duration TIME_FOR_A_BACKLOG = Duration.ofMinutes(30);

    private final Model model;

    /** The end offset of each partition. */
    private final List<Long> ends = new ArrayList<>();

    private final List<ModelSpan> inFirstPartition = new ArrayList<>();
    private final Set<ModelSpan> overtaken = new HashSet<>();

    private Admin admin;
    private Producer<byte[], byte[]> producer;
    private boolean hasBacklog;
    private boolean hasCommit;

    ReceiverTopic(Model model) {
        this.model = model;
    }

    /** Creates the topic, and returns the settings of a receiver for it. */
    Map<String, Object> create() {
        String address = model.simulation.kafka().address();
        admin = model.simulation.kafka().admin(Map.of("bootstrap.servers", address));
        producer =
                model.simulation
                        .kafka()
                        .producer(
                                Map.of(
                                        "bootstrap.servers",
                                        address,
                                        "key.serializer",
                                        ByteArraySerializer.class,
                                        "value.serializer",
                                        ByteArraySerializer.class));
        Futures.getUnchecked(admin.createTopics(List.of(new NewTopic(TOPIC, 1, (short) 1))).all());
        ends.add(0L);
        return Map.of(
                "distributor.receivers.kafka.brokers", List.of(address),
                "distributor.receivers.kafka.traces.topics", List.of(TOPIC));
    }

    Admin admin() {
        return admin;
    }

    // ---- events ----

    void produce() {
        prime();
        produce(model.random.nextInt(ends.size()), requests());
    }

    /** Records of throttled tenants wait, and those of another tenant behind them are stored. */
    void produceBacklog() {
        prime();
        awaitConsumed();
        for (int round = 0; round < 4; round++) {
            for (String tenant : THROTTLED) {
                Instant start = model.now().minusSeconds(2);
                ModelSpan span = model.traffic.tap(tenant, start, model.random);
                span.attributes.put("padding", "x".repeat(90));
                produce(0, List.of(span));
            }
        }
        produce(0, requests());
        hasBacklog = true;
        model.tick(Duration.ofSeconds(1));
    }

    /** The topic's retention deletes records that the receiver has not read. */
    void overtake() {
        prime();
        awaitConsumed();
        List<SimulatedProcess> receivers = model.deployment.processes("distributor");
        receivers.forEach(SimulatedProcess::pause);
        List<ModelSpan> deleted = requests();
        produce(0, deleted);
        deleted.forEach(span -> span.state = State.IN_DOUBT);
        overtaken.addAll(inFirstPartition);
        RecordsToDelete before = RecordsToDelete.beforeOffset(ends.getFirst());
        produce(0, requests());
        Futures.getUnchecked(
                admin.deleteRecords(Map.of(new TopicPartition(TOPIC, 0), before)).all());
        receivers.forEach(SimulatedProcess::resume);
    }

    /** A partition is added and gets records, in half of the cases while no receiver runs. */
    void addPartition() {
        prime();
        List<String> stopped =
                model.deployment.processes("distributor").stream()
                        .map(SimulatedProcess::name)
                        .filter(_ -> ends.size() % 2 == 1)
                        .toList();
        stopped.forEach(model.deployment::stop);
        ends.add(0L);
        NewPartitions more = NewPartitions.increaseTo(ends.size());
        Futures.getUnchecked(admin.createPartitions(Map.of(TOPIC, more)).all());
        produce(ends.size() - 1, requests());
        stopped.forEach(model.deployment::start);
    }

    /** The broker loses records that are stored, and gives their offsets to new ones. */
    void truncate() {
        model.deployment.processes().forEach(SimulatedProcess::resume);
        model.store.awaitRepairs();
        prime();
        awaitConsumed();
        SimulatedKafka.Flushed flushed = model.simulation.kafka().flush(TOPIC);
        for (int i = 0; i < 3; i++) {
            produce(0, requests());
        }
        // Longer than retries are recognized, which would hide records that are read again.
        model.runFor(Duration.ofMinutes(16));
        List<String> stopped =
                model.deployment.processes("distributor").stream()
                        .map(SimulatedProcess::name)
                        .toList();
        stopped.forEach(model.deployment::stop);
        model.simulation.kafka().losePower(flushed, /* losesCommits= */ false);
        for (int records = model.pick(List.of(1, 3, 5)); records > 0; records--) {
            produce(0, requests());
        }
        stopped.forEach(model.deployment::start);
        model.run(3);
    }

    /** Writes a record without spans to a partition of the span log. */
    void tick(int partition) {
        long now = model.now().toEpochMilli();
        Futures.getUnchecked(
                producer.send(SpanLogTick.record(Deployment.SPAN_LOG, partition, now)));
    }

    // ---- records ----

    /** With {@code initial_offset: latest}, a group owes nothing until it has read a record. */
    private void prime() {
        if (!hasCommit) {
            hasCommit = true;
            model.run(3);
            produce(0, requests());
            model.run(2);
        }
    }

    /** Without the names that redactions select, since it is unknown when these spans arrive. */
    private List<ModelSpan> requests() {
        List<ModelSpan> spans = model.senders.newRequests(model.someTenant(), 3);
        spans.forEach(span -> span.attributes.remove("email"));
        return spans;
    }

    private void produce(int partition, List<ModelSpan> spans) {
        ProducerRecord<byte[], byte[]> record =
                new ProducerRecord<>(TOPIC, partition, null, Otlp.traces(spans));
        record.headers().add("X-Scope-OrgID", spans.getFirst().trace.tenant.getBytes(UTF_8));
        ends.set(partition, Futures.getUnchecked(producer.send(record)).offset() + 1);
        spans.forEach(span -> span.arrives(State.QUEUED, model.now()));
        if (partition == 0) {
            inFirstPartition.addAll(spans);
        }
    }

    /** Whether the topic has deleted a span's record, which the receiver may not have read. */
    boolean hasDeleted(ModelSpan span) {
        return overtaken.contains(span);
    }

    boolean hasBacklog() {
        return hasBacklog;
    }

    /** Runs until the rate limits have let all records pass. */
    void awaitConsumed() {
        if (hasBacklog) {
            hasBacklog = false;
            for (long minute = 0; minute < TIME_FOR_A_BACKLOG.toMinutes(); minute += 2) {
                model.tick(Duration.ofMinutes(2));
            }
        }
    }
}
