package io.tempo.hosts;

import static java.util.stream.Collectors.joining;

import java.util.List;

/**
 * Drops packets between hosts without telling either side. The tests themselves still reach every
 * host, so that they can see what it reports.
 */
final class PacketFilter implements AutoCloseable {

    PacketFilter() {
        nft(
                """
                table ip faults {
                  chain forward { type filter hook forward priority 0; }
                  chain input { type filter hook input priority 0; }
                }
                """);
    }

    private static void nft(String script) {
        Command.run(List.of("nft", "-f", "-"), script).checked();
    }

    private static void drop(String chain, String match) {
        nft("add rule ip faults %s %s drop\n".formatted(chain, match));
    }

    private static String set(List<Host> hosts) {
        return hosts.stream().map(Host::address).collect(joining(", ", "{ ", " }"));
    }

    /** These hosts reach only each other, and no DNS server. */
    void isolate(List<Host> hosts) {
        drop("forward", "ip saddr %1$s ip daddr != %1$s".formatted(set(hosts)));
        drop("forward", "ip daddr %1$s ip saddr != %1$s".formatted(set(hosts)));
        drop("input", "ip saddr %s udp dport 53".formatted(set(hosts)));
    }

    /** No packet passes between the two groups. */
    void cut(List<Host> some, List<Host> others) {
        drop("forward", "ip saddr %s ip daddr %s".formatted(set(some), set(others)));
        drop("forward", "ip saddr %s ip daddr %s".formatted(set(others), set(some)));
    }

    /** Drops a random share of all packets between hosts. */
    void lose(int percent) {
        drop("forward", "numgen random mod 100 < " + percent);
    }

    /** Lookups get no response. */
    void silenceDns() {
        drop("input", "udp dport 53");
    }

    /**
     * Drops the packets of the connections that are open now, as a NAT gateway does that has lost
     * its state. New connections work.
     */
    void forgetConnections(List<Host> clients, List<Host> servers) {
        int connections = 0;
        for (Host client : clients) {
            for (Host server : servers) {
                List<String> ports = client.portsConnectedTo(server);
                if (!ports.isEmpty()) {
                    String open = "{ " + String.join(", ", ports) + " }";
                    String rule = "ip saddr %s ip daddr %s tcp %s %s";
                    String from = client.address();
                    String to = server.address();
                    drop("forward", rule.formatted(from, to, "sport . tcp dport", open));
                    drop("forward", rule.formatted(to, from, "dport . tcp sport", open));
                    connections += ports.size();
                }
            }
        }
        if (connections == 0) {
            throw new AssertionError(clients + " have no connection to " + servers);
        }
    }

    /** Ends all faults. */
    void heal() {
        nft("flush table ip faults\n");
    }

    @Override
    public void close() {
        nft("delete table ip faults\n");
    }
}
