package io.tempo.core.names;

import static io.tempo.core.names.NameDictionary.NONE;

import io.tempo.core.columns.TableColumn;
import io.tempo.core.columns.TraceTable;
import io.tempo.core.model.AttributeScope;
import io.tempo.core.model.SemanticConventions;

import java.util.List;
import java.util.Locale;
import java.util.function.IntBinaryOperator;
import java.util.function.IntUnaryOperator;
import java.util.function.UnaryOperator;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/**
 * Names what the client and producer spans of a table call: a host with its port, such as {@code
 * stock:8080}; a database with its system and server, such as {@code postgresql db-1/orders}; or
 * else a broker's system or a provider of AI models. The name does not depend on the version of the
 * semantic conventions, and leaves out the default ports of HTTP and of databases. Not thread-safe.
 */
public final class DependencyNamer {

    /**
     * The columns that naming a dependency usually needs, so that callers can fetch them in
     * advance.
     */
    public static final List<TableColumn> COLUMNS =
            Stream.of(
                            SemanticConventions.DATABASE_SYSTEM,
                            SemanticConventions.DATABASE_NAME,
                            SemanticConventions.MESSAGING_SYSTEM,
                            SemanticConventions.HOST,
                            SemanticConventions.PORT)
                    .flatMap(List::stream)
                    .<TableColumn>map(
                            key -> new TableColumn.Attribute(AttributeScope.SPAN, key, true))
                    .toList();

    /**
     * Matches the resolver prefix in the target of a gRPC channel, such as {@code dns:///stock}.
     */
    private static final Pattern GRPC_RESOLVER =
            Pattern.compile("^(?:dns|xds|passthrough)://[^/]*/(?=.)");

    private static final String ADDRESS =
            "\\d+\\.\\d+\\.\\d+\\.\\d+|\\[?[0-9a-fA-F]*:[0-9a-fA-F]*:[0-9a-fA-F:.]*\\]?";

    /**
     * Matches an IP address in the name of a dependency. Loopback addresses do not match, because
     * they do not vary between requests.
     */
    private static final Pattern REMOTE_ADDRESS =
            Pattern.compile("(?<=^| )(?!127\\.|\\[?::1\\b)(?:" + ADDRESS + ")(?=(:\\d+)?(/|$))");

    private final TraceTable table;
    private final NameDictionary names;
    private final IntUnaryOperator systems;
    private final IntUnaryOperator databases;
    private final IntUnaryOperator statements;
    private final IntUnaryOperator hosts;
    private final IntUnaryOperator peerServices;
    private final IntUnaryOperator ports;
    private final IntUnaryOperator urls;
    private final IntUnaryOperator hostHeaders;
    private final IntUnaryOperator addresses;
    private final IntUnaryOperator addressPorts;
    private final IntUnaryOperator brokers;
    private final IntUnaryOperator providers;
    private final IntBinaryOperator withPort;
    private final IntBinaryOperator withPortOfUrl;
    private final IntBinaryOperator servers;
    private final IntBinaryOperator databaseServers;
    private final IntBinaryOperator databaseNames;
    private final IntBinaryOperator withDatabase;

    /**
     * Prepares to name the dependencies of a table. Each name is added to {@code names} when it is
     * first asked for.
     */
    public DependencyNamer(TraceTable table, NameDictionary names) {
        this.table = table;
        this.names = names;
        systems = attribute(SemanticConventions.DATABASE_SYSTEM, KnownSystems::nameOf);
        databases = attribute(SemanticConventions.DATABASE_NAME, String::strip);
        statements =
                attribute(
                        SemanticConventions.STATEMENT,
                        text -> SqlStatementNamer.isSql(text) ? "sql" : "");
        hosts = attribute(SemanticConventions.HOST_NAME, DependencyNamer::host);
        peerServices = attribute(SemanticConventions.PEER_SERVICE, String::strip);
        ports = attribute(SemanticConventions.PORT, DependencyNamer::port);
        urls = attribute(SemanticConventions.URL, DependencyNamer::authority);
        hostHeaders = attribute(SemanticConventions.HOST_HEADER, DependencyNamer::host);
        addresses = attribute(SemanticConventions.IP_ADDRESS, String::strip);
        addressPorts = attribute(SemanticConventions.IP_PORT, DependencyNamer::port);
        brokers = attribute(SemanticConventions.MESSAGING_SYSTEM, KnownSystems::nameOf);
        providers = attribute(SemanticConventions.MODEL_PROVIDER, KnownSystems::nameOf);
        withPort = names.combining((host, port) -> NetworkAddress.parse(host).orPort(port).text());
        withPortOfUrl = names.combining(DependencyNamer::withPortOfUrl);
        servers = names.combining(DependencyNamer::brokerOrServer);
        databaseServers = names.combining(DependencyNamer::databaseServer);
        databaseNames = names.combining(KnownSystems::databaseIn);
        withDatabase =
                names.combining((server, database) ->
                        database.isEmpty()
                                ? server
                                : server + (server.contains(" ") ? "/" : " ") + database);
    }

    private IntUnaryOperator attribute(List<String> keys, UnaryOperator<String> function) {
        return names.attribute(table, AttributeScope.SPAN, keys, function);
    }

    /**
     * The host in an attribute's value, in lower case. Some clients report a whole URL as the host,
     * or the target of a gRPC channel.
     */
    private static String host(String text) {
        String host = GRPC_RESOLVER.matcher(text.strip()).replaceFirst("");
        String authority = host.contains("://") ? authority(host) : "";
        return authority.isEmpty() ? host.toLowerCase(Locale.ROOT) : authority;
    }

    private static String port(String text) {
        return NetworkAddress.isPort(text.strip()) ? text.strip() : "";
    }

    private static String authority(String url) {
        Matcher parts = SemanticConventions.URL_PARTS.matcher(url);
        return parts.lookingAt() ? parts.group(1).toLowerCase(Locale.ROOT) : "";
    }

    private static String withPortOfUrl(String host, String authority) {
        NetworkAddress own = NetworkAddress.parse(host);
        NetworkAddress url = NetworkAddress.parse(authority);
        return (own.host().equals(url.host()) ? own.orPort(url.port()) : own).text();
    }

    private static String server(String system, String text) {
        NetworkAddress address = NetworkAddress.parse(text);
        return KnownSystems.providerAt(
                KnownSystems.isDefaultPort(system, address.port())
                        ? address.host()
                        : address.text());
    }

    /**
     * Names a server, and adds a broker's default port if the address has none. The name of a
     * broker lacks its system, so only the port tells the broker from other servers on its host.
     */
    private static String brokerOrServer(String broker, String text) {
        return server("", NetworkAddress.parse(text).orPort(KnownSystems.portOf(broker)).text());
    }

    private static String databaseServer(String system, String address) {
        String server = server(system, address);
        return server.isEmpty() || server.equals(system) ? system : system + " " + server;
    }

    /** The name of what a span calls; "" if the span does not say. */
    public String of(int span) {
        return names.text(idOf(span));
    }

    /** The id in the {@link NameDictionary} of the name of what a span calls. */
    public int idOf(int span) {
        int system = systems.applyAsInt(span);
        int address = address(span);
        if (system != NONE) {
            return withDatabase.applyAsInt(
                    databaseServers.applyAsInt(system, address),
                    databaseNames.applyAsInt(system, databases.applyAsInt(span)));
        }
        int broker = brokers.applyAsInt(span);
        if (address != NONE) {
            return servers.applyAsInt(broker, address);
        }
        return broker != NONE ? broker : providers.applyAsInt(span);
    }

    /** Whether a span calls a database. Some clients send statements but name no system. */
    public boolean isDatabase(int span) {
        return systems.applyAsInt(span) != NONE || statements.applyAsInt(span) != NONE;
    }

    private int address(int span) {
        int host = hosts.applyAsInt(span);
        host = host != NONE ? host : peerServices.applyAsInt(span);
        int port = ports.applyAsInt(span);
        if (host != NONE && port != NONE) {
            return withPort.applyAsInt(host, port);
        }
        int url = urls.applyAsInt(span);
        url = url != NONE ? url : hostHeaders.applyAsInt(span);
        if (host != NONE) {
            return withPortOfUrl.applyAsInt(host, url);
        }
        if (url != NONE) {
            return withPort.applyAsInt(url, port);
        }
        int ip = addresses.applyAsInt(span);
        return ip == NONE
                ? NONE
                : withPort.applyAsInt(ip, port != NONE ? port : addressPorts.applyAsInt(span));
    }

    /**
     * Replaces an IP address in the name of a dependency by {@code <ip>}. With service discovery
     * one service has many addresses, so errors and changes are grouped by this form of the name.
     */
    public static String atAnyAddress(String name) {
        return mayHaveAddress(name) ? REMOTE_ADDRESS.matcher(name).replaceFirst("<ip>") : name;
    }

    /**
     * A quick test for an IP address, which has two colons, or a dot before a digit. Most names
     * have neither.
     */
    private static boolean mayHaveAddress(String name) {
        for (int dot = name.indexOf('.'); dot >= 0; dot = name.indexOf('.', dot + 1)) {
            if (dot + 1 < name.length() && Character.isDigit(name.charAt(dot + 1))) {
                return true;
            }
        }
        return name.indexOf(':') != name.lastIndexOf(':');
    }

    /**
     * The TraceQL condition for a host. If the host is an IP address other than loopback, the
     * condition matches any IP address.
     */
    public static String hostCondition(String field, String host) {
        return mayHaveAddress(host) && REMOTE_ADDRESS.matcher(host).find()
                ? field + " =~ `(" + ADDRESS + ")(:\\d+)?`"
                : field + " = " + MessageNormalizer.literal(host);
    }
}
