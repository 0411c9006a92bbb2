package io.tempo.backend.scheduler.state;

/**
 * The scheduler's single monitor for beginning and ending jobs. Its holder can rely on the set of
 * busy blocks, so retention holds it to expire or restore a block, and a redaction to decide that
 * all blocks are examined. Holders call the store, so workers wait for jobs meanwhile.
 */
public final class JobLock {}
