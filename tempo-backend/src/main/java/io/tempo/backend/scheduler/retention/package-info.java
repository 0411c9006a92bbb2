/** Expires, restores and deletes blocks: by age, by size, and when the disk is nearly full. */
package io.tempo.backend.scheduler.retention;
