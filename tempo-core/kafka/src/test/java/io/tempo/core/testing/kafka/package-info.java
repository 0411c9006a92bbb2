/**
 * A Kafka in memory for tests, {@link io.tempo.core.testing.kafka.SimulatedKafka}, and the contract
 * that it keeps as a real broker does.
 *
 * <p>It makes clients from the same settings as the real ones, so whatever takes {@link
 * io.tempo.core.ingest.kafka.client.KafkaClients} runs on it. With threads that wait for each
 * other:
 *
 * <pre>{@code
 * try (SimulatedKafka kafka = SimulatedKafka.threaded()) {
 *     kafka.admin().createTopics(List.of(new NewTopic("spans", 4, (short) 1))).all().get();
 *     start(config(kafka.address()), kafka); // as KafkaClients
 *     kafka.damage("spans-0", BatchDamage.RECORDS, 3);
 *     kafka.kill("live-store-0"); // a client.id or group.instance.id: no heartbeat any more
 *     kafka.advance(Duration.ofSeconds(20)); // its session ends now
 * }
 * }</pre>
 *
 * <p>In one thread, with a seed: nothing waits, and time jumps ahead instead. Before each call of a
 * client another component may take a step, or an error simulate a crash:
 *
 * <pre>{@code
 * SimulatedKafka kafka = SimulatedKafka.stepped(Instant.parse("2026-01-01T00:00:00Z"));
 * kafka.beforeEachCall(
 *         (client, method) -> {
 *             if (random.nextInt(100) == 0) {
 *                 throw new Crash(); // an Error, or the client's user may handle it
 *             }
 *         });
 * }</pre>
 *
 * Calls that the hook makes itself run it again. Give components {@code kafka.clock()}, and
 * settings whose waits do not use another clock.
 *
 * <p>What a real Kafka does in its own time is done at once here: members hear of a rebalance, and
 * clients of topics and leaders, with their next call. Each record is a batch of its own unless the
 * producer's {@code linger.ms} is 100 or more. Consumers fetch nothing ahead.
 *
 * <p>What only a real broker can show runs on {@link io.tempo.core.testing.SharedBroker}.
 */
package io.tempo.core.testing.kafka;
