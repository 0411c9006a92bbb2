package io.tempo.querier.remote;

import com.google.common.base.Preconditions;
import com.linecorp.armeria.client.Endpoint;

import io.tempo.core.config.QuerierConfig;

import java.io.IOException;
import java.net.InetAddress;
import java.net.UnknownHostException;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Hashtable;
import java.util.List;

import javax.naming.Context;
import javax.naming.NamingEnumeration;
import javax.naming.NamingException;
import javax.naming.directory.Attribute;
import javax.naming.directory.Attributes;
import javax.naming.directory.InitialDirContext;

/**
 * Looks addresses up: {@code host:port} and {@code dns+host:port} stand for all addresses of the
 * host, {@code dnssrv+name} and {@code dnssrvnoa+name} for all addresses of the hosts that the
 * name's SRV records (RFC 2782) list.
 */
public final class DnsResolver implements FrontendResolver {

    private static final String SRV_TIMEOUT_MILLIS = "2000";

    /** Whether an address names SRV records, and not a host. */
    private static boolean isSrv(String address) {
        return address.startsWith("dnssrv+") || address.startsWith("dnssrvnoa+");
    }

    private static Endpoint server(String address) {
        int plus = address.indexOf('+');
        if (plus > 0 && !address.startsWith("dns+")) {
            throw new IllegalArgumentException(expected(address));
        }
        Endpoint server;
        try {
            server = Endpoint.parse(address.substring(plus + 1).replaceFirst("^dns:///", ""));
        } catch (IllegalArgumentException e) {
            throw new IllegalArgumentException(expected(address), e);
        }
        if (!server.hasPort()) {
            throw new IllegalArgumentException(expected(address));
        }
        return server;
    }

    private static String expected(String address) {
        return "querier.frontend_worker.frontend_address: address \""
                + address
                + "\": expected host:port, dns+host:port or dnssrv+name";
    }

    /**
     * The configured addresses, checked without looking them up; none if none is configured.
     *
     * @throws IllegalArgumentException naming the key and what is expected
     */
    public static List<String> configured(QuerierConfig.FrontendWorker worker) {
        List<String> addresses =
                Arrays.stream(worker.frontendAddress().split(","))
                        .map(String::strip)
                        .filter(address -> !address.isEmpty())
                        .toList();
        addresses.stream().filter(address -> !isSrv(address)).forEach(DnsResolver::server);
        return addresses;
    }

    @Override
    public List<Endpoint> resolve(String address) throws IOException {
        if (!isSrv(address)) {
            return addresses(server(address));
        }
        List<Endpoint> all = new ArrayList<>();
        for (Endpoint target : targets(address.substring(address.indexOf('+') + 1))) {
            all.addAll(addresses(target));
        }
        return all;
    }

    private static List<Endpoint> addresses(Endpoint server) throws UnknownHostException {
        if (server.isIpAddrOnly()) {
            return List.of(server);
        }
        return Arrays.stream(InetAddress.getAllByName(server.host()))
                .map(address -> server.withIpAddr(address.getHostAddress()))
                .toList();
    }

    private static List<Endpoint> targets(String name) throws IOException {
        Hashtable<String, String> environment = new Hashtable<>();
        environment.put(Context.INITIAL_CONTEXT_FACTORY, "com.sun.jndi.dns.DnsContextFactory");
        environment.put("com.sun.jndi.dns.timeout.initial", SRV_TIMEOUT_MILLIS);
        environment.put("com.sun.jndi.dns.timeout.retries", "2");
        List<Endpoint> targets = new ArrayList<>();
        try {
            InitialDirContext dns = new InitialDirContext(environment);
            try {
                Attributes found = dns.getAttributes(name, new String[] {"SRV"});
                Attribute records = found.get("SRV");
                NamingEnumeration<?> all = records == null ? null : records.getAll();
                while (all != null && all.hasMore()) {
                    targets.add(target(name, all.next().toString()));
                }
            } finally {
                dns.close();
            }
        } catch (NamingException e) {
            throw new IOException("SRV records of " + name + ": " + e, e);
        }
        return targets;
    }

    /** A record: priority, weight, port, and the target with a dot at the end. */
    static Endpoint target(String name, String record) throws IOException {
        String[] words = record.strip().split("\\s+");
        try {
            Preconditions.checkArgument(words.length == 4, "expected four words");
            return Endpoint.of(words[3].replaceFirst("\\.$", ""), Integer.parseInt(words[2]));
        } catch (IllegalArgumentException e) {
            throw new IOException("SRV record of " + name + " cannot be read: " + record, e);
        }
    }
}
