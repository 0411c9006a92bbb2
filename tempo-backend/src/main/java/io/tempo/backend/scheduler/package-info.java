/**
 * The backend-scheduler: decides which blocks are merged, expired, restored, redacted and deleted.
 * No other component changes the set of blocks, apart from adding new ones.
 */
package io.tempo.backend.scheduler;
