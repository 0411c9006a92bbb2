/** The calls between identical instances over gRPC ({@code peers.proto}). */
package io.tempo.core.peers.remote;
