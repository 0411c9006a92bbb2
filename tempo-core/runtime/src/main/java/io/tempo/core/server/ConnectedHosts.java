package io.tempo.core.server;

import com.google.common.collect.HashMultiset;
import com.google.common.collect.Multiset;
import com.linecorp.armeria.client.ConnectionPoolListener;
import com.linecorp.armeria.common.SessionProtocol;

import io.netty.util.AttributeMap;

import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;

/**
 * Remembers the last address of each host for as long as a connection to it is open. After that,
 * the address may belong to another pod. Thread-safe.
 */
final class ConnectedHosts implements ConnectionPoolListener {

    private final Map<String, InetAddress> addresses = new HashMap<>();
    private final Multiset<InetAddress> connections = HashMultiset.create();

    synchronized void resolved(String host, InetAddress address) {
        addresses.put(host, address);
    }

    /** The host's last address, if a connection to it is open. */
    synchronized Optional<InetAddress> addressOf(String host) {
        return Optional.ofNullable(addresses.get(host)).filter(connections::contains);
    }

    /** The host's address has not been confirmed, so it is kept only if it is in use. */
    synchronized void unresolved(String host) {
        addresses.computeIfPresent(host, (_, last) -> connections.contains(last) ? last : null);
    }

    @Override
    public synchronized void connectionOpen(
            SessionProtocol protocol,
            InetSocketAddress remote,
            InetSocketAddress local,
            AttributeMap attributes) {
        connections.add(remote.getAddress());
    }

    @Override
    @SuppressWarnings("deprecation") // It is the method that a listener must implement.
    public synchronized void connectionClosed(
            SessionProtocol protocol,
            InetSocketAddress remote,
            InetSocketAddress local,
            AttributeMap attributes) {
        if (connections.remove(remote.getAddress(), 1) == 1) {
            addresses.values().removeIf(remote.getAddress()::equals);
        }
    }
}
