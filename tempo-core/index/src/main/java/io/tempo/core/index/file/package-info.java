/**
 * The container format of index files: a head, and named parts of checksummed pages. It knows
 * nothing of what the parts hold.
 */
package io.tempo.core.index.file;
