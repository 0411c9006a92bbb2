/**
 * What a process needs to run among identical instances: its name on disk, its periodic tasks, its
 * status page and its part in redactions. {@code app.process.ReplicaModule} wires these; the
 * protocol is in {@code core.peers}.
 */
package io.tempo.app.peers;
