/**
 * The write-ahead log in the object store ({@code peers.log: bucket}). This package knows objects
 * and records, not spans.
 *
 * <p>Each incarnation of an instance writes {@code @peers/log/<id>/<number>}, numbered from 0, one
 * at a time and each only if absent. Another instance fences it by creating the next number as a
 * seal; the log is then immutable. The seal is never deleted, so a writer cannot resume however
 * long it was paused.
 *
 * <p>Formats, big-endian:
 *
 * <pre>
 * seal    "TLS1"
 * object  "TLB1", floor (i64), records, CRC-32C of everything before (u32)
 * record  type (u8), tenant length (u8), tenant, segment id (16),
 *         details length (i32), details, body length (i32), body
 * </pre>
 *
 * A compressed object has one record of type 127. Its details are the length of the actual records
 * (i32), and its body is a zstd frame of them.
 *
 * <p>The floor is the first object that is still needed. The writer deletes only objects below the
 * floor of an object that it has written, so the last object tells a reader where to start.
 */
package io.tempo.livestore.bucketlog;
