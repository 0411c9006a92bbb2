/**
 * Plans the jobs that make the indexes of blocks and day files, and deletes these when their blocks
 * go. Indexes are derived data, and making one twice does no harm, so nothing here is recorded in
 * the state store: a new lease holder lists what exists.
 */
package io.tempo.backend.scheduler.index;
