/**
 * State in an object store that one process at a time may change, and the lease that elects this
 * process.
 */
package io.tempo.core.storage.lease;
