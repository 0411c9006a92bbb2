/**
 * The encoding of diagnosis jobs that version 0.8 uses, for rolling upgrades from and to it. The
 * release after this one deletes this package, its callers' branches, and the fields {@code rows}
 * of {@code jobs.proto}.
 */
package io.tempo.querier.remote.v08;
