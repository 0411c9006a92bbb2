/**
 * Index files in the object store: one in the folder of a block, day files that merge those of many
 * blocks, and the catalog of a tenant. The format is in {@code docs/internals/index-format.md}.
 * Nothing here schedules the making of files or plans jobs.
 *
 * <p>An index never changes an answer. Whatever is missing, damaged, of an unknown version or left
 * out means that the block is scanned.
 */
package io.tempo.core.index;
