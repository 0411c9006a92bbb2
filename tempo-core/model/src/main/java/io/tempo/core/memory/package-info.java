/**
 * The heap of a process: one {@link io.tempo.core.memory.MemoryPool}, an account for each use, and
 * one for each query. Users state their size here; nothing else decides who waits or is refused.
 * The model is Trino's {@code MemoryPool}, with Elasticsearch's check of the real heap.
 */
package io.tempo.core.memory;
