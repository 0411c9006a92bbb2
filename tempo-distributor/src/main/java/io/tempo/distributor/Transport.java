package io.tempo.distributor;

import io.micrometer.core.instrument.Counter;

/**
 * The counters of one way by which spans arrive, such as Jaeger over gRPC.
 *
 * @param accepted spans
 * @param refused spans
 * @param refusedMessages messages that were refused or dropped before their spans were counted
 */
record Transport(Counter accepted, Counter refused, Counter refusedMessages) {}
