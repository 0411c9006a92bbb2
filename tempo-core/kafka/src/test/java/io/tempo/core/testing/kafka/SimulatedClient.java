package io.tempo.core.testing.kafka;

/** A client of the simulated Kafka. */
interface SimulatedClient {

    /** Its {@code client.id}. */
    String clientId();

    /** Whether this is its {@code client.id}, or its {@code group.instance.id}. */
    boolean isCalled(String name);

    /** Its process was killed; called with the lock held. */
    void kill();
}
