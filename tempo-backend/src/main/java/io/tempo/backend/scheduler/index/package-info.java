/**
 * Plans the jobs that build block indexes and day files, and deletes these files with their blocks.
 * Indexes are derived data, and building one twice is harmless. So nothing here is recorded in the
 * state store: a new lease holder lists the existing files.
 */
package io.tempo.backend.scheduler.index;
