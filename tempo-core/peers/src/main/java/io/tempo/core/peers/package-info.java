/**
 * Identical instances ({@code peers.enabled}): several {@code -target=all} processes that act as
 * one server over one object store, which is their only authority.
 *
 * <p>{@link io.tempo.core.peers.PeerLifecycle} is the life cycle of one instance. {@code
 * Membership} reads the member list, and {@link io.tempo.core.peers.TraceRouter} sends the spans of
 * a trace to one member. Storage ({@link io.tempo.core.peers.PeerLocalSpans}) and network ({@link
 * io.tempo.core.peers.PeerCalls}) are interfaces, so that tests can simulate them.
 *
 * <p>A query sees every acknowledged span or reports that it is partial, because of three rules:
 *
 * <ol>
 *   <li>A member accepts spans only after every other member has read its object, or after so long
 *       that a member that has not read it reports its own list as outdated.
 *   <li>A member's object is deleted only after all its spans are in stored blocks.
 *   <li>A member whose object is gone is still queried until the block list has its blocks: those
 *       that its {@link io.tempo.core.peers.BlockHandover} names, or else all that a later poll
 *       finds.
 * </ol>
 */
package io.tempo.core.peers;
